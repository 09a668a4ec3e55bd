// Package fastjson does what encoding/json does, and quickly what is common: it knows the form in which [json.Marshal]
// writes texts, numbers, structs and lists of them, and reads that form alone, field after field as they were written.
// Inputs of runs nearly always have it, since the same program wrote them. Whatever looks different, and every type with
// rules of its own, is left to encoding/json; so the results never differ, only the time does: a struct with seven fields
// takes a tenth of it.
package fastjson

import (
	"encoding/binary"
	"encoding/json"
	"reflect"
	"strconv"
	"unicode/utf8"
)

// Marshal returns what [json.Marshal] does.
func Marshal[T any](v T) ([]byte, error) {
	switch v := any(v).(type) {
	case string:
		data := make([]byte, 0, len(v)+2)
		data = append(append(append(data, '"'), v...), '"')
		if unescaped(data[1 : len(data)-1]) {
			return data, nil
		}
	case int:
		return strconv.AppendInt(nil, int64(v), 10), nil
	}
	if t := reflect.TypeFor[T](); t.Kind() == reflect.Slice && t.Name() == "" { // one with a name may write itself
		if data, ok := marshalList(reflect.ValueOf(v)); ok {
			return data, nil
		}
	}
	return json.Marshal(v)
}

// Unmarshal does what [json.Unmarshal] does for a zero T. It is for what is read once; see [Decoder].
func Unmarshal[T any](data []byte, v *T) error {
	switch v := any(v).(type) {
	case *string:
		if text, rest, ok := cutText(data); ok && len(rest) == 0 {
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

// marshalList writes a list whose elements write themselves, each as an object that has one text. A join of steps has thousands.
func marshalList(v reflect.Value) (data []byte, ok bool) {
	if v.Len() == 0 || !v.Type().Elem().Implements(marshaler) {
		return nil, false
	}
	for i := range v.Len() {
		m, is := v.Index(i).Addr().Interface().(json.Marshaler)
		if !is {
			return nil, false
		}
		one, err := m.MarshalJSON()
		if err != nil {
			return nil, false
		}

		if name, text, rest, plain := cutObject(one); !plain || len(rest) > 0 || !unescaped(name) || !unescaped(text) {
			return nil, false
		}

		if i == 0 {
			data = append(make([]byte, 0, v.Len()*(len(one)+1)+1), '[')
		} else {
			data = append(data, ',')
		}
		data = append(data, one...)
	}
	return append(data, ']'), true
}

var marshaler = reflect.TypeFor[json.Marshaler]()

// Decoder returns a function that does what [json.Unmarshal] does for a zero T. It is safe for concurrent use, and worth
// keeping: making it looks at all of the type. plain says that the data has the form that is known here, and so no field
// that T has no place for; see [Unknown].
func Decoder[T any]() func(data []byte, v *T) (plain bool, err error) {
	read := readerOf(reflect.TypeFor[T](), nil)
	return func(data []byte, v *T) (plain bool, err error) {
		if read != nil {
			if rest, ok := read(data, reflect.ValueOf(v).Elem()); ok && len(rest) == 0 {
				return true, nil
			}
			*v = *new(T) // some of it may have been read
		}
		return false, json.Unmarshal(data, v)
	}
}

const each, high = 0x0101010101010101, 0x8080808080808080

// unescaped reports whether [json.Marshal] writes a text as it is: ASCII without control characters, quotes, backslashes,
// <, > and &. It looks at eight characters at a time.
func unescaped(text []byte) bool {
	for ; len(text) >= 8; text = text[8:] {
		if escaped(binary.LittleEndian.Uint64(text)) {
			return false
		}
	}
	return !escaped(lastWord(text))
}

// escaped is the opposite of unescaped for eight characters, one in each byte of w. Two that differ in one bit are looked
// for as one, with that bit set in both: " and &, then < and >.
func escaped(w uint64) bool {
	return w&high|below(w, ' ')|below((w|4*each)^'&'*each, 1)|below((w|2*each)^'>'*each, 1)|below(w^'\\'*each, 1) != 0
}

// below returns a word that is not 0 if a byte of w is smaller than n, which is 128 at most.
func below(w, n uint64) uint64 { return (w - n*each) &^ w & high }

// lastWord returns a text of less than eight characters, filled up with spaces.
func lastWord(text []byte) uint64 {
	word := [8]byte([]byte("        "))
	copy(word[:], text)
	return binary.LittleEndian.Uint64(word[:])
}

// verbatim reports whether what stands between quotes in JSON is the text itself: valid UTF-8 without control characters
// and backslashes.
func verbatim(text []byte) bool {
	all, rest := uint64(0), text
	for ; len(rest) >= 8; rest = rest[8:] {
		w := binary.LittleEndian.Uint64(rest)
		if below(w, ' ')|below(w^'\\'*each, 1) != 0 {
			return false
		}
		all |= w
	}
	w := lastWord(rest)
	return below(w, ' ')|below(w^'\\'*each, 1) == 0 && ((all|w)&high == 0 || utf8.Valid(text))
}
