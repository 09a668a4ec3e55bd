package seglog

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
)

// A manifest records the log's segment files, its index bounds and Raft's stable
// store values. It is immutable; each update creates a new one.
type manifest struct {
	first    uint64            // earlier entries are deleted; 0 if none are
	minLast  uint64            // an acknowledged index; a log that ends earlier is corrupt
	nextID   uint64            // for the next segment
	segments []manifestSegment // in log order
	values   map[string][]byte
}

type manifestSegment struct {
	id    uint64
	limit uint64 // entries after it are deleted; 0 if none are
}

func (m *manifest) clone() *manifest {
	c := *m
	c.segments = slices.Clone(m.segments)
	c.values = maps.Clone(m.values)
	return &c
}

func (m *manifest) drop(segments []*segment) {
	m.segments = slices.DeleteFunc(m.segments, func(l manifestSegment) bool {
		return slices.ContainsFunc(segments, func(s *segment) bool { return s.id == l.id })
	})
}

func (m *manifest) truncateSegment(id, last uint64) {
	for i := range m.segments {
		if m.segments[i].id == id {
			m.segments[i].limit = last
		}
	}
}

// encode returns a deterministic encoding in which all numbers are uvarints.
//
//	first | minLast | nextID | count (id | limit)… | count (length key | length value)…
func (m *manifest) encode() []byte {
	var b []byte
	for _, n := range []uint64{m.first, m.minLast, m.nextID, uint64(len(m.segments))} {
		b = binary.AppendUvarint(b, n)
	}

	for _, l := range m.segments {
		b = binary.AppendUvarint(b, l.id)
		b = binary.AppendUvarint(b, l.limit)
	}

	b = binary.AppendUvarint(b, uint64(len(m.values)))
	for _, key := range slices.Sorted(maps.Keys(m.values)) {
		b = binary.AppendUvarint(b, uint64(len(key)))
		b = append(b, key...)
		b = binary.AppendUvarint(b, uint64(len(m.values[key])))
		b = append(b, m.values[key]...)
	}
	return b
}

var errMalformedManifest = errors.New("malformed manifest")

// decodeManifest reverses encode. The result does not alias b.
func decodeManifest(b []byte) (*manifest, error) {
	r := byteReader{b: b}
	f := &manifest{values: make(map[string][]byte)}
	f.first, f.minLast, f.nextID = r.uvarint(), r.uvarint(), r.uvarint()

	for n := r.uvarint(); n > 0 && !r.malformed; n-- {
		f.segments = append(f.segments, manifestSegment{r.uvarint(), r.uvarint()})
	}

	for n := r.uvarint(); n > 0 && !r.malformed; n-- {
		key := string(r.bytes(r.uvarint()))
		f.values[key] = slices.Clone(r.bytes(r.uvarint()))
	}

	if r.malformed || len(r.b) > 0 {
		return nil, errMalformedManifest
	}
	return f, nil
}

// byteReader decodes values from b. After a failure it sets malformed and returns zeros.
type byteReader struct {
	b         []byte
	malformed bool
}

func (r *byteReader) fail() {
	r.b, r.malformed = nil, true
}

func (r *byteReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *byteReader) varint() int64 {
	v, n := binary.Varint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *byteReader) byte() byte {
	if b := r.bytes(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

// bytes returns the next n bytes without copying, or nil if n is 0.
func (r *byteReader) bytes(n uint64) []byte {
	if n > uint64(len(r.b)) {
		r.fail()
		return nil
	}
	if n == 0 {
		return nil
	}
	v := r.b[:n:n]
	r.b = r.b[n:]
	return v
}
