package workflow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// This file tells branches from other callers, and refuses the calls that a replay
// could not repeat in order.

// A branchMisuseError is an invalid use of branches. It matches [store.ErrInvalid].
type branchMisuseError string

func (e branchMisuseError) Error() string { return string(e) }
func (branchMisuseError) Unwrap() error   { return store.ErrInvalid }

const (
	errNotOnBranch     branchMisuseError = "only the handler and its branches can make this call, not an inline step, middleware or a plain goroutine; start the goroutine with scheduler.Go"
	errHandlerMoved    branchMisuseError = "branches cannot be used under middleware that calls the handler on another goroutine"
	errGoroutinesWait  branchMisuseError = "branches cannot be used while a plain goroutine of the handler waits for a step; start it with scheduler.Go too"
	errWaitDeadline    branchMisuseError = "a workflow with branches cannot wait or call Go under a context deadline, which a replay would not repeat; race a Timer with WaitAny, or set the task's Timeout"
	errCallInCondition branchMisuseError = "the condition of WaitUntil may only read variables"
	errOutsideChange   branchMisuseError = "an inline step, timer or plain goroutine canceled a branch's context or made a WaitUntil condition true, which a replay would not repeat; do that in the handler or a branch"
	errNestedNext      branchMisuseError = "an inline step of a workflow with branches cannot call Next, since it runs in no fixed order; name the wait with Receive"
	errOuterContext    branchMisuseError = "an inline step of a workflow with branches must pass on the context that its function received, not that of the handler or a branch"
	errNeedsBranch     branchMisuseError = "a branch is not a step, so neither a step nor the result of a graph can depend on it; wait for it first"
	errTooManyWaits    branchMisuseError = "a workflow with branches can record at most 65,536 waits; use child workflows or ContinueAsNew"
)

// CallHandler calls a handler, which unlike middleware may then start branches. It must
// not be inlined, because the stack is searched for it.
//
//go:noinline
func CallHandler(ctx context.Context, handler func(context.Context) error) error {
	return handler(ctx)
}

// branchRoot is the outermost call site of the goroutines on which branches run.
var branchRoot atomic.Uintptr

// callers returns the caller's whole stack, in buf if it fits.
func callers(buf []uintptr) []uintptr {
	n := runtime.Callers(2, buf)
	for n == len(buf) {
		buf = make([]uintptr, 4*n)
		n = runtime.Callers(2, buf)
	}
	return buf[:n]
}

// stackRoot returns the outermost call site of the caller's goroutine. Unlike the
// goroutine's ID, it is found without a lock of the runtime.
func stackRoot() uintptr {
	var buf [64]uintptr
	stack := callers(buf[:])
	return stack[len(stack)-2] // the last is runtime.goexit
}

func calledFrom(function any) bool {
	var buf [64]uintptr
	entry := reflect.ValueOf(function).Pointer()
	return slices.ContainsFunc(callers(buf[:]), func(pc uintptr) bool {
		fn := runtime.FuncForPC(pc)
		return fn != nil && fn.Entry() == entry
	})
}

// callerBranches returns the attempt's branches if the caller is one of them, and
// therefore the current one.
func (t *StepTracker) callerBranches() *branchSet {
	s := t.branches.Load()
	if s == nil {
		return nil
	}
	if root := stackRoot(); root == branchRoot.Load() || t.isHandlerRoot(root) {
		return s
	}
	return nil
}

// route is callerBranches for a call that an inline step may also make. It returns an
// error for a plain goroutine of a workflow with branches, and if ctx does not identify the step.
func (t *StepTracker) route(ctx context.Context) (*branchSet, error) {
	if s := t.callerBranches(); s != nil || t.branches.Load() == nil {
		return s, nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.scopes.current(ctx) == nil {
		return nil, t.NoteMisuse(errNotOnBranch)
	}
	if ctx.Value(stepScopeContextKey{}) == nil {
		return nil, t.NoteMisuse(errOuterContext)
	}
	return nil, nil
}

// admitStep checks that the caller may declare step. A canceled branch starts only cleanup.
func (t *StepTracker) admitStep(ctx context.Context, step *store.Step) error {
	if step.When == store.StepNow {
		if err := t.dropIfDeferred(); err != nil {
			return err
		}
	}
	s, err := t.route(ctx)
	if s == nil {
		return err
	}
	if s.wakeups.evaluating {
		s.refuse(errCallInCondition)
	}
	if step.Kind == store.StepSignal && !s.stopping() {
		s.abandonCanceled()
	}
	if step.When != store.StepNow || !errors.Is(ctx.Err(), context.Canceled) || s.stopping() {
		return nil
	}
	if recorded, err := t.Recorded(ctx, step.Name, retryplan.PolicyOf(step)); recorded || err != nil {
		return err
	}

	// If a later call could use the name, a replay would find that step here.
	t.mu.Lock()
	_, err = t.claimNameLocked(step.Name)
	t.mu.Unlock()
	return cmp.Or(t.Check(ctx, err), context.Cause(ctx))
}

// IsBranch reports whether id came from [StepTracker.Go].
func (t *StepTracker) IsBranch(id store.RunID) bool {
	if t.branches.Load() == nil {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.branchIDs[id]
}

// NoteUnstarted is [StepTracker.NoteUndeclared] for a branch. Unless the handler reads
// the error, it cannot succeed.
func (t *StepTracker) NoteUnstarted(ctx context.Context, err error) error {
	return t.NoteUndeclared(ctx, unstartedBranchError{err})
}

type unstartedBranchError struct{ error }

func (e unstartedBranchError) Unwrap() error { return e.error }

// unreadBranchError returns the error of a future that a misuse of branches has left
// without work, if the handler has not read it.
func (t *StepTracker) unreadBranchError() error {
	for e := t.undeclared.latest.Load(); e != nil; e = e.previous {
		_, unstarted := errors.AsType[unstartedBranchError](e.error)
		_, misused := errors.AsType[branchMisuseError](e.error)
		if (unstarted || misused) && !e.read.Load() {
			return t.NoteMisuse(fmt.Errorf("the handler ignored an error: %w", e.error))
		}
	}
	return nil
}

// A RefusedBranch takes the place of the tracker in an attempt that has called Go, although
// it cannot be a workflow.
type RefusedBranch struct{ err undeclaredError }

// RefuseBranch is [StepTracker.NoteUnstarted] for an attempt that cannot have a tracker.
func RefuseBranch(x *worker.Execution, err error) error {
	r := &RefusedBranch{undeclaredError{error: err}}
	x.Flow(func() any { return r })
	return &r.err
}

// Unread returns an error unless the handler has read that of its first branch.
func (r *RefusedBranch) Unread() error {
	if r.err.read.Load() {
		return nil
	}
	return fmt.Errorf("the handler ignored an error: %w", r.err.error)
}
