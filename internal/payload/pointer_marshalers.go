package payload

import (
	"bytes"
	"encoding/json"
	"reflect"

	"github.com/escapement-go/scheduler/internal/fastjson"
	"github.com/escapement-go/scheduler/internal/inputfields"
)

// skippedMarshalers classifies the marshalers that encoding/json does not call, because they
// need a pointer and their value is not addressable.
type skippedMarshalers struct {
	paired   bool // the type has an unmarshaler, which may expect the marshaler's output
	required bool // it also has unexported data, which only the marshaler can encode
	unpaired bool // it has none, so only the default encoding can be decoded
}

// A position is a type at some place within a value.
type position struct {
	typ         reflect.Type
	addressable bool
}

// add includes the marshalers at and below p.
func (s *skippedMarshalers) add(p position, seen map[position]bool) {
	t := p.typ
	methods := methodsOf(reflect.PointerTo(t))
	if seen[p] || methodsOf(t).marshals || methods.marshals && p.addressable {
		return
	}
	seen[p] = true
	if methods.paired() {
		s.paired, s.required = true, s.required || hasDroppedData(t)
		return
	}
	s.unpaired = s.unpaired || methods.marshals

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice:
		s.add(position{t.Elem(), true}, seen)
	case reflect.Array:
		s.add(position{t.Elem(), p.addressable}, seen)
	case reflect.Map:
		s.add(position{t.Elem(), false}, seen)
	case reflect.Struct:
		members, _ := inputfields.Members(t)
		for _, m := range members {
			s.add(position{t.FieldByIndex(m.Index).Type, p.addressable}, seen)
		}
	default:
	}
}

// marshal encodes v, whose type is that of info.
func (info *typeInfo) marshal(v any) ([]byte, error) {
	if !info.skippedByValue.paired {
		return fastjson.Marshal(v)
	}

	value := reflect.ValueOf(v)
	if !info.skippedByValue.required {
		// A value that works without its marshaler keeps that encoding, since the marshaler
		// may omit something, such as a password.
		if data, err := json.Marshal(v); err == nil && findLoss(value, data, comparison{bypassed: true}) == nil {
			return data, nil
		}
	}

	if info.methods.paired() {
		return marshalPaired(info, value)
	}
	if !info.skippedByValue.unpaired { // a pointer reaches the marshalers and keeps the members' order
		v = addressable(info.typ, value).Addr().Interface()
	}
	data, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	return callSkipped(value, data)
}

// callSkipped corrects data, the JSON of v, where a paired marshaler was skipped. A pointer to
// the whole value does not prevent that in a map, whose elements are never addressable.
func callSkipped(v reflect.Value, data []byte) ([]byte, error) {
	info := infoOf(v.Type())
	skipped := info.skippedByValue
	if v.CanAddr() {
		skipped = info.skippedByPointer
	}

	switch {
	case !skipped.paired || !v.CanInterface():
		return data, nil
	case info.methods.paired():
		return marshalPaired(info, v)
	case string(data) == "null":
		return data, nil
	case v.Kind() == reflect.Pointer:
		return callSkipped(v.Elem(), data)
	case v.Kind() == reflect.Map:
		return marshalMap(v)
	case v.Kind() == reflect.Struct:
		return callSkippedInStruct(v, info.members, data)
	}

	var elements []json.RawMessage
	err := json.Unmarshal(data, &elements)
	for i := 0; i < len(elements) && err == nil; i++ {
		elements[i], err = callSkipped(v.Index(i), elements[i])
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(elements)
}

func marshalMap(v reflect.Value) ([]byte, error) {
	encoded := reflect.MakeMap(reflect.MapOf(v.Type().Key(), reflect.TypeFor[json.RawMessage]()))
	for key, element := range v.Seq2() {
		data, err := Marshal(element.Interface())
		if err != nil {
			return nil, err
		}
		encoded.SetMapIndex(key, reflect.ValueOf(json.RawMessage(data)))
	}
	return json.Marshal(encoded.Interface())
}

func callSkippedInStruct(v reflect.Value, members []inputfields.Member, data []byte) ([]byte, error) {
	var object map[string]json.RawMessage
	if err := json.Unmarshal(data, &object); err != nil {
		return nil, err
	}

	changed := false
	for _, m := range members {
		old, present := object[m.Name]
		if !present {
			continue
		}
		corrected, err := callSkipped(v.FieldByIndex(m.Index), old)
		if err != nil {
			return nil, err
		}
		object[m.Name], changed = corrected, changed || !bytes.Equal(corrected, old)
	}
	if !changed { // keep the order of the members
		return data, nil
	}
	return json.Marshal(object)
}
