package cluster

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// flakyTransport simulates a peer that may be down or slow.
type flakyTransport struct {
	raft.Transport
	down    bool
	latency time.Duration
	calls   int
}

func (f *flakyTransport) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	f.calls++
	time.Sleep(f.latency)
	resp.Term = args.Term
	if f.down {
		return errors.New("peer is down")
	}
	return nil
}

func newFlakyTransport() (*raftTransport, *flakyTransport) {
	f := &flakyTransport{Transport: newLoopback("a"), down: true}
	return &raftTransport{Transport: f, guard: new(failStopLogStore), lease: time.Hour, paused: neverPaused, done: make(chan struct{})}, f
}

var (
	heartbeat = new(raft.AppendEntriesRequest)
	entries   = &raft.AppendEntriesRequest{PrevLogEntry: 7}
)

func (t *raftTransport) send(args *raft.AppendEntriesRequest) error {
	return t.AppendEntries("b", "b", args, new(raft.AppendEntriesResponse))
}

// Plain Raft backs off for up to 10 s.
func TestTransport_ResumesReplicationAfterHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trans, f := newFlakyTransport()
		if trans.send(entries) == nil {
			t.Fatal("append to a dead peer succeeded")
		}
		sent := make(chan error, 1)
		go func() { sent <- trans.send(entries) }()
		for range 3 {
			time.Sleep(250 * time.Millisecond)
			if trans.send(heartbeat) == nil {
				t.Fatal("heartbeat to a dead peer succeeded")
			}
		}
		synctest.Wait()
		if f.calls != 4 {
			t.Errorf("calls: got %d, want the first and three heartbeats", f.calls)
		}
		f.down = false
		started := time.Now()
		if err := errors.Join(trans.send(heartbeat), <-sent); err != nil {
			t.Error(err)
		}
		if took := time.Since(started); took != 0 {
			t.Errorf("replication resumed after %v, want 0", took)
		}
	})
}

func TestTransport_CloseReleasesHeldEntries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trans, _ := newFlakyTransport()
		_ = trans.send(entries)
		sent := make(chan error, 1)
		started := time.Now()
		go func() { sent <- trans.send(entries) }()
		synctest.Wait()
		if err := trans.Close(); err != nil {
			t.Error(err)
		}
		if err := <-sent; err == nil || time.Since(started) != 0 {
			t.Errorf("got %v after %v, want an immediate error", err, time.Since(started))
		}
		_ = trans.send(entries)
		if err := trans.send(entries); err == nil || time.Since(started) != 0 {
			t.Errorf("after Close: got %v after %v, want an immediate error", err, time.Since(started))
		}
	})
}

func TestTransport_HeldEntriesTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trans, _ := newFlakyTransport()
		_ = trans.send(entries)
		started := time.Now()
		if err := trans.send(entries); err == nil || time.Since(started) != maxPeerWait {
			t.Errorf("got %v after %v, want an error after %v", err, time.Since(started), maxPeerWait)
		}
	})
}

// A request sent before a read began cannot confirm leadership for it.
func TestTransport_DatesAcksBySendTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		trans, f := newFlakyTransport()
		f.down, f.latency = false, time.Second
		done := make(chan error)
		go func() { done <- trans.send(&raft.AppendEntriesRequest{Term: 3}) }()
		time.Sleep(time.Millisecond)
		since := time.Now()
		if err := <-done; err != nil || trans.ackedSince("b", 3, since) {
			t.Errorf("earlier request must not count; error %v", err)
		}
		if err := trans.send(&raft.AppendEntriesRequest{Term: 3}); err != nil || !trans.ackedSince("b", 3, since) || trans.ackedSince("b", 2, since) {
			t.Errorf("later request must count, for its term only; error %v", err)
		}
	})
}

// synctest fails the test if a relay goroutine leaks.
func TestTransport_CloseStopsRelay(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		trans, f := newFlakyTransport()
		trans.applied = func() uint64 { return 10 }
		trans.Consumer() // never read
		in := f.Transport.(*loopbackTransport).rpcs
		snapshot := &raft.InstallSnapshotRequest{SnapshotVersion: 1, LastLogIndex: 10, Configuration: raft.EncodeConfiguration(raft.Configuration{})}
		in <- raft.RPC{Command: snapshot, Reader: strings.NewReader("body")}
		in <- raft.RPC{Command: &raft.AppendEntriesRequest{Term: 1}}
		synctest.Wait()
		_ = trans.Close()
	})
}

func TestTransport_RejectsImplausibleResponseTerm(t *testing.T) {
	trans, f := newFlakyTransport()
	f.down = false
	if err := trans.send(&raft.AppendEntriesRequest{Term: 1 << 60}); !errors.Is(err, errRPCRejected) {
		t.Errorf("got %v, want %v", err, errRPCRejected)
	}
}

func neverPaused() bool { return false }
