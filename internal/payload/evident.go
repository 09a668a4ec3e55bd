package payload

import (
	"reflect"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/inputfields"
)

// This file shows that most values of a lossy type survive, without decoding them. It looks
// only at the parts that can lose data. It assumes that the value has been encoded, so that it
// has no cycle, and that its text is valid UTF-8.

// A shape lists what must be examined in each value of a type.
type shape struct {
	unknown bool // only a round trip can tell

	// The indexes of a struct's fields.
	dropped []int // they must be empty
	lossy   []int // they must be examined in turn
}

func shapeOf(t reflect.Type) (s shape) {
	s.unknown = methodsOf(reflect.PointerTo(t)) != methodSet{}
	switch t.Kind() {
	case reflect.Map:
		s.unknown = s.unknown || isLossy(t.Key(), make(map[reflect.Type]bool))
	case reflect.Struct:
		_, hidden := inputfields.Members(t)
		s.unknown = s.unknown || hidden
		for i := range t.NumField() {
			switch f := t.Field(i); {
			case !holdsData(t, f):
			case isDropped(f), !f.IsExported() && f.Type.Kind() == reflect.Pointer:
				s.dropped = append(s.dropped, i)
			case isLossy(f.Type, make(map[reflect.Type]bool)):
				s.lossy = append(s.lossy, i)
			}
		}
	default:
	}
	return s
}

// isEvidentlyKept reports whether v, which will be decoded as the type of info, is certain to
// keep its data. If not, it may still do so.
func (info *typeInfo) isEvidentlyKept(v any) bool {
	if info.typ.Kind() == reflect.Interface {
		return info.typ.NumMethod() == 0 && isGeneric(v)
	}
	return info.keeps(reflect.ValueOf(v))
}

func (info *typeInfo) keeps(v reflect.Value) bool {
	switch {
	case !info.lossy:
		return true
	case info.shape.unknown:
		return false
	case info.typ == reflect.TypeFor[map[string]any]() && v.CanInterface(): // iterating by reflection allocates
		return isGeneric(v.Interface())
	}

	switch v.Kind() {
	case reflect.Interface:
		return v.IsNil() || v.CanInterface() && info.isEvidentlyKept(v.Interface())
	case reflect.Pointer:
		return v.IsNil() || infoOf(info.typ.Elem()).keeps(v.Elem())
	case reflect.Struct:
		return info.keepsFields(v)
	case reflect.Map:
		element := infoOf(info.typ.Elem())
		for entries := v.MapRange(); entries.Next(); {
			if !element.keeps(entries.Value()) {
				return false
			}
		}
		return true
	case reflect.Slice, reflect.Array:
		element := infoOf(info.typ.Elem())
		for i := range v.Len() {
			if !element.keeps(v.Index(i)) {
				return false
			}
		}
		return true
	default:
		return false
	}
}

func (info *typeInfo) keepsFields(v reflect.Value) bool {
	for _, i := range info.shape.dropped {
		if !v.Field(i).IsZero() {
			return false
		}
	}
	for _, i := range info.shape.lossy {
		if field := v.Field(i); !infoOf(field.Type()).keeps(field) {
			return false
		}
	}
	return true
}

// isGeneric is a shortcut of [keepsData] for the types that interfaces usually hold.
func isGeneric(v any) bool {
	switch v := v.(type) {
	case nil, string, bool, float64, float32, int32, uint32, time.Time, []byte, []string, []float64, map[string]string:
		return true
	case int:
		return fitsFloat(int64(v))
	case int64:
		return fitsFloat(v)
	case []any:
		return !slices.ContainsFunc(v, func(element any) bool { return !isGeneric(element) })
	case map[string]any:
		for _, element := range v {
			if !isGeneric(element) {
				return false
			}
		}
		return true
	}
	return false
}

func fitsFloat(n int64) bool { return -1<<53 < n && n < 1<<53 }
