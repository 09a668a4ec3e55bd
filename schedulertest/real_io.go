package schedulertest

import (
	"context"
	"fmt"
	"runtime/debug"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// RealIO returns an option that lets a test use databases, HTTP, programs, subtests
// and fixtures that it shares with other tests. Only [Run] and [RunAt] accept it. They
// then call their function as a subtest named "RealIO", without a synctest bubble.
//
// Only the scheduler's clock is virtual; see [Scheduler.Now]. It stands still while
// a handler works, so a slow machine changes no run's times. [Scheduler.Advance]
// moves it from one due time to the next, and so does a call that blocks the test
// on the scheduler, such as [scheduler.Future.Wait]. Outbox relays deliver their rows
// before it moves.
//
// Package time and the deadlines of contexts stay real. A wait may therefore skip
// past its deadline, which the test's log reports; whether it times out then depends
// on the machine's speed. A handler that blocks for 30 seconds fails Advance or the
// wait, with its task and stack.
//
// To identify the test's goroutines, RealIO adds tracebacklabels=1 to GODEBUG.
func RealIO() scheduler.Option {
	return realIOOption{internals.InvalidOption(fmt.Errorf("schedulertest.RealIO applies only to Run and RunAt: %w", scheduler.ErrInvalid))}
}

type realIOOption struct {
	scheduler.Option // takes effect unless RunAt removes it
}

func isRealIO(o scheduler.Option) bool {
	_, ok := o.(realIOOption)
	return ok
}

// runWithRealIO uses a subtest, so that the scheduler stops after f's parallel
// subtests and before the caller closes its database.
func runWithRealIO(t *testing.T, begin time.Time, f func(*testing.T, *Scheduler), opts []scheduler.Option) {
	t.Helper()
	passed := t.Run("RealIO", func(t *testing.T) {
		showLabels()
		m := &realIOMode{t: t}
		m.ctx, m.label = labelTest(context.WithoutCancel(t.Context()))
		m.clock.Store(timeskip.New(begin))
		realIOTests.Store(m, nil)
		t.Cleanup(func() { realIOTests.Delete(m) })
		run(t, m, new(workflow.BranchMonitor), f, opts)
	})
	if !passed {
		t.FailNow() // as synctest.Test does
	}
}

// realIOTests has the *realIOMode of each running test as a key.
var realIOTests sync.Map

// modeForCall returns the mode for a scheduler of [Call]. Under [RealIO] that skips
// time on a copy of the test's clock. Otherwise it uses package time, in a bubble or not.
func modeForCall(tb testing.TB) timeMode {
	tb.Helper()
	caller := parseGoroutine(string(debug.Stack()))
	for key := range realIOTests.Range {
		if test := key.(*realIOMode); caller.isTest() && caller.hasLabel(test.label) {
			m := &realIOMode{t: test.t, ctx: test.ctx, label: test.label}
			m.clock.Store(timeskip.New(test.now()))
			return m
		}
	}
	return bubbleMode{tb}
}

// realIOMode is the [timeMode] of [RealIO]. Each scheduler gets a new clock, so
// that nothing left over from before an outage can hold it.
type realIOMode struct {
	t     *testing.T
	ctx   context.Context //nolint:containedctx // holds the test's label
	label string

	clock   atomic.Pointer[timeskip.Clock]
	skipper atomic.Pointer[skipper]

	stopServing context.CancelFunc
	serving     sync.WaitGroup
}

func (m *realIOMode) now() time.Time { return m.clock.Load().Now() }

func (m *realIOMode) options() []scheduler.Option {
	return []scheduler.Option{scheduler.WithMiddleware(labelRun), internals.Override(bridge.TestOverrides{Clock: m.clock.Load()})}
}

func (m *realIOMode) start(s *scheduler.Scheduler) (err error) {
	k := &skipper{idleDetector: idleDetector{clock: m.clock.Load(), node: internals.Node(s), label: m.label}, logf: m.t.Logf}
	m.skipper.Store(k)
	pprof.Do(k.clock.Attach(m.ctx), pprof.Labels(schedulerLabel, "1"), func(ctx context.Context) { err = s.Start(ctx) })
	if err != nil {
		return err
	}
	k.awaitBackground()

	ctx, cancel := context.WithCancel(m.ctx)
	m.stopServing = cancel
	m.serving.Go(func() { k.serveWaits(ctx, m.t.Name()) })
	return nil
}

func (m *realIOMode) advance(d time.Duration) error { return m.skipper.Load().advance(m.ctx, d) }

func (m *realIOMode) drainSources() { m.skipper.Load().drainSources() }

func (m *realIOMode) stop() {
	m.stopServing()
	m.serving.Wait()
}

func (m *realIOMode) passDowntime(d time.Duration) {
	m.clock.Store(timeskip.New(m.now().Add(max(d, 0))))
}

// finalDrain is short because it is real time, which a blocked handler uses up.
func (*realIOMode) finalDrain() time.Duration { return time.Second }
