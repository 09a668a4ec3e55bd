package schedulertest

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
)

func runInBubble(t *testing.T, begin time.Time, f func(*testing.T, *Scheduler), opts []scheduler.Option) {
	t.Helper()
	watchdog := startWatchdog(t.Name())
	defer watchdog.stop()

	synctest.Test(t, func(t *testing.T) {
		watchdog.enter()
		time.Sleep(time.Until(begin)) // nothing is running yet

		// Some timers outlive the scheduler and must expire before the bubble exits.
		t.Cleanup(func() { time.Sleep(time.Hour) })
		run(t, bubbleMode{t}, &watchdog.branches, f, opts)
	})
}

// bubbleMode is the [timeMode] in which package testing/synctest moves the clock.
type bubbleMode struct{ t testing.TB }

func (bubbleMode) now() time.Time                       { return time.Now() }
func (bubbleMode) options() []scheduler.Option          { return nil }
func (m bubbleMode) start(s *scheduler.Scheduler) error { return s.Start(m.t.Context()) }
func (bubbleMode) drainSources()                        {}
func (bubbleMode) stop()                                {}
func (bubbleMode) passDowntime(d time.Duration)         { time.Sleep(d) }
func (bubbleMode) finalDrain() time.Duration            { return time.Minute }

func (bubbleMode) advance(d time.Duration) error {
	time.Sleep(d)
	synctest.Wait()
	return nil
}
