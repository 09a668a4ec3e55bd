package cluster_test

import (
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

type faultyLog struct {
	cluster.LogStore
	*logFaults
}

// logFaults holds hooks that intercept log operations. They may be changed while
// the node runs.
type logFaults struct {
	store atomic.Pointer[func(logs []*raft.Log, store func() error) error]
	set   atomic.Pointer[func(key string, set func() error) error]
	get   atomic.Pointer[func(index uint64, log *raft.Log, get func() error) error]
}

// injectLogFaults wraps the node's log. The hooks persist when the log is reopened.
func injectLogFaults(cfg *cluster.Setup) *logFaults {
	f := new(logFaults)
	cluster.WrapLog(cfg, func(inner cluster.LogStore) cluster.LogStore { return &faultyLog{inner, f} })
	return f
}

func (f *faultyLog) StoreLogs(logs []*raft.Log) error {
	do := func() error { return f.LogStore.StoreLogs(logs) }
	if hook := f.store.Load(); hook != nil {
		return (*hook)(logs, do)
	}
	return do()
}

func (f *faultyLog) StoreLog(log *raft.Log) error { return f.StoreLogs([]*raft.Log{log}) }

func (f *faultyLog) SetUint64(key []byte, n uint64) error {
	do := func() error { return f.LogStore.SetUint64(key, n) }
	if hook := f.set.Load(); hook != nil {
		return (*hook)(string(key), do)
	}
	return do()
}

func (f *faultyLog) GetLog(index uint64, log *raft.Log) error {
	do := func() error { return f.LogStore.GetLog(index, log) }
	if hook := f.get.Load(); hook != nil {
		return (*hook)(index, log, do)
	}
	return do()
}

// onStore intercepts StoreLogs.
func (f *logFaults) onStore(hook func(logs []*raft.Log, store func() error) error) {
	f.store.Store(&hook)
}

func (f *logFaults) heal() {
	f.store.Store(nil)
	f.set.Store(nil)
	f.get.Store(nil)
}

// hold blocks the next write. entered is closed when it starts.
func (f *logFaults) hold() (entered <-chan struct{}, release func()) {
	in, out := make(chan struct{}), make(chan struct{})
	f.onStore(func(_ []*raft.Log, store func() error) error {
		f.heal()
		close(in)
		<-out
		return store()
	})
	return in, func() { close(out) }
}

var errFull = syscall.ENOSPC

func TestPropose_CancelDuringWriteIsUnknown(t *testing.T) {
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	n := open(t, cfg)
	openSession(t, n)
	entered, release := log.hold()

	ctx, cancel := context.WithCancel(t.Context())
	response := make(chan error, 1)
	go func() {
		_, err := n.Propose(ctx, enqueue(1, 10))
		response <- err
	}()
	<-entered
	cancel()
	if err := <-response; !errors.Is(err, cluster.ErrOutcomeUnknown) || !errors.Is(err, context.Canceled) {
		t.Errorf("propose: got %v, want %v and %v", err, cluster.ErrOutcomeUnknown, context.Canceled)
	}
	release()
	if _, err := n.Propose(t.Context(), enqueue(2, 10)); err != nil { // applied after the first
		t.Fatal(err)
	}
	if got := liveRuns(n); got != 2 {
		t.Errorf("live runs: got %d, want 2: the unknown one was committed", got)
	}
}

func TestPropose_CancelWhileQueuedHasNoEffect(t *testing.T) {
	cfg := cluster.Setup{Depth: 1}
	log := injectLogFaults(&cfg)
	n := open(t, cfg)
	openSession(t, n)
	entered, release := log.hold()
	first := make(chan error, 1)
	go func() {
		_, err := n.Propose(t.Context(), enqueue(1, 10))
		first <- err
	}()
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	second := make(chan error, 1)
	go func() {
		_, err := n.Propose(ctx, enqueue(2, 10))
		second <- err
	}()
	for n.Status().Waiting == 0 {
		<-tick()
	}
	cancel()
	if err := <-second; !errors.Is(err, context.Canceled) || errors.Is(err, cluster.ErrOutcomeUnknown) {
		t.Errorf("propose: got %v, want %v alone", err, context.Canceled)
	}
	release()
	if err := <-first; err != nil {
		t.Errorf("first propose: %v", err)
	}
	propose(t, n, enqueue(3, 10))
	if got := liveRuns(n); got != 2 {
		t.Errorf("live runs: got %d, want 2: the withdrawn one must not appear", got)
	}
}

// Plain Raft would be reelected without the failed entry (hashicorp/raft#614).
func TestNode_FailedWriteDisablesLogUntilReopened(t *testing.T) {
	forEachBackend(t, func(t *testing.T, cfg cluster.Setup) {
		t.Helper()
		log := injectLogFaults(&cfg)
		n := open(t, cfg)
		openSession(t, n)
		before := n.Status().Term
		tried := 0
		log.onStore(func([]*raft.Log, func() error) error {
			tried++
			return errFull
		})
		_, err := n.Propose(t.Context(), enqueue(1, 10))
		if !errors.Is(err, cluster.ErrOutcomeUnknown) || !errors.Is(err, errFull) {
			t.Errorf("propose on a full disk: got %v, want %v and %v", err, cluster.ErrOutcomeUnknown, errFull)
		}
		var refused error
		for !errors.Is(refused, cluster.ErrStorage) {
			<-tick()
			_, refused = n.Propose(t.Context(), enqueue(2, 10))
		}
		if s := n.Status(); !errors.Is(s.Fault, errFull) {
			t.Errorf("status: got fault %v, want %v", s.Fault, errFull)
		}
		log.heal()
		if err := n.Ready(deadline(t)); err != nil {
			t.Fatalf("node did not recover: %v", err)
		}
		if _, err := n.Propose(t.Context(), enqueue(3, 10)); err != nil {
			t.Errorf("propose after recovery: %v", err)
		}
		s := n.Status()
		if s.Term <= before {
			t.Errorf("term after recovery: got %d, want one after %d", s.Term, before)
		}
		if got := liveRuns(n); got != 1 {
			t.Errorf("live runs: got %d, want 1", got)
		}
	})
}

// A failed fsync may still have stored the entry.
func TestCall_RecoversLostResult(t *testing.T) {
	forEachBackend(t, func(t *testing.T, cfg cluster.Setup) {
		t.Helper()
		log := injectLogFaults(&cfg)
		n := open(t, cfg)
		openSession(t, n)
		log.onStore(func(_ []*raft.Log, store func() error) error {
			log.heal()
			return errors.Join(store(), errors.New("fsync failed"))
		})
		applied := n.Status().Applied
		res, err := n.Call(deadline(t), enqueue(1, 10))
		if err != nil || res.Code != store.OK {
			t.Errorf("call: got %+v, %v, want the first attempt's result", res, err)
		}
		if got := liveRuns(n); got != 1 {
			t.Errorf("live runs: got %d, want 1", got)
		}
		// Both attempts are in the log.
		if got := n.Status().Applied; got < applied+2 {
			t.Errorf("applied index: got %d, want at least %d", got, applied+2)
		}
	})
}

func TestCall_RetriesUnwrittenEntry(t *testing.T) {
	forEachBackend(t, func(t *testing.T, cfg cluster.Setup) {
		t.Helper()
		log := injectLogFaults(&cfg)
		n := open(t, cfg)
		openSession(t, n)
		log.onStore(func([]*raft.Log, func() error) error {
			log.heal()
			return errFull
		})
		res, err := n.Call(deadline(t), enqueue(1, 10))
		if err != nil || res.Code != store.OK {
			t.Errorf("call: got %+v, %v, want success", res, err)
		}
		if got := liveRuns(n); got != 1 {
			t.Errorf("live runs: got %d, want 1", got)
		}
	})
}

// Only a retry can resolve an unknown outcome, so it must pass under backpressure.
func TestCall_RetryBypassesAdmit(t *testing.T) {
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	var full atomic.Bool
	cfg.Admit = func(*store.Enqueue) *cluster.OverloadedError {
		if full.Load() {
			return &cluster.OverloadedError{What: "too many runs", RetryAfter: time.Second}
		}
		return nil
	}
	n := open(t, cfg)
	openSession(t, n)
	log.onStore(func([]*raft.Log, func() error) error {
		full.Store(true)
		log.heal()
		return errFull
	})

	ctx := deadline(t)
	if res, err := n.Call(ctx, enqueue(1, 10)); err != nil || res.Code != store.OK {
		t.Errorf("call: got %+v, %v, want success", res, err)
	}
	if _, err := n.Call(ctx, enqueue(2, 10)); !errors.Is(err, cluster.ErrOverloaded) {
		t.Errorf("a new call: got %v, want %v", err, cluster.ErrOverloaded)
	}
}

func TestCall_UnknownIfCanceledBeforeRetry(t *testing.T) {
	var cfg cluster.Setup
	log := injectLogFaults(&cfg)
	n := open(t, cfg)
	openSession(t, n)
	ctx, cancel := context.WithCancel(t.Context())
	log.onStore(func([]*raft.Log, func() error) error {
		cancel()
		return errFull
	})
	_, err := n.Call(ctx, enqueue(1, 10))
	if !errors.Is(err, cluster.ErrOutcomeUnknown) {
		t.Errorf("call: got %v, want %v", err, cluster.ErrOutcomeUnknown)
	}
	log.heal()
}

// Plain Raft panics if it cannot save its term.
func TestLongNode_SurvivesFailureToSaveTerm(t *testing.T) {
	forEachBackend(t, func(t *testing.T, cfg cluster.Setup) {
		t.Helper()
		log := injectLogFaults(&cfg)
		saves := 0
		failing := func(key string, set func() error) error {
			if key != "CurrentTerm" {
				return set()
			}
			saves++
			if saves == 1 || saves == 3 { // during startup and in the following election
				return errFull
			}
			return set()
		}
		n := open(t, cfg)
		openSession(t, n)
		log.set.Store(&failing)
		log.onStore(func([]*raft.Log, func() error) error { // forces a restart
			log.store.Store(nil)
			return errFull
		})
		if _, err := n.Call(deadline(t), enqueue(1, 10)); err != nil {
			t.Errorf("call: %v", err)
		}
		shutdown(t, n)
		if saves != 5 {
			t.Errorf("saves of the term: got %d, want 5, two of them failing", saves)
		}
	})
}

func TestNode_ParksOnUnreadableEntry(t *testing.T) {
	log := cluster.NewMemLog()
	cfg := cluster.Setup{Storage: memstore.New(memstore.Options{})}
	cluster.WrapLog(&cfg, func(cluster.LogStore) cluster.LogStore { return log })
	n := open(t, cfg)
	openSession(t, n)
	proposeRuns(t, n, 10, 10)
	badIndex := n.Status().Applied - 3
	shutdown(t, n)

	cfg = cluster.Setup{Storage: memstore.New(memstore.Options{})} // replay the whole log
	unreadable := &faultyLog{log, new(logFaults)}
	reads := 0
	get := func(index uint64, _ *raft.Log, get func() error) error {
		if index == badIndex {
			if reads++; reads > 1 { // the first read is Raft's startup scan
				return syscall.EIO
			}
		}
		return get()
	}
	unreadable.get.Store(&get)
	cluster.WrapLog(&cfg, func(cluster.LogStore) cluster.LogStore { return unreadable })
	n = start(t, cfg)
	err := n.Ready(deadline(t))
	if !errors.Is(err, cluster.ErrParked) || !errors.Is(err, cluster.ErrDamaged) {
		t.Errorf("ready: got %v, want %v and %v", err, cluster.ErrParked, cluster.ErrDamaged)
	}
	if got := n.Status().Applied; got >= badIndex {
		t.Errorf("applied: got %d, want less than %d, the unreadable one", got, badIndex)
	}
}
