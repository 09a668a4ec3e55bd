package sim_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// workflowHistory builds a valid history with two Graph workflows. The first has an
// unread signal and the second fails in its last step.
func workflowHistory(t *testing.T) *sim.History {
	t.Helper()
	a := newHistoryBuilder(t)
	a.h.Plans = nil
	w := simpleWorkflow()
	a.flow(1, w, "")
	stages := w.StepPlans()
	last := slices.IndexFunc(stages, func(s sim.WorkflowStepSpec) bool { return s.When != store.StepNow }) - 1
	a.flow(101, w, stages[last].Name)
	a.pausedEnd(201)
	a.h.Stable, a.h.End = a.now, a.now
	a.h.Stores["n1"] = a.stores()
	return a.h
}

// pausedEnd finishes a paused run and then retries it.
func (a *historyBuilder) pausedEnd(n byte) {
	id := runID(n)
	a.enqueue(n, "", sim.HandlerInput{Kind: sim.AlwaysFails, N: int(n)})
	fence := a.lease(id)
	a.commit(store.Command{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: id}})
	a.report(id, fence, store.OutcomePermanent)
	a.commit(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id, Row: a.st.Run(id), AsOf: a.index}})
	a.call(sim.ClientCall{Op: sim.OpRetry, Runs: []store.RunID{id}, Outcome: sim.Done})
	a.report(id, a.lease(id), store.OutcomePermanent)
}

// simpleWorkflow finds a workflow of plain steps that has an Undo for its first
// step and a Finally.
func simpleWorkflow() sim.HandlerInput {
	for n := 1; ; n++ {
		w := sim.HandlerInput{Kind: sim.Graph, N: n}
		undoes, tidies, needed := false, false, false
		if !slices.ContainsFunc(w.StepPlans(), func(s sim.WorkflowStepSpec) bool {
			undoes = undoes || s.When == store.StepUndo && len(s.Needs) > 0 && s.Needs[0] == 0
			tidies = tidies || s.When == store.StepFinally
			needed = needed || s.When == store.StepNow && slices.Contains(s.Needs, 0)
			return s.Optional || s.From || s.Work.Kind == sim.Graph
		}) && undoes && tidies && needed {
			return w
		}
	}
}

// flow runs a workflow's steps in sequence, using run IDs from n on.
func (a *historyBuilder) flow(n byte, w sim.HandlerInput, failing string) {
	a.enqueue(n, "", w)
	run := runID(n)
	fence := a.lease(run)

	add := &store.AddSteps{Run: run, Fence: fence, Specs: [][]byte{a.spec.Encode()}}
	follow, names := store.RunID{}, make(map[store.RunID]string)
	for i, s := range w.StepPlans() {
		step := store.NewStep{
			Run: store.NewRun{ID: runID(n + 1 + byte(i)), Input: input(s.Work)}, Step: store.Step{Name: s.Name, When: s.When},
		}
		for _, need := range s.Needs {
			step.Step.Needs = append(step.Step.Needs, runID(n+1+byte(need)))
		}
		add.Steps = append(add.Steps, step)
		if names[step.Run.ID] = s.Name; s.When == store.StepNow {
			follow = step.Run.ID
		}
	}
	a.commit(store.Command{Kind: store.KindAddSteps, Steps: add})
	if failing == "" {
		for range 2 { // a retry after a lost response
			a.commit(store.Command{
				Kind: store.KindSignal, Session: 1, Seq: 1, Signal: &store.SendSignal{Run: run, Signal: store.Signal{Name: "news", Value: []byte("7")}},
			})
		}
		a.call(sim.ClientCall{Op: sim.OpSignal, Runs: []store.RunID{run}, N: 7, Outcome: sim.Done})
	}
	a.h.HandlerEvents = append(a.h.HandlerEvents, sim.HandlerEvent{Kind: sim.Ended, Node: "n1", Run: run, Attempt: 1, Fence: fence, At: a.now})
	done := complete(run, fence, store.OutcomeSucceeded)
	done.Complete.Reports[0].Follow = follow
	a.commit(done)

	for a.st.LiveRun(run) != nil {
		for r := range a.st.Tree(run) {
			if r.Step == nil || r.Due == store.Never {
				continue
			}
			outcome := store.OutcomeSucceeded
			if names[r.ID] == failing {
				outcome = store.OutcomePermanent
			}
			a.report(r.ID, a.lease(r.ID), outcome)
			break
		}
	}
}

func TestCheck_AcceptsValidWorkflows(t *testing.T) {
	for _, b := range sim.Check(workflowHistory(t)) {
		t.Error(b)
	}
}

// workflowMutations apply to workflowHistory.
func workflowMutations() []mutation {
	without := func(kind store.EventKind, undo bool) func(s *sim.Trace) { // drops events of either Undo or other steps
		return func(s *sim.Trace) {
			for i := range s.Applied {
				s.Applied[i].Events = slices.DeleteFunc(slices.Clone(s.Applied[i].Events), func(e store.Event) bool {
					return e.Kind == kind && e.Run.Step != nil && (e.Run.Step.When == store.StepUndo) == undo
				})
			}
		}
	}
	again := func(s *sim.Trace) { // declares a finished step again
		for i := range s.Applied {
			for _, e := range s.Applied[i].Events {
				if e.Kind == store.EventFinished && e.Run.Step != nil {
					e.Kind = store.EventEnqueued
					s.Applied[i].Events = append(slices.Clip(s.Applied[i].Events), e)
					return
				}
			}
		}
	}
	return []mutation{
		{"steps", "repeats step", again},
		{"steps", "but a dependency", without(store.EventFinished, false)},
		{"step lifetimes", "while its step", func(s *sim.Trace) { drop(s, store.EventFinished, 0) }},
		{"workflow outcomes", "succeeded, but step", func(s *sim.Trace) {
			changeRun(s, store.EventFinished, 0, func(r *store.Run) { r.State = store.Failed })
		}},
		{"compensation", "ran = false, want true", without(store.EventLeased, true)},
		{"signals", "but received", func(s *sim.Trace) {
			for i := range s.Applied {
				for j := range s.Applied[i].Batch.Commands {
					if c := &s.Applied[i].Batch.Commands[j]; c.Kind == store.KindSignal {
						c.Signal.Signal.Value = []byte("8")
					}
				}
			}
		}},
	}
}
