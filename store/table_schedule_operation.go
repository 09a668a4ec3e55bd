package store

import "github.com/escapement-go/scheduler/internal/sortedset"

// An operationIndex holds the IDs of the schedules and tombstones that each bulk operation
// has left paused or deleted, so that an undo costs only what the operation changed.
type operationIndex map[RunID]*sortedset.Set

// move records that the operation of schedule id has changed. Either one may be zero.
func (x operationIndex) move(id string, from, to RunID) {
	if from == to {
		return
	}
	if set := x[from]; set != nil {
		set.Remove(id)
		if set.Len() == 0 {
			delete(x, from)
		}
	}
	if to.IsZero() {
		return
	}
	if x[to] == nil {
		x[to] = new(sortedset.Set)
	}
	x[to].Add(id)
}

// operation returns the bulk operation that deleted a tombstone or paused a schedule. It is
// zero if there is none, or if sc is nil.
func (sc *Schedule) operation() RunID {
	switch {
	case sc == nil:
	case sc.DeletedBy != nil:
		return sc.DeletedBy.Operation
	case sc.Deleted == 0 && sc.PausedBy != nil:
		return sc.PausedBy.Operation
	}
	return RunID{}
}

// operation is like [Schedule.operation], and decodes the schedule only if it has one.
func (e *scheduleEntry) operation(id string) RunID {
	if e == nil || e.sc == nil && e.row[0]&flagBulkPaused == 0 {
		return RunID{}
	}
	return e.schedule(id).operation()
}

// OperationPage returns, by ID, a bounded number of the schedules and tombstones that are
// still paused or deleted by a bulk operation, and whose IDs are greater than after. The page
// is empty only at the end. A tombstone has the names with which it would return.
func (t *scheduleTable) OperationPage(operation RunID, after string) (page []ScheduleRef) {
	for id := range sortedset.Union([]*sortedset.Set{t.byOperation[operation]}, after+"\x00") {
		if entry := t.byID[id]; entry != nil {
			page = append(page, t.ref(id, entry))
		} else {
			tombstone := t.deleted[id]
			names := t.defaults.currentNames(&scheduleEntry{sc: &Schedule{Spec: tombstone.DeletedBy.Saved.Spec}})
			page = append(page, ScheduleRef{id, &scheduleEntry{sc: tombstone}, names})
		}
		if len(page) == schedulePageSize.Get() {
			break
		}
	}
	return page
}
