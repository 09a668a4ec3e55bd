package main

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"testing"
)

func TestGenerate_SeedDecidesThePlan(t *testing.T) {
	for seed := range uint64(100) {
		p := generate(seed)
		if !reflect.DeepEqual(p, generate(seed)) {
			t.Fatalf("seed %d gives two plans", seed)
		}
		if p.Actions[0].Kind != deploy || !slices.IsSortedFunc(p.Actions, func(a, b action) int { return cmp.Compare(a.At, b.At) }) {
			t.Errorf("seed %d: the actions are out of order", seed)
		}

		// The runner gets the plan as JSON.
		data, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		var decoded plan
		if err := json.Unmarshal(data, &decoded); err != nil || !reflect.DeepEqual(&decoded, p) {
			t.Fatalf("seed %d: the plan changes in JSON (error: %v)", seed, err)
		}
	}
}

func TestGenerate_DrawsEveryField(t *testing.T) {
	drawn := make(map[string]bool)
	var visit func(v reflect.Value)
	visit = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.Pointer:
			visit(v.Elem())
		case reflect.Slice, reflect.Map:
			for _, element := range v.Seq2() {
				visit(element)
			}
		case reflect.Struct:
			for field, value := range v.Fields() {
				name := v.Type().Name() + "." + field.Name
				drawn[name] = drawn[name] || !value.IsZero()
				visit(value)
			}
		default:
		}
	}
	for seed := range uint64(100) {
		visit(reflect.ValueOf(generate(seed)))
	}

	for name, ok := range drawn {
		if !ok {
			t.Errorf("%s is never set", name)
		}
	}
}
