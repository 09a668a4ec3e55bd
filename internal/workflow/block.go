package workflow

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
)

// suspendAfter is the time for which a workflow handler may block on a step before it is
// suspended. Suspending frees the handler's goroutine, but the handler must later
// run again from the top. For a short wait, keeping the goroutine is cheaper.
const suspendAfter = time.Minute

// firstRecheck is the delay before a handler checks again whether its other
// goroutines are still working. The interval doubles up to suspendAfter.
const firstRecheck = 50 * time.Millisecond

// maxAwaitedInMemory is the number of steps above which WaitAny suspends the handler
// immediately. Each awaited step costs a goroutine and, on a remote worker, an RPC.
var maxAwaitedInMemory = threshold.New(32, 1)

// block waits for one of the steps in runs to finish, stores its final record in runs
// and returns true. It returns false if ctx is done first. If the wait is long, block
// may end the attempt to free the goroutine, and never return. The handler then runs
// again from the top once a step finishes that any of its goroutines waits for.
func (t *StepTracker) block(ctx context.Context, runs []*store.Run) (finished bool, err error) {
	if t.probe != nil {
		return false, t.endProbe(ctx)
	}

	// Nothing would resume a suspended handler at the deadline of ctx.
	resumable := ctx.Err() == nil && !t.attempt.Bounded(ctx)
	own := t.waitsAsHandler()
	defer t.order.rejoin()

	var resume func(context.Context) error
	if own {
		resume, err = t.awaitOnHandler(ctx, runs, resumable)
	} else {
		resume, err = t.awaitOnOther(ctx, runs, resumable)
	}
	if resume == nil {
		return false, err
	}
	if gaveUp := ctx.Err() != nil && !t.attempt.Ended(); err != nil && !gaveUp && own {
		return false, t.abort(ctx, err) // without queuing for a slot
	}

	resumeErr := resume(ctx)
	switch {
	case t.attempt.Ended():
		return false, t.abort(ctx, nil)
	case ctx.Err() == nil && cmp.Or(err, resumeErr) != nil:
		return false, t.abort(ctx, cmp.Or(err, resumeErr))
	}
	return err == nil, nil
}

// waitsAsHandler reports whether the caller of block appears to be the handler's goroutine;
// see [StepTracker.maySuspend]. Any other has already joined the set, so a sequential
// workflow needs no walk of its stack.
func (t *StepTracker) waitsAsHandler() bool {
	return t.goroutines.sequential() && !t.attempt.Ended() || t.isHandlerRoot(stackRoot())
}

// awaitOnOther is the wait of a goroutine other than the handler's. resume regains the
// worker slot. It is nil if the caller must return err at once.
func (t *StepTracker) awaitOnOther(ctx context.Context, runs []*store.Run, resumable bool) (resume func(context.Context) error, err error) {
	waiting, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &goroutineWait{steps: runIDs(runs), pinned: !resumable, until: timeskip.From(ctx).Now().Add(t.inMemoryTimeout(runs)), cancel: cancel}
	w.dismissible = resumable && t.isDismissible(runs)
	t.goroutines.begin(w)
	defer t.goroutines.end(ctx, w)

	t.order.leave()
	resume = t.attempt.Yield() //nolint:contextcheck // the pool cancels handlers with its own contexts
	if err = t.awaitAny(waiting, runs, 0); t.goroutines.stopped.Load() {
		return nil, errSuspended
	}
	if errors.Is(context.Cause(waiting), errDismissed) {
		runtime.Goexit()
	}
	return resume, err
}

// awaitOnHandler is awaitOnOther for the handler's goroutine, which it may suspend.
func (t *StepTracker) awaitOnHandler(ctx context.Context, runs []*store.Run, resumable bool) (resume func(context.Context) error, err error) {
	shared := t.goroutines.handlerLike.Add(1) > 1
	defer t.goroutines.handlerLike.Add(-1)
	if shared {
		if err := t.goroutines.join(); err != nil {
			return nil, err
		}
	}

	t.goroutines.begin(nil)
	defer t.goroutines.end(ctx, nil)
	alone := t.goroutines.alone()
	if !alone {
		err = t.locked(ctx, t.flushForOthersLocked)
	}

	var timeout time.Duration
	var watch resourceWatch
	s := suspension{runs: runs, recheck: firstRecheck}
	if err == nil && resumable {
		timeout = t.inMemoryTimeout(runs)
		if deadline, ok := ctx.Deadline(); ok && !alone { // at the deadline it is too late to look for goroutines
			timeout = min(timeout, time.Until(deadline)/2)
		}
		if timeout <= 0 {
			timeout, err = t.trySuspend(ctx, &s, len(runs) > maxAwaitedInMemory.Get())
		} else if len(t.run.Spec.Uses) > 0 {
			watch.left = timeout
			timeout = watch.next()
		}
	}
	if err != nil {
		return nil, err
	}

	resume = t.attempt.Yield() //nolint:contextcheck // the pool cancels handlers with its own contexts
	for {
		t.order.leave()
		due := timeskip.From(ctx).Now().Add(timeout)
		switch err = t.awaitAny(ctx, runs, timeout); {
		case err == nil || !resumable:
			return resume, err
		case t.attempt.Ended():
			t.suspendInterrupted(ctx, runs)
			return resume, err
		case ctx.Err() != nil:
			return resume, err
		}

		failed := timeskip.From(ctx).Now().Before(due)
		if !failed && watch.left > 0 && !t.holdsUpStep(ctx, runs) {
			timeout = watch.next()
			continue
		}
		watch.left = 0

		next, suspendErr := t.trySuspend(ctx, &s, failed)
		if timeout = next; failed || suspendErr != nil {
			return resume, cmp.Or(suspendErr, err)
		}
	}
}

// inMemoryTimeout returns the time to wait in memory for one of the steps in runs.
func (t *StepTracker) inMemoryTimeout(runs []*store.Run) time.Duration {
	if len(runs) > maxAwaitedInMemory.Get() || !slices.ContainsFunc(runs, t.mayFinishSoon) {
		return 0
	}
	return suspendAfter
}

func (t *StepTracker) mayFinishSoon(r *store.Run) bool {
	// Requests tend to come in bursts, and their callers would wait for each replay.
	if r.Step.IsUpdateWait() {
		return t.replied.Load()
	}
	return r.Step.Kind == store.StepTask || r.Step.Kind == store.StepWatch || r.Step.Kind == store.StepSleep && r.Spec.ExpireAfter <= int64(suspendAfter)
}

// A suspension is the state of one wait's attempts to suspend the handler.
type suspension struct {
	runs    []*store.Run
	counted spawn.Mark // the last census that it used
	recheck time.Duration
}

func (s *suspension) postpone() time.Duration {
	d := s.recheck
	s.recheck = min(2*d, suspendAfter)
	return d
}

// maySuspend reports whether the caller is the handler's goroutine, and the only one in
// awaitOnHandler. Another run's handler gets there too if it executes work for this one.
// Telling them apart formats a stack trace, which is too slow for every wait.
func (t *StepTracker) maySuspend() bool {
	return t.goroutines.handlerLike.Load() == 1 && t.attempt.OnOwnGoroutine()
}

// trySuspend ends the attempt if each of the handler's goroutines waits for a step.
// Otherwise it returns the delay before the next try.
func (t *StepTracker) trySuspend(ctx context.Context, s *suspension, urgent bool) (retryAfter time.Duration, err error) {
	if !t.maySuspend() {
		return s.postpone(), nil
	}
	if t.goroutines.stopIfAlone() {
		t.attempt.LeaveForAny(runIDs(s.runs)...)
	}

	others := t.goroutines.others()
	awaits := append(runIDs(s.runs), others.steps...)
	slices.SortFunc(awaits, store.RunID.Compare)
	awaits = slices.Compact(awaits)

	var nested, working bool
	inspect := func() {
		nested, working = t.scopes.current(ctx) != nil, t.scopes.othersActive(ctx) || t.order.hasQueued()
	}
	switch err := t.locked(ctx, func(context.Context) error { inspect(); return nil }); {
	case err != nil:
		return 0, err
	// Below the format level that orders a replay's goroutines, they stay in memory.
	case working, others.pinned, len(awaits) > store.MaxNeeds, len(others.steps) > 0 && !t.goroutines.concurrent.Load():
		return s.postpone(), nil
	}
	if d := timeskip.From(ctx).Until(others.until); d > 0 {
		return d, nil
	}

	urgent = urgent || timeskip.From(ctx) != nil // the rate limit is in real time
	group := t.goroutines.group()
	count, wait := group.Count(spawn.Query{After: max(others.changed, s.counted), Nested: nested, Urgent: urgent}) //nolint:contextcheck // the group's context only holds labels
	if wait > 0 {
		return wait, nil
	}
	if s.counted = count.Taken; count.Live > 0 {
		return s.postpone(), nil
	}
	if group == nil && t.run.Steps() == nil { // the replay will be watched
		awaits = t.replayAtOnce()
	}

	var stopped bool
	err = t.locked(ctx, func(logCtx context.Context) error {
		inspect()
		err := t.flushLocked(logCtx)
		stopped = err == nil && !working && t.goroutines.stop(&others)
		return err
	})
	if stopped {
		t.attempt.LeaveForAny(awaits...)
	}
	return s.postpone(), err
}

// suspendInterrupted suspends a waiting handler whose attempt has ended, as in a
// shutdown, so that the wait costs no attempt. It returns if the attempt timed out
// during another goroutine's inline step, because that is a failure.
func (t *StepTracker) suspendInterrupted(ctx context.Context, runs []*store.Run) {
	if !t.attempt.OnOwnGoroutine() {
		return
	}
	if t.goroutines.alone() {
		t.attempt.LeaveForAny(runIDs(runs)...)
	}
	t.mu.Lock()
	executing := t.scopes.othersActive(ctx)
	t.mu.Unlock()
	if !executing || !errors.Is(t.attempt.Context().Err(), context.DeadlineExceeded) {
		// The other goroutines have been canceled, so only a replay shows their waits.
		t.attempt.LeaveForAny(t.replayAtOnce()...)
	}
}

// replayAtOnce returns a list of awaited steps that does not delay a suspended run.
func (t *StepTracker) replayAtOnce() []store.RunID { return []store.RunID{t.run.ID} }

func runIDs(runs []*store.Run) []store.RunID {
	ids := make([]store.RunID, len(runs))
	for i, r := range runs {
		ids[i] = r.ID
	}
	return ids
}

// awaitAny waits for one of the steps to finish and updates its record.
func (t *StepTracker) awaitAny(ctx context.Context, runs []*store.Run, timeout time.Duration) error {
	await := func(ctx context.Context, i int) error {
		r, err := t.log.Await(ctx, runs[i].ID, timeout)
		if err == nil {
			runs[i] = r
		}
		return err
	}
	if len(runs) == 1 {
		return await(ctx, 0)
	}

	racing, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var wg sync.WaitGroup
	for i := range runs {
		wg.Go(func() { stop(await(racing, i)) })
	}
	wg.Wait()
	if earliest(runs) >= 0 {
		return nil
	}
	return context.Cause(racing)
}
