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

// DescribeDefaults returns the options in d that differ from [Default], in the JSON
// form in which workers register them, or nil if there are none.
func DescribeDefaults(d *store.TaskDefaults) map[string]any {
	if d.Empty() {
		return nil
	}
	t, options := TemplateOf(d), make(map[string]any)
	for _, f := range AllFields {
		builtIn, _ := f.render(&builtInDefaults)
		if value, ok := f.render(&t); ok && (f.Name == "meta" || value != builtIn) {
			options[f.Name] = asDecodedJSON(value)
		}
	}

	requires, uses := make(map[string][]string), make(map[string]uint32)
	for _, l := range t.Labels {
		if requires[l.Key] = append(requires[l.Key], l.Value); l.Value == "" {
			requires[l.Key] = []string{}
		}
	}
	for _, u := range t.Uses {
		uses[u.Name] = u.N
	}
	add := func(isSet bool, name string, value any) {
		if isSet {
			options[name] = asDecodedJSON(value)
		}
	}
	add(len(requires) > 0, "requires", requires)
	add(len(uses) > 0, "uses", uses)
	add(t.Preemptible, "preemptible", true)
	add(t.Within > 0, "start_within", time.Duration(t.Within).String())

	// Only Go tasks have these defaults. They are named as in an HTTP enqueue request.
	add(d.Unique != "", "unique", d.Unique)
	add(d.Due != 0 && d.Clock == store.Elapsed, "in", time.Duration(d.Due).String())
	add(d.Due != 0 && d.Clock == store.Wall, "at", time.Unix(0, d.Due).UTC())
	if b := d.Debounce; b != nil {
		add(b.Key != "", "debounce", b.Key)
		add(b.Delay > 0, "debounce_delay", time.Duration(b.Delay).String())
		add(b.MaxDelay > 0, "debounce_max_delay", time.Duration(b.MaxDelay).String())
	}
	return options
}
