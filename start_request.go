package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
)

// A requestSender delivers a signal or an update's request, and returns its recipient.
type requestSender = func(context.Context, SignalRequest) (RunID, error)

// A startRequest is the message of a SendOrStart or CallOrStart. It travels inside its
// [Call] through the Enqueue methods of a [Client] and its wrappers, which may change or
// reject the call. The innermost client then delivers it instead of enqueueing.
type startRequest struct {
	req  SignalRequest
	send requestSender

	mu        sync.Mutex
	sent      bool
	recipient RunID
	err       error
}

// sendThrough sends req, by way of c.Enqueue if it may start a run.
func sendThrough(ctx context.Context, c Client, req SignalRequest, send requestSender) (RunID, error) {
	if req.Start == nil {
		return send(ctx, req)
	}
	r := &startRequest{req: req, send: send}
	call := *req.Start
	call.start = r
	_, err := c.Enqueue(ctx, call)
	if diverted, ok := errors.AsType[*divertedStartError](err); ok {
		return r.deliver(ctx, diverted.call)
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if err == nil && !r.sent {
		return RunID{}, opError(fmt.Errorf("client %T did not pass the Call on from Enqueue: %w", c, ErrInvalid), "send %q to task %q", req.Name, call.Task())
	}
	return r.recipient, cmp.Or(err, r.err) // a wrapper may ignore the error of a duplicate run
}

// deliver sends the message with the final form of its call. If a wrapper retries, a
// message that may have arrived is not sent again.
func (r *startRequest) deliver(ctx context.Context, call Call) (RunID, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	mayHaveArrived := r.sent && (r.err == nil || errors.Is(r.err, ErrOutcomeUnknown))
	if !mayHaveArrived {
		call.start = nil
		r.req.Start = &call
		r.recipient, r.err = r.send(ctx, r.req)
		r.sent = true
	}
	return r.recipient, r.err
}

// deliverStart takes the place of EnqueueMany if calls is one call with a [startRequest].
func deliverStart(ctx context.Context, calls []Call) (recipient RunID, handled bool, err error) {
	if len(calls) != 1 || calls[0].start == nil {
		return RunID{}, false, nil
	}
	recipient, err = calls[0].start.deliver(ctx, calls[0])
	return recipient, true, err
}

// A divertedStartError returns a call with a [startRequest] to [sendThrough] from a batch
// or an outbox, which would create the run without the message.
type divertedStartError struct{ call Call }

func (*divertedStartError) Error() string {
	return "the Call of SendOrStart or CallOrStart cannot be enqueued in a batch or an outbox"
}

func (*divertedStartError) Unwrap() error { return ErrInvalid }
