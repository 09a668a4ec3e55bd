package runspec

import (
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// LegacyDefaults returns the part of a task's defaults that a schedule with the options v
// inherited up to release 0.6.0. It lacks the retry policy if v sets any part of one, and
// each switch that v sets to null.
func (v OptionValues) LegacyDefaults(defaults store.Spec) store.Spec {
	legacy := RunTemplate{Spec: defaults.Copy()}
	for _, name := range retryOptions {
		if f, _ := Lookup(name); v[name] != nil && !f.Ignores(v[name]) {
			legacy.Retry = builtInDefaults.Retry
		}
	}
	for name, on := range map[string]*bool{"exclusive": &legacy.Exclusive, "strict_retry": &legacy.StrictRetry, "shared_trace": &legacy.SharedTrace} {
		if value, ok := v[name]; ok && value == nil {
			*on = false
		}
	}
	return *legacy.Spec
}

// Correct returns a copy of t with the options of declared where t still has those of
// legacy, which is declared as built with [OptionValues.LegacyDefaults]. It describes each
// change, as in "attempts: 25 -> 2".
func (t RunTemplate) Correct(legacy, declared RunTemplate) (corrected RunTemplate, changes []string) {
	reset := make(OptionValues)
	for _, f := range Fields {
		if f.equal(&t, &legacy) && !f.equal(&t, &declared) {
			reset[f.Name] = nil
			was, _ := f.render(&t)
			is, _ := f.render(&declared)
			changes = append(changes, fmt.Sprintf("%s: %v -> %v", f.Name, was, is))
		}
	}

	corrected, _, err := reset.Apply(&t, declared)
	if err != nil { // they conflict with an edit
		return t, nil
	}
	return corrected, changes
}
