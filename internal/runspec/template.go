// Package runspec defines the defaults, validation and text form of run options.
// It is shared by the scheduler, schedule files and remote clients.
//
// The [AllFields] table drives parsing, validation, rendering and the JSON Schema
// for the options of runs, schedules and their steps.
package runspec

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// DefaultQueue is the queue of runs that do not specify one.
const DefaultQueue = "default"

// Default returns the default run options.
func Default(task string) store.Spec {
	retry, _ := Backoff{}.Retry() // the defaults are valid
	return store.Spec{Task: task, Queue: DefaultQueue, Priority: store.Normal, Retry: retry}
}

// A RunTemplate describes the runs that a schedule or workflow step creates.
type RunTemplate struct {
	*store.Spec
	Input []byte // JSON
	Meta  []store.Pair
}

// OptionValues maps the names of run options to their parsed values. An option that is
// set to null maps to nil. See [RunOptionField.Parse].
type OptionValues map[string]any

// Apply sets the options in v on a copy of old and returns the copy. If old is nil, it
// starts from defaults. On an error, field names the invalid option.
func (v OptionValues) Apply(old *RunTemplate, defaults RunTemplate) (t RunTemplate, field string, err error) {
	if t = defaults; old != nil {
		t = *old
	}
	t.Spec = t.Copy()

	// A new template inherits the task's retry policy only as a whole. If it sets
	// any retry field, the others take the global defaults.
	if old == nil {
		t.Retry = store.Retry{}
	}
	for _, f := range AllFields {
		if value, ok := v[f.Name]; ok {
			if err := f.apply(&t, &defaults, value); err != nil {
				return t, f.Name, err
			}
		}
	}

	r := t.Retry
	if old == nil && r == (store.Retry{}) {
		r = defaults.Retry
	}
	t.Retry, err = Backoff{time.Duration(r.Initial), time.Duration(r.Max), r.Factor, r.Jitter, r.Attempts}.Retry()
	if err != nil {
		return t, "backoff", err
	}
	attempts, _ := v["attempts"].(uint32)
	field, err = Resolve(t.Spec, attempts)
	return t, field, err
}

var fieldsWithRules = slices.DeleteFunc(slices.Clone(AllFields), func(f RunOptionField) bool { return f.rule == nil })

// Resolve checks the run options in spec for conflicts, and applies the settings that
// they imply. For example, AtMostOnce limits the run to one attempt. attempts is the
// attempt limit that the user set, or 0 if none. On an error, field names the option.
func Resolve(spec *store.Spec, attempts uint32) (field string, err error) {
	for i := range fieldsWithRules {
		if err := fieldsWithRules[i].rule(spec, attempts); err != nil {
			return fieldsWithRules[i].Name, err
		}
	}
	return "", nil
}

// MarshalJSON renders the task, the input and the options in [Fields] order. The
// format must not change: a schedule's hash covers this JSON for each workflow step.
func (t RunTemplate) MarshalJSON() ([]byte, error) {
	b, err := json.Marshal(struct {
		Task  string          `json:"task,omitempty"`
		Input json.RawMessage `json:"input,omitempty"`
	}{t.Task, t.Input})
	if err != nil {
		return nil, err
	}

	b = b[:len(b)-1] // reopen the object
	for _, f := range Fields {
		value, ok := f.render(&t)
		if !ok {
			continue
		}
		data, err := json.Marshal(value)
		if err != nil {
			return nil, err
		}
		if len(b) > 1 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, "%q:%s", f.Name, data)
	}
	return append(b, '}'), nil
}
