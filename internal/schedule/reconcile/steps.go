package reconcile

import (
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler/dag"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

// StepsTask is the task of schedules that have steps in the place of a task. Its input are the steps, as [Fields] has them, and
// every node has its handler, which only asks for them. So a schedule with steps is like any other one: a run has the steps
// that the schedule had when it began, whatever becomes of the file.
const StepsTask = "schedule.steps"

// Steps are what a run of [StepsTask] is to ask for.
type Steps struct {
	All    []Step // each after those that it needs, and else as they were written
	Result string // the step whose result is the run's: the last one that was written, except for those at the end
}

// A Step is one of them. It has the input of its own, or the result of the step From.
type Step struct {
	Name, From string
	Needs      []string
	When       store.StepWhen
	Optional   bool
	Spec       *store.Spec
	Input      []byte
	Meta       []store.Pair

	task schedfile.Pos // where its task is written
}

// ReadSteps reads the input of a run of [StepsTask].
func ReadSteps(input []byte) (*Steps, error) {
	entry, err := schedfile.ParseFields("steps", input)
	if err != nil {
		return nil, err
	}
	return new(Config).steps(entry) // nothing is left to the defaults of tasks
}

// steps converts the steps of an entry to what is stored. Each error says where it is.
func (c *Config) steps(e *schedfile.Schedule) (*Steps, error) {
	if len(e.Steps) == 0 {
		return nil, &schedfile.Error{Pos: e.At("steps"), Err: fmt.Errorf("no steps: %w", store.ErrInvalid)}
	}
	out := new(Steps)
	known := make(map[string]*Step, len(e.Steps))
	order := dag.New() // keeps the order in which they are written, as far as it can
	for _, written := range e.Steps {
		s, err := c.step(written)
		if err != nil {
			return nil, err
		}
		if known[s.Name] != nil {
			return nil, stepFault(written, "name", fmt.Errorf("step %q: %w", s.Name, store.ErrDuplicate))
		}
		order.Add(s.Name)
		if known[s.Name] = s; s.When == store.StepNow {
			out.Result = s.Name
		}
	}
	if out.Result == "" {
		return nil, &schedfile.Error{Pos: e.At("steps"), Err: fmt.Errorf("all steps are for the end of the run: %w", store.ErrInvalid)}
	}

	for _, written := range e.Steps {
		if written.From != "" {
			if err := connect(order, known, written, "from", written.From); err != nil {
				return nil, err
			}
		}
		for _, need := range written.Needs {
			if err := connect(order, known, written, "needs", need); err != nil {
				return nil, err
			}
		}
	}
	for name := range order.Order() {
		out.All = append(out.All, *known[name])
	}
	return out, nil
}

func stepFault(s *schedfile.Step, field string, err error) error {
	return &schedfile.Error{Pos: s.At(field), Err: err}
}

// connect notes that a step needs another one.
func connect(order *dag.Graph, known map[string]*Step, s *schedfile.Step, field, need string) error {
	other := known[need]
	switch {
	case other == nil:
		return stepFault(s, field, fmt.Errorf("step %q needs step %q, which is not there: %w", s.Name, need, store.ErrInvalid))
	case other.When != store.StepNow:
		return stepFault(s, field, fmt.Errorf("step %q needs step %q, which runs at the end: %w", s.Name, need, store.ErrInvalid))
	}
	if err := order.Connect(need, s.Name); err != nil {
		return stepFault(s, field, fmt.Errorf("steps would wait for each other: %w: %w", err, store.ErrInvalid))
	}
	return nil
}

// step converts one of them.
func (c *Config) step(written *schedfile.Step) (*Step, error) {
	if err := Name("step name", written.Name); err != nil {
		return nil, stepFault(written, "name", err)
	}
	s := &Step{Name: written.Name, From: written.From, Needs: written.Needs, Optional: written.Optional, task: written.At("task")}
	switch {
	case written.Undo && written.Finally:
		return nil, stepFault(written, "finally", fmt.Errorf("step %q: want undo or finally: %w", s.Name, store.ErrInvalid))
	case written.Undo:
		s.When = store.StepUndo
	case written.Finally:
		s.When = store.StepFinally
	}
	if s.From != "" && written.Input != nil {
		return nil, stepFault(written, "input", fmt.Errorf("step %q: want from or input: %w", s.Name, store.ErrInvalid))
	}

	// What runs is said in the same fields for a step and for a schedule.
	var sc store.Schedule
	known := c.task(written.Task)
	if s.From != "" {
		known = &Task{Spec: known.Spec, Meta: known.Meta, Reads: readsAll} // nobody knows the result yet
	}
	if err := (&entry{Schedule: &schedfile.Schedule{Work: written.Work}}).work(&sc, known, written.Task); err != nil {
		return nil, err
	}
	s.Spec, s.Input, s.Meta = sc.Spec, sc.Input, sc.Meta
	return s, nil
}

// stepFields are those of a step in a schedule file.
type stepFields struct {
	Name     string   `json:"name"`
	From     string   `json:"from,omitempty"`
	Needs    []string `json:"needs,omitempty"`
	Undo     bool     `json:"undo,omitempty"`
	Finally  bool     `json:"finally,omitempty"`
	Optional bool     `json:"optional,omitempty"`
	workFields
}

// encode returns the steps as the input of a run, in the order in which they are written.
func (s *Steps) encode(written []*schedfile.Step) ([]byte, error) {
	all := make(map[string]*Step, len(s.All))
	for i := range s.All {
		all[s.All[i].Name] = &s.All[i]
	}
	var input struct {
		Steps []stepFields `json:"steps"`
	}
	for _, w := range written {
		step := all[w.Name]
		f := stepFields{
			Name: step.Name, From: step.From, Needs: step.Needs, Optional: step.Optional,
			Undo: step.When == store.StepUndo, Finally: step.When == store.StepFinally,
			workFields: workFieldsOf(step.Spec, step.Input, step.Meta),
		}
		if string(f.Input) == "null" {
			f.Input = nil
		}
		input.Steps = append(input.Steps, f)
	}
	return json.Marshal(input)
}

// knowsTasks returns an error that names the first task that a definition asks for and nobody knows, nil if there is none.
func (d *Definition) knowsTasks(known func(task string) bool) error {
	if task := d.Schedule.Spec.Task; task != StepsTask && !known(task) { // each process has its handler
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
