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

	spec *Spec
	row  string // a flag byte, then the encoded fields except ID and Spec
}

// Flags of a packed schedule.
const (
	flagMayRearm = 1 << iota // see [scheduleEntry.mayRearm]
	flagDeclared             // see [ScheduleRef.Declared]
)

// packHorizon is the time to its next tick, in ns, above which an idle schedule is
// kept encoded.
const packHorizon = int64(10e9)

// record returns the decoded schedule with the given ID, or nil if c is nil.
func (c *scheduleEntry) record(id string) *Schedule {
	switch {
	case c == nil:
		return nil
	case c.sc != nil:
		return c.sc
	}
	sc := new(Schedule)
	if _, err := sc.UnmarshalMsg([]byte(c.row[1:])); err != nil {
		panic("store: unpack schedule: " + err.Error()) // the row is a valid encoding
	}
	sc.ID, sc.Spec = id, c.spec
	return sc
}

func (c *scheduleEntry) tenant() string {
	if c.sc != nil {
		return c.sc.Spec.Tenant
	}
	return c.spec.Tenant
}

// mayRearm reports whether the schedule's next tick may need recomputing after a
// calendar is edited or the wall clock jumps. It does not decode the schedule.
func (c *scheduleEntry) mayRearm() bool {
	if c.sc != nil {
		return c.sc.mayRearm()
	}
	return c.row[0]&flagMayRearm != 0
}

func (sc *Schedule) mayRearm() bool {
	return len(sc.Trigger.Except) > 0 || len(sc.Earlier) > 0 || sc.Trigger.limited()
}

// limited reports whether t uses the monotonic clock but has a wall-clock start or end.
func (t *Trigger) limited() bool { return t.TickClock() == Elapsed && (t.From != 0 || t.Until != 0) }

type scheduleEncoder struct{ buf, row []byte }

func (p *scheduleEncoder) pack(sc *Schedule) *scheduleEntry {
	p.buf = mustEncode(sc.MarshalMsg(p.buf[:0]))
	_, _, n, fields, err := splitScheduleRow(p.buf)
	if err != nil {
		panic("store: pack schedule: " + err.Error())
	}
	return p.entry(sc.Spec, sc.mayRearm(), sc.Declared != 0, n, fields)
}

func (p *scheduleEncoder) entry(spec *Spec, moves, declared bool, n uint32, fields []byte) *scheduleEntry {
	p.row = append(p.row[:0], 0)
	if moves {
		p.row[0] |= flagMayRearm
	}
	if declared {
		p.row[0] |= flagDeclared
	}
	p.row = append(msgp.AppendMapHeader(p.row, n), fields...)
	return &scheduleEntry{spec: spec, row: string(p.row)}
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

func (o *scheduleSummary) read(n uint32, b []byte) error {
	for range n {
		key, rest, err := msgp.ReadMapKeyZC(b)
		if err != nil {
			return err
		}
		switch string(key) {
		case "#":
			o.number, b, err = msgp.ReadUint64Bytes(rest)
		case "x":
			o.next, b, err = msgp.ReadInt64Bytes(rest)
		case "dc":
			o.declared = true
			b, err = msgp.Skip(rest)
		case "z":
			o.paused, b, err = msgp.ReadBoolBytes(rest)
		case "t":
			b, err = o.readTrigger(rest)
		case "e", "l", "wt", "et", "cn":
			o.needsDecode = true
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

func (o *scheduleSummary) readTrigger(b []byte) ([]byte, error) {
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
			o.clock = t.TickClock()
			o.needsDecode = o.needsDecode || t.Kind == TriggerCustom || t.Kind == TriggerAfterAll // needed by scheduleDependencyGraph
		case "x", "f", "u":
			o.needsDecode = true
			b, err = msgp.Skip(b)
		default:
			b, err = msgp.Skip(b)
		}
	}
	return b, err
}

// dormant reports whether the schedule has no tick due within packHorizon.
func (o *scheduleSummary) dormant(m *Meta) bool {
	now := m.Elapsed
	if o.clock == Wall {
		now = m.Wall
	}
	return o.paused || o.next == 0 || o.next-now > packHorizon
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

// Rest encodes the flush's idle schedules, so that [State.Flushed] can save memory
// by dropping their decoded forms. It does not need the state's lock.
func (f *Flush) Rest() {
	f.packed = make(map[string]*scheduleEntry)
	var p scheduleEncoder
	for id, sc := range f.Schedules {
		if sc != nil && sc.Deleted == 0 && sc.idle(&f.Meta) {
			f.packed[id] = p.pack(sc)
		}
	}
}
