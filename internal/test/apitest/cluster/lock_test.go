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

// A partitioned holder learns that it lost the lock before anyone else acquires it.
// A killed holder's lock is released.
func TestLongLock_HolderLost(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		others := w.Followers()
		isolated, next := w.Nodes[others[0]], w.Nodes[others[1]]
		lock, err := isolated.Lock(w.Timeout(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Unlock()
		var lostAt time.Time
		go func() {
			<-lock.Context().Done()
			lostAt = time.Now()
		}()

		w.Isolate(others[0])
		second, err := next.Lock(w.Timeout(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer second.Unlock()
		synctest.Wait()
		if lostAt.IsZero() || !lostAt.Before(time.Now()) {
			t.Errorf("first holder noticed the loss at %v, second holder acquired the lock at %v", lostAt, time.Now())
		}
		w.T.Log("time between loss and reacquisition:", time.Since(lostAt))
		apitest.WantErr(t, "context cause", context.Cause(lock.Context()), scheduler.ErrLeaseLost)
		if second.Fence() <= lock.Fence() {
			t.Errorf("fence = %d, want more than %d", second.Fence(), lock.Fence())
		}

		w.Net.Heal()
		w.Kill(others[1]) // while it holds the lock
		third, err := w.Nodes[w.Leader()].Lock(w.Timeout(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		third.Unlock()
	})
}

// A holder on a stopping node needs time to finish. The lock stays held until it unlocks.
func TestLock_HolderShutsDown(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		t, others := w.T, w.Followers()
		stopping, next := w.Nodes[others[0]], w.Nodes[others[1]]
		lock, err := stopping.Lock(w.Timeout(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		var done atomic.Bool
		go func() {
			<-lock.Context().Done()
			time.Sleep(time.Second)
			done.Store(true)
			lock.Unlock()
		}()

		now, cancel := context.WithCancel(t.Context())
		cancel()
		closed := make(chan struct{})
		go func() {
			defer close(closed)
			_ = stopping.Shutdown(now) // may fail because the context is canceled
		}()
		second, err := next.Lock(w.Timeout(time.Minute), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer second.Unlock()
		if !done.Load() {
			t.Error("lock has two holders")
		}
		<-closed
		delete(w.Nodes, others[0])
	})
}
