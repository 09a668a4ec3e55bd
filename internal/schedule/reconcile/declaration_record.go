package reconcile

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// This file computes the hashes of a [store.Declaration]. They are stored, so they must not change.

// The fields of a definition, besides its run options.
const (
	fieldTrigger = "trigger"
	fieldOverlap = "overlap"
	fieldCatchUp = "catch_up"
	fieldMaxRuns = "max_runs"
	fieldTask    = "task"
	fieldInput   = "input"
	fieldCanary  = "canary"
)

// timingFields decide when runs are created. A canary cannot change them.
var timingFields = []string{fieldTrigger, fieldOverlap, fieldCatchUp, fieldMaxRuns}

// fieldValues holds the text of each field of a definition. An unset option is absent.
type fieldValues map[string]string

func valuesOf(sc *store.Schedule) fieldValues {
	values := templateOf(sc).Values()
	trigger, _ := sc.Trigger.MarshalMsg(nil) // encoding cannot fail
	values[fieldTrigger], values[fieldTask], values[fieldInput] = string(trigger), sc.Spec.Task, string(sc.Input)
	values[fieldOverlap] = OverlapText(sc.Overlap, sc.QueueMax)
	values[fieldCatchUp] = fmt.Sprint(uint8(sc.CatchUp), sc.MaxAge, sc.MaxCount, sc.Pace)
	values[fieldMaxRuns] = fmt.Sprint(sc.MaxRuns)
	return values
}

// The upper half of a field's hash identifies its name, and the lower half its value.
const valueBits = 32

// hash returns the hash of a field, or 0 if it is absent.
func (v fieldValues) hash(name string) uint64 {
	value, ok := v[name]
	if !ok {
		return 0
	}
	return xxhash.Sum64String(name)<<valueBits | xxhash.Sum64String(value)>>valueBits
}

// declaredHash returns the [fieldValues.hash] that a field has in d.
func declaredHash(d *store.Declaration, name string) uint64 {
	id := uint32(xxhash.Sum64String(name))
	for _, hash := range d.Fields {
		if uint32(hash>>valueBits) == id {
			return hash
		}
	}
	return 0
}

// encode returns an unambiguous encoding of the named fields.
func (v fieldValues) encode(names ...string) (text []byte) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		text = fmt.Appendf(text, "%d %s %d %s", len(name), name, len(v[name]), v[name])
	}
	return text
}

// describe returns the record of sc, which is d's schedule or an earlier declaration of it.
func (c *Config) describe(d *ScheduleDefinition, sc *store.Schedule) *store.Declaration {
	values := valuesOf(sc)
	if d.Canary != nil {
		values[fieldCanary] = fmt.Sprint(d.Canary.Share, d.Canary.Allowed, d.Canary.MaxTook, d.Canary.Need)
	}
	record := &store.Declaration{Input: xxhash.Sum64(sc.Input), Paused: d.declaresPause}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		record.Fields = append(record.Fields, values.hash(name))
	}

	if d.steps != nil {
		values[fieldInput] = d.steps.withoutInherited(sc.Input)
	}
	own := slices.Concat(timingFields, []string{fieldTask, fieldInput, fieldCanary}, c.ownOptionsOf(d))
	record.Own = xxhash.Sum64(values.encode(own...))
	return record
}

// ownOptionsOf names the run options that the declaration d does not take from its task.
func (c *Config) ownOptionsOf(d *ScheduleDefinition) []string {
	switch task := d.Schedule.Spec.Task; {
	case d.Origin != nil:
		return d.Origin.Explicit
	case d.At.File != "":
		return namesOf(d.options)
	case c.workerDefaults != nil: // a Go worker sends complete options
		return templateOf(&d.Schedule).Differences(c.workerDefaults(task)).OwnValues()
	}
	return templateOf(&d.Schedule).SetOptions(0)
}

func namesOf(options runspec.OptionValues) []string {
	return options.ApplyOwn(runspec.NoOptions("")).OwnValues()
}

// withoutInherited returns a text for the encoded steps in input that leaves out the options which
// the same steps of def take from their tasks.
func (def *WorkflowDefinition) withoutInherited(input []byte) string {
	steps, err := ReadSteps(input)
	if err != nil {
		return string(input)
	}
	own := make(map[string][]string, len(def.All))
	for _, s := range def.All {
		own[s.Name] = namesOf(s.options)
	}

	encoded, err := steps.encodeWith(func(s *WorkflowStep, input []byte) (json.RawMessage, error) {
		options := fieldValues(s.template().Values()).encode(own[s.Name]...)
		return json.Marshal(map[string]any{fieldTask: s.Spec.Task, fieldInput: input, "options": options})
	})
	if err != nil {
		return string(input)
	}
	return string(slices.Concat(encoded.Steps...))
}
