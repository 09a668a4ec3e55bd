package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/records"
)

// A bulkOperation is a bulk action in progress. Processed runs no longer match the
// filter, so an operation interrupted by a crash can simply be started again.
type bulkOperation struct {
	ctx    context.Context //nolint:containedctx // the operation outlives its request
	cancel context.CancelCauseFunc
	states []string // states named in the filter
	first  int      // runs that must succeed before the rest proceed
	rate   int      // runs per second; 0 is unlimited

	mu      sync.Mutex // guards the fields below
	state   Operation
	retried []scheduler.RunID // until trackOutcomes takes them

	// Version and time of the last published record, owned by the operation's goroutine.
	version   uint64
	published time.Time
}

var errStopped = errors.New(message.BulkStopped)

func newOperation(q *apiRequest, id scheduler.RunID, action string, in *bulkActionInput) *bulkOperation {
	o := &bulkOperation{states: in.State, first: in.Body.First, rate: in.Body.Rate, state: Operation{
		ID: id, Action: action, Filter: q.http.URL.RawQuery, State: "running", User: q.user, Note: in.Body.Note, Began: time.Now().UTC(),
	}}
	ctx := q.withAuthor(context.WithoutCancel(q.ctx()), in.Body.Note)
	o.ctx, o.cancel = context.WithCancelCause(ctx)
	if o.first > 0 {
		o.state.State = "first"
	}
	return o
}

func (o *bulkOperation) snapshot() Operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.state
}

// run executes a bulk operation, newest runs first, and publishes its outcome.
func (b *bulkOperationRunner) run(o *bulkOperation, f runMatcher) {
	err := b.applyAll(o, f)
	o.finish(err)
	b.publish(context.WithoutCancel(o.ctx), o)
	o.cancel(nil)
	b.trackOutcomes(context.WithoutCancel(o.ctx), o)
}

// publish stores a bulk operation's progress so that any node can report it. A
// version conflict usually means that another node has requested a stop.
func (b *bulkOperationRunner) publish(ctx context.Context, o *bulkOperation) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	o.published = time.Now()
	for range 2 {
		version, err := b.records.Put(ctx, o.state.ID.String(), o.snapshot(), o.version)
		if err == nil {
			o.version = version
		}
		if !errors.Is(err, scheduler.ErrConflict) {
			return
		}

		// The conflict may also be our own write, if its response was lost in a failover.
		r, err := b.records.Get(ctx, o.state.ID.String())
		if err != nil || o.version == 0 || r.Value.State == "stopping" {
			o.cancel(errStopped)
		}
		if err == nil {
			o.version = r.Version
		}
		if o.ctx.Err() != nil && o.snapshot().Ended.IsZero() {
			return // run publishes the final state
		}
	}
}

func (o *bulkOperation) finish(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.state.Ended = time.Now().UTC()
	o.state.Outcomes.Pending = len(o.retried)
	switch {
	case err == nil:
		o.state.State = "done"
	case errors.Is(err, errStopped) || errors.Is(err, errFirstBatch):
		o.state.State, o.state.Reason = "stopped", err.Error()
	default:
		o.state.State, o.state.Reason = "failed", err.Error()
	}
}

func (b *bulkOperationRunner) applyAll(o *bulkOperation, f runMatcher) error {
	if started := o.state.Began.Add(time.Millisecond); f.To.IsZero() || f.To.After(started) {
		f.To = started // exclude runs enqueued after the start
	}

	var next []scheduler.RunID
	for r, err := range b.sched.Runs(o.ctx, f.RunFilter) {
		if err != nil {
			return cmp.Or(context.Cause(o.ctx), err)
		}
		if !f.matches(&r) || skipReason(o.state.Action, b.sched, &r, &f, o.states) != "" {
			continue
		}
		if next = append(next, r.ID); len(next) == o.batchSize() {
			if err := b.applyBatch(o, next); err != nil {
				return err
			}
			next = next[:0]
		}
	}
	return b.applyBatch(o, next)
}

func (o *bulkOperation) batchSize() int {
	switch {
	case o.state.Done == 0 && o.first > 0:
		return o.first
	case o.rate > 0:
		return max(1, o.rate/10)
	default:
		return 256
	}
}

// applyBatch retries or cancels the given runs and waits until the next batch may
// start. Runs whose state changed in the meantime are not counted.
func (b *bulkOperationRunner) applyBatch(o *bulkOperation, ids []scheduler.RunID) error {
	first := o.state.Done == 0 && len(ids) == o.first
	done, err := node.ChangeMany(o.ctx, func(yield func(scheduler.RunID, error) bool) {
		for _, id := range ids {
			if !yield(id, nil) {
				return
			}
		}
	}, func(ctx context.Context, id scheduler.RunID) error {
		err := bulkActions[o.state.Action].do(b.sched, ctx, id)
		if err == nil && o.state.Action == "retry" {
			o.mu.Lock()
			defer o.mu.Unlock()
			o.retried = append(o.retried, id)
		}
		return err
	})

	o.mu.Lock()
	o.state.Done += done
	o.mu.Unlock()
	if err := cmp.Or(context.Cause(o.ctx), err); err != nil {
		return err
	}
	if time.Since(o.published) > time.Second {
		b.publish(o.ctx, o)
	}

	if first {
		return b.awaitSuccess(o, ids)
	}
	if o.rate > 0 && !clock.Sleep(o.ctx, time.Duration(len(ids))*time.Second/time.Duration(o.rate)) {
		return context.Cause(o.ctx)
	}
	return nil
}

var errFirstBatch = errors.New(message.BulkSampleFailed)

// awaitSuccess waits for the first batch of a bulk retry to succeed. It returns an
// error as soon as an attempt fails, without waiting for further retries.
func (b *bulkOperationRunner) awaitSuccess(o *bulkOperation, ids []scheduler.RunID) error {
	for _, id := range ids {
		for {
			r, err := b.sched.Get(o.ctx, id)
			if errors.Is(err, scheduler.ErrNotFound) || r.State == scheduler.Succeeded {
				break
			}
			if err != nil {
				return cmp.Or(context.Cause(o.ctx), err)
			}
			if r.State.Final() || isRetrying(&r) {
				return fmt.Errorf("%w: %v: %s", errFirstBatch, id, maskText(r.Error))
			}
			if !clock.Sleep(o.ctx, 200*time.Millisecond) {
				return context.Cause(o.ctx)
			}
		}
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.state.State = "running"
	return nil
}

// A bulkOperationRunner executes this node's bulk operations and shares their
// progress with other nodes through replicated records.
type bulkOperationRunner struct {
	sched   *scheduler.Scheduler
	records *records.Space[Operation]

	mu  sync.Mutex // guards all
	all map[scheduler.RunID]*bulkOperation
}

const (
	maxOperations      = 16        // running at once on this node
	operationRetention = time.Hour // in memory, after finishing
)

func (b *bulkOperationRunner) find(id scheduler.RunID) *bulkOperation {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.all[id]
}

// register claims a bulk operation's ID cluster-wide. It returns false if a
// duplicate request on any node did so first.
func (b *bulkOperationRunner) register(ctx context.Context, o *bulkOperation) (bool, error) {
	added, err := b.add(o)
	if !added {
		return false, err
	}
	if b.publish(ctx, o); o.ctx.Err() == nil {
		return true, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.all, o.state.ID)
	return false, nil
}

// add tracks a bulk operation and returns true, unless it is a duplicate or too
// many are running.
func (b *bulkOperationRunner) add(o *bulkOperation) (added bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.all[o.state.ID] != nil {
		return false, nil
	}

	running := 0
	for id, other := range b.all {
		switch ended := other.snapshot().Ended; {
		case ended.IsZero():
			running++
		case time.Since(ended) > operationRetention:
			delete(b.all, id)
		}
	}

	if running >= maxOperations {
		return false, fmt.Errorf("%w: %d bulk operations are in progress", errBusy, running)
	}
	b.all[o.state.ID] = o
	return true, nil
}

// prune deletes the records of bulk operations that have not been updated for a day.
func (b *bulkOperationRunner) prune(ctx context.Context) {
	for r, err := range b.records.All(ctx) {
		if err == nil && time.Since(r.Changed) > 24*time.Hour {
			_ = b.records.Delete(ctx, r.Key, r.Version) // retried by the next operation
		}
	}
}

// abandonedAfter is how long a bulk operation may go without publishing progress
// before its node is presumed dead.
const abandonedAfter = time.Minute

func (b *bulkOperationRunner) status(q *apiRequest, in bulkOperationPathParams) (Operation, error) {
	_, r, err := b.lookup(q, in.ID)
	if err == nil && r.Version != 0 && r.Value.Ended.IsZero() && time.Since(r.Changed) > abandonedAfter {
		r.Value.State, r.Value.Reason, r.Value.Ended = "stopped", message.BulkNodeLost, r.Changed
	}
	return r.Value, err
}

// lookup returns a bulk operation's progress, and the operation itself if it runs
// on this node. Users with a restricted scope find only their own.
func (b *bulkOperationRunner) lookup(q *apiRequest, id scheduler.RunID) (*bulkOperation, records.Record[Operation], error) {
	var r records.Record[Operation]
	var err error
	o := b.find(id)
	if o != nil {
		r.Value = o.snapshot()
	} else {
		r, err = b.records.Get(q.ctx(), id.String())
	}
	if err == nil && !q.scope.unrestricted() && r.Value.User != q.user {
		return nil, records.Record[Operation]{}, scheduler.ErrNotFound
	}
	return o, r, err
}

func (b *bulkOperationRunner) stop(q *apiRequest, in bulkOperationPathParams) (Operation, error) {
	o, r, err := b.lookup(q, in.ID)
	if o != nil {
		o.cancel(errStopped)
		return o.snapshot(), nil
	}
	if err != nil || !r.Value.Ended.IsZero() {
		return r.Value, err
	}
	r.Value.State = "stopping" // the owning node notices when it next publishes
	_, err = b.records.Put(q.ctx(), r.Key, r.Value, r.Version)
	return r.Value, err
}
