// Package inputfields determines which fields of a JSON document encoding/json reads when it
// decodes into a Go type. A type's description can be stored, and compared with documents
// by a release that no longer has the type.
package inputfields

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/escapement-go/scheduler/store"
)

// maxStoredFields limits a description that is stored. The objects beyond it, which are the
// most deeply nested, count as read in whole.
const maxStoredFields = 1000

// Describe returns the description of t to store with its task.
func Describe(t reflect.Type) *store.HandlerInfo { return describe(t, maxStoredFields) }

// readers caches a *Reader by reflect.Type.
var readers sync.Map

// For returns the Reader of all of t's fields.
func For(t reflect.Type) *Reader {
	r, ok := readers.Load(t)
	if !ok {
		r, _ = readers.LoadOrStore(t, NewReader(describe(t, 0)))
	}
	return r.(*Reader)
}

// Disjoint reports whether a value of type written is certain to set no field of type read,
// although both have fields.
func Disjoint(written, read reflect.Type) bool {
	object, reader := objectType(written), For(read)
	if object == nil || object.Kind() != reflect.Struct || len(reader.objects[reader.root]) == 0 {
		return false
	}
	if reflect.PointerTo(object).Implements(reflect.TypeFor[json.Marshaler]()) {
		return false
	}
	fields := members(object)
	return len(fields) > 0 && !slices.ContainsFunc(fields, func(m member) bool { return reader.member(reader.root, m.name) != nil })
}

// describe numbers the objects of t breadth first. A limit of 0 means none.
func describe(t reflect.Type, limit int) *store.HandlerInfo {
	var objects []reflect.Type
	number := func(t reflect.Type) uint32 {
		if t = objectType(t); t == nil {
			return 0
		}
		if !slices.Contains(objects, t) {
			objects = append(objects, t)
		}
		return uint32(slices.Index(objects, t) + 1)
	}

	info := &store.HandlerInfo{Input: number(t)}
	described := 0
	for ; described < len(objects) && (limit == 0 || len(info.Fields) < limit); described++ {
		for _, m := range members(objects[described]) {
			info.Fields = append(info.Fields, store.InputField{Object: uint32(described + 1), Name: m.name, Value: number(m.typ)})
			info.Nullable = append(info.Nullable, canBeNil(m.typ))
		}
	}
	for i := range info.Fields {
		if int(info.Fields[i].Value) > described {
			info.Fields[i].Value = 0
		}
	}
	return info
}

// objectType returns the struct or map type that t is, points to or lists. It returns nil if
// t is read as a whole, as by an UnmarshalJSON method.
func objectType(t reflect.Type) reflect.Type {
	for seen := []reflect.Type(nil); !slices.Contains(seen, t); t = t.Elem() { // as in "type T []T"
		seen = append(seen, t)
		if decodesItself(t) {
			return nil
		}
		switch t.Kind() {
		case reflect.Struct, reflect.Map:
			return t
		case reflect.Pointer, reflect.Slice, reflect.Array:
		default:
			return nil
		}
	}
	return nil
}

type member struct {
	name   string // empty for the members of a map
	typ    reflect.Type
	depth  int // of embedding
	tagged bool
	index  []int // for FieldByIndex
}

// members returns the JSON members of a struct or map type, sorted by name.
func members(t reflect.Type) (visible []member) {
	if t.Kind() == reflect.Map {
		return []member{{typ: t.Elem()}}
	}

	// Among fields of one name, the least deeply embedded wins, and then the tagged one. A
	// tie hides them all.
	all := appendFields(nil, []reflect.Type{t}, nil)
	rank := func(m member) int {
		if m.tagged {
			return 2 * m.depth
		}
		return 2*m.depth + 1
	}
	slices.SortFunc(all, func(a, b member) int { return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(rank(a), rank(b))) })
	for i, m := range all {
		hidden := i > 0 && all[i-1].name == m.name
		tied := i+1 < len(all) && all[i+1].name == m.name && rank(all[i+1]) == rank(m)
		if !hidden && !tied {
			visible = append(visible, m)
		}
	}
	return visible
}

// appendFields appends the fields of the last struct in path, which the others embed at index.
func appendFields(all []member, path []reflect.Type, index []int) []member {
	for f := range path[len(path)-1].Fields() {
		target := f.Type
		if target.Kind() == reflect.Pointer {
			target = target.Elem()
		}
		embeds := f.Anonymous && target.Kind() == reflect.Struct
		tag := f.Tag.Get("json")
		if tag == "-" || !f.IsExported() && !embeds {
			continue
		}

		name, _, _ := strings.Cut(tag, ",")
		if strings.ContainsFunc(name, invalidInTag) {
			name = ""
		}
		switch {
		case name != "" || !embeds:
			all = append(all, member{cmp.Or(name, f.Name), f.Type, len(path), name != "", slices.Concat(index, f.Index)})
		case !slices.Contains(path, target):
			all = appendFields(all, append(slices.Clip(path), target), slices.Concat(index, f.Index))
		}
	}
	return all
}

func invalidInTag(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("!#$%&()*+-./:;<=>?@[]^_{|}~ ", r)
}
