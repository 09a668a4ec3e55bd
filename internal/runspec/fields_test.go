package runspec_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/schedfile"
	"github.com/escapement-go/scheduler/store"
)

func apply(t *testing.T, old *runspec.RunTemplate, fields any) (runspec.RunTemplate, string, error) {
	t.Helper()
	data, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := schedfile.ParseFields("test", data)
	if err != nil {
		t.Fatal(err)
	}
	return parsed.Options.Apply(old, runspec.RunTemplate{Spec: new(runspec.Default("task"))})
}

func TestFields_SetRenderAndReset(t *testing.T) {
	for _, f := range runspec.Fields {
		t.Run(f.Name, func(t *testing.T) {
			mustApply := func(old *runspec.RunTemplate, fields any) runspec.RunTemplate {
				got, _, err := apply(t, old, fields)
				if err != nil {
					t.Fatal(err)
				}
				return got
			}
			defaults := mustApply(nil, struct{}{})
			set := mustApply(nil, map[string]any{f.Name: f.Schema()["examples"].([]any)[0]})

			if reflect.DeepEqual(set, defaults) {
				t.Error("the example has no effect")
			}
			if got := mustApply(nil, set); !reflect.DeepEqual(got, set) {
				t.Errorf("after round trip = %+v, want %+v", got.Spec, set.Spec)
			}
			if got := mustApply(&set, map[string]any{f.Name: nil}); !reflect.DeepEqual(got, defaults) {
				t.Errorf("after null = %+v, want %+v", got.Spec, defaults.Spec)
			}
		})
	}
}

func TestApply_ReportsInvalidField(t *testing.T) {
	for name, value := range map[string]any{
		"queue": "a\n", "tenant": "a\n", "key": "a\n", "priority": "urgent", "meta": map[string]string{"": "v"},
	} {
		if _, field, err := apply(t, nil, map[string]any{name: value}); field != name || !errors.Is(err, store.ErrInvalid) {
			t.Errorf("Apply = %q, %v, want %q, ErrInvalid", field, err, name)
		}
	}
}

func TestFields_RequireTheirFormatLevel(t *testing.T) {
	level1 := []string{ // frozen
		"queue", "tenant", "key", "priority", "timeout", "total_timeout", "expire_after", "exclusive",
		"attempts", "backoff", "max_backoff", "backoff_factor", "backoff_jitter", "meta", "unique_for",
	}
	for _, f := range runspec.AllFields {
		t.Run(f.Name, func(t *testing.T) {
			example, encodeErr := json.Marshal(f.Schema()["examples"].([]any)[0])
			value, parseErr := schedfile.ParseOption(f, example)
			set, _, err := runspec.OptionValues{f.Name: value}.Apply(nil, runspec.RunTemplate{Spec: new(runspec.Default("task"))})
			if err := errors.Join(encodeErr, parseErr, err); err != nil {
				t.Fatal(err)
			}

			enqueue := store.Command{Enqueue: &store.Enqueue{Specs: [][]byte{set.Encode()}}}
			level, _ := enqueue.RequiredLevel()
			specLevel, _ := set.RequiredLevel()
			if level != specLevel || (level == store.Level1) != slices.Contains(level1, f.Name) {
				t.Errorf("the command requires level %d and its spec level %d; check specFeatures in package store", level, specLevel)
			}
		})
	}
}
