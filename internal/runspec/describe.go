package runspec

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

var builtInDefaults = RunTemplate{Spec: new(Default(""))}

// describedFields lists the run options that [Describe] reports: those without a
// dedicated field in scheduler.Run.
var describedFields = slices.DeleteFunc(slices.Clone(AllFields), func(f RunOptionField) bool {
	return slices.Contains([]string{"queue", "tenant", "key", "priority", "meta", "broadcast"}, f.Name)
})

// Describe returns the options of spec that differ from [Default], for
// scheduler.Run.Options, or nil if there are none.
func Describe(spec *store.Spec) (options map[string]any) {
	t := &RunTemplate{Spec: spec}
	for i := range describedFields {
		f := &describedFields[i]
		if f.equal(t, &builtInDefaults) {
			continue
		}
		if value, ok := f.render(t); ok {
			if options == nil {
				options = make(map[string]any)
			}
			options[f.Name] = asDecodedJSON(value)
		}
	}
	return options
}

// asDecodedJSON converts value to the type that decoding its JSON yields, so that
// local and remote clients get equal values. It returns nil if there is no JSON form.
func asDecodedJSON(value any) any {
	switch v := value.(type) {
	case string, bool:
		return value
	case uint32:
		return float64(v)
	}
	var decoded any
	if data, err := json.Marshal(value); err != nil || json.Unmarshal(data, &decoded) != nil {
		return nil
	}
	return decoded
}

// DescribeDefaults returns the options in d that differ from [Default], in the JSON
// form in which workers register them, or nil if there are none.
func DescribeDefaults(d *store.TaskDefaults) map[string]any {
	if d.Empty() && d.Objective == nil {
		return nil
	}
	t, options := TemplateOf(d), make(map[string]any)
	for _, f := range AllFields {
		if value, ok := f.render(&t); ok && !f.equal(&t, &builtInDefaults) {
			options[f.Name] = asDecodedJSON(value)
		}
	}

	// Only Go tasks have a default due time. It is named as in an HTTP enqueue request.
	switch {
	case d.Due == 0:
	case d.Clock == store.Wall:
		options["at"] = asDecodedJSON(time.Unix(0, d.Due).UTC())
	default:
		options["in"] = time.Duration(d.Due).String()
	}
	if len(options) == 0 {
		return nil
	}
	return options
}
