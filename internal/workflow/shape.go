package workflow

import (
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"strings"
	"unicode"
)

// Limits on the result of [ShapeOf], which is stored with every signal wait.
const (
	maxShapeDepth = 4
	maxShapeBytes = 1024
)

// ShapeOf returns a compact schema of the JSON values that decode into t, for
// validating signal payloads. [store.StepMore].Shape describes the format. If exact
// is false, a value may match the schema and still fail to decode.
func ShapeOf(t reflect.Type) (shape string, exact bool) {
	for depth := maxShapeDepth; ; depth-- {
		var b payloadSchemaBuilder
		if data, _ := json.Marshal(b.prototype(t, depth)); len(data) <= maxShapeBytes { // plain values always encode
			return string(data), !b.approximate
		}
	}
}

// A payloadSchemaBuilder builds the JSON payload schema that [ShapeOf] returns.
type payloadSchemaBuilder struct {
	approximate bool // some values match the prototype but do not decode
}

func (b *payloadSchemaBuilder) prototype(t reflect.Type, depth int) any {
	if t == reflect.TypeFor[any]() || t == reflect.TypeFor[json.RawMessage]() {
		return nil
	}
	p := reflect.PointerTo(t)
	if depth == 0 || t == reflect.TypeFor[json.Number]() ||
		p.Implements(reflect.TypeFor[json.Unmarshaler]()) || p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		b.approximate = true
		return nil
	}
	switch kind := t.Kind(); {
	case kind == reflect.Bool:
		return false
	case kind == reflect.String:
		return ""
	case kind <= reflect.Uintptr:
		b.approximate = b.approximate || kind > reflect.Int64 || t.Bits() < 64
		return 0
	case kind <= reflect.Float64:
		b.approximate = b.approximate || t.Bits() < 64
		return 0.5
	case kind == reflect.Pointer:
		return b.prototype(t.Elem(), depth-1)
	case kind == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return []any{b.prototype(t.Elem(), depth-1)}
	case kind == reflect.Map:
		b.approximate = b.approximate || t.Key() != reflect.TypeFor[string]()
		return map[string]any{"*": b.prototype(t.Elem(), depth-1)}
	case kind == reflect.Struct:
		return b.structPrototype(t, depth)
	}
	b.approximate = true
	return nil
}

func (b *payloadSchemaBuilder) structPrototype(t reflect.Type, depth int) map[string]any {
	members := make(map[string]any)
	for field := range t.Fields() {
		if field.Anonymous { // promoted names follow intricate rules
			b.approximate = true
			return map[string]any{}
		}
		tag, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		name := memberName(members, cmp.Or(tag, field.Name))
		unusual := strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '_' })
		if !field.IsExported() || unusual {
			b.approximate = b.approximate || field.IsExported() && field.Tag.Get("json") != "-"
			continue
		}
		if _, clash := members[name]; clash || strings.Contains(options, "string") {
			members[name], b.approximate = nil, true
		} else {
			members[name] = b.prototype(field.Type, depth-1)
		}
	}
	return members
}

// memberName returns the key in members that equals field, ignoring case as JSON
// decoding does. If there is none, it returns field, in lowercase where possible.
func memberName(members map[string]any, field string) string {
	for name := range members {
		if strings.EqualFold(name, field) {
			return name
		}
	}
	if lower := strings.ToLower(field); strings.EqualFold(lower, field) { // not so for "İ"
		return lower
	}
	return field
}
