package dispatch_test

import (
	"flag"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

var waitingRuns = flag.Int("waiting", 100_000, "runs in the backlog of BenchmarkDispatcher_LongestPause")

// BenchmarkDispatcher_LongestPause reports the longest time for which each read and periodic
// check holds a lock that dispatch needs. It measures the thread's CPU time, which other load
// on the machine does not inflate. That includes the work that a hold does for the collector.
func BenchmarkDispatcher_LongestPause(b *testing.B) {
	for _, shape := range backlogShapes {
		b.Run(shape.name, func(b *testing.B) {
			w := newLargeBacklog(b, *waitingRuns, shape.run)
			for _, r := range backlogReads {
				b.Run(r.name, func(b *testing.B) { measureHolds(b, w, func(*holdTimer) { r.read(w) }) })
			}
			b.Run("PeriodicChecks", func(b *testing.B) {
				measureHolds(b, w, func(h *holdTimer) {
					w.advance(time.Minute)
					for range 1000 { // enough for a sweep
						w.advance(10 * time.Millisecond)
						h.begin()
						w.prepare()
						h.end()
					}
				})
			})
		})
	}

	for name, delay := range map[string]time.Duration{"dueWithinLead": time.Minute, "dueJustAfterLead": 5*time.Minute + time.Second} {
		b.Run(name, func(b *testing.B) {
			w := newLargeBacklog(b, 1, ownTenant)
			w.add(*waitingRuns, func(s *store.Spec, r *store.NewRun, name string) { s.Tenant, r.Due = name, int64(delay) })
			b.Run("Upcoming", func(b *testing.B) { measureHolds(b, w, func(*holdTimer) { w.d.Upcoming(5 * time.Minute) }) })
		})
	}
}

// BenchmarkDispatcher_EventPause is like [BenchmarkDispatcher_LongestPause], for rare events.
func BenchmarkDispatcher_EventPause(b *testing.B) {
	w := newLargeBacklog(b, *waitingRuns, ownTenant)
	b.Run("AuditStall", func(b *testing.B) {
		measureHolds(b, w, func(h *holdTimer) {
			if err := w.d.AuditStall(w.st, "default"); err != nil {
				b.Fatal(err)
			}
			h.end()
		})
	})
	b.Run("NewObjective", func(b *testing.B) {
		var first time.Duration // this state has no packed runs, so that entry collects all IDs
		measureHolds(b, w, func(h *holdTimer) {
			w.declare(nil)
			began := h.now()
			w.declare(&store.Objective{Within: int64(time.Minute)})
			first = max(first, h.now()-began)
			if storeops.Table.Objectives(w.st).Len() != 1 {
				b.Fatal("the objective does not apply")
			}
			for h.begin(); storeops.Table.Objectives(w.st).Scanning(); h.end() {
				w.step()
			}
		})
		b.ReportMetric(first.Seconds()*1000, "ms-first-entry")
	})
	b.Run("CompactTimers", func(b *testing.B) {
		measureHolds(b, w, func(h *holdTimer) {
			w.d.Compact(w.st)
			h.end()
		})
	})
}

func measureHolds(b *testing.B, w *largeBacklog, read func(*holdTimer)) {
	b.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	h := &holdTimer{b: b}
	w.d.ObserveScans(func(int) { h.end() }, h.begin)
	for b.Loop() {
		h.begin()
		read(h)
	}
	b.ReportMetric(h.longest.Seconds()*1000, "ms-longest-hold")
}

// A holdTimer measures holds of a lock in the CPU time of the current thread.
type holdTimer struct {
	b              *testing.B
	began, longest time.Duration
}

func (h *holdTimer) begin() { h.began = h.now() }

func (h *holdTimer) end() {
	now := h.now()
	h.began, h.longest = now, max(h.longest, now-h.began)
}

func (h *holdTimer) now() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		h.b.Fatal(err)
	}
	return time.Duration(t.Nano())
}
