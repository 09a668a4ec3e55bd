package sim

import "slices"

// checkLocks verifies that the distributed lock has one holder at a time and that
// its fencing tokens increase.
func checkLocks(s *Trace) (b Violations) {
	var had []HandlerEvent
	for _, f := range s.HandlerEvents {
		if f.Kind == Locked {
			had = append(had, f)
		}
	}
	slices.SortStableFunc(had, func(a, b HandlerEvent) int { return a.At.Compare(b.At) })

	given := make(map[uint64]HandlerEvent) // releases by fence; a killed holder has none
	for _, f := range s.HandlerEvents {
		if f.Kind == Unlocked {
			given[f.Fence] = f
		}
	}
	for i, f := range had[min(1, len(had)):] {
		before := had[i]
		if f.Fence <= before.Fence {
			b.add("%s acquired the lock at %v with fence %d, after fence %d", f.Node, f.At.Format(clockFormat), f.Fence, before.Fence)
		}
		if end, known := given[before.Fence]; known && end.At.After(f.At) {
			b.add("%s acquired the lock at %v, but %s held it until %v", f.Node, f.At.Format(clockFormat), before.Node, end.At.Format(clockFormat))
		}
	}
	return b
}
