package cluster_test

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
)

// failReads makes the entries for which fails is true unreadable.
func (f *logFaults) failReads(fails func(index uint64) bool) {
	get := func(index uint64, _ *raft.Log, get func() error) error {
		if err := get(); err != nil || !fails(index) {
			return err
		}
		return syscall.EIO
	}
	f.get.Store(&get)
}

func TestLogScrubber_DropsOnlyLastingDamage(t *testing.T) {
	for name, tc := range map[string]struct {
		fails             func(index uint64, read int64) bool
		reported, dropped bool
	}{
		"intact":      {fails: func(uint64, int64) bool { return false }},
		"brief error": {fails: func(_ uint64, read int64) bool { return read <= 2 }},
		"disk outage": {fails: func(uint64, int64) bool { return true }, reported: true},
		"bad entry":   {fails: func(index uint64, _ int64) bool { return index == 2 }, reported: true, dropped: true},
	} {
		t.Run(name, func(t *testing.T) {
			var cfg cluster.Setup
			log := injectLogFaults(&cfg)
			runVirtual(t, cfg, func(t *testing.T, n *cluster.Node) {
				time.Sleep(time.Minute) // the next scan is the daily one
				var reads atomic.Int64
				log.failReads(func(index uint64) bool { return tc.fails(index, reads.Add(1)) })
				time.Sleep(24 * time.Hour)
				if st := n.Status(); st.Role != cluster.Leader || (st.LogDamage != nil) != tc.reported {
					t.Errorf("got role %v and damage %v, want a leader that reports damage = %t", st.Role, st.LogDamage, tc.reported)
				}

				log.heal()
				time.Sleep(time.Hour)
				if _, err := n.Entries(1, 1); errors.Is(err, cluster.ErrTruncated) != tc.dropped {
					t.Errorf("entry 2: got error %v, want dropped = %t", err, tc.dropped)
				}
				if _, err := n.Entries(2, 1); err != nil {
					t.Errorf("entry 3: %v", err)
				}
				if err := n.Status().LogDamage; err != nil {
					t.Errorf("an hour later: got damage %v", err)
				}
			})
		})
	}
}

func TestLogScrubber_LeaderSendsSnapshotInsteadOfDamagedEntry(t *testing.T) {
	for name, damage := range map[string]func(*raft.Log) error{
		"unreadable": func(*raft.Log) error { return syscall.EIO },
		"altered": func(l *raft.Log) error {
			l.Data = l.Data[1:]
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			runSimulated(t, func(t *testing.T, c *simCluster) {
				leader, lagging := c.leader(), c.followers()[0]
				before := leader.Status()
				openSessionOn(c.testCluster, before.ID)
				time.Sleep(11 * time.Second) // after the first scan
				c.partition(lagging, true)
				for i := range 100 {
					if _, err := leader.Call(t.Context(), enqueue(i, 10)); err != nil {
						t.Fatal(err)
					}
				}

				applied := leader.Applied()
				get := func(index uint64, l *raft.Log, get func() error) error {
					if err := get(); err != nil || index != applied-5 {
						return err
					}
					return damage(l)
				}
				c.logs[before.ID].get.Store(&get)
				c.partition(lagging, false)
				time.Sleep(20 * time.Second)

				if st := leader.Status(); st.Role != cluster.Leader || st.Term != before.Term || st.LogDamage == nil {
					t.Errorf("got %+v, want the leader of term %d with damage", st, before.Term)
				}
				if st := c.nodes[lagging].Status(); st.Applied < applied || st.LogDamage != nil {
					t.Errorf("got follower %+v, want an intact one at entry %d", st, applied)
				}
			}, "a", "b", "c")
		})
	}
}
