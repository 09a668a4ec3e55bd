package store

import (
	"maps"
	"slices"

	"github.com/tinylib/msgp/msgp"

	"github.com/escapement-go/scheduler/internal/schedtable"
)

// A scheduleEntry is an immutable view of a schedule or tombstone, which is either decoded
// or packed. The choice is local to a node and not replicated. The zero value is no schedule.
type scheduleEntry struct {
	sc *Schedule // nil if packed

	rec      schedtable.Record
	template *scheduleTemplate // nil unless packed
	flags    schedtable.Flags
}

// A scheduleTemplate holds the values derived from a [schedtable.Template].
type scheduleTemplate struct {
	spec      *Spec // nil for tombstones
	operation RunID // see [Schedule.operation]
	keepUntil int64

	// These are known only while loading; see [Schedule.plain].
	plain bool
	flags schedtable.Flags
}

func (t *scheduleTable) entry(ref schedtable.Ref) scheduleEntry {
	rec, template, flags := t.slots.Get(ref)
	if flags&schedtable.Decoded != 0 {
		return scheduleEntry{sc: t.decoded[ref], rec: rec, flags: flags}
	}
	return scheduleEntry{rec: rec, template: template.Derived.(*scheduleTemplate), flags: flags}
}

// derive returns the derived form of rec's template, and creates it on first use. The caller
// then sets its operation and keepUntil.
func (t *scheduleTable) derive(template *schedtable.Template, rec *schedtable.Record) (_ *scheduleTemplate, err error) {
	if derived, ok := template.Derived.(*scheduleTemplate); ok {
		return derived, nil
	}
	derived := new(scheduleTemplate)
	if raw := rec.Spec(); raw != "" {
		derived.spec, err = t.specs.Intern([]byte(raw))
	}
	template.Derived = derived
	return derived, err
}

func (t *scheduleTemplate) decode(rec *schedtable.Record) (*Schedule, error) {
	sc := new(Schedule)
	err := rec.DecodeFields(sc)
	sc.ID, sc.Spec = string(rec.ID()), t.spec
	if tenant := rec.Tenant(); len(tenant) > 0 && t.spec != nil {
		sc.Spec = t.spec.forTenant(string(tenant))
	}
	return sc, err
}

func (e *scheduleEntry) schedule() *Schedule {
	if e.sc != nil {
		return e.sc
	}
	sc, err := e.template.decode(&e.rec)
	if err != nil {
		panic("store: unpack schedule: " + err.Error()) // the record is a valid encoding
	}
	return sc
}

// scheduleNames are the run options by which schedules are indexed.
type scheduleNames struct{ Task, Queue, Tenant string }

// names does not decode the schedule, which must not be a tombstone.
func (e *scheduleEntry) names() scheduleNames {
	own := e.options()
	if e.sc == nil && len(e.rec.Tenant()) > 0 {
		return scheduleNames{own.Task, own.Queue, string(e.rec.Tenant())}
	}
	return scheduleNames{own.Task, own.Queue, own.Tenant}
}

// options returns the schedule's stored run options, but possibly with another tenant.
func (e *scheduleEntry) options() *Spec {
	if e.sc != nil {
		return e.sc.Spec
	}
	return e.template.spec
}

// appendForTenant appends the encoding of s with another tenant. s must have one.
func (s *Spec) appendForTenant(b []byte, tenant string) []byte {
	value := seekField(s.raw, "n")
	rest, _ := msgp.Skip(value) // it was decoded before
	b = append(b, s.raw[:len(s.raw)-len(value)]...)
	return append(msgp.AppendString(b, tenant), rest...)
}

// forTenant returns s, or a copy of it if tenant differs.
func (s *Spec) forTenant(tenant string) *Spec {
	if tenant == s.Tenant {
		return s
	}
	n := *s
	n.Tenant, n.raw = tenant, s.appendForTenant(make([]byte, 0, len(s.raw)+len(tenant)-len(s.Tenant)), tenant)
	return &n
}

// forTenant is like [Spec.forTenant], but returns the shared instance if there is one. It does
// not change c.
func (c *Specs) forTenant(s *Spec, tenant string) *Spec {
	var buf [256]byte
	if shared := c.find(s.appendForTenant(buf[:0], tenant)); shared != nil {
		return shared
	}
	return s.forTenant(tenant)
}

func (sc *Schedule) flags() schedtable.Flags {
	flag := func(f schedtable.Flags, set bool) schedtable.Flags {
		if set {
			return f
		}
		return 0
	}
	return flag(schedtable.Deleted, sc.Deleted != 0) | flag(schedtable.Paused, sc.Paused) | flag(schedtable.Declared, sc.Declared != 0) |
		flag(schedtable.Elapsed, sc.Trigger.TickClock() == Elapsed) | flag(schedtable.Custom, sc.Trigger.Kind == TriggerCustom) |
		flag(schedtable.Live, len(sc.Live) > 0) | flag(schedtable.MayRearm, sc.mayRearm())
}

// mayRearm reports whether the schedule's next tick may need recomputing after a
// calendar is edited or the wall clock jumps.
func (sc *Schedule) mayRearm() bool {
	return len(sc.Trigger.Except) > 0 || len(sc.Earlier) > 0 || sc.Trigger.hasWallClockBounds()
}

// hasWallClockBounds reports whether t is timed on the monotonic clock but has a start
// or end date on the wall clock. An example is "every 5 minutes until June 1".
func (t *Trigger) hasWallClockBounds() bool {
	return t.TickClock() == Elapsed && (t.From != 0 || t.Until != 0)
}

// packable reports whether sc may be kept only in packed form. A schedule with a custom trigger
// may not, because the trigger may be evaluated at any time. Nor may one with iCalendar exclusions:
// their parsed form is cached by pointer, so every decoded copy would miss the cache. One
// unfinished run is allowed, since all schedules may be waiting in the same backlog.
func (sc *Schedule) packable() bool {
	if sc.Deleted != 0 {
		return !sc.prunedDependent() // each successful run reads those
	}
	return len(sc.Live) <= 1 && len(sc.Waiting) == 0 && sc.Canary == nil && !sc.HasOlderRun && sc.Trigger.Kind != TriggerCustom &&
		!slices.ContainsFunc(sc.Trigger.Except, func(x Exclusion) bool { return len(x.ICS) > 0 })
}

// A flush does not pack a schedule that ticks within packHorizon ns.
const packHorizon = int64(10e9)

// idle reports whether packing sc is allowed and worth the time.
func (sc *Schedule) idle(m *Meta) bool {
	now := m.Elapsed
	if sc.Trigger.TickClock() == Wall {
		now = m.Wall
	}
	return (sc.Paused || sc.Next == 0 || sc.Next-now > packHorizon) && sc.packable()
}

// A packedSchedule is a schedule of a flush, and the record that can replace it.
type packedSchedule struct {
	sc  *Schedule
	rec schedtable.Record
}

// Rest serializes the idle schedules in f, meaning those with no work now or soon. When
// f is later passed to [State.Flushed], the state keeps only that smaller form, to save
// memory. Rest does not need the state's lock.
func (f *Flush) Rest() {
	splitter := f.splitter
	if splitter == nil {
		splitter = new(schedtable.Splitter)
	}

	const chunkSize = 64 << 10
	var row, values []byte
	f.packed = make([]packedSchedule, 0, len(f.Schedules))
	for _, sc := range f.Schedules {
		if sc == nil || !sc.idle(&f.Meta) {
			continue
		}
		row = mustEncode(sc.MarshalMsg(row[:0]))
		if cap(values)-len(values) < len(row) { // growing would copy the earlier values
			values = make([]byte, 0, min(len(row)*len(f.Schedules), max(chunkSize, len(row))))
		}
		rec, extended, err := splitter.Split(values, row)
		if err != nil {
			panic("store: pack schedule: " + err.Error())
		}
		f.packed, values = append(f.packed, packedSchedule{sc, rec}), extended
	}
}

// installPacked saves memory by swapping idle schedules for the records in f. If a schedule
// has changed since f was taken, its record is stale and is ignored.
func (t *scheduleTable) installPacked(f *Flush) {
	before := len(t.decoded)
	for i := range f.packed {
		sc, rec := f.packed[i].sc, &f.packed[i].rec
		ref := t.slots.At(rec.Number)
		if t.decoded[ref] != sc {
			continue
		}
		template, err := t.derive(t.slots.Define(ref, rec), rec)
		if err != nil {
			panic("store: pack schedule: " + err.Error()) // its options were decoded before
		}
		template.operation, template.keepUntil = sc.operation(), sc.KeepUntil
		t.slots.Update(ref, rec.Created, &rec.Slot, t.slots.Flags(ref)&^schedtable.Decoded)
		delete(t.decoded, ref)
	}
	f.packed = nil
	t.slots.Tidy()

	if len(t.decoded) < before/4 { // a map never shrinks
		remaining := make(map[schedtable.Ref]*Schedule, len(t.decoded))
		maps.Copy(remaining, t.decoded)
		t.decoded = remaining
	}
}
