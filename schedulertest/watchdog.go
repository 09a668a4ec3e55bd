package schedulertest

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/workflow"
)

// watchInterval is the real time between a watchdog's checks. Tests of this package
// lower it.
var watchInterval = time.Second

// checksBeforeReport checks in a row must find a bubble stalled in the same way.
const checksBeforeReport = 5

// A bubbleWatchdog explains why virtual time has stopped. That happens while any
// goroutine of the bubble waits for a socket or for a channel from outside.
//
// Except for a locked branch, the watchdog only reports. No stack proves that a stall is
// permanent: a slow call may return, and a server may close an unused connection.
type bubbleWatchdog struct {
	test     string
	bubble   atomic.Value // string; as in a goroutine's header
	branches workflow.BranchMonitor
	done     chan struct{}
	watching sync.WaitGroup
}

// startWatchdog must be called outside of the bubble, where time is real.
func startWatchdog(test string) *bubbleWatchdog {
	w := &bubbleWatchdog{test: test, done: make(chan struct{})}
	w.watching.Go(w.watch)
	return w
}

// enter makes w watch the caller's bubble.
func (w *bubbleWatchdog) enter() {
	if name := parseGoroutine(string(debug.Stack())).Bubble(); name != "" {
		w.bubble.Store(name)
	}
}

func (w *bubbleWatchdog) stop() {
	close(w.done)
	w.watching.Wait()
}

func (w *bubbleWatchdog) watch() {
	var previous []goroutine
	same := func(a, b goroutine) bool { return a.ID == b.ID && a.State == b.State }
	for checks, pause := 0, watchInterval; !chansync.Wait(w.done, pause); {
		began := time.Now()
		blockers := w.blockers()
		if !slices.EqualFunc(blockers, previous, same) {
			previous, checks = blockers, 0
		}
		if len(blockers) == 0 { // a dump stops the world, so limit its share
			pause = min(max(50*time.Since(began), watchInterval), 4*watchInterval)
			continue
		}

		checks, pause = checks+1, watchInterval
		if checks == checksBeforeReport {
			w.panicIfBranchIsLocked(blockers)
			fmt.Fprintln(os.Stderr, w.report(blockers)) // the test's log would be lost in a timeout
		}
	}
}

// blockers returns the goroutines that stop the clock, or nil if any in the bubble runs.
func (w *bubbleWatchdog) blockers() (list []goroutine) {
	for _, g := range otherGoroutines() {
		switch {
		case g.Bubble() != w.bubble.Load(), g.IsDurablyBlocked():
		case g.blocked(), g.State == "syscall", strings.HasPrefix(g.State, "sync."):
			list = append(list, g)
		default:
			return nil
		}
	}
	return list
}

func (w *bubbleWatchdog) report(blockers []goroutine) string {
	var text strings.Builder
	fmt.Fprintf(&text, "schedulertest: %s: virtual time has stopped, because the goroutines below wait for a socket, a program, "+
		"a mutex or a channel from outside the test. To use those, pass schedulertest.RealIO() to Run.\n", w.test)
	for _, g := range blockers[:min(len(blockers), maxListed)] {
		fmt.Fprintf(&text, "\n%v\n", g)
	}
	return text.String()
}
