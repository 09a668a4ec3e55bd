package cluster_test

import (
	"errors"
	"math"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/cluster/seglog"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// fixedSizeLog reports a size chosen by the test.
type fixedSizeLog struct {
	cluster.LogStore
	bytes atomic.Int64
}

func (s *fixedSizeLog) Bytes() int64 { return s.bytes.Load() }

func TestEntries_RetainedUntilArchived(t *testing.T) {
	log := &fixedSizeLog{LogStore: cluster.NewMemLog()}
	var archived atomic.Uint64
	cfg := cluster.Setup{Storage: reusableStorage{memstore.New(memstore.Options{})}, TrailingBytes: 64 << 10, Archived: archived.Load}
	cluster.WrapLog(&cfg, func(cluster.LogStore) cluster.LogStore { return log })
	n := open(t, cfg)
	openSession(t, n)
	proposeRuns(t, n, 3000, 200)
	// Flush and truncate, then return the log's first index.
	begins := func() uint64 {
		t.Helper()
		for range 5 { // each flush truncates one step
			propose(t, n, noopCommand(10))
			noError(t, n.Flush(t.Context()))
		}
		first, err := log.FirstIndex()
		if err != nil {
			t.Fatal(err)
		}
		return first
	}

	if first := begins(); first != 1 {
		t.Errorf("first index with nothing archived = %d, want 1", first)
	}
	state, last := store.NewState(), uint64(0)
	for last < n.Applied() {
		entries, err := n.Entries(last, 10_000)
		if err != nil || len(entries) == 0 {
			t.Fatalf("entries after %d: %d, %v", last, len(entries), err)
		}
		for _, e := range entries {
			if e.Index != last+1 {
				t.Fatalf("entry %d follows %d", e.Index, last)
			}
			noError(t, state.Replay(e))
			last = e.Index
		}
	}
	if got, want := state.Digest(), digest(n); got != want {
		t.Errorf("digest of the replay: got %x, want %x", got, want)
	}

	archived.Store(500)
	if first := begins(); first != 501 {
		t.Errorf("first index with 500 entries archived = %d, want 501", first)
	}
	if _, err := n.Entries(499, 1); !errors.Is(err, cluster.ErrTruncated) {
		t.Errorf("compacted entry: got %v, want ErrTruncated", err)
	}
	log.bytes.Store(cluster.MaxHeldBack + 128<<10)
	if first := begins(); first < 1000 {
		t.Errorf("first index beyond MaxHeldBack = %d, want at least 1000", first)
	}
	archived.Store(math.MaxUint64)
	log.bytes.Store(0)
	if first := begins(); first < 1000 {
		t.Errorf("first index with everything archived = %d, want at least 1000", first)
	}
}

func TestEntries_OmitsUncommitted(t *testing.T) {
	runSimulated(t, func(t *testing.T, c *simCluster) {
		leader := c.leader()
		id := leader.Status().ID
		openSessionOn(c.testCluster, id)
		c.partition(id, true)

		// The isolated leader appends the entry but cannot commit it.
		if err := callWithin(t, leader, 100*time.Millisecond, enqueue(1, 10)); !errors.Is(err, cluster.ErrOutcomeUnknown) {
			t.Fatalf("call without quorum = %v, want ErrOutcomeUnknown", err)
		}
		if entries, err := leader.Entries(leader.Applied(), 10_000); len(entries) != 0 || err != nil {
			t.Errorf("Entries after the applied index = %d entries, %v; want none", len(entries), err)
		}
	}, "a", "b", "c")
}

func TestEntries_ReportsCorruptFileAsDamage(t *testing.T) {
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	runVirtual(t, cfg, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		get := func(uint64, *raft.Log, func() error) error { return seglog.ErrCorrupt }
		log.get.Store(&get)
		defer log.heal()
		if _, err := n.Entries(n.Applied()-1, 1); !errors.Is(err, cluster.ErrDamaged) {
			t.Errorf("got %v, want %v", err, cluster.ErrDamaged)
		}
	})
}
