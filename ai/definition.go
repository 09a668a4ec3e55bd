package ai

import (
	"encoding/json"
	"maps"

	"github.com/escapement-go/scheduler"
)

type definitionFields map[string]json.RawMessage

// fieldsOf decodes a JSON object that the scheduler has encoded.
func fieldsOf(object json.RawMessage) (fields definitionFields) {
	_ = json.Unmarshal(object, &fields) // always valid
	return fields
}

// effectiveDefinition returns the definition of sc with the options that it takes from its
// task. Rules judge this one; writing it back would make those options the schedule's own.
func effectiveDefinition(sc *scheduler.Schedule) json.RawMessage {
	var fields definitionFields
	if err := json.Unmarshal(sc.Definition(), &fields); err != nil {
		return sc.Definition()
	}

	inherited := maps.Clone(sc.Inherited)
	if byStep, ok := inherited["steps"].(map[string]any); ok {
		delete(inherited, "steps")
		var steps []definitionFields
		_ = json.Unmarshal(fields["steps"], &steps) // always valid
		for _, step := range steps {
			var name string
			_ = json.Unmarshal(step["name"], &name) // always valid
			options, _ := byStep[name].(map[string]any)
			step.inherit(options)
		}
		fields["steps"], _ = json.Marshal(steps) // they came from JSON
	}
	fields.inherit(inherited)

	data, _ := json.Marshal(fields) // they came from JSON
	return data
}

// inherit adds the options that f lacks, and the entries that its maps lack.
func (f definitionFields) inherit(options map[string]any) {
	for name, value := range options {
		if entries, isMap := value.(map[string]any); isMap && f[name] != nil {
			entries = maps.Clone(entries)
			_ = json.Unmarshal(f[name], &entries) // always valid
			value = entries
		} else if f[name] != nil {
			continue
		}
		f[name], _ = json.Marshal(value) // it came from JSON
	}
}
