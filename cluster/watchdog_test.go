package cluster_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// hangAll blocks all appends until release is closed.
func (f *logFaults) hangAll() (release chan struct{}) {
	release = make(chan struct{})
	f.onStore(func(_ []*raft.Log, store func() error) error {
		<-release
		return store()
	})
	return release
}

func callWithin(t *testing.T, n *cluster.Node, limit time.Duration, cmd store.Command) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	res, err := n.Call(ctx, cmd)
	if err == nil && res.Code != store.OK {
		t.Errorf("call: %+v", res)
	}
	return err
}

func TestNode_ReportsHungLog(t *testing.T) {
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	runVirtual(t, cfg, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		release := log.hangAll()
		slowCall := make(chan error, 1)
		go func() { slowCall <- callWithin(t, n, time.Hour, enqueue(1, 10)) }()
		time.Sleep(time.Second)
		if fault := n.Status().Fault; fault != nil {
			t.Errorf("fault after only 1s: %v", fault)
		}
		time.Sleep(9 * time.Second)
		if s := n.Status(); !errors.Is(s.Fault, cluster.ErrStorage) || s.Role != cluster.Down || s.LeaderID != "" {
			t.Errorf("after 10s: role %v, leader %q, fault %v; want Down with a fault", s.Role, s.LeaderID, s.Fault)
		}
		started := time.Now()
		if err := callWithin(t, n, time.Hour, enqueue(2, 10)); !errors.Is(err, cluster.ErrStorage) || time.Since(started) > time.Second {
			t.Errorf("call: got %v after %v, want %v immediately", err, time.Since(started), cluster.ErrStorage)
		}

		log.heal()
		close(release)
		if err := <-slowCall; err != nil {
			t.Errorf("blocked call: %v", err)
		}
		time.Sleep(10 * time.Second)
		if s := n.Status(); s.Fault != nil || s.Role != cluster.Leader {
			t.Errorf("after recovery: role %v, fault %v", s.Role, s.Fault)
		}
		if got := liveRuns(n); got != 1 {
			t.Errorf("live runs = %d, want 1", got)
		}
	})
}

func TestNode_ReportsHungStorage(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		release := s.hang()
		if err := callWithin(t, n, time.Second, enqueue(1, 10)); err != nil {
			t.Errorf("call before the flush timeout: %v", err)
		}
		time.Sleep(35 * time.Second)
		if fault := n.Status().Fault; !errors.Is(fault, cluster.ErrStorage) {
			t.Errorf("fault: got %v, want %v", fault, cluster.ErrStorage)
		}
		if err := callWithin(t, n, time.Second, enqueue(2, 10)); !errors.Is(err, cluster.ErrStorage) {
			t.Errorf("call: got %v, want %v", err, cluster.ErrStorage)
		}
		s.commit.Store(nil)
		close(release)
		time.Sleep(10 * time.Second)
		if fault := n.Status().Fault; fault != nil {
			t.Errorf("fault after recovery: %v", fault)
		}
		if err := callWithin(t, n, time.Second, enqueue(2, 10)); err != nil {
			t.Errorf("call after recovery: %v", err)
		}
	})
}

// The node must find the new leader even though its Raft is blocked on the disk.
func TestLongLeader_ForwardsCallsWhenLogFails(t *testing.T) {
	for name, inject := range map[string]func(log *logFaults) (heal func()){
		"hung disk": func(log *logFaults) func() {
			release := log.hangAll()
			return func() { log.heal(); close(release) }
		},
		"full disk": func(log *logFaults) func() {
			log.onStore(func([]*raft.Log, func() error) error { return errFull })
			return log.heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			runSimulated(t, func(t *testing.T, c *simCluster) {
				t.Helper()
				old := c.leader()
				id := old.Status().ID
				c.openSessions()
				heal := inject(c.logs[id])
				for i := range 3 { // more calls than senders, one of which is stuck
					go func() {
						_, _ = old.Repeat(t.Context(), store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
					}()
					if err := callWithin(t, old, 10*time.Second, enqueue(i, 10)); err != nil {
						t.Errorf("call %d at the node: %v", i, err)
					}
				}
				s := old.Status()
				if s.Role == cluster.Leader || s.LeaderID == "" || s.LeaderID == id || !errors.Is(s.Fault, cluster.ErrStorage) {
					t.Errorf("status: role %v, leader %q, fault %v; want another leader and a fault", s.Role, s.LeaderID, s.Fault)
				}

				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if err := old.Promised(ctx); !errors.Is(err, cluster.ErrStorage) || !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("Promised = %v, want DeadlineExceeded and ErrStorage", err)
				}

				// It also finds the leader after that.
				if err := c.leader().StepAside(deadline(t)); err != nil {
					t.Logf("step aside: %v", err) // Raft may pick the faulty node
				}
				if err := callWithin(t, old, 20*time.Second, enqueue(3, 10)); err != nil {
					t.Errorf("call after a second leader change: %v", err)
				}

				heal()
				time.Sleep(15 * time.Second)
				if s := old.Status(); s.Fault != nil || s.Role == cluster.Down {
					t.Errorf("after recovery: role %v, fault %v", s.Role, s.Fault)
				}
				if got := liveRuns(old); got != 4 {
					t.Errorf("live runs: got %d, want 4", got)
				}
			}, "a", "b", "c")
		})
	}
}

func TestLongLeader_TransfersLeadershipWhenStorageFails(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		t.Helper()
		old := c.leader()
		id := old.Status().ID
		c.openSessions()
		c.storages[id].onCommit(func(*store.Flush, func() error) error { return errFull })
		c.call(old, enqueue(0, 10))
		time.Sleep(5 * time.Second)
		for i, p := range c.peers {
			if err := callWithin(t, c.nodes[p.ID], time.Second, enqueue(i+1, 10)); err != nil {
				t.Errorf("call at %s: %v", p.ID, err)
			}
		}
		if s := old.Status(); s.Role != cluster.Follower || !errors.Is(s.Fault, errFull) {
			t.Errorf("status: role %v, fault %v; want a follower with %v", s.Role, s.Fault, errFull)
		}
		c.storages[id].commit.Store(nil)
		time.Sleep(15 * time.Second)
	}, "a", "b", "c")
}
