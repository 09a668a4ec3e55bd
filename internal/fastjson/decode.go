package fastjson

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// A decodeFunc decodes the first JSON value in data into v, which must be zero, and
// returns the remaining bytes. It accepts only the exact format that [json.Marshal]
// writes. For other input, ok is false and v may be partly set.
type decodeFunc func(data []byte, v reflect.Value) (rest []byte, ok bool)

var (
	unmarshalerType     = reflect.TypeFor[json.Unmarshaler]()
	textUnmarshalerType = reflect.TypeFor[encoding.TextUnmarshaler]()
	numberType          = reflect.TypeFor[json.Number]()
)

// newDecoder returns the decoder for t, or nil if t is unsupported. enclosing lists
// the types that contain t, to detect recursion.
func newDecoder(t reflect.Type, enclosing []reflect.Type) decodeFunc {
	if slices.Contains(enclosing, t) || t == numberType {
		return nil
	}
	enclosing = append(slices.Clip(enclosing), t)
	if p := reflect.PointerTo(t); t.Kind() != reflect.Pointer && (p.Implements(unmarshalerType) || p.Implements(textUnmarshalerType)) {
		return unmarshalerDecoder(t)
	}

	switch t.Kind() {
	case reflect.String:
		return readString
	case reflect.Bool:
		return readBool
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return readInt
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		return readUint
	case reflect.Float32, reflect.Float64:
		return readFloat
	case reflect.Pointer:
		return pointerDecoder(t, enclosing)
	case reflect.Slice:
		return sliceDecoder(t, enclosing)
	case reflect.Map:
		return mapDecoder(t, enclosing)
	case reflect.Struct:
		return structDecoder(t, enclosing)
	default:
		return nil
	}
}

// unmarshalerDecoder returns a decoder that calls t's UnmarshalJSON or UnmarshalText
// method. The decoder accepts only a string, or an object with a single string field.
func unmarshalerDecoder(t reflect.Type) decodeFunc {
	if t.Name() == "" {
		return nil // encoding/json ignores the methods of unnamed types
	}
	return func(data []byte, v reflect.Value) ([]byte, bool) {
		text, rest, ok := cutString(data)
		object := !ok
		if object {
			_, _, rest, ok = cutObject(data)
		}
		if !ok {
			return nil, false
		}

		switch u := v.Addr().Interface().(type) {
		case json.Unmarshaler:
			return rest, u.UnmarshalJSON(data[:len(data)-len(rest)]) == nil
		case encoding.TextUnmarshaler:
			return rest, !object && u.UnmarshalText(text) == nil
		}
		return nil, false
	}
}

// cutObject consumes an object of the form {"name":"text"}.
func cutObject(data []byte) (name, text, rest []byte, ok bool) {
	if len(data) == 0 || data[0] != '{' {
		return nil, nil, nil, false
	}
	if name, rest, ok = cutString(data[1:]); !ok || len(rest) == 0 || rest[0] != ':' {
		return nil, nil, nil, false
	}
	if text, rest, ok = cutString(rest[1:]); !ok {
		return nil, nil, nil, false
	}
	rest, ok = bytes.CutPrefix(rest, []byte{'}'})
	return name, text, rest, ok
}

// cutString consumes a JSON string without escapes.
func cutString(data []byte) (text, rest []byte, ok bool) {
	if len(data) == 0 || data[0] != '"' {
		return nil, nil, false
	}
	text, rest, ok = bytes.Cut(data[1:], []byte{'"'})
	return text, rest, ok && decodesVerbatim(text)
}

func readString(data []byte, v reflect.Value) ([]byte, bool) {
	text, rest, ok := cutString(data)
	if ok {
		v.SetString(string(text))
	}
	return rest, ok
}

func readBool(data []byte, v reflect.Value) ([]byte, bool) {
	if rest, ok := bytes.CutPrefix(data, []byte("true")); ok {
		v.SetBool(true)
		return rest, true
	}
	return bytes.CutPrefix(data, []byte("false"))
}

// cutNumber consumes a number; num is empty if there is none.
func cutNumber(data []byte) (num, rest []byte) {
	i := 0
	accept := func(chars string) bool {
		if i == len(data) || strings.IndexByte(chars, data[i]) < 0 {
			return false
		}
		i++
		return true
	}
	digits := func() bool {
		from := i
		for i < len(data) && data[i]-'0' <= 9 {
			i++
		}
		return i > from
	}

	accept("-")
	hasInteger := accept("0") || digits() // nothing follows a leading zero
	if !hasInteger || accept(".") && !digits() {
		return nil, nil
	}

	if accept("eE") {
		accept("+-")
		if !digits() {
			return nil, nil
		}
	}
	return data[:i], data[i:]
}

func readInt(data []byte, v reflect.Value) ([]byte, bool) {
	num, rest := cutNumber(data)
	n, err := strconv.ParseInt(string(num), 10, 64)
	if err != nil || v.OverflowInt(n) {
		return nil, false
	}
	v.SetInt(n)
	return rest, true
}

func readUint(data []byte, v reflect.Value) ([]byte, bool) {
	num, rest := cutNumber(data)
	n, err := strconv.ParseUint(string(num), 10, 64)
	if err != nil || v.OverflowUint(n) {
		return nil, false
	}
	v.SetUint(n)
	return rest, true
}

func readFloat(data []byte, v reflect.Value) ([]byte, bool) {
	num, rest := cutNumber(data)
	n, err := strconv.ParseFloat(string(num), v.Type().Bits())
	if err != nil {
		return nil, false
	}
	v.SetFloat(n)
	return rest, true
}

var null = []byte("null")

func pointerDecoder(t reflect.Type, enclosing []reflect.Type) decodeFunc {
	read := newDecoder(t.Elem(), enclosing)
	if read == nil {
		return nil
	}
	return func(data []byte, v reflect.Value) ([]byte, bool) {
		if rest, isNull := bytes.CutPrefix(data, null); isNull {
			return rest, true
		}
		ptr := reflect.New(t.Elem())
		v.Set(ptr)
		return read(data, ptr.Elem())
	}
}

// readList consumes a bracketed, comma-separated list.
func readList(data []byte, brackets string, readItem func(data []byte) ([]byte, bool)) (rest []byte, ok bool) {
	if len(data) < 2 || data[0] != brackets[0] {
		return nil, false
	}
	if data[1] == brackets[1] {
		return data[2:], true
	}
	for more := true; more; more = data[0] == ',' {
		if data, ok = readItem(data[1:]); !ok || len(data) == 0 {
			return nil, false
		}
	}
	return data[1:], data[0] == brackets[1]
}

func sliceDecoder(t reflect.Type, enclosing []reflect.Type) decodeFunc {
	read := newDecoder(t.Elem(), enclosing)
	if read == nil || t.Elem().Kind() == reflect.Uint8 { // []byte is base64
		return nil
	}
	return func(data []byte, v reflect.Value) ([]byte, bool) {
		if rest, isNull := bytes.CutPrefix(data, null); isNull {
			return rest, true
		}
		v.Set(reflect.MakeSlice(t, 0, 0))
		return readList(data, "[]", func(data []byte) ([]byte, bool) {
			n := v.Len()
			v.Grow(1)
			v.SetLen(n + 1)
			return read(data, v.Index(n))
		})
	}
}

func mapDecoder(t reflect.Type, enclosing []reflect.Type) decodeFunc {
	read := newDecoder(t.Elem(), enclosing)
	if read == nil || t.Key().Kind() != reflect.String || reflect.PointerTo(t.Key()).Implements(textUnmarshalerType) {
		return nil
	}
	return func(data []byte, v reflect.Value) ([]byte, bool) {
		if rest, isNull := bytes.CutPrefix(data, null); isNull {
			return rest, true
		}
		v.Set(reflect.MakeMap(t))
		return readList(data, "{}", func(data []byte) ([]byte, bool) {
			name, rest, ok := cutString(data)
			if !ok || len(rest) == 0 || rest[0] != ':' {
				return nil, false
			}
			key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
			key.SetString(string(name))
			rest, ok = read(rest[1:], value)
			v.SetMapIndex(key, value)
			return rest, ok
		})
	}
}

type structField struct {
	name    []byte // ,"name":
	index   int
	options string // of its tag
}

func structDecoder(t reflect.Type, enclosing []reflect.Type) decodeFunc {
	fields, ok := fieldsOf(t)
	if !ok {
		return nil
	}
	readers := make([]decodeFunc, len(fields))
	for i, f := range fields {
		if readers[i] = newDecoder(t.Field(f.index).Type, enclosing); readers[i] == nil {
			return nil
		}
	}

	return func(data []byte, v reflect.Value) ([]byte, bool) {
		if len(data) < 2 || data[0] != '{' {
			return nil, false
		}
		data = data[1:]

		// Fields may be omitted, but must be in declaration order.
		comma := 1 // the first field has no leading comma
		for i := range fields {
			f := &fields[i]
			rest, found := bytes.CutPrefix(data, f.name[comma:])
			if !found {
				continue
			}
			if data, found = readers[i](rest, v.Field(f.index)); !found {
				return nil, false
			}
			comma = 0
		}
		return bytes.CutPrefix(data, []byte{'}'})
	}
}

// fieldsOf returns a struct's fields, or false if any needs encoding/json's special rules.
func fieldsOf(t reflect.Type) (fields []structField, ok bool) {
	seen := make(map[string]bool)
	for i := range t.NumField() {
		f := t.Field(i)
		tag := f.Tag.Get("json")
		if !f.Anonymous && (!f.IsExported() || tag == "-") {
			continue
		}
		name, options, _ := strings.Cut(tag, ",")
		name = cmp.Or(name, f.Name)
		if f.Anonymous || seen[name] || !isSimpleFieldName(name) || strings.Contains(options, "string") {
			return nil, false
		}
		seen[name] = true
		fields = append(fields, structField{[]byte(`,"` + name + `":`), i, options})
	}
	return fields, true
}

func isSimpleFieldName(name string) bool {
	return !strings.ContainsFunc(name, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && r != '_' && r != '-'
	})
}
