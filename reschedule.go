package scheduler

import (
	"context"
	"fmt"
	"math"
	"reflect"
	"time"

	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/store"
)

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
