package sim

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/store"
)

// checkSteps: a step starts only after all that it needs has succeeded, and no question is answered before. A run has one step of a name, and what
// has succeeded is never done again, not after the run was retried either: except for what was tidied away. So the history of a live workflow is there.
func checkSteps(s *Story) (b Breaches) {
	tidied := make(map[store.RunID]bool) // steps whose work is gone, and those that came last
	s.families(func(m *families, a *Applied, e *store.Event) {
		step := e.Run.Step
		answered := e.Kind == store.EventFinished && e.Run.State == store.Succeeded && step != nil && step.Kind == store.StepSignal
		if step == nil || e.Kind != store.EventLeased && e.Kind != store.EventEnqueued && !answered {
			return
		}
		other := m.named[step.Parent][step.Name]
		switch {
		case other == nil || other.ID == e.Run.ID && !(other.State.Final() && e.Kind == store.EventEnqueued):
		case other.State == store.Succeeded && m.again(other, tidied):
			tidied[other.ID] = true // and so is what needs it
		case !other.State.Final() || other.State == store.Succeeded:
			b.add("entry %d: run %v has step %q again, which is %v", a.Index, step.Parent, step.Name, other.State)
		}
		if e.Kind == store.EventEnqueued {
			return
		}

		for _, need := range m.needs(e.Run) {
			if need == nil || need.State != store.Succeeded {
				b.add("entry %d starts step %q of run %v, and what it needs has not succeeded: %s", a.Index, step.Name, step.Parent, tellStep(need))
			} else if tidied[need.ID] && step.When == store.StepNow {
				b.add("entry %d starts step %q of run %v, and what it needs was tidied away", a.Index, step.Name, step.Parent)
			}
		}
		if step.When == store.StepFinally {
			tidied[e.Run.ID] = true
			for _, need := range e.Run.Step.Needs {
				tidied[need] = true
			}
		}
	})
	return b
}

// again reports whether a step that has succeeded is done again when its run is retried.
func (m *families) again(r *store.Run, tidied map[store.RunID]bool) bool {
	return tidied[r.ID] || slices.ContainsFunc(r.Step.Needs, func(need store.RunID) bool { return tidied[need] })
}

// checkFamilies: when a run is over none of its steps is live. A step is skipped if one that it needs has ended without success;
// those that undo, also if there is nothing to undo.
func checkFamilies(s *Story) (b Breaches) {
	s.families(func(m *families, a *Applied, e *store.Event) {
		if e.Kind != store.EventFinished {
			return
		}

		for name, step := range m.named[e.Run.ID] {
			if !step.State.Final() {
				b.add("entry %d ends run %v, and its step %q is %v", a.Index, e.Run.ID, name, step.State)
			}
		}
		if e.Run.State != store.Skipped || e.Run.Step.When == store.StepUndo {
			return
		}
		if !slices.ContainsFunc(m.needs(e.Run), func(need *store.Run) bool { return need != nil && need.State.Final() && need.State != store.Succeeded }) {
			b.add("entry %d skips step %q of run %v, and all that it needs may yet succeed", a.Index, e.Run.Step.Name, e.Run.Step.Parent)
		}
	})
	return b
}

// checkVerdicts: a workflow ends as its steps say: it succeeds if all do, except for those that are optional and those that are skipped
// for them.
func checkVerdicts(s *Story) (b Breaches) {
	s.families(func(m *families, a *Applied, e *store.Event) {
		w, is := flowOf(e.Run)
		if !is || e.Kind != store.EventFinished {
			return
		}
		fault := ""
		stages := w.Stages()
		last := ""
		for _, stage := range stages {
			if stage.When != store.StepNow {
				continue
			}
			step := m.named[e.Run.ID][stage.Name]
			if last = stage.Name; step == nil || step.State != store.Succeeded && step.State != store.Skipped && !stage.Optional {
				fault = fmt.Sprintf("step %q %s", stage.Name, tellStep(step))
			}
		}
		if step := m.named[e.Run.ID][last]; w.Kind == Graph && fault == "" && step.State != store.Succeeded {
			fault = "its result is missing"
		}

		switch r := e.Run; {
		case r.State == store.Succeeded && fault != "":
			b.add("entry %d: workflow %v has succeeded, and %s", a.Index, r.ID, fault)
		case r.State == store.Failed && fault == "" && !r.More.TimedOut && r.Crashes < crashBudget:
			b.add("entry %d: workflow %v has failed, and its steps have not: %s", a.Index, r.ID, r.More.Error)
		}
	})
	return b
}

// checkUndone: after a bad end all has run that undoes what had succeeded, and after a good end nothing has. What runs at the end does
// so in any case. It begins once the other steps are over, one by one and the last one first.
func checkUndone(s *Story) (b Breaches) {
	ran := make(map[store.RunID]bool)
	s.families(func(m *families, a *Applied, e *store.Event) {
		if step := e.Run.Step; e.Kind == store.EventLeased && step != nil && step.When != store.StepNow {
			ran[e.Run.ID] = true
			for name, other := range m.named[step.Parent] {
				if !other.State.Final() && (other.Step.When == store.StepNow || other.Step.Number > step.Number) {
					b.add("entry %d starts %q at the end of run %v, while step %q is %v", a.Index, step.Name, step.Parent, name, other.State)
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
				b.add("entry %d ends run %v as %v: %q has run is %v, want %v", a.Index, e.Run.ID, e.Run.State, name, ran[step.ID], wanted)
			}
		}
	})
	return b
}

// checkSignals: each message that was taken is the result of one step, or is unread: once, and in the order of the log. Nothing of a paused
// run starts.
func checkSignals(s *Story) (b Breaches) {
	sent, read := make(map[store.RunID][]string), make(map[store.RunID][]string)
	paused := make(map[store.RunID]bool)
	type call struct{ session, number uint64 }
	known := make(map[call]bool)
	for i := range s.Applied {
		a := &s.Applied[i]
		for j := range a.Batch.Commands {
			c := &a.Batch.Commands[j]
			again := c.Session != 0 && known[call{c.Session, c.Seq}] // a call whose answer was lost is in the log twice, and counts once
			if known[call{c.Session, c.Seq}] = true; c.Kind == store.KindSignal && a.Results[j].Code == store.OK && !again {
				sent[c.Signal.Run] = append(sent[c.Signal.Run], string(c.Signal.Signal.Value))
			}
		}
	}
	s.families(func(m *families, a *Applied, e *store.Event) {
		if e.Kind == store.EventFinished {
			delete(paused, e.Run.ID) // a run that is retried after its end begins without a pause
		}
		switch r := e.Run; {
		case e.Kind == store.EventFinished && r.Step != nil && r.Step.Kind == store.StepSignal && r.State == store.Succeeded:
			read[r.Step.Parent] = append(read[r.Step.Parent], string(r.More.Result))
		case e.Kind == store.EventRunPaused, e.Kind == store.EventRunResumed:
			paused[r.ID] = e.Kind == store.EventRunPaused
		case e.Kind == store.EventLeased:
			for up := r; up != nil; up = m.parent(up) {
				if paused[up.ID] {
					b.add("entry %d starts run %v, and run %v is paused", a.Index, r.ID, up.ID)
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
			b.add("run %v was sent %v, and has got %v", id, want, got)
		}
	}
	for i := range s.Calls {
		c := &s.Calls[i]
		if c.Op == OpSignal && c.Answer == Done && !slices.Contains(sent[c.Runs[0]], strconv.Itoa(c.N)) {
			b.add("run %v has not got message %d, and %s was told that it has", c.Runs[0], c.N, c.Node)
		}
	}
	return b
}

// families are the steps of all runs in the naive model: the newest record of each, by its run and its name.
type families struct {
	named   map[store.RunID]map[string]*store.Run
	last    map[store.RunID]*store.Run
	cancels map[store.RunID]bool
}

// families shows each event of a run, with the steps as they were before it.
func (s *Story) families(look func(m *families, a *Applied, e *store.Event)) {
	m := &families{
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
			look(m, a, e)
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

func (m *families) parent(r *store.Run) *store.Run {
	if r.Step == nil {
		return nil
	}
	return m.last[r.Step.Parent]
}

// needs returns what a step needs by the plan of its workflow, and not by the log, which leaves out what had succeeded before. One that is
// not there is nil.
func (m *families) needs(r *store.Run) (all []*store.Run) {
	w, is := flowOf(m.parent(r))
	if !is {
		return nil
	}

	stages := w.Stages()
	if r.Step.Name == newsName && w.asksLate() {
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

// flowOf returns the work of a workflow.
func flowOf(r *store.Run) (w Work, is bool) {
	if r == nil || bytes.HasPrefix(r.Input, []byte(`{"$`)) {
		return w, false
	}
	w, err := decodeWork(r.Input)
	return w, err == nil && w.flow()
}

func (w Work) flow() bool { return w.Kind == Flow || w.Kind == Graph }

func tellStep(r *store.Run) string {
	if r == nil {
		return "is not there"
	}
	return fmt.Sprintf("is %v", r.State)
}
