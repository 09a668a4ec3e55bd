package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Wait blocks until the run has finished or ctx is done, and returns the run's
// result. If the run did not succeed, the error is a [*RunError]. If the run was
// replaced by [Task.ContinueAsNew], Wait waits for the replacement.
//
// In a workflow, the outcome of Wait becomes permanent when the handler reaches its
// next step or wait. Every replay then gets that outcome, even a timeout of ctx, so
// test the returned error rather than ctx.Err. If the scheduler itself fails during
// a wait for a step, the attempt ends and Wait does not return.
//
// A waiting handler gives up its concurrency slot in its worker and queue, so it may
// wait for runs in its own full queue. Wait returns only after regaining both slots,
// ahead of runs that have not started. That can take a while even after ctx is done,
// as the awaited run may hold the slot. A [Timeout] on that run limits the delay.
func (f Future[Out]) Wait(ctx context.Context) (out Out, err error) {
	switch {
	case f.value != nil:
		return *f.value, nil
	case f.err != nil:
		return out, workflow.ReadError(f.err)
	}

	x, client := worker.Current(ctx), f.client
	if x != nil {
		if fl, ok := x.Flow(nil).(*workflowAttempt); ok && fl.Has(store.RunID(f.id)) {
			return waitForStep[Out](ctx, fl, f.id)
		}
		if client == nil { // the future was decoded from JSON
			client, _ = x.Host().(Client)
		}
	}
	if client == nil {
		return out, opError(errNoClient, "wait for run %v", f.id)
	}

	value, err := waitForRun(ctx, client, f.source(ctx), f.client == nil)
	if err != nil {
		return out, err
	}
	return decodeRunResult[Out](ctx, f.id, value)
}

func waitForStep[Out any](ctx context.Context, f *workflowAttempt, id RunID) (out Out, err error) {
	r, err := f.Wait(ctx, store.RunID(id))
	if r == nil {
		return out, opError(err, "wait for run %v", id)
	}
	if err != nil {
		return out, err
	}
	value, err := f.Result(ctx, r)
	if err != nil {
		return out, f.Check(ctx, err)
	}
	if out, err = decodeResult[Out](value); err != nil {
		return out, abortUndecodable[Out](f, r.Step.Name, err)
	}
	if r.Step.IsUpdateWait() {
		out = bindRequest(out, r)
	}
	return out, nil
}

// waitForRun returns the result of a run that is not a step of the caller's workflow.
func waitForRun(ctx context.Context, client Client, id RunID, fromInput bool) ([]byte, error) {
	await := func() ([]byte, error) {
		run, err := awaitYielding(ctx, client, id)
		for err == nil && !run.ContinuedAs.IsZero() {
			run, err = awaitYielding(ctx, client, run.ContinuedAs)
		}
		if fromInput && errors.Is(err, ErrNotFound) && worker.Current(ctx).Run().HubSource() != nil {
			err = Permanent(fmt.Errorf("a site cannot read a Future of its hub; pass the result with From: %w", err))
		}
		if err != nil {
			return nil, err
		}
		return run.outcome(ctx, client)
	}

	// A step's dependencies have succeeded and are retained as long as the step.
	if x := worker.Current(ctx); fromInput && x.Run().Step != nil && workflow.SameTree(x.ID(), store.RunID(id)) {
		return await()
	}
	if f, err := currentWorkflow(ctx); err == nil {
		return f.WaitExternal(ctx, store.RunID(id), await)
	}
	return await()
}

// awaitYielding waits for a run, and releases a calling handler's worker slot meanwhile.
func awaitYielding(ctx context.Context, client Client, id RunID) (Run, error) {
	x := worker.Current(ctx)
	if x == nil {
		return client.Await(ctx, id)
	}
	if run, ok := findFinishedRun(client, id); ok {
		return run, nil
	}
	resume := x.Yield() //nolint:contextcheck // the pool cancels handlers with its own contexts
	run, err := awaitExisting(ctx, client, id)
	return run, cmp.Or(err, resume(ctx))
}

func (r Run) outcome(ctx context.Context, c Client) ([]byte, error) {
	if r.State != Succeeded {
		failure, err := r.failure(ctx, c)
		if err != nil {
			failure.Err = fmt.Errorf("%w (%w)", failure.Err, err)
		}
		return nil, failure
	}
	r, err := r.withDecodedResult(ctx, c)
	return r.Result, err
}

func decodeResult[Out any](value []byte) (out Out, err error) {
	if len(value) > 0 {
		err = fastjson.Unmarshal(value, &out)
	}
	return out, err
}

func decodeRunResult[Out any](ctx context.Context, id RunID, value []byte) (Out, error) {
	out, err := decodeResult[Out](value)
	if err == nil {
		return out, nil
	}
	err = redactDecodeError[Out](worker.Current(ctx), err)
	return out, opError(err, "wait for run %v: decode result", id)
}

// WaitAll waits for the futures in order and returns their results, or the error
// of the first one in that order that failed.
func WaitAll[T any](ctx context.Context, futures []Future[T]) ([]T, error) {
	out := make([]T, len(futures))
	s, siblings := succeededSiblings(ctx, futures)
	for i, f := range futures {
		var value []byte
		var err error
		if siblings == nil || siblings[i] == nil {
			out[i], err = f.Wait(ctx)
		} else if value, err = publicFinishedRun(siblings[i]).outcome(ctx, s); err == nil {
			out[i], err = decodeRunResult[T](ctx, f.id, value)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// succeededSiblings is a fast path for a workflow step that calls [WaitAll]: it reads
// all awaited runs under one lock. It returns this node's scheduler and one entry per
// future. An entry is nil unless its run is a succeeded step of the same workflow.
// Both results are nil if the fast path does not apply, as on a remote worker.
func succeededSiblings[T any](ctx context.Context, futures []Future[T]) (*Scheduler, []*store.Run) {
	x := worker.Current(ctx)
	if x == nil || x.Run().Step == nil {
		return nil, nil
	}
	s, local := x.Host().(*Scheduler)
	if !local || slices.ContainsFunc(futures, func(f Future[T]) bool { return f.client != nil || f.value != nil || f.err != nil }) {
		return nil, nil
	}
	ids := make([]store.RunID, len(futures))
	for i, f := range futures {
		ids[i] = store.RunID(f.id)
	}
	runs := componentsOf(s).node.Runs.Finished(ids)
	for i, r := range runs {
		if r != nil && (r.State != store.Succeeded || r.Step == nil || r.Step.Parent != x.Run().Step.Parent) {
			runs[i] = nil
		}
	}
	return s, runs
}

// AnyFuture is a [Future] of any result type.
type AnyFuture interface {
	ID() RunID
	resolved() (bool, error)
}

// WaitAny waits until one of the given futures has finished, successfully or not,
// and returns its index. Each must be a step, signal wait or timer of the calling
// handler, or a [Value], which wins immediately. If several have finished, the
// earliest wins, and a signal or update counts from when it arrived. Call Wait on the
// winner for its outcome.
//
// The winner is recorded as a step of the given name, so a replay or retry gets
// the same one. The losers continue and may be awaited again:
//
//   - A task step runs to completion unless canceled, and the workflow waits for it.
//   - A timer is canceled when the handler returns.
//   - A signal wait does not consume a signal that was sent to the run. The
//     signal goes to the next wait that the handler declares, or stays unread.
//
// Errors: [ErrInvalid] without futures, with more than 10,000, or for one that
// is not a step of this run; [ErrDuplicate]; [ErrFormatLevel]; the cause of ctx.
// The index is -1 with an error.
func WaitAny(ctx context.Context, name string, futures ...AnyFuture) (winner int, err error) {
	defer noteMisuse(ctx, &err)
	defer annotate(&err, "wait for any %q", name)
	f, err := currentWorkflow(ctx)
	if err := cmp.Or(err, runspec.CheckName("step name", name)); err != nil {
		return -1, err
	}
	if len(futures) == 0 || len(futures) > store.MaxNeeds {
		return -1, fmt.Errorf("number of futures must be between 1 and %d, got %d: %w", store.MaxNeeds, len(futures), ErrInvalid)
	}

	winner = -1
	ids := make([]store.RunID, len(futures))
	for i, future := range slices.Backward(futures) {
		if future == nil {
			return -1, fmt.Errorf("the future at index %d is nil: %w", i, ErrInvalid)
		}
		ids[i] = store.RunID(future.ID())
		switch resolved, err := future.resolved(); {
		case err != nil:
			return -1, err
		case resolved:
			winner = i
		case !f.Has(ids[i]):
			return -1, fmt.Errorf("the future at index %d is not a step of this run: %w", i, ErrInvalid)
		}
	}
	if winner < 0 {
		if winner, err = f.WaitAny(ctx, name, ids); err != nil {
			return -1, err
		}
	}
	return winner, nil
}

// Timer declares a step that succeeds after d, for use with [WaitAny] or
// [Needs]. A replay does not restart it. If no step needs it, it is canceled
// when the handler returns.
func Timer(ctx context.Context, name string, d time.Duration) Future[None] {
	call := Call{settings: newSettings("sleep").with([]RunOption{ExpireAfter(max(d, 1))})}
	return declareStep[None](ctx, "sleep", name, call, &stepSettings{step: store.Step{Kind: store.StepSleep}})
}

// Sleep declares a [Timer] and waits for it.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	_, err := Timer(ctx, name, d).Wait(ctx)
	return err
}
