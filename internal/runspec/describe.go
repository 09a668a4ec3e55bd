package runspec

import (
	"encoding/json"
	"slices"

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
		if f.equal != nil && f.equal(t, &builtInDefaults) {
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
