package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/tinylib/msgp/msgp"
)

// A scheduleEntry holds a schedule either decoded or, while it is idle, packed in
// its much smaller stored form. It is immutable. The choice is local to a node and
// not replicated.
type scheduleEntry struct {
	sc *Schedule // nil if packed

	template *scheduleTemplate
	row      string // a flag byte, the tenant after its length as a uvarint, and the differences from the template
}

// Schedule properties that can be read without decoding the schedule.
const (
	flagMayRearm   = 1 << iota // see [scheduleEntry.mayRearm]
	flagDeclared               // see [ScheduleRef.Declared]
	flagPaused                 // see [ScheduleRef.Paused]
	flagBulkPaused             // see [scheduleEntry.operation]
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
	tenant, delta := e.split()
	sc := new(Schedule)
	if _, err := sc.UnmarshalMsg(e.template.restore(nil, delta)); err != nil {
		panic("store: unpack schedule: " + err.Error()) // the row is a valid encoding
	}
	sc.ID, sc.Spec = id, e.template.spec.forTenant(tenant)
	return sc
}

func (e *scheduleEntry) split() (tenant, delta string) {
	length, n := binary.Uvarint([]byte(e.row[1:min(len(e.row), 1+binary.MaxVarintLen32)]))
	rest := e.row[1+n:]
	return rest[:length], rest[length:]
}

// scheduleNames are the run options by which schedules are indexed.
type scheduleNames struct{ Task, Queue, Tenant string }

// names does not decode the schedule. The result is zero if e is nil.
func (e *scheduleEntry) names() scheduleNames {
	switch {
	case e == nil:
		return scheduleNames{}
	case e.sc != nil:
		return scheduleNames{e.sc.Spec.Task, e.sc.Spec.Queue, e.sc.Spec.Tenant}
	}
	tenant, _ := e.split()
	return scheduleNames{e.template.spec.Task, e.template.spec.Queue, tenant}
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

// A scheduleEncoder packs schedules. They share templates across tenants and flushes.
type scheduleEncoder struct {
	buf, row, fields, key []byte

	specs     map[string]*Spec // by their encoding with an empty tenant
	templates map[templateKey]*scheduleTemplate
	size      int // bytes in templates
}

// maxTemplateBytes limits the memory that an encoder keeps in use.
const maxTemplateBytes = 8 << 20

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
	return e.entry(sc, n, fields)
}

// sharedSpec returns run options from which [Spec.forTenant] restores s.
func (e *scheduleEncoder) sharedSpec(s *Spec) *Spec {
	if s.Tenant == "" || s.raw == nil {
		return s
	}
	e.key = s.appendForTenant(e.key[:0], s.Tenant)
	if !bytes.Equal(e.key, s.raw) { // a client used another encoding, which must be kept
		return s
	}

	e.key = s.appendForTenant(e.key[:0], "")
	if shared := e.specs[string(e.key)]; shared != nil {
		return shared
	}
	if e.specs == nil || len(e.specs) >= maxSharedSpecs.Get() {
		e.specs = make(map[string]*Spec)
	}
	e.specs[string(e.key)] = s
	return s
}

// entry packs sc, given its n encoded fields other than ID and Spec.
func (e *scheduleEncoder) entry(sc *Schedule, n uint32, fields []byte) *scheduleEntry {
	e.row = append(e.row[:0], 0)
	if sc.mayRearm() {
		e.row[0] |= flagMayRearm
	}
	if sc.Declared != 0 {
		e.row[0] |= flagDeclared
	}
	if sc.Paused {
		e.row[0] |= flagPaused
	}
	if !sc.operation().IsZero() {
		e.row[0] |= flagBulkPaused
	}
	e.row = append(binary.AppendUvarint(e.row, uint64(len(sc.Spec.Tenant))), sc.Spec.Tenant...)
	spec, header := e.sharedSpec(sc.Spec), len(e.row)
	e.fields = append(msgp.AppendMapHeader(e.fields[:0], n), fields...)

	key := templateKey{spec, len(e.fields)}
	if template := e.templates[key]; template != nil {
		e.row = template.appendDelta(e.row, e.fields)
		if len(e.row)-header < len(e.fields)*3/4 {
			return &scheduleEntry{template: template, row: string(e.row)}
		}
	}

	if e.templates == nil || len(e.templates) >= maxSharedSpecs.Get() || e.size > maxTemplateBytes {
		e.templates, e.size = make(map[templateKey]*scheduleTemplate), 0
	}
	e.size += len(e.fields)
	e.templates[key] = &scheduleTemplate{spec, string(e.fields)}
	return &scheduleEntry{template: e.templates[key], row: string(e.row[:header])}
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

// idle reports whether the schedule is inactive enough to be kept encoded, which
// saves memory. A schedule with a custom trigger is never idle, because the trigger
// may be evaluated at any time. Nor is one with iCalendar exclusions: their parsed
// form is cached by pointer, so every decoded copy would miss the cache. One unfinished
// run is allowed, since all schedules may be waiting in the same backlog.
func (sc *Schedule) idle(m *Meta) bool {
	now := m.Elapsed
	if sc.Trigger.TickClock() == Wall {
		now = m.Wall
	}
	dormant := sc.Paused || sc.Next == 0 || sc.Next-now > packHorizon
	return dormant && len(sc.Live) <= 1 && len(sc.Waiting) == 0 && sc.Canary == nil && sc.Trigger.Kind != TriggerCustom &&
		!slices.ContainsFunc(sc.Trigger.Except, func(x Exclusion) bool { return len(x.ICS) > 0 })
}

// Rest serializes the idle schedules in f, meaning those with no work now or soon. When
// f is later passed to [State.Flushed], the state keeps only that smaller form, to save
// memory. Rest does not need the state's lock.
func (f *Flush) Rest() {
	f.packed = make(map[string]*scheduleEntry)
	p := cmp.Or(f.encoder, new(scheduleEncoder))
	for id, sc := range f.Schedules {
		if sc != nil && sc.Deleted == 0 && sc.idle(&f.Meta) {
			f.packed[id] = p.pack(sc)
		}
	}
}
