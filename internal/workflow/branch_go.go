package workflow

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A BranchFunc is the code of a branch.
type BranchFunc func(context.Context) (result any, err error)

// Go starts a branch, and returns when that first waits. Nothing is stored under its ID.
func (t *StepTracker) Go(ctx context.Context, name string, f BranchFunc) (store.RunID, error) {
	s, err := t.useBranches(ctx, "Go")
	if err != nil {
		return store.RunID{}, err
	}
	s.commitFailure()
	s.admitWait(ctx)
	id, err := t.reserveBranch(name)
	if err != nil {
		return id, t.Check(ctx, err)
	}

	b := &branch{name: fmt.Sprintf("branch %q", name), index: len(s.started) + 1, id: id, resume: make(chan struct{}), parked: make(chan struct{})}
	b.scope, b.cancel = s.wakeups.newScope(ctx)
	s.started, s.byID[id] = append(s.started, b), b
	s.live++

	go s.enterBranch(b, f) // CloseBranches waits for it
	s.run(b)
	s.watchCurrent()
	s.admit()
	return id, nil
}

// reserveBranch gives a branch the name under which a race records it as the winner.
func (t *StepTracker) reserveBranch(name string) (store.RunID, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	id, err := t.claimNameLocked(retryplan.InternalName("branch", name))
	if err == nil {
		t.branchIDs.add(id)
	}
	return id, err
}

// enterBranch makes a single call, whose site is the [branchRoot].
//
//go:noinline
func (s *branchSet) enterBranch(b *branch, f BranchFunc) { s.execute(b, f) }

func (s *branchSet) execute(b *branch, f BranchFunc) {
	if branchRoot.Load() == 0 {
		branchRoot.Store(stackRoot())
	}
	s.watchdog.identify(b)
	<-b.resume
	defer func() {
		if v := recover(); v != nil {
			s.fail(panicError(b.name, v))
		} else if !b.returned() && !s.stopping() {
			s.fail(fmt.Errorf("%s: %w", b.name, worker.ErrGoexit))
		}
		b.exited = true
		s.live--
		b.parked <- struct{}{}
	}()

	result, err := f(b.scope.ctx)
	if !s.stopping() {
		s.complete(b, result, err)
	}
}

// complete passes the results of b to the branches that wait for it.
func (s *branchSet) complete(b *branch, result any, err error) {
	// A branch that fails and then cancels its whole group has still failed.
	b.canceled = b.canceled || b.scope.isCanceled() && errors.Is(err, context.Canceled)
	if err != nil && !b.canceled && s.shouldRetry(err) {
		s.fail(fmt.Errorf("%s: %w", b.name, err))
		return
	}
	if err != nil && !b.canceled {
		s.setUnreceived(b, err)
	}
	s.commitFailure()
	s.endTurn()

	b.rank, b.after, b.declared = len(s.started)-s.live+1, s.outcomes.latest, s.tracker.countDeclared()
	b.result, b.err = result, err
	for _, w := range b.waiters {
		if w.race {
			s.outcomes.offer(w, b.id, b.after)
		} else {
			s.wakeups.wake(w)
		}
	}
	b.waiters = nil
}

func (t *StepTracker) countDeclared() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.declared)
}

// Join waits for the branch id and returns its results.
func (t *StepTracker) Join(ctx context.Context, id store.RunID) (any, error) {
	s, err := t.useBranches(ctx, "Go")
	if err != nil {
		return nil, fmt.Errorf("scheduler: wait for a branch: %w", err)
	}
	s.admitWait(ctx)

	b := s.byID[id]
	if !b.returned() && !s.isCanceled(ctx) {
		s.join(b, s.wakeups.scopeOf(ctx))
	}
	if !b.returned() {
		return nil, context.Cause(ctx)
	}
	if b.failedUnobserved() {
		s.setUnreceived(b, nil)
	}
	if !b.observed {
		b.observed, b.declared = true, t.countDeclared()
	}
	return b.result, b.err
}

func (s *branchSet) join(b *branch, scope *cancelScope) {
	w := s.newWait(scope)
	b.waiters = appendWait(b.waiters, w)
	s.park(w)
}

// CancelBranch cancels the context of the branch id.
func (t *StepTracker) CancelBranch(id store.RunID) error {
	s := t.callerBranches()
	if s == nil {
		return t.NoteMisuse(fmt.Errorf("scheduler: cancel a branch: %w", errNotOnBranch))
	}
	b := s.byID[id]
	b.cancel()
	s.wakeups.cancel(b.scope)
	return nil
}

// WaitUntil parks the calling branch until cond is true or ctx is canceled.
func (t *StepTracker) WaitUntil(ctx context.Context, cond func() bool) error {
	s, err := t.useBranches(ctx, "WaitUntil")
	if err != nil {
		return err
	}
	s.admitWait(ctx)

	holds := func() bool {
		ok, err := s.wakeups.evaluate(cond)
		s.fail(err)
		s.admit()
		return ok
	}
	for !holds() {
		if s.isCanceled(ctx) {
			return context.Cause(ctx)
		}
		w := s.newWait(s.wakeups.scopeOf(ctx))
		w.cond = cond
		s.wakeups.addCondition(w)
		s.park(w)
	}
	return nil
}

// panicError describes a panic that the caller has just recovered.
func panicError(where string, value any) error {
	return fmt.Errorf("%s: %w", where, &worker.PanicError{Value: value, Stack: stackdump.OfPanic()})
}
