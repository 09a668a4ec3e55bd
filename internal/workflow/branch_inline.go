package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// An inlineCall is an inline step of a branch. Its function runs on a goroutine of its
// own while the other branches continue.
//
// A result is stored as soon as possible. An error is buffered only in the branch's
// turn, and is uncommitted until that turn ends: if the branch fails instead of moving
// on, no other branch has seen the error, and the next attempt can call the function again.
type inlineCall struct {
	wait  *branchWait
	step  store.NewStep
	scope *inlineStepScope
	call  func() error // sets value and err; its own error ends the attempt

	value     []byte
	err       error
	succeeded bool
}

// inline is [StepTracker.Inline] for a branch.
func (s *branchSet) inline(ctx context.Context, name string, fn InlineStepFunc) (InlineStepResult, error) {
	t, canceled := s.tracker, s.isCanceled(ctx)
	c := &inlineCall{step: store.NewStep{Step: store.Step{Name: name, Kind: store.StepValue}}}
	var record *store.Run
	err := t.locked(ctx, func(logCtx context.Context) error {
		found, err := t.reserveNameLocked(logCtx, name, sequential)
		if err != nil {
			return err
		}
		if record, err = t.valueRecordLocked(logCtx, name, found, store.Failed); err != nil || canceled && record == nil {
			return err
		}
		c.step.Run.ID = found.id
		t.outcomes.markProgress()
		t.outcomes.listReceived(&c.step.Step)
		if record == nil {
			t.noteStepLocked(logCtx, found, &c.step.Step, "", nil)
		}
		t.noteInlineLocked(record)
		return nil
	})
	if err == nil && canceled && record == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		return InlineStepResult{}, err
	}

	c.wait = s.newWait(nil)
	c.wait.name = name
	s.outcomes.add(c.wait, s.outcomes.baseKey(c.step.Run.ID))
	if record != nil {
		c.succeeded = record.State == store.Succeeded
		s.outcomes.finish(c.wait, record)
	} else {
		c.call = func() error { return t.callBeside(ctx, c, fn) }
		s.calls.queued = append(s.calls.queued, c)
	}

	s.calls.inline.add(c)
	s.park(c.wait)
	delete(s.calls.inline, c)
	return s.receiveInline(ctx, c, record)
}

// startInlineLocked starts the function of c. The order that led to it must be stored.
func (s *branchSet) startInlineLocked(ctx context.Context, c *inlineCall) {
	t := s.tracker
	c.scope = t.scopes.enterWithin(nil, c.step.Step.Name)
	t.executing++
	s.calls.executing++
	s.calls.unrecorded++
	timeskip.From(ctx).NoteChange() // the goroutine does not hold the clock yet

	s.calls.goroutines.Go(func() {
		fatal := worker.ErrGoexit
		defer func() {
			if v := recover(); v != nil {
				fatal = panicError(c.wait.branch.name, v)
			}
			t.leaveScope(c.scope)
			s.calls.post(func() error { return s.collectInlineLocked(c, fatal) })
		}()
		fatal = c.call()
	})
}

// callBeside calls the function of c, and encodes its result. It must not be inlined,
// because the stack is searched for it.
//
//go:noinline
func (t *StepTracker) callBeside(ctx context.Context, c *inlineCall, fn InlineStepFunc) (err error) {
	c.value, c.err = t.callInline(ctx, c.step.Step.Name, c.scope, func(ctx context.Context) ([]byte, error) {
		defer timeskip.From(ctx).NoteChange() // the clock must wait for the branch's turn
		return fn(ctx)
	})
	if c.err == nil {
		c.err, err = t.encodeInline(ctx, &c.step, c.value)
		c.value = nil
	}
	return err
}

// leaveScope is called when the function of a branch's inline step has ended.
func (t *StepTracker) leaveScope(scope *inlineStepScope) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.scopes.exit(scope)
	t.executing--
	if t.executing == 0 {
		t.cancelAbandoned()
	}
}

// collectInlineLocked buffers the result of c, or queues its error.
func (s *branchSet) collectInlineLocked(c *inlineCall, fatal error) error {
	t := s.tracker
	s.calls.executing--
	switch {
	case fatal != nil:
		return fmt.Errorf("scheduler: step %q: %w", c.step.Step.Name, fatal)
	case c.err == nil:
		c.succeeded = true
		t.addInlineLocked(c.scope, c.step)
		s.calls.buffered = append(s.calls.buffered, c)
	case t.attempt.Ended() || errors.Is(c.err, worker.ErrLeaseLost): // a shutdown is not the step's failure
		return c.err
	default:
		s.outcomes.finish(c.wait, newOutcome(c.step.Run.ID))
	}
	return nil
}

// storeResultsLocked stores the collected results in one write, and queues their waits.
func (s *branchSet) storeResultsLocked(ctx context.Context) error {
	if len(s.calls.buffered) == 0 {
		return nil
	}
	if err := s.tracker.flushLocked(ctx); err != nil {
		return err
	}
	for _, c := range s.calls.buffered {
		r, err := s.tracker.log.Step(ctx, c.step.Run.ID)
		if err != nil {
			return err
		}
		s.calls.unrecorded--
		s.outcomes.finish(c.wait, r)
	}
	s.calls.buffered, s.steps.stale = nil, true
	return nil
}

// receiveInline returns the outcome of c in its turn. record is nil unless it is replayed.
func (s *branchSet) receiveInline(ctx context.Context, c *inlineCall, record *store.Run) (out InlineStepResult, err error) {
	t, w := s.tracker, c.wait
	if record == nil && !c.succeeded {
		return s.receiveFailure(ctx, c)
	}

	t.mu.Lock()
	s.progress.beginTurn(w)
	if !s.progress.unlisted {
		s.fail(s.recordLocked(w))
	}
	if record == nil && !isUnstored(w.outcome) {
		t.notePassedLocked(w.outcome.Step.Number)
	}
	t.mu.Unlock()

	if record == nil {
		s.forceReplay(ctx, c.step.Run.ID)
		return out, nil
	}
	err = t.locked(ctx, func(logCtx context.Context) (err error) {
		t.history.advance(record.Step, sequential)
		out, err = t.replayInlineLocked(logCtx, nil, record)
		return err
	})
	return out, err
}

func (s *branchSet) receiveFailure(ctx context.Context, c *inlineCall) (InlineStepResult, error) {
	t := s.tracker
	s.calls.unrecorded--
	s.mustWrite(func(context.Context) error {
		s.uncommitted, t.holdsInlineCalls = c.step.Run.ID, true
		s.progress.failure, s.progress.beforeFailure = c.step.Run.ID, s.progress.lastStep
		return s.recordLocked(c.wait)
	})
	return t.failInline(ctx, c.scope, c.step, c.value, c.err)
}

// holdFailureLocked keeps the failed step n out of the buffer if it ran inside the inline step
// of a branch, until the enclosing step moves on or has its outcome buffered. Any write for
// another branch would otherwise store the failure, and no attempt could repeat the step.
func (t *StepTracker) holdFailureLocked(scope *inlineStepScope, n store.NewStep) (held bool) {
	outer := scope.parent
	if outer == nil || outer.exited || t.branches.Load() == nil {
		return false
	}
	outer.held, scope.held = append(append(outer.held, scope.held...), n), nil
	t.heldFailures++
	t.batch.dropped.add(n.Run.ID) // unless it is released
	return true
}

// releaseFailuresLocked buffers the failures that scope holds. scope may be nil.
func (t *StepTracker) releaseFailuresLocked(scope *inlineStepScope) {
	if scope == nil {
		return
	}
	for i := range scope.held {
		delete(t.batch.dropped, scope.held[i].Run.ID)
		t.addLocked(scope.held[i], t.host.ValueSpec())
	}
	t.heldFailures -= len(scope.held)
	scope.held = nil
}

// awaitVerdictLocked delays a call from an inline step while a branch has an uncommitted
// failure, which the call's write would store.
func (t *StepTracker) awaitVerdictLocked(ctx context.Context) {
	for t.holdsInlineCalls && t.scopes.current(ctx) != nil {
		t.inlineReturned.Wait()
	}
}

func (s *branchSet) clearUncommittedLocked() {
	s.uncommitted, s.tracker.holdsInlineCalls = store.RunID{}, false
	s.tracker.inlineReturned.Broadcast()
}

// commitFailure stores the uncommitted failure, if any, before another branch runs.
func (s *branchSet) commitFailure() {
	id := s.uncommitted
	if id.IsZero() || s.stopping() {
		return
	}
	s.write(func(ctx context.Context) error {
		s.clearUncommittedLocked()
		runs, err := s.tracker.readStepsLocked(ctx, []store.RunID{id})
		if err == nil {
			s.outcomes.noteReceived(runs[0])
		}
		return err
	})
}

// shouldRetry reports whether err, which the current branch has returned, follows an
// uncommitted failure that another attempt can repeat.
func (s *branchSet) shouldRetry(err error) bool {
	t := s.tracker
	if s.uncommitted.IsZero() || worker.IsPermanent(err) || IsContinuation(err) {
		return false
	}
	failures := t.run.Failures
	if s.progressed {
		failures = 0
	}
	if failures+1 >= t.run.Spec.Retry.Attempts && !worker.IsSnooze(t.host.AttemptError(err)) {
		return false
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	isStored := func(i int) bool { return !t.outcomes.failures[i].original }
	return t.batch.has(s.uncommitted) && !slices.ContainsFunc(t.outcomes.wrappedBy(err), isStored)
}

// drainOrder returns the successful inline steps that their branches have yet to receive.
func (s *branchSet) drainOrder() (waits []*branchWait) {
	for c := range s.calls.inline {
		if w := c.wait; c.succeeded && !w.over && !w.branch.exited {
			w.outcome = cmp.Or(w.outcome, newOutcome(c.step.Run.ID))
			waits = append(waits, w)
		}
	}
	slices.SortFunc(waits, func(a, b *branchWait) int { return a.sequence - b.sequence })
	return waits
}
