package reconcile

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// followingSteps is the input of [StepsTask] for steps that follow their tasks, and therefore
// have only their own options.
type followingSteps struct {
	workflowInput

	// Inherited lists, by step, which of the fields queue and tenant are not its own. They show
	// the task's at the time of the edit, and decide who may read the step's input.
	Inherited map[string][]string `json:"inherited"`

	// Labels holds the [store.CallerOptions].Labels of each step. Level 8.
	Labels map[string][]store.Pair `json:"task_labels,omitempty"`

	// Marks holds the [store.CallerOptions].Mark of each step. Level 9.
	Marks map[string]uint64 `json:"task_marks,omitempty"`
}

// splitInherited returns the input of [StepsTask] as fields of a schedule, and in decoded
// form, which is nil unless the steps follow their tasks.
func splitInherited(input []byte) (fields []byte, inherited *followingSteps) {
	var in followingSteps
	if !bytes.Contains(input, []byte(`"inherited"`)) || json.Unmarshal(input, &in) != nil || in.Inherited == nil {
		return input, nil
	}
	fields, _ = json.Marshal(in.workflowInput) // it was just decoded
	return fields, &in
}

// follow makes the steps of def follow their tasks, ignoring the options that stored lists as inherited.
func (def *WorkflowDefinition) follow(stored *followingSteps) {
	for i := range def.All {
		s := &def.All[i]
		options := maps.Clone(s.options)
		for _, name := range stored.Inherited[s.Name] {
			delete(options, name)
		}
		s.own = options.ApplyOwn(runspec.NoOptions(s.Spec.Task))

		if slices.Contains(stored.Inherited[s.Name], optionTenant) {
			s.own.Tenant = s.Spec.Tenant
		}
		if labels, mark := stored.Labels[s.Name], stored.Marks[s.Name]; len(labels) > 0 || mark > 0 {
			s.own.Caller = &store.CallerOptions{Labels: labels, Mark: mark}
		}
	}
}

func (s *WorkflowStep) follows() bool { return s.own.Spec != nil }

// RunOptions returns the options and metadata of a run of s, and the flags with which the node
// completes them. defaults are the current ones of its task, or nil.
func (s *WorkflowStep) RunOptions(defaults *store.TaskDefaults) (*store.Spec, []store.Pair, store.ByName) {
	if !s.follows() {
		return s.Spec, s.Meta, s.byName()
	}
	spec, meta := defaults.Complete(s.own.Spec, s.own.Meta)
	return spec, meta, 0
}

// encodeSteps returns the input of [StepsTask] for def, which replaces the steps of old, if any.
func (c *Config) encodeSteps(def *WorkflowDefinition, old *store.Schedule) ([]byte, error) {
	complete, err := def.encode()
	pinned := func(s WorkflowStep) bool { return !c.mayFollow(s.Spec, runspec.RequiresSite(s.Spec.Labels)) }
	if err != nil || slices.ContainsFunc(def.All, pinned) {
		return complete, err
	}
	if old != nil && bytes.Equal(old.Input, complete) && def.repeatsOptions(complete) { // writing them back must not make all their options their own
		return complete, nil
	}

	in := followingSteps{Inherited: make(map[string][]string), Labels: make(map[string][]store.Pair), Marks: make(map[string]uint64)}
	def.follow(&in)
	previous := c.previousSteps()
	in.workflowInput, err = def.encodeWith(func(s *WorkflowStep, input []byte) (json.RawMessage, error) {
		own := c.place(s.own, runspec.Replacement{Previous: previous[s.Name], Options: s.options})
		if own.Caller != nil {
			in.Labels[s.Name] = own.Caller.Labels
		}
		if own.Caller != nil && own.Caller.Mark > 0 {
			in.Marks[s.Name] = own.Caller.Mark
		}
		if !own.Sets("queue") && own.Queue != runspec.DefaultQueue {
			in.Inherited[s.Name] = append(in.Inherited[s.Name], "queue")
		}
		if !own.Sets("tenant") && own.Tenant != "" {
			in.Inherited[s.Name] = append(in.Inherited[s.Name], "tenant")
		}
		own.Input = input
		return own.MarshalOwn(in.Inherited[s.Name]...)
	})
	if err != nil {
		return nil, err
	}
	return json.Marshal(in)
}

// repeatsOptions reports whether the steps of def spell out every option in complete, their
// encoding. A definition that was read and written back does.
func (def *WorkflowDefinition) repeatsOptions(complete []byte) bool {
	stored, err := ReadSteps(complete)
	return err == nil && slices.EqualFunc(def.All, stored.All, func(given, stored WorkflowStep) bool {
		for name := range stored.options {
			if _, ok := given.options[name]; !ok {
				return false
			}
		}
		return true
	})
}

// readFollowing is like [ReadSteps]. It returns nil unless the steps follow their tasks.
func readFollowing(input []byte) *WorkflowDefinition {
	if _, inherited := splitInherited(input); inherited == nil {
		return nil
	}
	def, _ := ReadSteps(input) // the runs of invalid steps report the error
	return def
}

// ownSteps renders the steps in the input of [StepsTask] with only their own options. ok is
// false unless they follow their tasks.
func ownSteps(input []byte) (steps workflowInput, ok bool) {
	def := readFollowing(input)
	if def == nil {
		return steps, false
	}
	steps, err := def.encodeWith(func(s *WorkflowStep, input []byte) (json.RawMessage, error) {
		own := s.own
		own.Input = input
		return own.MarshalOwn()
	})
	return steps, err == nil
}

func sameOwnSteps(a, b []byte) bool {
	x, xFollows := ownSteps(a)
	y, yFollows := ownSteps(b)
	return xFollows && yFollows && slices.EqualFunc(x.Steps, y.Steps, func(x, y json.RawMessage) bool { return bytes.Equal(x, y) })
}

// inheritedBySteps returns the inherited options of each step in the input of [StepsTask].
func inheritedBySteps(input []byte, defaults func(task string) *store.TaskDefaults) map[string]any {
	def := readFollowing(input)
	if def == nil {
		return nil
	}

	byStep := make(map[string]any)
	for _, s := range def.All {
		if options := s.own.DescribeInherited(defaults(s.Spec.Task)); options != nil {
			byStep[s.Name] = options
		}
	}
	return byStep
}
