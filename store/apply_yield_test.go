package store_test

import (
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// Runs of one queue start, yield and resume at random while its limits change.
func TestLongYield_RespectsLimitsAndResumesPromptly(t *testing.T) {
	for seed := range uint64(thorough.Rounds(t, 3, 10)) {
		rng := rand.New(rand.NewPCG(seed, 0))
		m, kept, restarted := newInvariantChecker(t), newReplica(0), newReplica(7)
		var log [][]byte
		apply := func(cmds ...store.Command) {
			index := uint64(len(log) + 1)
			b := &store.Batch{Level: 1, Wall: int64(index), Elapsed: int64(index), Commands: cmds}
			data := encodeBatch(t, b)
			log = append(log, data)
			_, events := kept.s.Apply(index, 1, decode(t, data))
			for _, e := range events {
				m.checkEvent(e)
			}
			restarted.apply(t, index, data)
			if index%50 == 0 {
				restarted.restart(t, log)
			}
		}
		spec := store.Spec{Task: "job", Queue: "narrow", Retry: store.Retry{Attempts: 1}}
		enqueue := &store.Enqueue{Specs: [][]byte{spec.Encode()}}
		for n := range uint64(8) {
			enqueue.Runs = append(enqueue.Runs, store.NewRun{ID: id(n), Key: []string{"", "a", "b"}[n%3]})
		}
		apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"job"}}},
			store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{Name: "narrow", Limit: 2}},
			store.Command{Kind: store.KindEnqueue, Enqueue: enqueue})
		for range 2000 {
			r := kept.s.LiveRun(id(rng.Uint64N(8)))
			switch n := rng.IntN(20); {
			case n == 0:
				apply(store.Command{Kind: store.KindPutQueue, Queue: &store.Queue{
					Name: "narrow", Limit: rng.Uint32N(4), KeyLimit: rng.Uint32N(3), Paused: rng.IntN(4) == 0,
				}})
			case r.State != store.Running:
				apply(store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: []store.RunID{r.ID}}})
			case n < 5:
				apply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
					{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeSnoozed},
				}}})
			default:
				apply(store.Command{Kind: store.KindYield, Yield: &store.Yield{Run: r.ID, Fence: r.Fence, Back: rng.IntN(2) == 0}})
			}
			m.checkState(kept.s)
		}
		if kept.s.Digest() != restarted.s.Digest() {
			t.Errorf("seed %d: restarted replica diverged", seed)
		}
		if m.permits[store.PlaceResuming] < 50 || m.permits[store.PlaceHeld] < 50 {
			t.Errorf("seed %d: too few permit transitions: %v", seed, m.permits)
		}
	}
}
