package store

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"github.com/tinylib/msgp/msgp"
)

// scheduleTable holds the schedules and the tombstones of deleted ones. Idle
// schedules are kept encoded to save memory; see [scheduleEntry].
type scheduleTable struct {
	*stateMachineContext
	byID     map[string]*scheduleEntry
	deleted  map[string]*Schedule // tombstones by ID
	silenced map[string]struct{}  // IDs, see [State.Silenced]
	owned    map[string]int       // schedule count per tenant
	graph    scheduleDependencyGraph
}

func newScheduleTable(b *stateMachineContext) *scheduleTable {
	return &scheduleTable{stateMachineContext: b, byID: make(map[string]*scheduleEntry), deleted: make(map[string]*Schedule), silenced: make(map[string]struct{}), owned: make(map[string]int)}
}

func (s *scheduleTable) publish(sc *Schedule) {
	s.set(sc)
	s.emit(Event{Kind: EventScheduleSet, Schedule: sc})
}

// set stores a schedule without emitting an event, so the dispatcher is not notified.
func (s *scheduleTable) set(sc *Schedule) {
	s.put(sc)
	s.dirty.Schedules[sc.ID] = sc
}

// put stores and indexes a schedule in memory, without marking it for writing to disk.
func (s *scheduleTable) put(sc *Schedule) {
	if old := s.byID[sc.ID]; old == nil || old.tenant() != sc.Spec.Tenant {
		s.countOwned(old, -1)
		s.owned[sc.Spec.Tenant]++
	}
	s.byID[sc.ID] = &scheduleEntry{sc: sc}
	_ = s.graph.set(sc.ID, sc.Trigger.After) // cycles were already rejected
	if sc.Skips >= ManySkips {
		s.silenced[sc.ID] = struct{}{}
	} else if len(s.silenced) > 0 {
		delete(s.silenced, sc.ID)
	}
}

func (s *scheduleTable) remove(tombstone *Schedule) {
	s.countOwned(s.byID[tombstone.ID], -1)
	delete(s.byID, tombstone.ID)
	delete(s.silenced, tombstone.ID)
	_ = s.graph.set(tombstone.ID, nil)
	s.setDeleted(tombstone)
}

func (s *scheduleTable) countOwned(c *scheduleEntry, n int) {
	if c == nil {
		return
	}
	if s.owned[c.tenant()] += n; s.owned[c.tenant()] == 0 {
		delete(s.owned, c.tenant())
	}
}

func (s *scheduleTable) setDeleted(tombstone *Schedule) {
	s.deleted[tombstone.ID] = tombstone
	s.dirty.Schedules[tombstone.ID] = tombstone
}

// Schedule returns a schedule by ID, or nil.
func (s *scheduleTable) Schedule(id string) *Schedule { return s.byID[id].record(id) }

// A ScheduleRef is an immutable view of a schedule that is decoded on demand.
type ScheduleRef struct {
	id string
	*scheduleEntry
}

// Schedule returns the schedule, decoding it if needed. It does not need the state's lock.
func (r ScheduleRef) Schedule() *Schedule { return r.record(r.id) }

// Declared reports, without decoding, whether an application declared the schedule.
func (r ScheduleRef) Declared() bool {
	if r.sc != nil {
		return r.sc.Declared != 0
	}
	return r.row[0]&flagDeclared != 0
}

// Schedules yields all schedules, in no order.
func (s *scheduleTable) Schedules() iter.Seq[ScheduleRef] {
	return func(yield func(ScheduleRef) bool) {
		for id, c := range s.byID {
			if !yield(ScheduleRef{id, c}) {
				return
			}
		}
	}
}

// NumSchedules returns the number of schedules, excluding deleted ones.
func (s *scheduleTable) NumSchedules() int { return len(s.byID) }

// DeletedSchedule returns a deleted schedule's tombstone, which retains its
// trigger, version and tick state, or nil.
func (s *scheduleTable) DeletedSchedule(id string) *Schedule { return s.deleted[id] }

// DeletedSchedules returns all tombstones in order of deletion.
func (s *scheduleTable) DeletedSchedules() []*Schedule {
	return slices.SortedFunc(maps.Values(s.deleted), func(a, b *Schedule) int {
		return cmp.Or(cmp.Compare(a.Deleted, b.Deleted), cmp.Compare(a.ID, b.ID))
	})
}

// Awake yields, in no order, the schedules that are held decoded in memory. Idle
// ones are kept encoded to save space; see [State.Armed].
func (s *scheduleTable) Awake() iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for _, c := range s.byID {
			if c.sc != nil && !yield(c.sc) {
				return
			}
		}
	}
}

// An Armed is the next tick of an idle schedule, read without decoding it.
type Armed struct {
	ID     string
	Number uint64
	Tick   int64 // on Clock
	Clock  Clock
}

// Armed yields, in no order, the next tick of each unpaused schedule that is held in
// encoded form to save memory. [State.Awake] yields the decoded schedules.
func (s *scheduleTable) Armed() iter.Seq[Armed] {
	return func(yield func(Armed) bool) {
		var buf []byte
		for id, c := range s.byID {
			if c.sc != nil {
				continue
			}
			buf = append(buf[:0], c.row[1:]...)

			n, fields, err := msgp.ReadMapHeaderBytes(buf)
			var o scheduleSummary
			if err == nil {
				err = o.read(n, fields)
			}
			if err != nil {
				panic("store: read schedule: " + err.Error()) // the row is a valid encoding
			}

			if o.next != 0 && !o.paused && !yield(Armed{id, o.number, o.next, o.clock}) {
				return
			}
		}
	}
}

// SchedulesWithout yields, in no order, the schedules that use the named calendar
// to exclude times. A schedule also counts if an earlier trigger used the calendar
// and still has queued ticks.
func (s *scheduleTable) SchedulesWithout(calendar string) iter.Seq[*Schedule] {
	return s.rearmable(func(sc *Schedule) bool { return sc.uses(calendar) })
}

// Limited yields, in no order, the schedules that tick on the monotonic clock but
// have a wall-clock start or end time. A wall clock step may change their next tick.
func (s *scheduleTable) Limited() iter.Seq[*Schedule] {
	return s.rearmable(func(sc *Schedule) bool { return sc.Trigger.limited() })
}

// rearmable yields the schedules whose next tick may need recomputing after a
// calendar or the wall clock changes, filtered by the given function. It skips all
// other schedules without decoding them.
func (s *scheduleTable) rearmable(which func(*Schedule) bool) iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for id, c := range s.byID {
			if !c.mayRearm() {
				continue
			}
			if sc := c.record(id); which(sc) && !yield(sc) {
				return
			}
		}
	}
}

// ManySkips is the number of consecutive skipped ticks at which a schedule is
// reported by [State.Silenced].
const ManySkips = 3

// Silenced yields, in no order, the schedules in which an unfinished run has caused
// at least [ManySkips] consecutive skipped ticks.
func (s *scheduleTable) Silenced() iter.Seq[*Schedule] {
	return func(yield func(*Schedule) bool) {
		for id := range s.silenced {
			if !yield(s.Schedule(id)) {
				return
			}
		}
	}
}

// installPacked saves memory by replacing idle schedules with their compact
// encodings, which [Flush.Rest] prepared. It skips schedules that have changed since.
func (s *scheduleTable) installPacked(f *Flush) {
	for id, c := range f.packed {
		if now := s.byID[id]; now != nil && now.sc == f.Schedules[id] {
			s.byID[id] = c
		}
	}
}

// load adds a schedule read from disk, leaving it encoded if it is idle.
func (s *scheduleTable) load(row []byte, p *scheduleEncoder) error {
	id, raw, n, fields, err := splitScheduleRow(row)
	var o scheduleSummary
	if err == nil {
		err = o.read(n, fields)
	}
	if err == nil && !o.needsDecode && o.dormant(&s.meta) {
		var spec *Spec
		if spec, err = s.specs.Intern(raw); err == nil {
			c := p.entry(spec, false, o.declared, n, fields)
			s.byID[string(id)] = c
			s.countOwned(c, +1)
			return nil
		}
	}

	// The schedule is active, or the summary is inconclusive.
	sc := new(Schedule)
	if err == nil {
		_, err = sc.UnmarshalMsg(row)
	}
	if err != nil {
		return fmt.Errorf("%w: schedule %q: %w", ErrFormat, id, err)
	}

	if sc.Deleted != 0 {
		s.deleted[sc.ID] = sc
		return nil
	}

	sc.Spec = s.specs.share(sc.Spec)
	if sc.Canary != nil {
		sc.Canary.Spec = s.specs.share(sc.Canary.Spec)
	}
	if s.put(sc); sc.idle(&s.meta) {
		s.byID[sc.ID] = p.pack(sc)
	}
	return nil
}

// of returns a run's schedule, or nil if it has none or it was deleted.
func (s *scheduleTable) of(r *Run) *Schedule {
	if r.More == nil {
		return nil
	}
	return s.Schedule(r.More.Schedule)
}
