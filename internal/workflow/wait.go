package workflow

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Wait waits for a step to finish and returns its record, with an error if the step
// did not succeed. If the wait is long or interrupted, Wait may end the attempt instead
// of returning. The handler is then replayed once the step finishes. Wait does not
// suspend the handler in this way if ctx has its own deadline.
func (t *StepTracker) Wait(ctx context.Context, id store.RunID) (*store.Run, error) {
	switch s, err := t.route(ctx); {
	case err != nil:
		return nil, err
	case s != nil:
		return s.wait(ctx, id)
	}

	runs, _, err := t.waitFirst(ctx, id, []store.RunID{id})
	if err == nil {
		err = t.awaitTurn(ctx, runs[0])
	}
	if err == nil {
		err = t.awaitRepeatedNeeds(ctx, runs[0].ID)
	}
	if err != nil {
		return nil, err
	}
	t.forceReplay(ctx, runs[0].ID)
	return runs[0], t.observe(ctx, runs[0])
}

// WaitAny waits for one of the steps in ids to finish and returns its index. It stores
// the winner in a step called name, so that a replay gets the same result.
func (t *StepTracker) WaitAny(ctx context.Context, name string, ids []store.RunID) (winner int, err error) {
	switch s, err := t.route(ctx); {
	case err != nil:
		return -1, err
	case s != nil:
		return s.waitAny(ctx, name, ids)
	}

	if slices.ContainsFunc(ids, t.IsBranch) {
		return -1, errNotOnBranch
	}
	if err := t.RequireLevel2(ctx, "WaitAny"); err != nil {
		return -1, err
	}
	var race stepLookupResult
	err = t.withLock(ctx, func(logCtx context.Context) (err error) {
		if race, err = t.reserveNameLocked(logCtx, name, sequential); race.record != nil {
			winner, err = t.replayWaitAnyLocked(logCtx, race.record, ids)
		} else if err == nil {
			winner, err = t.inheritedWinnerLocked(logCtx, name, race, ids)
		}
		return err
	})
	if err == nil && race.record != nil {
		if err = t.awaitTurn(ctx, race.record); err == nil {
			err = t.awaitRepeatedNeeds(ctx, ids[winner])
		}
	}
	if err != nil || race.record != nil {
		return winner, err
	}

	var runs []*store.Run
	if winner < 0 {
		runs, winner, err = t.waitFirst(ctx, race.id, ids)
	} else { // the winner is known, but is being repeated
		_, _, err = t.waitFirst(ctx, race.id, ids[winner:winner+1])
	}
	if err != nil {
		return -1, err
	}
	var outcome store.Run // the marker, which is due when the winner is
	err = t.withLock(ctx, func(logCtx context.Context) (err error) {
		if runs == nil {
			if runs, err = t.readStepsLocked(logCtx, ids); err != nil {
				return err
			}
		}
		won := runs[winner]
		outcome = *won
		outcome.ID, outcome.Step = race.id, new(*won.Step)
		outcome.Step.Marker = true
		if outcome.Step.More != nil {
			outcome.Step.More = &store.StepMore{FinishedAfter: won.Step.More.FinishedAfter}
		}
		if err := t.finishWaitAnyLocked(logCtx, runs, winner); err != nil {
			return err
		}
		result, _ := json.Marshal(t.declared[ids[winner]]) // a string always encodes
		t.addRaceMarkerLocked(name, result, won)
		return t.flushLocked(logCtx)
	})
	if err == nil {
		err = t.awaitTurn(ctx, &outcome)
	}
	if err == nil {
		t.forceReplay(ctx, race.id)
	}
	return winner, err
}

// recordedWinnerLocked returns the index in ids of the step that finished first when a
// WaitAny call originally ran. marker is the record in which that call saved its result.
func (t *StepTracker) recordedWinnerLocked(marker *store.Run, ids []store.RunID) (int, error) {
	var name string
	if !marker.Step.Marker || json.Unmarshal(marker.More.Result, &name) != nil {
		return -1, mismatchErrorf("step %q was recorded as another kind of step, but the current code uses its name for WaitAny", marker.Step.Name)
	}
	winner := slices.IndexFunc(ids, func(id store.RunID) bool { return t.declared[id] == name })
	if winner < 0 {
		return -1, mismatchErrorf("step %q finished first in WaitAny %q, but the current code no longer passes it to WaitAny", name, marker.Step.Name)
	}
	return winner, nil
}

func (t *StepTracker) replayWaitAnyLocked(ctx context.Context, marker *store.Run, ids []store.RunID) (int, error) {
	winner, err := t.recordedWinnerLocked(marker, ids)
	if err != nil {
		return -1, err
	}
	if err := t.activateWaitsLocked(ctx, ids); err != nil {
		return -1, err
	}
	runs, err := t.readStepsLocked(ctx, ids)
	if err != nil {
		return -1, err
	}
	return winner, t.finishWaitAnyLocked(ctx, runs, winner)
}

func (t *StepTracker) finishWaitAnyLocked(ctx context.Context, runs []*store.Run, winner int) (err error) {
	if r := runs[winner]; r.State.Final() { // otherwise a retry is repeating it
		_, err = t.observeLocked(ctx, r)
	}
	t.outcomes.markHandled(t.abandonLocked(slices.Delete(runs, winner, winner+1))...)
	return err
}

// waitFirst blocks until one of the steps in ids has finished. It returns the
// records of all those steps and the index of the first to finish.
//
// If ctx is done sooner, the error is stored so that a replay of the handler gets the
// same error. The subject parameter names the step to store the error under: the
// awaited step itself, or the step that represents a WaitAny call.
func (t *StepTracker) waitFirst(ctx context.Context, subject store.RunID, ids []store.RunID) (runs []*store.Run, first int, err error) {
	t.warnOfDeadline(ctx)
	var waitErr *returnedStepError
	err = t.withLock(ctx, func(logCtx context.Context) (err error) {
		if err := t.markConcurrentLocked(logCtx); err != nil {
			return err
		}
		if err := t.activateWaitsLocked(logCtx, ids); err != nil {
			return err
		}
		if runs, err = t.readStepsLocked(logCtx, ids); err != nil {
			return err
		}
		if t.mayHaveMarkers() && ctx.Done() != t.attempt.Context().Done() {
			if waitErr, err = t.replayFailedWaitLocked(logCtx, t.scopes.current(ctx), t.declared[subject]); waitErr != nil || err != nil {
				t.observeFailedWaitLocked(waitErr, runs)
				return err
			}
		}
		first, err = t.firstFinishedLocked(logCtx, ids, runs)
		return err
	})

	for err == nil && waitErr == nil && first < 0 {
		var finished bool
		if finished, err = t.block(ctx, runs); err != nil {
			break
		}
		if !finished && t.canceledBySibling(ctx) {
			return nil, -1, context.Cause(ctx)
		}
		err = t.withLock(ctx, func(logCtx context.Context) (err error) {
			if finished {
				first, err = t.firstFinishedLocked(logCtx, ids, runs)
				return err
			}
			waitErr, err = t.recordFailedWaitLocked(logCtx, t.scopes.current(ctx), t.declared[subject], &failedWaitError{context.Cause(ctx)})
			t.observeFailedWaitLocked(waitErr, runs)
			return err
		})
	}
	if waitErr != nil {
		return runs, first, cmp.Or(t.awaitTurn(ctx, waitErr.marker), waitErr.err)
	}
	return runs, first, err
}

// readStepsLocked flushes any buffered steps and returns the current record for each ID.
func (t *StepTracker) readStepsLocked(ctx context.Context, ids []store.RunID) ([]*store.Run, error) {
	if t.hasBufferedLocked() {
		if err := t.flushLocked(ctx); err != nil {
			return nil, err
		}
	}
	return t.readStoredLocked(ctx, ids)
}

// readStoredLocked is readStepsLocked for steps that are not buffered.
func (t *StepTracker) readStoredLocked(ctx context.Context, ids []store.RunID) ([]*store.Run, error) {
	runs := make([]*store.Run, len(ids))
	for i, id := range ids {
		r, err := t.log.Step(ctx, t.signals.current(id))
		if err != nil {
			return nil, err
		}
		if r.Step.When != store.StepNow && !r.State.Final() {
			return nil, cleanupWaitError(r.Step.Name)
		}
		runs[i] = r
	}
	return runs, nil
}

func cleanupWaitError(step string) error {
	return fmt.Errorf("cannot wait for cleanup step %q, which runs at the end of the workflow: %w", step, store.ErrInvalid)
}

// firstFinishedLocked returns the index of the step that finished first, or -1 if none
// has. runs[i] is the record of step ids[i], and may be refreshed in place. Before
// returning -1, it stores any buffered steps, so they can run while the caller waits.
func (t *StepTracker) firstFinishedLocked(ctx context.Context, ids []store.RunID, runs []*store.Run) (int, error) {
	// The records are not a snapshot. Reading them again after one has finished
	// reveals every step that finished before it.
	for confirmed := len(runs) == 1; ; {
		first := earliest(runs)
		if first < 0 {
			t.deferred.blocked = true
			t.publishBeforeBlockingLocked()
			t.withdrawLeftBehindLocked()
			return -1, t.flushLocked(ctx)
		}
		if confirmed {
			if replaced, err := t.replaceIfUnusableLocked(ctx, runs[first]); !replaced || err != nil {
				return first, err
			}
		}

		latest, err := t.readStepsLocked(ctx, ids)
		if err != nil {
			return -1, err
		}
		copy(runs, latest)
		confirmed = true
	}
}

// earliest returns the position in runs of the step that finished first, or -1 if none
// has. Ties go by position.
func earliest(runs []*store.Run) int {
	first := -1
	for i, r := range runs {
		if r.State.Final() && (first < 0 || cmp.Or(compareArrivals(r, runs[first]), compareFinished(r, runs[first])) < 0) {
			first = i
		}
	}
	return first
}

// compareArrivals orders two finished steps by when their outcomes became available, since
// a buffered signal completes a wait only once that is declared. It returns 0 unless one
// of them received a signal without waiting for other steps.
func compareArrivals(a, b *store.Run) int {
	arrival := func(r *store.Run) (index uint64, wall int64, signal bool) {
		if answer := r.Answer(); answer != nil && len(r.Step.Needs) == 0 {
			return answer.Index, answer.At, true
		}
		return r.Index, r.Finished, false
	}
	indexA, wallA, signalA := arrival(a)
	indexB, wallB, signalB := arrival(b)
	switch {
	case !signalA && !signalB:
		return 0
	case indexA == 0 || indexB == 0: // sent below the level of format.SignalIndex
		return cmp.Compare(wallA, wallB)
	}
	return cmp.Compare(indexA, indexB)
}

// compareFinished orders two finished steps in Raft log order. Ties go by signal arrival
// or finish time, and then by deadline if both reached one, as after an outage.
func compareFinished(a, b *store.Run) int {
	return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(finishTime(a), finishTime(b)), compareDeadlines(a, b))
}

// finishTime returns when a step finished, or when its signal was sent.
func finishTime(r *store.Run) int64 {
	if answer := r.Answer(); answer != nil {
		return answer.At
	}
	return r.Finished
}

// compareDeadlines orders two finished steps by the deadlines that ended them. It returns
// 0 unless a deadline ended both.
func compareDeadlines(a, b *store.Run) int {
	deadline := func(r *store.Run) int64 {
		switch {
		case r.More == nil:
		case r.More.TimedOut:
			return r.More.EndBy
		case r.State == store.Expired, r.State == store.Succeeded && r.Step.Kind == store.StepSleep:
			return r.More.ExpireAt
		}
		return 0
	}
	if x, y := deadline(a), deadline(b); x != 0 && y != 0 {
		return cmp.Compare(x, y)
	}
	return 0
}

// observeFailedWaitLocked records in t.outcomes that a wait ended early with waitErr,
// unless waitErr is nil. runs holds the records of the steps that were awaited.
func (t *StepTracker) observeFailedWaitLocked(waitErr *returnedStepError, runs []*store.Run) {
	if waitErr != nil {
		waitErr.steps = append(waitErr.steps, t.abandonLocked(runs)...)
		t.outcomes.observe(*waitErr)
	}
}

// abandonLocked records that the handler no longer waits for the given steps. It
// returns the task steps among them, so that the caller can mark them as ignored. An
// ignored step cannot fail the workflow, and retrying the workflow does not rerun it.
func (t *StepTracker) abandonLocked(runs []*store.Run) (tasks []stepRef) {
	for _, r := range runs {
		if t.signals.abandon(r.ID); r.Step.Kind == store.StepTask {
			tasks = append(tasks, stepRef{r.ID, r.Step.Number})
		}
	}
	return tasks
}

// observe marks a finished step as seen by the handler and returns the step's
// error, if any.
func (t *StepTracker) observe(ctx context.Context, r *store.Run) (stepErr error) {
	if r.State == store.Succeeded && r.Step.Kind == store.StepTask {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.notePassedLocked(r.Step.Number)
		return nil
	}
	err := t.withLock(ctx, func(logCtx context.Context) (err error) {
		stepErr, err = t.observeLocked(logCtx, r)
		return err
	})
	return cmp.Or(err, stepErr)
}

func (t *StepTracker) observeLocked(ctx context.Context, r *store.Run) (stepErr, err error) {
	delete(t.idleTimers, r.ID)
	t.notePassedLocked(r.Step.Number)
	if t.signals.use(r.ID) && !t.outcomes.handled.Has(r.Step.Number) {
		t.outcomes.unsaved.add(r.Step.Number) // does not force a flush
	}
	if r.State == store.Succeeded {
		return nil, nil
	}

	steps, err := t.collectFailedStepsLocked(ctx, r)
	if err != nil {
		return nil, err
	}
	if stepErr, err = t.host.Failure(ctx, r); err != nil {
		return nil, err
	}
	t.outcomes.observe(returnedStepError{err: stepErr, text: fmt.Sprintf("step %q: %v", r.Step.Name, errors.Unwrap(stepErr)), steps: steps})
	return stepErr, nil
}

// collectFailedStepsLocked returns the steps that a workflow retry must treat as a
// unit, repeating all or none. They are the unsuccessful step r and, if r was skipped,
// the dependencies that caused the skip.
func (t *StepTracker) collectFailedStepsLocked(ctx context.Context, r *store.Run) (steps []stepRef, err error) {
	var seen lazySet[store.RunID]
	for queue := []*store.Run{r}; len(queue) > 0; queue = queue[1:] {
		r := queue[0]
		steps = append(steps, stepRef{r.ID, r.Step.Number})
		if r.State != store.Skipped {
			continue
		}
		for _, id := range r.Step.Needs {
			if _, own := t.declared[id]; !own || seen[id] {
				continue
			}
			seen.add(id)
			need, err := t.log.Step(ctx, id)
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

// canceledBySibling reports whether another goroutine of the handler canceled ctx, as
// in an errgroup. A wait's error is normally stored, so that rerunning the handler gives
// the same error. That is unnecessary here, since the handler will cancel ctx again.
func (t *StepTracker) canceledBySibling(ctx context.Context) bool {
	return errors.Is(ctx.Err(), context.Canceled) && !t.attempt.OnOwnGoroutine()
}
