package cluster_test

import (
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

func TestLongCall_ExactlyOnceUnderRandomDiskFaults(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 5, 20)) {
		synctest.Test(t, func(t *testing.T) { runRandomFaults(t, seed) })
	}
}

func runRandomFaults(t *testing.T, seed uint64) {
	t.Helper()
	var mu sync.Mutex
	rng := rand.New(rand.NewPCG(seed, 1))
	chance := func(n int) bool {
		mu.Lock()
		defer mu.Unlock()
		return rng.IntN(n) == 0
	}
	log := &faultyLog{cluster.NewMemLog(), new(logFaults)}
	storage := newFaultyStorage()
	var cfg cluster.Setup
	cfg.Storage = reusableStorage{storage}
	cluster.WrapLog(&cfg, func(cluster.LogStore) cluster.LogStore { return log })
	n := open(t, cfg)
	openSession(t, n)
	log.onStore(func(_ []*raft.Log, store func() error) error {
		time.Sleep(time.Millisecond)
		switch {
		case chance(30):
			return errFull
		case chance(30):
			return errors.Join(store(), errors.New("fsync failed"))
		}
		return store()
	})
	storage.onCommit(func(_ *store.Flush, commit func() error) error {
		time.Sleep(10 * time.Millisecond)
		if chance(5) {
			return errFull
		}
		return commit()
	})
	const callers, calls = 8, 150
	var wg sync.WaitGroup
	for c := range callers {
		wg.Go(func() {
			for i := range calls {
				call(t, n, enqueue(c*calls+i, 100))
			}
		})
	}
	wg.Wait()
	if got := liveRuns(n); got != callers*calls {
		t.Errorf("seed %d: live runs: got %d, want %d", seed, got, callers*calls)
	}
	log.heal()
	storage.commit.Store(nil)
	noError(t, n.Ready(t.Context()))
	shutdown(t, n)
	before := digest(n)
	n, got := reopen(t, cfg)
	if got != before {
		t.Errorf("seed %d: digest after a restart: got %x, want %x", seed, got, before)
	}
	shutdown(t, n)

	cfg.Storage = memstore.New(memstore.Options{}) // replay the whole log
	n, got = reopen(t, cfg)
	if got != before {
		t.Errorf("seed %d: digest of the replayed log: got %x, want %x", seed, got, before)
	}
	shutdown(t, n)
	time.Sleep(time.Minute) // let Raft's timers expire
}

// call retries on ErrStorage.
func call(t *testing.T, n *cluster.Node, cmd store.Command) {
	t.Helper()
	for {
		res, err := n.Call(t.Context(), cmd)
		switch {
		case err == nil && res.Code == store.OK:
			return
		case err == nil:
			t.Errorf("call: got %+v, want it to be applied once", res)
			return
		case !errors.Is(err, cluster.ErrStorage):
			t.Errorf("call: %v", err)
			return
		}
		time.Sleep(5 * time.Millisecond)
	}
}
