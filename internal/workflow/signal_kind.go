package workflow

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/store"
)

// SignalKindOf classifies the type of a signal. An approval is a struct with a boolean that
// JSON calls "approved". Any other struct would accept {"approved": false} and ignore it.
func SignalKindOf(t reflect.Type) store.SignalKind {
	if hasApprovedField(t) {
		return store.SignalApproval
	}
	return store.SignalData
}

// hasApprovedField follows encoding/json: of the fields with that name, the one that is
// embedded least deeply counts, and only if it is the only one at its depth.
func hasApprovedField(t reflect.Type) bool {
	seen := make(map[reflect.Type]bool)
	for level := []reflect.Type{t}; len(level) > 0; {
		var embedded []reflect.Type
		var matches []bool // whether each is a plain boolean
		for _, t := range level {
			if t = withoutPointer(t); t.Kind() != reflect.Struct || seen[t] {
				continue
			}
			for field := range t.Fields() {
				name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
				switch kind := withoutPointer(field.Type).Kind(); {
				case field.Anonymous && name == "" && kind == reflect.Struct:
					embedded = append(embedded, field.Type)
				case field.IsExported() && strings.EqualFold(cmp.Or(name, field.Name), "approved"):
					matches = append(matches, kind == reflect.Bool && !slices.Contains(strings.Split(options, ","), "string"))
				}
			}
		}
		if len(matches) > 0 {
			return len(matches) == 1 && matches[0]
		}
		for _, t := range level {
			seen[withoutPointer(t)] = true
		}
		level = embedded
	}
	return false
}

func withoutPointer(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}
