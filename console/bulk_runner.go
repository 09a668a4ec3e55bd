package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/store"
)

// A bulkOperation is a bulk action in progress. It can simply be started
// again after a crash, because the runs it has processed no longer match its filter.
type bulkOperation struct {
	ctx            context.Context //nolint:containedctx // the operation outlives its request
	cancel         context.CancelCauseFunc
	states         []string // states named in the filter
	firstBatchSize int      // runs that must succeed before the rest proceed
	rate           int      // runs per second; 0 is unlimited

	mu      sync.Mutex // guards the fields below
	state   Operation
	retried []scheduler.RunID // until trackOutcomes takes them

	// Version and time of the last published record, owned by the operation's goroutine.
	version   uint64
	published time.Time

	corruption error // why a deletion skipped runs; also owned by that goroutine
}

func (op *bulkOperation) noteUnreadable(err error) { op.corruption = cmp.Or(op.corruption, err) }

var errStopped = errors.New(message.BulkStopped)

func newOperation(q *apiRequest, id scheduler.RunID, action string, in *bulkActionInput) *bulkOperation {
	op := &bulkOperation{states: in.State, firstBatchSize: in.Body.First, rate: in.Body.Rate, state: Operation{
		ID: id, Action: action, Filter: recordedFilter(q, action), State: "running", User: q.user, Note: in.Body.Note, Began: time.Now().UTC(),
	}}
	ctx := q.withAuthor(context.WithoutCancel(q.ctx()), in.Body.Note)
	op.ctx, op.cancel = context.WithCancelCause(ctx)
	if op.firstBatchSize > 0 {
		op.state.State = "first"
	}
	return op
}

func (op *bulkOperation) snapshot() Operation {
	op.mu.Lock()
	defer op.mu.Unlock()
	return op.state
}

// run executes a bulk operation and publishes its outcome.
func (b *bulkOperationRunner) run(op *bulkOperation, apply func() error) {
	err := apply()
	op.finish(cmp.Or(err, node.IncompleteDeletion(op.corruption)))
	b.publish(context.WithoutCancel(op.ctx), op)
	op.cancel(nil)
	b.trackOutcomes(context.WithoutCancel(op.ctx), op)
}

// publish stores a bulk operation's progress so that any node can report it. A
// version conflict usually means that another node has requested a stop.
func (b *bulkOperationRunner) publish(ctx context.Context, op *bulkOperation) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	op.published = time.Now()
	for range 2 {
		stored := op.snapshot()
		stored.Filter = storedFilter(stored.Filter)
		version, err := b.records.Put(ctx, op.state.ID.String(), stored, op.version)
		if err == nil {
			op.version = version
		}
		if !errors.Is(err, scheduler.ErrConflict) {
			return
		}

		// The conflict may also be our own write, if its response was lost in a failover.
		r, err := b.records.Get(ctx, op.state.ID.String())
		if err != nil || op.version == 0 || r.Value.State == "stopping" {
			op.cancel(errStopped)
		}
		if err == nil {
			op.version = r.Version
		}
		if op.ctx.Err() != nil && op.snapshot().Ended.IsZero() {
			return // run publishes the final state
		}
	}
}

// publishIfDue publishes at most once a second, which also notices a stop request from another node.
func (b *bulkOperationRunner) publishIfDue(op *bulkOperation) {
	if time.Since(op.published) > time.Second {
		b.publish(op.ctx, op)
	}
}

func (op *bulkOperation) finish(err error) {
	op.mu.Lock()
	defer op.mu.Unlock()
	op.state.Ended = time.Now().UTC()
	op.state.Outcomes.Pending = len(op.retried)
	switch {
	case err == nil:
		op.state.State = "done"
	case errors.Is(err, errStopped) || errors.Is(err, errFirstBatch):
		op.state.State, op.state.Reason = "stopped", err.Error()
	default:
		op.state.State, op.state.Reason = "failed", err.Error()
	}
}

func (b *bulkOperationRunner) applyAll(op *bulkOperation, f runMatcher) error {
	requested := f
	began, _ := internals.Node(b.sched).Replica.Now()
	if started := op.state.Began.Add(time.Millisecond); f.To.IsZero() || f.To.After(started) {
		f.To = started // exclude runs enqueued after the start
	}

	selected := func(yield func(node.BulkRun, error) bool) {
		for r, err := range b.sched.Runs(selectionContext(op.ctx, op.state.Action, op.noteUnreadable), f.RunFilter) {
			if err == nil && (!f.matches(&r) || skipReason(op.state.Action, b.sched, &r, &f, op.states) != "") {
				continue
			}
			if !yield(node.BulkRun{ID: store.RunID(r.ID), Keyed: r.Key != "" || r.DebounceKey != ""}, err) {
				return
			}
		}
	}

	batches := bulkActions[op.state.Action].order(internals.Node(b.sched).Runs, op.ctx, selected, node.BulkSize{Batch: op.batchSize})
	err := applyBatches(b, op, batches, func(ids []store.RunID) (int, error) { return b.change(op, ids) })
	if err == nil && op.state.Action == "cancel" && !f.matchesNothing {
		b.reportSurvivors(op, &requested, began)
	}
	return err
}

// reportSurvivors adds a warning to a bulk cancel if runs still match its filter.
func (b *bulkOperationRunner) reportSurvivors(op *bulkOperation, f *runMatcher, began int64) {
	text := internals.Node(b.sched).ReportSurvivors(op.ctx, *internals.Query(b.sched, &f.RunFilter), began, func(run *store.Run) bool {
		r := internals.Run(b.sched, run)
		return !f.matches(&r) || skipReason(op.state.Action, b.sched, &r, f, op.states) != ""
	})
	if text == "" {
		return
	}
	op.mu.Lock()
	defer op.mu.Unlock()
	op.state.Warnings = &[]Warning{{"runs_remain", text}}
}

// applyBatches calls change, which returns how many items it changed, for each batch.
func applyBatches[ID any](b *bulkOperationRunner, op *bulkOperation, batches iter.Seq2[[]ID, error], change func([]ID) (int, error)) error {
	for batch, err := range batches {
		if err != nil {
			return cmp.Or(context.Cause(op.ctx), err)
		}
		if err := applyBatch(b, op, batch, change); err != nil {
			return err
		}
	}
	return context.Cause(op.ctx)
}

// sampling reports whether the runs that must succeed first are still being retried.
func (op *bulkOperation) sampling() bool { return op.state.Done < op.firstBatchSize }

func (op *bulkOperation) batchSize() int {
	switch {
	case op.sampling():
		return op.firstBatchSize - op.state.Done
	case op.rate > 0:
		return max(1, op.rate/10)
	default:
		return math.MaxInt
	}
}

// warnOfPeriod adds the warning of one retry, unless the operation has it already.
func (op *bulkOperation) warnOfPeriod(text string) {
	op.mu.Lock()
	defer op.mu.Unlock()
	var warnings warningCollector
	if op.state.Warnings != nil {
		warnings.list = slices.Clone(*op.state.Warnings) // snapshots share it
	}
	warnings.add(periodWarning, text)
	op.state.Warnings = &warnings.list
}

// change applies the operation's action to a batch of runs, and returns how many changed.
func (b *bulkOperationRunner) change(op *bulkOperation, ids []store.RunID) (int, error) {
	if op.state.Action == "delete" {
		return internals.Node(b.sched).Runs.DeleteBatch(op.ctx, ids, op.noteUnreadable)
	}
	return node.ChangeBatch(node.WithPeriodWarnings(op.ctx, op.warnOfPeriod), ids, func(ctx context.Context, run store.RunID) error {
		id := scheduler.RunID(run)
		err := bulkActions[op.state.Action].apply(b.sched, ctx, id)
		if err == nil && op.state.Action == "retry" {
			op.mu.Lock()
			defer op.mu.Unlock()
			op.retried = append(op.retried, id)
		}
		return err
	})
}

// applyBatch changes the given runs or schedules and waits until the next batch may
// start. Those whose state changed in the meantime are not counted.
func applyBatch[ID any](b *bulkOperationRunner, op *bulkOperation, ids []ID, change func([]ID) (int, error)) error {
	sampling := op.sampling()
	done, err := change(ids)

	op.mu.Lock()
	op.state.Done += done
	op.mu.Unlock()
	if err := cmp.Or(context.Cause(op.ctx), err); err != nil {
		return err
	}
	b.publishIfDue(op)

	if sampling && !op.sampling() {
		return b.awaitSuccess(op, op.retried)
	}
	if !sampling && op.rate > 0 && !clock.Sleep(op.ctx, time.Duration(len(ids))*time.Second/time.Duration(op.rate)) {
		return context.Cause(op.ctx)
	}
	return nil
}

var errFirstBatch = errors.New(message.BulkSampleFailed)

// awaitSuccess waits for the first batch of a bulk retry to succeed. It returns an
// error as soon as one of the runs fails an attempt, even if that run will be retried.
func (b *bulkOperationRunner) awaitSuccess(op *bulkOperation, ids []scheduler.RunID) error {
	for _, id := range ids {
		for {
			r, err := b.sched.Get(op.ctx, id)
			if errors.Is(err, scheduler.ErrNotFound) || r.State == scheduler.Succeeded {
				break
			}
			if err != nil {
				return cmp.Or(context.Cause(op.ctx), err)
			}
			if r.State.Final() || isRetrying(&r) || isPausedOnFailure(&r) {
				return fmt.Errorf("%w: %v: %s", errFirstBatch, id, maskText(r.Error))
			}
			b.publishIfDue(op)
			if !clock.Sleep(op.ctx, 200*time.Millisecond) {
				return context.Cause(op.ctx)
			}
		}
	}

	op.mu.Lock()
	defer op.mu.Unlock()
	op.state.State = "running"
	return nil
}

// A bulkOperationRunner executes this node's bulk operations and shares their
// progress with other nodes through replicated records.
type bulkOperationRunner struct {
	sched   *scheduler.Scheduler
	records *records.Space[Operation]

	mu         sync.Mutex // guards all
	operations map[scheduler.RunID]*bulkOperation
}

const (
	maxOperations      = 16        // running at once on this node
	operationRetention = time.Hour // in memory, after finishing
)

func (b *bulkOperationRunner) find(id scheduler.RunID) *bulkOperation {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.operations[id]
}

// register claims a bulk operation's ID cluster-wide. It returns false if a
// duplicate request on any node did so first.
func (b *bulkOperationRunner) register(ctx context.Context, op *bulkOperation) (bool, error) {
	added, err := b.add(op)
	if !added {
		return false, err
	}
	if b.publish(ctx, op); op.ctx.Err() == nil {
		return true, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.operations, op.state.ID)
	return false, nil
}

// add starts tracking op on this node. It returns false if the ID is already tracked,
// and errTooManyRequests if too many operations are running.
func (b *bulkOperationRunner) add(op *bulkOperation) (added bool, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.operations[op.state.ID] != nil {
		return false, nil
	}

	running := 0
	for id, other := range b.operations {
		switch ended := other.snapshot().Ended; {
		case ended.IsZero():
			running++
		case time.Since(ended) > operationRetention:
			delete(b.operations, id)
		}
	}

	if running >= maxOperations {
		return false, fmt.Errorf("%w: %d bulk operations are in progress", errTooManyRequests, running)
	}
	b.operations[op.state.ID] = op
	return true, nil
}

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
// on this node. Users restricted to certain tenants or queues get ErrNotFound for
// operations that someone else started.
func (b *bulkOperationRunner) lookup(q *apiRequest, id scheduler.RunID) (*bulkOperation, records.Record[Operation], error) {
	var r records.Record[Operation]
	var err error
	op := b.find(id)
	if op != nil {
		r.Value = op.snapshot()
	} else {
		r, err = b.records.Get(q.ctx(), id.String())
	}
	if err == nil && !q.scope.unrestricted() && r.Value.User != q.user {
		return nil, records.Record[Operation]{}, scheduler.ErrNotFound
	}
	return op, r, err
}

// stop cancels a bulk operation on this node, or marks its record so that the owning
// node cancels it when it next publishes progress.
func (b *bulkOperationRunner) stop(q *apiRequest, in bulkOperationPathParams) (Operation, error) {
	if b.find(in.ID) == nil { // an operation on this node can be stopped without a leader
		if err := q.catchUp(b.sched); err != nil {
			return Operation{}, err
		}
	}
	op, r, err := b.lookup(q, in.ID)
	if op != nil {
		op.cancel(errStopped)
		return op.snapshot(), nil
	}
	for err == nil && r.Value.Ended.IsZero() && r.Value.State != "stopping" {
		r.Value.State = "stopping"
		if _, err = b.records.Put(q.ctx(), r.Key, r.Value, r.Version); !errors.Is(err, scheduler.ErrConflict) {
			break
		}

		// A progress update or another stop request was written first.
		tried, conflict := r.Version, err
		if r, err = b.records.Get(scheduler.Linearizable(q.ctx()), r.Key); err == nil && r.Version == tried {
			err = conflict // a size limit, which a retry would hit again
		}
	}
	return r.Value, err
}
