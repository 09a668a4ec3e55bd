package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// checkWide: workers may be given more runs of the wide queue than its limit, if all of them together cannot execute as many. But no more
// handlers are at work at a time than that.
func checkWide(s *Story) (b Breaches) {
	type change struct {
		at    time.Time
		limit uint32
	}
	var limits []change
	for i := range s.Applied {
		for _, e := range s.Applied[i].Events {
			if e.Kind == store.EventQueueSet && e.Queue.Name == wide {
				limits = append(limits, change{s.Applied[i].At, e.Queue.Limit})
			}
		}
	}

	// What has started goes on when the limit is lowered, and workers start what they have.
	most := func(at time.Time) (limit uint32) {
		for _, c := range limits {
			if !c.at.After(at.Add(-time.Second)) {
				limit = c.limit
			} else if !c.at.After(at) {
				limit = max(limit, c.limit)
			}
		}
		return limit
	}

	// Of a process that was killed nobody knows when its handlers have ended, and one that was suspended has lost its runs to others.
	type turn struct {
		at time.Time
		by int
	}
	var turns []turn
	began := make(map[uint64]time.Time)
	for _, f := range s.Facts {
		switch since, known := began[f.Fence]; {
		case f.What == Began:
			began[f.Fence] = f.At
		case f.What == Ended && known && f.At.Sub(since) < time.Second:
			if _, r := s.leaseOf(f.Fence); r != nil && r.Spec.Queue == wide {
				turns = append(turns, turn{since, +1}, turn{f.At, -1})
			}
		}
	}
	slices.SortFunc(turns, func(a, b turn) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.by, b.by)) })

	busy := 0
	for _, t := range turns {
		if busy += t.by; t.by > 0 && busy > int(most(t.at)) {
			b.add("%d handlers of queue %q are at work at %v, its limit is %d", busy, wide, t.at.Format(clockFormat), most(t.at))
		}
	}
	return b
}
