package store

import (
	"iter"
	"slices"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/schedtable"
)

// scheduleTable holds the schedules and the tombstones of deleted ones. Each has a slot,
// whose flags and counters are always current. A changed schedule also stays decoded, until
// a flush has stored it and it is idle; see [Flush.Rest].
type scheduleTable struct {
	*stateMachineContext
	defaults *taskDefaultsTable

	slots    *schedtable.Table
	decoded  map[schedtable.Ref]*Schedule // those flagged as such
	splitter schedtable.Splitter          // for loading, and then for one flush at a time
	size     int                          // excluding tombstones
	repairs  bool                         // retain stored versions, to rebuild the backend's pages

	deleted     schedtable.Bits
	active      schedtable.Bits // see [State.ActiveSchedules]
	olderRuns   schedtable.Bits // see [Schedule].HasOlderRun
	index       scheduleIndex
	byOperation operationIndex
	byKeepUntil keepUntilIndex
	restorable  restorableIndex
	graph       scheduleDependencyGraph
	attention   *attention.Index

	prunedDependents map[string]struct{} // IDs of the tombstones that were pruned and have a TriggerAfterAll
}

func newScheduleTable(shared *stateMachineContext, defaults *taskDefaultsTable) *scheduleTable {
	slots := schedtable.New()
	return &scheduleTable{
		stateMachineContext: shared, defaults: defaults, slots: slots, decoded: make(map[schedtable.Ref]*Schedule),
		index: newScheduleIndex(slots), byOperation: make(operationIndex), attention: attention.New(slots),
		prunedDependents: make(map[string]struct{}), byKeepUntil: make(keepUntilIndex), restorable: newRestorableIndex(),
	}
}

func (t *scheduleTable) publish(sc *Schedule) {
	t.set(sc)
	t.emit(Event{Kind: EventScheduleSet, Schedule: sc})
}

// set stores a schedule or a tombstone in place of any with its ID, which must have the
// same number. It emits no event, so the dispatcher is not notified.
func (t *scheduleTable) set(sc *Schedule) {
	t.dirty.Schedules[sc.ID] = sc

	var old scheduleEntry
	ref := t.slots.Find(sc.ID)
	if ref != 0 {
		old = t.entry(ref)
	} else {
		ref = t.add(sc)
	}
	t.retainFlushedSchedule(sc.Number, &old)
	was, now := old.keys(), sc.keys()
	t.indexRestorable(ref, old.bulkDeletion(), sc.DeletedBy)

	t.decoded[ref] = sc
	if was.exists {
		t.size--
	}
	t.update(ref, sc.CreatedAt, &schedtable.Slot{Next: sc.Next, Done: sc.Done, Failing: sc.Failing, Skips: sc.Skips}, sc.flags()|schedtable.Decoded)
	t.index.update(ref, was, now)
	t.byOperation.move(t.slots, ref, old.operation(), sc.operation())
	t.byKeepUntil.set(ref, &old, false)
	t.byKeepUntil.set(ref, &scheduleEntry{sc: sc, flags: t.slots.Flags(ref)}, true)
	t.indexDependencies(sc)
	t.olderRuns.Set(ref, sc.HasOlderRun)

	if !now.exists {
		t.attention.Deleted(ref, was.Task)
		return
	}
	t.attention.Changed(ref, was.Task, now.Task)
	if !was.exists && sc.mayHaveLapsed() {
		t.attention.MayHaveLapsed(ref)
	}
}

func (t *scheduleTable) add(sc *Schedule) schedtable.Ref {
	ref, err := t.slots.Add(sc.Number, sc.ID)
	if err != nil {
		panic("store: add schedule: " + err.Error()) // numbers are never reused
	}
	return ref
}

// update sets the slot of a schedule that is not counted in t.size.
func (t *scheduleTable) update(ref schedtable.Ref, created int64, slot *schedtable.Slot, flags schedtable.Flags) {
	t.slots.Update(ref, created, slot, flags)
	exists := flags&schedtable.Deleted == 0
	if exists {
		t.size++
	}
	t.deleted.Set(ref, !exists)
	t.active.Set(ref, exists && (flags&schedtable.Live != 0 || slot.Failing > 0))
}

func (t *scheduleTable) indexDependencies(sc *Schedule) {
	after := sc.Trigger.After
	if sc.Deleted != 0 {
		after = nil
	}
	_ = t.graph.set(sc.ID, after) // cycles were already rejected

	if sc.prunedDependent() {
		t.prunedDependents[sc.ID] = struct{}{}
	} else {
		delete(t.prunedDependents, sc.ID)
	}
}

func (sc *Schedule) prunedDependent() bool {
	return sc.Pruned != nil && sc.Trigger.Kind == TriggerAfterAll
}

// find returns the slot of a schedule, or 0 if it does not exist or is deleted.
func (t *scheduleTable) find(id string) schedtable.Ref {
	if ref := t.slots.Find(id); ref != 0 && t.slots.Flags(ref)&schedtable.Deleted == 0 {
		return ref
	}
	return 0
}

// at returns the schedule or tombstone in a slot.
func (t *scheduleTable) at(ref schedtable.Ref) *Schedule {
	e := t.entry(ref)
	return e.schedule()
}

// each yields the schedules or tombstones in the given slots.
func (t *scheduleTable) each(refs iter.Seq[schedtable.Ref]) iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for ref := range refs {
			if !yield(t.at(ref)) {
				return
			}
		}
	}
}

// sorted returns the slots of the schedules and of the tombstones, each by ID.
func (t *scheduleTable) sorted() (schedules, tombstones iter.Seq[schedtable.Ref]) {
	var refs, deleted []schedtable.Ref
	for ref := range t.slots.Sorted() {
		if t.deleted.Has(ref) {
			deleted = append(deleted, ref)
		} else {
			refs = append(refs, ref)
		}
	}
	return slices.Values(refs), slices.Values(deleted)
}

// Schedule returns a schedule by ID, or nil.
func (t *scheduleTable) Schedule(id string) *Schedule {
	ref := t.find(id)
	if ref == 0 {
		return nil
	}
	if t.slots.Flags(ref)&schedtable.Decoded != 0 {
		return t.decoded[ref]
	}

	sc, cached := t.slots.Cached(ref).(*Schedule)
	if !cached {
		sc = t.at(ref)
		t.slots.Cache(ref, sc)
	}
	return sc
}

// A ScheduleRef is an immutable view of a schedule that is decoded on demand.
type ScheduleRef struct {
	id string
	*scheduleEntry
	current scheduleNames // with those that it inherits
}

func (t *scheduleTable) ref(ref schedtable.Ref) ScheduleRef {
	e := t.entry(ref)
	return ScheduleRef{string(e.rec.ID()), &e, t.defaults.currentNames(&e)}
}

// Schedule returns the schedule, decoding it if needed. It does not need the state's lock.
func (r ScheduleRef) Schedule() *Schedule { return r.schedule() }

// Declared reports whether the schedule was declared in code. It decodes nothing.
func (r ScheduleRef) Declared() bool { return r.flags&schedtable.Declared != 0 }

// Paused reports whether the schedule is paused. It decodes nothing.
func (r ScheduleRef) Paused() bool { return r.flags&schedtable.Paused != 0 }

// Names returns the schedule's ID and the names in the options of its runs. It decodes nothing.
func (r ScheduleRef) Names() (id, task, queue, tenant string) {
	return r.id, r.current.Task, r.current.Queue, r.current.Tenant
}

// Schedules yields all schedules, in no order.
func (t *scheduleTable) Schedules() iter.Seq[ScheduleRef] {
	return func(yield func(ScheduleRef) bool) {
		for ref := range t.slots.All() {
			if t.slots.Flags(ref)&schedtable.Deleted == 0 && !yield(t.ref(ref)) {
				return
			}
		}
	}
}

// NumSchedules returns the number of schedules, excluding deleted ones.
func (t *scheduleTable) NumSchedules() int { return t.size }

// Awake yields, in no order, the schedules that are held decoded in memory. Idle
// ones are kept encoded to save space; see [State.Armed].
func (t *scheduleTable) Awake() iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for _, sc := range t.decoded {
			if sc.Deleted == 0 && !yield(sc) {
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
		for ref := range t.slots.All() {
			rec, _, flags := t.slots.Get(ref)
			if rec.Next == 0 || flags&(schedtable.Deleted|schedtable.Paused|schedtable.Decoded) != 0 {
				continue
			}
			armed := Armed{string(rec.ID()), rec.Number, rec.Next, Wall}
			if flags&schedtable.Elapsed != 0 {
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
		for ref := range t.slots.All() {
			if t.slots.Flags(ref)&(schedtable.MayRearm|schedtable.Deleted) != schedtable.MayRearm {
				continue
			}
			if sc := t.at(ref); matches(sc) && !yield(sc) {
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
	for next := range t.slots.Union(id+"\x00", &t.index.stalled) {
		return string(t.slots.ID(next))
	}
	return ""
}

// NumSilenced returns the number of schedules that [State.Silenced] yields.
func (t *scheduleTable) NumSilenced() int { return t.index.stalled.Len() }

// ActiveSchedules yields, in no order, the schedules that have an unfinished run or
// have failed since their last success. It does not scan the others.
func (t *scheduleTable) ActiveSchedules() iter.Seq[*Schedule] { return t.each(t.active.All()) }

// scheduleOf returns a run's schedule, or nil if it has none or it was deleted.
func (t *scheduleTable) scheduleOf(r *Run) *Schedule {
	if r.More == nil || r.More.Schedule == "" {
		return nil
	}
	return t.Schedule(r.More.Schedule)
}
