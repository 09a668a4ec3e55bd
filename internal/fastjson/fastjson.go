// Package fastjson is a fast path for encoding/json with identical results. It
// handles only the exact layout that [json.Marshal] produces for simple types,
// which covers nearly all run inputs, and falls back to encoding/json otherwise.
package fastjson

import (
	"encoding/binary"
	"encoding/json"
	"reflect"
	"strconv"
	"unicode/utf8"
)

// Marshal is equivalent to [json.Marshal].
func Marshal[T any](v T) ([]byte, error) {
	switch v := any(v).(type) {
	case string:
		data := make([]byte, 0, len(v)+2)
		data = append(append(append(data, '"'), v...), '"')
		if encodesVerbatim(data[1 : len(data)-1]) {
			return data, nil
		}
	case int:
		return strconv.AppendInt(nil, int64(v), 10), nil
	}
	return marshal(v)
}

func marshal(v any) ([]byte, error) {
	value := reflect.ValueOf(v)
	if data, ok := marshalPlain(value); ok {
		return data, nil
	}
	if value.Kind() == reflect.Slice && value.Type().Name() == "" { // a named type may be a Marshaler
		if data, ok := marshalList(value); ok {
			return data, nil
		}
	}
	return json.Marshal(v)
}

// Unmarshal is equivalent to [json.Unmarshal] into the zero value that v points to. For repeated use, see
// [Decoder].
func Unmarshal(data []byte, v any) error {
	switch v := v.(type) {
	case *string:
		if text, rest, ok := cutString(data); ok && len(rest) == 0 {
			*v = string(text)
			return nil
		}
	case *int:
		num, rest := cutNumber(data)
		if n, err := strconv.Atoi(string(num)); err == nil && len(rest) == 0 {
			*v = n
			return nil
		}
	}
	return json.Unmarshal(data, v)
}

// marshalList is a fast path for a slice of [json.Marshaler] values, such as a long
// list of workflow futures. ok is false unless every element encodes as
// {"key":"value"} without escapes.
func marshalList(v reflect.Value) (data []byte, ok bool) {
	if v.Len() == 0 || !v.Type().Elem().Implements(marshalerType) {
		return nil, false
	}
	for i := range v.Len() {
		m, isMarshaler := v.Index(i).Addr().Interface().(json.Marshaler)
		if !isMarshaler {
			return nil, false
		}
		encoded, err := m.MarshalJSON()
		if err != nil {
			return nil, false
		}

		if name, text, rest, plain := cutObject(encoded); !plain || len(rest) > 0 || !encodesVerbatim(name) || !encodesVerbatim(text) {
			return nil, false
		}

		if i == 0 {
			data = append(make([]byte, 0, v.Len()*(len(encoded)+1)+1), '[')
		} else {
			data = append(data, ',')
		}
		data = append(data, encoded...)
	}
	return append(data, ']'), true
}

var marshalerType = reflect.TypeFor[json.Marshaler]()

// Decoder returns a function equivalent to [json.Unmarshal] into the zero value of type t
// that v points to. It is safe for concurrent use. Its boolean result is true if it took the
// fast path, in which case the data has no unknown fields.
func Decoder(t reflect.Type) func(data []byte, v any) (plain bool, err error) {
	read := newDecoder(t, nil)
	return func(data []byte, v any) (plain bool, err error) {
		if read != nil {
			target := reflect.ValueOf(v).Elem()
			if rest, ok := read(data, target); ok && len(rest) == 0 {
				return true, nil
			}
			target.SetZero() // discard the partial result
		}
		return false, json.Unmarshal(data, v)
	}
}

// The lowest and the highest bit of each byte in a word.
const lowBits, highBits = 0x0101010101010101, 0x8080808080808080

// encodesVerbatim reports whether [json.Marshal] would copy text unchanged, checking
// eight bytes at a time.
func encodesVerbatim(text []byte) bool {
	for ; len(text) >= 8; text = text[8:] {
		if needsEscape(binary.LittleEndian.Uint64(text)) {
			return false
		}
	}
	return !needsEscape(paddedWord(text))
}

// needsEscape reports whether any byte of w needs JSON escaping. One test covers both
// '"' and '&', which differ in a single bit, and another both '<' and '>'.
func needsEscape(w uint64) bool {
	return w&highBits|bytesBelow(w, ' ')|bytesBelow((w|4*lowBits)^'&'*lowBits, 1)|bytesBelow((w|2*lowBits)^'>'*lowBits, 1)|bytesBelow(w^'\\'*lowBits, 1) != 0
}

// bytesBelow returns a nonzero word if any byte of w is less than n, for n ≤ 128.
func bytesBelow(w, n uint64) uint64 { return (w - n*lowBits) &^ w & highBits }

func paddedWord(text []byte) uint64 {
	word := [8]byte([]byte("        "))
	copy(word[:], text)
	return binary.LittleEndian.Uint64(word[:])
}

// decodesVerbatim reports whether text is UTF-8 with no escapes or control characters.
func decodesVerbatim(text []byte) bool {
	all, rest := uint64(0), text
	for ; len(rest) >= 8; rest = rest[8:] {
		w := binary.LittleEndian.Uint64(rest)
		if bytesBelow(w, ' ')|bytesBelow(w^'\\'*lowBits, 1) != 0 {
			return false
		}
		all |= w
	}
	w := paddedWord(rest)
	return bytesBelow(w, ' ')|bytesBelow(w^'\\'*lowBits, 1) == 0 && ((all|w)&highBits == 0 || utf8.Valid(text))
}
