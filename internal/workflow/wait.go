package workflow

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// suspendAfter is how long a handler waits in memory before its attempt is
// suspended. A short wait costs a goroutine, and a suspension costs a replay.
const suspendAfter = time.Minute

// maxRacersInMemory is the number of steps above which WaitAny suspends the handler
// immediately. Each awaited step costs a goroutine and, on a remote worker, an RPC.
const maxRacersInMemory = 32

// Wait waits for a step and returns its record, or an error unless it succeeded.
// If the wait is long or the attempt is interrupted, the handler is suspended
// until the step finishes. It is never suspended if ctx has its own deadline.
func (f *StepTracker) Wait(ctx context.Context, id store.RunID) (*store.Run, error) {
	runs, _, err := f.waitFirst(ctx, id, []store.RunID{id})
	if err == nil {
		err = f.awaitRepeatedNeeds(ctx, runs[0].ID)
	}
	if err != nil {
		return nil, err
	}
	f.forceReplay(ctx, runs[0].ID)
	return runs[0], f.deliver(ctx, runs[0])
}

// WaitAny returns the index of the step that finished first, and records it
// under the given name.
func (f *StepTracker) WaitAny(ctx context.Context, name string, ids []store.RunID) (winner int, err error) {
	if err := f.RequireLevel2(ctx, "WaitAny"); err != nil {
		return -1, err
	}
	var race stepLookupResult
	err = f.locked(ctx, func(op context.Context) (err error) {
		if race, err = f.claimLocked(op, name, sequential); race.record != nil {
			winner, err = f.replayRaceLocked(op, race.record, ids)
		}
		return err
	})
	if err == nil && race.record != nil {
		err = f.awaitRepeatedNeeds(ctx, ids[winner])
	}
	if err != nil || race.record != nil {
		return winner, err
	}

	runs, winner, err := f.waitFirst(ctx, race.id, ids)
	if err != nil {
		return -1, err
	}
	err = f.locked(ctx, func(op context.Context) error {
		if err := f.settleRaceLocked(op, runs, winner); err != nil {
			return err
		}
		result, _ := json.Marshal(f.declared[ids[winner]]) // a string always encodes
		f.addMarkerLocked(name, result)
		return f.flushLocked(op)
	})
	if err == nil {
		f.forceReplay(ctx, race.id)
	}
	return winner, err
}

func (f *StepTracker) replayRaceLocked(ctx context.Context, marker *store.Run, ids []store.RunID) (int, error) {
	var name string
	if !marker.Step.Marker || json.Unmarshal(marker.More.Result, &name) != nil {
		return -1, misfitf("step %q was recorded as another kind of step, but this release uses its name for WaitAny", marker.Step.Name)
	}
	winner := slices.IndexFunc(ids, func(id store.RunID) bool { return f.declared[id] == name })
	if winner < 0 {
		return -1, misfitf("step %q finished first in WaitAny %q, but this release no longer passes it to WaitAny", name, marker.Step.Name)
	}

	if err := f.activateLocked(ctx, ids); err != nil {
		return -1, err
	}
	runs, err := f.recordsLocked(ctx, ids)
	if err != nil {
		return -1, err
	}
	return winner, f.settleRaceLocked(ctx, runs, winner)
}

func (f *StepTracker) settleRaceLocked(ctx context.Context, runs []*store.Run, winner int) (err error) {
	if r := runs[winner]; r.State.Final() { // otherwise a retry is repeating it
		_, err = f.observeLocked(ctx, r)
	}
	f.outcomes.keep(f.abandonLocked(slices.Delete(runs, winner, winner+1))...)
	return err
}

// waitFirst blocks until one of the steps in ids has finished. It returns the
// records of all those steps and the index of the first to finish.
//
// If ctx is done sooner, the error is saved so that a replay of the handler gets
// the same result. subject is the step under whose name it is saved.
func (f *StepTracker) waitFirst(ctx context.Context, subject store.RunID, ids []store.RunID) (runs []*store.Run, first int, err error) {
	var missed *returnedStepError
	err = f.locked(ctx, func(op context.Context) (err error) {
		if err := f.activateLocked(op, ids); err != nil {
			return err
		}
		if runs, err = f.recordsLocked(op, ids); err != nil {
			return err
		}
		if f.history.total > 0 && ctx.Done() != f.x.Context().Done() {
			if missed, err = f.replayFailedWaitLocked(op, f.scopes.of(ctx), f.declared[subject]); missed != nil || err != nil {
				f.giveUpLocked(missed, runs)
				return err
			}
		}
		first, err = f.firstLocked(op, ids, runs)
		return err
	})

	for err == nil && missed == nil && first < 0 {
		var finished bool
		if finished, err = f.block(ctx, runs); err != nil {
			break
		}
		if !finished && f.canceledByPeer(ctx) {
			return nil, -1, context.Cause(ctx)
		}
		err = f.locked(ctx, func(op context.Context) (err error) {
			if finished {
				first, err = f.firstLocked(op, ids, runs)
				return err
			}
			missed, err = f.recordFailedWaitLocked(op, f.scopes.of(ctx), f.declared[subject], &failedWaitError{context.Cause(ctx)})
			f.giveUpLocked(missed, runs)
			return err
		})
	}
	if missed != nil {
		err = missed.err
	}
	return runs, first, err
}

// recordsLocked flushes any buffered steps and returns the current record for each ID.
func (f *StepTracker) recordsLocked(ctx context.Context, ids []store.RunID) ([]*store.Run, error) {
	if f.bufferedLocked() {
		if err := f.flushLocked(ctx); err != nil {
			return nil, err
		}
	}
	runs := make([]*store.Run, len(ids))
	for i, id := range ids {
		r, err := f.log.Step(ctx, f.signals.current(id))
		if err != nil {
			return nil, err
		}
		if r.Step.When != store.StepNow && !r.State.Final() {
			return nil, fmt.Errorf("cannot wait for cleanup step %q, which runs at the end of the workflow: %w", r.Step.Name, store.ErrInvalid)
		}
		runs[i] = r
	}
	return runs, nil
}

// firstLocked refreshes runs and returns the index of the step that finished first.
// If none has finished, it flushes buffered changes and returns -1.
func (f *StepTracker) firstLocked(ctx context.Context, ids []store.RunID, runs []*store.Run) (int, error) {
	// The records are not a snapshot. Reading them again after one has finished
	// reveals every step that finished before it.
	for confirmed := len(runs) == 1; ; {
		first := earliest(runs)
		if first < 0 {
			return -1, f.flushLocked(ctx)
		}
		if confirmed {
			if replaced, err := f.screenLocked(ctx, runs[first]); !replaced || err != nil {
				return first, err
			}
		}

		latest, err := f.recordsLocked(ctx, ids)
		if err != nil {
			return -1, err
		}
		copy(runs, latest)
		confirmed = true
	}
}

// earliest returns the index of the step that finished first, or -1. Ties within a
// log entry are broken by signal arrival or finish time, then by index.
func earliest(runs []*store.Run) int {
	at := func(r *store.Run) int64 {
		if answer := r.Answer(); answer != nil {
			return answer.At
		}
		return r.Finished
	}
	first := -1
	for i, r := range runs {
		if r.State.Final() && (first < 0 || cmp.Or(cmp.Compare(r.Index, runs[first].Index), cmp.Compare(at(r), at(runs[first]))) < 0) {
			first = i
		}
	}
	return first
}

// block waits until one of the steps in runs finishes, updates that element and
// returns true. It returns false if ctx is done first. For a long wait it may
// suspend the workflow instead, and then does not return.
func (f *StepTracker) block(ctx context.Context, runs []*store.Run) (finished bool, err error) {
	// Only the handler's goroutine can suspend the attempt, and nothing would
	// resume it at the deadline of ctx.
	var timeout time.Duration
	suspendable := ctx.Err() == nil && !f.x.Bounded(ctx) && f.x.OnOwnGoroutine()
	if suspendable {
		if len(runs) > maxRacersInMemory || !slices.ContainsFunc(runs, mayFinishSoon) {
			f.suspend(runs)
		}
		timeout = suspendAfter
	}

	resume := f.x.Yield() //nolint:contextcheck // the pool cancels handlers with its own contexts
	err = f.awaitAny(ctx, runs, timeout)
	gaveUp := ctx.Err() != nil && !f.x.Ended()
	if err != nil && !gaveUp && suspendable {
		f.suspend(runs)
	}
	if err != nil && !gaveUp && f.x.OnOwnGoroutine() {
		return false, f.abort(ctx, err) // without queuing for a slot
	}

	resumeErr := resume(ctx)
	switch {
	case f.x.Ended():
		return false, f.abort(ctx, nil)
	case ctx.Err() == nil && cmp.Or(err, resumeErr) != nil:
		return false, f.abort(ctx, cmp.Or(err, resumeErr))
	}
	return err == nil, nil
}

func mayFinishSoon(r *store.Run) bool {
	return r.Step.Kind == store.StepTask || r.Step.Kind == store.StepSleep && r.Spec.ExpireAfter <= int64(suspendAfter)
}

// suspend ends the attempt until one of the steps has finished.
func (f *StepTracker) suspend(runs []*store.Run) {
	ids := make([]store.RunID, len(runs))
	for i, r := range runs {
		ids[i] = r.ID
	}
	f.x.LeaveForAny(ids...)
}

// awaitAny waits for one of the steps to finish and updates its record.
func (f *StepTracker) awaitAny(ctx context.Context, runs []*store.Run, timeout time.Duration) error {
	await := func(ctx context.Context, i int) error {
		r, err := f.log.Await(ctx, runs[i].ID, timeout)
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

// giveUpLocked records that the handler stopped waiting for the steps in runs.
// waitErr is the error that ended the wait. If it is nil, nothing is recorded.
func (f *StepTracker) giveUpLocked(missed *returnedStepError, runs []*store.Run) {
	if missed != nil {
		missed.steps = append(missed.steps, f.abandonLocked(runs)...)
		f.outcomes.observe(*missed)
	}
}

// abandonLocked cancels the handler's interest in the given steps. It marks signal
// waits as abandoned, and returns the steps that execute tasks. If such a step
// fails later, it must not fail the workflow or be repeated when the workflow is retried.
func (f *StepTracker) abandonLocked(runs []*store.Run) (tasks []stepRef) {
	for _, r := range runs {
		if w := f.signals.byStep[r.ID]; w != nil {
			f.signals.abandon(w)
		} else if r.Step.Kind == store.StepTask {
			tasks = append(tasks, stepRef{r.ID, r.Step.Number})
		}
	}
	return tasks
}

// deliver marks a finished step as seen by the handler and returns the step's
// error, if any.
func (f *StepTracker) deliver(ctx context.Context, r *store.Run) (failed error) {
	if r.State == store.Succeeded && r.Step.Kind == store.StepTask {
		return nil
	}
	err := f.locked(ctx, func(op context.Context) (err error) {
		failed, err = f.observeLocked(op, r)
		return err
	})
	return cmp.Or(err, failed)
}

func (f *StepTracker) observeLocked(ctx context.Context, r *store.Run) (failed, err error) {
	delete(f.idleTimers, r.ID)
	if w := f.signals.byStep[r.ID]; w != nil {
		w.used = true
		if !f.outcomes.handled.Has(r.Step.Number) {
			f.outcomes.unsaved.add(r.Step.Number) // does not force a flush
		}
	}
	if r.State == store.Succeeded {
		return nil, nil
	}

	steps, err := f.failedWithLocked(ctx, r)
	if err != nil {
		return nil, err
	}
	failed = f.host.Failure(r)
	f.outcomes.observe(returnedStepError{err: failed, text: fmt.Sprintf("step %q: %v", r.Step.Name, errors.Unwrap(failed)), steps: steps})
	return failed, nil
}

// failedWithLocked returns the unsuccessful step r and, if r was skipped, the
// dependencies that caused the skip. A retry of the workflow must repeat either all
// of these steps or none.
func (f *StepTracker) failedWithLocked(ctx context.Context, r *store.Run) (steps []stepRef, err error) {
	var seen lazySet[store.RunID]
	for queue := []*store.Run{r}; len(queue) > 0; queue = queue[1:] {
		r := queue[0]
		steps = append(steps, stepRef{r.ID, r.Step.Number})
		if r.State != store.Skipped {
			continue
		}
		for _, id := range r.Step.Needs {
			if _, own := f.declared[id]; !own || seen[id] {
				continue
			}
			seen.add(id)
			need, err := f.log.Step(ctx, id)
			if err != nil {
				return nil, err
			}
			if need.State.Final() && need.State != store.Succeeded {
				queue = append(queue, need)
			}
		}
	}
	return steps, nil
}

// canceledByPeer reports whether another goroutine of the handler canceled ctx,
// as in an errgroup. A replay repeats such a cancellation, so it is not recorded.
func (f *StepTracker) canceledByPeer(ctx context.Context) bool {
	return errors.Is(ctx.Err(), context.Canceled) && !f.x.OnOwnGoroutine()
}
