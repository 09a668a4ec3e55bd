package workflowops

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

var (
	// ErrRunEnded means that a run ended without replying to an update's request.
	ErrRunEnded = errors.New("run ended without a reply")
	// ErrUnread is an [ErrRunEnded] for a request that the run will never read. A caller
	// that may start a run should send it again.
	ErrUnread = fmt.Errorf("%w", ErrRunEnded)
	// ErrNoReplyYet means that a run accepted a request, and the wait for the reply failed.
	ErrNoReplyYet = fmt.Errorf("the request was accepted and has no reply yet: %w", cluster.ErrOutcomeUnknown)
)

// RequestID returns the nonzero ID of an update's request with the given idempotency key.
// The hash is cryptographic, because a collision would return another caller's reply. It
// is a storage format.
func RequestID(update, key string) uint64 {
	sum := sha256.Sum256([]byte(update + "\x00" + key))
	return max(binary.BigEndian.Uint64(sum[:]), 1)
}

// Request sends the request of an update, and returns the ID of its recipient. If start
// is not nil, it replaces id, as in [Service.SignalOrStart]. The request carries the span of ctx.
//
// Errors: [ErrRunEnded]; a [*store.LevelError]; any from Signal and SignalOrStart.
func (r *Service) Request(ctx context.Context, id store.RunID, task string, start *store.Enqueue, request store.Signal) (store.RunID, error) {
	if err := r.replica.RequireLevel(ctx, format.Updates.Level(), "calling a workflow update"); err != nil {
		return id, err
	}

	if r.replica.AtLevel(format.UpdateTraces.Level()) {
		request.Trace = telemetry.CaptureSpan(ctx)
	}

	var err error
	if start == nil {
		id, err = r.Signal(ctx, id, request)
	} else {
		start.Signal = &request
		id, err = r.requestOrStart(ctx, task, start)
	}
	if errors.Is(err, store.ErrConflict) {
		if run, lookupErr := r.runs.Latest(ctx, id); lookupErr == nil && run.HasEnded() {
			return id, runEnded(run)
		}
	}
	return id, err
}

// requestOrStart is [Service.SignalOrStart] for a request. If the recipient has already
// left that request unread, it waits for that run to release its key and tries once more.
func (r *Service) requestOrStart(ctx context.Context, task string, start *store.Enqueue) (store.RunID, error) {
	var ended store.RunID
	for {
		id, err := r.SignalOrStart(ctx, task, start)
		if err != nil {
			return id, err
		}
		run, err := r.runs.Latest(ctx, id)
		if err != nil || !leftUnread(run, start.Signal.Request) {
			return id, nil //nolint:nilerr // the request was accepted, and AwaitReply repeats the lookup
		}
		if run.ID == ended {
			return id, runEnded(run)
		}

		if _, err := r.runner.Await(ctx, run.ID); err != nil {
			return id, fmt.Errorf("%w: %w", ErrStillFinishing, err)
		}
		if run, err = r.runs.Latest(ctx, id); err != nil {
			return id, err
		}
		if run.State != store.Succeeded { // a step has failed it after all
			return id, runEnded(run)
		}
		ended = run.ID
	}
}

// leftUnread reports whether another run may get a request that is in the buffer of run.
// An unsuccessful run would still read it if retried. If the request started the run,
// another one would repeat its work and probably not read the request either.
func leftUnread(run *store.Run, request uint64) bool {
	return run.HasEnded() && run.Becomes() == store.Succeeded && run.Steps() != nil &&
		slices.ContainsFunc(run.Steps().Signals, func(s store.Signal) bool {
			return s.Request == request && s.Index != 0 && !s.Starts // both are set from the same level on
		})
}

func runEnded(run *store.Run) error {
	return fmt.Errorf("%w: its outcome is %v", ErrRunEnded, run.Becomes())
}

// AwaitReply returns the step that holds the reply to a request that run id, or a run of
// its chain, has accepted.
//
// Errors: [ErrRunEnded]; [store.ErrInvalid] if the handler cannot decode the request;
// [store.ErrNotFound] if the reply is not retained; [ErrNoReplyYet] with any other cause.
func (r *Service) AwaitReply(ctx context.Context, id store.RunID, update string, request uint64) (*store.Run, error) {
	for {
		run, err := r.runs.Latest(ctx, id)
		switch {
		case errors.Is(err, store.ErrNotFound):
			return nil, err
		case err != nil:
		case !awaitsReply(run, request):
			return r.replyOf(run, update, request)
		default:
			id, err = run.ID, r.awaitRequestChange(ctx, run.ID, request)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoReplyYet, err)
		}
	}
}

// awaitsReply reports whether a request is open in a run that may still reply or pass it on.
func awaitsReply(run *store.Run, request uint64) bool {
	return run.Waits().Requests.IsOpen(request) && !run.HasEnded()
}

// awaitRequestChange blocks while awaitsReply is true for run id. It may return earlier.
func (r *Service) awaitRequestChange(ctx context.Context, id store.RunID, request uint64) error {
	// Subscribe before reading, so that a reply in between is not missed.
	changed := r.replies.Add(&replica.Waiter{Run: id, Skip: func(run *store.Run) bool { return awaitsReply(run, request) }})
	defer r.replies.Remove(changed)
	if run := r.runs.InMemory(id); run == nil || !awaitsReply(run, request) {
		return nil
	}
	_, err := r.replica.Receive(ctx, changed, nil)
	return err
}

// replyOf returns the outcome of a request for which awaitsReply is false.
func (r *Service) replyOf(run *store.Run, update string, request uint64) (reply *store.Run, err error) {
	requests := run.Waits().Requests
	switch outcome := requests.Outcome(request); {
	case leftUnread(run, request):
		return nil, fmt.Errorf("%w: its outcome is %v", ErrUnread, run.Becomes())
	case requests.IsOpen(request):
		return nil, runEnded(run)
	case outcome == nil:
		reply, err = r.findForgottenReply(run, update, request)
	case outcome.Undecodable:
		return nil, fmt.Errorf("the workflow cannot decode the value as the update's input type: %w", store.ErrInvalid)
	case outcome.Reply.IsZero():
		return nil, fmt.Errorf("%w: it read the request and then continued as new", ErrRunEnded)
	default:
		reply, err = r.runs.Find(outcome.Reply)
	}

	switch {
	case reply != nil:
		return reply, nil
	case err == nil || errors.Is(err, store.ErrNotFound):
		return nil, fmt.Errorf("the reply is no longer retained: %w", store.ErrNotFound)
	}
	return nil, fmt.Errorf("%w: read the reply: %w", cluster.ErrOutcomeUnknown, err)
}

// findForgottenReply returns run's own reply to a request that is too old for
// [store.Requests], or nil. run may be nil.
func (r *Service) findForgottenReply(run *store.Run, update string, request uint64) (*store.Run, error) {
	if run == nil || !run.Waits().Requests.MayHaveForgotten() {
		return nil, nil
	}
	records, err := retryplan.AppendRecords(nil, r.runs.Find, run, retryplan.ReplyName(update, request))
	for _, step := range records {
		if step.Step.Reply() != nil { // the handler may give any step that name
			return step, nil
		}
	}
	return nil, err
}

// hasForgottenReply reports whether signal repeats a request that run id has replied to,
// but that [store.State.Apply] would no longer recognize.
func (r *Service) hasForgottenReply(ctx context.Context, id store.RunID, signal *store.Signal) (bool, error) {
	if signal.Request == 0 {
		return false, nil
	}
	run, err := r.runs.Get(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	reply, err := r.findForgottenReply(run, signal.Name, signal.Request)
	return reply != nil, err
}
