package usage

import (
	"cmp"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// RepeatsPeriod reports whether another run of its schedule has processed a part of the period of
// the unsuccessful run r, or is about to.
func RepeatsPeriod(st *store.State, r *store.Run) bool {
	sc, period := periodOf(st, r)
	if sc == nil {
		return false
	}
	if sc.Done > period.Since {
		return true
	}

	others := slices.Clone(sc.Live[:min(len(sc.Live), maxLiveChecked)])
	for _, w := range sc.Waiting[:min(len(sc.Waiting), maxLiveChecked)] {
		if w.Kind == store.WaitRetried { // the others get their periods when they start
			others = append(others, w.Run)
		}
	}
	return slices.ContainsFunc(others, func(id store.RunID) bool {
		other := st.LiveRun(id)
		return other != nil && id != r.ID && overlaps(period, other)
	})
}

// SharesPeriod reports whether one of others, which are runs of the same schedule, has a part of
// the period of r.
func SharesPeriod(st *store.State, r *store.Run, others []*store.Run) bool {
	sc, period := periodOf(st, r)
	return sc != nil && slices.ContainsFunc(others, func(other *store.Run) bool { return overlaps(period, other) })
}

func overlaps(period store.RunTick, r *store.Run) bool {
	theirs, _ := r.Tick()
	return theirs.Since != 0 && max(period.Since, theirs.Since) < min(period.At, theirs.At)
}

// LeavesPeriod reports whether the period of the unsuccessful run r belongs to another run of its
// schedule too, including a future one.
func LeavesPeriod(st *store.State, r *store.Run) bool {
	sc, _ := periodOf(st, r)
	if sc == nil {
		return false
	}
	continues := sc.Next != 0 || len(sc.Live)+len(sc.Waiting) > 0 || sc.Trigger.Kind == store.TriggerAfterAll
	return continues || RepeatsPeriod(st, r)
}

// periodOf returns the schedule and period of a scheduled run. The schedule is nil unless its
// other runs can cover that period.
func periodOf(st *store.State, r *store.Run) (*store.Schedule, store.RunTick) {
	period, _ := r.Tick()
	if period.Since == 0 || period.Since == period.At || r.More.Schedule == "" {
		return nil, period
	}
	sc := st.Schedule(r.More.Schedule)
	if sc == nil || r.Created < sc.CreatedAt {
		return nil, period
	}

	// A backfill can precede the schedule's first period.
	created := sc.CreatedAt
	if meta := st.Meta(); sc.Trigger.TickClock() == store.Elapsed {
		created += meta.Elapsed - meta.Wall
	}
	if cmp.Or(r.More.Nominal, store.Never) <= created {
		return nil, period
	}
	return sc, period
}
