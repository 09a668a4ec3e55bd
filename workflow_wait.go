package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/workerbridge"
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
func (f Future[Out]) Wait(ctx context.Context) (Out, error) {
	if f.value != nil {
		return *f.value, nil
	}
	var out Out
	err := waitForFuture(ctx, &f.futureRef, &out)
	return out, err
}

// waitForFuture waits for the run of f, and stores its result in the value that out points to.
func waitForFuture(ctx context.Context, f *futureRef, out any) error {
	if f.err != nil {
		return workflow.ReadError(f.err)
	}

	x, client := worker.Current(ctx), f.client
	if x != nil {
		if fl, ok := x.Flow(nil).(*workflowAttempt); ok {
			if step, ok := fl.StepFor(store.RunID(f.id)); ok {
				return waitForStep(ctx, fl, RunID(step), out)
			}
		}
		if client == nil { // the future was decoded from JSON
			client, _ = x.Host().(Client)
		}
	}
	if client == nil {
		return opError(errNoClient, "wait for run %v", f.id)
	}

	value, err := waitForRun(ctx, client, futureSource(ctx, f), f.client == nil)
	if err != nil {
		return err
	}
	return decodeRunResult(ctx, f.id, value, out)
}

func waitForStep(ctx context.Context, f *workflowAttempt, id RunID, out any) error {
	if f.IsBranch(store.RunID(id)) {
		return waitForBranch(ctx, f, id, out)
	}
	r, err := f.Wait(ctx, store.RunID(id))
	if r == nil {
		return opError(err, "wait for run %v", id)
	}
	if err != nil {
		return err
	}
	value, err := f.Result(ctx, r)
	if err != nil {
		return f.Check(ctx, err)
	}
	if err := decodeResult(value, out); err != nil {
		return abortUndecodable(f, r.Step.Name, targetType(out), err)
	}
	if request, ok := out.(interface{ bind(*store.Run) }); ok && r.Step.IsUpdateWait() {
		request.bind(r)
	}
	if f.Probed() {
		return f.ProbeResult(ctx, r.Step.Name, targetType(out))
	}
	return nil
}

// waitForRun returns the result of a run that is not a step of the caller's workflow.
func waitForRun(ctx context.Context, client Client, id RunID, fromInput bool) ([]byte, error) {
	await := func(ctx context.Context) ([]byte, error) {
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
		return await(ctx)
	}
	if f, err := currentWorkflow(ctx); err == nil {
		return f.WaitExternal(ctx, store.RunID(id), await)
	}
	return await(ctx)
}

// awaitYielding waits for a run, and releases a calling handler's worker slot meanwhile.
func awaitYielding(ctx context.Context, client Client, id RunID) (Run, error) {
	x := worker.Current(ctx)
	if x == nil {
		resume := workerbridge.YieldBatchSlot(ctx)
		run, err := client.Await(ctx, id)
		return run, cmp.Or(err, resume(ctx))
	}
	if run, ok := findFinishedRun(client, id); ok {
		return run, nil
	}
	if workflow.IsBackgroundWait(ctx) {
		return awaitExisting(ctx, client, id)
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

// decodeResult decodes value into the zero value that out points to. An empty value leaves it.
func decodeResult(value []byte, out any) error {
	if len(value) == 0 {
		return nil
	}
	return fastjson.Unmarshal(value, out)
}

// targetType returns the type that the argument out of [decodeResult] points to.
func targetType(out any) reflect.Type { return reflect.TypeOf(out).Elem() }

func decodeRunResult(ctx context.Context, id RunID, value []byte, out any) error {
	err := decodeResult(value, out)
	if err == nil {
		return nil
	}
	err = redactDecodeError(worker.Current(ctx), targetType(out), err)
	return opError(err, "wait for run %v: decode result", id)
}

// WaitAll waits for the futures in order and returns their results, or the error
// of the first one in that order that failed.
func WaitAll[T any](ctx context.Context, futures []Future[T]) ([]T, error) {
	out := make([]T, len(futures))
	err := waitForFutures(ctx, len(futures), func(i int) (futureRef, any) {
		if futures[i].value != nil {
			out[i] = *futures[i].value
			return futureRef{}, nil
		}
		return futures[i].futureRef, &out[i]
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// A futureList returns the future with index i and a pointer to its result. The pointer
// is nil if the future already has one.
type futureList func(i int) (f futureRef, out any)

func waitForFutures(ctx context.Context, n int, futures futureList) error {
	wait := func() error { return waitInOrder(ctx, n, futures) }
	if x := worker.Current(ctx); x != nil {
		if fl, ok := x.Flow(nil).(*workflowAttempt); ok {
			return fl.WaitAll(ctx, func() []store.RunID { return futures.ids(n) }, wait)
		}
	}
	return wait()
}

func (l futureList) ids(n int) []store.RunID {
	ids := make([]store.RunID, n)
	for i := range ids {
		f, _ := l(i)
		ids[i] = store.RunID(f.id)
	}
	return ids
}

func waitInOrder(ctx context.Context, n int, futures futureList) error {
	s, siblings := succeededSiblings(ctx, n, futures)
	for i := range n {
		var err error
		switch f, out := futures(i); {
		case out == nil:
		case siblings == nil || siblings[i] == nil:
			err = waitForFuture(ctx, &f, out)
		default:
			var value []byte
			if value, err = publicFinishedRun(siblings[i]).outcome(ctx, s); err == nil {
				err = decodeRunResult(ctx, f.id, value, out)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// succeededSiblings is a fast path for a workflow step that calls [WaitAll]: it reads
// all awaited runs under one lock. It returns this node's scheduler and one entry per
// future. An entry is nil unless its run is a succeeded step of the same workflow.
// Both results are nil if the fast path does not apply, as on a remote worker.
func succeededSiblings(ctx context.Context, n int, futures futureList) (*Scheduler, []*store.Run) {
	x := worker.Current(ctx)
	if x == nil || x.Run().Step == nil {
		return nil, nil
	}
	s, local := x.Host().(*Scheduler)
	if !local {
		return nil, nil
	}
	ids := make([]store.RunID, n)
	for i := range ids {
		f, out := futures(i)
		if out == nil || f.client != nil || f.err != nil {
			return nil, nil
		}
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
// and returns its index. Each must be a step, signal wait, timer, branch or independent run
// ([Task.Start]) of the calling handler, or a [Value], which wins immediately. If several
// have finished, the earliest wins, and a signal or update counts from when it arrived.
// Call Wait on the winner for its outcome.
//
// The winner is recorded as a step of the given name, so a replay or retry gets
// the same one. The losers continue and may be awaited again:
//
//   - A task step runs to completion unless canceled, and the workflow waits for it.
//   - A branch must be awaited or canceled before the handler returns; see [Go].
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

	name, winner = strings.Clone(name), -1
	ids := make([]store.RunID, len(futures))
	for i, future := range slices.Backward(futures) {
		if future == nil {
			return -1, fmt.Errorf("the future at index %d is nil: %w", i, ErrInvalid)
		}
		var isOwn bool
		ids[i], isOwn = f.StepFor(store.RunID(future.ID()))
		switch resolved, err := future.resolved(); {
		case err != nil:
			return -1, err
		case resolved:
			winner = i
		case !isOwn:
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
	return Future[None]{futureRef: declareStep(ctx, "sleep", name, call, &stepSettings{step: store.Step{Kind: store.StepSleep}})}
}

// Sleep declares a [Timer] and waits for it.
func Sleep(ctx context.Context, name string, d time.Duration) error {
	_, err := Timer(ctx, name, d).Wait(ctx)
	return err
}
