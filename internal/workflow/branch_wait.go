package workflow

import (
	"cmp"
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// wait is [StepTracker.Wait] for a branch.
func (s *branchSet) wait(ctx context.Context, id store.RunID) (*store.Run, error) {
	s.admitWait(ctx)
	if s.steps.received[id] { // as by a race, which may have consumed a signal
		ctx = context.WithoutCancel(ctx)
	}

	t, ids := s.tracker, []store.RunID{id}
	var w *branchWait
	for replaced := true; replaced; {
		w = s.newWait(s.wakeups.scopeOf(ctx))
		if err := s.awaitSteps(ctx, w, ids); err != nil {
			return nil, err
		}
		s.mustWrite(func(logCtx context.Context) (err error) {
			if replaced, err = t.replaceIfUnusableLocked(logCtx, w.outcome); replaced || err != nil {
				return err
			}
			return s.recordLocked(w)
		})
	}

	r := w.outcome
	s.steps.received.add(id)
	delete(s.owned, id)
	s.awaitRepeatedNeeds(ctx, r.ID)
	s.forceReplay(ctx, r.ID)
	return r, t.observe(ctx, r)
}

// awaitSteps parks the current branch until w has its turn, for which one of the steps in ids
// can provide the outcome. If ctx is canceled first, it abandons them and returns the cause.
func (s *branchSet) awaitSteps(ctx context.Context, w *branchWait, ids []store.RunID) (err error) {
	t := s.tracker
	w.canceled = s.isCanceled(ctx)
	if w.canceled {
		w.end()
		err = t.locked(ctx, func(logCtx context.Context) error {
			if err := s.cancelStepsLocked(logCtx, w.branch, ids); err != nil {
				return err
			}
			return s.abandonLocked(logCtx, ids)
		})
		return cmp.Or(err, context.Cause(ctx))
	}

	err = t.locked(ctx, func(logCtx context.Context) error {
		if !w.race {
			w.name = t.declared[ids[0]]
		}
		if err := t.activateWaitsLocked(logCtx, ids); err != nil {
			return err
		}
		w.winner = t.signals.current(w.winner)
		return s.steps.addLocked(logCtx, w, ids)
	})
	if err == nil {
		s.park(w)
	}
	if w.canceled {
		s.abandonCanceled()
		return context.Cause(ctx)
	}
	s.steps.release(w)
	return err
}

// abandonCanceled gives up the steps of all canceled waits. A new signal wait needs that
// even before their branches continue, or it would skip a signal that one of them holds.
func (s *branchSet) abandonCanceled() {
	waits := s.wakeups.takeCanceled()
	s.admit()
	if !slices.ContainsFunc(waits, func(w *branchWait) bool { return len(w.steps) > 0 }) {
		return
	}
	s.mustWrite(func(ctx context.Context) error {
		ids, err := s.releaseCanceledLocked(ctx, waits)
		if err != nil {
			return err
		}
		return s.abandonLocked(ctx, ids)
	})
}

// releaseCanceledLocked releases the steps of canceled waits, buffers the cancellation of those
// that their branches own, and returns them all.
func (s *branchSet) releaseCanceledLocked(ctx context.Context, waits []*branchWait) ([]store.RunID, error) {
	byWait := make([][]store.RunID, len(waits))
	for i, w := range waits {
		for _, step := range w.steps {
			byWait[i] = append(byWait[i], step.id)
		}
		s.steps.release(w)
	}
	for i, w := range waits {
		if err := s.cancelStepsLocked(ctx, w.branch, byWait[i]); err != nil {
			return nil, err
		}
	}
	return slices.Concat(byWait...), nil
}

// abandonLocked does not write merely to cancel steps. The handler may be about to return an
// error that its next attempt, which would need those steps, does not repeat.
func (s *branchSet) abandonLocked(ctx context.Context, ids []store.RunID) error {
	t := s.tracker
	if t.hasBufferedStepsLocked() {
		if err := t.flushLocked(ctx); err != nil {
			return err
		}
	}
	runs, err := t.readStoredLocked(ctx, ids)
	s.steps.abandonLocked(runs)
	return err
}

// awaitRepeatedNeeds is [StepTracker.awaitRepeatedNeeds] for a branch. The first execution
// did not wait here, so no other branch continues meanwhile.
func (s *branchSet) awaitRepeatedNeeds(ctx context.Context, id store.RunID) {
	t := s.tracker
	t.mu.Lock()
	needs := t.history.repeatedNeeds[id]
	t.mu.Unlock()

	for _, need := range needs {
		w := s.newWait(nil)
		s.exclusive = w
		err := s.awaitSteps(context.WithoutCancel(ctx), w, []store.RunID{need})
		s.exclusive = nil
		if err == nil && w.outcome.State != store.Succeeded {
			stepErr, decodeErr := t.host.Failure(ctx, w.outcome)
			err = cmp.Or(decodeErr, worker.Permanent(stepErr))
		}
		s.fail(err)
		s.admit()
	}
}

// forceReplay is [StepTracker.forceReplay] for a branch.
func (s *branchSet) forceReplay(ctx context.Context, id store.RunID) {
	t := s.tracker
	if t.replay == nil || s.stopping() || s.calls.unrecorded > 0 || t.attempt.Bounded(ctx) || t.replay.run.wasForced(id) {
		return
	}
	var restart bool
	s.write(func(logCtx context.Context) error {
		err := t.flushLocked(logCtx)
		restart = err == nil && t.replay.run.claimRestart(id, t.declared)
		return err
	})
	if restart {
		s.suspend(t.replayAtOnce())
	}
}
