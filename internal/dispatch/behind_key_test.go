package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func newOrderedFixture(t *testing.T) (w *fixture, keyed *store.Spec) {
	t.Helper()
	w = newFixture(t, 10)
	w.batch(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "default", Ordered: true}})
	return w, spec(func(s *store.Spec) { s.Key = "account" })
}

func TestWaitsBehindKeys_FollowsOldestDueRun(t *testing.T) {
	w, keyed := newOrderedFixture(t)
	want := func(when string, wait time.Duration) {
		t.Helper()
		if got := w.d.WaitsBehindKeys(w.view)["default"]; got != wait {
			t.Errorf("%s: got %v, want %v", when, got, wait)
		}
	}
	command := func(kind store.Kind, id store.RunID) {
		w.batch(store.Command{Kind: kind, Run: &store.RunCommand{ID: id}})
	}

	first := w.wantGranted(w.enqueue(keyed, 0))[0]
	w.enqueue(keyed, 10*time.Minute)
	w.pass(time.Minute)
	want("only a delayed run is behind", 0)

	third := w.enqueue(keyed, 0)
	w.pass(time.Minute)
	fourth := w.enqueue(keyed, 0)
	w.pass(time.Minute)
	want("behind the delayed run", 2*time.Minute)
	if got := w.d.Demand()["default"].Oldest; got != 0 {
		t.Errorf("oldest ready run: got %v, want none", got)
	}

	command(store.KindPauseRun, third)
	want("paused", time.Minute)
	command(store.KindResumeRun, third)
	want("resumed", 2*time.Minute)
	w.d.Dropped(w.st)
	want("rebuilt", 2*time.Minute)
	command(store.KindCancel, third)
	want("canceled", time.Minute)
	command(store.KindCancel, fourth)
	w.pass(8 * time.Minute)
	want("the delayed run is due", time.Minute)
	w.complete(first, store.OutcomeSucceeded)
	want("its turn has come", 0)
}

func TestLongWaitsBehindKeys_StaysSmallWithoutReader(t *testing.T) {
	w, keyed := newOrderedFixture(t)
	w.enqueue(keyed, 0)
	w.enqueue(keyed, 0)
	w.pass(time.Minute)
	for range 500 {
		w.batch(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: w.enqueue(keyed, 0)}})
	}
	if got := w.d.BehindKeyEntries(); got > 100 {
		t.Errorf("got %d entries for one run", got)
	}
	if got := w.d.WaitsBehindKeys(w.view)["default"]; got != time.Minute {
		t.Errorf("got %v, want 1m", got)
	}
}
