package workflow

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A StepLog is where an attempt finds the steps of its run, and adds others: this node's log, or that of the node which a worker
// asks that is a process of its own.
type StepLog interface {
	// CatchUp returns once the log has the attempt's own lease.
	CatchUp(ctx context.Context) error
	// Step returns the newest record of a step. Errors: [store.ErrNotFound].
	Step(ctx context.Context, id store.RunID) (*store.Run, error)
	// Add adds steps, all or none. With missed none was added: one of them needs a step that has ended meanwhile, and Step says how.
	// Errors: [worker.ErrLeaseLost].
	Add(ctx context.Context, steps *store.AddSteps) (missed bool, err error)
	// Await returns a step once it has ended, or an error after a time. Zero: there is no such time.
	Await(ctx context.Context, id store.RunID, most time.Duration) (*store.Run, error)
	// Live returns steps that have not ended and whose numbers are higher than after. If there may be more of them, last is the number of
	// the last one, and else 0.
	Live(ctx context.Context, after uint32) (ids []store.RunID, last uint32, err error)
	// Cancel ends a step that the handler does not ask for any more, unless it has ended. The run succeeds without it.
	Cancel(ctx context.Context, id store.RunID) error
}
