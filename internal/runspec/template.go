// Package runspec defines the defaults, validation and text form of run options.
// It is shared by the scheduler, schedule files and remote clients.
//
// The [AllFields] table drives parsing, validation, rendering and the JSON Schema in
// every interface. They share one merge rule, [OptionValues.Apply]: an option that the
// user did not set comes from the task.
package runspec

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// DefaultQueue is the queue of runs that do not specify one.
const DefaultQueue = "default"

// Default returns the default run options.
func Default(task string) store.Spec {
	retry, _ := Backoff{}.Retry() // the defaults are valid
	return store.Spec{Task: task, Queue: DefaultQueue, Priority: store.Normal, Retry: retry}
}

// A RunTemplate holds the options of a task, a run, a schedule or a workflow step.
type RunTemplate struct {
	*store.Spec
	Input []byte // JSON
	Meta  []store.Pair

	// These options apply only to enqueued runs.
	Unique, DebounceKey             string
	DebounceDelay, DebounceMaxDelay int64 // ns

	Objective *store.Objective // only of a task; immutable
}

var fieldsWithRules = slices.DeleteFunc(slices.Clone(AllFields), func(f RunOptionField) bool { return f.rule == nil })

// Resolve checks the run options in spec for conflicts, and applies the settings that
// they imply. For example, AtMostOnce limits the run to one attempt. attempts is the
// attempt limit that the user set, or 0 if none. On an error, field names the option.
func Resolve(spec *store.Spec, attempts uint32) (field string, err error) {
	if spec.SiteDefaults != 0 && !RequiresSite(spec.Labels) {
		spec.SiteDefaults = 0
	}
	for i := range fieldsWithRules {
		if err := fieldsWithRules[i].rule(spec, attempts); err != nil {
			return fieldsWithRules[i].Name, err
		}
	}
	return "", nil
}

// MarshalOver renders the task, the input and the options as a schedule's fields that
// recreate t for a task with the given defaults.
func (t RunTemplate) MarshalOver(defaults RunTemplate) (json.RawMessage, error) {
	return t.marshal(&defaults, func(f *RunOptionField) (any, bool) { return f.override(&t, &defaults) })
}

// MarshalStep returns the stored form of a step that was built from the options set and
// its task's defaults. The format must not change: a schedule's hash covers it.
func (t RunTemplate) MarshalStep(set OptionValues, defaults RunTemplate) (json.RawMessage, error) {
	return t.marshal(&defaults, func(f *RunOptionField) (any, bool) {
		switch {
		case !f.isPlacement:
			return f.render(&t)
		case set[f.Name] != nil:
			return f.override(&t, &defaults)
		}
		return nil, false
	})
}

// StepOverrides returns the fields that the stored form of the step t omits, but without
// which a copy would take another value from the task's defaults.
func (t RunTemplate) StepOverrides(defaults RunTemplate) map[string]any {
	fields := make(map[string]any)
	for i := range Fields {
		f := &Fields[i]
		if t.SiteDefaults&defaults.SiteDefaults != 0 && siteBits[f.Name] != 0 { // stored if set
			continue
		}
		_, stored := f.render(&t)
		if value, ok := f.override(&t, &defaults); ok && !stored && !f.isPlacement {
			fields[f.Name] = value
		}
	}
	return fields
}

// override is like render, but also spells out a value that turns a task's default off.
func (f *runOptionCodec) override(t, defaults *RunTemplate) (value any, present bool) {
	if f.renderOver != nil {
		return f.renderOver(t, defaults)
	}
	if value, ok := f.render(t); ok {
		return value, true
	}
	return f.off, f.off != nil && !f.equal(t, defaults)
}

// marshal encodes the task, the input and the options in [Fields] order.
func (t RunTemplate) marshal(defaults *RunTemplate, render func(*RunOptionField) (any, bool)) ([]byte, error) {
	b, err := json.Marshal(struct {
		Task  string          `json:"task,omitempty"`
		Input json.RawMessage `json:"input,omitempty"`
	}{t.Task, t.Input})
	if err != nil {
		return nil, err
	}

	b = b[:len(b)-1] // reopen the object
	for i := range Fields {
		f := &Fields[i]
		value, ok := render(f)
		if t.SiteDefaults != 0 && siteBits[f.Name] != 0 {
			value, ok = f.renderForSite(&t, defaults)
		}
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
