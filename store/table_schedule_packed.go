package store

import (
	"slices"

	"github.com/tinylib/msgp/msgp"
)

// A scheduleEntry holds a schedule either decoded or, while it is idle, packed in
// its much smaller stored form. It is immutable. The choice is local to a node and
// not replicated.
type scheduleEntry struct {
	sc *Schedule // nil if packed

	template *scheduleTemplate
	row      string // a flag byte, then the differences from the template
}

// Schedule properties that can be read without decoding the schedule.
const (
	flagMayRearm = 1 << iota // see [scheduleEntry.mayRearm]
	flagDeclared             // see [ScheduleRef.Declared]
)

// A schedule is kept encoded to save memory only if no tick is due within packHorizon ns.
const packHorizon = int64(10e9)

// schedule returns the decoded schedule with the given ID, or nil if e is nil.
func (e *scheduleEntry) schedule(id string) *Schedule {
	switch {
	case e == nil:
		return nil
	case e.sc != nil:
		return e.sc
	}
	sc := new(Schedule)
	if _, err := sc.UnmarshalMsg(e.template.restore(nil, e.row[1:])); err != nil {
		panic("store: unpack schedule: " + err.Error()) // the row is a valid encoding
	}
	sc.ID, sc.Spec = id, e.template.spec
	return sc
}

// runSpec returns the schedule's run options without decoding it, or nil if e is nil.
func (e *scheduleEntry) runSpec() *Spec {
	switch {
	case e == nil:
		return nil
	case e.sc != nil:
		return e.sc.Spec
	}
	return e.template.spec
}

// mayRearm reports whether the schedule's next tick may need recomputing after a
// calendar is edited or the wall clock jumps. It does not decode the schedule.
func (e *scheduleEntry) mayRearm() bool {
	if e.sc != nil {
		return e.sc.mayRearm()
	}
	return e.row[0]&flagMayRearm != 0
}

func (sc *Schedule) mayRearm() bool {
	return len(sc.Trigger.Except) > 0 || len(sc.Earlier) > 0 || sc.Trigger.hasWallClockBounds()
}

// hasWallClockBounds reports whether t is timed on the monotonic clock but has a start
// or end date on the wall clock. An example is "every 5 minutes until June 1".
func (t *Trigger) hasWallClockBounds() bool {
	return t.TickClock() == Elapsed && (t.From != 0 || t.Until != 0)
}

type scheduleEncoder struct {
	buf, row, fields []byte
	templates        map[templateKey]*scheduleTemplate
}

type templateKey struct {
	spec   *Spec
	length int
}

func (e *scheduleEncoder) pack(sc *Schedule) *scheduleEntry {
	e.buf = mustEncode(sc.MarshalMsg(e.buf[:0]))
	_, _, n, fields, err := splitScheduleRow(e.buf)
	if err != nil {
		panic("store: pack schedule: " + err.Error())
	}
	return e.entry(sc.Spec, sc.mayRearm(), sc.Declared != 0, n, fields)
}

func (e *scheduleEncoder) entry(spec *Spec, mayRearm, declared bool, n uint32, fields []byte) *scheduleEntry {
	e.row = append(e.row[:0], 0)
	if mayRearm {
		e.row[0] |= flagMayRearm
	}
	if declared {
		e.row[0] |= flagDeclared
	}
	e.fields = append(msgp.AppendMapHeader(e.fields[:0], n), fields...)

	key := templateKey{spec, len(e.fields)}
	if template := e.templates[key]; template != nil {
		e.row = template.appendDelta(e.row, e.fields)
		if len(e.row) < len(e.fields)*3/4 {
			return &scheduleEntry{template: template, row: string(e.row)}
		}
	}

	if e.templates == nil || len(e.templates) >= maxSharedSpecs.Get() {
		e.templates = make(map[templateKey]*scheduleTemplate)
	}
	e.templates[key] = &scheduleTemplate{spec, string(e.fields)}
	return &scheduleEntry{template: e.templates[key], row: string(e.row[:1])}
}

// splitScheduleRow splits an encoded schedule into its ID, its run options and the
// n remaining fields. The results alias row.
func splitScheduleRow(row []byte) (id, spec []byte, n uint32, fields []byte, err error) {
	if n, row, err = msgp.ReadMapHeaderBytes(row); err != nil {
		return nil, nil, 0, nil, err
	}
	if _, row, err = msgp.ReadMapKeyZC(row); err == nil {
		id, row, err = msgp.ReadStringZC(row)
	}
	if err == nil {
		_, row, err = msgp.ReadMapKeyZC(row)
	}
	switch {
	case err != nil:
	case msgp.IsNil(row): // a tombstone
		row, err = msgp.ReadNilBytes(row)
	default:
		spec, row, err = msgp.ReadBytesZC(row)
	}
	return id, spec, n - 2, row, err
}

// A scheduleSummary holds the fields that are read without decoding a schedule.
type scheduleSummary struct {
	number      uint64
	next        int64
	clock       Clock
	paused      bool
	declared    bool
	needsDecode bool // has fields that require full decoding
}

func (s *scheduleSummary) read(n uint32, b []byte) error {
	for range n {
		key, rest, err := msgp.ReadMapKeyZC(b)
		if err != nil {
			return err
		}
		switch string(key) {
		case "#":
			s.number, b, err = msgp.ReadUint64Bytes(rest)
		case "x":
			s.next, b, err = msgp.ReadInt64Bytes(rest)
		case "dc":
			s.declared = true
			b, err = msgp.Skip(rest)
		case "z":
			s.paused, b, err = msgp.ReadBoolBytes(rest)
		case "t":
			b, err = s.readTrigger(rest)
		case "e", "l", "wt", "et", "cn", "fl":
			s.needsDecode = true
			b, err = msgp.Skip(rest)
		default:
			b, err = msgp.Skip(rest)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *scheduleSummary) readTrigger(b []byte) ([]byte, error) {
	n, b, err := msgp.ReadMapHeaderBytes(b)
	for ; n > 0 && err == nil; n-- {
		var key []byte
		if key, b, err = msgp.ReadMapKeyZC(b); err != nil {
			return b, err
		}
		switch string(key) {
		case "k":
			var t Trigger
			b, err = t.Kind.UnmarshalMsg(b)
			s.clock = t.TickClock()
			s.needsDecode = s.needsDecode || t.Kind == TriggerCustom || t.Kind == TriggerAfterAll // needed by scheduleDependencyGraph
		case "x", "f", "u":
			s.needsDecode = true
			b, err = msgp.Skip(b)
		default:
			b, err = msgp.Skip(b)
		}
	}
	return b, err
}

// dormant reports whether the schedule will not fire for at least [packHorizon] (10s).
func (s *scheduleSummary) dormant(m *Meta) bool {
	now := m.Elapsed
	if s.clock == Wall {
		now = m.Wall
	}
	return s.paused || s.next == 0 || s.next-now > packHorizon
}

// idle reports whether the schedule is inactive enough to be kept encoded, which
// saves memory. A schedule with a custom trigger is never idle, because the trigger
// may be evaluated at any time. Nor is one with iCalendar exclusions: their parsed
// form is cached by pointer, so every decoded copy would miss the cache.
func (sc *Schedule) idle(m *Meta) bool {
	o := scheduleSummary{next: sc.Next, clock: sc.Trigger.TickClock(), paused: sc.Paused}
	return o.dormant(m) && len(sc.Live) == 0 && len(sc.Waiting) == 0 && sc.Canary == nil && sc.Trigger.Kind != TriggerCustom &&
		!slices.ContainsFunc(sc.Trigger.Except, func(x Exclusion) bool { return len(x.ICS) > 0 })
}

// Rest serializes the idle schedules in f, meaning those with no work now or soon. When
// f is later passed to [State.Flushed], the state keeps only that smaller form, to save
// memory. Rest does not need the state's lock.
func (f *Flush) Rest() {
	f.packed = make(map[string]*scheduleEntry)
	var p scheduleEncoder
	for id, sc := range f.Schedules {
		if sc != nil && sc.Deleted == 0 && sc.idle(&f.Meta) {
			f.packed[id] = p.pack(sc)
		}
	}
}
