package objective

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// These are thresholds of [logRatio]. With a tolerance of 2%, three misses in a row reach the
// first, and four the second, which is higher because a task has many tenants.
const (
	significant          = 10
	significantForTenant = 15
)

const (
	maxIncidents = 8  // per task
	maxSuspects  = 96 // tenants examined per check
)

// Facts is the input of [Judge].
type Facts struct {
	Summary    *Summary
	Unfinished []Bucket // from [Unfinished.AppendDue]; Judge sorts it
	Partial    bool     // Unfinished is still being counted, so the verdict must not be kept
	Now        int64
}

// A Verdict is the state that one call of [Judge] passes to the next. It changes only when an
// incident begins or ends, or the objective changes. It is stored as JSON, and its zero value is
// the initial state.
type Verdict struct {
	Declared  uint64     `json:"declared"` // see [Summary]
	Target    Target     `json:"target"`
	Incidents []Incident `json:"incidents,omitempty"`

	// The runs that were due before Cleared, and had missed by Closed, belong to earlier incidents.
	Cleared int64 `json:"cleared,omitempty"`
	Closed  int64 `json:"closed,omitempty"`

	// Without a tolerance, these are the summary's counts that earlier incidents account for.
	Failures uint64 `json:"failures,omitempty"`
	Lates    uint64 `json:"lates,omitempty"`

	EndedLate int64 `json:"ended_late,omitempty"` // when late successes last ended an incident
}

// An Incident is a period in which too many runs of a task, or of one of its tenants, miss.
type Incident struct {
	Tenant TenantID `json:"tenant,omitempty"`
	From   int64    `json:"from"` // when its first run was due
	Opened int64    `json:"opened"`

	// The counts of the window that opened the incident.
	Missed int64 `json:"missed"`
	Runs   int64 `json:"runs"`
}

// A Finding describes a task's current state.
type Finding struct {
	Missing bool // there is an incident
	Silent  bool // no run has succeeded for Target.Every

	Missed, Runs int64    // since the incident began, or of the recent runs without one
	Overdue      int64    // all runs that are unfinished after their deadline
	Tenant       TenantID // the tenant at fault, to which Missed and Runs then refer

	// Example is a run that shows the cause. It is zero if there is no problem or no run is known.
	Example RunID

	// Unfinished reports whether unfinished runs are the cause. These were first due by DueBy.
	Unfinished bool
	DueBy      int64

	Evidence Evidence // Unproven if there is a problem
}

// Violated reports whether the task has a problem.
func (f *Finding) Violated() bool { return f.Missing || f.Silent }

// Judge returns the verdict that follows v, and the task's state. It does not modify v or f.Summary.
func Judge(v Verdict, f Facts) (Verdict, Finding) {
	j := newJudge(v, f)
	j.followTarget()

	open := j.Incidents
	j.Incidents = nil
	for _, in := range open {
		if !j.close(&in) {
			j.Incidents = append(j.Incidents, in)
		}
	}
	if j.Target.Tolerate == 0 {
		j.openOnAnyMiss()
	} else {
		j.openOnExcess()
	}
	return j.Verdict, j.describe()
}

// A judge holds the state of one call of [Judge].
type judge struct {
	Facts
	Verdict
	all timeline
}

func newJudge(v Verdict, f Facts) *judge {
	slices.SortFunc(f.Unfinished, compareBuckets)
	j := &judge{Facts: f, Verdict: v}
	j.all = j.timeline(0)
	return j
}

// followTarget adapts the verdict to a new or changed objective. A looser one is judged afresh.
func (j *judge) followTarget() {
	l, old := j.Summary, j.Target
	if j.Declared != l.Declared {
		j.Verdict = Verdict{Declared: l.Declared, Target: l.Target}
		return
	}

	j.Target = l.Target
	if l.Target.extends(old) {
		j.Lates = l.lates
	}
	if l.Target.extends(old) || l.Target.Tolerate > old.Tolerate {
		j.Incidents = nil
	}
	if l.Target.Tolerate == 0 && old.Tolerate > 0 { // the misses so far were tolerated
		j.Failures, j.Lates = l.failures, l.lates
		if len(j.Incidents) > 0 {
			first := j.Incidents[0]
			first.Tenant = 0
			j.Incidents = []Incident{first}
		}
	}
}

// openOnAnyMiss opens an incident at the first miss, and extends it to earlier runs that miss later.
func (j *judge) openOnAnyMiss() {
	unseen := int64(j.Summary.failures - j.Failures + j.Summary.lates - j.Lates)
	from := int64(math.MaxInt64)
	if unseen > 0 {
		from = j.Summary.lastMiss.Due
	}
	for _, p := range slices.Backward(j.all) {
		finished := p.missed() - p.overdue
		if p.overdue > 0 || finished > 0 && unseen > 0 {
			from = min(from, p.from)
		}
		unseen -= finished
	}

	switch {
	case from == math.MaxInt64:
	case len(j.Incidents) == 0:
		j.open(0, new(j.all.since(from).sum()))
	default:
		j.Incidents[0].From = min(j.Incidents[0].From, from)
	}
}

func (j *judge) openOnExcess() {
	if !j.isOpen(0) {
		if window, evidence := j.uncleared(j.all).worstWindow(j.Target, j.Now); evidence >= significant {
			j.open(0, &window)
		}
	}

	needed := float64(significantForTenant)
	if j.isOpen(0) { // the task already has an incident, so this only attributes it
		needed = significant
	}
	for _, tenant := range j.suspects(needed) {
		if j.isOpen(tenant) || len(j.Incidents) >= maxIncidents {
			continue
		}
		window, evidence := j.uncleared(j.timeline(tenant)).worstWindow(j.Target, j.Now)
		if evidence >= needed && j.standsOut(&window, needed) {
			j.open(tenant, &window)
		}
	}
}

func (j *judge) isOpen(tenant TenantID) bool {
	return slices.ContainsFunc(j.Incidents, func(in Incident) bool { return in.Tenant == tenant })
}

func (j *judge) open(tenant TenantID, window *period) {
	j.Incidents = append(j.Incidents, Incident{Tenant: tenant, From: window.from, Opened: j.Now, Missed: window.missed(), Runs: window.runs()})
}

// uncleared returns a copy of line in which the misses of earlier incidents count as successes.
func (j *judge) uncleared(line timeline) timeline {
	line = slices.Clone(line)
	for i := range line.through(j.Cleared - 1) {
		p := &line[i]
		p.outcomes = outcomes{met: p.met + p.missed() - p.overdue}
		if j.Target.isLate(p.from, j.Closed) {
			p.met, p.overdue = p.met+p.overdue, 0
		}
	}
	return line
}

// suspects returns the tenants that have enough misses for the given evidence, the most first.
func (j *judge) suspects(needed float64) []TenantID {
	misses := make(map[TenantID]int64)
	for i := range j.Summary.tenants {
		t := &j.Summary.tenants[i]
		for _, c := range t.cohorts[t.cohorts.search(j.Cleared-1):] {
			misses[t.id] += c.late + c.failed + c.repaired
		}
	}
	for i := range j.Unfinished {
		if b := &j.Unfinished[i]; j.Target.isLate(b.to, j.Now) {
			for _, s := range b.shares {
				misses[s.tenant] += s.runs
			}
		}
	}

	maps.DeleteFunc(misses, func(id TenantID, n int64) bool { return id == 0 || excess(n, n, j.Target.Tolerate) < needed })
	all := slices.SortedFunc(maps.Keys(misses), func(a, b TenantID) int { return cmp.Or(cmp.Compare(misses[b], misses[a]), cmp.Compare(a, b)) })
	return all[:min(len(all), maxSuspects)]
}

// standsOut reports whether a tenant's window is much worse than the other runs in the same period.
// This avoids blaming a tenant for a general outage.
func (j *judge) standsOut(window *period, needed float64) bool {
	all := j.all.since(window.from).through(window.to).sum()
	others := float64(max(all.missed()-window.missed(), 0)) / float64(max(all.runs()-window.runs(), 1))
	own := float64(window.missed()) / float64(window.runs())
	return others <= j.Target.Tolerate || own > 2*others && excess(window.missed(), window.runs(), others) >= needed
}

func (j *judge) describe() Finding {
	l := j.Summary
	f := Finding{Missing: len(j.Incidents) > 0, Silent: l.Target.Every > 0 && j.Now-l.QuietSince > l.Target.Every, Overdue: j.all.sum().overdue}
	if f.Missing {
		j.describeIncident(&f)
		return f
	}

	var recent period
	for i := len(j.all) - 1; i >= 0 && recent.runs() < minRecentRuns; i-- {
		recent.join(&j.all[i])
	}
	f.Missed, f.Runs = recent.missed(), recent.runs()
	switch {
	case !f.Silent:
		f.Evidence = j.evidence()
	case l.lastMissAt > l.QuietSince:
		f.Example = l.lastMiss.ID
	case len(j.Unfinished) > 0:
		f.Unfinished, f.DueBy, f.Example = true, j.Now, j.newestUnfinished(0, j.Now)
	}
	return f
}

// describeIncident describes the first incident of a tenant, unless the other tenants miss too.
func (j *judge) describeIncident(f *Finding) {
	in := j.Incidents[0]
	if at := slices.IndexFunc(j.Incidents, func(in Incident) bool { return in.Tenant != 0 }); at >= 0 {
		in = j.Incidents[at]
	}
	total := j.timeline(in.Tenant).since(in.From).sum()
	if at := slices.IndexFunc(j.Incidents, func(in Incident) bool { return in.Tenant == 0 }); at >= 0 && in.Tenant != 0 {
		general := j.Incidents[at]
		all, own := j.all.since(general.From).sum(), j.timeline(in.Tenant).since(general.From).sum()
		if 2*own.missed() < all.missed() {
			in, total = general, all
		}
	}

	f.Tenant, f.Missed, f.Runs = in.Tenant, total.missed(), total.runs()
	if f.Missed == 0 { // they were canceled
		f.Missed, f.Runs = in.Missed, in.Runs
		return
	}

	example := j.Summary.lastMiss
	if t := j.Summary.tenant(in.Tenant); t != nil {
		example = Run{ID: t.lastMiss, Tenant: t.id}
	}
	f.Example = example.ID
	if total.overdue > 0 && total.overdue >= total.failed {
		f.Unfinished, f.DueBy = true, j.Now-j.Target.Within-1
		f.Example = j.newestUnfinished(in.Tenant, f.DueBy)
		example.Tenant = j.tenantOfUnfinished(f.Example)
	}

	// Without a tolerance, a tenant is at fault if all misses are its own.
	if j.Target.Tolerate == 0 && example.Tenant != 0 {
		if own := j.timeline(example.Tenant).since(in.From).sum(); own.missed() >= total.missed() {
			f.Tenant, f.Missed, f.Runs = example.Tenant, own.missed(), own.runs()
		}
	}
}

// newestUnfinished returns a run of the tenant, or of any if that is zero, that was due by the
// given time. The result is zero if none is known.
func (j *judge) newestUnfinished(tenant TenantID, dueBy int64) RunID {
	for _, b := range slices.Backward(j.Unfinished) {
		for _, s := range b.shares {
			if b.to <= dueBy && s.example != (RunID{}) && (tenant == 0 || s.tenant == tenant) {
				return s.example
			}
		}
	}
	return RunID{}
}

func (j *judge) tenantOfUnfinished(id RunID) TenantID {
	for i := range j.Unfinished {
		for _, s := range j.Unfinished[i].shares {
			if s.example == id {
				return s.tenant
			}
		}
	}
	return 0
}
