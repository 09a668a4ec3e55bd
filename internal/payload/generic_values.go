package payload

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
)

// keepsData reports whether the generic JSON value got is a faithful form of sent. That is
// false for a struct, whose reader would have to guess its type.
func keepsData(sent, got reflect.Value) bool {
	if got.Kind() == reflect.Interface {
		got = got.Elem()
	}
	switch {
	case !got.IsValid():
		return encodesAs(sent, "null")
	case sent.Kind() == reflect.Pointer, sent.Kind() == reflect.Interface:
		return !sent.IsNil() && keepsData(sent.Elem(), got)
	case got.Kind() == reflect.Float64: // from 2^53 on, it cannot tell neighboring integers apart
		return sent.CanFloat() || math.Abs(got.Float()) < 1<<53
	case got.Kind() == reflect.String, got.Kind() == reflect.Bool:
		return invalidText(sent) == nil
	case sent.Type() == reflect.TypeFor[json.RawMessage]():
		return keepsRawData(sent.Bytes(), got)
	case got.Kind() == reflect.Slice && (sent.Kind() == reflect.Slice || sent.Kind() == reflect.Array):
		kept := sent.Len() == got.Len()
		for i := 0; i < sent.Len() && kept; i++ {
			kept = keepsData(sent.Index(i), got.Index(i))
		}
		return kept
	case got.Type() == reflect.TypeFor[map[string]any]() && sent.Kind() == reflect.Map && sent.Type().Key().Kind() == reflect.String:
		for key, element := range sent.Seq2() {
			if !keepsData(element, got.MapIndex(reflect.ValueOf(key.String()))) {
				return false
			}
		}
		return true
	}
	return sent.Type().Size() == 0
}

func keepsRawData(data []byte, got reflect.Value) bool {
	var exact any
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	return d.Decode(&exact) == nil && keepsData(reflect.ValueOf(&exact), got)
}
