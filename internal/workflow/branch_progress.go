package workflow

import (
	"context"
	"hash/crc32"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A branchProgress tracks how far the code of a run's branches has executed. The stored steps
// do not show that: an attempt can end in the middle of a turn, and still add steps afterward.
//
// The recorded order holds only the turns of a working attempt, and [store.BranchProgress] names
// the last step that they declared. A turn that begins while the attempt drains wakes no other
// branch, so a replay cannot repeat it. It is therefore provisional: the next attempt takes it
// again, and that attempt's inputs replace those of its cleanup steps.
//
// The tracker's lock guards it.
type branchProgress struct {
	order *releaseOrder // it is stored with each update of the order

	lastStep uint32
	caughtUp bool // this attempt has declared lastStep
	frozen   bool // this attempt's recorded turns are over

	failure       store.RunID // the latest failed inline step
	beforeFailure uint32      // lastStep when it was received

	turns       []*store.ProvisionalTurn
	current     *store.ProvisionalTurn // that is being taken or taken again, if any
	unlisted    bool                   // current follows all recorded turns
	unconfirmed lazySet[uint32]        // cleanup steps of turns that this attempt has not declared

	pending map[uint32]*store.Run // unfinished cleanup steps; nil until a turn differs
	held    lazySet[store.RunID]  // see [StepTracker.holdCleanupLocked]

	failed []store.UnreceivedFailure // see [branchSet.listFailedLocked]
}

// stepNameHash identifies a step in a [store.BranchProgress]. It is a storage format.
func stepNameHash(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) }

func (p *branchProgress) init(order *releaseOrder, stored *store.BranchProgress) {
	p.order = order
	if stored == nil {
		return
	}
	p.lastStep, p.failed = stored.LastStep, stored.Failed
	for _, turn := range stored.Provisional {
		p.turns = append(p.turns, &store.ProvisionalTurn{Outcome: turn.Outcome, Cleanup: slices.Clip(turn.Cleanup)})
		for _, step := range turn.Cleanup {
			p.unconfirmed.add(step)
		}
	}
}

// record returns the value to store.
func (p *branchProgress) record() *store.BranchProgress {
	r := &store.BranchProgress{LastStep: p.lastStep, Failed: p.failed}
	for _, turn := range p.turns {
		r.Provisional = append(r.Provisional, *turn)
	}
	return r
}

func (p *branchProgress) markChanged() { p.order.withLog((*releaseLog).markUnsaved) }

// mayHavePassed is [stepHistory.mayHavePassed] for the current branch.
func (p *branchProgress) mayHavePassed(h *stepHistory) bool {
	return p.expectsCleanup() || !p.unlisted && p.replaying(h)
}

// replaying reports whether the recorded turns may have gone further than this attempt.
func (p *branchProgress) replaying(h *stepHistory) bool {
	return h.hasTurnsAhead() || !p.caughtUp && h.mayHavePassed()
}

// expectsCleanup reports whether the current turn went further when it was provisional.
func (p *branchProgress) expectsCleanup() bool {
	return p.current != nil && slices.ContainsFunc(p.current.Cleanup, func(step uint32) bool { return p.unconfirmed[step] })
}

// noteStep is called before the history looks up a step of a branch.
func (p *branchProgress) noteStep(h *stepHistory, name string) {
	switch step := stepNameHash(name); {
	case step == p.lastStep:
		p.caughtUp = true
	case !p.frozen && !p.replaying(h):
		p.lastStep, p.caughtUp = step, true
		p.markChanged()
	}
}

// retract is [releaseLog.retract] for the steps that followed a dropped failure.
func (p *branchProgress) retract(dropped lazySet[store.RunID]) {
	if dropped[p.failure] {
		p.lastStep, p.failure, p.frozen = p.beforeFailure, store.RunID{}, true
		p.markChanged()
	}
}

// freeze keeps the code that follows, such as deferred calls, from counting as progress.
func (p *branchProgress) freeze() { p.frozen, p.current, p.unlisted = true, nil, false }

// beginTurn is called when the inline step of w returns its result.
func (p *branchProgress) beginTurn(w *branchWait) {
	p.current, p.unlisted = nil, p.frozen && !w.listed
	if at := slices.IndexFunc(p.turns, func(turn *store.ProvisionalTurn) bool { return turn.Outcome == w.key }); at >= 0 {
		p.current = p.turns[at]
	} else if p.frozen {
		p.current = &store.ProvisionalTurn{Outcome: w.key}
		p.turns = append(p.turns, p.current)
	}
}

// noteCleanup is called for each cleanup step that a branch adds while the attempt drains.
func (p *branchProgress) noteCleanup(name string) {
	if p.current != nil {
		p.current.Cleanup = append(p.current.Cleanup, stepNameHash(name))
		p.markChanged()
	}
}

// progressUpdateLocked returns the progress to store with an update of the order, or nil.
func (t *StepTracker) progressUpdateLocked() *store.BranchProgress {
	if t.progress != nil {
		return t.progress.record()
	}
	if stored := t.run.Waits().Branches; stored != nil { // code without branches is passing its last step
		return &store.BranchProgress{Provisional: stored.Provisional}
	}
	return nil
}

// endTurn is called when the current branch parks or returns. A provisional turn that has been
// taken again is no longer stored.
func (s *branchSet) endTurn() {
	t, p := s.tracker, &s.progress
	if p.current == nil || s.stopping() { // only branches assign it
		return
	}
	s.write(func(ctx context.Context) error {
		if err := t.checkCleanupLocked(ctx); err != nil {
			return err
		}
		at := slices.Index(p.turns, p.current)
		p.turns, p.current, p.held = slices.Delete(p.turns, at, at+1), nil, nil
		p.markChanged()
		return nil
	})
}

// freezeProgress is [branchProgress.freeze] with the tracker's lock.
func (s *branchSet) freezeProgress() {
	s.tracker.mu.Lock()
	defer s.tracker.mu.Unlock()
	s.progress.freeze()
}

// nextProvisional returns the wait of the first provisional turn that can be taken again, or nil.
func (s *branchSet) nextProvisional() *branchWait {
	for _, turn := range s.progress.turns { // only branches change the list
		if w := s.outcomes.first(turn.Outcome); w != nil && w.outcome != nil {
			return w
		}
	}
	return nil
}
