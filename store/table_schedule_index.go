package store

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/sortedset"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// A scheduleIndex orders the IDs of schedules for listings. Every node maintains it, so
// an election does not rebuild it. To save memory, it has no set of all schedules,
// which is the union of byTask, and none for unindexedQueue.
type scheduleIndex struct {
	byTask, byTenant, byQueue scheduleSets
	paused                    sortedset.Set
}

// unindexedQueue is the queue of most schedules.
const unindexedQueue = "default"

func newScheduleIndex() scheduleIndex {
	return scheduleIndex{byTask: make(scheduleSets), byTenant: make(scheduleSets), byQueue: make(scheduleSets)}
}

// update records a change of a schedule. from is zero if it is new, and to if it was deleted.
func (x *scheduleIndex) update(id string, from, to scheduleNames, paused bool) {
	if paused {
		x.paused.Add(id)
	} else {
		x.paused.Remove(id)
	}
	if from == to {
		return
	}

	if from != (scheduleNames{}) {
		x.byTask.remove(from.Task, id)
		x.byTenant.remove(from.Tenant, id)
		x.byQueue.remove(from.Queue, id)
	}
	if to != (scheduleNames{}) {
		x.byTask.add(to.Task, id)
		x.byTenant.add(to.Tenant, id)
		if to.Queue != unindexedQueue {
			x.byQueue.add(to.Queue, id)
		}
	}
}

// scheduleSets holds the IDs of schedules by the name of their task, tenant or queue.
type scheduleSets map[string]*sortedset.Set

func (m scheduleSets) add(name, id string) {
	if m[name] == nil {
		m[name] = new(sortedset.Set)
	}
	m[name].Add(id)
}

func (m scheduleSets) remove(name, id string) {
	m[name].Remove(id)
	if m[name].Len() == 0 {
		delete(m, name)
	}
}

func (m scheduleSets) named(names []string) (sets []*sortedset.Set) {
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
	for id := range sortedset.Union(t.candidates(q), max(q.Prefix, q.After+"\x00")) {
		if !strings.HasPrefix(id, q.Prefix) {
			break
		}
		if t.matches(q, id) {
			page = append(page, t.ref(id, t.byID[id]))
		}
		examined++
		if examined == schedulePageSize.Get() {
			return page, id
		}
	}
	return page, ""
}

// candidates returns the smallest part of the index that contains all matches of q.
func (t *scheduleTable) candidates(q *ScheduleQuery) (best []*sortedset.Set) {
	least := len(t.byID)
	consider := func(sets ...*sortedset.Set) {
		size := 0
		for _, s := range sets {
			size += s.Len()
		}
		if len(sets) > 0 && size <= least {
			best, least = sets, size
		}
	}

	consider(t.withHeirs(t.index.byTenant, q.Tenants, func(task *Spec) string { return task.Tenant })...)
	consider(t.index.byTask.named(q.Tasks)...)
	if !slices.Contains(q.Queues, unindexedQueue) {
		consider(t.withHeirs(t.index.byQueue, q.Queues, func(task *Spec) string { return task.Queue })...)
	}
	if q.Paused != nil && *q.Paused {
		consider(&t.index.paused)
	}

	// Keeping the active schedules in order would slow every tick. A few are quickly
	// sorted, and a scan soon finds a page among many.
	if q.Active && len(t.active) < min(least, 4*schedulePageSize.Get()) {
		active := new(sortedset.Set)
		for id := range t.active {
			active.Add(id)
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
func (t *scheduleTable) withHeirs(index scheduleSets, names []string, name func(task *Spec) string) []*sortedset.Set {
	if len(names) == 0 {
		return nil
	}
	sets := index.named(names)
	for task, ids := range t.index.byTask {
		if _, inherited := slices.BinarySearch(names, name(t.defaults.TaskDefaults(task, 0).options())); inherited {
			sets = append(sets, ids)
		}
	}
	return sets
}

func (t *scheduleTable) matches(q *ScheduleQuery, id string) bool {
	if _, active := t.active[id]; q.Active && !active {
		return false
	}
	if q.Paused != nil && *q.Paused != t.index.paused.Has(id) {
		return false
	}

	among := func(names []string, name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found || len(names) == 0
	}
	hasText := func(s string) bool {
		return q.Text == "" || strings.Contains(strings.ToLower(s), strings.ToLower(q.Text))
	}
	spec := t.defaults.currentNames(t.byID[id])
	return among(q.Tenants, spec.Tenant) && among(q.Tasks, spec.Task) && among(q.Queues, spec.Queue) && (hasText(id) || hasText(spec.Task))
}
