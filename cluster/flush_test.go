package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// faultyStorage intercepts Commit.
type faultyStorage struct {
	cluster.Storage
	commit atomic.Pointer[func(f *store.Flush, commit func() error) error]
}

func (s *faultyStorage) Commit(f *store.Flush, configuration []byte) error {
	do := func() error { return s.Storage.Commit(f, configuration) }
	if hook := s.commit.Load(); hook != nil {
		return (*hook)(f, do)
	}
	return do()
}

func (s *faultyStorage) onCommit(hook func(f *store.Flush, commit func() error) error) {
	s.commit.Store(&hook)
}

// hang blocks commits until release is closed.
func (s *faultyStorage) hang() (release chan struct{}) {
	release = make(chan struct{})
	s.onCommit(func(_ *store.Flush, commit func() error) error {
		<-release
		return commit()
	})
	return release
}

func newFaultyStorage() *faultyStorage {
	return &faultyStorage{Storage: memstore.New(memstore.Options{})}
}

func TestFlush_FailureRejectsCallsUntilRecovery(t *testing.T) {
	s := newFaultyStorage()
	n := open(t, cluster.Setup{Storage: s})
	openSession(t, n)
	var failed *store.Flush
	s.onCommit(func(f *store.Flush, commit func() error) error {
		if failed != nil && f != failed {
			t.Errorf("retry used a different flush")
		}
		failed = f
		return errFull
	})
	propose(t, n, enqueue(1, 10))
	if err := n.Flush(deadline(t)); !errors.Is(err, cluster.ErrStorage) || !errors.Is(err, errFull) {
		t.Errorf("flush: got %v, want %v and %v", err, cluster.ErrStorage, errFull)
	}
	if _, err := n.Propose(t.Context(), enqueue(2, 10)); !errors.Is(err, cluster.ErrStorage) {
		t.Errorf("propose: got %v, want %v", err, cluster.ErrStorage)
	}
	if _, err := n.Call(t.Context(), enqueue(2, 10)); !errors.Is(err, cluster.ErrStorage) {
		t.Errorf("call: got %v, want %v", err, cluster.ErrStorage)
	}
	if s := n.Status(); !errors.Is(s.Fault, errFull) || s.Role != cluster.Leader {
		t.Errorf("status: got %v with fault %v, want a leader with %v", s.Role, s.Fault, errFull)
	}
	s.onCommit(func(f *store.Flush, commit func() error) error {
		if f != failed {
			t.Errorf("retry used a different flush")
		}
		s.commit.Store(nil)
		return commit()
	})
	res, err := n.Call(t.Context(), enqueue(2, 10))
	for errors.Is(err, cluster.ErrStorage) { // the flusher retries automatically
		<-tick()
		res, err = n.Call(t.Context(), enqueue(2, 10))
	}
	if err != nil || res.Code != store.OK {
		t.Errorf("call after recovery: %+v, %v", res, err)
	}
}

// This covers both the caller that started the hung flush and those queued behind it.
func TestFlush_HonorsContext(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		noError(t, n.Flush(t.Context()))
		release := s.hang()
		propose(t, n, enqueue(1, 10))
		started := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond) // before the background flush
		defer cancel()
		responses := make(chan error, 3)
		for range cap(responses) {
			go func() { responses <- n.Flush(ctx) }()
		}
		for range cap(responses) {
			if err := <-responses; !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("flush: got %v, want %v", err, context.DeadlineExceeded)
			}
		}
		if took := time.Since(started); took != 500*time.Millisecond {
			t.Errorf("Flush returned after %v, want 500ms", took)
		}
		close(release)
		if err := n.Flush(t.Context()); err != nil {
			t.Errorf("flush after the hang: %v", err)
		}
	})
}

// An abandoned Commit must finish before Close. The node is parked so that no final
// flush provides that ordering.
func TestShutdown_ClosesStorageAfterLastCommit(t *testing.T) {
	s := &closeTrackingStorage{faultyStorage: newFaultyStorage()}
	armed := new(atomic.Bool)
	cfg := cluster.Setup{Storage: s, OnApply: func(*store.State, uint64, *store.Batch, []store.Result, []store.Event) {
		if armed.Load() {
			panic("a bug")
		}
	}}
	runVirtual(t, cfg, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		release := make(chan struct{})
		s.onCommit(func(_ *store.Flush, commit func() error) error {
			<-release
			if s.closed.Load() {
				t.Error("Storage closed during Commit")
			}
			return commit()
		})
		propose(t, n, enqueue(1, 10))
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if err := n.Flush(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatalf("flush: %v", err)
		}
		armed.Store(true)
		if _, err := n.Propose(t.Context(), enqueue(2, 10)); !errors.Is(err, cluster.ErrParked) {
			t.Fatalf("propose: %v", err)
		}
		ended := make(chan error)
		go func() { ended <- n.Shutdown(t.Context()) }()
		synctest.Wait()
		close(release)
		if err := <-ended; err != nil {
			t.Errorf("shutdown: %v", err)
		}
	})
}

type closeTrackingStorage struct {
	*faultyStorage
	closed atomic.Bool
}

func (c *closeTrackingStorage) Close() error {
	c.closed.Store(true)
	return c.faultyStorage.Close()
}

func TestFlush_LagAppliesBackpressure(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s, MaxUnflushed: 50, MaxWaiting: 3}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		noError(t, n.Flush(t.Context()))
		release := s.hang()
		for i := 0; n.Status().Unflushed < 50; i++ {
			propose(t, n, enqueue(i, 10))
		}
		responses := make(chan error, 2)
		for i := range 2 {
			go func() {
				_, err := n.Propose(t.Context(), enqueue(100+i, 10))
				responses <- err
			}()
		}
		time.Sleep(20 * time.Second)
		if got := n.Status().Waiting; got != 2 {
			t.Fatalf("Waiting = %d, want 2", got)
		}

		report := store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1}}
		if _, err := n.Propose(t.Context(), report); err != nil {
			t.Errorf("completion under backpressure: %v", err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := n.Propose(ctx, enqueue(200, 10)); !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, cluster.ErrOutcomeUnknown) {
			t.Errorf("a call with a deadline: got %v, want %v alone", err, context.DeadlineExceeded)
		}
		ctx, cancel = context.WithCancel(t.Context())
		go func() { _, _ = n.Propose(ctx, enqueue(300, 10)) }()
		synctest.Wait()
		var over *cluster.OverloadedError
		_, err := n.Propose(t.Context(), enqueue(400, 10))
		if !errors.As(err, &over) || !errors.Is(err, cluster.ErrOverloaded) || over.RetryAfter <= 0 {
			t.Errorf("call beyond MaxWaiting: got %v, want %v with RetryAfter", err, cluster.ErrOverloaded)
		}
		cancel()

		close(release)
		for range 2 {
			if err := <-responses; err != nil {
				t.Errorf("throttled call: %v", err)
			}
		}
	})
}

func TestFlush_FailureRejectsThrottledCalls(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s, MaxUnflushed: 10}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		noError(t, n.Flush(t.Context()))
		fail := make(chan struct{})
		s.onCommit(func(*store.Flush, func() error) error {
			<-fail
			return errFull
		})
		for i := 0; n.Status().Unflushed < 10; i++ {
			propose(t, n, enqueue(i, 10))
		}
		response := make(chan error)
		go func() {
			_, err := n.Propose(t.Context(), enqueue(100, 10))
			response <- err
		}()
		synctest.Wait()
		close(fail)
		if err := <-response; !errors.Is(err, cluster.ErrStorage) {
			t.Errorf("throttled call: got %v, want %v", err, cluster.ErrStorage)
		}
		s.commit.Store(nil)
		time.Sleep(10 * time.Second)
		if _, err := n.Propose(t.Context(), enqueue(100, 10)); err != nil {
			t.Errorf("after recovery: %v", err)
		}
	})
}

// runVirtual runs a single-node test in virtual time.
func runVirtual(t *testing.T, cfg cluster.Setup, test func(t *testing.T, n *cluster.Node)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		n := open(t, cfg)
		openSession(t, n)
		test(t, n)
		shutdown(t, n)
		time.Sleep(time.Minute) // let Raft's timers expire
	})
}

func TestFlush_Pacing(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		noError(t, n.Flush(t.Context()))
		time.Sleep(time.Second)
		synctest.Wait() // the timer that the startup armed fires now, and must not see the first change
		var mu sync.Mutex
		var at []time.Duration
		started := time.Now()
		s.onCommit(func(_ *store.Flush, commit func() error) error {
			mu.Lock()
			at = append(at, time.Since(started))
			mu.Unlock()
			time.Sleep(600 * time.Millisecond)
			return commit()
		})
		for i := range 70 { // a change every 100 ms
			propose(t, n, enqueue(i, 10))
			time.Sleep(100 * time.Millisecond)
		}
		mu.Lock()
		defer mu.Unlock()
		// One second after the first change, then a duty cycle of one third.
		want := []time.Duration{1000, 2800, 4600, 6400}
		for i := range want {
			want[i] *= time.Millisecond
		}
		if len(at) != len(want) {
			t.Fatalf("flushes began at %v, want %v", at, want)
		}
		for i := range want {
			if at[i] != want[i] {
				t.Errorf("flushes began at %v, want %v", at, want)
				break
			}
		}
	})
}

func TestFlush_IdleNodeWritesNothing(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		time.Sleep(3 * time.Second)
		var flushes atomic.Int64
		s.onCommit(func(_ *store.Flush, commit func() error) error {
			flushes.Add(1)
			return commit()
		})
		time.Sleep(time.Hour)
		if got := flushes.Load(); got != 0 {
			t.Errorf("flushes in an idle hour: got %d, want 0", got)
		}
	})
}

func TestFlush_FollowsUpOnChangesDuringFailure(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		propose(t, n, enqueue(1, 10))
		s.onCommit(func(*store.Flush, func() error) error {
			s.commit.Store(nil)
			if _, err := n.Propose(t.Context(), enqueue(2, 10)); err != nil {
				t.Error(err)
			}
			return errFull
		})
		time.Sleep(15 * time.Second)
		if st := n.Status(); st.Flushed != st.Applied {
			t.Errorf("flushed %d of %d", st.Flushed, st.Applied)
		}
	})
}

func TestFlush_RetriesWithBackoff(t *testing.T) {
	s := newFaultyStorage()
	runVirtual(t, cluster.Setup{Storage: s}, func(t *testing.T, n *cluster.Node) {
		t.Helper()
		var tries atomic.Int64
		s.onCommit(func(_ *store.Flush, commit func() error) error {
			tries.Add(1)
			return errFull
		})
		propose(t, n, enqueue(1, 10))
		time.Sleep(time.Minute)
		if got := tries.Load(); got < 10 || got > 25 {
			t.Errorf("attempts in a minute = %d, want 10 to 25", got)
		}
		s.commit.Store(nil)
		time.Sleep(15 * time.Second)
		if st := n.Status(); st.Fault != nil || st.Flushed != st.Applied {
			t.Errorf("after recovery: fault %v, flushed %d of %d", st.Fault, st.Flushed, st.Applied)
		}
	})
}

func TestLongFlush_TruncatesLog(t *testing.T) {
	log := cluster.NewMemLog()
	cfg := cluster.Setup{Storage: reusableStorage{memstore.New(memstore.Options{})}, TrailingBytes: 64 << 10}
	cluster.WrapLog(&cfg, func(cluster.LogStore) cluster.LogStore { return log })
	n := open(t, cfg)
	openSession(t, n)
	proposeRuns(t, n, 3000, 200)
	first := uint64(1)
	for end := n.Status().Applied - 1500; first < end; {
		<-tick()
		propose(t, n, noopCommand(10))
		var err error
		if first, err = log.FirstIndex(); err != nil {
			t.Fatal(err)
		}
	}
	if flushed := n.Status().Flushed; flushed-first < 1000 {
		t.Errorf("log starts at %d with storage at %d, want 1000 trailing entries", first, flushed)
	}
	shutdown(t, n)
	before := digest(n)
	_, got := reopen(t, cfg)
	if got != before {
		t.Errorf("digest after a restart: got %x, want %x", got, before)
	}
}

func TestSnapshot_FlushesStorage(t *testing.T) {
	n := open(t, cluster.Setup{})
	openSession(t, n)
	proposeRuns(t, n, 20, 10)
	noError(t, n.Raft().Barrier(0).Error()) // an entry without commands
	if err := n.Raft().Snapshot().Error(); err != nil {
		t.Fatalf("snapshot: %v", err)
	}
	if s := n.Status(); s.Flushed != s.Last {
		t.Errorf("flushed: got %d, want %d, the index of the snapshot", s.Flushed, s.Last)
	}
	list, err := n.Snapshots().List()
	if err != nil || len(list) != 1 {
		t.Fatalf("snapshots: %v, %v", list, err)
	}
	meta, body, err := n.Snapshots().Open(list[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	defer body.Close()
	if meta.Index < list[0].Index || len(meta.Configuration.Servers) != 1 {
		t.Errorf("body: got index %d with %v, want at least %d and a server", meta.Index, meta.Configuration.Servers, list[0].Index)
	}
	data, err := io.ReadAll(body)
	if err != nil || int64(len(data)) != meta.Size {
		t.Fatalf("body: %d bytes, %v, want %d", len(data), err, meta.Size)
	}
	snapshot := memstore.New(memstore.Options{})
	noError(t, snapshot.Restore(bytes.NewReader(data)))
	img, err := snapshot.Image()
	if err != nil {
		t.Fatal(err)
	}
	state := store.NewState()
	noError(t, state.Load(img))
	if got, want := state.Digest(), digest(n); got != want {
		t.Errorf("snapshot digest = %x, want %x", got, want)
	}
}
