package cluster_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The holder of a lock that is cut off, and one that is killed: the first knows that it has lost the lock before anybody else has it.
func TestLock_OfANodeThatIsLost(t *testing.T) {
	apitest.InBubble(t, func(string) []scheduler.Option { return nil }, func(w *apitest.World) {
		others := w.Followers()
		lost, next := w.Nodes[others[0]], w.Nodes[others[1]]
		lock, err := lost.Lock(w.Soon(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Unlock()
		var ended time.Time
		go func() { // ends with the lock
			<-lock.Context().Done()
			ended = time.Now()
		}()

		w.CutOff(others[0])
		second, err := next.Lock(w.Soon(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer second.Unlock()
		synctest.Wait()
		if ended.IsZero() || !ended.Before(time.Now()) {
			t.Errorf("the first holder knows at %v that it has lost the lock, and the second one has it at %v", ended, time.Now())
		}
		w.T.Log("lost for", time.Since(ended))
		apitest.WantErr(t, "why the lock has ended", context.Cause(lock.Context()), scheduler.ErrLeaseLost)
		if second.Fence() <= lock.Fence() {
			t.Errorf("fence %d after %d", second.Fence(), lock.Fence())
		}

		w.Net.Heal()
		w.Kill(others[1]) // with the lock
		third, err := w.Nodes[w.Leader()].Lock(w.Soon(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		third.Unlock()
	})
}

// Who has a lock on a node that stops needs a moment to end his work. Nobody else has the lock before he gives it back.
func TestLock_OfANodeThatStops(t *testing.T) {
	apitest.InBubble(t, func(string) []scheduler.Option { return nil }, func(w *apitest.World) {
		t, others := w.T, w.Followers()
		stops, next := w.Nodes[others[0]], w.Nodes[others[1]]
		lock, err := stops.Lock(w.Soon(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		var done atomic.Bool
		go func() { // ends a second after the lock's context
			<-lock.Context().Done()
			time.Sleep(time.Second)
			done.Store(true)
			lock.Unlock()
		}()

		now, cancel := context.WithCancel(t.Context())
		cancel()
		closed := make(chan struct{})
		go func() { // ends when the node has stopped
			defer close(closed)
			_ = stops.Shutdown(now) // it has no time left, and may say so
		}()
		second, err := next.Lock(w.Soon(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer second.Unlock()
		if !done.Load() {
			t.Error("two are at work under one lock")
		}
		<-closed
		delete(w.Nodes, others[0])
	})
}
