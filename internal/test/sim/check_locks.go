package sim

import "slices"

// checkLocks: while somebody knows nothing else than that he has the lock, nobody else has it, and fences grow.
func checkLocks(s *Story) (b Breaches) {
	var had []Fact
	for _, f := range s.Facts {
		if f.What == Locked {
			had = append(had, f)
		}
	}
	slices.SortStableFunc(had, func(a, b Fact) int { return a.At.Compare(b.At) })

	given := make(map[uint64]Fact) // by fence; of a holder whose process was killed there is none
	for _, f := range s.Facts {
		if f.What == Unlocked {
			given[f.Fence] = f
		}
	}
	for i, f := range had[min(1, len(had)):] {
		before := had[i]
		if f.Fence <= before.Fence {
			b.add("%s has the lock at %v with fence %d, after fence %d", f.Node, f.At.Format(clockFormat), f.Fence, before.Fence)
		}
		if end, known := given[before.Fence]; known && end.At.After(f.At) {
			b.add("%s has the lock at %v, and %s until %v", f.Node, f.At.Format(clockFormat), before.Node, end.At.Format(clockFormat))
		}
	}
	return b
}
