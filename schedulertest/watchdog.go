package schedulertest

import (
	"fmt"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// watchInterval is the real time between a watchdog's checks. Tests of this package
// lower it.
var watchInterval = time.Second

// These numbers of checks in a row must find a bubble stalled in the same way.
const (
	checksBeforeReport = 5
	checksBeforePanic  = 20
)

// A bubbleWatchdog explains why virtual time has stopped. That happens while any
// goroutine of the bubble waits for a socket or for a channel from outside.
//
// Such a wait may also be a slow call in a test that will pass, so the watchdog
// prints its report and lets the test continue. Only if the stall is permanent does
// it panic, since nothing else can end a bubble.
type bubbleWatchdog struct {
	test     string
	bubble   atomic.Value // string; as in a goroutine's header
	done     chan struct{}
	watching sync.WaitGroup
}

var bubblePattern = regexp.MustCompile(`synctest bubble \d+`)

// startWatchdog must be called outside of the bubble, where time is real.
func startWatchdog(test string) *bubbleWatchdog {
	w := &bubbleWatchdog{test: test, done: make(chan struct{})}
	w.watching.Go(w.watch)
	return w
}

// enter makes w watch the caller's bubble.
func (w *bubbleWatchdog) enter() {
	if name := bubblePattern.Find(debug.Stack()); name != nil {
		w.bubble.Store(string(name))
	}
}

func (w *bubbleWatchdog) stop() {
	close(w.done)
	w.watching.Wait()
}

func (w *bubbleWatchdog) watch() {
	var previous []goroutine
	same := func(a, b goroutine) bool { return a.id == b.id && a.state == b.state }
	for checks, pause := 0, watchInterval; !chansync.Wait(w.done, pause); {
		began := time.Now()
		s := w.inspect()
		if !slices.EqualFunc(s.blockers, previous, same) {
			previous, checks = s.blockers, 0
		}
		if len(s.blockers) == 0 { // a dump stops the world, so limit its share
			pause = min(max(50*time.Since(began), watchInterval), 4*watchInterval)
			continue
		}

		checks, pause = checks+1, watchInterval
		if checks == checksBeforeReport {
			fmt.Fprintln(os.Stderr, s.report(w.test)) // the test's log would be lost in a timeout
		}
		if checks == checksBeforePanic && s.permanent() {
			panic(s.report(w.test))
		}
	}
}

// inspect returns the bubble's stall, which is empty if any of its goroutines runs.
func (w *bubbleWatchdog) inspect() (s stall) {
	for _, g := range otherGoroutines() {
		s.hasServer = s.hasServer || g.calls("net/http.(*conn).serve")
		if bubblePattern.FindString(g.header) != w.bubble.Load() {
			continue
		}
		s.members = append(s.members, g)
		switch {
		case strings.Contains(g.header, "(durable)"):
		case g.blocked(), g.state == "syscall", strings.HasPrefix(g.state, "sync."):
			s.blockers = append(s.blockers, g)
		default:
			return stall{}
		}
	}
	return s
}

// A stall describes a bubble in which nothing runs.
type stall struct {
	members   []goroutine
	blockers  []goroutine // the members that stop the clock
	hasServer bool        // an HTTP server in this process has a connection
}

func (s stall) report(test string) string {
	var text strings.Builder
	fmt.Fprintf(&text, "schedulertest: %s: virtual time has stopped, because the goroutines below wait for a socket, a program, "+
		"a mutex or a channel from outside the test. To use those, pass schedulertest.RealIO() to Run.\n", test)
	for _, g := range s.blockers[:min(len(s.blockers), maxListed)] {
		fmt.Fprintf(&text, "\n%v\n", g)
	}
	return text.String()
}

// permanent reports whether the test and its handlers wait for virtual time, and
// only sockets of the test's own servers stop it. Another process might still close
// an unused connection.
func (s stall) permanent() bool {
	for _, g := range s.members {
		needsTime := g.state == "sleep" || strings.HasPrefix(g.state, "synctest.") || g.calls("replica.(*Replica).Receive", "synctest.testingSynctestTest")
		mustWait := g.isTest() || g.calls("worker.(*Execution).call")
		if mustWait && !needsTime || g.inRequest() || g.servesHTTP() {
			return false
		}
	}

	listens, onlyUnused := false, true
	for _, g := range s.blockers {
		if g.state != "IO wait" {
			return false
		}
		listens = listens || g.calls(".Accept")
		onlyUnused = onlyUnused && g.calls("net/http.(*persistConn).readLoop")
	}
	return listens || onlyUnused && s.hasServer
}
