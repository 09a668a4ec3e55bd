package workflow

import (
	"context"
	"errors"
	"runtime"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// A branchSet runs the branches of one attempt as coroutines. The handler is the
// first branch. While it is parked, its goroutine chooses and resumes the others:
//
//  1. Waits that workflow code has ended: joins, conditions and cancellations. A
//     replay derives their order again; see [wakeupQueue].
//  2. Outcomes that the run has recorded, in that order; see [outcomeQueue].
//  3. New outcomes: those of provisional turns (see [branchProgress]), and then the
//     others by when they finished. They are added to the recorded order.
//
// Open runs depend on the first rule, so it is a storage format. When no branch
// can continue, the set stores their new steps in one write, starts their inline
// steps, and then blocks or suspends the run.
//
// Only the goroutine of the current branch uses a branchSet, so it has no lock.
type branchSet struct {
	tracker *StepTracker

	handler *branch
	current *branch
	started []*branch // by Go, in that order
	byID    map[store.RunID]*branch
	live    int // of started

	wakeups  wakeupQueue
	outcomes outcomeQueue
	steps    awaitedSteps
	calls    backgroundCalls
	watchdog *branchWatchdog

	owned map[store.RunID]ownedStep

	exclusive   *branchWait // no other wait returns before it
	uncommitted store.RunID // the failed inline step that the current branch has just received
	progressed  bool        // a new step has succeeded, which resets the run's failure count

	// The tracker's lock guards these, because the writes of inline steps store them too.
	progress   branchProgress
	unreceived unreceivedErrors

	stopped bool  // no wait returns any more, except for the inline steps in progress
	failure error // why, unless the handler has ended or its context is done

	suspended, mismatched, succeeded bool // how the attempt ends, if in one of these ways

	declaredAtStop int           // size of the tracker's declared
	draining       []*branchWait // inline steps that have yet to return
}

// A branch is one thread of a workflow's code.
type branch struct {
	name  string // for messages
	index int    // in starting order; 0 for the handler
	id    store.RunID

	goroutine string // its [spawn.Name], in tests; guarded by the watchdog

	resume, parked chan struct{}
	killed         bool // it exits when it is resumed
	exited         bool
	unwinding      bool // it has left a wait without returning from it

	scope    *cancelScope
	cancel   context.CancelFunc
	canceled bool // before its latest turn

	waiters   []*branchWait // joins and races
	awaitsAll []store.RunID // see [StepTracker.WaitAll]

	// Set when its function returns.
	rank   int        // among the branches that have, from 1
	after  *store.Run // the latest outcome that any branch had received
	result any
	err    error

	observed bool // a Wait has returned err
	declared int  // size of the tracker's declared, when it returned or was first observed
}

func (b *branch) returned() bool { return b.rank > 0 }

// failedUnobserved reports whether the workflow has yet to learn of b's failure.
func (b *branch) failedUnobserved() bool { return b.err != nil && !b.observed && !b.canceled }

// A branchWait is the reason why a branch is parked.
type branchWait struct {
	branch   *branch
	scope    *cancelScope // nil if it cannot be canceled
	over     bool
	canceled bool // its context ended it

	cond func() bool // of WaitUntil

	// The remaining fields describe a wait for an outcome.
	name     string
	key      uint32 // in the release log
	sequence int    // orders waits whose outcomes finished together
	steps    []*awaitedStep
	race     bool
	winner   store.RunID // of a race, if that is settled: no other contender ends the wait
	outcome  *store.Run  // nil until the wait can return; tells when it finished
	listed   bool        // it ended in its recorded turn
}

// useBranches returns the attempt's branches. The first call makes the handler one.
func (t *StepTracker) useBranches(ctx context.Context, feature string) (*branchSet, error) {
	if t.branches.Load() != nil {
		s := t.callerBranches()
		if s == nil {
			return nil, t.NoteMisuse(errNotOnBranch)
		}
		s.admit()
		return s, nil
	}

	if !calledFrom(CallHandler) {
		return nil, t.NoteMisuse(errNotOnBranch)
	}
	if !t.attempt.OnOwnGoroutine() {
		return nil, t.abort(ctx, t.NoteMisuse(errHandlerMoved))
	}
	if err := t.requireBranchLevel(ctx, feature); err != nil {
		return nil, err
	}

	s := &branchSet{tracker: t, handler: &branch{name: "the handler"}, byID: make(map[store.RunID]*branch)}
	s.current = s.handler
	s.owned = make(map[store.RunID]ownedStep)
	s.outcomes.init(&t.order)
	s.progress.init(&t.order, t.run.Waits().Branches)
	s.unreceived.byBranch = make(map[*branch]error)
	s.calls.init()
	s.steps.init(t, &s.calls, &s.outcomes)
	s.wakeups.init(t.attempt.Context().Done(), s.calls.notify)
	err := t.locked(ctx, func(logCtx context.Context) error {
		if t.scopes.current(ctx) != nil {
			return errNotOnBranch
		}
		return t.adoptBranchesLocked(logCtx, s)
	})
	if err != nil {
		return nil, err
	}
	s.watchdog = startBranchWatchdog(ctx, t)
	s.watchdog.identify(s.handler)
	s.watchdog.identify(s.watchdog.conditions)
	s.admit()
	return s, nil
}

// requireBranchLevel makes the run wait, without using its attempts, until an upgrade has
// reached every node. A check of older data replays the run as it will execute then.
func (t *StepTracker) requireBranchLevel(ctx context.Context, feature string) error {
	err := t.RequireLevel(ctx, format.Branches.Level(), feature)
	switch {
	case !errors.Is(err, store.ErrFormatLevel):
		return err
	case t.probe != nil:
		return nil
	}
	return t.AbortMismatch(err)
}

// adoptBranchesLocked passes the order of the attempt's waits to s.
func (t *StepTracker) adoptBranchesLocked(ctx context.Context, s *branchSet) error {
	if len(t.scopes.active) > 0 || len(t.goroutines.others().steps) > 0 || t.order.hasQueued() {
		return errGoroutinesWait
	}
	if len(t.batch.failedOn) > 0 { // the handler has moved past them
		if err := t.flushLocked(ctx); err != nil {
			return err
		}
	}
	if !t.goroutines.concurrent.Swap(true) {
		order, commit := t.orderUpdateLocked()
		if err := t.updateWaitsLocked(ctx, store.WaitUpdate{Concurrent: true, Order: order}); err != nil {
			return err
		}
		commit()
	}

	t.order.enabled.Store(false)
	t.history.turnsAhead = s.outcomes.replaying
	t.batch.dropped = make(lazySet[store.RunID])
	t.outcomes.causes, t.outcomes.unreceived = t.outcomes.savedCauses, t.outcomes.savedCauses
	t.progress = &s.progress
	t.branches.Store(s)
	return nil
}

// admit precedes each wait. If the attempt is ending, it exits the caller.
func (s *branchSet) admit() {
	if s.wakeups.evaluating {
		s.refuse(errCallInCondition)
	}
	if s.stopping() {
		s.exit()
	}
}

// admitWait is admit for a wait that ctx can end.
func (s *branchSet) admitWait(ctx context.Context) {
	s.admit()
	if s.tracker.attempt.Bounded(ctx) {
		s.refuse(errWaitDeadline)
	}
}

// isCanceled reports whether workflow code has canceled ctx. It exits the caller
// if the end of the attempt has.
func (s *branchSet) isCanceled(ctx context.Context) bool {
	canceled := errors.Is(ctx.Err(), context.Canceled)
	s.admit()
	return canceled
}

// newWait returns a wait of the current branch. Unless scope is nil, its cancellation
// ends the wait.
func (s *branchSet) newWait(scope *cancelScope) *branchWait {
	w := &branchWait{branch: s.current, scope: scope}
	if scope != nil {
		scope.waits.add(w)
	}
	return w
}

// park lets the other branches run until w is over. If the attempt ends first, it
// exits the caller.
func (s *branchSet) park(w *branchWait) {
	s.endTurn()
	s.commitFailure()
	if b := w.branch; b != s.handler {
		b.parked <- struct{}{}
		<-b.resume
		if b.killed {
			b.unwinding = true
			runtime.Goexit()
		}
		return
	}

	s.watchdog.enter(nil)
	defer s.watchCurrent() // if the handler exits here, its deferred calls may block
	for next := s.next(); next != w; next = s.next() {
		if next == nil {
			s.exit()
			return // not reached
		}
		s.run(next.branch)
	}
}

// run executes b until it parks or exits.
func (s *branchSet) run(b *branch) {
	caller := s.current
	s.current, b.canceled = b, b.scope.isCanceled()
	s.watchCurrent()

	b.resume <- struct{}{}
	<-b.parked

	s.current = caller
	s.watchdog.enter(nil)
}

// watchCurrent times the turn of the current branch, if that can hold up another.
func (s *branchSet) watchCurrent() {
	if s.live > 0 {
		s.watchdog.enter(s.current)
	}
}

// next ends a wait and returns it. It returns nil if the attempt must end.
func (s *branchSet) next() *branchWait {
	for !s.stopping() {
		if w := s.choose(); w != nil && !s.stopping() {
			w.end()
			return w
		}
	}
	return s.nextToDrain()
}

// choose returns the wait whose turn it is. Otherwise it makes some progress toward
// one, and returns nil.
func (s *branchSet) choose() *branchWait {
	if w := s.exclusive; w != nil {
		return s.holdFor(w)
	}
	w, err := s.nextWakeup()
	if w != nil || err != nil {
		s.fail(err)
		return w
	}
	if s.outcomes.replaying() {
		return s.chooseRecorded()
	}

	if w = s.nextProvisional(); w != nil {
		return w
	}

	if s.steps.mayHideOutcome() {
		s.write(s.steps.refreshLocked)
		return nil
	}
	if w = s.outcomes.earliest(); w == nil {
		s.advance()
	}
	return w
}

// nextWakeup is [wakeupQueue.next] under the watchdog, since a condition may block on a lock.
func (s *branchSet) nextWakeup() (*branchWait, error) {
	if len(s.wakeups.conditions) > 0 {
		s.watchdog.enter(s.watchdog.conditions)
		defer s.watchdog.enter(nil)
	}
	return s.wakeups.next()
}

// chooseRecorded is choose while the recorded order lasts.
func (s *branchSet) chooseRecorded() *branchWait {
	// A retry may be repeating the branch that won a race. The race then loses its
	// turn, which precedes the outcomes that the branch still needs.
	if w := s.outcomes.due(); w != nil && (w.outcome != nil || !w.race) {
		w.listed = true
		return s.holdFor(w)
	}
	if w := s.outcomes.takeUnlisted(); w != nil {
		return w
	}

	// No branch waits for the recorded outcome. That is normal after a manual retry,
	// which replaces outcomes, and harmless if there are no branches to order.
	switch retried := s.tracker.history.generation > 0; {
	case !retried && s.live > 0:
		s.fail(s.outcomes.mismatch(s.steps.unstored))
	case len(s.steps.unstored) > 0:
		s.write(s.steps.refreshLocked)
	case retried || s.outcomes.awaitsLater():
		s.write(func(context.Context) error { s.outcomes.skip(); return nil }) // not during a write of the order
	case s.outcomes.earliest() == nil:
		s.advance()
	default:
		return s.outcomes.earliest()
	}
	return nil
}

// holdFor is choose when only w may return.
func (s *branchSet) holdFor(w *branchWait) *branchWait {
	if w.outcome != nil {
		return w
	}
	s.advance()
	return nil
}

// recordLocked adds the outcome of w to the order, before workflow code sees it.
func (s *branchSet) recordLocked(w *branchWait) error {
	if r := w.outcome; r.State == store.Succeeded && !w.race && !isUnstored(r) {
		s.progressed = s.progressed || r.Step.Number > s.tracker.history.total && !r.Step.Marker
	}
	if recorded := s.outcomes.record(w); !recorded && s.live > 0 {
		return errTooManyWaits
	}
	return nil
}

func (w *branchWait) end() {
	w.over = true
	if w.scope != nil {
		delete(w.scope.waits, w)
	}
}
