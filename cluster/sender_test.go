package cluster_test

import (
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
)

func TestSender_CallWaitsForOneEarlierWrite(t *testing.T) {
	const write = 4 * time.Millisecond
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	runVirtual(t, cfg, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		log.onStore(func(_ []*raft.Log, store func() error) error {
			time.Sleep(write)
			return store()
		})
		propose(t, n, enqueue(0, 10)) // the node measures the latency

		var calls sync.WaitGroup
		for i := range 40 {
			calls.Go(func() {
				began := time.Now()
				_, err := n.Propose(t.Context(), enqueue(1+i, 10))
				if took := time.Since(began); err != nil || took > 2*write {
					t.Errorf("call %d: got %v after %v, want a result within %v", i, err, took, 2*write)
				}
			})
			time.Sleep(write / 5)
		}
		calls.Wait()
		log.heal()
	})
}

func TestSender_ForwardsDuringSlowCommit(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		a := c.blockAppend(c.leader())
		n := c.nodes[c.followers()[0]]
		var calls sync.WaitGroup
		runs := 0

		for _, step := range []struct {
			name              string
			gap               time.Duration
			inFlight, waiting int
		}{
			{"a burst shares a third batch", 10 * time.Microsecond, 3, 0},
			{"further calls fill the window", 2 * time.Millisecond, 6, 7},
		} {
			for range 10 {
				runs++
				cmd := enqueue(runs, 10)
				calls.Go(func() {
					if _, err := n.Propose(t.Context(), cmd); err != nil {
						t.Errorf("propose: %v", err)
					}
				})
				time.Sleep(step.gap)
			}
			time.Sleep(5 * time.Millisecond)
			if s := n.Status(); s.InFlight != step.inFlight || s.Waiting != step.waiting {
				t.Errorf("%s: got %d batches and %d waiting calls, want %d and %d", step.name, s.InFlight, s.Waiting, step.inFlight, step.waiting)
			}
		}

		a.result <- nil
		calls.Wait()
		c.awaitConvergence(runs)
	}, "a", "b", "c")
}
