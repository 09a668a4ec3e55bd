package store

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Quotas reject only new work. Retries, steps and reports of admitted runs are exempt,
// except for a step that can never fit a resource quota.

// quotaIncrement is the number of runs that a command adds to a queue or tenant.
type quotaIncrement struct {
	q              *queueState
	runs           int
	hasLowPriority bool // some have Low priority
}

func (t *queueTable) quotaRequests(specs []*Spec, runs []NewRun) []*quotaIncrement {
	runsPerSpec := make([]int, len(specs))
	for i := range runs {
		if int(runs[i].Spec) < len(runsPerSpec) {
			runsPerSpec[runs[i].Spec]++
		}
	}

	var all []*quotaIncrement
	byName := make(map[string]*quotaIncrement)
	for i, spec := range specs {
		for _, name := range [...]string{spec.Queue, TenantQueue(spec.Tenant)} {
			req := byName[name]
			if req == nil {
				req = &quotaIncrement{q: t.peek(name)}
				byName[name] = req
				all = append(all, req)
			}
			req.runs += runsPerSpec[i]
			req.hasLowPriority = req.hasLowPriority || spec.Priority == Low
		}
	}
	return all
}

// checkQuotas checks new runs against queue and tenant quotas at monotonic time now (ns).
func (t *queueTable) checkQuotas(specs []*Spec, runs []NewRun, now int64) Result {
	if !t.hasQuotas {
		return Result{}
	}
	if res := t.checkOversized(specs, runs); res.Code != OK {
		return res
	}
	for _, req := range t.quotaRequests(specs, runs) {
		if req.runs == 0 && t.AtLevel(Level2) { // all its calls were skipped or merged
			continue
		}
		if limit := t.limits(req.q).MaxWaiting; limit > 0 && req.runs > int(limit) { // retrying cannot help
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("a call for %d runs, and %s may have %d waiting: split it", req.runs, req.q.displayName(), limit)}
		}
		if limit := req.lowPriorityLimit(); limit > 0 && req.runs > limit {
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("a call for %d runs, and %s takes those of class Low only up to %d waiting: split it", req.runs, req.q.displayName(), limit)}
		}
		if reason := cmp.Or(t.fullReason(req.q, req.runs), req.lowFullReason()); reason != "" {
			return Result{Code: CodeQuota, Of: req.q.Name, Text: reason, N: uint64(time.Second)}
		}
		if res := t.checkRequestRate(req.q, now); res.Code != OK {
			return res
		}
	}
	return Result{}
}

// checkOversized rejects new runs that can never fit their resource quota.
func (t *queueTable) checkOversized(specs []*Spec, runs []NewRun) Result {
	for i, spec := range specs {
		reason := t.oversizedReason(spec)
		if reason != "" && slices.ContainsFunc(runs, func(n NewRun) bool { return int(n.Spec) == i }) {
			return Result{Code: CodeInvalid, Text: reason}
		}
	}
	return Result{}
}

// failOversizedSteps fails the new steps that have no unfinished dependency and can never
// fit their quota. Rejecting the command would also drop its other steps, such as an undo.
func (h *workflowStepCommandHandler) failOversizedSteps(steps []NewStep, specs []*Spec) {
	for i := range steps {
		if len(specs[steps[i].Run.Spec].Uses) == 0 {
			continue
		}
		r := h.runs.LiveRun(steps[i].Run.ID)
		if r == nil || r.Step.node.unmet > 0 {
			continue
		}
		if reason := h.finalizer.oversizedStepReason(r); reason != "" {
			h.finalizer.failUnstarted(r, reason)
		}
	}
}

// oversizedStepReason explains why r is a step that must fail instead of starting, or
// returns "". Cleanup steps and started workflows must not be lost, so they wait.
func (f *runFinalizer) oversizedStepReason(r *Run) string {
	if r.Step == nil || r.Step.Kind != StepTask || r.hasStarted() {
		return ""
	}
	reason := f.runs.queues.oversizedReason(r.Spec)
	if reason != "" && f.withinCleanup(r) {
		return ""
	}
	return reason
}

// withinCleanup reports whether r is a cleanup step or is nested in one.
func (f *runFinalizer) withinCleanup(r *Run) bool {
	for ; r != nil && r.Step != nil; r = f.runs.LiveRun(r.Step.Parent) {
		if r.Step.When != StepNow {
			return true
		}
	}
	return false
}

func (f *runFinalizer) failUnstarted(r *Run, reason string) {
	n := r.mutableCopy()
	n.State, n.More.Error = Failed, reason
	f.finish(r, &n, 0)
}

// chargeEnqueue counts new runs against their tenants' enqueue rate limits.
func (t *queueTable) chargeEnqueue(specs []*Spec, runs []NewRun) {
	if !t.hasQuotas {
		return
	}
	for _, req := range t.quotaRequests(specs, runs) {
		t.chargeRequests(req.q, req.runs)
	}
}

// fullReason explains why q cannot accept more pending runs, or returns "".
func (t *queueTable) fullReason(q *queueState, added int) string {
	limit := t.limits(q).MaxWaiting
	if limit == 0 || q.waiting+added <= int(limit) {
		return ""
	}
	return fmt.Sprintf("%s has %d runs waiting, and may have %d", q.displayName(), q.waiting, limit)
}

// lowPriorityLimit returns the number of pending runs at which a queue starts to reject
// low-priority runs. It returns 0 (no limit) for a tenant's quota, or if none of the
// runs being enqueued has low priority.
func (r *quotaIncrement) lowPriorityLimit() int {
	if _, isTenant := r.q.OfTenant(); isTenant || !r.hasLowPriority {
		return 0
	}
	return int(r.q.MaxWaiting) * 7 / 10
}

func (r *quotaIncrement) lowFullReason() string {
	limit := r.lowPriorityLimit()
	if limit == 0 || r.q.waiting+r.runs <= limit {
		return ""
	}
	return fmt.Sprintf("%s has %d runs waiting, and takes those of class Low only up to %d", r.q.displayName(), r.q.waiting, limit)
}

// checkRequestRate checks a tenant's enqueue rate limit. A tenant under the limit may
// enqueue a batch of any size; a larger batch delays its next enqueue for longer.
func (t *queueTable) checkRequestRate(q *queueState, now int64) Result {
	rate := t.limits(q).Calls
	if rate.N == 0 {
		return Result{}
	}
	allowedAt := rate.Opens(t.NextStart(requestRateKey(q)))
	if allowedAt <= now {
		return Result{}
	}
	return Result{
		Code: CodeQuota, Of: q.Name, N: uint64(allowedAt - now),
		Text: fmt.Sprintf("%s has asked for more than %d runs and schedules in %v", q.displayName(), rate.N, time.Duration(rate.Per)),
	}
}

func (t *queueTable) chargeRequests(q *queueState, n int) {
	if rate := t.limits(q).Calls; rate.N > 0 {
		for m := t.usage.ensure(requestRateKey(q)); n > 0; n-- {
			t.usage.charge(rate, m)
		}
	}
}

// requestRateKey returns the key under which a tenant's enqueue rate is tracked.
func requestRateKey(q *queueState) KeyID { return KeyID{Queue: "\x01" + q.Name[1:]} }

func (q *Queue) displayName() string {
	if tenant, isTenant := q.OfTenant(); isTenant {
		return fmt.Sprintf("tenant %q", tenant)
	}
	return fmt.Sprintf("queue %q", q.Name)
}

// Admits checks e against the quotas without changing the state, so that a rejected
// enqueue need not enter the log. now is the current monotonic time in ns; the
// state's own clock advances only with log entries.
func (s *State) Admits(e *Enqueue, now int64) Result {
	if !s.queueTable.hasQuotas || e.MayReuseRuns() { // only Apply determines which calls add runs
		return Result{}
	}
	specs, err := e.ReadSpecs()
	if err != nil {
		return Result{} // Apply reports the error
	}
	return s.queueTable.checkQuotas(specs, e.Runs, max(now, s.meta.Elapsed))
}

// ReadSpecs decodes e.Specs, the options of the runs to enqueue.
func (e *Enqueue) ReadSpecs() ([]*Spec, error) {
	specs := make([]*Spec, len(e.Specs))
	for i, raw := range e.Specs {
		specs[i] = new(Spec)
		if err := specs[i].decode(raw); err != nil {
			return nil, err
		}
	}
	return specs, nil
}
