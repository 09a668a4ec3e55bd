package replica

import (
	"iter"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/store"
)

// Attention returns the current state's index of schedules.
func (r *Replica) Attention() (x *attention.Index) {
	r.View(func(st *store.State) { x = st.Attention() })
	return x
}

// SchedulesOf yields the schedule of each summary, unless it has since been deleted.
func (r *Replica) SchedulesOf(summaries iter.Seq[*attention.Summary]) iter.Seq[*store.Schedule] {
	return func(yield func(*store.Schedule) bool) {
		for s := range summaries {
			if sc := r.Schedule(s.ID); sc != nil && !yield(sc) {
				return
			}
		}
	}
}

// Schedule returns a schedule, or nil.
func (r *Replica) Schedule(id string) (sc *store.Schedule) {
	r.View(func(st *store.State) { sc = st.Schedule(id) })
	return sc
}
