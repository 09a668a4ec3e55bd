package inputfields

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// A Reader compares JSON documents with the description of a type. It is immutable.
type Reader struct {
	root     uint32
	objects  map[uint32][]store.InputField
	nullable map[store.InputField]bool // lacks the fields for which it is not recorded
}

// NewReader returns the Reader of a stored description.
func NewReader(info *store.HandlerInfo) *Reader {
	r := &Reader{root: info.Input, objects: make(map[uint32][]store.InputField), nullable: make(map[store.InputField]bool)}
	for i, f := range info.Fields {
		if i < len(info.Nullable) {
			r.nullable[f] = info.Nullable[i]
		}
		r.objects[f.Object] = append(r.objects[f.Object], f)
	}
	return r
}

// member returns the field that a key of an object is decoded into, or nil.
func (r *Reader) member(object uint32, key string) *store.InputField {
	fields := r.objects[object]
	i := slices.IndexFunc(fields, func(f store.InputField) bool { return f.Name == key || f.Name == "" })
	if i < 0 {
		i = slices.IndexFunc(fields, func(f store.InputField) bool { return strings.EqualFold(f.Name, key) })
	}
	if i < 0 {
		return nil
	}
	return &fields[i]
}

// A Field is a member of an object in a document.
type Field struct {
	Null bool // its value is null, which is like its absence

	path []segment // without the positions in lists
}

type segment struct {
	key   string
	inMap bool // the key is data, not a name
}

// String returns the field's path, such as "items.price". The keys of maps appear as "*".
func (f Field) String() string {
	names := make([]string, len(f.path))
	for i, s := range f.path {
		if names[i] = s.key; s.inMap {
			names[i] = "*"
		}
	}
	return strings.Join(names, ".")
}

// Reads reports whether r reads f, which another Reader ignores. It marks the keys in f's
// path that r reads as those of a map.
func (r *Reader) Reads(f Field) bool {
	object := r.root
	for i := 0; i < len(f.path) && object != 0; i++ {
		m := r.member(object, f.path[i].key)
		if m == nil {
			return false
		}
		object, f.path[i].inMap = m.Value, f.path[i].inMap || m.Name == ""
	}
	return true
}

// Nullable reports whether f can be nil in r's type, and whether the description tells.
func (r *Reader) Nullable(f Field) (nullable, known bool) {
	object := r.root
	for _, s := range f.path {
		m := r.member(object, s.key)
		if m == nil {
			return false, object != 0
		}
		nullable, known = r.nullable[*m]
		object = m.Value
	}
	return nullable, known
}

// Limits of the search in one document. encoding/json rejects deeper ones.
const (
	maxIgnored = 1000
	maxDepth   = 10_000
)

// Ignored returns the fields of a document that r does not read, in order. A field in a list
// appears once for each element. The result is unspecified unless data is valid JSON.
func (r *Reader) Ignored(data []byte) []Field {
	s := scanner{reader: r, rest: data}
	if r.root != 0 {
		s.value(r.root, 0)
	}
	return s.ignored
}

// Names returns the distinct paths of fields, sorted.
func Names(fields []Field) []string {
	names := make([]string, len(fields))
	for i, f := range fields {
		names[i] = f.String()
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// A scanner walks a document along a Reader's objects. It is several times faster than
// decoding the document into maps, which matters for a million of them.
type scanner struct {
	reader  *Reader
	rest    []byte
	path    []segment
	ignored []Field
}

// next skips white space and separators, and returns the next byte, or 0 at the end.
func (s *scanner) next() byte {
	for ; len(s.rest) > 0; s.rest = s.rest[1:] {
		if c := s.rest[0]; c > ' ' && c != ',' && c != ':' {
			return c
		}
	}
	return 0
}

// value consumes a value that is decoded into the given object, or into a list of them.
func (s *scanner) value(object uint32, depth int) {
	open := s.next()
	switch {
	case depth > maxDepth:
		s.rest = nil
	case open == '"':
		s.quoted()
	case open == '{' || open == '[':
		s.rest = s.rest[1:]
		for c := s.next(); c != 0 && c != '}' && c != ']'; c = s.next() {
			if open == '{' && object != 0 && c == '"' {
				s.member(object, depth+1)
			} else {
				s.value(object, depth+1)
			}
		}
		s.skip(1)
	default:
		n := bytes.IndexAny(s.rest, ",]}")
		if n < 0 {
			n = len(s.rest)
		}
		s.skip(n)
	}
}

func (s *scanner) member(object uint32, depth int) {
	key := unquote(s.quoted())
	m := s.reader.member(object, key)
	if m != nil && m.Value == 0 {
		s.value(0, depth)
		return
	}

	s.path = append(s.path, segment{key, m != nil && m.Name == ""})
	var value uint32
	if m != nil {
		value = m.Value
	} else if len(s.ignored) < maxIgnored {
		s.ignored = append(s.ignored, Field{Null: s.next() == 'n', path: slices.Clone(s.path)})
	}
	s.value(value, depth)
	s.path = s.path[:len(s.path)-1]
}

// quoted consumes a string, and returns it with its quotes.
func (s *scanner) quoted() []byte {
	n := 1
	for ; n < len(s.rest) && s.rest[n] != '"'; n++ {
		if s.rest[n] == '\\' {
			n++
		}
	}
	text := s.rest[:min(n+1, len(s.rest))]
	s.skip(len(text))
	return text
}

func (s *scanner) skip(n int) { s.rest = s.rest[min(n, len(s.rest)):] }

func unquote(quoted []byte) string {
	if len(quoted) >= 2 && bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1 : len(quoted)-1])
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // an invalid key matches no field
	return text
}
