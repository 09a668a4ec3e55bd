package store

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
)

type enqueueCommandHandler struct {
	*stateMachineContext
	history         *historySegmentTable
	sessions        *sessionTable
	runs            *runTable
	uniques         *uniqueKeyTable
	stepIndex       *stepIndex
	schedules       *scheduleTable
	scheduleHandler *scheduleCommandHandler
	finalizer       *runFinalizer
}

func (h *enqueueCommandHandler) enqueue(e *Enqueue) Result { return h.enqueueFor(RunID{}, e) }

// enqueueFor is enqueue for the runs that a workflow starts, unless workflow is zero.
func (h *enqueueCommandHandler) enqueueFor(workflow RunID, e *Enqueue) Result {
	specs, err := h.specs.internAll(e.Specs)
	if err != nil {
		return Result{Code: CodeInvalid, Text: err.Error()}
	}
	for _, spec := range specs {
		if !h.sessions.KnownTask(spec.Task) {
			return Result{Code: CodeUnknownTask, Text: spec.Task}
		}
		if res := h.sessions.checkSiteOptions(spec, nil); res.Code != OK {
			return res
		}
		if e.Signal != nil && h.sessions.GoesToSite(spec) {
			return unsupportedAtSite(signalsAndUpdates)
		}
	}
	res := h.plan(e, specs)
	if res.Code != OK {
		return res
	}

	if res := h.admit(workflow, specs, res.created(e.Runs)); res.Code != OK {
		return res
	}

	for i := range e.Runs {
		n := &e.Runs[i]
		if id, merged := res.Existing(i); id.IsZero() {
			h.add(n, h.withChosenLimit(specs[n.Spec], n), workflow)
		} else if merged {
			h.mergeDebounced(h.runs.LiveRun(id), n, h.withChosenLimit(specs[n.Spec], n))
		} else if res.Each[i] == CodeStale && n.Debounce.Relayed {
			h.runs.recent.add(n.ID) // so that a redelivery does not get a run of its own
		}
		if n.Debounce != nil && n.Debounce.Relayed {
			h.uniques.raiseWatermark(specs[n.Spec], n)
		}
	}
	if e.Named {
		h.meta.Named = h.meta.Index
	}
	return res
}

// admit checks new runs against their quotas, and charges them. Those of a workflow are exempt
// like its steps: waiting workflows could themselves fill the quota that they wait for.
func (h *enqueueCommandHandler) admit(workflow RunID, specs []*Spec, runs []NewRun) Result {
	queues := h.runs.queues
	if !workflow.IsZero() {
		return queues.checkOversized(specs, runs)
	}
	res := queues.checkQuotas(specs, runs, h.meta.Elapsed)
	if res.Code == OK {
		queues.chargeEnqueue(specs, runs)
	}
	return res
}

func (h *enqueueCommandHandler) add(n *NewRun, spec *Spec, startedBy RunID) {
	r := &Run{
		ID: n.ID, Spec: spec, Input: nilIfEmpty(n.Input), Key: n.Key,
		Clock: n.Clock, Due: n.Due, Created: h.meta.Wall,
	}
	if n.Clock == Elapsed {
		r.Due = h.after(n.Due)
	}

	if n.Unique != "" || len(n.Meta) > 0 || n.Trace != "" || spec.ExpireAfter > 0 || n.Debounce != nil || n.InputSchedule != "" || n.Tick != nil {
		r.More = &RunMore{Unique: n.Unique, Meta: n.Meta, Trace: n.Trace, InputSchedule: n.InputSchedule, Tick: n.Tick}
		r.More.setStartDeadline(spec, h.meta.Elapsed)
	}

	if !startedBy.IsZero() {
		r.More = r.cloneMore()
		r.More.StartedBy = new(startedBy)
	}

	if n.Debounce != nil {
		h.addDebounced(r, n.Debounce)
		return
	}

	if spec.EndAfter > 0 {
		due := r.Due
		if r.Clock == Wall {
			due = max(h.elapsedAt(Wall, r.Due), h.meta.Elapsed)
		}
		r.setDeadline(due)
	}

	if n.Unique != "" {
		h.uniques.acquire(r)
	}
	h.runs.publish(nil, r, EventEnqueued)
}

// retryNow makes a pending run due now, or requeues one that has finished or is paused on failure.
func (h *enqueueCommandHandler) retryNow(c *RunCommand) Result {
	switch r := h.runs.LiveRun(c.ID); {
	case r != nil && r.FailurePause() != nil, c.Row != nil && c.Row.FailurePause() != nil:
		return h.retryPaused(c)
	case r != nil:
		return h.expedite(r)
	}
	if res := checkLocalRetry(c); res.Code != OK {
		return res
	}
	if res := h.checkRetry(c); res.Code != OK {
		return res
	}
	h.retryFinished(c, new(WaitUpdate))
	return Result{}
}

// expedite skips a pending run's remaining delay and its steps' retry delays. It does not
// skip waiting for steps, or for earlier runs with the same schedule or debounce key.
func (h *enqueueCommandHandler) expedite(r *Run) Result {
	switch n, more := h.finalizer.expedite(r, true); {
	case more:
		return Result{Code: CodeOutdated, Run: r.ID} // the next call handles the rest
	case n > 0:
		return Result{}
	case h.refusesRetry(r):
		return retryRefusal(r)
	case h.timeUntilDue(r) <= 0 && h.meta.Leap == nil && format.RetryKeepsPlace.Open(h): // a leap may hold due runs
		h.restartTotalTimeout(r)
		return Result{}
	case r.Debouncing():
		return h.reschedule(&Reschedule{ID: r.ID, SetDue: true})
	case r.Due == Never && (r.Step != nil || r.Steps() != nil): // blocked by steps
		return Result{}
	}
	if sc := h.schedules.scheduleOf(r); sc != nil {
		if _, waits := sc.WaitsFor(r.ID); waits { // blocked by the overlap policy
			return Result{}
		}
	}

	n := *r
	n.Clock, n.Due, n.Asked = Elapsed, h.meta.Elapsed, false
	if !n.hasStarted() {
		n.setDeadline(n.Due)
	}
	h.runs.publish(r, &n, EventRescheduled)
	return Result{}
}

// refusesRetry reports whether the retry of the unfinished run r is rejected if it skips no backoff.
func (h *enqueueCommandHandler) refusesRetry(r *Run) bool {
	return r.State != Scheduled || r.Becomes().Final() && r.Becomes() != Succeeded && format.EndingRefusesRetry.Open(h)
}

func retryRefusal(r *Run) Result {
	if r.State != Scheduled {
		return alreadyStarted(r)
	}
	return Result{Code: CodeConflict, Run: r.ID, Text: "run is ending as " + r.Becomes().String() + ": retry it once its handlers and cleanup steps have finished"}
}

// restartTotalTimeout makes the total timeout of the due run r count from now, unless r has started.
func (h *enqueueCommandHandler) restartTotalTimeout(r *Run) {
	if r.hasStarted() || r.Spec.EndAfter == 0 {
		return
	}
	n := *r
	n.setDeadline(h.meta.Elapsed)
	h.runs.publish(r, &n, EventRescheduled)
}

func (h *enqueueCommandHandler) checkRetry(c *RunCommand) Result {
	if c.Row == nil {
		return Result{Code: CodeNotFound, Run: c.ID}
	}
	if c.Row.ID != c.ID || c.Row.Spec == nil || !c.Row.State.Final() || c.Row.State == Succeeded {
		return Result{Code: CodeFinal, Run: c.ID, N: uint64(c.Row.State)}
	}
	if c.Row.Step != nil && (!h.AtLevel(Level2) || !c.Row.retryableCleanup()) {
		return Result{Code: CodeConflict, Run: c.ID, Text: "it is a step: retry its run, or ask for a new one if that has succeeded"}
	}
	if res := h.finalizer.checkCleanupRetry(c.Row); res.Code != OK {
		return res
	}
	if st := c.Row.Steps(); st != nil && st.Undone {
		return Result{Code: CodeOver, Run: c.ID, Text: "steps of it were undone, so it cannot go on: RunAgain begins a new run like it"}
	}

	// Apply cannot read the history, so verify that Row is still current.
	if c.AsOf < h.meta.Forgotten {
		return Result{Code: CodeOutdated, Run: c.ID}
	}
	if h.runs.recent.addedAfter(c.ID, c.AsOf) {
		return Result{Code: CodeConflict, Run: c.ID, Text: "run has moved on"}
	}

	if sc := h.schedules.scheduleOf(c.Row); sc != nil && len(sc.Waiting) >= maxWaiting {
		return Result{Code: CodeFull, Run: c.ID, Text: fmt.Sprintf("%d starts of its schedule wait for their turn already", len(sc.Waiting))}
	}
	if m := c.Row.More; m != nil && m.Unique != "" {
		if holder, held := h.uniques.UniqueHolder(c.Row.Spec.Task, c.Row.Spec.ScopeUnique(m.Unique), h.meta.Elapsed); held && holder != c.ID {
			return Result{Code: CodeUnique, Run: holder, Text: m.Unique}
		}
	}
	if d := c.Row.DebounceState(); d != nil && !h.uniques.debounced.get(c.Row.Spec, d.Key).current.IsZero() {
		return Result{Code: CodeConflict, Run: c.ID, Text: "another run with its debounce key is unfinished"}
	}

	// Replay needs the step rows to skip completed work.
	if c.Row.hasSteps() {
		switch seg := h.history.segments[c.Segment]; {
		case seg == nil: // dropped or moved since Row was read
			return Result{Code: CodeOutdated, Run: c.ID}
		case seg.Torn:
			return Result{Code: CodeOver, Run: c.ID, Text: "the history of its steps is gone, so they would all run again: RunAgain begins a new run like it"}
		}
	}
	return Result{}
}

// retryFinished requeues a finished run. The run keeps its ID, input and attempt
// history. The command must have passed checkRetry, or be in parent.Resume.
func (h *enqueueCommandHandler) retryFinished(c *RunCommand, parent *WaitUpdate) {
	n := *c.Row
	n.Spec = h.specs.internSpec(n.Spec)
	n.More = n.cloneMore()
	n.beginRetry(h.meta.Elapsed)
	h.dismissKeptSteps(n.ID)
	h.runs.streams.retry(&n)
	if old := n.More.Steps; old != nil {
		*n.editSteps() = Steps{Added: old.Added, Tidied: old.Tidied, Signals: old.Signals, AtMostOnce: old.AtMostOnce, StrictSteps: old.StrictSteps} // unread signals survive
		n.More.Steps.Published, n.More.Steps.Waits = old.Published, old.Waits.cloneForRetry()
		h.stepIndex.ensure(n.ID)
	}
	n.More.setStartDeadline(n.Spec, n.Due)
	h.finalizer.suspendDeadlines(&n)
	switch {
	case slices.Contains(parent.RenewDeadline, n.ID):
	case slices.Contains(parent.KeepDeadline, n.ID): // it has passed
		h.finalizer.keepEndBy(&n, h.meta.Elapsed)
	default:
		h.finalizer.keepChildDeadline(&n, c.Row)
	}
	n.More.EndedWithParent = false
	if n.More.Unique != "" {
		h.uniques.acquire(&n)
	}
	if d := n.More.Debounce; d != nil {
		h.uniques.debounced.add(n.Spec, d.Key, n.ID)
		n.setDebounce(DebounceState{Key: d.Key, Calls: d.Calls, Since: n.Due, Due: n.Due, Superseded: h.uniques.outcomes.superseded(c.Row)})
	}

	// The next flush deletes its history row.
	n.More.Home = c.Segment.Part + 1
	h.history.removeRun(c.Segment, c.Row)
	h.history.unsettled.remove(n.ID)

	if n.Step != nil {
		if n.Step.When == StepNow {
			h.finalizer.resumeChild(&n)
		} else {
			h.finalizer.retryCleanup(&n)
		}
		return
	}
	h.scheduleHandler.addRetriedRun(&n)
	h.runs.publish(nil, &n, EventRescheduled)
}

// beginRetry makes r due at now, in monotonic ns, with a new retry budget and total
// timeout. It modifies r and r.More in place.
func (r *Run) beginRetry(now int64) {
	r.State, r.Clock, r.Due = Scheduled, Elapsed, now
	r.Finished, r.Index, r.Failures, r.Crashes, r.Asked = 0, 0, 0, 0, false
	r.More.Revived++
	if !r.More.Missed { // it counts as a new run
		r.More.FirstDue = 0
	}
	r.More.Quarantine, r.More.Merged = nil, nil
	r.More.Site = r.HubSource()
	r.More.Unread, r.More.Failing, r.More.Holds, r.More.TimedOut = 0, 0, 0, false
	r.setDeadline(now)
}

// duplicateRunChecker detects repeated run IDs and unique keys within a command. It
// does not allocate for IDs in ascending order, as generated IDs are.
type duplicateRunChecker struct {
	runs      []NewRun
	known     map[RunID]struct{}
	holders   map[string]RunID
	debounced map[debounceKeyHash]debounceGroup
}

// repeatsID reports whether run i of the enqueue command has the same ID as an earlier one.
// Calls must be in ascending order of i.
func (c *duplicateRunChecker) repeatsID(i int) bool {
	if c.known == nil {
		if i == 0 || c.runs[i-1].ID.Compare(c.runs[i].ID) < 0 {
			return false
		}
		c.known = make(map[RunID]struct{}, len(c.runs))
		for j := range c.runs[:i] {
			c.known[c.runs[j].ID] = struct{}{}
		}
	}
	_, duplicate := c.known[c.runs[i].ID]
	c.known[c.runs[i].ID] = struct{}{}
	return duplicate
}

// claimKey detects a unique key that appears twice in one enqueue command. If an
// earlier run in the command claimed key, it returns that run's ID and true.
// Otherwise it claims key for run id and returns false.
func (c *duplicateRunChecker) claimKey(task, key string, id RunID) (RunID, bool) {
	if len(c.runs) == 1 {
		return RunID{}, false
	}
	key = uniqueKey(task, key)
	if first, held := c.holders[key]; held {
		return first, true
	}
	if c.holders == nil {
		c.holders = make(map[string]RunID, len(c.runs))
	}
	c.holders[key] = id
	return RunID{}, false
}
