package cluster_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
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

// proposeSteadily starts a call on n at each interval until stop is called.
func proposeSteadily(t *testing.T, n *cluster.Node, interval time.Duration) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var calls sync.WaitGroup
	calls.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			calls.Go(func() { _, _ = n.Propose(ctx, enqueue(i, 10)) })
			time.Sleep(interval)
		}
	})
	return func() {
		cancel()
		calls.Wait()
	}
}

// Under steady load, a follower always has a forwarded batch in flight.
func TestLongSender_ForwardingDoesNotDelayLogRecovery(t *testing.T) {
	const write = 50 * time.Millisecond
	runSimulated(t, func(t *testing.T, c *simCluster) {
		for _, log := range c.logs {
			log.onStore(func(_ []*raft.Log, store func() error) error {
				time.Sleep(write)
				return store()
			})
		}
		id := c.followers()[0]
		stop := proposeSteadily(t, c.nodes[id], write/3)
		defer stop()
		time.Sleep(10 * write)

		log := c.logs[id]
		lost := make(chan uint64, 1)
		log.onStore(func(logs []*raft.Log, _ func() error) error {
			log.heal()
			lost <- logs[0].Index
			return errFull
		})
		index := <-lost
		time.Sleep(3 * time.Second)
		if got := c.nodes[id].Applied(); got < index {
			t.Errorf("applied index after one failed write: got %d, want at least %d", got, index)
		}
	}, "a", "b", "c")
}

func TestSender_ForwardingDoesNotDelayReads(t *testing.T) {
	const reads, query = 6, 10 * time.Millisecond
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{testCluster: newTestCluster(t), logs: make(map[string]*logFaults)}
		c.peers = simPeers("a", "b")
		for _, p := range c.peers {
			setup := cluster.Setup{ID: p.ID, Cluster: &cluster.Config{Peers: c.peers, Bind: p.Address, Network: c.net.Host(p.ID)}}
			setup.OnAsk = func(q []byte) ([]byte, error) {
				time.Sleep(query)
				return q, nil
			}
			c.logs[p.ID] = injectLogFaults(&setup)
			c.nodes[p.ID] = start(t, setup)
		}
		c.ready("a", "b")

		a := c.blockAppend(c.leader())
		n := c.nodes[c.followers()[0]]
		stop := proposeSteadily(t, n, 2*time.Millisecond)
		defer stop()
		time.Sleep(20 * time.Millisecond) // fills the window

		began := time.Now()
		var calls sync.WaitGroup
		for range reads {
			calls.Go(func() {
				_, err := n.Ask(t.Context(), []byte("query"))
				if took := time.Since(began); err != nil || took >= 2*query {
					t.Errorf("query: got %v after %v, want a response in less than %v", err, took, 2*query)
				}
			})
		}
		calls.Wait()
		a.result <- nil
	})
}
