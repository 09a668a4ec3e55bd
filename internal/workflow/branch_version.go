package workflow

import "context"

// mayHavePassedLocked is [stepHistory.mayHavePassed] for a caller that may be a branch.
func (t *StepTracker) mayHavePassedLocked() bool {
	if s := t.callerBranches(); s != nil {
		return s.progress.mayHavePassed(&t.history)
	}
	return t.history.mayHavePassed()
}

// storeVersionLocked stores the marker of a version. If the attempt is ending, a branch
// continues even without it, because it may have yet to declare an Undo step.
func (t *StepTracker) storeVersionLocked(ctx context.Context, name string, version []byte) error {
	s := t.callerBranches()
	if s == nil || !s.stopping() {
		t.addMarkerLocked(name, version)
		err := t.flushLocked(ctx)
		if s == nil || !t.checkInterruptedLocked(err) {
			return err
		}
	}

	ctx, cancel := FinalContext(ctx)
	defer cancel()
	t.discardLocked()
	if !t.batch.has(t.history.id(name)) {
		t.addMarkerLocked(name, version)
	}
	if err := t.flushLocked(ctx); err != nil {
		s.progress.freeze() // progress past a missing marker would stand for older code
		t.discardLocked()
	}
	return nil
}
