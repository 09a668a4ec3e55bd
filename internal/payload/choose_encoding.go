package payload

import (
	"encoding/json"
	"reflect"
)

// marshalPaired encodes v, whose marshaler encoding/json would skip. It uses the marshaler,
// unless the default encoding delivers everything that the marshaler does, and more. A
// marshaler may omit a secret, for example. What the unmarshaler changes in either case, such
// as a default that it fills in, does not affect the choice.
//
// A type with unexported data always uses its marshaler. Its default encoding is incomplete, so
// the application cannot have meant that, and it would expose what the marshaler omits.
func marshalPaired(info *typeInfo, v reflect.Value) ([]byte, error) {
	custom, err := json.Marshal(addressable(info.typ, v).Addr().Interface())
	exportsNothing := v.Kind() == reflect.Struct && len(info.members) == 0
	if err != nil || exportsNothing || info.skippedByValue.required {
		return custom, err
	}

	fromCustom, fromPlain := reflect.New(info.typ), reflect.New(info.typ)
	customDecodes := decodes(custom, fromCustom.Interface())
	if plain, err := json.Marshal(v.Interface()); err == nil && decodes(plain, fromPlain.Interface()) {
		a, b := fromPlain.Elem(), fromCustom.Elem()
		if keepsMore(v, a, b) && (!customDecodes || !keepsMore(v, b, a)) {
			return plain, nil
		}
	}
	return custom, nil
}

// reencode returns the JSON of v, or nil. v may be incomplete, so its marshaler may panic.
func reencode(v reflect.Value) (data []byte) {
	defer func() { _ = recover() }()
	data, _ = json.Marshal(addressable(v.Type(), v).Addr().Interface())
	return data
}

// keepsMore reports whether some part of sent arrived in a, but not in b. An invalid value
// stands for a missing part.
func keepsMore(sent, a, b reflect.Value) bool {
	switch {
	case !sent.IsValid() || !a.IsValid() || arrived(sent, b):
		return false
	case arrived(sent, a) || !b.IsValid():
		return true
	case isPrivateReference(sent):
		return false
	case sent.Kind() == reflect.String || infoOf(sent.Type()).marshalsAt(sent): // normalized is better than missing
		return !isEmpty(sent) && !isEmpty(a) && isEmpty(b)
	}

	found := false
	switch sent.Kind() {
	case reflect.Pointer:
		return keepsMore(sent.Elem(), a.Elem(), b.Elem())
	case reflect.Struct:
		for i := 0; i < sent.NumField() && !found; i++ {
			found = holdsData(sent.Type(), sent.Type().Field(i)) && keepsMore(sent.Field(i), a.Field(i), b.Field(i))
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < min(sent.Len(), a.Len()) && !found; i++ {
			found = i >= b.Len() || keepsMore(sent.Index(i), a.Index(i), b.Index(i))
		}
	case reflect.Map:
		for key, element := range sent.Seq2() {
			found = found || keepsMore(element, a.MapIndex(key), b.MapIndex(key))
		}
	default:
	}
	return found
}

func arrived(sent, got reflect.Value) bool {
	c := comparison{bypassed: true, contents: true, visited: make(map[visit]bool)}
	return got.IsValid() && c.compare(sent, got) == nil
}
