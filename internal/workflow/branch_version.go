package workflow

import (
	"context"
	"math"
)

// A turn that is taken while an attempt drains is partial: its branch exits at the next wait,
// and wakes no other. Later turns and their cleanup steps are therefore no evidence that the
// run has passed the code in between, which [StepTracker.Version] must treat as new.

// partialTurnKey follows a partial turn in the release log, until an attempt takes that
// turn in full. It is a storage format.
const partialTurnKey = math.MaxUint32

// A partialTurn describes the replay of a partial turn. It is zero in any other turn.
type partialTurn struct {
	replaying bool
	exceeded  bool // the code has passed the point at which the turn ended
}

// noteWait is called wherever a branch of a draining attempt would end.
func (p *partialTurn) noteWait() { p.exceeded = p.replaying }

// recordInlineLocked is [branchSet.recordLocked] for an inline step, whose turn may be partial.
func (s *branchSet) recordInlineLocked(w *branchWait) error {
	if err := s.recordLocked(w); err != nil {
		return err
	}
	s.tracker.order.withLog(func(l *releaseLog) {
		wasPartial := w.listed && l.due() == partialTurnKey
		switch {
		case wasPartial && s.stopped:
			l.add(partialTurnKey, l.next)
		case wasPartial:
			l.skip()
			s.partial.replaying = true
		case s.stopped && !w.listed:
			l.add(partialTurnKey, unlisted)
		}
	})
	return nil
}

// mayHavePassedLocked is [stepHistory.mayHavePassed] for a caller that may be a branch.
func (t *StepTracker) mayHavePassedLocked() bool {
	s := t.callerBranches()
	return t.history.mayHavePassed() && (s == nil || !s.partial.exceeded)
}

// storeVersionLocked stores the marker of a version. A partial turn does so even during a
// shutdown, because its replay would take a missing marker for older code.
func (t *StepTracker) storeVersionLocked(ctx context.Context, name string, version []byte) error {
	if t.draining && t.callerBranches() != nil {
		var cancel context.CancelFunc
		ctx, cancel = FinalContext(ctx)
		defer cancel()
		t.discardLocked()
	}
	t.addMarkerLocked(name, version)
	return t.flushLocked(ctx)
}
