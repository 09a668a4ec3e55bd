package workflow

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
	"unicode"
)

// Limits of a shape, which is stored with every wait.
const (
	maxShapeDepth = 4
	maxShapeBytes = 1024
)

// ShapeOf describes the JSON values that decode as t, in the notation of
// store.StepMore. Where it is unsure, the shape accepts more than t does.
func ShapeOf(t reflect.Type) string {
	for depth := maxShapeDepth; ; depth-- {
		if data, _ := json.Marshal(prototype(t, depth)); len(data) <= maxShapeBytes { // plain values always encode
			return string(data)
		}
	}
}

func prototype(t reflect.Type, depth int) any {
	p := reflect.PointerTo(t)
	if depth == 0 || t == reflect.TypeFor[json.Number]() ||
		p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return nil
	}
	switch kind := t.Kind(); {
	case kind == reflect.Bool:
		return false
	case kind == reflect.String:
		return ""
	case kind <= reflect.Uintptr:
		return 0
	case kind <= reflect.Float64:
		return 0.5
	case kind == reflect.Pointer:
		return prototype(t.Elem(), depth-1)
	case kind == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return []any{prototype(t.Elem(), depth-1)}
	case kind == reflect.Map:
		return map[string]any{"*": prototype(t.Elem(), depth-1)}
	case kind == reflect.Struct:
		return structPrototype(t, depth)
	}
	return nil
}

func structPrototype(t reflect.Type, depth int) map[string]any {
	members := make(map[string]any)
	for field := range t.Fields() {
		if field.Anonymous { // promoted names follow intricate rules
			return map[string]any{}
		}
		tag, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		name := strings.ToLower(cmp.Or(tag, field.Name))
		unusual := strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' })
		if !field.IsExported() || unusual {
			continue
		}
		if _, clash := members[name]; clash || strings.Contains(options, "string") {
			members[name] = nil
		} else {
			members[name] = prototype(field.Type, depth-1)
		}
	}
	return members
}
