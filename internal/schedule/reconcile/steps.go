package reconcile

import (
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// StepsTask names the built-in task that runs a workflow for a schedule. The task's
// input is the list of workflow steps, and every node has its handler. Each run gets
// its own copy of the input, so editing the schedule does not affect runs in progress.
const StepsTask = format.StepsTask

// A WorkflowDefinition holds the workflow steps that a schedule runs. It is stored
// as the input of the built-in [StepsTask].
type WorkflowDefinition struct {
	All    []WorkflowStep // in dependency order, then file order
	Result string         // last non-cleanup step in the file; provides the run's result
}

// A WorkflowStep is one step of a schedule's workflow. It receives either the fixed
// value in the Input field or the result of the step named in the From field.
type WorkflowStep struct {
	Name, From string
	Needs      []string
	When       store.StepWhen
	Optional   bool
	Spec       *store.Spec
	Input      []byte
	Meta       []store.Pair

	KeepDependents, RepeatWithNeeds bool

	index    int                  // in the file's list
	task     schedfile.Pos        // position of the task field
	options  runspec.OptionValues // as written
	defaults *TaskDefaults
	own      runspec.RunTemplate // zero unless it follows its task
}

// byName returns the flags with which a run of s takes from its task the options that
// the step does not store.
func (s *WorkflowStep) byName() store.ByName {
	_, own := s.options.Placement()
	return store.Inherits | store.OwnFileFields | own
}

func (s *WorkflowStep) template() runspec.RunTemplate {
	return runspec.RunTemplate{Spec: s.Spec, Meta: s.Meta}
}

// ReadSteps decodes the input of [StepsTask].
func ReadSteps(input []byte) (*WorkflowDefinition, error) {
	fields, inherited := splitInherited(input)
	entry, err := schedfile.ParseFields("steps", fields)
	if err != nil {
		return nil, err
	}

	// Task defaults were applied when encoding, or will be when a step starts.
	builtIn := func(task string) *store.TaskDefaults { return runspec.ForHub(&store.TaskDefaults{Task: task}) }
	def, err := (&Config{registered: builtIn}).buildWorkflow(entry)
	if err == nil && inherited != nil {
		def.follow(inherited)
	}
	return def, err
}

// buildWorkflow validates and orders a schedule's steps. Errors include their position.
func (c *Config) buildWorkflow(e *schedfile.Schedule) (*WorkflowDefinition, error) {
	if len(e.Steps) == 0 {
		return nil, &schedfile.Error{Pos: e.At("steps"), Err: fmt.Errorf("at least one step is required: %w", store.ErrInvalid)}
	}
	if least := len(e.Steps) * schedfile.MinStepBytes; c.MaxPayload > 0 && least > c.MaxPayload { // building them is costly
		return nil, e.FieldError("steps", runspec.PayloadTooLarge("input", least, c.MaxPayload))
	}
	out := new(WorkflowDefinition)
	known := make(map[string]*WorkflowStep, len(e.Steps))
	graph := dag.New() // preserves file order where possible
	for i, parsed := range e.Steps {
		s, err := c.buildStep(parsed)
		if err != nil {
			return nil, err
		}
		if known[s.Name] != nil {
			return nil, parsed.FieldError("name", fmt.Errorf("step %q: %w", s.Name, store.ErrDuplicate))
		}
		s.index = i
		graph.Add(s.Name)
		if known[s.Name] = s; s.When == store.StepNow {
			out.Result = s.Name
		}
	}
	if out.Result == "" {
		return nil, &schedfile.Error{Pos: e.At("steps"), Err: fmt.Errorf("a workflow needs at least one step that is not a cleanup step (undo or finally): %w", store.ErrInvalid)}
	}

	for _, parsed := range e.Steps {
		if parsed.From != "" {
			if err := addStepDependency(graph, known, parsed, "from", parsed.From); err != nil {
				return nil, err
			}
		}
		for _, need := range parsed.Needs {
			if err := addStepDependency(graph, known, parsed, "needs", need); err != nil {
				return nil, err
			}
		}
	}
	for name := range graph.Order() {
		out.All = append(out.All, *known[name])
	}
	return out, nil
}

func addStepDependency(graph *dag.Graph, known map[string]*WorkflowStep, s *schedfile.WorkflowStep, field, need string) error {
	other := known[need]
	switch {
	case other == nil:
		return s.FieldError(field, fmt.Errorf("step %q needs step %q, which does not exist: %w", s.Name, need, store.ErrInvalid))
	case other.When != store.StepNow:
		return s.FieldError(field, fmt.Errorf("step %q cannot depend on step %q, because that is an undo or finally step: %w", s.Name, need, store.ErrInvalid))
	}
	if err := graph.Connect(need, s.Name); err != nil {
		return s.FieldError(field, fmt.Errorf("steps have a circular dependency: %w: %w", err, store.ErrInvalid))
	}
	return nil
}

func (c *Config) buildStep(parsed *schedfile.WorkflowStep) (*WorkflowStep, error) {
	if err := runspec.CheckName("step name", parsed.Name); err != nil {
		return nil, parsed.FieldError("name", err)
	}
	s := &WorkflowStep{Name: parsed.Name, From: parsed.From, Needs: parsed.Needs, Optional: parsed.Optional, task: parsed.At("task")}
	s.KeepDependents, s.RepeatWithNeeds = parsed.KeepDependents, parsed.RepeatWithNeeds
	switch {
	case parsed.Undo && parsed.Finally:
		return nil, parsed.FieldError("finally", fmt.Errorf("step %q: undo and finally are mutually exclusive: %w", s.Name, store.ErrInvalid))
	case parsed.Undo:
		s.When = store.StepUndo
	case parsed.Finally:
		s.When = store.StepFinally
	}
	if s.From != "" && parsed.Input != nil {
		return nil, parsed.FieldError("input", fmt.Errorf("step %q: fields \"from\" and \"input\" are mutually exclusive: %w", s.Name, store.ErrInvalid))
	}

	known := c.taskDefaults(parsed.Task)
	if s.From != "" {
		known = &TaskDefaults{Spec: known.Spec, Meta: known.Meta, CheckInput: acceptAnyInput} // the input is unknown until run time
	}
	run, err := c.resolveRun(&parsed.RunOptionFields, parsed.Task, known, nil)
	if err != nil {
		return nil, err
	}
	s.Spec, s.Input, s.Meta = run.Spec, run.Input, run.Meta
	s.options, s.defaults = parsed.Options, known
	return s, nil
}

// stepJSONFields is a workflow step in a schedule file, without its run options.
type stepJSONFields struct {
	Name     string   `json:"name"`
	From     string   `json:"from,omitempty"`
	Needs    []string `json:"needs,omitempty"`
	Undo     bool     `json:"undo,omitempty"`
	Finally  bool     `json:"finally,omitempty"`
	Optional bool     `json:"optional,omitempty"`

	KeepDependents  bool `json:"keep_dependents,omitempty"`
	RepeatWithNeeds bool `json:"repeat_with_needs,omitempty"`
}

// workflowInput is the encoded input of [StepsTask].
type workflowInput struct {
	Steps []json.RawMessage `json:"steps,omitempty"`
}

// addOverrides spells out the options with which each step turns off a default of its
// task. stored is the encoding of in.
func (in *workflowInput) addOverrides(stored []byte, defaults []*store.TaskDefaults) {
	if len(defaults) == 0 {
		return
	}
	def, err := ReadSteps(stored)
	if err != nil {
		return // a Go caller supplied the input, and its runs report the error
	}
	for _, s := range def.All {
		overrides := s.template().StepOverrides(findDefaults(defaults, s.Spec.Task))
		in.Steps[s.index], _ = marshalMerged(in.Steps[s.index], overrides) // both are valid JSON
	}
}

// encode returns the steps as JSON, in the order the schedule file lists them. The
// result is the input of [StepsTask], the built-in task that runs them.
func (def *WorkflowDefinition) encode() ([]byte, error) {
	input, err := def.encodeWith(func(s *WorkflowStep, input []byte) (json.RawMessage, error) {
		run := s.template()
		run.Input = input
		return run.MarshalStep(s.options, s.defaults.template())
	})
	if err != nil {
		return nil, err
	}
	return json.Marshal(input)
}

// encodeWith encodes each step, using marshal for its task, options and input, which may be nil.
func (def *WorkflowDefinition) encodeWith(marshal func(s *WorkflowStep, input []byte) (json.RawMessage, error)) (workflowInput, error) {
	input := workflowInput{Steps: make([]json.RawMessage, len(def.All))}
	for _, step := range def.All {
		f := stepJSONFields{
			Name: step.Name, From: step.From, Needs: step.Needs, Optional: step.Optional,
			KeepDependents: step.KeepDependents, RepeatWithNeeds: step.RepeatWithNeeds,
			Undo: step.When == store.StepUndo, Finally: step.When == store.StepFinally,
		}
		var stepInput []byte
		if string(step.Input) != "null" {
			stepInput = step.Input
		}
		options, err := marshal(&step, stepInput)
		if err != nil {
			return input, err
		}
		if input.Steps[step.index], err = marshalMerged(f, options); err != nil {
			return input, err
		}
	}
	return input, nil
}

// checkTasks returns an error for the first unknown task that d uses.
func (d *ScheduleDefinition) checkTasks(known func(task string) bool) error {
	if task := d.Schedule.Spec.Task; task != StepsTask && !known(task) { // StepsTask is built in
		return fmt.Errorf("%w %q", store.ErrUnknownTask, task)
	}
	if d.steps == nil {
		return nil
	}
	for _, s := range d.steps.All {
		if !known(s.Spec.Task) {
			return &schedfile.Error{Pos: s.task, Field: "steps", Err: fmt.Errorf("step %q: %w %q", s.Name, store.ErrUnknownTask, s.Spec.Task)}
		}
	}
	return nil
}
