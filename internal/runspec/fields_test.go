package runspec_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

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

func TestApply_MaxBackoffCapsInheritedBackoff(t *testing.T) {
	const second, minute = int64(time.Second), int64(time.Minute)
	task := runspec.RunTemplate{Spec: new(runspec.Default("task"))}
	task.Retry.Initial = 10 * minute

	for _, c := range []struct {
		set          runspec.OptionValues
		initial, max int64
	}{
		{runspec.OptionValues{"max_backoff": minute}, minute, minute},
		{runspec.OptionValues{"max_backoff": 20 * minute}, 10 * minute, 20 * minute},
		{runspec.OptionValues{"max_backoff": second / 2}, second, second},
		{runspec.OptionValues{"max_backoff": minute, "backoff": 10 * minute}, 10 * minute, 10 * minute},
	} {
		got, _, err := c.set.Apply(nil, task)
		if err != nil || got.Retry.Initial != c.initial || got.Retry.Max != c.max {
			t.Errorf("%v: got %+v, %v; want delays from %d to %d", c.set, got.Retry, err, c.initial, c.max)
		}
	}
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
			set := mustApply(nil, map[string]any{f.Name: f.Example})

			if reflect.DeepEqual(set, defaults) {
				t.Error("the example has no effect")
			}
			rendered, err := set.MarshalOver(defaults)
			if err != nil {
				t.Fatal(err)
			}
			if got := mustApply(nil, rendered); !reflect.DeepEqual(got, set) {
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
		"requires", "uses", "preemptible", "start_within",
	}
	for _, f := range runspec.AllFields {
		if f.Name == "unique" || strings.HasPrefix(f.Name, "debounce") || f.Check(runspec.OnRun) != nil {
			continue // a field of the run or task, not of its spec
		}
		t.Run(f.Name, func(t *testing.T) {
			example, encodeErr := json.Marshal(f.Example)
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

// A field without a row would be lost whenever a schedule is copied or restored.
func TestFields_CoverSpec(t *testing.T) {
	builtIn := runspec.RunTemplate{Spec: new(runspec.Default("task")), DebounceKey: "key"}
	covered := map[string]bool{"Task": true, "Zone": true, "SiteDefaults": true, "Own": true, "Assumed": true, "AssumedEntries": true, "Caller": true} // not options
	covered["ChosenAttempts"], covered["LiftedAttempts"] = true, true                                                                                  // the origin of one
	for _, f := range runspec.AllFields {
		example, encodeErr := json.Marshal(f.Example)
		value, parseErr := schedfile.ParseOption(f, example)
		set, _, err := runspec.OptionValues{f.Name: value}.Apply(nil, builtIn)
		if err := errors.Join(encodeErr, parseErr, err); err != nil {
			t.Fatal(err)
		}
		for field, got := range reflect.ValueOf(*set.Spec).Fields() {
			if field.IsExported() && !reflect.DeepEqual(got.Interface(), reflect.ValueOf(*builtIn.Spec).FieldByIndex(field.Index).Interface()) {
				covered[field.Name] = true
			}
		}
	}
	for field := range reflect.TypeFor[store.Spec]().Fields() {
		if field.IsExported() && !covered[field.Name] {
			t.Errorf("no row of AllFields sets Spec.%s", field.Name)
		}
	}
}
