package schedulertest

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/worker"
)

// Profiler labels, which goroutines inherit, identify those of a test, of its
// scheduler and of a run.
const (
	testLabel      = "schedulertest"
	schedulerLabel = "schedulertest_scheduler"
	runLabel       = "schedulertest_run"
)

// labelTest labels the calling goroutine, and returns a context with that label.
func labelTest(ctx context.Context) (_ context.Context, value string) {
	value = rand.Text()
	ctx = pprof.WithLabels(ctx, pprof.Labels(testLabel, value))
	pprof.SetGoroutineLabels(ctx)
	return ctx, value
}

// labelRun is middleware that labels a handler's goroutines.
func labelRun(ctx context.Context, next func(context.Context) error) (err error) {
	pprof.Do(ctx, pprof.Labels(runLabel, worker.Current(ctx).ID().String()), func(ctx context.Context) { err = next(ctx) })
	return err
}

// An idleDetector decides whether only the passing of time can cause more work.
// That is so if, with no event on the clock in between:
//
//  1. Nothing holds the clock, such as a log entry, an inline step or a poll.
//  2. The dispatcher and the worker pool have nothing to do.
//  3. Every handler, local or remote, waits for the scheduler.
//  4. Every goroutine of the test and its scheduler is blocked.
//
// The last rule finds a wait that has been woken but has not returned yet. It takes
// a stack dump, so it applies only if there are waits, or on request.
type idleDetector struct {
	clock *timeskip.Clock
	node  *node.Node
	label string // the value of testLabel

	blockedAt uint64 // Counts.Wakeups when rule 4 last held
}

// An idleState describes an idle scheduler.
type idleState struct {
	timeskip.State
	idleFor time.Duration // until the dispatcher has work
}

// check applies the rules once. Calls must not overlap.
func (d *idleDetector) check(allRules bool) (s idleState, idle bool) {
	s.State = d.clock.State()
	if s.HeldBy != "" {
		return s, false
	}
	activity, idleFor := d.node.Activity()
	if activity.Busy || len(working(activity, s.Waits)) > 0 {
		return s, false
	}

	hasWaits := len(activity.Attempts)+len(s.Waits) > 0
	if (allRules || hasWaits) && d.blockedAt != s.Wakeups {
		own, ok := d.goroutines(s.Waits)
		if !ok || slices.ContainsFunc(own, func(g goroutine) bool { return isActive(g, activity) }) {
			return s, false
		}

		// Before the dump, a handler may have left its wait and blocked on I/O.
		activity, idleFor = d.node.Activity()
		if activity.Busy || len(working(activity, s.Waits)) > 0 || d.clock.State().Counts != s.Counts {
			return s, false
		}
		d.blockedAt = s.Wakeups
	}
	s.idleFor = idleFor
	return s, d.clock.State().Counts == s.Counts
}

// goroutines returns those of the test and of waits, except for the caller. ok is
// false if labels were missing, because something else had just changed GODEBUG.
func (d *idleDetector) goroutines(waits []*timeskip.Wait) (own []goroutine, ok bool) {
	waiting := waitsByGoroutine(waits)
	showLabels()
	for _, g := range otherGoroutines() {
		labeled := g.hasLabel(d.label)
		if labeled || waiting[g.ID] != nil {
			own = append(own, g)
		}
		ok = ok || labeled
	}
	return own, ok
}

// describe names what keeps the scheduler from being idle.
func (d *idleDetector) describe() (subject, stacks string) {
	state := d.clock.State()
	activity, _ := d.node.Activity()
	own, _ := d.goroutines(state.Waits)

	// A handler that waits may have an inline step on another goroutine.
	attempts := working(activity, state.Waits)
	handlerFound := len(attempts) > 0
	if handlerFound {
		subject = fmt.Sprintf("task %q", attempts[0].Task)
		if name := attempts[0].Worker; name != "" {
			subject += fmt.Sprintf(" on worker %q", name)
		}
	} else {
		subject, attempts = cmp.Or(state.HeldBy, "a goroutine"), activity.Attempts
	}

	var text strings.Builder
	for _, a := range attempts[:min(len(attempts), maxListed)] {
		fmt.Fprintf(&text, "\n\ntask %q, run %v:", a.Task, scheduler.RunID(a.Run))
		for _, g := range own {
			if g.hasLabel(a.Run.String()) {
				fmt.Fprintf(&text, "\n%v\n", g)
			}
		}
	}
	for _, g := range own {
		if !handlerFound && (state.HeldBy != "" || !g.blocked()) {
			fmt.Fprintf(&text, "\n\n%v", g)
		}
	}
	return subject, text.String()
}

// working returns the attempts that do not wait for the scheduler. Some waits, such
// as reading a stream, keep their slot, so the pool does not report them.
func working(activity workerbridge.Activity, waits []*timeskip.Wait) (list []workerbridge.Attempt) {
	for _, a := range activity.Attempts {
		same := func(x *worker.Execution) bool { return x != nil && x.ID() == a.Run }
		belongs := func(w *timeskip.Wait) bool {
			if a.Worker != "" {
				return w.RemoteRun == a.Run
			}
			return same(worker.Current(w.Context)) || slices.ContainsFunc(worker.CurrentBatch(w.Context), same) || parseGoroutine(w.Stack).ID == a.Goroutine
		}
		if !a.Waiting && !slices.ContainsFunc(waits, belongs) {
			list = append(list, a)
		}
	}
	return list
}

// isActive reports whether g can proceed, or makes a request for a handler.
func isActive(g goroutine, activity workerbridge.Activity) bool {
	owns := func(a workerbridge.Attempt) bool { return g.hasLabel(a.Run.String()) }
	return !g.blocked() || g.inRequest() && slices.ContainsFunc(activity.Attempts, owns)
}

func waitsByGoroutine(waits []*timeskip.Wait) map[int64]*timeskip.Wait {
	byID := make(map[int64]*timeskip.Wait, len(waits))
	for _, w := range waits {
		byID[parseGoroutine(w.Stack).ID] = w
	}
	return byID
}
