package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/store"
)

// checkSteps verifies that workflow steps run in order and have unique names. A step
// may start, or receive a signal, only after its dependencies succeed. A retried
// workflow may repeat a successful step only if a Finally (cleanup) step has undone
// the work of that step or of a dependency.
func checkSteps(s *Trace) (b Violations) {
	cleanedUp := make(map[store.RunID]bool) // Finally steps and their dependencies
	s.walkSteps(func(m *workflowStepModel, a *AppliedEntry, e *store.Event) {
		step := e.Run.Step
		res := e.Kind == store.EventFinished && e.Run.State == store.Succeeded && step != nil && step.Kind == store.StepSignal
		if step == nil || e.Kind != store.EventLeased && e.Kind != store.EventEnqueued && !res {
			return
		}
		other := m.named[step.Parent][step.Name]
		switch {
		case other == nil || other.ID == e.Run.ID && !(other.State.Final() && e.Kind == store.EventEnqueued):
		case other.State == store.Succeeded && m.rerunOnRetry(other, cleanedUp):
			cleanedUp[other.ID] = true // propagates to dependents
		case !other.State.Final() || other.State == store.Succeeded:
			b.add("entry %d: run %v repeats step %q, which is %v", a.Index, step.Parent, step.Name, other.State)
		}
		if e.Kind == store.EventEnqueued {
			return
		}

		for _, need := range m.needs(e.Run) {
			if need == nil || need.State != store.Succeeded {
				b.add("entry %d starts step %q of run %v, but a dependency %s", a.Index, step.Name, step.Parent, describeStep(need))
			} else if cleanedUp[need.ID] && step.When == store.StepNow {
				b.add("entry %d starts step %q of run %v after its dependency was cleaned up", a.Index, step.Name, step.Parent)
			}
		}
		if step.When == store.StepFinally {
			cleanedUp[e.Run.ID] = true
			for _, need := range e.Run.Step.Needs {
				cleanedUp[need] = true
			}
		}
	})
	return b
}

// rerunOnRetry reports whether retrying a workflow repeats the successful step r.
func (m *workflowStepModel) rerunOnRetry(r *store.Run, cleanedUp map[store.RunID]bool) bool {
	return cleanedUp[r.ID] || slices.ContainsFunc(r.Step.Needs, func(need store.RunID) bool { return cleanedUp[need] })
}

// checkStepLifetimes verifies that a workflow finishes only after all its steps. It
// also verifies that a step, other than an Undo step, is skipped only if one of its
// dependencies did not succeed.
func checkStepLifetimes(s *Trace) (b Violations) {
	s.walkSteps(func(m *workflowStepModel, a *AppliedEntry, e *store.Event) {
		if e.Kind != store.EventFinished {
			return
		}

		for name, step := range m.named[e.Run.ID] {
			if !step.State.Final() {
				b.add("entry %d finishes run %v while its step %q is %v", a.Index, e.Run.ID, name, step.State)
			}
		}
		if e.Run.State != store.Skipped || e.Run.Step.When == store.StepUndo {
			return
		}
		if !slices.ContainsFunc(m.needs(e.Run), func(need *store.Run) bool { return need != nil && need.State.Final() && need.State != store.Succeeded }) {
			b.add("entry %d skips step %q of run %v although no dependency failed", a.Index, e.Run.Step.Name, e.Run.Step.Parent)
		}
	})
	return b
}

// checkWorkflowOutcomes verifies that a workflow succeeds exactly when its steps
// do, ignoring optional and skipped ones.
func checkWorkflowOutcomes(s *Trace) (b Violations) {
	s.walkSteps(func(m *workflowStepModel, a *AppliedEntry, e *store.Event) {
		w, is := flowOf(e.Run)
		if !is || e.Kind != store.EventFinished {
			return
		}
		fault := ""
		stages := w.StepPlans()
		last := ""
		for _, stage := range stages {
			if stage.When != store.StepNow {
				continue
			}
			step := m.named[e.Run.ID][stage.Name]
			if last = stage.Name; step == nil || step.State != store.Succeeded && step.State != store.Skipped && !stage.Optional {
				fault = fmt.Sprintf("step %q %s", stage.Name, describeStep(step))
			}
		}
		if step := m.named[e.Run.ID][last]; w.Kind == Graph && fault == "" && step.State != store.Succeeded {
			fault = "its result is missing"
		}

		switch r := e.Run; {
		case r.State == store.Succeeded && fault != "":
			b.add("entry %d: workflow %v succeeded, but %s", a.Index, r.ID, fault)
		case r.State == store.Failed && fault == "" && !r.More.TimedOut && r.Crashes < crashBudget:
			b.add("entry %d: workflow %v failed without a failed step: %s", a.Index, r.ID, r.More.Error)
		}
	})
	return b
}

// checkCompensation verifies that Undo steps run only if their workflow does not
// succeed, and that Finally steps run whatever its outcome. Both kinds must run after
// all other steps, one at a time, last added first.
func checkCompensation(s *Trace) (b Violations) {
	ran := make(map[store.RunID]bool)
	s.walkSteps(func(m *workflowStepModel, a *AppliedEntry, e *store.Event) {
		if step := e.Run.Step; e.Kind == store.EventLeased && step != nil && step.When != store.StepNow {
			ran[e.Run.ID] = true
			for name, other := range m.named[step.Parent] {
				retried := other.More != nil && other.More.Revived > 0 // it waits behind the step in progress
				if !other.State.Final() && (other.Step.When == store.StepNow || other.Step.Number > step.Number && !retried) {
					b.add("entry %d starts cleanup step %q of run %v while step %q is %v", a.Index, step.Name, step.Parent, name, other.State)
				}
			}
		}
		if e.Kind != store.EventFinished {
			return
		}
		for name, step := range m.named[e.Run.ID] {
			wanted := (step.Step.When == store.StepFinally || e.Run.State != store.Succeeded) &&
				!slices.ContainsFunc(m.needs(step), func(need *store.Run) bool { return need.State != store.Succeeded })
			switch {
			case step.Step.When == store.StepNow || ran[step.ID] == wanted:
			case wanted && step.State == store.Canceled && m.cancels[step.ID]:
			default:
				b.add("entry %d finishes run %v as %v: step %q ran = %v, want %v", a.Index, e.Run.ID, e.Run.State, name, ran[step.ID], wanted)
			}
		}
	})
	return append(b, checkHandlersStopped(s)...)
}

// checkSignals verifies that accepted signals are never lost, duplicated or
// reordered, although they may remain unread. It also verifies that a paused run
// and its descendants do not start.
func checkSignals(s *Trace) (b Violations) {
	sent, read := make(map[store.RunID][]string), make(map[store.RunID][]string)
	paused := make(map[store.RunID]bool)
	type commandDedupKey struct{ session, number uint64 }
	known := make(map[commandDedupKey]bool)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			c := &a.Batch.Commands[j]
			again := c.Session != 0 && known[commandDedupKey{c.Session, c.Seq}] // a retried call appears twice
			if known[commandDedupKey{c.Session, c.Seq}] = true; c.Kind == store.KindSignal && a.Results[j].Code == store.OK && !again {
				sent[c.Signal.Run] = append(sent[c.Signal.Run], string(c.Signal.Signal.Value))
			}
		}
	}
	s.walkSteps(func(m *workflowStepModel, a *AppliedEntry, e *store.Event) {
		if e.Kind == store.EventFinished {
			delete(paused, e.Run.ID) // finishing clears the pause
		}
		switch r := e.Run; {
		case e.Kind == store.EventFinished && r.Step != nil && r.Step.Kind == store.StepSignal && r.State == store.Succeeded:
			read[r.Step.Parent] = append(read[r.Step.Parent], string(r.More.Result))
		case e.Kind == store.EventRunPaused, e.Kind == store.EventRunResumed:
			paused[r.ID] = e.Kind == store.EventRunPaused
		case e.Kind == store.EventLeased:
			for up := r; up != nil; up = m.parent(up) {
				if paused[up.ID] {
					b.add("entry %d starts run %v while run %v is paused", a.Index, r.ID, up.ID)
				}
			}
		}
	})

	for id, want := range sent {
		got := read[id]
		if r := s.last[id]; r != nil && r.Steps() != nil {
			for _, unread := range r.Steps().Signals {
				got = append(got, string(unread.Value))
			}
		}
		if !slices.Equal(got, want) && s.last[id] != nil {
			b.add("run %v was sent %v, but received %v", id, want, got)
		}
	}
	for i := range s.Calls {
		c := &s.Calls[i]
		if c.Op == OpSignal && c.Outcome == Done && !slices.Contains(sent[c.Runs[0]], strconv.Itoa(c.N)) {
			b.add("run %v lost signal %d, which %s acknowledged", c.Runs[0], c.N, c.Node)
		}
	}
	return b
}

// workflowStepModel holds each workflow step's latest state, by parent and name.
type workflowStepModel struct {
	named   map[store.RunID]map[string]*store.Run
	last    map[store.RunID]*store.Run
	cancels map[store.RunID]bool
}

// walkSteps calls fn for each run event, with the workflow steps as they were
// before the event.
func (s *Trace) walkSteps(fn func(m *workflowStepModel, a *AppliedEntry, e *store.Event)) {
	m := &workflowStepModel{
		named: make(map[store.RunID]map[string]*store.Run), last: make(map[store.RunID]*store.Run), cancels: make(map[store.RunID]bool),
	}
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			if c := &a.Batch.Commands[j]; c.Kind == store.KindCancel && a.Results[j].Code == store.OK {
				m.cancels[c.Run.ID] = true
			}
		}

		for j := range a.Events {
			e := &a.Events[j]
			if e.Run == nil {
				continue
			}
			fn(m, a, e)
			m.last[e.Run.ID] = e.Run
			if step := e.Run.Step; step != nil {
				if m.named[step.Parent] == nil {
					m.named[step.Parent] = make(map[string]*store.Run)
				}
				m.named[step.Parent][step.Name] = e.Run
			}
		}
	}
}

func (m *workflowStepModel) parent(r *store.Run) *store.Run {
	if r.Step == nil {
		return nil
	}
	return m.last[r.Step.Parent]
}

// needs returns a step's dependencies, with nil for missing ones. It uses the
// workflow's plan because the log omits dependencies that had already succeeded.
func (m *workflowStepModel) needs(r *store.Run) (all []*store.Run) {
	w, is := flowOf(m.parent(r))
	if !is {
		return nil
	}

	stages := w.StepPlans()
	if r.Step.Name == signalName && w.signalNeedsLastStep() {
		last := ""
		for _, stage := range stages {
			if stage.When == store.StepNow {
				last = stage.Name
			}
		}
		return []*store.Run{m.named[r.Step.Parent][last]}
	}

	for _, stage := range stages {
		if stage.Name != r.Step.Name {
			continue
		}
		for _, need := range stage.Needs {
			all = append(all, m.named[r.Step.Parent][stages[need].Name])
		}
	}
	return all
}

// flowOf returns a run's decoded input and whether the run is a workflow.
func flowOf(r *store.Run) (w HandlerInput, is bool) {
	if r == nil || bytes.HasPrefix(r.Input, []byte(`{"$`)) {
		return w, false
	}
	w, err := decodeWork(r.Input)
	return w, err == nil && w.isWorkflow()
}

func (w HandlerInput) isWorkflow() bool { return w.Kind == Flow || w.Kind == Graph }

func describeStep(r *store.Run) string {
	if r == nil {
		return "is missing"
	}
	return fmt.Sprintf("is %v", r.State)
}
