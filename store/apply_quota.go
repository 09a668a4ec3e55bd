package store

import (
	"cmp"
	"fmt"
	"time"
)

// Quotas reject only new work. Retries, steps and reports of admitted runs are exempt.

// quotaRequest is the number of runs that a command adds to a queue or tenant.
type quotaRequest struct {
	q    *queueState
	runs int
	low  bool // some have Low priority
}

// demands counts the new runs per queue and per tenant.
func (s *queueTable) demands(specs []*Spec, runs []NewRun) []*quotaRequest {
	each := make([]int, len(specs))
	for i := range runs {
		if int(runs[i].Spec) < len(each) {
			each[runs[i].Spec]++
		}
	}

	var all []*quotaRequest
	byName := make(map[string]*quotaRequest)
	for i, spec := range specs {
		for _, name := range [...]string{spec.Queue, TenantQueue(spec.Tenant)} {
			d := byName[name]
			if d == nil {
				d = &quotaRequest{q: s.peek(name)}
				byName[name] = d
				all = append(all, d)
			}
			d.runs += each[i]
			d.low = d.low || spec.Priority == Low
		}
	}
	return all
}

// admit checks new runs against queue and tenant quotas at monotonic time now (ns).
func (s *queueTable) admit(specs []*Spec, runs []NewRun, now int64) Result {
	if !s.quotas {
		return Result{}
	}
	for _, d := range s.demands(specs, runs) {
		if d.runs == 0 && s.AtLevel(Level2) { // all its calls were skipped or merged
			continue
		}
		if limit := s.limits(d.q).MaxWaiting; limit > 0 && d.runs > int(limit) { // retrying cannot help
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("a call for %d runs, and %s may have %d waiting: split it", d.runs, d.q.title(), limit)}
		}
		if limit := d.lowLimit(); limit > 0 && d.runs > limit {
			return Result{Code: CodeInvalid, Text: fmt.Sprintf("a call for %d runs, and %s takes those of class Low only up to %d waiting: split it", d.runs, d.q.title(), limit)}
		}
		if reason := cmp.Or(s.fullReason(d.q, d.runs), d.lowFullReason()); reason != "" {
			return Result{Code: CodeQuota, Of: d.q.Name, Text: reason, N: uint64(time.Second)}
		}
		if res := s.mayCall(d.q, now); res.Code != OK {
			return res
		}
	}
	return Result{}
}

// chargeEnqueue counts new runs against their tenants' enqueue rate limits.
func (s *queueTable) chargeEnqueue(specs []*Spec, runs []NewRun) {
	if !s.quotas {
		return
	}
	for _, d := range s.demands(specs, runs) {
		s.chargeCalls(d.q, d.runs)
	}
}

// fullReason explains why q cannot accept more pending runs, or returns "".
func (s *queueTable) fullReason(q *queueState, more int) string {
	limit := s.limits(q).MaxWaiting
	if limit == 0 || q.waiting+more <= int(limit) {
		return ""
	}
	return fmt.Sprintf("%s has %d runs waiting, and may have %d", q.title(), q.waiting, limit)
}

// lowLimit returns the backlog at which the queue rejects low-priority runs,
// reserving the rest for higher priorities. It is 0 for tenants and if no limit applies.
func (d *quotaRequest) lowLimit() int {
	if _, is := d.q.OfTenant(); is || !d.low {
		return 0
	}
	return int(d.q.MaxWaiting) * 7 / 10
}

// lowFullReason explains why the queue cannot accept low-priority runs, or returns "".
func (d *quotaRequest) lowFullReason() string {
	limit := d.lowLimit()
	if limit == 0 || d.q.waiting+d.runs <= limit {
		return ""
	}
	return fmt.Sprintf("%s has %d runs waiting, and takes those of class Low only up to %d", d.q.title(), d.q.waiting, limit)
}

// mayCall checks a tenant's enqueue rate limit. A tenant under the limit may
// enqueue a batch of any size, and then waits correspondingly longer.
func (s *queueTable) mayCall(q *queueState, now int64) Result {
	rate := s.limits(q).Calls
	if rate.N == 0 {
		return Result{}
	}
	opens := rate.Opens(s.NextStart(callsOf(q)))
	if opens <= now {
		return Result{}
	}
	return Result{
		Code: CodeQuota, Of: q.Name, N: uint64(opens - now),
		Text: fmt.Sprintf("%s has asked for more than %d runs and schedules in %v", q.title(), rate.N, time.Duration(rate.Per)),
	}
}

func (s *queueTable) chargeCalls(q *queueState, n int) {
	if rate := s.limits(q).Calls; rate.N > 0 {
		for m := s.meters.ensure(callsOf(q)); n > 0; n-- {
			s.meters.charge(rate, m)
		}
	}
}

// callsOf returns the key under which a tenant's enqueue rate is tracked.
func callsOf(q *queueState) KeyID { return KeyID{Queue: "\x01" + q.Name[1:]} }

// title names a queue or tenant in messages.
func (q *Queue) title() string {
	if tenant, is := q.OfTenant(); is {
		return fmt.Sprintf("tenant %q", tenant)
	}
	return fmt.Sprintf("queue %q", q.Name)
}

// Admits checks e against the quotas without changing the state, so that a rejected
// enqueue need not enter the log. now is the current monotonic time in ns; the
// state's own clock advances only with log entries.
func (s *State) Admits(e *Enqueue, now int64) Result {
	if !s.queueTable.quotas || e.MayReuseRuns() { // only Apply determines which calls add runs
		return Result{}
	}
	specs, err := e.ReadSpecs()
	if err != nil {
		return Result{} // Apply reports the error
	}
	return s.queueTable.admit(specs, e.Runs, max(now, s.meta.Elapsed))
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
