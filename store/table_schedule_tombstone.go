package store

import (
	"cmp"
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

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

func (t *scheduleTable) describeTombstones(wall, elapsed int64) iter.Seq[storebridge.Tombstone] {
	return func(yield func(storebridge.Tombstone) bool) {
		for ref := range t.byKeepUntil.due(wall) {
			e := t.entry(ref)
			d := storebridge.Tombstone{ID: string(e.rec.ID()), Expired: e.keepUntil() != 0}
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
	t.indexRestorable(ref, e.bulkDeletion(), nil)
	t.deleted.Set(ref, false)
	t.byKeepUntil.set(ref, &e, false)
	delete(t.prunedDependents, id)
	delete(t.decoded, ref)
	t.slots.Remove(ref)
}

// A keepUntilIndex holds the tombstones by [Schedule].KeepUntil, which has few values, so that
// retention does not visit those that must stay.
type keepUntilIndex map[int64]*schedtable.Bits

// set adds or removes e, if it is a tombstone.
func (x keepUntilIndex) set(ref schedtable.Ref, e *scheduleEntry, member bool) {
	if e.flags&schedtable.Deleted == 0 {
		return
	}
	until := e.keepUntil()
	if x[until] == nil {
		x[until] = new(schedtable.Bits)
	}
	x[until].Set(ref, member)
	if x[until].Len() == 0 {
		delete(x, until)
	}
}

// due yields the tombstones that retention may drop at the given time, in no order.
func (x keepUntilIndex) due(wall int64) iter.Seq[schedtable.Ref] {
	return func(yield func(schedtable.Ref) bool) {
		for until, refs := range x {
			if until > wall {
				continue
			}
			for ref := range refs.All() {
				if !yield(ref) {
					return
				}
			}
		}
	}
}

// keepUntil returns [Schedule].KeepUntil, and decodes nothing.
func (e *scheduleEntry) keepUntil() int64 {
	if e.template != nil {
		return e.template.keepUntil
	}
	return e.sc.KeepUntil
}
