package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/internal/detach"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
)

// Start enqueues an independent run of the task from a workflow, and records that as a
// step of the given name. The run and the step are stored atomically before Start returns,
// so a crash, replay or retry of the workflow gets the same run.
//
// The run inherits the workflow's tenant and [Meta], and its [Run].Parent is the workflow.
// It is not a step: the workflow does not wait for it, and neither the workflow's end nor
// its deletion affects it. If a run holds its [Unique] key, or the call is merged into one
// by [Debounce], Start returns that run. As for steps, limits on enqueueing such as
// [Queue].MaxWaiting do not apply.
//
// In the calling handler, [Future.Wait] and [WaitAny] treat the future like that of a step.
// The workflow keeps a copy of the outcome, so the run may have been deleted by then.
//
// Errors: [ErrInvalid] outside of a handler, and for [WithID]; [ErrDuplicate] if the name is
// in use; [ErrUnknownTask]; [ErrPayloadTooLarge]; [ErrFormatLevel] below format level 10. A
// temporary failure, such as a lost leader, ends the attempt instead. So does a call that
// [WithEdition] refuses.
func (t Task[In, Out]) Start(ctx context.Context, name string, in In, opts ...RunOption) (f Future[Out], err error) {
	f.futureRef, err = startRun(ctx, name, t.With(in, opts...))
	return f, err
}

func startRun(ctx context.Context, name string, call Call) (futureRef, error) {
	f, err := currentWorkflow(ctx)
	if err != nil {
		err = opError(err, "start %q", name)
		return futureRef{err: err}, err
	}
	id, err := f.start(ctx, strings.Clone(name), call)
	if usage.IsRefusal(err) {
		err = f.Refuse(ctx, opError(err, "start %q", name))
		return futureRef{err: err}, err
	}
	if err != nil {
		err = f.NoteMisuse(opError(err, "start %q", name))
		return futureRef{err: err}, err
	}
	return futureRef{client: f.client, id: RunID(id)}, nil
}

func (f *workflowAttempt) start(ctx context.Context, name string, call Call) (id store.RunID, err error) {
	if err := runspec.CheckName("step name", name); err != nil {
		return id, err
	}
	if err := f.RequireLevel(ctx, format.IndependentRuns.Level(), "Task.Start"); err != nil {
		return id, err
	}

	// A replay ignores the options, since one that depends on the time may have become invalid.
	id, isNew, err := f.Start(ctx, name, call.Task(), call.input, func() (*store.Enqueue, error) { return f.newStart(ctx, call) })
	if isNew {
		node.WarnOfOwnKey(ctx, id)
	}
	return id, err
}

// newStart builds the command that enqueues call for the workflow. The node assigns the
// run's ID, and the state adds the workflow's metadata.
func (f *workflowAttempt) newStart(ctx context.Context, call Call) (*store.Enqueue, error) {
	if err := cmp.Or(call.check(f.maxPayload), reviewCall(ctx, f.client, workerbridge.EditionOf(f.attempt), &call)); err != nil {
		return nil, err
	}
	if !call.settings.id.IsZero() {
		return nil, fmt.Errorf("WithID does not apply to an independent run, which the step's name identifies; use Unique to share a run among workflows: %w", ErrInvalid)
	}
	e, err := newEnqueue(ctx, edition.None, []Call{call}, f.maxPayload, false)
	if err != nil {
		return nil, err
	}
	n := &e.Runs[0]
	*n = detach.Run(*n)
	n.ByName = call.settings.inheritance(workerbridge.Follows(f.attempt, edition.RegisteredOptions)) // as for a step
	n.Trace = telemetry.CaptureTrace(ctx)

	if f.client.Codec() != nil {
		parent, meta := f.attempt.Run(), n.Meta
		if parent.More != nil {
			meta = store.InheritMeta(parent.More.Meta, meta)
		}
		if n.ByName != 0 {
			n.ByName |= store.OwnIdentity
		}
		r := Run{
			Task: call.Task(), Queue: call.settings.spec.Queue, Tenant: cmp.Or(call.tenant(), parent.Spec.Tenant),
			Parent: RunID(parent.ID), UniqueKey: n.Unique, Meta: metaMap(meta),
		}
		if n.Input, err = f.encode(ctx, r, n.Input); err != nil {
			return nil, err
		}
	}
	return e, runspec.CheckPayload(n.Input, nil, f.maxPayload)
}

// stepFailure is [Run.failure] for a step. If the step holds the outcome of an independent run,
// the error describes that run.
func stepFailure(ctx context.Context, c Client, step *store.Run) (_ *RunError, decodeErr error) {
	r, w := publicFinishedRun(step), step.Step.Watch()
	switch {
	case w == nil || w.Ended == nil:
	case w.Ended.Missing:
		return &RunError{Run: RunID(w.Run), Err: ErrNotFound}, nil
	default:
		r.ID, r.State, r.Error = RunID(w.Run), RunState(w.Ended.State), w.Ended.Error
		r.TimedOut, r.OutcomeUnknown = w.Ended.TimedOut, w.Ended.Unknown
		r.Attempt, r.Attempts = int(w.Ended.Attempt), []Attempt{{Outcome: w.Ended.Last.String()}}
	}
	return r.failure(ctx, c)
}
