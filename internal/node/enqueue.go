package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// An IDGenerator creates ascending run IDs. The zero value is ready for concurrent use.
type IDGenerator struct{ last atomic.Uint64 }

// Next returns a new ID. Clients create IDs so that they can look up a run after a
// call with an unknown outcome.
//
// IDs ascend even within a millisecond, unless the clock is set back by more than a second.
func (g *IDGenerator) Next(at time.Time) store.RunID {
	const perMilli = 1 << 12
	now := uint64(max(at.UnixMilli(), 0)) * perMilli
	for {
		last := g.last.Load()
		next := now
		if last >= now && last-now < 1000*perMilli {
			next = last + 1
		}
		if g.last.CompareAndSwap(last, next) {
			return store.NewRunID(time.UnixMilli(int64(next/perMilli)), store.Entropy(uint16(next%perMilli), rand.Uint64()))
		}
	}
}

// NewRunID returns an ID for a new run.
func (r *RunService) NewRunID() store.RunID { return r.ids.Next(r.replica.Clock().Now()) }

// Enqueue atomically enqueues e's runs. It fills in missing run IDs, so the caller can
// look the runs up even if the call's outcome is unknown. task names the first run's
// task in traces.
//
// A run ID that is already in use is a [store.ErrConflict], unless e.SkipDuplicates
// is set.
func (r *RunService) Enqueue(ctx context.Context, task string, e *store.Enqueue) error {
	_, err := r.Submit(ctx, task, e)
	return err
}

// Submit is like [RunService.Enqueue], but also reports which of the requested
// runs were skipped or merged into existing ones.
func (r *RunService) Submit(ctx context.Context, task string, e *store.Enqueue) (store.Result, error) {
	if err := r.replica.ApplyDefaults(ctx, e); err != nil {
		return store.Result{}, err
	}
	if err := checkSpecsFit(e); err != nil {
		return store.Result{}, err
	}
	ctx, span := r.tel.StartEnqueue(ctx, task, len(e.Runs))
	r.setTraces(ctx, e)
	if e.AsOf == 0 {
		e.AsOf = r.replica.Raft().Applied()
	}
	for i := range e.Runs {
		run := &e.Runs[i]
		if run.ID.IsZero() {
			run.ID = r.NewRunID() // created after AsOf, so it cannot exist yet
		} else {
			e.Named = true
		}
	}
	res, err := r.enqueueOnce(ctx, e)
	span.End(err)
	return res, err
}

// PrepareStart returns a copy of e, the enqueue of one run that a workflow's step carries,
// with the task's defaults, the run's ID and its trace. It records the enqueue span, as a
// child of the span that the run has captured.
func (r *RunService) PrepareStart(ctx context.Context, task string, e *store.Enqueue) (*store.Enqueue, error) {
	e = &store.Enqueue{Specs: e.Specs, Runs: slices.Clone(e.Runs), SkipDuplicates: true, AsOf: r.replica.Raft().Applied()}
	run := &e.Runs[0]
	run.ID, run.Exists = store.RunID{}, false
	if err := r.replica.ApplyDefaults(ctx, e); err != nil {
		return nil, err
	}
	run.ID = r.NewRunID() // created after AsOf, so it cannot exist yet

	ctx, span := r.tel.StartEnqueue(telemetry.WithCaptured(ctx, run.Trace), task, 1)
	r.setTraces(ctx, e)
	span.End(nil)
	return e, nil
}

// checkSpecsFit rejects run options that exceed a log entry, before the check of quotas decodes
// them. They repeat a label's name for each value, so they can be far larger than their request.
func checkSpecsFit(e *store.Enqueue) error {
	size := 0
	for _, spec := range e.Specs {
		size += len(spec)
	}
	if size > cluster.MaxEntryBytes {
		return nodeerr.CallError(&cluster.TooLargeError{Bytes: size, Limit: cluster.MaxEntryBytes})
	}
	return nil
}

// enqueueOnce enqueues e's runs unless one of their IDs is in use.
//
// The state machine detects duplicates only among unfinished and recent runs. Older
// runs are on disk, so they are checked here, and the command carries the log index
// of that check. If the state machine rejects the index as too old, enqueueOnce
// checks again and retries.
func (r *RunService) enqueueOnce(ctx context.Context, e *store.Enqueue) (res store.Result, err error) {
	for checkIDs := e.Named; ; checkIDs = true {
		if checkIDs {
			if e, err = r.checkUnused(ctx, *e); err != nil {
				return res, err
			}
		}

		if err := r.replica.Confirm(ctx, func() error { return r.checkQuotas(e) }); err != nil {
			return res, err
		}

		if res, err = r.replica.Propose(ctx, store.Command{Kind: store.KindEnqueue, Enqueue: e}); err == nil {
			err = r.replica.ResultError(res)
		}
		if !errors.Is(err, nodeerr.ErrOutdated) {
			return res, err
		}
		if err := r.replica.AwaitOwnWrites(ctx); err != nil {
			return res, err
		}
	}
}

// checkQuotas rejects an enqueue that exceeds a quota, which saves a log entry.
func (r *RunService) checkQuotas(e *store.Enqueue) error {
	var res store.Result
	_, now := r.replica.Now()
	r.replica.View(func(st *store.State) {
		if res = st.Admits(e, now); res.Code != store.CodeQuota {
			return
		}
		q, limit := st.Queue(res.Of), int(st.Bounds(res.Of).MaxWaiting)
		if excess := q.Waiting + len(e.Runs) - limit; limit > 0 && excess > 0 { // otherwise it hit a rate limit, whose delay is exact
			res.N = uint64(r.retryAfter.estimate(&q, excess, now))
		}
	})
	return nodeerr.ResultError(res)
}

// checkUnused verifies that e's run IDs are unused, and returns e with AsOf set to
// the log index of the check. It works on a copy, because the Raft log may still
// reference the original.
//
// Errors: [store.ErrConflict] for an ID in use, unless e.SkipDuplicates is set;
// [store.ErrNotFound] if the call is a retry and the run history no longer reaches
// back to the first try, so that a duplicate cannot be ruled out.
func (r *RunService) checkUnused(ctx context.Context, e store.Enqueue) (*store.Enqueue, error) {
	if e.AsOf = r.replica.Raft().Applied(); e.SkipDuplicates {
		e.Runs = slices.Clone(e.Runs)
	}
	var specs store.Specs
	for i := range e.Runs {
		n := &e.Runs[i]
		_, err := r.Find(n.ID)
		if errors.Is(err, store.ErrNotFound) && r.LiveSuccessor(n.ID) != nil { // the ID still addresses its chain
			err = nil
		}
		switch {
		case err == nil && e.SkipDuplicates:
			n.Exists = true
			continue
		case err == nil:
			return nil, fmt.Errorf("run %v already exists: %w", n.ID, store.ErrConflict)
		case !errors.Is(err, store.ErrNotFound):
			return nil, err
		}
		if err := r.deleteOrphanedSteps(ctx, n.ID); err != nil {
			return nil, err
		}
		retained := true
		if n.Tried != 0 && int(n.Spec) < len(e.Specs) {
			spec, err := specs.Intern(e.Specs[n.Spec])
			if err != nil {
				return nil, fmt.Errorf("run options: %v: %w", err, store.ErrInvalid)
			}
			r.replica.View(func(st *store.State) { retained = st.RemembersRuns(spec, n.Tried) })
		}
		if !retained {
			return nil, fmt.Errorf("cannot determine whether the run was already enqueued: the retained run history does not reach back to the first enqueue attempt at %s: %w",
				time.Unix(0, n.Tried).UTC().Format(time.DateTime+" MST"), store.ErrNotFound)
		}
	}
	return &e, nil
}

// RunNow enqueues a run of a schedule. Reusing id returns [store.ErrConflict].
func (r *RunService) RunNow(ctx context.Context, schedule string, id store.RunID) error {
	if err := r.replica.Check(); err != nil {
		r.NoteRejection(ctx, "", err)
		return err
	}
	err := r.replica.Call(ctx, store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: schedule, Run: id}})
	if err != nil {
		var task string
		if sc := r.replica.Schedule(schedule); sc != nil {
			task = sc.Spec.Task
		}
		r.NoteRejection(ctx, task, err)
	}
	return err
}

// RunNowOnce is [RunService.RunNow] for a call that may be repeated. It succeeds without an effect
// if an earlier try has started the run. guard may be nil.
func (r *RunService) RunNowOnce(ctx context.Context, schedule string, id store.RunID, guard *store.ScheduleGuard) error {
	// The state machine detects only unfinished and recent runs. Older ones are on disk.
	ctx, err := r.replica.CatchUp(ctx)
	if err != nil {
		return err
	}
	if _, err := r.Find(id); !errors.Is(err, store.ErrNotFound) {
		return err
	}

	res, err := r.replica.Propose(ctx, store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: schedule, Run: id}, Guard: guard})
	if err != nil || res.Code == store.CodeConflict && id.Valid() && res.Run == id {
		return err
	}
	return r.replica.ResultError(res)
}
