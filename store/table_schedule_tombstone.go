package store

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

var _ = storebridge.RegisterTombstones(func(st any, elapsed int64) iter.Seq[storebridge.Tombstone] {
	return st.(*State).scheduleTable.describeTombstones(elapsed)
})

// DeletedSchedule returns a deleted schedule's tombstone, which retains its
// trigger, version and tick state, or nil.
func (t *scheduleTable) DeletedSchedule(id string) *Schedule {
	if ref := t.slots.Find(id); t.deleted.Has(ref) {
		return t.at(ref)
	}
	return nil
}

// ScheduleTombstones yields the tombstones of deleted schedules, in no order.
func (t *scheduleTable) ScheduleTombstones() iter.Seq[*Schedule] { return t.each(t.deleted.All()) }

// DeletedSchedules returns all tombstones in order of deletion.
func (t *scheduleTable) DeletedSchedules() []*Schedule {
	return slices.SortedFunc(t.ScheduleTombstones(), func(a, b *Schedule) int {
		return cmp.Or(cmp.Compare(a.Deleted, b.Deleted), cmp.Compare(a.ID, b.ID))
	})
}

// tombstoneOf returns the tombstone of a run's schedule, or nil.
func (t *scheduleTable) tombstoneOf(r *Run) *Schedule {
	if r.More == nil || r.More.Schedule == "" {
		return nil
	}
	return t.DeletedSchedule(r.More.Schedule)
}

func (t *scheduleTable) describeTombstones(elapsed int64) iter.Seq[storebridge.Tombstone] {
	return func(yield func(storebridge.Tombstone) bool) {
		for ref := range t.deleted.All() {
			e := t.entry(ref)
			d := storebridge.Tombstone{ID: string(e.rec.ID())}
			if e.sc != nil {
				d.Deleted = e.sc.Deleted
			} else {
				d.Deleted = e.rec.Deleted()
			}
			d.Undoable = !e.operation().IsZero() && e.flags&schedtable.Declared == 0 && withinUndoWindow(d.Deleted, elapsed)
			if !yield(d) {
				return
			}
		}
	}
}

// forgetDeleted removes a tombstone from memory, unless a schedule has replaced it.
func (t *scheduleTable) forgetDeleted(id string) {
	ref := t.slots.Find(id)
	if !t.deleted.Has(ref) {
		return
	}
	e := t.entry(ref)
	t.retainFlushedSchedule(e.rec.Number, &e)
	t.byOperation.move(t.slots, ref, e.operation(), RunID{})
	t.deleted.Set(ref, false)
	delete(t.prunedDependents, id)
	delete(t.decoded, ref)
	t.slots.Remove(ref)
}
