package inputfields

import (
	"bytes"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// Gaps are the fields of a type that a document leaves zero without saying so.
type Gaps struct {
	Null   []Field // null in the document, which the type does not tell from zero
	Absent []Field // from an object that the document has
}

// FindGaps compares a document with the type that it decodes into. It may call the JSON
// methods of the fields' types.
func FindGaps(t reflect.Type, data []byte) (gaps Gaps) {
	var document any
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	if decoder.Decode(&document) == nil {
		gaps.walk(objectType(t), document, nil)
	}
	return gaps
}

// walk examines a value that is decoded into object, which may be nil, or into a list of them.
func (g *Gaps) walk(object reflect.Type, value any, path []segment) {
	if object == nil || len(g.Null) >= maxIgnored {
		return
	}
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			g.walk(object, element, path)
		}
	case map[string]any:
		for _, m := range cachedMembers(object) {
			g.walkMember(m, value, append(slices.Clip(path), segment{m.name, m.name == ""}))
		}
	}
}

func (g *Gaps) walkMember(m member, values map[string]any, path []segment) {
	_, exact := values[m.name]
	present := m.name == ""
	for key, value := range values {
		matches := m.name == "" || key == m.name || !exact && strings.EqualFold(key, m.name)
		switch present = present || matches; {
		case !matches:
		case value != nil:
			g.walk(objectType(m.typ), value, path)
		case !keepsNull(m.typ):
			g.Null = append(g.Null, Field{Null: true, path: path})
		}
	}
	if !present && len(g.Absent) < maxIgnored {
		g.Absent = append(g.Absent, Field{path: path})
	}
}

// memberLists caches a []member by reflect.Type.
var memberLists sync.Map

func cachedMembers(t reflect.Type) []member {
	list, ok := memberLists.Load(t)
	if !ok {
		list, _ = memberLists.LoadOrStore(t, members(t))
	}
	return list.([]member)
}

func canBeNil(t reflect.Type) bool {
	return slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Interface, reflect.Map, reflect.Slice}, t.Kind())
}

// keepsNull reports whether t has a value for null: nil, or one that its JSON methods choose.
func keepsNull(t reflect.Type) (keeps bool) {
	if canBeNil(t) {
		return true
	}
	defer func() { _ = recover() }() // in the application's methods
	v := reflect.New(t)
	if json.Unmarshal([]byte("null"), v.Interface()) != nil {
		return false
	}
	data, _ := json.Marshal(v.Interface()) // nil on failure
	return string(data) == "null" || !v.Elem().IsZero()
}

// Symmetric reports whether t is certain to read all that it writes. It is not if it contains
// an interface with methods, or a type that has a marshaler but no unmarshaler.
func Symmetric(t reflect.Type) bool { return symmetric(t, make(map[reflect.Type]bool)) }

func symmetric(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return true
	}
	seen[t] = true
	if encodesItself(t) {
		return decodesItself(t)
	}

	switch t.Kind() {
	case reflect.Interface:
		return t.NumMethod() == 0
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return symmetric(t.Elem(), seen)
	case reflect.Map:
		return symmetric(t.Key(), seen) && symmetric(t.Elem(), seen)
	case reflect.Struct:
		return !slices.ContainsFunc(cachedMembers(t), func(m member) bool { return !symmetric(m.typ, seen) })
	default:
		return true
	}
}

// MarshalerWrites reports whether a MarshalJSON method within t writes the object that holds f.
func MarshalerWrites(t reflect.Type, f Field) bool {
	for _, s := range f.path {
		object := objectType(t)
		if object == nil {
			break
		}
		if encodesItself(t) || encodesItself(object) {
			return true
		}

		all := cachedMembers(object)
		i := slices.IndexFunc(all, func(m member) bool { return m.name == "" || strings.EqualFold(m.name, s.key) })
		if i < 0 {
			break
		}
		t = all[i].typ
	}
	return false
}

// Opaque reports whether t has an unmarshaler, so that the fields which it reads are unknown.
func Opaque(t reflect.Type) bool {
	return decodesItself(t) || t.Kind() == reflect.Pointer && decodesItself(t.Elem())
}

func encodesItself(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Marshaler]()) || p.Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

func decodesItself(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}
