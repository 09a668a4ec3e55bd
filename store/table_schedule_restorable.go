package store

import (
	"strings"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A restorableIndex orders the tombstones of bulk deletions by ID, so that a later deletion
// by filter examines only those that it names.
type restorableIndex struct {
	all      schedtable.Set
	byTenant scheduleSets
	sizes    map[RunID]int // by operation, including [BulkDeletion].Earlier
}

func newRestorableIndex() restorableIndex {
	return restorableIndex{byTenant: make(scheduleSets), sizes: make(map[RunID]int)}
}

// indexRestorable records that the bulk deletion of a schedule has changed. Either one may be nil.
func (t *scheduleTable) indexRestorable(ref schedtable.Ref, from, to *BulkDeletion) {
	if from == to {
		return
	}
	x := &t.restorable
	t.index.toggle(&x.all, ref, from != nil, to != nil)
	t.index.move(x.byTenant, ref, from.tenant(), to.tenant())

	for _, operation := range to.operations() {
		x.sizes[operation]++
	}
	for _, operation := range from.operations() {
		x.sizes[operation]--
		if x.sizes[operation] == 0 {
			delete(x.sizes, operation)
		}
	}
}

// restorablePage is like [scheduleTable.SchedulePage] for the tombstones of bulk deletions. It
// ignores q.Active.
func (t *scheduleTable) restorablePage(q *ScheduleQuery) (page []ScheduleRef, next string) {
	sets := []*schedtable.Set{&t.restorable.all}
	if len(q.Tenants) > 0 {
		sets = t.restorable.byTenant.named(q.Tenants)
	}

	examined := 0
	for ref := range t.slots.Union(max(q.Prefix, q.After+"\x00"), sets...) {
		id := string(t.slots.ID(ref))
		if !strings.HasPrefix(id, q.Prefix) {
			break
		}
		e, names := t.decodeRestorable(ref)
		if q.matchesNames(id, names) && (q.Paused == nil || *q.Paused == e.sc.Paused) {
			page = append(page, ScheduleRef{id, e, names})
		}
		examined++
		if examined == schedulePageSize.Get() {
			return page, id
		}
	}
	return page, ""
}

// decodeRestorable returns the tombstone of a bulk deletion, and the names with which it would return.
func (t *scheduleTable) decodeRestorable(ref schedtable.Ref) (*scheduleEntry, scheduleNames) {
	e := t.entry(ref)
	e.sc = e.schedule()
	return &e, t.defaults.currentNames(&scheduleEntry{sc: &Schedule{Spec: e.sc.DeletedBy.Saved.Spec}})
}

// bulkDeletion returns [Schedule].DeletedBy, and decodes e only if that is set.
func (e *scheduleEntry) bulkDeletion() *BulkDeletion {
	if e.flags&schedtable.Deleted == 0 || e.operation().IsZero() {
		return nil
	}
	return e.schedule().DeletedBy
}

// tenant returns the key of d, which may be nil, in [restorableIndex].byTenant.
func (d *BulkDeletion) tenant() setName {
	if d == nil || d.Saved.Spec == nil {
		return setName{}
	}
	return setName{d.Saved.Spec.Tenant, true}
}

// operations returns the operations of d, which may be nil, the latest first.
func (d *BulkDeletion) operations() []RunID {
	if d == nil {
		return nil
	}
	return append([]RunID{d.Operation}, d.Earlier...)
}
