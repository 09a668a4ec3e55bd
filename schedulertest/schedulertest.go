package schedulertest

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
)

// internals provides access to unexported parts of the scheduler.
var internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// A Scheduler extends [scheduler.Scheduler] with test controls and assertions.
type Scheduler struct {
	*scheduler.Scheduler

	t           *testing.T
	opts        []scheduler.Option
	beforeStart []func(*scheduler.Scheduler) error
	usesTempDir bool      // the data directory was replaced with a temporary one
	startTime   time.Time // in virtual time

	mu              sync.Mutex // guards pendingFailures
	pendingFailures map[string][]error
}

// Run starts a scheduler with opts in a testing/synctest bubble, calls f and shuts
// the scheduler down. The clock starts at midnight UTC on Saturday, 2000-01-01, and
// logs go to the test's output.
//
// [scheduler.WithDataDir] is redirected to a temporary directory,
// [scheduler.WithCluster] is ignored, and retention is unlimited by default. Omit
// [scheduler.WithBackups], which would write to the real directory.
func Run(t *testing.T, f func(t *testing.T, s *Scheduler), opts ...scheduler.Option) {
	t.Helper()
	RunAt(t, time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), f, opts...)
}

// RunAt is like [Run] but starts the clock at begin, which must not precede 2000.
func RunAt(t *testing.T, begin time.Time, f func(t *testing.T, s *Scheduler), opts ...scheduler.Option) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		if time.Until(begin) < 0 {
			t.Fatalf("RunAt: begin must not precede the year 2000, got %v", begin)
		}
		time.Sleep(time.Until(begin)) // nothing is running yet

		// Some timers outlive the scheduler and must expire before the bubble exits.
		t.Cleanup(func() { time.Sleep(time.Hour) })

		s := &Scheduler{t: t, startTime: time.Now(), pendingFailures: make(map[string][]error)}
		s.opts = []scheduler.Option{
			scheduler.WithLogger(slog.New(slog.NewTextHandler(t.Output(), nil))), scheduler.WithMiddleware(s.injectFailure),
			scheduler.WithRetention(scheduler.Retention{}), // retain the whole test's history
		}
		for _, o := range opts {
			if hook, ok := o.(beforeStart); ok {
				s.beforeStart = append(s.beforeStart, hook.call)
			} else {
				s.opts = append(s.opts, o)
			}
		}
		s.opts = append(s.opts, internals.Override(bridge.TestOverrides{SingleNode: true})) // networking does not work in virtual time
		s.start()
		t.Cleanup(s.stop)
		f(t, s)
		s.checkFailuresInjected()
	})
}

// Advance moves the clock forward by d and waits until every handler has returned
// or blocked.
func (s *Scheduler) Advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// Outage shuts the scheduler down, advances the clock by d and restarts it with the same
// options. Shutdown waits up to the timeout set by [scheduler.WithDrainTimeout]. Outage
// requires [scheduler.WithDataDir], whose path is replaced by a temporary directory.
func (s *Scheduler) Outage(d time.Duration) {
	s.t.Helper()
	if s.Health(s.t.Context()).Volatile {
		s.t.Fatal("Outage requires scheduler.WithDataDir (any path), because in-memory state is lost on restart")
	}

	s.shutDown(internals.Node(s.Scheduler).DrainTimeout())
	time.Sleep(d)
	s.start()
}

func (s *Scheduler) start() {
	s.t.Helper()
	inner, err := scheduler.New(s.opts...)
	if err == nil && !s.usesTempDir && internals.Node(inner).Dir() != "" {
		s.usesTempDir = true
		s.opts = append(s.opts, scheduler.WithDataDir(s.t.TempDir()))
		inner, err = scheduler.New(s.opts...)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.Scheduler = inner // before Start, since handlers may use it
	for _, f := range s.beforeStart {
		if err := f(inner); err != nil {
			s.t.Fatalf("BeforeStart: %v", err)
		}
	}
	if err := inner.Start(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
}

func (s *Scheduler) stop() {
	s.t.Helper()
	s.shutDown(time.Minute)
}

func (s *Scheduler) shutDown(timeout time.Duration) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), timeout)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		s.t.Errorf("shutdown: %v", err)
	}
}
