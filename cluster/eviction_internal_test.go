package cluster

import (
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// OnLead holds the state's lock for a time proportional to the backlog. If that
// blocked handshakes, the new leader could not send heartbeats.
func TestReplica_MetaIsReadableDuringOnLead(t *testing.T) {
	n, _ := nodeWithRuns(t, 1)
	r := n.replica
	r.advance(7, 1)

	var index uint64
	r.cfg = &Setup{OnLead: func(*store.State, bool) { index = r.meta().Index }}
	if r.setLeading(true, func() {}); index != 7 {
		t.Errorf("got index %d, want 7", index)
	}
}

func TestLoadPayloads_ReplacesOutdatedRecord(t *testing.T) {
	storage := memstore.New(memstore.Options{})
	cfg, err := Setup{ID: "a", Storage: storage, Eviction: &store.Eviction{Source: storage}}.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	n := newNode(t.Context(), cfg)
	defer n.cancel()
	if err := n.flusher.load(); err != nil {
		t.Fatal(err)
	}
	st, id := n.replica.state, testRunID(0)
	applyAndFlush := func(commands ...store.Command) {
		st.Apply(st.Meta().Index+1, 1, &store.Batch{Commands: commands})
		if err := n.flusher.flush(); err != nil {
			t.Fatal(err)
		}
	}
	attempt := func(fence uint64, checkpoint string, outcome store.Outcome) {
		applyAndFlush(
			store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: []store.RunID{id}}},
			store.Command{Kind: store.KindCheckpoint, Checkpoint: &store.Checkpoint{Run: id, Fence: fence, Data: []byte(checkpoint)}},
			store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{{Run: id, Fence: fence, Outcome: outcome}}}},
		)
	}

	applyAndFlush(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"t"}}}, enqueueOf(0, 1))
	attempt(1, "first", store.OutcomeSnoozed)
	outdated := st.LiveRun(id)
	for i, outcome := range []store.Outcome{store.OutcomeSnoozed, store.OutcomePermanent} {
		attempt(uint64(i+2), outcome.String(), outcome)
		runs := []*store.Run{outdated}
		if err := n.LoadPayloads(runs); err != nil || string(runs[0].More.Checkpoint) != outcome.String() {
			t.Errorf("got checkpoint %q, %v, want %q", runs[0].More.Checkpoint, err, outcome)
		}
	}
}

func TestApplyWindow_LimitsUnappliedBytes(t *testing.T) {
	log, data := raft.NewInmemStore(), make([]byte, applyWindowBytes/4)
	for index := uint64(1); index <= 100; index++ {
		l := &raft.Log{Index: index}
		if index <= 10 || index > 50 { // the others are no-ops
			l.Data = data
		}
		if err := log.StoreLog(l); err != nil {
			t.Fatal(err)
		}
	}

	var w applyBacklogLimiter
	for _, step := range []struct{ applied, commit, want uint64 }{
		{0, 100, 4},
		{0, 100, 4},
		{2, 100, 6},
		{10, 100, 54},
		{10, 40, 40},
		{90, 100, 100},
		{99, 116, 116},
	} {
		if got := w.limit(log, step.applied, step.commit); got != step.want {
			t.Errorf("%+v: got %d", step, got)
		}
	}
}

// A full queue would block the goroutine that answers heartbeats.
func TestApplyWindow_NeverFillsRaftQueue(t *testing.T) {
	const entries, queueBatches = 4000, 128
	log := raft.NewInmemStore()
	for index := uint64(1); index <= entries; index++ {
		if err := log.StoreLog(&raft.Log{Index: index, Data: []byte{1}}); err != nil {
			t.Fatal(err)
		}
	}

	for _, perCommit := range []uint64{1, 5, 17, entries} {
		var w applyBacklogLimiter
		var reported, batches uint64
		for commit := perCommit; commit <= entries; commit += perCommit {
			next := w.limit(log, 0, commit)
			reported, batches = next, batches+(next-reported+maxAppendEntries-1)/maxAppendEntries
		}
		if batches >= queueBatches {
			t.Errorf("%d entries per commit: queued %d batches", perCommit, batches)
		}
		if got := w.limit(log, reported, entries); got < reported+1000 {
			t.Errorf("%d entries per commit: advanced only from %d to %d once the queue was empty", perCommit, reported, got)
		}
	}
}

// During startup no dispatcher requests entries, and the first call waits for the
// correction to end.
func TestFlusher_RequestsEntriesDuringClockCorrection(t *testing.T) {
	n := newNode(t.Context(), Setup{Logger: slog.New(slog.DiscardHandler)})
	defer n.cancel()
	n.batcher.raft = new(raft.Raft)

	const hour = int64(time.Hour)
	st, enqueue, input := store.NewState(), enqueueOf(0, 10), make([]byte, 1<<20)
	for i := range enqueue.Enqueue.Runs {
		enqueue.Enqueue.Runs[i].Input, enqueue.Enqueue.Runs[i].Due = input, hour
	}
	for i, b := range []store.Batch{
		{Wall: hour, Elapsed: hour, Commands: []store.Command{
			{Kind: store.KindSetCluster, Cluster: &store.SetCluster{ID: "c", Level: store.Level2}},
			{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"t"}}},
			enqueue,
		}},
		{Wall: 3 * hour, Elapsed: 3 * hour, Leap: store.LeapInDoubt},
		{Wall: hour, Leap: store.LeapSettled, False: 2 * hour},
		{Wall: hour, Leap: store.LeapCorrecting},
	} {
		st.Apply(uint64(i+1), 1, &b)
		n.batcher.kicked = false
		n.flusher.noteChange(st)
		if got, want := n.batcher.kicked, b.Leap == store.LeapSettled; got != want {
			t.Errorf("entry %d: requested another entry: got %v, want %v", i+1, got, want)
		}
	}
}

// With a large flush due, rescheduling would be a busy loop.
func TestFlusher_DoesNotRescheduleOnHaltedNode(t *testing.T) {
	n := newNode(t.Context(), Setup{Logger: slog.New(slog.DiscardHandler)})
	defer n.cancel()
	n.flusher.dirty.Store(true)
	_ = n.haltState.halt(store.ErrCorrupt)

	if err := n.flusher.flush(); err != nil || len(n.flusher.wakeup) > 0 {
		t.Errorf("flush returned %v and scheduled %d more", err, len(n.flusher.wakeup))
	}
}
