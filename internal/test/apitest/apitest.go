// Package apitest is what the tests of the public API share: schedulers in virtual time, clusters of them, handlers that wait, and
// short questions. The tests lie in the packages below it, by subject. They are an application's: they reach the scheduler as
// one does, except for its clock and its disks, which come through [door].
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
	"github.com/escapement-go/scheduler/internal/node"
)

// Root is what packages beside the scheduler can do.
var Root = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// WithClock sets the time of day of a node.
func WithClock(c clock.Clock) scheduler.Option { return Root.Override(bridge.Overrides{Clock: c}) }

// WithMaxLevel holds a node, and any cluster it belongs to, at a format level.
// Restarting the node without the option simulates its upgrade.
func WithMaxLevel(level uint16) scheduler.Option {
	return Root.Override(bridge.Overrides{MaxLevel: level})
}

// WithDisk has a node keep everything on a disk of the test's.
func WithDisk(log func() (cluster.LogStore, error), storage func() (node.Storage, error)) scheduler.Option {
	return Root.Override(bridge.Overrides{OpenLog: log, Storage: storage})
}

// Epoch is when every bubble begins: midnight of a Saturday.
var Epoch = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Echo is a task whose handler returns its input.
var Echo = scheduler.NewTask[string, string]("echo")

func Echoes(_ context.Context, in string) (string, error) { return in, nil }

// Quiet keeps warnings that a test expects out of its output.
var Quiet = scheduler.WithLogger(slog.New(slog.DiscardHandler))

// NewScheduler is scheduler.New for a bubble of synctest, whose virtual time begins
// at epoch and moves only while everything waits.
func NewScheduler(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	// Cleanups run last first: this one gives what was shut down time to go.
	t.Cleanup(func() { time.Sleep(time.Hour) })
	s, err := scheduler.New(append([]scheduler.Option{Quiet}, opts...)...)
	if err != nil {
		t.Fatalf("New: %v", err)
	}
	return s
}

// Start starts a scheduler that lives until the test or the bubble ends.
func Start(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	s := NewScheduler(t, opts...)
	if err := s.Start(t.Context()); err != nil {
		t.Fatalf("Start: %v", err)
	}
	t.Cleanup(func() { Shutdown(t, s) })
	return s
}

// Shutdown stops s, which must lose nothing.
func Shutdown(t *testing.T, s *scheduler.Scheduler) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), time.Minute)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		t.Errorf("Shutdown: %v", err)
	}
}

// At returns a clock that shows the given time now.
func At(now time.Time) *clock.Skewed {
	return clock.NewSkewed(clock.System, time.Until(now))
}

// Enqueue asks for a run of the task and fails the test if it is refused.
func Enqueue[In, Out any](t *testing.T, s *scheduler.Scheduler, task scheduler.Task[In, Out], in In, opts ...scheduler.RunOption) scheduler.Future[Out] {
	t.Helper()
	f, err := task.Enqueue(t.Context(), s, in, opts...)
	if err != nil {
		t.Fatalf("Enqueue of %q: %v", task.Name(), err)
	}
	return f
}

// Get returns the run as it is now.
func Get(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID) scheduler.Run {
	t.Helper()
	r, err := s.Get(t.Context(), id)
	if err != nil {
		t.Fatalf("Get: %v", err)
	}
	return r
}

// WantState fails the test unless the run is in the state.
func WantState(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, want scheduler.RunState) {
	t.Helper()
	if got := Get(t, s, id); got.State != want {
		t.Errorf("state: got %v (error %q), want %v", got.State, got.Error, want)
	}
}

// Closed returns the gate that holds a run, the zero Gate if none does.
func Closed(e scheduler.Explanation) scheduler.Gate {
	for _, g := range e.Gates {
		if !g.Open {
			return g
		}
	}
	return scheduler.Gate{}
}

// WantErr fails the test unless err is the target.
func WantErr(t *testing.T, what string, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Errorf("%s: got error %v, want %v", what, err, target)
	}
}

// Collect returns what a listing yields.
func Collect[T any](t *testing.T, seq iter.Seq2[T, error]) []T {
	t.Helper()
	var all []T
	for v, err := range seq {
		if err != nil {
			t.Fatalf("listing: %v", err)
		}
		all = append(all, v)
	}
	return all
}

// Live returns how many runs have not ended.
func Live(t *testing.T, s *scheduler.Scheduler) int {
	t.Helper()
	stats, err := s.Stats(t.Context())
	if err != nil {
		t.Fatalf("Stats: %v", err)
	}
	return stats.Live
}

// A Journal notes what handlers did, in order.
type Journal struct {
	mu    sync.Mutex // guards lines
	Lines []string
}

func (j *Journal) Add(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.Lines = append(j.Lines, fmt.Sprintf(format, args...))
}

// Take returns what was noted since the last call.
func (j *Journal) Take() []string {
	j.mu.Lock()
	defer j.mu.Unlock()
	lines := j.Lines
	j.Lines = nil
	return lines
}

// WantLines fails the test unless the lines are these.
func WantLines(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// Exact is a backoff without jitter, so that tests can name the instants.
func Exact(initial time.Duration, attempts uint32) scheduler.RunOption {
	return scheduler.Retry(scheduler.Backoff{Initial: initial, Jitter: scheduler.NoJitter, Attempts: attempts})
}

// Block is a task whose handler waits until its context ends, or a channel says
// go on.
var Block = scheduler.NewTask[int, int]("block")

// Blocker is a handler of block and the channel that lets one of its calls go.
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

// Handle is a slog.Handler without attributes.
type Handle func(slog.Record)

func (Handle) Enabled(context.Context, slog.Level) bool { return true }

func (h Handle) Handle(_ context.Context, r slog.Record) error {
	h(r)
	return nil
}

func (h Handle) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h Handle) WithGroup(string) slog.Handler      { return h }

// These tests named TestFieldBugN (see rows_test.go) are the ones about processes
// that are killed.

// Killed copies the folder of a scheduler at rest, which is what is left of it
// when its process is killed now.
func Killed(t *testing.T, dir string) string {
	t.Helper()
	synctest.Wait()
	copied := t.TempDir()
	if err := os.CopyFS(copied, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return copied
}
