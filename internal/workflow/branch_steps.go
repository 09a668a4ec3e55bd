package workflow

import (
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// maxRereadSteps limits the signal waits and timers that are read again when a step finishes.
const maxRereadSteps = 32

// awaitedSteps follows the steps that branches wait for, and offers their outcomes to the
// waits. A step is read once and then watched, so a turn costs the same however many there are.
type awaitedSteps struct {
	tracker  *StepTracker
	calls    *backgroundCalls
	outcomes *outcomeQueue

	byID      map[store.RunID]*awaitedStep
	unstored  []*awaitedStep        // still buffered, so that many share a write
	unwatched lazySet[*awaitedStep] // of open
	open      lazySet[*awaitedStep] // stored and unfinished
	soon      lazySet[*awaitedStep] // of open; see [StepTracker.mayFinishSoon]
	passive   lazySet[*awaitedStep] // of open: signal waits and timers
	stale     bool                  // see mayHideOutcome

	listeners map[string]int       // counts the signal waits in byID, by signal
	received  lazySet[store.RunID] // steps whose outcome a branch has seen
}

// An awaitedStep is a step for which at least one branch waits.
type awaitedStep struct {
	id       store.RunID
	signal   string     // that it receives, if any
	record   *store.Run // nil while it is buffered
	repeats  []uint32   // keys of its successes before a manual retry
	reopened bool       // it was withdrawn, and an earlier attempt waited on under another step
	waits    []*branchWait
	users    int // waits that have not released it
	unwatch  context.CancelFunc
}

func (a *awaitedSteps) init(t *StepTracker, calls *backgroundCalls, outcomes *outcomeQueue) {
	a.tracker, a.calls, a.outcomes, a.byID = t, calls, outcomes, make(map[store.RunID]*awaitedStep)
	a.listeners = make(map[string]int)
}

// addLocked makes w wait for the given steps. Call release afterward, even on an error.
func (a *awaitedSteps) addLocked(ctx context.Context, w *branchWait, ids []store.RunID) error {
	for _, id := range ids {
		step, err := a.findLocked(ctx, a.tracker.signals.current(id))
		if err != nil {
			return err
		}
		step.users++
		step.waits, w.steps = appendWait(step.waits, w), append(w.steps, step)
		if step.record != nil {
			a.announce(step, w)
		}
	}
	return nil
}

func (a *awaitedSteps) findLocked(ctx context.Context, id store.RunID) (*awaitedStep, error) {
	if step := a.byID[id]; step != nil {
		return step, nil
	}
	a.outcomes.baseKey(id) // now, because the order of reads differs in a replay

	step, batch := &awaitedStep{id: id}, &a.tracker.batch
	switch buffered := batch.find(id); {
	case buffered != nil && buffered.Step.When != store.StepNow:
		return nil, cleanupWaitError(buffered.Step.Name)
	case buffered != nil || slices.Contains(batch.resume, id):
		a.unstored = append(a.unstored, step)
		a.stale = a.stale || buffered != nil && buffered.Step.Kind == store.StepSignal
	default:
		if err := a.loadLocked(ctx, step); err != nil {
			return nil, err
		}
	}
	if w := a.tracker.signals.find(id); w != nil {
		step.signal = w.spec.Task
	}
	a.byID[id] = step
	a.listeners[step.signal]++
	return step, nil
}

// loadLocked reads a step for the first time.
func (a *awaitedSteps) loadLocked(ctx context.Context, step *awaitedStep) error {
	t := a.tracker
	r, err := t.log.Step(ctx, step.id)
	if err != nil {
		return err
	}
	if r.Step.When != store.StepNow && !r.State.Final() {
		return cleanupWaitError(r.Step.Name)
	}
	if err := a.loadEarlierLocked(ctx, step, r); err != nil {
		return err
	}

	if !r.State.Final() {
		a.open.add(step)
		a.unwatched.add(step)
		if t.mayFinishSoon(r) {
			a.soon.add(step)
		}
		if r.Step.Kind != store.StepTask {
			a.passive.add(step)
		}
	}
	a.update(step, r)
	return nil
}

// loadEarlierLocked finds the other records under which the order may list the step r.
func (a *awaitedSteps) loadEarlierLocked(ctx context.Context, step *awaitedStep, r *store.Run) error {
	t := a.tracker
	find := func(id store.RunID) (*store.Run, error) { return t.log.Step(ctx, id) }
	if w := t.signals.find(r.ID); w != nil && t.signals.wasWithdrawn(r) {
		later, err := retryplan.AppendRecords(nil, find, t.run, w.replacementName(retryplan.AfterAbandonment))
		step.reopened = len(later) > 0
		return err
	}
	if t.history.generation == 0 || !a.outcomes.replaying() {
		return nil
	}

	records, err := retryplan.AppendRecords(nil, find, t.run, r.Step.Name)
	for _, earlier := range records {
		if earlier.ID != r.ID && earlier.State == store.Succeeded {
			step.repeats = append(step.repeats, a.outcomes.keyOf(earlier))
		}
	}
	return err
}

// update stores a newer record of a step.
func (a *awaitedSteps) update(step *awaitedStep, r *store.Run) {
	if step.record != nil && (!r.State.Final() || !a.open[step]) {
		return
	}
	step.record = r
	if r.State.Final() {
		a.forget(step)
		a.stale = true
	}
	for _, w := range step.waits {
		if !w.over {
			a.announce(step, w)
		}
	}
}

// announce passes the record of a step to one of its waits.
func (a *awaitedSteps) announce(step *awaitedStep, w *branchWait) {
	if key := a.outcomes.keyOf(step.record); !w.race && w.key != key {
		a.outcomes.add(w, key, step.repeats...)
	}
	if step.reopened {
		a.outcomes.unlisted = append(a.outcomes.unlisted, w)
	}
	if step.record.State.Final() {
		a.outcomes.offer(w, step.id, step.record)
	}
}

// mayHideOutcome reports whether a signal or timer may have finished before the known
// outcomes. Reads are not a snapshot, and a new wait may find a buffered signal.
func (a *awaitedSteps) mayHideOutcome() bool { return a.stale }

// refreshLocked stores the buffered steps, and reads those that may have finished.
func (a *awaitedSteps) refreshLocked(ctx context.Context) error {
	if len(a.unstored) > 0 {
		if err := a.tracker.flushLocked(ctx); err != nil {
			return err
		}
	}
	for _, step := range a.unstored {
		if step.users == 0 {
			continue
		}
		if err := a.loadLocked(ctx, step); err != nil {
			return err
		}
	}

	reread := a.stale && len(a.passive) <= maxRereadSteps && a.outcomes.earliest() != nil
	a.unstored, a.stale = nil, false
	if !reread {
		return nil
	}
	for step := range a.passive {
		r, err := a.tracker.log.Step(ctx, step.id)
		if err != nil {
			return err
		}
		a.update(step, r)
	}
	return nil
}

// errWatchFailed wraps the error of a step's watch.
var errWatchFailed = errors.New("cannot wait for a step")

// watch awaits each open step on a goroutine of its own.
func (a *awaitedSteps) watch(ctx context.Context) {
	for step := range a.unwatched {
		watching, cancel := context.WithCancel(ctx)
		step.unwatch = cancel
		a.calls.goroutines.Go(func() {
			r, err := a.tracker.log.Await(watching, step.id, 0)
			if watching.Err() != nil {
				return
			}
			a.calls.post(func() error {
				if err != nil {
					return errors.Join(errWatchFailed, err)
				}
				a.update(step, r)
				return nil
			})
		})
	}
	a.unwatched = nil
}

// records returns the open steps, in the order of their numbers.
func (a *awaitedSteps) records() []*store.Run {
	runs := make([]*store.Run, 0, len(a.open))
	for step := range a.open {
		runs = append(runs, step.record)
	}
	slices.SortFunc(runs, func(x, y *store.Run) int { return int(x.Step.Number) - int(y.Step.Number) })
	return runs
}

// release ends w and its interest in its steps.
func (a *awaitedSteps) release(w *branchWait) {
	w.end()
	for _, step := range w.steps {
		step.users--
		if step.users == 0 {
			a.forget(step)
			delete(a.byID, step.id)
			a.listeners[step.signal]--
		}
	}
	w.steps = nil
}

func (a *awaitedSteps) forget(step *awaitedStep) {
	delete(a.open, step)
	delete(a.unwatched, step)
	delete(a.soon, step)
	delete(a.passive, step)
	if step.unwatch != nil {
		step.unwatch()
	}
}

// abandonLocked gives up the steps among runs for which no other branch waits.
func (a *awaitedSteps) abandonLocked(runs []*store.Run) {
	runs = slices.DeleteFunc(runs, func(r *store.Run) bool { return a.byID[r.ID] != nil })
	a.tracker.outcomes.markHandled(a.tracker.abandonLocked(runs)...)

	// An abandoned wait must not take a signal for which a branch is waiting.
	a.tracker.signals.withdrawAbandoned(func(w *signalWaiter) bool { return a.listeners[w.spec.Task] > 0 })
}

func (a *awaitedSteps) close() {
	for step := range a.open {
		a.forget(step)
	}
}
