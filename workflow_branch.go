package scheduler

import (
	"context"
	"fmt"
	"reflect"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Go starts f as a branch of the calling workflow, and returns when f first waits.
// Use it in place of a goroutine. The name must be unique among the run's branches.
// It does not qualify step names, which must be unique in the whole run.
//
// One branch runs at a time, until it waits or calls [Step], and every replay repeats
// their order. The handler is a branch too. Branches can therefore share variables
// without locks, but must not block on channels or locks: use [WaitUntil]. The functions
// passed to Step do run in parallel, so they must not use variables that branches change.
// When all branches wait, the workflow is suspended like any other.
//
// The future works with [Future.Wait], [WaitAll] and [WaitAny] in this workflow. It is
// not a run: the result is not stored, and no step can depend on it.
//
// [Future.Cancel], or canceling ctx from a branch, cancels the context of f. Waits with
// that context then fail, and it starts no more steps except [Undo] and [Finally]. Task
// steps that it has declared continue, and are retried. Under [WithEdition], those that it
// waits for are canceled, unless they were declared with [context.WithoutCancel].
//
// The handler must wait for each branch or cancel it. If it returns success or
// [Task.ContinueAsNew], the canceled branches first run to their end. The attempt then
// fails if another branch is unfinished, or has returned an error that no Wait received.
//
// If f returns an error right after a failed call of Step, the attempt ends, and the
// next one repeats that call. Wait gets such an error only if it is [Permanent], or in the
// run's last attempt. A panic in f or in one of its inline steps fails the attempt.
//
// After the first call of Go or WaitUntil, plain goroutines get [ErrInvalid] from steps
// and waits, and a wait whose context has a deadline fails the attempt: race a [Timer]
// instead. The function of an inline step must pass on the context that it receives.
// Use [Version] to add or remove a wait while runs are open. Below format level 9, the run
// waits at that first call until every node is upgraded.
//
// Errors, in the future: [ErrDuplicate]; [ErrInvalid], also if the caller is not a
// handler or a branch.
func Go[T any](ctx context.Context, name string, f func(ctx context.Context) (T, error)) Future[T] {
	var call workflow.BranchFunc
	if f != nil {
		call = func(ctx context.Context) (any, error) {
			out, err := f(ctx)
			return &out, err
		}
	}
	return Future[T]{futureRef: startBranch(ctx, name, call)}
}

func startBranch(ctx context.Context, name string, call workflow.BranchFunc) futureRef {
	f, err := currentWorkflow(ctx)
	if err != nil {
		err = opError(err, "branch %q", name)
		if x := worker.Current(ctx); x != nil { // it may never read the future
			x.Logger().ErrorContext(ctx, "workflow branch is invalid and will not run", keyError, err)
			err = workflow.RefuseBranch(x, err)
		}
		return futureRef{err: err}
	}

	var id store.RunID
	switch err = runspec.CheckName("branch name", name); {
	case err != nil:
	case call == nil:
		err = fmt.Errorf("function must not be nil: %w", ErrInvalid)
	default:
		id, err = f.Go(ctx, name, call)
	}
	if err != nil {
		return futureRef{err: f.NoteUnstarted(ctx, opError(err, "branch %q", name))}
	}
	return futureRef{client: f.client, id: RunID(id)}
}

// waitForBranch stores the result of a branch in the value that out points to.
func waitForBranch(ctx context.Context, f *workflowAttempt, id RunID, out any) error {
	result, err := f.Join(ctx, store.RunID(id))
	if result == nil {
		return err
	}
	if reflect.TypeOf(result) != reflect.TypeOf(out) { // the future was rebuilt from its ID
		return f.NoteMisuse(fmt.Errorf("scheduler: wait for a branch: its result is a %v, not a %v: %w", targetType(result), targetType(out), ErrInvalid))
	}
	reflect.ValueOf(out).Elem().Set(reflect.ValueOf(result).Elem())
	return err
}

// WaitUntil lets the other branches of the calling workflow run until cond is true; see
// [Go]. It returns at once if cond is already true. Otherwise cond is called whenever a
// branch waits or returns, so it must be cheap, and may only read variables that the
// handler and its branches set.
//
// No other branch runs between the last call of cond and the return. If the conditions of
// several branches are true, the branch that started first continues first. If nothing
// is left that could change cond, the attempt fails.
//
// Errors: the cause of ctx, if it is canceled while cond is false; [ErrInvalid].
func WaitUntil(ctx context.Context, cond func() bool) (err error) {
	defer noteMisuse(ctx, &err)
	defer annotate(&err, "wait for a condition")
	f, err := currentWorkflow(ctx)
	if err != nil {
		return err
	}
	if cond == nil {
		return fmt.Errorf("condition must not be nil: %w", ErrInvalid)
	}
	return f.WaitUntil(ctx, cond)
}
