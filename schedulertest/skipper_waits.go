package schedulertest

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
)

// maxWaitSkip is how far one wait may move the clock. Tests of this package lower it.
var maxWaitSkip = 10 * 365 * 24 * time.Hour

// longWaitNotice is the real time after which a pending wait is explained.
const longWaitNotice = 10 * time.Second

// serveWaits moves the clock whenever the test is blocked on the scheduler, as in
// Future.Wait, until ctx is done.
func (k *skipper) serveWaits(ctx context.Context, test string) {
	for ctx.Err() == nil {
		if waits := callerWaits(k.clock.State()); len(waits) > 0 {
			k.serve(ctx, test, waits)
			continue
		}
		select {
		case <-k.clock.WaitBegan():
		case <-ctx.Done():
		}
	}
}

// serve moves the clock for waits, until one of them ends or another begins.
func (k *skipper) serve(ctx context.Context, test string, waits []*timeskip.Wait) {
	notice := time.AfterFunc(longWaitNotice, func() {
		fmt.Fprintf(os.Stderr, "schedulertest: %s: this call has waited for %v, and the clock shows %v. Its run may need a signal, "+
			"or a call of Advance if the test is not blocked on this goroutine.\n\n%s\n", test, longWaitNotice, k.clock.Now().UTC(), waits[0].Stack)
	})
	defer notice.Stop()

	w := waitProgress{waits: waits, retrier: newRetrier(k.clock)}
	for ctx.Err() == nil && slices.Equal(callerWaits(k.clock.State()), waits) {
		stepped, err := k.stepFor(ctx, &w)
		switch {
		case err != nil:
			for _, wait := range waits {
				wait.Abort(fmt.Errorf("schedulertest: %w", err))
			}
		case stepped:
			w.retrier = newRetrier(k.clock)
		default:
			w.retrier.pause()
		}
	}
}

// A waitProgress is the state of one call of [skipper.serve].
type waitProgress struct {
	waits       []*timeskip.Wait
	retrier     *retrier
	testBlocked bool // at the last step
	skipped     time.Duration
}

// stepFor makes one step if the scheduler is idle and the test is blocked on w.
func (k *skipper) stepFor(ctx context.Context, w *waitProgress) (stepped bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	wasBlocked := w.testBlocked
	w.testBlocked = k.blocksTest(w.waits)
	if !w.testBlocked {
		return false, nil
	}
	if !wasBlocked {
		k.clock.NoteChange() // the test may have written to an outbox or a file
	}

	state, idle := k.check(true)
	switch {
	case !idle && w.retrier.stalledFor() > blockedTimeout:
		return false, k.blockedError()
	case !idle || !slices.Equal(callerWaits(state.State), w.waits):
		return false, nil
	case w.skipped >= maxWaitSkip:
		return false, fmt.Errorf("still waiting after %d days on the test's clock; the run may need a signal or a worker", w.skipped/(24*time.Hour))
	}

	k.trackDeadlinesLocked(w.waits)
	before := k.clock.Now()
	k.stepLocked(ctx, state, maxWaitSkip-w.skipped)
	w.skipped += k.clock.Since(before)
	k.logSkippedDeadlinesLocked(before)
	return true, nil
}

// callerWaits returns the waits other than those of handlers, callbacks and
// background functions, which never move the clock.
func callerWaits(s timeskip.State) (waits []*timeskip.Wait) {
	for _, w := range s.Waits {
		ofHandler := w.RemoteRun != [16]byte{} || parseGoroutine(w.Stack).hasLabel(runLabel)
		if !w.Timed && w.Context.Err() == nil && timeskip.From(w.Context) == nil && !ofHandler {
			waits = append(waits, w)
		}
	}
	return waits
}

// blocksTest reports whether the test cannot continue until one of waits ends.
// Moving the clock at any other time would race with the test's next statement.
//
// That is so if the test's goroutine is the one that waits. Otherwise all goroutines
// in test code must wait, join the others, or be in a request whose server waits.
func (k *skipper) blocksTest(waits []*timeskip.Wait) bool {
	if slices.ContainsFunc(waits, func(w *timeskip.Wait) bool { return parseGoroutine(w.Stack).isTest() }) {
		return true
	}

	own, ok := k.goroutines(waits)
	waiting := waitsByGoroutine(waits)
	var requests, served, direct int
	for _, g := range own {
		ofScheduler := g.hasLabel(schedulerLabel)
		switch {
		case waiting[g.ID] != nil && !g.servesHTTP():
			direct++
		case waiting[g.ID] != nil:
			if g.calls(".Await", ".AwaitReply") { // the client of a stream already has its response
				served++
			}
		case ofScheduler, !g.isTest() && !strings.Contains(g.Stack, "_test.go:"):
		case g.sendsHTTP():
			requests++
		case !g.joins() && !g.calls("testing.(*T).Run", ".Accept"):
			return false
		}
	}
	return ok && requests <= served && direct+requests > 0
}
