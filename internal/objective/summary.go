package objective

import (
	"slices"
	"sort"
	"time"
)

// A summary is replicated state. Once a release has written it, a change to this file, including
// these constants, needs a format gate.
const (
	cohortSpan       = int64(30 * time.Second) // of a cohort that has not been merged
	maxCohorts       = 48
	maxTenantCohorts = 12
	maxTenants       = 64

	// The tenant with the lowest weight makes room for a new one. A success adds 1.
	missWeight     = 64
	weightHalfLife = int64(time.Hour)
)

// A Summary summarizes the runs of a task that have finished since it got an objective.
type Summary struct {
	Target   Target
	Declared uint64 // log index at which the task got an objective

	LastSuccess int64 // 0 if there was none
	QuietSince  int64 // LastSuccess, or when Target.Every was set if that is later

	lastMet         int64 // the latest due time of a run that succeeded in time
	failures, lates uint64
	lastMiss        Run
	lastMissAt      int64

	all     cohorts
	tenants []tenantSummary
}

// A tenantSummary counts one tenant's runs. Only the tenants with the most runs or misses have one.
type tenantSummary struct {
	id       TenantID
	weight   int64
	weighed  int64 // when weight was last halved
	lastMiss RunID
	cohorts  cohorts
}

// A cohort counts the finished runs that were first due from one time to another, inclusive.
type cohort struct {
	from, to int64
	outcomes
}

type outcomes struct {
	met      int64 // succeeded in time
	late     int64 // succeeded after the deadline
	failed   int64 // failed or expired
	repaired int64 // failed or expired, and then succeeded in a retry or was resolved
}

func (o *outcomes) add(other outcomes) {
	o.met, o.late, o.failed, o.repaired = o.met+other.met, o.late+other.late, o.failed+other.failed, o.repaired+other.repaired
}

// cohorts is sorted and disjoint. The older a cohort, the more time it may span.
type cohorts []cohort

// NewSummary returns the summary of a task that gets an objective at the given log index and time.
func NewSummary(t Target, index uint64, now int64) *Summary {
	return &Summary{Target: t, Declared: index, QuietSince: now}
}

// SetTarget changes the objective. A longer deadline drops the late runs, which may have met it.
func (l *Summary) SetTarget(t Target, now int64) {
	if l.Target.Every == 0 && t.Every > 0 {
		l.QuietSince = now
	}
	if t.extends(l.Target) {
		l.all.dropLate()
		for i := range l.tenants {
			l.tenants[i].cohorts.dropLate()
		}
	}
	l.Target = t
}

// Succeed records that r succeeded at the time finished.
func (l *Summary) Succeed(r Run, finished, now int64) {
	l.NoteSuccess(now)
	r.Due = min(r.Due, now)
	if !l.Target.isLate(r.Due, finished) {
		l.lastMet = max(l.lastMet, r.Due)
		l.add(r, outcomes{met: 1}, now)
		return
	}

	l.lates++
	l.lastMiss, l.lastMissAt = r, max(l.lastMissAt, r.Due+l.Target.Within)
	l.add(r, outcomes{late: 1}, now)
}

// Fail records that r failed or expired.
func (l *Summary) Fail(r Run, now int64) {
	r.Due = min(r.Due, now)
	l.failures++
	l.lastMiss, l.lastMissAt = r, now
	l.add(r, outcomes{failed: 1}, now)
}

// Repair records that r, which was passed to [Summary.Fail], has succeeded after all.
func (l *Summary) Repair(r Run, now int64) {
	l.NoteSuccess(now)
	l.all.repair(r.Due)
	if t := l.tenant(r.Tenant); t != nil {
		t.cohorts.repair(r.Due)
	}
}

// NoteSuccess records a success that counts only for Target.Every.
func (l *Summary) NoteSuccess(now int64) { l.LastSuccess, l.QuietSince = now, now }

// Forget drops the tenant whose latest miss was deleted by an operator, as when the tenant is
// erased. It reports whether there was one.
func (l *Summary) Forget(deleted map[RunID]bool) bool {
	before := len(l.tenants)
	l.tenants = slices.DeleteFunc(l.tenants, func(t tenantSummary) bool { return deleted[t.lastMiss] })
	return len(l.tenants) < before
}

// Clone returns a copy that shares no memory with l.
func (l *Summary) Clone() *Summary {
	c := *l
	c.all, c.tenants = slices.Clone(l.all), slices.Clone(l.tenants)
	for i := range c.tenants {
		c.tenants[i].cohorts = slices.Clone(c.tenants[i].cohorts)
	}
	return &c
}

func (l *Summary) add(r Run, o outcomes, now int64) {
	l.all.add(r.Due, o, maxCohorts, now)
	if r.Tenant == 0 {
		return
	}

	t := l.tenant(r.Tenant)
	if t == nil {
		t = l.admit(r.Tenant, now)
	}
	t.cohorts.add(r.Due, o, maxTenantCohorts, now)
	if now-t.weighed >= weightHalfLife {
		t.weight, t.weighed = t.weightAt(now), now
	}
	if o.met > 0 {
		t.weight++
	} else {
		t.weight, t.lastMiss = t.weight+missWeight, r.ID
	}
}

func (l *Summary) tenant(id TenantID) *tenantSummary {
	for i := range l.tenants {
		if l.tenants[i].id == id {
			return &l.tenants[i]
		}
	}
	return nil
}

// admit adds a tenant. If the summary is full, it evicts the tenant with the lowest weight, and the
// oldest one in a tie.
func (l *Summary) admit(id TenantID, now int64) *tenantSummary {
	if len(l.tenants) < maxTenants {
		l.tenants = append(l.tenants, tenantSummary{id: id, weighed: now})
		return &l.tenants[len(l.tenants)-1]
	}

	lightest := &l.tenants[0]
	least := lightest.weightAt(now)
	for i := range l.tenants {
		t := &l.tenants[i]
		if w := t.weightAt(now); w < least || w == least && t.weighed < lightest.weighed {
			lightest, least = t, w
		}
	}
	*lightest = tenantSummary{id: id, weighed: now, cohorts: lightest.cohorts[:0]}
	return lightest
}

func (t *tenantSummary) weightAt(now int64) int64 {
	return t.weight >> uint64(max(now-t.weighed, 0)/weightHalfLife)
}

// search returns the index of the first cohort that begins after due.
func (c cohorts) search(due int64) int {
	if len(c) == 0 || c[len(c)-1].from <= due { // most runs are recent
		return len(c)
	}
	return sort.Search(len(c), func(i int) bool { return c[i].from > due })
}

func (c *cohorts) add(due int64, o outcomes, limit int, now int64) {
	list := *c
	at := list.search(due)
	switch {
	case at > 0 && (due <= list[at-1].to || due-list[at-1].from < cohortSpan):
		list[at-1].to = max(list[at-1].to, due)
		list[at-1].add(o)
	case at < len(list) && list[at].to-due < cohortSpan:
		list[at].from = due
		list[at].add(o)
	default:
		*c = slices.Insert(list, at, cohort{due, due, o})
		if len(*c) > limit {
			c.merge(now)
		}
	}
}

// merge joins the two neighbors that span the least time relative to their age.
func (c *cohorts) merge(now int64) {
	const scale = 1 << 10
	list := *c
	cost := func(i int) int64 { return (list[i+1].to - list[i].from) / ((now-list[i+1].to)/scale + 1) }

	best, least := 0, cost(0)
	for i := 1; i+1 < len(list); i++ {
		if n := cost(i); n < least {
			best, least = i, n
		}
	}
	list[best].to = list[best+1].to
	list[best].add(list[best+1].outcomes)
	*c = slices.Delete(list, best+1, best+2)
}

func (c cohorts) repair(due int64) {
	if at := c.search(due) - 1; at >= 0 && due <= c[at].to && c[at].failed > 0 {
		c[at].failed--
		c[at].repaired++
	}
}

func (c cohorts) dropLate() {
	for i := range c {
		c[i].late = 0
	}
}
