package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runchange"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// RunChanges is the result of [Scheduler.ChangeRuns]. Each matching run that it examined is
// counted once, in Changed or in Skipped.
type RunChanges struct {
	Changed int `json:"changed"`

	// Skipped counts the runs that keep all their options, by reason:
	//   - "unchanged": it has the options already.
	//   - "running": repeat the call once its attempt has ended.
	//   - "not retryable", "not a task" or "deleted": no handler would use them.
	//   - "deadline passed" or "over quota": with them, it would fail or never start.
	//   - "queue paused", "queue ordered", "queue permit", "queue full" or "debounced": it cannot
	//     move to another queue.
	//   - "at most once": it cannot have several attempts.
	//   - "site": a site has a copy of it, or could not execute it.
	//   - "no definition" or "regional label": its task has no value for it; see [FromTask].
	Skipped map[string]int `json:"skipped,omitempty"`

	// Differences counts the changed runs by old and new value, in a text for display such as
	// "timeout: 1s -> 5m0s". It has at most 50 entries.
	Differences map[string]int `json:"differences,omitempty"`

	// Warnings describes effects that are probably unintended, each with its remedy: a run moves to
	// another queue while a run with the same limited key is active. It has at most ten entries.
	Warnings []string `json:"warnings,omitempty"`
}

// ChangeRuns changes the options of the pending and failed runs that match f, including steps
// and waiting workflows. Use it after deploying a corrected task, because stored runs keep the
// options with which they were enqueued. [Scheduler.PreviewRunChanges] is its dry run.
//
// opts are any of [FromTask], [Timeout], [TotalTimeout], [HeartbeatTimeout], [ExpireAfter],
// [Retry], [InQueue], [Priority], [Requires] and [Uses]. Retry replaces the whole [Backoff].
// Requires and Uses replace only the label or resource that they name.
//
// It starts and fails nothing: a run keeps its state and its due time, so follow it with
// [Scheduler.RetryMany]. A run also keeps its ID, input, tenant, keys, checkpoint and [AtMostOnce].
// A running attempt keeps its options. ChangeRuns waits up to five seconds for such attempts to
// end, and then skips their runs.
//
// If f selects no states, it matches unfinished, failed and expired runs. f.Limit counts only the
// runs that change, newest first. Each run changes atomically, and the call has one audit log
// entry. After an error, the result covers the work done, and calling again continues it.
//
// Errors: [ErrInvalid] for no options or any other option, or if f has no condition besides
// Limit; [ErrFormatLevel] below format level 9; those of [Scheduler.Runs]; the common write errors
// listed in the package documentation.
func (s *Scheduler) ChangeRuns(ctx context.Context, f RunFilter, opts ...RunOption) (_ RunChanges, err error) {
	defer annotate(&err, "change runs")
	op, q, err := beginRunChange(ctx, s, &f, opts)
	if err != nil || f.hasEmptyList() {
		return RunChanges{}, err
	}

	n := componentsOf(s).node
	ctx = n.Replica.BulkOperation(ctx, f.auditParams())
	_, err = node.ChangeMany(ctx, op.Batches(ctx, n.Runs.List(ctx, q), node.BulkSize{Total: f.Limit}), op.Apply)
	return RunChanges(op.Counts()), err
}

// PreviewRunChanges returns what [Scheduler.ChangeRuns] would do now, and has the same errors. It
// changes nothing, and does not wait for running attempts.
func (s *Scheduler) PreviewRunChanges(ctx context.Context, f RunFilter, opts ...RunOption) (_ RunChanges, err error) {
	defer annotate(&err, "preview change of runs")
	op, q, err := beginRunChange(ctx, s, &f, opts)
	if err != nil || f.hasEmptyList() {
		return RunChanges{}, err
	}

	changed := 0
	for run, err := range componentsOf(s).node.Runs.List(ctx, q) {
		if err != nil {
			return RunChanges{}, err
		}
		if op.Preview(run) {
			changed++
		}
		if f.Limit > 0 && changed == f.Limit {
			break
		}
	}
	return RunChanges(op.Counts()), nil
}

// FromTask makes [Scheduler.ChangeRuns] take the named options from the current definition of
// each run's task, even where the run's caller or schedule had set them. Anywhere else it is invalid.
//
// The names are those of files and the HTTP API: timeout, total_timeout, heartbeat_timeout,
// expire_after, attempts, backoff, max_backoff, backoff_factor, backoff_jitter, queue, priority,
// requires and uses. "retry" stands for attempts and the four backoff options.
//
// An option that the task does not set returns to its default. A run keeps its site, and any label
// on which the task's processes differ, such as their region.
func FromTask(options ...string) RunOption {
	misplaced := func(s *runSettings) { s.check(fmt.Errorf("FromTask applies only to ChangeRuns: %w", ErrInvalid)) }
	return &fromTaskOption{misplaced, slices.Clone(options)}
}

type fromTaskOption struct {
	runOption
	names []string
}

// beginRunChange validates a change, and returns its operation and the query for its runs.
func beginRunChange(ctx context.Context, s *Scheduler, f *RunFilter, opts []RunOption) (*runchange.Operation, *store.Query, error) {
	if !f.hasCondition() {
		return nil, nil, fmt.Errorf("filter must have at least one condition: %w", ErrInvalid)
	}
	change, err := newRunChange(opts)
	if err := cmp.Or(err, f.check()); err != nil {
		return nil, nil, err
	}
	if err := s.checkAsOwner(ctx); err != nil {
		return nil, nil, err
	}
	if ctx, err = s.catchUp(ctx); err != nil {
		return nil, nil, err
	}

	n := componentsOf(s).node
	q := f.query(n.Replica.Now())
	if len(f.States) == 0 && !f.Retrying {
		q.States = runchange.DefaultStates
	}
	op, err := runchange.New(ctx, n, change, nil)
	return op, q, err
}

func newRunChange(opts []RunOption) (*runspec.Change, error) {
	var fromTask []string
	var withValues []RunOption
	for _, o := range opts {
		switch named, ok := o.(*fromTaskOption); {
		case !ok:
			withValues = append(withValues, o)
		case len(named.names) == 0:
			return nil, fmt.Errorf("FromTask must name at least one option: %w", ErrInvalid)
		default:
			fromTask = append(fromTask, named.names...)
		}
	}

	set := runSettings{spec: runspec.Default("")}
	set.apply(withValues)
	switch {
	case set.err != nil:
		return nil, set.err
	case set.own&store.OwnDue != 0 || !set.at.IsZero():
		return nil, fmt.Errorf("the due time cannot be changed: use Reschedule: %w", ErrInvalid)
	case !set.id.IsZero() || set.debounce != nil:
		return nil, fmt.Errorf("the ID and the debounce key cannot be changed: %w", ErrInvalid)
	}
	t := runspec.RunTemplate{Spec: &set.spec, Meta: set.meta, Unique: set.unique, DebounceMaxDelay: int64(set.debounceMax)}
	change, err := runspec.NewChange(runspec.ValuesOf(t, set.own, set.removed), fromTask)
	if err != nil || set.choseLimit {
		return change, err
	}
	return change.WithDefaultLimit(), nil
}

// Reschedule atomically changes a pending run's due time, priority or queue. opts
// are any of [In], [At], [Priority] and [InQueue]. The run keeps its ID, input, keys
// and attempts, and may be one that is waiting to retry. For other options, or many runs,
// use [Scheduler.ChangeRuns].
//
// [ExpireAfter] still counts from the enqueue. [TotalTimeout] counts from the new
// due time if the run has never started. Reschedule requires every node to support
// format level 2; see [ErrFormatLevel].
//
// Errors: [ErrNotFound]; [ErrInvalid] for no options or any other option;
// [ErrOverloaded] if the new queue is full; [ErrConflict] if the run
//   - has finished, is running or is assigned to a worker, which can happen 100 ms
//     before it is due,
//   - is blocked by other steps or by its schedule's overlap policy,
//   - would expire or time out before the new due time, or
//   - would change its queue although it is debounced or has steps.
func (s *Scheduler) Reschedule(ctx context.Context, id RunID, opts ...RunOption) (err error) {
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.Reschedule(ctx, id, opts...)
	}
	defer annotate(&err, "reschedule run %v", id)
	c, err := newReschedule(id, opts)
	if err != nil {
		return err
	}
	if err := s.checkAndSyncRun(ctx, id); err != nil {
		return err
	}
	return componentsOf(s).node.Runs.Reschedule(ctx, c)
}

// Reschedule changes the run's due time, priority or queue; see [Scheduler.Reschedule].
// With [Task.Find], it moves a delayed run that is known only by its [Unique] key.
//
// It also returns [ErrInvalid] if the future's client neither is nor wraps a [Scheduler]
// or a client of package remote or schedulertest.
func (f Future[Out]) Reschedule(ctx context.Context, opts ...RunOption) error {
	return rescheduleFuture(ctx, &f.futureRef, opts)
}

// A rescheduler is a [Client] that can change pending runs.
type rescheduler interface {
	Reschedule(ctx context.Context, id RunID, opts ...RunOption) error
}

func rescheduleFuture(ctx context.Context, f *futureRef, opts []RunOption) error {
	if f.client == nil {
		return opError(errNoClient, "reschedule run %v", f.id)
	}
	c, ok := bridge.As[rescheduler](f.client)
	if !ok {
		return opError(unsupportedError(f.client, "Reschedule"), "reschedule run %v", f.id)
	}
	return c.Reschedule(callerContext(ctx, f.client), f.id, opts...)
}

func newReschedule(id RunID, opts []RunOption) (*store.Reschedule, error) {
	unset := runSettings{delay: -1, spec: store.Spec{Priority: math.MaxUint8}} // no valid option sets these
	set := unset
	if set.apply(opts); set.err != nil {
		return nil, set.err
	}

	c := &store.Reschedule{ID: store.RunID(id), Queue: set.spec.Queue}
	if c.SetDue = set.delay != unset.delay; c.SetDue {
		c.Clock, c.Due = set.due()
	}
	if c.SetPriority = set.spec.Priority != unset.spec.Priority; c.SetPriority {
		c.Priority = set.spec.Priority
	}

	set.delay, set.at, set.spec.Priority, set.spec.Queue, set.own = unset.delay, time.Time{}, unset.spec.Priority, "", 0
	if len(opts) == 0 || !reflect.DeepEqual(set, unset) {
		return nil, fmt.Errorf("options must be one or more of In, At, Priority and InQueue: %w", ErrInvalid)
	}
	return c, nil
}
