package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkPrefetchLimit verifies that the running handlers of queue "wide" stay within
// its concurrency limit, even though workers may prefetch more leases than that.
func checkPrefetchLimit(s *Trace) (b Violations) {
	type concurrencyLimitChange struct {
		at    time.Time
		limit uint32
	}
	var limits []concurrencyLimitChange
	for a, e := range s.events() {
		if e.Kind == store.EventQueueSet && e.Queue.Name == wide {
			limits = append(limits, concurrencyLimitChange{a.At, e.Queue.Limit})
		}
	}

	// A lowered limit takes up to a second to reach runs already leased.
	maximum := func(at time.Time) (limit uint32) {
		for _, c := range limits {
			if !c.at.After(at.Add(-time.Second)) {
				limit = c.limit
			} else if !c.at.After(at) {
				limit = max(limit, c.limit)
			}
		}
		return limit
	}

	// Ignore attempts of killed or suspended processes, whose leases have ended.
	type concurrencyDelta struct {
		at time.Time
		by int
	}
	var turns []concurrencyDelta
	began := make(map[uint64]time.Time)
	for _, f := range s.HandlerEvents {
		switch since, known := began[f.Fence]; {
		case f.Kind == Began:
			began[f.Fence] = f.At
		case f.Kind == Ended && known && f.At.Sub(since) < time.Second:
			if _, r := s.leaseOf(f.Fence); r != nil && r.Spec.Queue == wide {
				turns = append(turns, concurrencyDelta{since, +1}, concurrencyDelta{f.At, -1})
			}
		}
	}
	slices.SortFunc(turns, func(a, b concurrencyDelta) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.by, b.by)) })

	busy := 0
	for _, t := range turns {
		if busy += t.by; t.by > 0 && busy > int(maximum(t.at)) {
			b.add("%d handlers of queue %q are running at %v, limit %d", busy, wide, t.at.Format(clockFormat), maximum(t.at))
		}
	}
	return b
}
