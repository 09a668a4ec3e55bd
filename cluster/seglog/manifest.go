package seglog

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"
)

// manifest lists the log's segments, bounds and stable store values. It is
// immutable; each commit creates a new one.
type manifest struct {
	first  uint64            // earlier entries are deleted; 0 if none are
	floor  uint64            // an acknowledged index; a log that ends earlier is corrupt
	next   uint64            // next segment ID
	live   []manifestSegment // in log order
	values map[string][]byte
}

type manifestSegment struct {
	id    uint64
	limit uint64 // entries after it are deleted; 0 if none are
}

func (f *manifest) clone() *manifest {
	c := *f
	c.live = slices.Clone(f.live)
	c.values = maps.Clone(f.values)
	return &c
}

func (f *manifest) drop(segments []*segment) {
	f.live = slices.DeleteFunc(f.live, func(l manifestSegment) bool {
		return slices.ContainsFunc(segments, func(s *segment) bool { return s.id == l.id })
	})
}

func (f *manifest) limit(id, last uint64) {
	for i := range f.live {
		if f.live[i].id == id {
			f.live[i].limit = last
		}
	}
}

// encode returns a deterministic encoding in which all numbers are uvarints.
//
//	first | floor | next | count (id | limit)… | count (length key | length value)…
func (f *manifest) encode() []byte {
	var b []byte
	for _, n := range []uint64{f.first, f.floor, f.next, uint64(len(f.live))} {
		b = binary.AppendUvarint(b, n)
	}

	for _, l := range f.live {
		b = binary.AppendUvarint(b, l.id)
		b = binary.AppendUvarint(b, l.limit)
	}

	b = binary.AppendUvarint(b, uint64(len(f.values)))
	for _, key := range slices.Sorted(maps.Keys(f.values)) {
		b = binary.AppendUvarint(b, uint64(len(key)))
		b = append(b, key...)
		b = binary.AppendUvarint(b, uint64(len(f.values[key])))
		b = append(b, f.values[key]...)
	}
	return b
}

var errManifest = errors.New("malformed manifest")

// decodeManifest reverses encode. The result does not alias b.
func decodeManifest(b []byte) (*manifest, error) {
	r := byteReader{b: b}
	f := &manifest{values: make(map[string][]byte)}
	f.first, f.floor, f.next = r.uvarint(), r.uvarint(), r.uvarint()

	for n := r.uvarint(); n > 0 && !r.bad; n-- {
		f.live = append(f.live, manifestSegment{r.uvarint(), r.uvarint()})
	}

	for n := r.uvarint(); n > 0 && !r.bad; n-- {
		key := string(r.bytes(r.uvarint()))
		f.values[key] = slices.Clone(r.bytes(r.uvarint()))
	}

	if r.bad || len(r.b) > 0 {
		return nil, errManifest
	}
	return f, nil
}

// byteReader decodes values from b. After a failure it sets bad and returns zeros.
type byteReader struct {
	b   []byte
	bad bool
}

func (r *byteReader) fail() {
	r.b, r.bad = nil, true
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
