package store

import (
	"cmp"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/chainid"
	"github.com/escapement-go/scheduler/internal/format"
)

// canceledWithParent is the error of a step whose workflow failed or was canceled.
const canceledWithParent = "canceled: its run has ended"

// CanceledWithParent reports whether a step was canceled only because its workflow
// failed or was canceled.
func (r *Run) CanceledWithParent() bool {
	return r.State == Canceled && r.More != nil && strings.HasPrefix(r.More.Error, canceledWithParent)
}

// usesWaits reports whether c has a [WaitUpdate], or a step with More, Marker or
// Nested set. These fields were added in data format [Level2].
func usesWaits(c *Command) bool {
	return c.Steps != nil && (c.Steps.Waits != nil || slices.ContainsFunc(c.Steps.Steps, func(n NewStep) bool {
		return n.Step.More != nil || n.Step.Marker || n.Step.Nested
	}))
}

func usesWaitAny(c *Command) bool {
	return c.Complete != nil && slices.ContainsFunc(c.Complete.Reports, func(r Report) bool { return r.AwaitsAny })
}

// onlyRecordsWaits reports whether a is pure bookkeeping: it has a [WaitUpdate] or
// marker steps ([Step].Marker), and no other steps.
func (a *AddSteps) onlyRecordsWaits() bool {
	return (a.Waits != nil || len(a.Steps) > 0) && !slices.ContainsFunc(a.Steps, func(n NewStep) bool { return !n.Step.Marker })
}

// validateWaitUpdate validates a.Waits, if set, for workflow r. needable is the set
// of steps that a's new steps may depend on, and validateWaitUpdate may add to it.
func (h *workflowStepCommandHandler) validateWaitUpdate(r *Run, a *AddSteps, needable map[RunID]StepWhen) Result {
	u := a.Waits
	if u == nil {
		return Result{}
	}
	invalid := Result{Code: CodeInvalid, Run: r.ID, Text: "invalid wait update"}
	if len(u.Handled) > 0 && int(slices.Max(u.Handled)) > int(a.Before)+len(a.Steps) {
		return invalid
	}
	if u.Verdict != nil && len(a.Steps) > 0 { // it would finish a step that they may list as open
		return invalid
	}
	// Once the lease is lost, only u.Handled and u.Unread are applied.
	if r.State != Running {
		return Result{}
	}
	if next := u.Next; next != nil && (!next.Run.Valid() || h.runs.LiveRun(next.Run) != nil || !r.CanContinue()) {
		return invalid
	}

	for _, w := range u.Withdraw {
		switch step := h.runs.LiveRun(w.Step); {
		case r.Waits().Withdrawn.Has(w.Number):
		case w.Number > a.Before, step != nil && (w.Signal != nil || !step.IsSignalWait() || step.Step.Parent != r.ID):
			return invalid
		case w.Signal == nil && (step == nil || step.Answer() != nil):
			return Result{Code: CodeOutdated, Run: w.Step}
		}
	}

	for _, c := range u.Resume {
		if h.runs.LiveRun(c.ID) != nil {
			continue
		}
		if !c.Row.isStepOf(r.ID) || c.Row.Step.When != StepNow || c.Row.Steps() == nil {
			return invalid
		}
		c.Row = new(*c.Row)
		c.Row.Step = nil // the conditions are those for a top-level run
		if res := h.enqueuer.checkRetry(&c); res.Code != OK {
			return res
		}
		// This child workflow will run again, so new steps may depend on it.
		needable[c.ID] = StepNow
	}
	return Result{}
}

// updateWaits records in st which step outcomes and signals the handler has consumed.
func (st *Steps) updateWaits(u *WaitUpdate) {
	if len(u.Unread) > 0 {
		st.Signals = slices.Concat(u.Unread, st.Signals)
	}
	if st.Waits == nil && len(u.Handled)+len(u.Causes)+len(u.Withdraw) == 0 && u.Next == nil && !u.Inline && !u.Concurrent && u.Misuse == nil && u.Order == nil && u.StartedOver == 0 && u.UnorderedSteps == 0 { // most workflows
		st.Waits = &noWaits
		return
	}
	w := st.editWaits()
	w.Handled, w.Causes = w.Handled.With(u.Handled...), slices.Concat(u.Causes)
	w.Inline, w.Concurrent = w.Inline || u.Inline, w.Concurrent || u.Concurrent
	if order := w.Order.with(u.Order); order != w.Order {
		w.Order, w.Branches = order, cmp.Or(u.Branches.clone(), w.Branches)
	}
	w.UnorderedSteps = max(w.UnorderedSteps, u.UnorderedSteps)
	if u.StartedOver != 0 {
		w.StartedOver = u.StartedOver
	}
	if u.Misuse != nil {
		w.Misuse = new(*u.Misuse)
	}
	if u.Next != nil {
		w.Next = &Continuation{Run: u.Next.Run, Fence: u.Next.Fence, Input: nilIfEmpty(u.Next.Input)}
	}

	for _, wd := range slices.Backward(u.Withdraw) {
		if w.Withdrawn.Has(wd.Number) {
			continue
		}
		if w.Withdrawn = w.Withdrawn.With(wd.Number); wd.Signal == nil {
			continue
		}
		message := *wd.Signal
		if message.Value = nilIfEmpty(message.Value); wd.Rejected {
			w.reject(message)
		} else { // it arrived before the buffered signals of its name
			st.Signals = slices.Concat([]Signal{message}, st.Signals)
		}
	}
}

// with returns the stored order o after the update u. Either may be nil.
func (o *ReleaseOrder) with(u *ReleaseOrder) *ReleaseOrder {
	if u == nil || o != nil && u.Version <= o.Version {
		return o
	}
	var kept []uint32
	if o != nil {
		kept = o.Outcomes[:min(uint64(u.From), uint64(len(o.Outcomes)))]
	}
	return &ReleaseOrder{Version: u.Version, Outcomes: slices.Concat(kept, u.Outcomes)}
}

// clone returns a deep copy of p, which may be nil.
func (p *BranchProgress) clone() *BranchProgress {
	if p == nil {
		return nil
	}
	n := &BranchProgress{LastStep: p.LastStep, Provisional: slices.Concat(p.Provisional)}
	n.Failed = slices.Concat(p.Failed[:min(len(p.Failed), maxUnreceived)])
	for i := range n.Provisional {
		n.Provisional[i].Cleanup = slices.Concat(n.Provisional[i].Cleanup)
	}
	return n
}

// replaceCleanupInput applies c, if it names a cleanup step of run that has not started.
func (h *workflowStepCommandHandler) replaceCleanupInput(run RunID, c *CleanupInput) {
	r := h.runs.LiveRun(c.Step)
	if !r.isStepOf(run) || r.Step.When == StepNow || r.hasStarted() {
		return
	}
	n := r.mutableCopy()
	n.Input = slices.Concat(c.Input)
	h.runs.publish(r, &n, EventRescheduled)
}

func (h *workflowStepCommandHandler) updateWaitSteps(run RunID, u *WaitUpdate) {
	for _, w := range u.Withdraw {
		if r := h.runs.LiveRun(w.Step); r != nil && r.IsSignalWait() && r.Step.Parent == run {
			n := *r
			n.Step = new(*r.Step)
			n.Step.Optional = true
			h.finalizer.cancel(&n, "canceled: the handler no longer waits for it")
		}
	}
	for _, w := range u.Withdraw {
		if w.Signal != nil {
			if step := h.findWait(run, w.Signal); step != nil && step.Step.node.unmet == 0 {
				h.finalizer.receiveBuffered(step)
			}
		}
	}
	if u.Cleanup != nil {
		h.replaceCleanupInput(run, u.Cleanup)
	}
	if u.Guard != nil {
		h.finalizer.setSignalGuard(run, u.Guard)
	}
	if u.Verdict != nil {
		h.finalizer.applyVerdict(h.runs.LiveRun(run), u.Verdict)
	}
	for i := range u.Resume {
		if c := &u.Resume[i]; c.Row != nil && h.runs.LiveRun(c.ID) == nil {
			h.enqueuer.retryFinished(c, u)
		}
	}
}

// resumeChild queues the finished child workflow n to run again. The parent workflow
// tracks which of its steps' outcomes it has already handled. The child will produce a
// new outcome, so it is marked as unhandled again.
func (f *runFinalizer) resumeChild(n *Run) {
	parent, step := f.runs.LiveRun(n.Step.Parent), *n.Step
	step.More, step.node = step.More.Clone(), f.stepIndex.ensure(n.ID).parent
	step.More.Resumed, n.Step = parent.More.Revived, &step
	step.More.BranchCanceled, step.More.Held = false, false
	f.runs.publish(nil, n, EventRescheduled)
	f.updateSteps(parent, func(st *Steps) {
		w := st.editWaits()
		w.Handled = w.Handled.without(step.Number)
		w.Repeat = slices.Concat(slices.DeleteFunc(slices.Clone(w.Repeat), func(id RunID) bool { return id == n.ID }))
		if len(w.Repeat) == 0 && len(parent.Waits().Repeat) > 0 && format.ChildDeadlines.Open(f) {
			w.Repeat = []RunID{{}} // an empty list means that the causes are unknown
		}
	})

	// Live steps stay ordered by number, as in a state loaded from disk.
	group := f.stepIndex.ensure(parent.ID)
	group.add(n)
	for i := len(group.steps) - 1; i > 0; i-- {
		if prev := f.stepIndex.liveStep(group.steps[i-1]); prev != nil && prev.Step.Number < step.Number {
			break
		}
		group.steps[i-1], group.steps[i] = group.steps[i], group.steps[i-1]
	}
}

// recordFinishOrder sets [StepMore].FinishedAfter on n, a copy of a run that is finishing.
func (f *runFinalizer) recordFinishOrder(n *Run) {
	if f.runs.concurrent == 0 || n.Step == nil || n.Step.Kind == StepValue || !format.ConcurrentWorkflows.Open(f) {
		return
	}
	if parent := f.runs.LiveRun(n.Step.Parent); parent != nil && parent.Waits().Concurrent {
		n.Step = new(*n.Step)
		n.Step.More = n.Step.More.Clone()
		n.Step.More.FinishedAfter = parent.Steps().Added
	}
}

// awaitSteps registers the suspended workflow r to be woken by the steps it waits for.
func (s *stepIndex) awaitSteps(r *Run) {
	node := s.ensure(r.ID).parent
	if s.addDependencies(node, r.Steps().Awaits) > 0 && r.Steps().AwaitsAny {
		node.unmet = 1
	}
}

// stopAwaiting unregisters workflow r from the steps that it was waiting for. Call it
// when r resumes before they have all finished, so that they cannot end a later wait.
func (s *stepIndex) stopAwaiting(r *Run) {
	for _, id := range r.Steps().Awaits {
		if step := s.liveStep(id); step != nil {
			node := step.Step.node
			node.dependents = slices.DeleteFunc(node.dependents, func(other *stepGraphNode) bool { return other.run == r.ID })
		}
	}
}

// CanContinue reports whether the run may use continue-as-new, which finishes the run
// and carries on its work in a new run. Workflow steps and scheduled runs may not. Their
// parent or schedule would see the first run finish and assume that the work is done.
func (r *Run) CanContinue() bool { return r.Step == nil && (r.More == nil || r.More.Schedule == "") }

func (r *Run) continuesAsNew() bool {
	next := r.Waits().Next
	return next != nil && next.Fence == r.Fence && r.Becomes() == Succeeded
}

// buildSuccessor builds the continue-as-new run that follows run n, or returns nil. It
// modifies n, moving the unread signals to the new run, and stores neither.
func (f *runFinalizer) buildSuccessor(n *Run) *Run {
	if !n.continuesAsNew() || f.runs.LiveRun(n.Waits().Next.Run) != nil {
		return nil
	}
	n.More = n.cloneMore()
	st := n.editSteps()
	w := st.editWaits()
	next := &Run{
		ID: w.Next.Run, Spec: n.Spec, Input: w.Next.Input, Key: n.Key, Clock: Elapsed, Due: f.meta.Elapsed, Created: f.meta.Wall,
		More: &RunMore{Unique: n.More.Unique, Meta: n.More.Meta, Error: w.Next.Canceled, Steps: &Steps{
			Signals: st.Signals, Paused: st.Paused,
			Waits: &Waits{Origin: cmp.Or(w.Origin, n.ID), SignalKeys: w.SignalKeys, Requests: w.Requests.forSuccessor(st.Signals)},
		}},
	}
	lowest := w.LowestID
	if w.Origin.IsZero() && format.ChainLowestID.Open(f) || next.ID.Compare(lowest) < 0 { // a worker's clock may be behind
		lowest = next.ID
	}
	next.More.Steps.Waits.LowestID = lowest
	next.More.Site, next.More.StartedBy = n.HubSource(), n.More.StartedBy
	next.More.Tick, next.More.OncePer = n.More.Tick, n.More.OncePer
	if n.Spec.SharedTrace {
		next.More.Trace = n.More.Trace
	}
	next.setDeadline(next.Due)
	st.Signals, w.SignalKeys, w.Requests, w.Next, w.ContinuedAs = nil, nil, nil, nil, next.ID
	return next
}

// startSuccessor enqueues next, the run that a finishing run requested with
// ContinueAsNew. No quota applies, because next takes the finishing run's place.
func (f *runFinalizer) startSuccessor(next *Run) {
	if next.More.Unique != "" {
		f.uniques.acquire(next)
	}
	f.stepIndex.ensure(next.ID)
	f.runs.publish(nil, next, EventEnqueued)
	if reason := next.More.Error; reason != "" {
		f.cancel(next, reason)
	}
}

// cancelSuccessor cancels a run that does not exist yet. Workflow r has used
// continue-as-new, which creates a successor only after r's cleanup steps finish. The
// reason is stored on r, and the successor is canceled as soon as it is created.
func (f *runFinalizer) cancelSuccessor(r *Run, reason string) {
	f.updateSteps(f.setPaused(r, false), func(st *Steps) {
		w := st.editWaits()
		w.Next = new(*w.Next)
		w.Next.Canceled = reason
	})
}

// countSuccessor maintains the map from each continue-as-new chain to its current
// run. It adds r if delta is positive, and otherwise removes it.
func (t *runTable) countSuccessor(r *Run, delta int) {
	switch origin := r.Waits().Origin; {
	case origin.IsZero():
	case delta > 0:
		t.successors[chainid.Of(origin)] = r.ID
	default:
		delete(t.successors, chainid.Of(origin))
	}
}

// LiveSuccessor returns the unfinished run that now carries on the work of run id,
// after one or more ContinueAsNew handovers. That may be run id itself, unless it is the
// first of its chain. It returns nil if there is none.
func (t *runTable) LiveSuccessor(id RunID) *Run {
	if r := t.LiveRun(id); r != nil { // even if two chains began with one ID
		if r.Waits().Origin.IsZero() {
			return nil
		}
		return r
	}
	if r := t.LiveRun(t.successors[chainid.Of(id)]); r != nil && r.Waits().Origin == id {
		return r
	}
	// A lower ID belongs to an earlier chain that began with the same ID.
	if r := t.LiveRun(t.successors[chainid.In(id)]); r != nil && id.Compare(r.Waits().LowestID) >= 0 {
		return r
	}
	return nil
}
