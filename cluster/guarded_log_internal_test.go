package cluster

import (
	"errors"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

var _ raft.WithPreVote = (*raftTransport)(nil)

// brokenLog injects errors and latency.
type brokenLog struct {
	*memoryLogStore
	fail error
	slow time.Duration
}

func (b *brokenLog) StoreLogs(logs []*raft.Log) error {
	time.Sleep(b.slow)
	if b.fail != nil {
		return b.fail
	}
	return b.memoryLogStore.StoreLogs(logs)
}

func (b *brokenLog) SetUint64(key []byte, n uint64) error {
	if b.fail != nil {
		return b.fail
	}
	return b.memoryLogStore.SetUint64(key, n)
}

func newBrokenLog(t *testing.T) (*brokenLog, *failStopLogStore) {
	t.Helper()
	log := &brokenLog{memoryLogStore: newMemoryLogStore()}
	g, err := newFaultHandlingLogStore(log, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return log, g
}

func logs(indexes ...uint64) (l []*raft.Log) {
	for _, i := range indexes {
		l = append(l, &raft.Log{Index: i, Term: 1})
	}
	return l
}

func TestGuardedLog_LatchesOnFirstFailedWrite(t *testing.T) {
	log, g := newBrokenLog(t)
	(&raftTransport{guard: g}).SetHeartbeatHandler(nil) // ends startup
	broken := errors.New("broken")
	log.fail = broken
	if err := g.StoreLogs(logs(1)); !errors.Is(err, broken) {
		t.Errorf("failing write: got %v, want %v", err, broken)
	}
	log.fail = nil // a successful retry would prove nothing
	select {
	case <-g.faulted:
	default:
		t.Error("faulted was not closed")
	}
	for what, err := range map[string]error{
		"store":     g.StoreLogs(logs(1)),
		"truncate":  g.DeleteRange(1, 1),
		"candidate": g.Set([]byte("LastVoteCand"), nil),
		"vote":      g.SetUint64([]byte("LastVoteTerm"), 2),
	} {
		if !errors.Is(err, errLogDisabled) {
			t.Errorf("%s after the failure: got %v, want %v", what, err, errLogDisabled)
		}
	}
	if err := g.SetUint64([]byte("CurrentTerm"), 2); err != nil {
		t.Errorf("term after the failure: got %v, which makes raft panic", err)
	}
	if term, _ := g.GetUint64([]byte("CurrentTerm")); term != 0 {
		t.Errorf("term %d was stored after the failure", term)
	}
	if err := g.failure(); !errors.Is(err, broken) {
		t.Errorf("cause: got %v, want %v", err, broken)
	}
}

func TestGuardedLog_DistinguishesMissingFromCorrupt(t *testing.T) {
	log, g := newBrokenLog(t)
	g.raftStarted.Store(true)
	if err := g.StoreLogs(logs(5, 6, 7)); err != nil {
		t.Fatal(err)
	}
	var l raft.Log
	for _, i := range []uint64{0, 4, 8} {
		if err := g.GetLog(i, &l); !errors.Is(err, raft.ErrLogNotFound) || g.failure() != nil {
			t.Errorf("entry %d: got %v with fault %v, want %v", i, err, g.failure(), raft.ErrLogNotFound)
		}
	}
	log.logs[1].Type = 77 // Raft would panic on this
	if err := g.GetLog(6, &l); err != nil || l.Type != raft.LogNoop || l.Index != 6 {
		t.Errorf("corrupt entry: got %+v, %v, want a no-op", l, err)
	}
	if err := g.failure(); !errors.Is(err, ErrDamaged) {
		t.Errorf("fault: got %v, want %v", err, ErrDamaged)
	}
	if err := g.GetLog(5, &l); err != nil || l.Type != raft.LogNoop {
		t.Errorf("entry after the fault: got %+v, %v, want a no-op", l, err)
	}
}

type countingTransport struct {
	*loopbackTransport
	sent, handlers int
}

func (c *countingTransport) AppendEntries(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error {
	c.sent++
	return nil
}

func (c *countingTransport) RequestPreVote(raft.ServerID, raft.ServerAddress, *raft.RequestPreVoteRequest, *raft.RequestPreVoteResponse) error {
	c.sent++
	return nil
}

func (c *countingTransport) SetHeartbeatHandler(func(raft.RPC)) { c.handlers++ }

// A follower would replace its copy of the entry with the placeholder.
func TestTransport_NeverSendsPlaceholder(t *testing.T) {
	log, g := newBrokenLog(t)
	g.raftStarted.Store(true)
	if err := g.StoreLogs(logs(1, 2)); err != nil {
		t.Fatal(err)
	}
	log.logs[1].Type = 77 // makes entry 2 unreadable
	trans := &raftTransport{Transport: new(countingTransport), guard: g}

	// Holding g.once pauses one replicator just before it disables the log.
	var reader sync.WaitGroup
	defer reader.Wait()
	g.once.Do(func() {
		reader.Go(func() { _ = g.GetLog(2, new(raft.Log)) })
		for g.unreadable.Load() == 0 {
			runtime.Gosched()
		}

		for range 1000 { // the pause itself is not observable
			runtime.Gosched()
			entry := new(raft.Log)
			if err := g.GetLog(1, entry); err != nil {
				t.Fatal(err)
			}
			req := &raft.AppendEntriesRequest{Entries: []*raft.Log{entry}}
			err := trans.AppendEntries("b", "b", req, new(raft.AppendEntriesResponse))
			if err == nil && entry.Type != raft.LogCommand {
				t.Fatalf("another replicator sent %+v, want the stored command or nothing", entry)
			}
		}
	})
}

// Heartbeats from a leader with a hung disk would prevent an election (hashicorp/raft#503).
func TestTransport_SilentWhileWriteIsOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, g := newBrokenLog(t)
		inner := &countingTransport{loopbackTransport: newLoopback("a")}
		trans := &raftTransport{Transport: inner, guard: g, lease: time.Second}
		log.slow = 4 * time.Second
		done := make(chan error)
		go func() { done <- g.StoreLogs(logs(1)) }()
		for _, step := range []struct {
			after time.Duration
			want  error
		}{{900 * time.Millisecond, nil}, {200 * time.Millisecond, errRPCNotSent}, {2 * time.Second, errRPCNotSent}, {time.Second, nil}} {
			time.Sleep(step.after)
			synctest.Wait()
			if err := trans.AppendEntries("b", "b", new(raft.AppendEntriesRequest), new(raft.AppendEntriesResponse)); !errors.Is(err, step.want) {
				t.Errorf("heartbeat: got %v, want %v", err, step.want)
			}
			if step.after == time.Second {
				break
			}
		}
		if err := <-done; err != nil {
			t.Errorf("StoreLogs: %v", err)
		}
		if inner.sent != 2 {
			t.Errorf("sent: got %d, want 2", inner.sent)
		}
	})
}

func TestTransport_DisablesUnsafeFeatures(t *testing.T) {
	log, g := newBrokenLog(t)
	inner := &countingTransport{loopbackTransport: newLoopback("a")}
	trans := &raftTransport{Transport: inner, guard: g, lease: time.Second, paused: neverPaused}
	trans.SetHeartbeatHandler(func(raft.RPC) {})
	if inner.handlers != 0 {
		t.Error("the heartbeat fast path is on (raft issue 695)")
	}
	if _, err := trans.AppendEntriesPipeline("b", "b"); !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
		t.Errorf("pipeline: got %v, want %v (raft issue 612)", err, raft.ErrPipelineReplicationNotSupported)
	}
	if err := trans.RequestPreVote("b", "b", nil, new(raft.RequestPreVoteResponse)); err != nil || inner.sent != 1 {
		t.Errorf("pre-vote: got %v, sent %d", err, inner.sent)
	}
	log.fail = errors.New("broken")
	_ = g.StoreLogs(logs(1))
	for what, err := range map[string]error{
		"heartbeat": trans.AppendEntries("b", "b", new(raft.AppendEntriesRequest), new(raft.AppendEntriesResponse)),
		"pre-vote":  trans.RequestPreVote("b", "b", nil, nil),
		"vote":      trans.RequestVote("b", "b", nil, nil),
		"snapshot":  trans.InstallSnapshot("b", "b", nil, nil, nil),
	} {
		if !errors.Is(err, errRPCNotSent) {
			t.Errorf("%s with a disabled log: got %v, want %v", what, err, errRPCNotSent)
		}
	}
}

func TestLogSize_CutsExcess(t *testing.T) {
	s := newLogSizeEstimator(1<<20, 1, 1000, 2<<20)
	if got := s.trimToLimit(); got < 450 || got > 500 {
		t.Errorf("cut of a log of twice the size: got %d, want nearly 500", got)
	}
	if got := s.trimToLimit(); got != 0 {
		t.Errorf("second cut: got %d, want 0", got)
	}
	for i := uint64(1001); i <= 2000; i++ {
		s.append([]*raft.Log{{Index: i, Data: make([]byte, 1<<10)}})
	}
	if got := s.trimToLimit(); got < 950 || got > 1050 {
		t.Errorf("cut after another MiB: got %d, want about 1000", got)
	}
	if got := newLogSizeEstimator(1<<20, 0, 0, 0).trimToLimit(); got != 0 {
		t.Errorf("cut of an empty log: got %d, want 0", got)
	}
}

// Raft panics if a committed entry is missing.
func TestGuardedLog_LatchesOnMissingCommittedEntry(t *testing.T) {
	g, err := newFaultHandlingLogStore(newMemoryLogStore(), 1)
	if err != nil {
		t.Fatal(err)
	}
	g.raftStarted.Store(true)
	expects := func(index uint64) bool { return index > 10 && index <= 20 }
	g.awaitsApplyFunc.Store(&expects)
	var l raft.Log
	for _, i := range []uint64{10, 21} {
		if err := g.GetLog(i, &l); !errors.Is(err, raft.ErrLogNotFound) || g.failure() != nil {
			t.Errorf("entry %d: got %v with fault %v, want %v", i, err, g.failure(), raft.ErrLogNotFound)
		}
	}
	if err := g.GetLog(11, &l); err != nil || l.Type != raft.LogNoop || !errors.Is(g.failure(), ErrDamaged) {
		t.Errorf("entry 11: got %v, %v with fault %v, want a no-op and %v", l.Type, err, g.failure(), ErrDamaged)
	}
}

func TestCheckEntry_RejectsCommandWithTypeOfConfiguration(t *testing.T) {
	data := raft.EncodeConfiguration(raft.Configuration{})
	entry := raft.Log{Index: 1, Type: raft.LogConfiguration, Data: data}
	if err := checkEntry(1, &entry); err != nil {
		t.Errorf("configuration: %v", err)
	}
	entry.Extensions = checksum(data)
	if checkEntry(1, &entry) == nil {
		t.Error("a command whose data decodes as a configuration was accepted")
	}
}
