package workflow

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// An independent run has two steps. The start step is stored together with the run, and is never
// repeated. The watch step receives the run's outcome, and the handler waits on it. The watch is
// declared immediately, because the run may be deleted before the handler waits.

// Start enqueues the run that build returns, unless an earlier attempt has done so in the
// named step, and returns the run's ID. plain is its input before the codec.
//
// Errors: any error from build or [StepTracker.Flush]; [store.ErrDuplicate]; see also
// [StepTracker.AbortMismatch].
func (t *StepTracker) Start(ctx context.Context, name, task string, plain []byte, build func() (*store.Enqueue, error)) (run store.RunID, isNew bool, err error) {
	n := store.NewStep{Step: store.Step{Name: name, Kind: store.StepValue}}
	if s := t.callerBranches(); s != nil {
		s.admit()
	}
	if err := t.admitStep(ctx, &n.Step); err != nil {
		return run, false, err
	}

	var record *store.Run
	err = t.locked(ctx, func(logCtx context.Context) error {
		found, err := t.reserveNameLocked(logCtx, name, sequential)
		if err != nil {
			return err
		}
		t.outcomes.markProgress()
		n.Run.ID = found.id
		setNesting(&n.Step, t.scopes.current(ctx))
		if record, err = t.valueRecordLocked(logCtx, name, found, store.Succeeded); err != nil {
			return err
		}
		found.record = record // it may be inherited
		t.noteStepLocked(logCtx, found, &n.Step, task, plain)
		if record != nil {
			return checkStarted(record, task)
		}
		return nil
	})
	switch isNew = record == nil; {
	case err != nil:
	case isNew && t.probe != nil:
		err = t.endProbe(ctx)
	case isNew:
		record, err = t.enqueue(ctx, n, task, build)
	}
	if err != nil {
		return run, false, err
	}

	t.CheckInput(ctx, n.Run.ID, plain)
	err = t.withLock(ctx, func(logCtx context.Context) error { return t.watchLocked(logCtx, record, isNested(&n.Step)) })
	return record.Step.Started().Run, isNew, err
}

// checkStarted returns a mismatch unless the recorded step r has started a run of task.
func checkStarted(r *store.Run, task string) error {
	switch started := r.Step.Started(); {
	case started == nil:
		return mismatchErrorf("step %q was recorded as another kind of step, but the current code uses its name for Start", r.Step.Name)
	case started.Task != task && task != "": // without a name, the task is invalid
		return mismatchErrorf("step %q started a run of task %q, but the current code starts task %q", r.Step.Name, started.Task, task)
	}
	return nil
}

// enqueue stores the step n along with its run, and returns the step's record.
func (t *StepTracker) enqueue(ctx context.Context, n store.NewStep, task string, build func() (*store.Enqueue, error)) (record *store.Run, err error) {
	if n.Enqueue, err = build(); err != nil {
		return nil, t.Check(ctx, err)
	}
	n.Run.Input = n.Enqueue.Runs[0].Input // for the [workGuard], since the run may be deleted
	n.Step.More = &store.StepMore{Started: &store.IndependentRun{Task: task}}

	err = t.locked(ctx, func(logCtx context.Context) error {
		// The step is written alone, so that its rejection affects no other.
		if err := t.flushLocked(logCtx); err != nil {
			return err
		}
		t.outcomes.listReceived(&n.Step)
		t.publisher.newStep = t.publisher.newStep || t.history.pastRecords()
		t.addLocked(n, t.host.ValueSpec())
		if err := t.flushLocked(logCtx); err != nil {
			if t.batch.sent == 0 { // a later write must not start the run after all
				t.batch.steps = slices.DeleteFunc(slices.Clone(t.batch.steps), func(s store.NewStep) bool { return s.Enqueue != nil })
			}
			return err
		}
		record, err = t.log.Step(logCtx, n.Run.ID)
		return err
	})
	return record, err
}

// watchLocked declares the watch step for the run that the given start step enqueued.
func (t *StepTracker) watchLocked(ctx context.Context, start *store.Run, nested bool) error {
	// The node may attach the run's result to a watch, and many would not fit in one command.
	if slices.ContainsFunc(t.batch.steps, func(n store.NewStep) bool { return n.Step.Kind == store.StepWatch }) {
		if err := t.flushLocked(ctx); err != nil {
			return err
		}
	}

	run := start.Step.Started().Run
	watch := store.Step{
		Name: retryplan.InternalName("outcome", start.Step.Name), Kind: store.StepWatch, Optional: true, Nested: nested,
		More: &store.StepMore{Watch: &store.RunWatch{Run: run}},
	}
	found, err := t.declareLocked(ctx, store.NewStep{Step: watch}, t.host.ValueSpec(), inserted, nil)
	if err != nil {
		return err
	}
	if t.watches == nil {
		t.watches = make(map[store.RunID]store.RunID)
	}
	t.watches[run] = found.id
	t.notePassedLocked(start.Step.Number)
	t.probe.noteWatch(start, found.record)
	return nil
}

// StepFor returns the step of this attempt that provides the outcome of run id: the run itself, or
// its watch if the handler has started it. ok is false if the attempt has no such step.
func (t *StepTracker) StepFor(id store.RunID) (step store.RunID, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, ok := t.declared[id]; ok {
		return id, true
	}
	step, ok = t.watches[id]
	return step, ok
}

// noteWatch records that a replay may read the result of the watch step, instead of the result of
// the start step. p and watch may be nil.
func (p *Probe) noteWatch(start, watch *store.Run) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.unread, start.Step.Name)
	if watch != nil && watch.State == store.Succeeded {
		p.unread[watch.Step.Name] = watch
	}
}
