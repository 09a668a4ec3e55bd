package store

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/schedtable"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// A scheduleIndex orders schedules by ID for listings. Every node maintains it, so
// an election does not rebuild it. To save memory, it has no set of all schedules,
// which is the union of byTask, and none for unindexedQueue.
type scheduleIndex struct {
	slots                     *schedtable.Table
	byTask, byTenant, byQueue scheduleSets
	paused                    schedtable.Set
	stalled                   schedtable.Set // see [State.Silenced]
}

// unindexedQueue is the queue of most schedules.
const unindexedQueue = "default"

func newScheduleIndex(slots *schedtable.Table) scheduleIndex {
	return scheduleIndex{slots: slots, byTask: make(scheduleSets), byTenant: make(scheduleSets), byQueue: make(scheduleSets)}
}

// scheduleKeys determine the sets that a schedule is in. They are zero for a tombstone.
type scheduleKeys struct {
	scheduleNames
	exists, paused, stalled bool
}

func (sc *Schedule) keys() scheduleKeys {
	if sc.Deleted != 0 {
		return scheduleKeys{}
	}
	return scheduleKeys{scheduleNames{sc.Spec.Task, sc.Spec.Queue, sc.Spec.Tenant}, true, sc.Paused, sc.Skips >= ManySkips}
}

func (e *scheduleEntry) keys() scheduleKeys {
	if !e.rec.Used() || e.flags&schedtable.Deleted != 0 {
		return scheduleKeys{}
	}
	return scheduleKeys{e.names(), true, e.flags&schedtable.Paused != 0, e.rec.Skips >= ManySkips}
}

func (k *scheduleKeys) hasIndexedQueue() bool { return k.exists && k.Queue != unindexedQueue }

// update records a change of a schedule.
func (x *scheduleIndex) update(ref schedtable.Ref, from, to scheduleKeys) {
	if from == to {
		return
	}
	x.toggle(&x.paused, ref, from.paused, to.paused)
	x.toggle(&x.stalled, ref, from.stalled, to.stalled)
	x.move(x.byTask, ref, setName{from.Task, from.exists}, setName{to.Task, to.exists})
	x.move(x.byTenant, ref, setName{from.Tenant, from.exists}, setName{to.Tenant, to.exists})
	x.move(x.byQueue, ref, setName{from.Queue, from.hasIndexedQueue()}, setName{to.Queue, to.hasIndexedQueue()})
}

// ensureSets returns the sets for a schedule with the keys k, except for that of its tenant.
func (x *scheduleIndex) ensureSets(k scheduleKeys) (sets []*schedtable.Set) {
	if k.exists {
		sets = append(sets, x.byTask.ensure(k.Task))
	}
	if k.hasIndexedQueue() {
		sets = append(sets, x.byQueue.ensure(k.Queue))
	}
	if k.paused {
		sets = append(sets, &x.paused)
	}
	if k.stalled {
		sets = append(sets, &x.stalled)
	}
	return sets
}

func (x *scheduleIndex) toggle(set *schedtable.Set, ref schedtable.Ref, was, is bool) {
	switch {
	case was == is:
	case is:
		set.Add(x.slots, ref)
	default:
		set.Remove(x.slots, ref)
	}
}

// A setName is a key of [scheduleSets], if it is valid.
type setName struct {
	name  string
	valid bool
}

func (x *scheduleIndex) move(sets scheduleSets, ref schedtable.Ref, from, to setName) {
	if from == to {
		return
	}
	if from.valid {
		sets[from.name].Remove(x.slots, ref)
		if sets[from.name].Len() == 0 {
			delete(sets, from.name)
		}
	}
	if to.valid {
		sets.ensure(to.name).Add(x.slots, ref)
	}
}

// scheduleSets holds schedules by the name of their task, tenant or queue.
type scheduleSets map[string]*schedtable.Set

func (m scheduleSets) ensure(name string) *schedtable.Set {
	set := m[name]
	if set == nil {
		set = new(schedtable.Set)
		m[name] = set
	}
	return set
}

func (m scheduleSets) named(names []string) (sets []*schedtable.Set) {
	for _, name := range names {
		sets = append(sets, m[name])
	}
	return sets
}

// ScheduledTasks yields, in no order, the tasks that have a schedule.
func (t *scheduleTable) ScheduledTasks() iter.Seq[string] { return maps.Keys(t.index.byTask) }

// A ScheduleQuery selects schedules. Zero fields match everything.
type ScheduleQuery struct {
	Tenants, Tasks, Queues []string // each sorted

	Prefix string // of the ID
	Text   string // substring of the ID or task, ignoring case
	Paused *bool
	Active bool   // only those of [State.ActiveSchedules]
	After  string // only greater IDs
}

// schedulePageSize is the number of schedules that one call of SchedulePage examines.
var schedulePageSize = threshold.New(1024, 1)

// SchedulePage examines a bounded number of schedules without decoding them, and
// returns those that match q, by ID. Unless next is "", more may match with q.After
// set to next, even if the page is empty.
func (t *scheduleTable) SchedulePage(q *ScheduleQuery) (page []ScheduleRef, next string) {
	examined := 0
	for ref := range t.slots.Union(max(q.Prefix, q.After+"\x00"), t.candidates(q)...) {
		id := string(t.slots.ID(ref))
		if !strings.HasPrefix(id, q.Prefix) {
			break
		}
		if t.matches(q, ref, id) {
			page = append(page, t.ref(ref))
		}
		examined++
		if examined == schedulePageSize.Get() {
			return page, id
		}
	}
	return page, ""
}

// candidates returns the smallest part of the index that contains all matches of q.
func (t *scheduleTable) candidates(q *ScheduleQuery) (best []*schedtable.Set) {
	least := t.size
	consider := func(sets ...*schedtable.Set) {
		size := 0
		for _, s := range sets {
			size += s.Len()
		}
		if len(sets) > 0 && size <= least {
			best, least = sets, size
		}
	}

	consider(t.withHeirs(t.index.byTenant, q.Tenants, (*TaskDefaults).passesTenant)...)
	consider(t.index.byTask.named(q.Tasks)...)
	if !slices.Contains(q.Queues, unindexedQueue) {
		consider(t.withHeirs(t.index.byQueue, q.Queues, (*TaskDefaults).passesQueue)...)
	}
	if q.Paused != nil && *q.Paused {
		consider(&t.index.paused)
	}

	// Keeping the active schedules in order would slow every tick. A few are quickly
	// sorted, and a scan soon finds a page among many.
	if q.Active && t.active.Len() < min(least, 4*schedulePageSize.Get()) {
		active := new(schedtable.Set)
		for ref := range t.active.All() {
			active.Add(t.slots, ref)
		}
		consider(active)
	}

	if best == nil {
		return slices.Collect(maps.Values(t.index.byTask))
	}
	return best
}

// withHeirs returns the sets of index with the given names, and those of the tasks whose
// schedules may inherit one of the names. A deploy thus changes no index.
func (t *scheduleTable) withHeirs(index scheduleSets, names []string, passes func(*TaskDefaults, []string) bool) []*schedtable.Set {
	if len(names) == 0 {
		return nil
	}
	sets := index.named(names)
	for task, set := range t.index.byTask {
		if passes(t.defaults.TaskDefaults(task, 0), names) {
			sets = append(sets, set)
		}
	}
	return sets
}

// passesQueue reports whether schedules may inherit one of the sorted names from d, which may be nil.
func (d *TaskDefaults) passesQueue(names []string) bool {
	_, found := slices.BinarySearch(names, d.options().Queue)
	return found
}

// passesTenant is like passesQueue.
func (d *TaskDefaults) passesTenant(names []string) bool {
	tenant := d.options().Tenant
	if mark := d.tenantMark(); mark.Number > 0 {
		tenant = mark.Pinned.Tenant
	}
	_, found := slices.BinarySearch(names, tenant)
	return found
}

func (t *scheduleTable) matches(q *ScheduleQuery, ref schedtable.Ref, id string) bool {
	if q.Active && !t.active.Has(ref) {
		return false
	}
	if q.Paused != nil && *q.Paused != (t.slots.Flags(ref)&schedtable.Paused != 0) {
		return false
	}
	if q.Text == "" && len(q.Tenants)+len(q.Tasks)+len(q.Queues) == 0 {
		return true
	}
	e := t.entry(ref)
	return q.matchesNames(id, t.defaults.currentNames(&e))
}

// matchesNames evaluates the lists and the text of q.
func (q *ScheduleQuery) matchesNames(id string, spec scheduleNames) bool {
	among := func(names []string, name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found || len(names) == 0
	}
	hasText := func(s string) bool {
		return q.Text == "" || strings.Contains(strings.ToLower(s), strings.ToLower(q.Text))
	}
	return among(q.Tenants, spec.Tenant) && among(q.Tasks, spec.Task) && among(q.Queues, spec.Queue) && (hasText(id) || hasText(spec.Task))
}
