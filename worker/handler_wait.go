package worker

import (
	"context"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/workerbridge"
)

// describeWait implements [workerbridge.DescribeWait].
func describeWait(ctx context.Context) (w workerbridge.HandlerWait) {
	x, blocked := Current(ctx), CurrentBatch(ctx)
	call, inBatch := ctx.Value(batchCallKey{}).(*Execution)
	if inBatch {
		x = call
	} else {
		blocked = []*Execution{x}
	}
	if x == nil || x.addsDeadline(ctx) || !x.OnOwnGoroutine() {
		return w
	}

	for _, member := range blocked {
		w.Attempts = append(w.Attempts, workerbridge.BlockedAttempt{Run: member.ID(), Fence: member.fence})
	}
	w.Lenient = inBatch || ctx.Done() != x.Context().Done()
	w.Strict = x.edition().Has(edition.DetectedDeadlocks)

	x.pool.mu.Lock()
	defer x.pool.mu.Unlock()
	w.KeepsPermit = x.yields == 0
	return w
}

// addsDeadline reports whether ctx has another deadline than the handler's context.
func (x *Execution) addsDeadline(ctx context.Context) bool {
	deadline, has := ctx.Deadline()
	own, _ := x.Context().Deadline()
	return has && !deadline.Equal(own)
}

// yieldBatchSlot implements [workerbridge.YieldBatchSlot].
func yieldBatchSlot(ctx context.Context) (resume func(context.Context) error) {
	// Another goroutine could outlive the batch, and then take a slot that is never released.
	call, inBatch := ctx.Value(batchCallKey{}).(*Execution)
	if !inBatch || !call.edition().Has(edition.DetectedDeadlocks) || !call.OnOwnGoroutine() {
		return func(context.Context) error { return nil }
	}

	p := call.pool
	now := p.now().at
	p.mu.Lock()
	defer p.mu.Unlock()
	p.testClock.NoteChange()
	p.yieldSlotLocked(call, now) //nolint:contextcheck // the handlers that it starts have their own contexts

	return func(ctx context.Context) error {
		p.mu.Lock()
		r := p.awaitSlotLocked(call)
		p.mu.Unlock()
		return r.wait(ctx)
	}
}
