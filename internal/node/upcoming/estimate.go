// Package upcoming estimates the work that schedules and delayed runs will soon make due,
// so that an autoscaler can start workers in time.
package upcoming

import (
	"iter"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/quota"
	"github.com/escapement-go/scheduler/store"
)

const (
	// tickBudget limits the ticks of one estimate. The schedules share it equally.
	tickBudget = 500_000
	// resolution is the precision, in ns, with which runs are found to overlap.
	resolution = int64(100 * time.Millisecond)
	// maxTotal keeps sums of durations from overflowing.
	maxTotal = time.Duration(math.MaxInt64 / 4)
)

// Work describes the runs of one queue that become due within a lead time.
type Work struct {
	Runs  int           `json:"runs"`
	Total time.Duration `json:"total"` // of their durations
	Peak  int           `json:"peak"`  // additional slots with which each starts as soon as limits allow
}

// Estimate returns the work of the sources within lead of now, by queue. schedules is how
// many of them are schedules, at most.
func Estimate(sources iter.Seq[*Source], schedules int, now store.Moment, lead time.Duration) map[string]Work {
	loads := make(map[*store.QueueStats]*queueLoad)
	for s := range sources {
		if loads[s.queue] == nil {
			loads[s.queue] = &queueLoad{changes: make(map[int64]int), tenants: make(map[*store.QueueStats]*tenantLoad)}
		}
		if s.running {
			loads[s.queue].changes[int64(s.remaining())/resolution]--
			continue
		}

		from := now.Elapsed
		if s.clock == store.Wall {
			from = now.Wall
		}
		reused := s.live
		for start := range s.starts(from, from+int64(lead), tickBudget/max(schedules, 1)) {
			loads[s.queue].add(s, start-from, reused)
			reused = 0
		}
	}

	all := make(map[string]Work, len(loads))
	for q, load := range loads {
		load.Peak = min(load.overlap(), load.allowed(q))
		all[q.Name] = load.Work
	}
	return all
}

// A queueLoad accumulates the upcoming runs of a queue.
type queueLoad struct {
	Work
	changes map[int64]int // of the concurrency, by time from now in units of resolution
	longest time.Duration
	tenants map[*store.QueueStats]*tenantLoad
}

// A tenantLoad accumulates one tenant's part of a [queueLoad].
type tenantLoad struct {
	keyless     int            // runs without a concurrency key
	byKey       map[string]int // the other runs; nil for most tenants
	withinQuota int            // how many of its smallest runs fit its resource quota
}

func (t *tenantLoad) add(key string) {
	if key == "" {
		t.keyless++
		return
	}
	if t.byKey == nil {
		t.byKey = make(map[string]int)
	}
	t.byKey[key]++
}

// add counts a run that starts in the given ns, by when reused slots have become free.
func (q *queueLoad) add(s *Source, in int64, reused int) {
	q.Runs++
	q.Total = min(q.Total+s.Took, maxTotal)
	q.longest = max(q.longest, s.Took)
	first := in / resolution
	q.changes[first] += 1 - reused
	q.changes[max((in+int64(s.Took))/resolution, first+1)]--

	t := q.tenants[s.tenant]
	if t == nil {
		t = new(tenantLoad)
		q.tenants[s.tenant] = t
	}
	t.add(s.key)
	fit := math.MaxInt
	for _, u := range s.Spec.Uses {
		fit = min(fit, quota.Limit(s.tenant.MaxUses, u.Name)/max(int(u.N), 1))
	}
	t.withinQuota = max(t.withinQuota, fit)
}

// overlap returns the highest increase in concurrency if every run starts when it is due.
func (q *queueLoad) overlap() (peak int) {
	running := 0
	for _, at := range slices.Sorted(maps.Keys(q.changes)) {
		running += q.changes[at]
		peak = max(peak, running)
	}
	return peak
}

// allowed returns an upper bound on the additional concurrency under the limits of the
// queue, its keys and its tenants.
func (q *queueLoad) allowed(queue *store.QueueStats) int {
	perKey := q.room(queue.KeyRate, 0, queue.KeyLimit, queue.KeyMaxActive)
	if queue.Ordered {
		perKey = 1
	}

	total := 0
	for tenant, load := range q.tenants {
		runs := load.keyless
		for _, n := range load.byKey {
			runs += min(n, perKey)
		}
		// The tenant's present runs may be in another queue, whose workers are of no use here.
		total += min(runs, load.withinQuota, q.room(tenant.Rate, 0, tenant.Limit))
	}
	return min(total, q.room(queue.Rate, queue.Leased-queue.Yielded, queue.Limit, queue.MaxActive))
}

// room returns the concurrency that a rate sustains and that limits allow in addition to busy runs.
func (q *queueLoad) room(rate store.Rate, busy int, limits ...uint32) int {
	n := rate.RoomUntil(0, 0, int64(q.longest))
	for _, limit := range limits {
		if limit > 0 {
			n = min(n, max(int(limit)-busy, 0))
		}
	}
	return n
}
