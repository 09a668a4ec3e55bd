package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// This file ends an attempt that has branches. Unless the run is suspended, the inline
// steps in progress finish first. The branches of those that succeed continue to their
// next wait, so that they can declare an Undo step; see [branchProgress]. Then each branch
// exits at its wait.

const keyBranch = "branch"

// A continuation is the error with which a handler asks to continue as a new run.
type continuation interface {
	error
	ContinuesAsNew()
}

// IsContinuation reports whether err asks to continue the workflow as a new run.
func IsContinuation(err error) bool {
	_, ok := errors.AsType[continuation](err)
	return ok
}

func (s *branchSet) stopping() bool {
	x := s.tracker.attempt
	s.stopped = s.stopped || x.Left() || x.Ended()
	return s.stopped
}

// fail ends the attempt with err, unless that is nil. The caller continues to its next wait.
func (s *branchSet) fail(err error) {
	if err == nil || s.failure != nil {
		return
	}
	if _, misused := errors.AsType[branchMisuseError](err); misused {
		err = s.tracker.NoteMisuse(fmt.Errorf("scheduler: %w", err))
	}
	_, s.mismatched = errors.AsType[replayMismatchError](err)
	s.stopped, s.failure = true, err
}

// refuse fails the attempt and exits the caller, which could take an error for an outcome.
func (s *branchSet) refuse(err branchMisuseError) {
	s.abort(fmt.Errorf("%s: %w", s.current.name, err))
}

// abort is [StepTracker.abort] for a branch. It never returns.
func (s *branchSet) abort(err error) {
	s.stopped, s.wakeups.evaluating = true, false
	s.fail(err)
	s.exit()
}

// write calls do with the tracker's lock. An error fails the attempt, but unlike with
// [StepTracker.locked], the caller does not exit: it may have an inline step in progress.
func (s *branchSet) write(do func(logCtx context.Context) error) {
	t := s.tracker
	t.order.beginCall()
	defer t.order.endCall()
	resume := workerbridge.PauseHeartbeat(t.attempt)
	defer resume()
	t.mu.Lock()
	defer t.mu.Unlock()

	err := t.abortErr
	if err == nil {
		err = do(t.attempt.Context())
	}
	t.checkInterruptedLocked(err)
	s.fail(t.NoteMisuse(err))
}

// mustWrite is write for a caller that exits if the attempt is ending.
func (s *branchSet) mustWrite(do func(logCtx context.Context) error) {
	s.write(do)
	s.admit()
}

// exit ends the current branch of an attempt that is stopping.
func (s *branchSet) exit() {
	t := s.tracker
	s.freezeProgress()
	if s.current != s.handler {
		s.current.unwinding = true
		runtime.Goexit()
	}

	if p, ok := errors.AsType[*worker.PanicError](s.failure); ok && t.probe != nil {
		panic(p.Value) // a check reports it like one of the handler
	}

	s.drain() // before deferred calls cancel the contexts of inline steps
	defer s.watchCurrent()
	switch ctx := t.attempt.Context(); {
	case t.attempt.Left():
		runtime.Goexit()
	case s.mismatched:
		t.attempt.Leave(worker.Misfit(s.failure))
	case s.failure == nil:
		_ = t.Fail(ctx) // the attempt already has its outcome
		t.attempt.Leave(nil)
	default:
		s.blameBranches()
		err := t.Finish(ctx, s.failure, nil)
		if !IsNonRetryable(err) {
			err = t.host.AttemptError(err)
		}
		t.attempt.Leave(err)
	}
}

// drain finishes the inline steps of the branches other than the handler.
func (s *branchSet) drain() {
	s.stopped, s.handler.exited = true, true
	s.watchdog.enter(nil)
	for w := s.nextToDrain(); w != nil; w = s.nextToDrain() {
		s.run(w.branch)
	}
}

// nextToDrain is [branchSet.next] for an attempt that is stopping.
func (s *branchSet) nextToDrain() *branchWait {
	s.freezeProgress()
	s.declaredAtStop = cmp.Or(s.declaredAtStop, s.tracker.countDeclared())
	for !s.leavesNoTrace() {
		s.keepWork(false)
		if w := s.takeDrained(); w != nil {
			w.end()
			return w
		}

		s.tracker.mu.Lock()
		collected, err := s.collectLocked()
		s.tracker.mu.Unlock()
		s.fail(err)
		s.keepWork(true)

		s.draining = s.drainOrder()
		switch {
		case collected || len(s.draining) > 0:
		case s.calls.executing == 0:
			return nil
		case !s.sleep(context.WithoutCancel(s.tracker.attempt.Context()), suspendAfter):
			s.tracker.goroutines.dismiss()
		}
	}
	return nil
}

// errDismissed makes an inline step exit at its wait, as it does in a suspended handler.
var errDismissed = errors.New("the attempt is ending")

// isDismissible reports whether the caller is the inline step of a branch, and waits only for
// signals and timers. Those could delay the end of a failed attempt indefinitely.
func (t *StepTracker) isDismissible(runs []*store.Run) bool {
	isWork := func(r *store.Run) bool { return r.Step.Kind == store.StepTask }
	return t.branches.Load() != nil && !slices.ContainsFunc(runs, isWork) && calledFrom((*StepTracker).callBeside)
}

// takeDrained returns a wait from s.draining, or nil.
func (s *branchSet) takeDrained() *branchWait {
	if w := s.outcomes.due(); w != nil && !w.branch.exited && slices.Contains(s.draining, w) {
		w.listed = true
		return w
	}
	for len(s.draining) > 0 {
		w := s.draining[0]
		s.draining = s.draining[1:]
		switch {
		case w.over || w.branch.exited:
		case s.outcomes.lists(w.key): // an earlier attempt gave it its turn
			w.end()
		default:
			return w
		}
	}
	return nil
}

// leavesNoTrace reports whether the attempt ends with nothing to finish or store.
func (s *branchSet) leavesNoTrace() bool {
	return s.suspended || s.tracker.probe != nil || s.mismatched && s.calls.unrecorded == 0
}

// keepWork drops the buffered steps other than inline results and cleanup. If flush is
// true, it stores those.
func (s *branchSet) keepWork(flush bool) {
	t := s.tracker
	t.mu.Lock()
	defer t.mu.Unlock()
	s.clearUncommittedLocked()
	t.listUnreceivedLocked()
	t.draining = true
	if !flush {
		t.discardLocked()
		return
	}
	ctx, cancel := FinalContext(t.attempt.Context())
	defer cancel()
	t.storeKeptWorkLocked(ctx)
}

// JoinBranches must be called on the handler's goroutine when the handler has returned err,
// and returns the error to use instead. A handler succeeds only after its canceled branches
// have returned, and only if it has left no other branch unfinished and no failure unobserved.
// Like a wait, JoinBranches may exit the caller.
func (t *StepTracker) JoinBranches(ctx context.Context, err error) error {
	s := t.branches.Load()
	succeeded := err == nil || IsContinuation(err)
	if s == nil {
		if succeeded {
			return cmp.Or(t.unreadBranchError(), err)
		}
		return err
	}

	s.endTurn()
	if s.failure != nil || t.attempt.Left() {
		s.exit()
	}
	if !succeeded {
		s.cancelUnjoinedSteps()
		return err
	}
	s.joinCanceled()
	if dropped := cmp.Or(s.unobservedError(), s.unfinishedError(), t.unreadBranchError()); dropped != nil {
		return dropped
	}

	// A branch may have been cut short, or buffered steps dropped.
	if s.stopped {
		s.exit()
	}
	s.succeeded = true
	s.logIgnoredErrors(ctx)
	return err
}

func (s *branchSet) joinCanceled() {
	for again := true; again; {
		again = false
		for _, b := range s.started {
			if !b.returned() && b.scope.isCanceled() {
				s.admit()
				s.join(b, nil)
				again = true // it may have started or canceled others
			}
		}
	}
}

func (s *branchSet) unobservedError() error {
	at := slices.IndexFunc(s.started, (*branch).failedUnobserved)
	if at < 0 {
		return nil
	}
	b := s.started[at]
	if IsContinuation(b.err) {
		return s.misuse("%s called ContinueAsNew, but the handler did not return its error", b.name)
	}
	return fmt.Errorf("scheduler: %s failed, and nothing waited for it: %w", b.name, b.err)
}

func (s *branchSet) unfinishedError() error {
	if s.live == 0 {
		return nil
	}
	return s.misuse("the handler returned before %s; wait for each branch, or cancel it", summarize(s.liveNames()))
}

// deadlockError explains why no branch can ever continue.
func (s *branchSet) deadlockError() error {
	if err := s.unobservedError(); err != nil {
		return err
	}
	names := slices.Insert(s.liveNames(), 0, s.handler.name)
	return s.misuse("deadlock: no step or signal can end the waits of %s", summarize(names))
}

func (s *branchSet) misuse(format string, args ...any) error {
	return s.tracker.NoteMisuse(fmt.Errorf("scheduler: %s: %w", fmt.Sprintf(format, args...), store.ErrInvalid))
}

func (s *branchSet) liveNames() (names []string) {
	for _, b := range s.started {
		if !b.exited {
			names = append(names, b.name)
		}
	}
	return names
}

// logIgnoredErrors reports the canceled branches that failed for another reason.
func (s *branchSet) logIgnoredErrors(ctx context.Context) {
	for _, b := range s.started {
		if b.err != nil && !b.observed && !errors.Is(b.err, context.Canceled) && !errors.Is(b.err, context.Cause(b.scope.ctx)) { //nolint:contextcheck // only reads the branch's cause
			s.tracker.attempt.Logger().WarnContext(ctx, "ignoring the error of a canceled branch", keyBranch, b.name, keyError, b.err)
		}
	}
}

// CloseBranches must be called on the handler's goroutine before [StepTracker.Exit].
// It returns when the goroutines of the branches have exited.
func (t *StepTracker) CloseBranches() {
	s := t.branches.Load()
	if s == nil {
		return
	}
	if !s.succeeded {
		s.drain()
		s.blameBranches()
	}

	for _, b := range slices.Backward(s.started) {
		if !b.exited {
			b.killed = true
			s.run(b)
		}
	}
	if !s.succeeded && !s.leavesNoTrace() {
		s.keepWork(true) // deferred calls may have declared cleanup
	}

	t.mu.Lock()
	s.clearUncommittedLocked()
	t.listUnreceivedLocked()
	t.draining = false
	t.mu.Unlock()
	s.steps.close()
	s.wakeups.close()
	s.calls.goroutines.Wait()
	s.watchdog.stop()

	// Middleware may still wait for steps, but the next attempt need not do so at this point.
	t.order.withLog(func(l *releaseLog) { l.closed = true })
	t.branches.Store(nil)
}
