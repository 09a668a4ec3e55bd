package store

import (
	"reflect"
	"slices"
	"testing"
)

// A field that the check overlooks would be lost when a run is packed.
func TestRun_BasicFieldsCheckCoversEveryField(t *testing.T) {
	basic := []string{"ID", "Spec", "Input", "Key", "Due", "Created", "Clock"}
	for field := range reflect.TypeFor[Run]().Fields() {
		if !field.IsExported() || slices.Contains(basic, field.Name) {
			continue
		}

		var r Run
		switch v := reflect.ValueOf(&r).Elem().FieldByIndex(field.Index); {
		case v.CanInt():
			v.SetInt(1)
		case v.CanUint():
			v.SetUint(1)
		case v.Kind() == reflect.Bool:
			v.SetBool(true)
		case v.Kind() == reflect.String:
			v.SetString("x")
		default:
			v.Set(reflect.New(field.Type.Elem()))
		}
		if r.hasOnlyBasicFields() {
			t.Errorf("hasOnlyBasicFields ignores %s", field.Name)
		}
	}
}
