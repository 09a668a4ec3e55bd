package cluster

import (
	"errors"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// startAsyncAppend returns a leader's log with a durable entry 1. The append of entry 2
// is in progress, and ends with result after the given time.
func startAsyncAppend(t *testing.T, takes time.Duration, result error) *failStopLogStore {
	t.Helper()
	log, g := newBrokenLog(t)
	if err := g.StoreLogs(logs(1)); err != nil {
		t.Fatal(err)
	}
	g.raftStarted.Store(true)
	g.commitNeedsFollowerFunc.Store(new(func() bool { return true }))

	log.slow, log.fail = takes, result
	if err := g.StoreLogs(logs(2)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { time.Sleep(2 * takes) }) // let the appends end
	return g
}

func TestAsyncAppend_OtherWritesWait(t *testing.T) {
	for name, write := range map[string]func(*failStopLogStore) error{
		"append":        func(g *failStopLogStore) error { return g.StoreLogs(logs(3)) },
		"term":          func(g *failStopLogStore) error { return g.SetUint64(termKey, 2) },
		"vote":          func(g *failStopLogStore) error { return g.Set([]byte("vote"), nil) },
		"delete prefix": func(g *failStopLogStore) error { return g.DeleteRange(1, 1) },
		"delete suffix": func(g *failStopLogStore) error { return g.DeleteRange(2, 2) },
		"snapshot":      func(g *failStopLogStore) error { return g.beginInstall(9) },
		"close":         (*failStopLogStore).close,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				err := write(startAsyncAppend(t, time.Second, nil))
				if took := time.Since(began); err != nil || took != time.Second {
					t.Errorf("got %v after %v, want success after the append's 1s", err, took)
				}
			})
		})
	}
}

// A disabled log pretends to save terms, which would let Raft follow the next leader.
func TestAsyncAppend_TermWaitsForHungAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		g := startAsyncAppend(t, time.Minute, nil)
		<-g.faulted
		err := g.SetUint64(termKey, 2)
		if took := time.Since(began); err != nil || took != time.Minute {
			t.Errorf("got %v after %v, want nil after the append's 1m", err, took)
		}
	})
}

func TestAsyncAppend_FailureIsPermanent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := startAsyncAppend(t, time.Second, syscall.EIO)
		if err := g.StoreLogs(logs(3)); !errors.Is(err, errLogDisabled) {
			t.Errorf("next append: got %v, want %v", err, errLogDisabled)
		}
		if err := g.awaitDurable(1); err != nil {
			t.Errorf("response for the synced entry: %v", err)
		}
		if err := g.awaitDurable(2); !errors.Is(err, syscall.EIO) {
			t.Errorf("late response for the lost entry: got %v, want %v", err, syscall.EIO)
		}

		// As a follower, Raft acknowledges an entry that it reads with the same term.
		var got raft.Log
		if err := g.GetLog(2, &got); err != nil || got.Type != raft.LogNoop || got.Term != 0 {
			t.Errorf("lost entry: got %+v, %v, want a no-op without a term", got, err)
		}
	})
}
