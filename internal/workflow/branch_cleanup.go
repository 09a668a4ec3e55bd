package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// This file compares the cleanup steps of a provisional turn with those that the turn declares
// when it is taken again; see [branchProgress]. If one is missing, the run stops. Keeping
// that step could undo work twice, and canceling it could leave work that is never undone.

// confirmCleanupLocked gives the recorded step r the input of n, if r is provisional.
func (t *StepTracker) confirmCleanupLocked(ctx context.Context, r *store.Run, n *store.NewStep) (*store.Run, error) {
	p, step := t.progress, stepNameHash(n.Step.Name)
	if !p.unconfirmed[step] {
		if r == nil {
			t.holdCleanupLocked(ctx, n.Step.Name)
		}
		return r, nil
	}
	if r != nil && (r.Step.When != n.Step.When || !sameRuns(r.Step.Needs, n.Step.Needs)) {
		return r, nil // the end of the turn reports it
	}
	delete(p.unconfirmed, step)
	if p.current != nil && !p.expectsCleanup() {
		p.held = nil
	}
	if r == nil || r.State.Final() || slices.Equal(r.Input, n.Run.Input) || p.frozen {
		return r, nil
	}

	confirmed := *r
	confirmed.Input = n.Run.Input
	return &confirmed, t.updateWaitsLocked(ctx, store.WaitUpdate{Cleanup: &store.CleanupInput{Step: r.ID, Input: n.Run.Input}})
}

func sameRuns(a, b []store.RunID) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id store.RunID) bool { return !slices.Contains(b, id) })
}

// holdCleanupLocked marks a new cleanup step that may be a provisional one under another
// name. It is discarded if the attempt ends before the turn has declared that one too.
func (t *StepTracker) holdCleanupLocked(ctx context.Context, name string) {
	if t.checkCleanupLocked(ctx) != nil { // the end of the turn reports it
		t.progress.held.add(t.history.id(name))
	}
}

// holdsCleanupLocked reports whether [StepTracker.holdCleanupLocked] has marked any step.
func (t *StepTracker) holdsCleanupLocked() bool {
	return t.progress != nil && len(t.progress.held) > 0
}

// dropHeldCleanupLocked makes the next discard of the buffer include the held steps.
func (t *StepTracker) dropHeldCleanupLocked() {
	if !t.holdsCleanupLocked() {
		return
	}
	for _, n := range t.batch.steps[t.batch.sent:] {
		if t.progress.held[n.Run.ID] {
			t.batch.dropped.add(n.Run.ID)
		}
	}
	t.progress.held = nil
}

// checkCleanupLocked returns a mismatch if a provisional cleanup step of the current turn
// can still execute, and this attempt has not declared it.
func (t *StepTracker) checkCleanupLocked(ctx context.Context) (err error) {
	p := t.progress
	if !p.expectsCleanup() {
		return nil
	}
	if p.pending == nil {
		if p.pending, err = t.readPendingCleanupLocked(ctx); err != nil {
			return err
		}
	}

	for _, step := range p.current.Cleanup {
		if r := p.pending[step]; r != nil && p.unconfirmed[step] {
			return mismatchErrorf("a branch declared cleanup step %q while an attempt was ending, but now omits it or gives it another name or other dependencies; "+
				"to continue without that step, cancel its run %v", r.Step.Name, r.ID)
		}
	}
	return nil
}

// readPendingCleanupLocked returns the run's unfinished cleanup steps by [stepNameHash].
func (t *StepTracker) readPendingCleanupLocked(ctx context.Context) (map[uint32]*store.Run, error) {
	steps, err := t.log.PendingCleanup(ctx)
	if err != nil {
		return nil, err
	}
	pending := make(map[uint32]*store.Run, len(steps))
	for _, r := range steps {
		pending[stepNameHash(r.Step.Name)] = r
	}
	return pending, nil
}
