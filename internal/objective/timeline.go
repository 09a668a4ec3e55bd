package objective

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"
)

const (
	// A window spans at least minWindow, so that one bad second of a busy task is averaged over
	// minutes.
	minWindow = int64(2 * time.Minute)

	// A window ends once it has minRecentRuns decided runs, and enough to expect expectedMisses.
	minRecentRuns  = 200
	expectedMisses = 10
)

// A timeline has the finished and unfinished runs of a task or tenant, oldest first.
type timeline []period

// A period counts the runs that were first due in a span of time.
type period struct {
	cohort
	overdue int64 // unfinished after the deadline
	waiting int64 // unfinished before it, and so undecided
	blur    int64 // the overdue runs may have been due this long before from
}

func (p *period) missed() int64 { return p.late + p.failed + p.repaired + p.overdue }
func (p *period) runs() int64   { return p.met + p.missed() + p.waiting }

// join adds the runs of other, which may be earlier or later.
func (p *period) join(other *period) {
	if p.runs() == 0 {
		p.from, p.to = other.from, other.to
	}
	p.from, p.to = min(p.from, other.from), max(p.to, other.to)
	p.add(other.outcomes)
	p.overdue, p.waiting, p.blur = p.overdue+other.overdue, p.waiting+other.waiting, max(p.blur, other.blur)
}

// timeline returns the runs of a tenant, or all runs if it is zero. f.Unfinished must be sorted.
func (f *Facts) timeline(tenant TenantID) timeline {
	finished := f.Summary.all
	if tenant != 0 {
		finished = nil
		if t := f.Summary.tenant(tenant); t != nil {
			finished = t.cohorts
		}
	}

	line := make(timeline, 0, len(finished)+len(f.Unfinished))
	for i := range f.Unfinished {
		b := &f.Unfinished[i]
		for ; len(finished) > 0 && finished[0].from <= b.to; finished = finished[1:] {
			line = append(line, period{cohort: finished[0]})
		}
		overdue, waiting := f.countUnfinished(b, tenant)
		if overdue+waiting == 0 {
			continue
		}

		if len(line) == 0 || line[len(line)-1].to < b.to {
			line = append(line, period{cohort: cohort{from: b.to, to: b.to}})
		}
		p := &line[len(line)-1]
		p.overdue, p.waiting = p.overdue+overdue, p.waiting+waiting
		if overdue > 0 {
			p.blur = max(p.blur, p.from-b.from)
		}
	}
	for _, c := range finished {
		line = append(line, period{cohort: c})
	}
	return line
}

// countUnfinished counts a tenant's runs in b, or all runs if tenant is zero. Runs whose tenant is
// unknown may count as waiting for that tenant, but never as overdue.
func (f *Facts) countUnfinished(b *Bucket, tenant TenantID) (overdue, waiting int64) {
	isOverdue := f.Summary.Target.isLate(b.to, f.Now)
	switch {
	case tenant == 0 && isOverdue:
		return b.runs, 0
	case tenant == 0:
		return 0, b.runs
	case isOverdue:
		return b.shareOf(tenant).runs, 0
	}
	return 0, b.shareOf(tenant).runs + b.unattributed()
}

// since returns the periods that end at or after from.
func (line timeline) since(from int64) timeline {
	return line[sort.Search(len(line), func(i int) bool { return line[i].to >= from }):]
}

// through returns the periods that begin at or before to.
func (line timeline) through(to int64) timeline {
	return line[:sort.Search(len(line), func(i int) bool { return line[i].from > to })]
}

func (line timeline) sum() (total period) {
	for i := range line {
		total.join(&line[i])
	}
	return total
}

// lastMiss returns the index of the latest period with a miss, or -1.
func (line timeline) lastMiss() int {
	for i := range slices.Backward(line) {
		if line[i].missed() > 0 {
			return i
		}
	}
	return -1
}

// ends returns the indexes of the periods at which a window of recent runs may end: the newest, the
// newest without undecided runs, and the newest that is past the deadline. The first shows failures
// soonest, but only older periods can be complete or have late runs.
func (line timeline) ends(t Target, now int64) (ends []int) {
	newest := func(matches func(*period) bool) {
		for i := range slices.Backward(line) {
			if !matches(&line[i]) {
				continue
			}
			if !slices.Contains(ends, i) {
				ends = append(ends, i)
			}
			return
		}
	}
	newest(func(*period) bool { return true })
	newest(func(p *period) bool { return p.waiting == 0 })
	newest(func(p *period) bool { return t.isLate(p.from, now) })
	return ends
}

// worstWindow returns the recent runs with the strongest evidence that more than t.Tolerate
// miss, and that evidence. Undecided runs count as successes.
func (line timeline) worstWindow(t Target, now int64) (worst period, evidence float64) {
	enough := max(minRecentRuns, expectedMisses/t.Tolerate)
	for _, end := range line.ends(t, now) {
		var window period
		decided := int64(0)
		for i := end; i >= 0; i-- {
			window.join(&line[i])
			if line[i].waiting == 0 {
				decided += line[i].runs()
			}
			if i > 0 && line[end].to-line[i-1].to < max(minWindow, 4*window.blur) {
				continue
			}

			if e := excess(window.missed(), window.runs(), t.Tolerate); e > evidence {
				worst, evidence = window, e
			}
			if float64(decided) >= enough {
				break
			}
		}
	}
	return worst, evidence
}

// excess is the evidence that the share of misses is above the given one, or 0 if it is not.
func excess(missed, runs int64, share float64) float64 {
	if float64(missed) <= share*float64(runs) {
		return 0
	}
	return logRatio(missed, runs, share)
}

// logRatio returns the natural logarithm of how much likelier the misses are at their own share
// than at the given one, which must be between 0 and 1. It is half of the G statistic.
func logRatio(missed, runs int64, share float64) float64 {
	term := func(observed int64, expected float64) float64 {
		if observed == 0 {
			return 0
		}
		return float64(observed) * math.Log(float64(observed)/(expected*float64(runs)))
	}
	return term(missed, share) + term(runs-missed, 1-share)
}

func compareBuckets(a, b Bucket) int {
	return cmp.Or(cmp.Compare(a.to, b.to), cmp.Compare(a.from, b.from))
}
