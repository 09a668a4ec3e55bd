package payload

import (
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"sync"

	"github.com/escapement-go/scheduler/internal/inputfields"
)

// A typeInfo holds what follows from a type alone.
type typeInfo struct {
	typ reflect.Type

	methods methodSet
	members []inputfields.Member // of a struct
	opaque  bool                 // see isOpaque
	lossy   bool                 // a value can lose more than invalid UTF-8

	hasLock    bool // in its fields, or in theirs
	normalizes bool // see normalizesItself
	shape      shape

	// The marshalers that encoding/json skips in a value, and in a pointer to one.
	skippedByValue, skippedByPointer skippedMarshalers

	sample sampler
}

var infos sync.Map // *typeInfo by reflect.Type

func infoOf(t reflect.Type) *typeInfo {
	if info, ok := infos.Load(t); ok {
		return info.(*typeInfo)
	}

	info := &typeInfo{typ: t, methods: methodsOf(reflect.PointerTo(t)), opaque: isOpaque(t), lossy: isLossy(t, make(map[reflect.Type]bool))}
	if t.Kind() == reflect.Struct {
		info.members, _ = inputfields.Members(t)
		info.hasLock = containsLock(t, make(map[reflect.Type]bool))
	}
	info.normalizes, info.shape = normalizesItself(t), shapeOf(t)
	info.skippedByValue.add(position{t, false}, make(map[position]bool))
	info.skippedByPointer.add(position{t, true}, make(map[position]bool))
	stored, _ := infos.LoadOrStore(t, info)
	return stored.(*typeInfo)
}

// marshalsAt reports whether encoding/json calls a marshaler for v, which has this type.
func (info *typeInfo) marshalsAt(v reflect.Value) bool {
	skipped := info.skippedByValue.paired || info.skippedByValue.unpaired
	return info.methods.marshals && (v.CanAddr() || !skipped)
}

// A methodSet lists a type's methods for JSON or text.
type methodSet struct{ marshals, unmarshals bool }

func methodsOf(t reflect.Type) methodSet {
	return methodSet{
		marshals:   t.Implements(reflect.TypeFor[json.Marshaler]()) || t.Implements(reflect.TypeFor[encoding.TextMarshaler]()),
		unmarshals: t.Implements(reflect.TypeFor[json.Unmarshaler]()) || t.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()),
	}
}

func (m methodSet) paired() bool { return m.marshals && m.unmarshals }

// isOpaque reports whether t is trusted to restore itself, as a time or a decimal is. Its
// fields may differ between equal values. A struct that may have its methods from an
// embedded field is not trusted, because they would drop the other fields.
func isOpaque(t reflect.Type) bool {
	if !methodsOf(reflect.PointerTo(t)).paired() {
		return false
	}
	if t.Kind() != reflect.Struct || t.NumField() == 1 {
		return true
	}
	for f := range t.Fields() {
		if f.Anonymous && (methodsOf(f.Type).marshals || methodsOf(reflect.PointerTo(f.Type)).marshals) {
			return false
		}
	}
	return true
}

// normalizesItself reports whether t has an unmarshaler for its default encoding, which exists
// to validate or change the value. One that comes from an embedded field does not count,
// because it would drop the other fields.
func normalizesItself(t reflect.Type) bool {
	if methodsOf(reflect.PointerTo(t)) != (methodSet{unmarshals: true}) {
		return false
	}
	if t.Kind() != reflect.Struct || t.NumField() == 1 {
		return true
	}
	for f := range t.Fields() {
		if f.Anonymous && methodsOf(reflect.PointerTo(pointee(f.Type))).unmarshals {
			return false
		}
	}
	return true
}

func isLossy(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || isOpaque(t) {
		return false
	}
	seen[t] = true
	if methodsOf(reflect.PointerTo(t)) != (methodSet{}) {
		return true
	}

	switch t.Kind() {
	case reflect.Interface:
		return true
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return isLossy(t.Elem(), seen)
	case reflect.Map:
		return isLossy(t.Key(), seen) || isLossy(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if !holdsData(t, f) {
				continue
			}
			unsettable := !f.IsExported() && f.Type.Kind() == reflect.Pointer
			if isDropped(f) || unsettable || isLossy(f.Type, seen) {
				return true
			}
		}
		_, hidden := inputfields.Members(t)
		return hidden
	default:
		return false
	}
}

// holdsData reports whether a reader could miss the field f of struct t.
func holdsData(t reflect.Type, f reflect.StructField) bool {
	if f.Name == "_" || f.Tag.Get("json") == "-" || f.Type.Size() == 0 || isLock(f.Type) {
		return false
	}
	isInternal := f.Name == "state" || f.Name == "sizeCache" || f.Name == "unknownFields"
	return !isInternal || !reflect.PointerTo(t).Implements(reflect.TypeFor[interface{ ProtoMessage() }]())
}

// isDropped reports whether encoding/json ignores f because it is unexported.
func isDropped(f reflect.StructField) bool {
	return !f.IsExported() && (!f.Anonymous || pointee(f.Type).Kind() != reflect.Struct)
}

func hasDroppedData(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	for f := range t.Fields() {
		if holdsData(t, f) && isDropped(f) {
			return true
		}
	}
	return false
}

var lockTypes = []reflect.Type{
	reflect.TypeFor[sync.Mutex](), reflect.TypeFor[sync.RWMutex](), reflect.TypeFor[sync.Once](), reflect.TypeFor[sync.WaitGroup](), reflect.TypeFor[sync.Cond](),
}

func isLock(t reflect.Type) bool { return slices.Contains(lockTypes, pointee(t)) }

// containsLock reports whether t is a struct with a lock in its fields, or in theirs.
func containsLock(t reflect.Type, seen map[reflect.Type]bool) bool {
	if t.Kind() != reflect.Struct || seen[t] {
		return false
	}
	seen[t] = true

	for f := range t.Fields() {
		visible := f.Anonymous || !isOpaque(pointee(f.Type))
		if isLock(f.Type) || visible && containsLock(pointee(f.Type), seen) {
			return true
		}
	}
	return false
}

func pointee(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
