package failing

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	// MaxPerTask is the number of a task's schedules that are reported one by one. More
	// are reported together, so they neither flood a receiver nor hide another task's.
	MaxPerTask = 100

	// RecentTicks is how many ticks of a schedule are considered.
	RecentTicks = 40
)

// A Sample counts items, and keeps the [MaxPerTask] with the lowest IDs.
type Sample[T any] struct {
	Count int
	IDs   []string // sorted
	Items []T      // in the order of IDs
}

// Add adds an item.
func (s *Sample[T]) Add(id string, item T) {
	s.Count++
	if len(s.IDs) == MaxPerTask && id > s.IDs[MaxPerTask-1] {
		return
	}
	kept := min(len(s.IDs), MaxPerTask-1)
	i, _ := slices.BinarySearch(s.IDs[:kept], id)
	s.IDs, s.Items = slices.Insert(s.IDs[:kept], i, id), slices.Insert(s.Items[:kept], i, item)
}

// VerifyLapses completes the set of schedules that need attention after the state was
// loaded. It reads the ticks of up to limit schedules, and reports whether none is left.
func VerifyLapses(ctx context.Context, r *replica.Replica, limit int) (complete bool) {
	index := r.Attention()
	ids := index.Unverified(limit)
	if len(ids) == 0 {
		return true
	}
	unflushed := make(map[uint64][]*store.Tick) // by ledger
	for t := range cluster.Walk(r.Raft(), (*store.State).UnflushedTicks) {
		unflushed[t.Schedule] = append(unflushed[t.Schedule], t)
	}

	for _, id := range ids {
		sc := r.Schedule(id)
		if sc == nil || ctx.Err() != nil {
			continue
		}
		lapse := findLapse(r, sc, unflushed)
		r.View(func(st *store.State) {
			// After a success in the meantime, the next call looks again.
			if now := st.Schedule(id); now != nil && (lapse == 0 || now.Done == sc.Done) && st.Attention() == index {
				index.Verify(now.Number, now.Spec.Task, lapse)
			}
		})
	}
	return len(index.Unverified(1)) == 0
}

// findLapse returns sc's latest tick that lapsed, or 0 if a success has followed it.
func findLapse(r *replica.Replica, sc *store.Schedule, unflushed map[uint64][]*store.Tick) int64 {
	var ticks []*store.Tick
	current, other := sc.Ledgers()
	for _, ledger := range slices.Compact([]uint64{current, cmp.Or(other, current)}) {
		ticks = append(ticks, unflushed[ledger]...)
		limit := len(ticks) + RecentTicks
		for t, err := range r.Storage().Ticks(ledger, 0, math.MaxInt64, true) {
			if err != nil { // whoever reads the ticks next reports it
				return max(sc.Done, 1)
			}
			ticks = append(ticks, t)
			if len(ticks) == limit {
				break
			}
		}
	}

	var lapse int64
	for _, t := range ticks {
		if t.Lapsed() {
			lapse = max(lapse, t.To)
		}
	}
	for _, t := range ticks {
		if lapse == 0 || t.To < lapse || t.Outcome != store.TickRan {
			continue
		}
		// Retention may have deleted the run.
		if run, err := r.Runs().Find(t.Run); err == nil && run.State == store.Succeeded || err != nil && t.To <= sc.Done {
			return 0
		}
	}
	return lapse
}
