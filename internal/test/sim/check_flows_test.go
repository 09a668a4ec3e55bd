package sim_test

import (
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
)

// woven writes a history of two workflows that hand their steps over: of the second one the last step fails. The first one gets a
// message that it does not read.
func woven(t *testing.T) *sim.History {
	t.Helper()
	a := newAuthor(t)
	a.h.Plans = nil
	w := simple()
	a.flow(1, w, "")
	stages := w.Stages()
	last := slices.IndexFunc(stages, func(s sim.Stage) bool { return s.When != store.StepNow }) - 1
	a.flow(101, w, stages[last].Name)
	a.pausedEnd(201)
	a.h.Calm, a.h.End = a.now, a.now
	a.h.Stores["n1"] = a.stores()
	return a.h
}

// pausedEnd has a run end in a pause, which ends with it: retried, the run starts again.
func (a *author) pausedEnd(n byte) {
	id := a.id(n)
	a.enqueue(n, "", sim.Work{Kind: sim.Doomed, N: int(n)})
	fence := a.lease(id)
	a.commit(store.Command{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: id}})
	a.report(id, fence, store.OutcomePermanent)
	a.commit(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id, Row: a.st.Run(id), AsOf: a.index}})
	a.call(sim.Call{Op: sim.OpRetry, Runs: []store.RunID{id}, Answer: sim.Done})
	a.report(id, a.lease(id), store.OutcomePermanent)
}

// simple returns a workflow whose steps all do something simple, with one that undoes the first of them and one that comes last.
func simple() sim.Work {
	for n := 1; ; n++ {
		w := sim.Work{Kind: sim.Graph, N: n}
		undoes, tidies, needed := false, false, false
		if !slices.ContainsFunc(w.Stages(), func(s sim.Stage) bool {
			undoes = undoes || s.When == store.StepUndo && len(s.Needs) > 0 && s.Needs[0] == 0
			tidies = tidies || s.When == store.StepFinally
			needed = needed || s.When == store.StepNow && slices.Contains(s.Needs, 0)
			return s.Optional || s.From || s.Work.Kind == sim.Graph
		}) && undoes && tidies && needed {
			return w
		}
	}
}

// flow has a workflow run, and all its steps one after the other. Its IDs begin with n.
func (a *author) flow(n byte, w sim.Work, broken string) {
	a.enqueue(n, "", w)
	run := a.id(n)
	fence := a.lease(run)

	add := &store.AddSteps{Run: run, Fence: fence, Specs: [][]byte{a.spec.Encode()}}
	follow, names := store.RunID{}, make(map[store.RunID]string)
	for i, s := range w.Stages() {
		step := store.NewStep{
			Run: store.NewRun{ID: a.id(n + 1 + byte(i)), Input: input(s.Work)}, Step: store.Step{Name: s.Name, When: s.When},
		}
		for _, need := range s.Needs {
			step.Step.Needs = append(step.Step.Needs, a.id(n+1+byte(need)))
		}
		add.Steps = append(add.Steps, step)
		if names[step.Run.ID] = s.Name; s.When == store.StepNow {
			follow = step.Run.ID
		}
	}
	a.commit(store.Command{Kind: store.KindAddSteps, Steps: add})
	if broken == "" {
		for range 2 { // the answer to the first call was lost, and it is repeated
			a.commit(store.Command{
				Kind: store.KindSignal, Session: 1, Seq: 1, Signal: &store.SendSignal{Run: run, Signal: store.Signal{Name: "news", Value: []byte("7")}},
			})
		}
		a.call(sim.Call{Op: sim.OpSignal, Runs: []store.RunID{run}, N: 7, Answer: sim.Done})
	}
	a.h.Facts = append(a.h.Facts, sim.Fact{What: sim.Ended, Node: "n1", Run: run, Attempt: 1, Fence: fence, At: a.now})
	done := complete(run, fence, store.OutcomeSucceeded)
	done.Complete.Reports[0].Follow = follow
	a.commit(done)

	for a.st.LiveRun(run) != nil {
		for r := range a.st.Tree(run) {
			if r.Step == nil || r.Due == store.Never {
				continue
			}
			outcome := store.OutcomeSucceeded
			if names[r.ID] == broken {
				outcome = store.OutcomePermanent
			}
			a.report(r.ID, a.lease(r.ID), outcome)
			break
		}
	}
}

func TestCheck_finds_nothing_in_workflows_that_go_well(t *testing.T) {
	for _, b := range sim.Check(woven(t)) {
		t.Error(b)
	}
}

// weaving are the mutations of the woven history.
func weaving() []mutation {
	without := func(kind store.EventKind, undo bool) func(s *sim.Story) { // events of steps that undo, or of the others
		return func(s *sim.Story) {
			for i := range s.Applied {
				s.Applied[i].Events = slices.DeleteFunc(slices.Clone(s.Applied[i].Events), func(e store.Event) bool {
					return e.Kind == kind && e.Run.Step != nil && (e.Run.Step.When == store.StepUndo) == undo
				})
			}
		}
	}
	again := func(s *sim.Story) { // as if the row of a step were lost, and its handler had asked for it once more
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
		{"steps", "again, which is succeeded", again},
		{"steps", "what it needs has not succeeded", without(store.EventFinished, false)},
		{"families", "and its step", func(s *sim.Story) { drop(s, store.EventFinished, 0) }},
		{"verdicts", "has succeeded, and step", func(s *sim.Story) {
			change(s, store.EventFinished, 0, func(r *store.Run) { r.State = store.Failed })
		}},
		{"undone", "has run is false, want true", without(store.EventLeased, true)},
		{"signals", "has got", func(s *sim.Story) {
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
