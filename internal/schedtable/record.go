// Package schedtable holds schedules in packed form, in memory and on disk.
//
// A schedule is split into a [Slot], with the numbers that ticks change, and a definition.
// The definition is a template, which similar schedules share, and the values that fill
// its holes. The package works on the encoding of store.Schedule and keeps every field
// that it does not know in the definition, so a new field cannot be lost.
//
// A template holds only bytes that all its users have. Removing the last of them therefore
// removes all its data.
package schedtable

import (
	"encoding/binary"
	"errors"
	"iter"
	"sync"

	"github.com/tinylib/msgp/msgp"
)

// A Slot holds the fields of a schedule that change when it ticks or a run finishes.
type Slot struct {
	Next, Done     int64
	Decided        int64 // end of the last decided span
	Fired          uint64
	Live           [16]byte // the only unfinished run, or zero
	Failing, Skips uint32
}

// The keys of the encoded fields that are not part of a template.
const (
	keyID      = "i"
	keySpec    = "p"
	keyNumber  = "#"
	keyCreated = "b"
	keyChanged = "h"
	keyDeleted = "e"
	keyNext    = "x"
	keyDone    = "dn"
	keyDecided = "s"
	keyFired   = "fd"
	keyLive    = "l"
	keyFailing = "fl"
	keySkips   = "sk"

	keyTenant = "n" // in the run options
	keyFrom   = "f" // in a span
	keyTo     = "t"
)

// A Record is a packed schedule or tombstone. Its layout is part of the disk format.
// All lengths and counts are uvarints.
type Record struct {
	Number  uint64
	Created int64
	Slot

	// Template holds the encoded run options with an empty tenant, after their length, which
	// is 0 in a tombstone. The number of other fields follows, and then their encoding as
	// alternating literals and holes. A literal follows its length. A hole is holeEnd,
	// holeVariable, or holeVariable plus its size.
	Template string

	// Values holds the ID, the tenant and the times, each after its length, and then the contents
	// of the holes. The times are varints: the deletion time, and then, relative to Created,
	// the last change and the bounds of the decided spans except for Slot.Decided.
	Values []byte
}

const (
	holeEnd      = iota
	holeVariable // its contents follow their length
)

var errMalformed = errors.New("malformed packed schedule")

// ID returns the schedule's ID. It aliases r.Values.
func (r *Record) ID() []byte { return idOf(r.Values) }

func idOf(values []byte) []byte {
	in := reader[[]byte]{rest: values}
	return in.sized()
}

// Tenant returns the tenant that replaces the one in [Record.Spec], unless it is empty.
func (r *Record) Tenant() []byte {
	in := reader[[]byte]{rest: r.Values}
	in.sized()
	return in.sized()
}

// Spec returns the encoded run options that the schedule shares with others.
func (r *Record) Spec() string {
	in := reader[string]{rest: r.Template}
	return in.sized()
}

// Spans yields the bounds of the decided spans.
func (r *Record) Spans() iter.Seq2[int64, int64] {
	return func(yield func(from, to int64) bool) {
		_, bounds, _ := r.cutValues()
		for len(bounds.rest) > 0 {
			from, to := r.Created+bounds.varint(), r.Decided
			if len(bounds.rest) > 0 {
				to = r.Created + bounds.varint()
			}
			if !yield(from, to) {
				return
			}
		}
	}
}

// Deleted returns the time at which a tombstone's schedule was deleted, or 0.
func (r *Record) Deleted() int64 {
	t, _, _ := r.cutValues()
	return t.deleted
}

type times struct{ deleted, changed int64 }

// cutValues returns the times, and readers of the decided spans' bounds and of the holes' contents.
func (r *Record) cutValues() (t times, bounds, holes reader[[]byte]) {
	holes.rest = r.Values
	holes.sized()
	holes.sized()
	bounds.rest = holes.sized()
	t.deleted = bounds.varint()
	t.changed = r.Created + bounds.varint()
	return t, bounds, holes
}

// AppendRow appends the encoded schedule. Its fields may be in another order than before
// it was split, except for the first two.
func (r *Record) AppendRow(b []byte) []byte {
	b, header := beginMap(b)
	b = msgp.AppendStringFromBytes(msgp.AppendString(b, keyID), r.ID())
	b = msgp.AppendString(b, keySpec)

	spec := []byte(r.Spec())
	if from, to, ok := findTenant(spec); ok && len(r.Tenant()) > 0 {
		spec = append(msgp.AppendStringFromBytes(spec[:from:from], r.Tenant()), spec[to:]...)
	}
	if len(spec) == 0 {
		b = msgp.AppendNil(b)
	} else {
		b = msgp.AppendBytes(b, spec)
	}
	return r.appendFields(b, header, 2)
}

var buffers = sync.Pool{New: func() any { return new([]byte) }}

// DecodeFields decodes all fields but the ID and the run options into sc, which must not
// retain the encoded bytes.
func (r *Record) DecodeFields(sc msgp.Unmarshaler) error {
	buf := buffers.Get().(*[]byte)
	defer buffers.Put(buf)
	b, header := beginMap((*buf)[:0])
	*buf = r.appendFields(b, header, 0)
	_, err := sc.UnmarshalMsg(*buf)
	return err
}

// beginMap appends the header of a map whose 16-bit size is then stored at the offset size.
func beginMap(b []byte) (_ []byte, size int) {
	const map16 = 0xde
	return append(b, map16, 0, 0), len(b) + 1
}

// appendFields completes a map that has n fields so far.
func (r *Record) appendFields(b []byte, size int, n uint64) []byte {
	t, _, holes := r.cutValues()
	for _, f := range [...]struct {
		key   string
		value int64
	}{{keyCreated, r.Created}, {keyChanged, t.changed}, {keyDeleted, t.deleted}, {keyNext, r.Next}, {keyDone, r.Done}} {
		if f.value != 0 {
			b, n = msgp.AppendInt64(msgp.AppendString(b, f.key), f.value), n+1
		}
	}
	for _, f := range [...]struct {
		key   string
		value uint64
	}{{keyNumber, r.Number}, {keyFired, r.Fired}, {keyFailing, uint64(r.Failing)}, {keySkips, uint64(r.Skips)}} {
		if f.value != 0 {
			b, n = msgp.AppendUint64(msgp.AppendString(b, f.key), f.value), n+1
		}
	}
	if r.Live != [16]byte{} {
		b, n = msgp.AppendBytes(msgp.AppendArrayHeader(msgp.AppendString(b, keyLive), 1), r.Live[:]), n+1
	}

	var spans uint32
	for range r.Spans() {
		spans++
	}
	if spans > 0 {
		b, n = msgp.AppendArrayHeader(msgp.AppendString(b, keyDecided), spans), n+1
		for from, to := range r.Spans() {
			b = msgp.AppendInt64(msgp.AppendString(msgp.AppendMapHeader(b, 2), keyFrom), from)
			b = msgp.AppendInt64(msgp.AppendString(b, keyTo), to)
		}
	}

	template := reader[string]{rest: r.Template}
	template.sized()
	n += template.uvarint()
	for more := true; more; {
		b = append(b, template.sized()...)
		var value []byte
		value, more = nextHole(&template, &holes)
		b = append(b, value...)
	}
	binary.BigEndian.PutUint16(b[size:], uint16(n))
	return b
}

func nextHole(template *reader[string], holes *reader[[]byte]) (value []byte, ok bool) {
	switch hole := template.uvarint(); hole {
	case holeEnd:
		return nil, false
	case holeVariable:
		return holes.sized(), true
	default:
		return holes.take(hole - holeVariable), true
	}
}

// check reports whether the values fill the template exactly.
func (r *Record) check() error {
	_, _, holes := r.cutValues()
	template := reader[string]{rest: r.Template}
	template.sized()
	template.uvarint()
	for more := true; more; {
		template.sized()
		_, more = nextHole(&template, &holes)
	}
	if !template.finished() || !holes.finished() {
		return errMalformed
	}
	return nil
}

// A reader decodes packed data. After an error it returns zeros.
type reader[T string | []byte] struct {
	rest      T
	malformed bool
}

func (r *reader[T]) finished() bool { return !r.malformed && len(r.rest) == 0 }

func (r *reader[T]) take(n uint64) (b T) {
	if n > uint64(len(r.rest)) {
		r.rest, r.malformed = b, true
		return b
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}

func (r *reader[T]) sized() T {
	if rest := r.rest; len(rest) > 0 && int(rest[0]) < min(len(rest), 0x80) { // nearly all lengths take one byte
		end := 1 + int(rest[0])
		r.rest = rest[end:]
		return rest[1:end]
	}
	return r.take(r.uvarint())
}

func (r *reader[T]) uvarint() (v uint64) {
	for i := range min(len(r.rest), binary.MaxVarintLen64) {
		v |= uint64(r.rest[i]&0x7f) << (7 * i)
		if r.rest[i] < 0x80 {
			r.rest = r.rest[i+1:]
			return v
		}
	}
	r.rest, r.malformed = r.rest[:0], true
	return 0
}

func (r *reader[T]) varint() int64 {
	v := r.uvarint()
	return int64(v>>1) ^ -int64(v&1)
}

func appendSized[T string | []byte](b []byte, value T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(value))), value...)
}
