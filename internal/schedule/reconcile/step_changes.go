package reconcile

import (
	"bytes"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// stepChanges returns the steps of old, which may be nil, whose task or input put changes.
// It returns nil if there are none. The state machine decides which runs take the changes.
func (r *Reconciler) stepChanges(old *store.Schedule, put *store.PutSchedule) *store.StepChanges {
	n := &put.Schedule
	if old == nil || old.Spec.Task != StepsTask || n.Spec.Task != StepsTask || bytes.Equal(old.Input, n.Input) {
		return nil
	}
	if !r.node.Replica.AtLevel(format.StrandedRuns.Level()) {
		return nil
	}
	before, beforeErr := ReadSteps(old.Input)
	after, afterErr := ReadSteps(n.Input)
	if beforeErr != nil || afterErr != nil { // the runs of invalid steps report the error
		return nil
	}

	byName := make(map[string]*WorkflowStep, len(before.All))
	for i := range before.All {
		byName[before.All[i].Name] = &before.All[i]
	}
	var changes []store.StepChange
	for i := range after.All {
		s := &after.All[i]
		if c, ok := r.stepChange(byName[s.Name], s); ok {
			changes = append(changes, c)
		}
	}
	if changes == nil {
		return nil
	}
	return &store.StepChanges{Version: old.Version, Steps: changes}
}

// stepChange compares step s with old, which may be nil. ok is false unless there is a
// change that a run of old could take.
func (r *Reconciler) stepChange(old, s *WorkflowStep) (c store.StepChange, ok bool) {
	if old == nil || s.From != "" && s.From != old.From { // a run's dependencies cannot change
		return c, false
	}
	c = store.StepChange{Name: s.Name, NewTask: s.Spec.Task != old.Spec.Task}
	if s.From == "" && (old.From != "" || !bytes.Equal(s.Input, old.Input)) {
		c.Input = s.Input
	}
	if !c.NewTask && c.Input == nil {
		return c, false
	}

	defaults := r.node.Replica.TaskDefaults(s.Spec.Task)
	spec, _, byName := s.RunOptions(defaults)
	if byName != 0 && defaults != nil && !defaults.Empty() {
		inherited, err := runspec.Inherit(spec, byName, defaults)
		if err != nil { // no run of s can start either
			return c, false
		}
		inherited.Key = spec.Key
		spec = inherited
	}
	c.Spec = spec
	return c, true
}
