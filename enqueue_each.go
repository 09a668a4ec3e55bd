package scheduler

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
)

// EnqueueEach is [Scheduler.EnqueueEach] for any client, such as that of
// [Execution.Client]: it enqueues calls atomically, skips duplicates, and returns each
// call's result in order.
//
// It calls c.EnqueueMany once, so a wrapper that overrides that method applies, and
// needs no Unwrap. Calls that the wrapper adds to the batch are also skipped if they
// are duplicates.
//
// A result has no Outcome if its call did not reach a [Scheduler] or a client of package
// remote or schedulertest before EnqueueMany returned. A client that writes to an outbox
// is an example: its relay drops the duplicates later. The result then has the ID that
// EnqueueMany returned.
func EnqueueEach(ctx context.Context, c Client, calls []Call) ([]EnqueueResult, error) {
	if c == nil {
		return nil, fmt.Errorf("scheduler: enqueue: %w", errNoClient)
	}
	if len(calls) == 0 {
		return nil, nil
	}

	marked, slots := slices.Clone(calls), make([]resultSlot, len(calls))
	for i := range marked {
		marked[i].each = &slots[i]
	}
	ids, err := c.EnqueueMany(ctx, marked)
	if err != nil {
		return nil, err
	}

	results := make([]EnqueueResult, len(calls))
	for i := range results {
		if result := slots[i].result.Load(); result != nil {
			results[i] = *result
		} else if len(ids) == len(calls) {
			results[i].ID = ids[i]
		}
	}
	return results, nil
}

// A resultSlot marks a [Call] of [EnqueueEach], and carries its result back through
// wrappers, which may reorder or split the batch.
type resultSlot struct {
	result atomic.Pointer[EnqueueResult] // a wrapper may pass the call on after it has returned
}

// A duplicateSkipper is a [Scheduler] or a remote client.
type duplicateSkipper interface {
	EnqueueEach(ctx context.Context, calls []Call) ([]EnqueueResult, error)
}

// deliverEach takes the place of c's EnqueueMany if calls come from [EnqueueEach].
func deliverEach(ctx context.Context, c duplicateSkipper, calls []Call) (ids []RunID, handled bool, err error) {
	if !slices.ContainsFunc(calls, func(call Call) bool { return call.each != nil }) {
		return nil, false, nil
	}
	results, err := c.EnqueueEach(ctx, calls)
	if err != nil {
		return nil, true, err
	}

	ids = make([]RunID, len(results))
	for i := range results {
		ids[i] = results[i].ID
		if slot := calls[i].each; slot != nil {
			slot.result.Store(&results[i])
		}
	}
	return ids, true, nil
}
