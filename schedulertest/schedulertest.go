package schedulertest

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// internals provides access to unexported parts of the scheduler.
var internals = bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()

// A Scheduler extends [scheduler.Scheduler] with test controls and assertions.
type Scheduler struct {
	*scheduler.Scheduler

	t           *testing.T
	mode        timeMode
	opts        []scheduler.Option
	beforeStart []func(*scheduler.Scheduler) error
	sandbox     *sandbox.Sandbox
	startTime   time.Time // in virtual time

	mu              sync.Mutex // guards pendingFailures
	pendingFailures map[string][]error
}

// A timeMode is a way to pass time: in a synctest bubble, or with [RealIO].
type timeMode interface {
	now() time.Time
	options() []scheduler.Option // for the next scheduler
	start(*scheduler.Scheduler) error
	advance(time.Duration) error
	drainSources()              // before an outage
	stop()                      // before a shutdown
	passDowntime(time.Duration) // between a shutdown and a start
	finalDrain() time.Duration  // how long handlers may continue after the test
}

// Run starts a scheduler with opts, calls f and shuts the scheduler down. The clock
// starts at midnight UTC on Saturday, 2000-01-01, and logs go to the test's output.
// f runs in a testing/synctest bubble. Pass [RealIO] if the test uses sockets, subtests
// or shared fixtures.
//
// opts may be production's. The data directory is replaced with a temporary one,
// [scheduler.WithCluster] is dropped, and retention is unlimited by default. Backups,
// restores, webhooks and hubs are redirected or dropped, unless they use the test's
// temporary directory, a loopback address or an in-process transport. The test's log
// lists these changes. Handlers and other functions of the application run unchanged.
func Run(t *testing.T, f func(t *testing.T, s *Scheduler), opts ...scheduler.Option) {
	t.Helper()
	RunAt(t, time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), f, opts...)
}

// RunAt is like [Run] but starts the clock at begin, which must not precede 2000.
func RunAt(t *testing.T, begin time.Time, f func(t *testing.T, s *Scheduler), opts ...scheduler.Option) {
	t.Helper()
	switch {
	case begin.UTC().Year() < 2000:
		t.Fatalf("RunAt: begin must not precede the year 2000, got %v", begin)
	case slices.ContainsFunc(opts, isRealIO):
		runWithRealIO(t, begin, f, opts)
	default:
		runInBubble(t, begin, f, opts)
	}
}

func run(t *testing.T, mode timeMode, branches *workflow.BranchMonitor, f func(*testing.T, *Scheduler), opts []scheduler.Option) {
	t.Helper()
	s := &Scheduler{t: t, mode: mode, sandbox: sandbox.New(t), startTime: mode.now(), pendingFailures: make(map[string][]error)}
	s.opts = []scheduler.Option{
		scheduler.WithLogger(slog.New(slog.NewTextHandler(t.Output(), nil))), scheduler.WithMiddleware(s.injectFailure),
		scheduler.WithRetention(scheduler.Retention{}), // retain the whole test's history
		failOnBlockedBranch(t, branches),
	}
	for _, o := range opts {
		switch o := o.(type) {
		case realIOOption:
		case beforeStart:
			s.beforeStart = append(s.beforeStart, o.call)
		default:
			s.opts = append(s.opts, o)
		}
	}

	s.start()
	t.Cleanup(s.stop)
	f(t, s)
	t.Cleanup(s.checkFailuresInjected) // after parallel subtests
}

// Now returns the time on the scheduler's clock. With [RealIO], give it to the
// application in place of [time.Now]. It is safe for concurrent use.
func (s *Scheduler) Now() time.Time { return s.timeMode().now() }

// Advance moves the clock forward by d and waits until every handler has returned
// or blocked. With [RealIO], only a wait for the scheduler counts as blocked, and
// Advance fails the test if a handler makes no progress for 30 seconds.
func (s *Scheduler) Advance(d time.Duration) {
	if err := s.timeMode().advance(d); err != nil {
		s.t.Helper()
		s.t.Fatalf("Advance: %v", err)
	}
}

// timeMode supports a Scheduler that a test has built itself, in its own bubble.
func (s *Scheduler) timeMode() timeMode {
	if s.mode == nil {
		return bubbleMode{}
	}
	return s.mode
}

// Outage shuts the scheduler down, advances the clock by d and restarts it with the same
// options. Shutdown waits up to the timeout set by [scheduler.WithDrainTimeout]. Outage
// requires [scheduler.WithDataDir], whose path is replaced by a temporary directory.
func (s *Scheduler) Outage(d time.Duration) {
	s.t.Helper()
	if s.Health(s.t.Context()).Volatile {
		s.t.Fatal("Outage requires scheduler.WithDataDir (any path), because in-memory state is lost on restart")
	}

	s.mode.drainSources()
	s.shutDown(internals.Node(s.Scheduler).DrainTimeout())
	s.mode.passDowntime(d)
	s.start()
}

func (s *Scheduler) start() {
	s.t.Helper()
	inner, err := scheduler.New(internals.InSandbox(s.sandbox, append(s.mode.options(), s.opts...))...)
	if err != nil {
		s.t.Fatal(err)
	}
	s.Scheduler = inner // before Start, since handlers may use it
	for _, f := range s.beforeStart {
		if err := f(inner); err != nil {
			s.t.Fatalf("BeforeStart: %v", err)
		}
	}
	if err := s.mode.start(inner); err != nil {
		s.t.Fatal(err)
	}
}

func (s *Scheduler) stop() {
	s.t.Helper()
	s.shutDown(s.mode.finalDrain())
}

func (s *Scheduler) shutDown(timeout time.Duration) {
	s.t.Helper()
	s.mode.stop()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.t.Context()), timeout)
	defer cancel()
	if err := s.Shutdown(ctx); err != nil {
		s.t.Errorf("shutdown: %v", err)
	}
}
