// Package apitest provides shared fixtures for black-box tests of the public API:
// schedulers and clusters in virtual time, handlers and assertions. The tests are
// in its subpackages. They inject clocks and disks through [bridge].
package apitest

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/replica"
)

// Root gives access to the scheduler's internals.
var Root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// WithClock overrides a node's clock.
func WithClock(c clock.Clock) scheduler.Option { return Root.Override(bridge.TestOverrides{Clock: c}) }

// WithMaxLevel caps the data format version of a node and its cluster. Restarting
// the node without the option simulates its upgrade.
func WithMaxLevel(level uint16) scheduler.Option {
	return Root.Override(bridge.TestOverrides{MaxLevel: level})
}

// WithDisk overrides a node's Raft log and storage.
func WithDisk(log func() (cluster.LogStore, error), storage func() (replica.Storage, error)) scheduler.Option {
	return Root.Override(bridge.TestOverrides{OpenLog: log, Storage: storage})
}

// Epoch is the initial time of a synctest bubble: midnight on a Saturday.
var Epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Echo is a task whose handler returns its input.
var Echo = scheduler.NewTask[string, string]("echo")

func Echoes(_ context.Context, in string) (string, error) { return in, nil }

// Untimed satisfies the edition's rule that a handler's task has a timeout.
var Untimed = scheduler.Timeout(scheduler.NoTimeout)

// TinyRunCache makes a node evict each pending run from memory once it is on disk.
var TinyRunCache = scheduler.WithRunCache(255)

// Quiet discards the scheduler's log output.
var Quiet = scheduler.WithLogger(slog.New(slog.DiscardHandler))

// NewScheduler creates an unstarted scheduler inside a synctest bubble. It is in memory, unless
// opts have a data directory.
func NewScheduler(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	// This cleanup runs last and lets background goroutines exit.
	t.Cleanup(func() { time.Sleep(time.Hour) })
	s, err := scheduler.New(append([]scheduler.Option{Quiet, scheduler.WithoutDataDir()}, opts...)...)
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	return s
}

// Start starts a scheduler and shuts it down when the test ends.
func Start(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	s := NewScheduler(t, opts...)
	if err := s.Start(t.Context()); err != nil {
		t.Fatalf("Start: %v", err)
	}
	t.Cleanup(func() { Shutdown(t, s) })
	return s
}

// Shutdown stops s and fails the test on error.
func Shutdown(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Minute)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
}

// ClockAt returns an adjustable clock that currently reads now.
func ClockAt(now time.Time) *clock.SkewedClock {
	return clock.NewSkewedClock(clock.System, time.Until(now))
}

// Enqueue enqueues a run and fails the test on error.
func Enqueue[In, Out any](t *testing.T, s *scheduler.Scheduler, task scheduler.Task[In, Out], in In, opts ...scheduler.RunOption) scheduler.Future[Out] {
	t.Helper()
	f, err := task.Enqueue(t.Context(), s, in, opts...)
	if err != nil {
		t.Fatalf("Enqueue of %q: %v", task.Name(), err)
	}
	return f
}

// Wait waits for a run and fails the test unless it succeeds.
func Wait[Out any](t *testing.T, f scheduler.Future[Out]) {
	t.Helper()
	if _, err := f.Wait(t.Context()); err != nil {
		t.Fatalf("Wait: %v", err)
	}
}

// Get returns a run and fails the test on error.
func Get(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) scheduler.Run {
	t.Helper()
	r, err := s.Get(t.Context(), id)
	if err != nil {
		t.Fatalf("Get: %v", err)
	}
	return r
}

// Steps returns the steps of a workflow run by name.
func Steps(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) map[string]scheduler.Run {
	t.Helper()
	steps := make(map[string]scheduler.Run)
	for _, r := range Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Parent: id})) {
		steps[r.Step] = r
	}
	return steps
}

// WantState fails the test unless the run is in the state.
func WantState(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, want scheduler.RunState) {
	t.Helper()
	if got := Get(t, s, id); got.State != want {
		t.Errorf("state: got %v (error %q), want %v", got.State, got.Error, want)
	}
}

// ClosedGate returns the first condition that blocks a run, or the zero Gate.
func ClosedGate(e scheduler.Explanation) scheduler.Gate {
	for _, g := range e.Gates {
		if !g.Open {
			return g
		}
	}
	return scheduler.Gate{}
}

// NoError stops the test if err is not nil.
func NoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// WantErr fails the test unless errors.Is(err, target).
func WantErr(t *testing.T, what string, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Errorf("%s: got error %v, want %v", what, err, target)
	}
}

// ErrOf returns the error of a call and discards its result.
func ErrOf[T any](_ T, err error) error { return err }

// Collect returns the values of seq and fails the test on error.
func Collect[T any](t *testing.T, seq iter.Seq2[T, error]) []T {
	t.Helper()
	var all []T
	for v, err := range seq {
		if err != nil {
			t.Fatalf("iterator returned an error: %v", err)
		}
		all = append(all, v)
	}
	return all
}

// Stats returns the scheduler's statistics and fails the test on error.
func Stats(t *testing.T, s *scheduler.Scheduler) scheduler.Stats {
	t.Helper()
	stats, err := s.Stats(t.Context())
	if err != nil {
		t.Fatalf("Stats: %v", err)
	}
	return stats
}

// Live returns the number of unfinished runs.
func Live(t *testing.T, s *scheduler.Scheduler) int {
	t.Helper()
	return Stats(t, s).Live
}

// A LineRecorder records lines in order. It is safe for concurrent use.
type LineRecorder struct {
	mu    sync.Mutex // guards lines
	Lines []string
}

func (r *LineRecorder) Add(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Lines = append(r.Lines, fmt.Sprintf(format, args...))
}

// Take returns and clears the recorded lines.
func (r *LineRecorder) Take() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	lines := r.Lines
	r.Lines = nil
	return lines
}

// WantEqual fails the test with a diff unless got equals want.
func WantEqual[T any](t *testing.T, what string, got, want T, opts ...cmp.Option) {
	t.Helper()
	if diff := cmp.Diff(want, got, opts...); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// WantLines fails the test unless got equals want.
func WantLines(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	WantEqual(t, what, got, want, cmpopts.EquateEmpty())
}

// ExactBackoff disables jitter so that retry times are predictable.
func ExactBackoff(initial time.Duration, attempts uint32) scheduler.RunOption {
	return scheduler.Retry(scheduler.Backoff{Initial: initial, Jitter: scheduler.NoJitter, Attempts: attempts})
}

// Block is a task whose runs wait until the test releases them. [Blocker] is its handler.
var Block = scheduler.NewTask[int, int]("block")

// Blocker returns a handler that blocks until release is closed or its ctx is done.
func Blocker() (handle func(context.Context, int) (int, error), release chan struct{}) {
	release = make(chan struct{})
	return func(ctx context.Context, n int) (int, error) {
		select {
		case <-release:
			return n, nil
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}, release
}

const Year = 365 * 24 * time.Hour

// LogHandler adapts a function to slog.Handler, ignoring bound attributes.
type LogHandler func(slog.Record)

func (LogHandler) Enabled(context.Context, slog.Level) bool { return true }

func (h LogHandler) Handle(_ context.Context, r slog.Record) error {
	h(r)
	return nil
}

func (h LogHandler) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h LogHandler) WithGroup(string) slog.Handler      { return h }

// CrashCopy waits for the scheduler to be idle and returns a copy of its data
// directory, as kill -9 would leave it.
func CrashCopy(t *testing.T, dir string) string {
	t.Helper()
	synctest.Wait()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return copied
}
