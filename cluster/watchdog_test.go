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

// hangAll has every write of entries wait until release is closed.
func (f *faults) hangAll() (release chan struct{}) {
	release = make(chan struct{})
	f.onStore(func(_ []*raft.Log, store func() error) error {
		<-release
		return store()
	})
	return release
}

// within makes a call that may take so long.
func within(t *testing.T, n *cluster.Node, limit time.Duration, cmd store.Command) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	res, err := n.Call(ctx, cmd)
	if err == nil && res.Code != store.OK {
		t.Errorf("call: %+v", res)
	}
	return err
}

func TestNode_tells_of_a_log_that_hangs(t *testing.T) {
	var cfg cluster.Setup
	log := faulty(&cfg)
	bubble(t, cfg, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		release := log.hangAll()
		patient := make(chan error, 1)
		go func() { patient <- within(t, n, time.Hour, enqueue(1, 10)) }()
		time.Sleep(time.Second)
		if fault := n.Status().Fault; fault != nil {
			t.Errorf("after a second, which many disks take at times: %v", fault)
		}
		time.Sleep(9 * time.Second)
		if s := n.Status(); !errors.Is(s.Fault, cluster.ErrStorage) || s.Role != cluster.Down || s.LeaderID != "" {
			t.Errorf("after ten seconds: role %v, leader %q, fault %v; want one that is down with a fault", s.Role, s.LeaderID, s.Fault)
		}
		began := time.Now()
		if err := within(t, n, time.Hour, enqueue(2, 10)); !errors.Is(err, cluster.ErrStorage) || time.Since(began) > time.Second {
			t.Errorf("call: got %v after %v, want %v at once", err, time.Since(began), cluster.ErrStorage)
		}

		log.heal()
		close(release)
		if err := <-patient; err != nil {
			t.Errorf("the call that has waited: %v", err)
		}
		time.Sleep(10 * time.Second)
		if s := n.Status(); s.Fault != nil || s.Role != cluster.Leader {
			t.Errorf("once the disk goes on: role %v, fault %v", s.Role, s.Fault)
		}
		if got := live(n); got != 1 {
			t.Errorf("live runs: got %d, want the one whose call was taken", got)
		}
	})
}

func TestNode_tells_of_a_storage_that_hangs(t *testing.T) {
	s := newFaultyStorage()
	bubble(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		release := s.hang()
		if err := within(t, n, time.Second, enqueue(1, 10)); err != nil {
			t.Errorf("the log takes calls, but: %v", err)
		}
		time.Sleep(35 * time.Second)
		if fault := n.Status().Fault; !errors.Is(fault, cluster.ErrStorage) {
			t.Errorf("fault: got %v, want %v", fault, cluster.ErrStorage)
		}
		if err := within(t, n, time.Second, enqueue(2, 10)); !errors.Is(err, cluster.ErrStorage) {
			t.Errorf("call: got %v, want %v", err, cluster.ErrStorage)
		}
		s.commit.Store(nil)
		close(release)
		time.Sleep(10 * time.Second)
		if fault := n.Status().Fault; fault != nil {
			t.Errorf("fault once the disk goes on: %v", fault)
		}
		if err := within(t, n, time.Second, enqueue(2, 10)); err != nil {
			t.Errorf("call once the disk goes on: %v", err)
		}
	})
}

// A leader whose disk does not work finds out that another node leads, though its raft
// waits for the disk, and sends its calls there.
func TestBubble_a_leader_whose_log_cannot_be_written_sends_its_calls_on(t *testing.T) {
	for name, ail := range map[string]func(log *faults) (heal func()){
		"it hangs": func(log *faults) func() {
			release := log.hangAll()
			return func() { log.heal(); close(release) }
		},
		"it is full": func(log *faults) func() {
			log.onStore(func([]*raft.Log, func() error) error { return errFull })
			return log.heal
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, c *world) {
				t.Helper()
				old := c.leader()
				id := old.Status().ID
				for _, p := range c.peers {
					sessionOf(c.several, p.ID)
				}
				heal := ail(c.logs[id])
				for i := range 3 { // more than its senders, one of which raft does not listen to
					go func() {
						_, _ = old.Repeat(t.Context(), store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
					}()
					if err := within(t, old, 10*time.Second, enqueue(i, 10)); err != nil {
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
					t.Errorf("a read of what was written: got %v, want the end of time and the disk's fault", err)
				}

				// The next leader is found too.
				if err := c.leader().StepAside(deadline(t)); err != nil {
					t.Logf("step aside: %v", err) // raft may have picked the one that is ill
				}
				if err := within(t, old, 20*time.Second, enqueue(3, 10)); err != nil {
					t.Errorf("call after another change of the leader: %v", err)
				}

				heal()
				time.Sleep(15 * time.Second)
				if s := old.Status(); s.Fault != nil || s.Role == cluster.Down {
					t.Errorf("once the disk works: role %v, fault %v", s.Role, s.Fault)
				}
				if got := live(old); got != 4 {
					t.Errorf("live runs: got %d, want 4", got)
				}
			}, "a", "b", "c")
		})
	}
}

// A leader that refuses calls would refuse them from all nodes.
func TestBubble_a_leader_whose_storage_fails_hands_over(t *testing.T) {
	inBubble(t, func(t *testing.T, c *world) {
		t.Helper()
		old := c.leader()
		id := old.Status().ID
		for _, p := range c.peers {
			sessionOf(c.several, p.ID)
		}
		c.storages[id].onCommit(func(*store.Flush, func() error) error { return errFull })
		c.call(old, enqueue(0, 10))
		time.Sleep(5 * time.Second)
		for i, p := range c.peers {
			if err := within(t, c.nodes[p.ID], time.Second, enqueue(i+1, 10)); err != nil {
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
