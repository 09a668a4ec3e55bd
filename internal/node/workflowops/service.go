package workflowops

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Runner enqueues and awaits runs of any kind, and warns of the effects of a retry or Resolve.
type Runner interface {
	Enqueue(ctx context.Context, task string, e *store.Enqueue) error
	PrepareStart(ctx context.Context, task string, e *store.Enqueue) (*store.Enqueue, error)
	Await(ctx context.Context, id store.RunID) (*store.Run, error)
	AwaitUntil(ctx context.Context, id store.RunID, stop <-chan time.Time) (*store.Run, error)
	NoteRejection(ctx context.Context, task string, err error)
	NoteRetry(ctx context.Context, run *store.Run)
	WatchRetry(ctx context.Context, run *store.Run) (done func(accepted bool))
	NoteResolved(ctx context.Context, run *store.Run)
}

// A Leader lists the workers that match a broadcast.
type Leader interface {
	BroadcastTargets(ctx context.Context, id store.RunID) ([]runspec.BroadcastTarget, error)
}

// A Service performs the workflow operations of one node. It is safe for concurrent use.
type Service struct {
	replica *replica.Replica
	runs    *replica.RunReader
	runner  Runner
	leader  Leader
	codec   worker.Codec // may be nil

	replies  replica.Waiters // callers of updates, until their requests stop waiting for a reply
	readers  replica.Waiters // of streams, until the run gets items or finishes
	watchers replica.Waiters // of published state; see [Service.NextState]
}

// New returns the service for r. codec may be nil.
func New(r *replica.Replica, runner Runner, leader Leader, codec worker.Codec) *Service {
	return &Service{replica: r, runs: r.Runs(), runner: runner, leader: leader, codec: codec}
}

// Applied wakes the callers that an applied log entry concerns.
func (r *Service) Applied(b *store.Batch, results []store.Result, events []store.Event) {
	for i := range results {
		if b.Commands[i].Kind == store.KindAppendItems {
			r.readers.Wake(results[i].Runs...)
		}
	}
	r.readers.Notify(events, store.EventFinished)
	r.replies.Notify(events)
	r.watchers.Notify(events, store.EventSteps, store.EventFinished)
}

// WakeAll wakes all callers after a snapshot install, which emits no events.
func (r *Service) WakeAll() {
	for _, w := range []*replica.Waiters{&r.replies, &r.readers, &r.watchers} {
		w.Wake(w.Runs()...)
	}
}

// Close makes all current and later waits for replies, items and published state fail.
func (r *Service) Close() {
	r.replies.Close()
	r.readers.Close()
	r.watchers.Close()
}
