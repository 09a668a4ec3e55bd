package dispatch_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler/store"
)

func TestDispatcher_RunBecomesDueWhileResumeIsInFlight(t *testing.T) {
	w := newFixture(t, 1)
	id := w.enqueue(spec(), time.Minute)
	change := func(kind store.Kind) store.Command { return store.Command{Kind: kind, Run: &store.RunCommand{ID: id}} }
	w.batch(change(store.KindPauseRun))
	w.pass(time.Minute - 150*time.Millisecond)

	resume := w.prepare(change(store.KindResumeRun))
	w.wall, w.elapsed = w.wall+int64(100*time.Millisecond), w.elapsed+int64(100*time.Millisecond)
	other := w.prepare(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "other"}})
	w.apply(resume)
	w.apply(other)

	w.pass(50 * time.Millisecond)
	w.wantGranted(id)
}
