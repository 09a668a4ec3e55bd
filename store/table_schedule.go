package store

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/sortedset"
)

// scheduleTable holds the schedules and the tombstones of deleted ones. Idle
// schedules are kept encoded to save memory; see [scheduleEntry].
type scheduleTable struct {
	*stateMachineContext
	defaults *taskDefaultsTable

	byID      map[string]*scheduleEntry
	deleted   map[string]*Schedule // tombstones by ID
	stalled   sortedset.Set        // IDs, see [State.Silenced]
	active    map[string]struct{}  // IDs, see [State.ActiveSchedules]
	index     scheduleIndex
	graph     scheduleDependencyGraph
	attention *attention.Index
	encoder   scheduleEncoder

	prunedDependents map[string]struct{} // IDs in deleted that were pruned and have a TriggerAfterAll

	byOperation operationIndex
}

func newScheduleTable(shared *stateMachineContext, defaults *taskDefaultsTable) *scheduleTable {
	return &scheduleTable{
		stateMachineContext: shared, defaults: defaults, byID: make(map[string]*scheduleEntry), deleted: make(map[string]*Schedule),
		active: make(map[string]struct{}), index: newScheduleIndex(),
		prunedDependents: make(map[string]struct{}), attention: attention.New(), byOperation: make(operationIndex),
	}
}

func (t *scheduleTable) publish(sc *Schedule) {
	t.set(sc)
	t.emit(Event{Kind: EventScheduleSet, Schedule: sc})
}

// set stores a schedule without emitting an event, so the dispatcher is not notified.
func (t *scheduleTable) set(sc *Schedule) {
	t.put(sc)
	t.dirty.Schedules[sc.ID] = sc
}

// put stores and indexes a schedule in memory, without marking it for writing to disk.
func (t *scheduleTable) put(sc *Schedule) {
	t.putEntry(sc, &scheduleEntry{sc: sc})
}

// putEntry is like put, and stores sc in the form of entry.
func (t *scheduleTable) putEntry(sc *Schedule, entry *scheduleEntry) {
	old := t.byID[sc.ID]
	t.byID[sc.ID] = entry
	t.byOperation.move(sc.ID, old.operation(sc.ID), sc.operation())
	was := old.names()
	t.index.update(sc.ID, was, entry.names(), sc.Paused)
	t.attention.Put(sc.Number, sc.summary(), was.Task, sc.Spec.Task)
	if old == nil && sc.mayHaveLapsed() {
		t.attention.MarkUnverified(sc.Number)
	}
	_ = t.graph.set(sc.ID, sc.Trigger.After) // cycles were already rejected
	if sc.Skips >= ManySkips {
		t.stalled.Add(sc.ID)
	} else {
		t.stalled.Remove(sc.ID)
	}
	if len(sc.Live) > 0 || sc.Failing > 0 {
		t.active[sc.ID] = struct{}{}
	} else {
		delete(t.active, sc.ID)
	}
}

func (t *scheduleTable) remove(tombstone *Schedule) {
	was := t.byID[tombstone.ID].names()
	t.index.update(tombstone.ID, was, scheduleNames{}, false)
	t.attention.Remove(tombstone.Number, was.Task)
	t.byOperation.move(tombstone.ID, t.byID[tombstone.ID].operation(tombstone.ID), RunID{})
	delete(t.byID, tombstone.ID)
	t.stalled.Remove(tombstone.ID)
	delete(t.active, tombstone.ID)
	_ = t.graph.set(tombstone.ID, nil)
	t.setDeleted(tombstone)
}

func (t *scheduleTable) setDeleted(tombstone *Schedule) {
	t.putDeleted(tombstone)
	t.dirty.Schedules[tombstone.ID] = tombstone
}

func (t *scheduleTable) putDeleted(tombstone *Schedule) {
	t.byOperation.move(tombstone.ID, t.deleted[tombstone.ID].operation(), tombstone.operation())
	t.deleted[tombstone.ID] = tombstone
	if tombstone.Pruned != nil && tombstone.Trigger.Kind == TriggerAfterAll {
		t.prunedDependents[tombstone.ID] = struct{}{}
	}
}

func (t *scheduleTable) forgetDeleted(id string) {
	t.byOperation.move(id, t.deleted[id].operation(), RunID{})
	delete(t.deleted, id)
	delete(t.prunedDependents, id)
}

// Schedule returns a schedule by ID, or nil.
func (t *scheduleTable) Schedule(id string) *Schedule { return t.byID[id].schedule(id) }

// A ScheduleRef is an immutable view of a schedule that is decoded on demand.
type ScheduleRef struct {
	id string
	*scheduleEntry
	current scheduleNames // with those that it inherits
}

func (t *scheduleTable) ref(id string, entry *scheduleEntry) ScheduleRef {
	return ScheduleRef{id, entry, t.defaults.currentNames(entry)}
}

// Schedule returns the schedule, decoding it if needed. It does not need the state's lock.
func (r ScheduleRef) Schedule() *Schedule { return r.schedule(r.id) }

// Declared reports whether the schedule was declared in code. It decodes nothing.
func (r ScheduleRef) Declared() bool {
	if r.sc != nil {
		return r.sc.Declared != 0
	}
	return r.row[0]&flagDeclared != 0
}

// Paused reports whether the schedule is paused. It decodes nothing.
func (r ScheduleRef) Paused() bool {
	if r.sc != nil {
		return r.sc.Paused
	}
	return r.row[0]&flagPaused != 0
}

// Names returns the schedule's ID and the names in the options of its runs. It decodes nothing.
func (r ScheduleRef) Names() (id, task, queue, tenant string) {
	return r.id, r.current.Task, r.current.Queue, r.current.Tenant
}

// Schedules yields all schedules, in no order.
func (t *scheduleTable) Schedules() iter.Seq[ScheduleRef] {
	return func(yield func(ScheduleRef) bool) {
		for id, entry := range t.byID {
			if !yield(t.ref(id, entry)) {
				return
			}
		}
	}
}

// NumSchedules returns the number of schedules, excluding deleted ones.
func (t *scheduleTable) NumSchedules() int { return len(t.byID) }

// DeletedSchedule returns a deleted schedule's tombstone, which retains its
// trigger, version and tick state, or nil.
func (t *scheduleTable) DeletedSchedule(id string) *Schedule { return t.deleted[id] }

// ScheduleTombstones yields the tombstones of deleted schedules, in no order.
func (t *scheduleTable) ScheduleTombstones() iter.Seq[*Schedule] { return maps.Values(t.deleted) }

// DeletedSchedules returns all tombstones in order of deletion.
func (t *scheduleTable) DeletedSchedules() []*Schedule {
	return slices.SortedFunc(maps.Values(t.deleted), func(a, b *Schedule) int {
		return cmp.Or(cmp.Compare(a.Deleted, b.Deleted), cmp.Compare(a.ID, b.ID))
	})
}

// Awake yields, in no order, the schedules that are held decoded in memory. Idle
// ones are kept encoded to save space; see [State.Armed].
func (t *scheduleTable) Awake() iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for _, entry := range t.byID {
			if entry.sc != nil && !yield(entry.sc) {
				return
			}
		}
	}
}

// An Armed describes when an idle schedule fires next. Idle schedules are serialized to
// save memory, and an Armed can be read without decoding the whole schedule.
type Armed struct {
	ID     string
	Number uint64
	Tick   int64 // on Clock
	Clock  Clock
}

// Armed yields, in no order, the next tick of each unpaused schedule that was
// serialized for being idle. It avoids decoding them. Use [State.Awake] for the
// schedules that are already decoded.
func (t *scheduleTable) Armed() iter.Seq[Armed] {
	return func(yield func(Armed) bool) {
		for number, s := range t.attention.All() {
			if entry := t.byID[s.ID]; s.Next == 0 || s.Paused || entry == nil || entry.sc != nil {
				continue
			}
			armed := Armed{s.ID, number, s.Next, Wall}
			if s.Elapsed {
				armed.Clock = Elapsed
			}
			if !yield(armed) {
				return
			}
		}
	}
}

// SchedulesWithout yields, in no order, the schedules whose trigger excludes the times
// in the named calendar. An edited schedule keeps its old trigger until that trigger's
// queued ticks have started. Such old triggers are checked too.
func (t *scheduleTable) SchedulesWithout(calendar string) iter.Seq[*Schedule] {
	return t.rearmable(func(sc *Schedule) bool { return sc.usesCalendar(calendar) })
}

// Limited yields, in no order, the schedules that tick on the monotonic clock but
// have a wall-clock start or end time. A wall clock step may change their next tick.
func (t *scheduleTable) Limited() iter.Seq[*Schedule] {
	return t.rearmable(func(sc *Schedule) bool { return sc.Trigger.hasWallClockBounds() })
}

// rearmable yields the schedules whose next tick may need recomputing, filtered by the
// matches function. Only a schedule that a calendar edit or a wall clock jump could
// affect is considered. All others are skipped without the cost of decoding them.
func (t *scheduleTable) rearmable(matches func(*Schedule) bool) iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for id, entry := range t.byID {
			if !entry.mayRearm() {
				continue
			}
			if sc := entry.schedule(id); matches(sc) && !yield(sc) {
				return
			}
		}
	}
}

// ManySkips is the number of consecutive skipped ticks at which a schedule is
// reported by [State.Silenced].
const ManySkips = 3

// Silenced yields, by ID, the schedules that have skipped at least [ManySkips]
// ticks in a row because an earlier run has not finished.
func (t *scheduleTable) Silenced() iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for id := t.silencedAfter(""); id != ""; id = t.silencedAfter(id) { // the set may change during a yield
			if !yield(t.Schedule(id)) {
				return
			}
		}
	}
}

func (t *scheduleTable) silencedAfter(id string) string {
	for next := range sortedset.Union([]*sortedset.Set{&t.stalled}, id+"\x00") {
		return next
	}
	return ""
}

// NumSilenced returns the number of schedules that [State.Silenced] yields.
func (t *scheduleTable) NumSilenced() int { return t.stalled.Len() }

// ActiveSchedules yields, in no order, the schedules that have an unfinished run or
// have failed since their last success. It does not scan the others.
func (t *scheduleTable) ActiveSchedules() iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for id := range t.active {
			if !yield(t.Schedule(id)) {
				return
			}
		}
	}
}

// installPacked saves memory by swapping idle schedules for the serialized copies in f.
// If a schedule has changed since f was created, its copy is stale and is ignored.
func (t *scheduleTable) installPacked(f *Flush) {
	for id, entry := range f.packed {
		if current := t.byID[id]; current != nil && current.sc == f.Schedules[id] {
			t.byID[id] = entry
		}
	}
}

// load adds a schedule that was read from disk to the table. A schedule with no work
// now or soon (see [Schedule.idle]) is kept in serialized form to save memory.
func (t *scheduleTable) load(row []byte) error {
	sc, e := new(Schedule), &t.encoder
	id, spec, n, fields, err := splitScheduleRow(row)
	if err == nil {
		e.buf = append(msgp.AppendMapHeader(e.buf[:0], n), fields...)
		_, err = sc.UnmarshalMsg(e.buf)
	}
	if err == nil && (sc.Deleted == 0 || spec != nil) {
		sc.Spec, err = t.specs.Intern(spec)
	}
	if err != nil {
		return fmt.Errorf("%w: schedule %q: %w", ErrFormat, id, err)
	}

	sc.ID = string(id)
	if sc.Canary != nil {
		sc.Canary.Spec = t.specs.internSpec(sc.Canary.Spec)
	}
	if sc.DeletedBy != nil {
		sc.DeletedBy.Saved.Spec = t.specs.internSpec(sc.DeletedBy.Saved.Spec)
	}
	switch {
	case sc.Deleted != 0:
		t.putDeleted(sc)
	case sc.idle(&t.meta):
		t.putEntry(sc, e.entry(sc, n, fields))
	default:
		t.put(sc)
	}
	return nil
}

// scheduleOf returns a run's schedule, or nil if it has none or it was deleted.
func (t *scheduleTable) scheduleOf(r *Run) *Schedule {
	if r.More == nil {
		return nil
	}
	return t.Schedule(r.More.Schedule)
}
