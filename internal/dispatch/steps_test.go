package dispatch_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// newSteps makes the command that adds steps to the run of a grant.
func (w *fixture) newSteps(g dispatch.LeaseGrant, steps ...store.NewStep) store.Command {
	add := &store.AddSteps{Run: g.Run.ID, Fence: g.Run.Fence, Specs: [][]byte{spec().Encode()}, Steps: steps}
	if had := w.st.LiveRun(g.Run.ID).Steps(); had != nil {
		add.Before = had.Added
	}
	return store.Command{Kind: store.KindAddSteps, Steps: add}
}

func (w *fixture) newStep(name string, needs ...store.NewStep) store.NewStep {
	n := store.NewStep{Run: store.NewRun{ID: w.id()}, Step: store.Step{Name: name}}
	for _, need := range needs {
		n.Step.Needs = append(n.Step.Needs, need.Run.ID)
	}
	return n
}

// succeeded makes the command that reports the success of grants.
func (w *fixture) succeeded(follow store.RunID, grants ...dispatch.LeaseGrant) store.Command {
	c := &store.Complete{Session: w.session}
	for _, g := range grants {
		c.Reports = append(c.Reports, store.Report{Run: g.Run.ID, Fence: g.Run.Fence, Outcome: store.OutcomeSucceeded, Follow: follow})
	}
	return store.Command{Kind: store.KindComplete, Complete: c}
}

var none store.RunID

func TestSteps_ChainTakesOneEntryPerStep(t *testing.T) {
	for _, n := range []int{1, 2, 10} {
		w := newFixture(t, 10)
		before := w.index
		id := w.enqueue(spec(), 0)
		workflow := w.wantGranted(id)[0]

		chain := []store.NewStep{w.newStep("step 0")}
		for i := 1; i < n; i++ {
			chain = append(chain, w.newStep(fmt.Sprint("step ", i), chain[i-1]))
		}
		last := chain[n-1].Run.ID
		w.batch(w.newSteps(workflow, chain...), w.succeeded(last, workflow))
		for _, step := range chain {
			w.batch(w.succeeded(none, w.wantGranted(step.Run.ID)[0]))
		}

		if got, want := int(w.index-before), n+2; got != want {
			t.Errorf("a chain of %d steps took %d entries, want %d", n, got, want)
		}
		if r := w.st.LiveRun(id); r != nil {
			t.Errorf("the workflow is %v after its last step, want it to be over", r.State)
		}
	}
}

func TestSteps_JoinIsGrantedOnce(t *testing.T) {
	w := newFixture(t, 10)
	id := w.enqueue(spec(), 0)
	workflow := w.wantGranted(id)[0]
	a, b := w.newStep("a"), w.newStep("b")
	join := w.newStep("join", a, b)
	w.batch(w.newSteps(workflow, a, b, join))
	both := w.wantGranted(a.Run.ID, b.Run.ID)

	w.batch(w.succeeded(none, both[0]), w.succeeded(none, both[1]))
	w.wantGranted(join.Run.ID)

	// The same with separate entries.
	c, d := w.newStep("c"), w.newStep("d")
	second := w.newStep("second join", c, d)
	w.batch(w.newSteps(workflow, c, d, second))
	both = w.wantGranted(c.Run.ID, d.Run.ID)
	w.batch(w.succeeded(none, both[1]))
	w.wantGranted()
	w.batch(w.succeeded(none, both[0]))
	w.wantGranted(second.Run.ID)
}

func TestSteps_ChildWorkflowUnblocksDependentsInOneEntry(t *testing.T) {
	w := newFixture(t, 10)
	id := w.enqueue(spec(), 0)
	workflow := w.wantGranted(id)[0]
	inner := w.newStep("inner")
	after := w.newStep("after", inner)
	w.batch(w.newSteps(workflow, inner, after))
	g := w.wantGranted(inner.Run.ID)[0]

	leaf := w.newStep("leaf")
	w.batch(w.newSteps(g, leaf), w.succeeded(leaf.Run.ID, g))
	before := w.index
	w.batch(w.succeeded(none, w.wantGranted(leaf.Run.ID)[0]))
	w.wantGranted(after.Run.ID)
	if got := w.index - before; got != 1 {
		t.Errorf("it took %d entries, want 1", got)
	}
}

func TestSteps_SuspendedHandlerResumesInSameEntry(t *testing.T) {
	w := newFixture(t, 10)
	id := w.enqueue(spec(), 0)
	workflow := w.wantGranted(id)[0]
	a := w.newStep("a")
	w.batch(w.newSteps(workflow, a))
	step := w.wantGranted(a.Run.ID)[0]
	w.batch(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: w.session, Reports: []store.Report{
		{Run: id, Fence: workflow.Run.Fence, Outcome: store.OutcomeWaits, Awaits: []store.RunID{a.Run.ID}},
	}}})
	w.wantGranted()
	w.batch(w.succeeded(none, step))
	w.wantGranted(id)
}

func TestSteps_CancelInSameEntryPreventsGrant(t *testing.T) {
	w := newFixture(t, 10)
	id := w.enqueue(spec(), 0)
	workflow := w.wantGranted(id)[0]
	a := w.newStep("a")
	b := w.newStep("b", a)
	w.batch(w.newSteps(workflow, a, b))
	g := w.wantGranted(a.Run.ID)[0]
	w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: b.Run.ID}}, w.succeeded(none, g))
	w.wantGranted()

	// Its slot is free again.
	for range 9 {
		w.enqueue(spec(), 0)
	}
	if got := len(w.take()); got != 9 {
		t.Errorf("%d grants for 9 free slots", got)
	}
}

func TestSteps_DuplicateReportCreatesOneLease(t *testing.T) {
	w := newFixture(t, 10)
	workflow := w.wantGranted(w.enqueue(spec(), 0))[0]
	a := w.newStep("a")
	b := w.newStep("b", a)
	w.batch(w.newSteps(workflow, a, b))
	g := w.wantGranted(a.Run.ID)[0]

	first, again := w.prepare(w.succeeded(none, g)), w.prepare(w.succeeded(none, g))
	w.apply(first)
	w.apply(again)
	w.wantGranted(b.Run.ID)

	// The workflow and the step have two of ten slots.
	for range 9 {
		w.enqueue(spec(), 0)
	}
	if got := len(w.take()); got != 8 {
		t.Errorf("%d grants for 8 free slots", got)
	}
}

func TestSteps_PrecedeNewerRunsWithinBound(t *testing.T) {
	for _, c := range []struct {
		waits time.Duration // how long the other run has waited
		step  bool          // goes first
	}{{time.Second, true}, {14 * time.Second, true}, {16 * time.Second, false}} {
		w := newFixture(t, 1)
		workflow := w.wantGranted(w.enqueue(spec(), 0))[0]
		step := w.newStep("step")
		w.pass(time.Second)
		other := w.enqueue(spec(), 0)

		w.pass(c.waits)
		w.batch(w.newSteps(workflow, step))
		w.wantGranted()
		w.batch(w.succeeded(step.Run.ID, workflow))
		first, second := step.Run.ID, other
		if !c.step {
			first, second = other, step.Run.ID
		}
		w.batch(w.succeeded(none, w.wantGranted(first)...))
		w.wantGranted(second)
	}
}

func TestSteps_DelayedStepDoesNotBlockDueRuns(t *testing.T) {
	w := newFixture(t, 4)
	w.d.SetSlots(w.session, 4)
	once := spec(func(s *store.Spec) { s.Retry.Attempts = 1 }) // never prefetched
	workflow := w.wantGranted(w.enqueue(spec(), 0))[0]
	step := w.newStep("step")
	w.pass(10 * time.Second)

	step.Step.Delay = int64(50 * time.Millisecond)
	add := w.newSteps(workflow, step)
	add.Steps.Specs = [][]byte{once.Encode()}
	w.batch(add)
	other := w.enqueue(once, 0)
	w.batch()
	w.wantGranted(other)

	w.pass(50 * time.Millisecond)
	w.wantGranted(step.Run.ID)
}
