package schedtable

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/tinylib/msgp/msgp"
)

// A Splitter packs encoded schedules. The zero value is ready to use.
//
// Its choice of holes affects only how much is shared, with one exception: booleans, the
// kind of a trigger, the ID of a bulk operation, the end of a tombstone's period, and which fields
// are present must stay in the template, because a state derives them once per template.
type Splitter struct {
	literal []byte  // since the last hole
	fields  []byte  // the literals and holes before that
	holes   []byte  // their contents
	bounds  []int64 // of the decided spans, except for the last
	times   times
	scratch []byte

	templates map[string]string // saves an allocation for each record
}

const (
	// maxHole is the size of the largest value that is not shared. A template of its own
	// adds little to a larger one, and many schedules may have the same.
	maxHole = 1 << 10

	maxDepth           = 4 // of the maps that are searched for holes
	maxCachedTemplates = 1 << 10
	maxCachedBytes     = 4 << 10 // of each
)

// Split packs an encoded schedule. It appends the record's values to buf, and returns that too.
func (s *Splitter) Split(buf, row []byte) (r Record, _ []byte, err error) {
	n, rest, err := msgp.ReadMapHeaderBytes(row)
	if err == nil && n > math.MaxInt16 {
		err = errMalformed
	}
	s.literal, s.fields, s.holes, s.bounds = s.literal[:0], s.fields[:0], s.holes[:0], s.bounds[:0]
	s.times = times{}

	var id, spec []byte
	var others uint64
	for ; n > 0 && err == nil; n-- {
		var key, value []byte
		if key, value, err = msgp.ReadMapKeyZC(rest); err != nil {
			break
		}
		encodedKey, extracted := consumed(rest, value), true
		switch string(key) {
		case keyID:
			id, rest, err = msgp.ReadStringZC(value)
		case keySpec:
			spec, rest, err = readSpec(value)
		default:
			rest, extracted = s.extract(&r, key, value)
		}
		if !extracted {
			others++
			s.keep(encodedKey)
			rest, err = s.cut(key, value, 0)
		}
	}
	if err != nil {
		return r, buf, err
	}

	var tenant []byte
	tenant, r.Template = s.finishTemplate(spec, others)
	s.scratch = binary.AppendVarint(binary.AppendVarint(s.scratch[:0], s.times.deleted), s.times.changed-r.Created)
	for _, bound := range s.bounds {
		s.scratch = binary.AppendVarint(s.scratch, bound-r.Created)
	}

	start := len(buf)
	buf = append(appendSized(appendSized(appendSized(buf, id), tenant), s.scratch), s.holes...)
	r.Values = buf[start:len(buf):len(buf)]
	return r, buf, nil
}

// NumberOf returns the number of an encoded schedule, or 0 if it is malformed.
func NumberOf(row []byte) uint64 {
	n, rest, err := msgp.ReadMapHeaderBytes(row)
	for ; n > 0 && err == nil; n-- {
		var key []byte
		if key, rest, err = msgp.ReadMapKeyZC(rest); err == nil && string(key) == keyNumber {
			number, _, _ := msgp.ReadUint64Bytes(rest)
			return number
		}
		rest, err = msgp.Skip(rest)
	}
	return 0
}

// consumed returns the part of b before its suffix rest.
func consumed(b, rest []byte) []byte { return b[:len(b)-len(rest)] }

func readSpec(b []byte) (spec, rest []byte, err error) {
	if msgp.IsNil(b) {
		return nil, b[1:], nil
	}
	return msgp.ReadBytesZC(b)
}

// extract moves the value at the start of b to r, if r has a place for it.
func (s *Splitter) extract(r *Record, key, b []byte) (rest []byte, ok bool) {
	var err error
	switch string(key) {
	case keyNumber:
		r.Number, rest, err = msgp.ReadUint64Bytes(b)
	case keyCreated:
		r.Created, rest, err = msgp.ReadInt64Bytes(b)
	case keyChanged:
		s.times.changed, rest, err = msgp.ReadInt64Bytes(b)
	case keyDeleted:
		s.times.deleted, rest, err = msgp.ReadInt64Bytes(b)
	case keyNext:
		r.Next, rest, err = msgp.ReadInt64Bytes(b)
	case keyDone:
		r.Done, rest, err = msgp.ReadInt64Bytes(b)
	case keyFired:
		r.Fired, rest, err = msgp.ReadUint64Bytes(b)
	case keyFailing:
		r.Failing, rest, err = msgp.ReadUint32Bytes(b)
	case keySkips:
		r.Skips, rest, err = msgp.ReadUint32Bytes(b)
	case keyLive:
		return extractLive(r, b)
	case keyDecided:
		return s.extractSpans(r, b)
	default:
		return nil, false
	}
	return rest, err == nil
}

func extractLive(r *Record, b []byte) (rest []byte, ok bool) {
	n, rest, err := msgp.ReadArrayHeaderBytes(b)
	if err != nil || n != 1 {
		return nil, false
	}
	id, rest, err := msgp.ReadBytesZC(rest)
	if err != nil || len(id) != len(r.Live) {
		return nil, false
	}
	r.Live = [16]byte(id)
	return rest, r.Live != [16]byte{}
}

func (s *Splitter) extractSpans(r *Record, b []byte) (rest []byte, ok bool) {
	n, rest, err := msgp.ReadArrayHeaderBytes(b)
	if err != nil || n == 0 {
		return nil, false
	}

	bounds, last := s.bounds[:0], int64(0)
	for range n {
		var size uint32
		if size, rest, err = msgp.ReadMapHeaderBytes(rest); err != nil || size != 2 {
			return nil, false
		}
		for _, want := range [...]string{keyFrom, keyTo} {
			var key []byte
			if key, rest, err = msgp.ReadMapKeyZC(rest); err != nil || string(key) != want {
				return nil, false
			}
			if last, rest, err = msgp.ReadInt64Bytes(rest); err != nil {
				return nil, false
			}
			bounds = append(bounds, last)
		}
	}
	s.bounds, r.Decided = bounds[:len(bounds)-1], last
	return rest, true
}

// cut divides the value at the start of b, whose field has the given key, into literals and holes.
func (s *Splitter) cut(key, b []byte, depth int) (rest []byte, err error) {
	kind := msgp.NextType(b)
	switch {
	case depth == maxDepth:
	case kind == msgp.MapType:
		return s.cutMap(b, depth)
	case kind == msgp.ArrayType && string(key) == "m": // metadata, whose names are shared
		return s.cutArray(b, depth)
	case kind == msgp.BinType && !isShared(kind, key):
		return s.cutBytes(key, b)
	}

	if rest, err = msgp.Skip(b); err != nil {
		return nil, err
	}
	switch value := consumed(b, rest); {
	case isShared(kind, key):
		s.keep(value)
	case kind == msgp.IntType || kind == msgp.UintType:
		s.addHole(holeVariable + uint64(len(value)))
		s.holes = append(s.holes, value...)
	default:
		s.vary(value)
	}
	return rest, nil
}

// isShared reports whether a field is likely to be equal in similar schedules.
func isShared(kind msgp.Type, key []byte) bool {
	switch string(key) {
	case "k", "d", "z", "y", "o", "c": // kinds, names of metadata, dialect, zone, application, policies and bulk operations
		return true
	case "ku": // the end of a tombstone's period
		return true
	case "x": // exclusions
		return kind == msgp.ArrayType
	}
	return kind == msgp.BoolType
}

func (s *Splitter) cutMap(b []byte, depth int) (rest []byte, err error) {
	n, rest, err := msgp.ReadMapHeaderBytes(b)
	s.keep(consumed(b, rest))
	for ; n > 0 && err == nil; n-- {
		var key, value []byte
		if key, value, err = msgp.ReadMapKeyZC(rest); err == nil {
			s.keep(consumed(rest, value))
			rest, err = s.cut(key, value, depth+1)
		}
	}
	return rest, err
}

func (s *Splitter) cutArray(b []byte, depth int) (rest []byte, err error) {
	n, rest, err := msgp.ReadArrayHeaderBytes(b)
	s.keep(consumed(b, rest))
	for ; n > 0 && err == nil; n-- {
		rest, err = s.cut(nil, rest, depth+1)
	}
	return rest, err
}

func (s *Splitter) cutBytes(key, b []byte) (rest []byte, err error) {
	data, rest, err := msgp.ReadBytesZC(b)
	if err != nil {
		return nil, err
	}
	value := consumed(b, rest)
	header := consumed(value, data)

	switch {
	case string(key) == keySpec: // saved in a tombstone, or of a canary
		from, to, _ := findTenant(data)
		s.vary(header)
		s.keep(data[:from])
		s.vary(data[from:to])
		s.keep(data[to:])
	case len(data) <= maxHole && bytes.HasPrefix(data, []byte("{")):
		s.vary(header)
		s.cutJSON(data)
	default:
		s.vary(value)
	}
	return rest, nil
}

// cutJSON shares the names in a JSON object. It loses nothing if b is not one.
func (s *Splitter) cutJSON(b []byte) {
	for len(b) > 0 {
		n := 0
		for n < len(b) && b[n] != ':' {
			n++
		}
		n = min(n+1, len(b))
		s.keep(b[:n])
		if b = b[n:]; len(b) == 0 || b[0] == '{' {
			continue
		}

		n = jsonValueSize(b)
		if n >= 2 && b[0] == '"' {
			s.keep(b[:1])
			b, n = b[1:], n-2
		}
		s.vary(b[:n])
		b = b[n:]
	}
}

func jsonValueSize(b []byte) int {
	depth, quoted := 0, false
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			quoted = !quoted
		case c == '\\':
			i++
		case quoted:
		case c == '[' || c == '{':
			depth++
		case depth == 0 && (c == ',' || c == '}'):
			return i
		case c == ']' || c == '}':
			depth--
		}
	}
	return len(b)
}

func (s *Splitter) keep(b []byte) { s.literal = append(s.literal, b...) }

func (s *Splitter) vary(b []byte) {
	if len(b) > maxHole {
		s.keep(b)
		return
	}
	s.addHole(holeVariable)
	s.holes = appendSized(s.holes, b)
}

func (s *Splitter) addHole(hole uint64) {
	s.fields = binary.AppendUvarint(appendSized(s.fields, s.literal), hole)
	s.literal = s.literal[:0]
}

// finishTemplate returns the template with the given run options and number of other fields,
// and the tenant that it omits.
func (s *Splitter) finishTemplate(spec []byte, others uint64) (tenant []byte, template string) {
	s.addHole(holeEnd)
	if from, to, ok := findTenant(spec); ok {
		tenant, _, _ = msgp.ReadStringZC(spec[from:])
		s.literal = append(msgp.AppendString(append(s.literal, spec[:from]...), ""), spec[to:]...)
		spec = s.literal
	}
	s.scratch = append(binary.AppendUvarint(appendSized(s.scratch[:0], spec), others), s.fields...)

	if len(s.scratch) > maxCachedBytes {
		return tenant, string(s.scratch)
	}
	template, ok := s.templates[string(s.scratch)]
	if !ok {
		if s.templates == nil || len(s.templates) == maxCachedTemplates {
			s.templates = make(map[string]string)
		}
		template = string(s.scratch)
		s.templates[template] = template
	}
	return tenant, template
}

// findTenant returns the position of the encoded tenant in run options. It fails if the field
// is missing, or if a client used an encoding that could not be restored.
func findTenant(spec []byte) (from, to int, ok bool) {
	n, rest, err := msgp.ReadMapHeaderBytes(spec)
	for ; n > 0 && err == nil; n-- {
		var key, value []byte
		if key, value, err = msgp.ReadMapKeyZC(rest); err != nil {
			break
		}
		if rest, err = msgp.Skip(value); err != nil || string(key) != keyTenant {
			continue
		}

		var buf [64]byte
		tenant, _, err := msgp.ReadStringZC(value)
		if ok || err != nil || !bytes.Equal(msgp.AppendStringFromBytes(buf[:0], tenant), consumed(value, rest)) {
			return 0, 0, false
		}
		from, to, ok = len(spec)-len(value), len(spec)-len(rest), true
	}
	if err != nil {
		return 0, 0, false
	}
	return from, to, ok
}
