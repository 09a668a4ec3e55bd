package taskinfo

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/escapement-go/scheduler/store"
)

// Patterns returns the pattern of each of c's parameters, by name.
func Patterns(c *store.CommandInfo) map[string]string {
	patterns := make(map[string]string, len(c.Params))
	for _, p := range c.Params {
		patterns[p.Key] = p.Value
	}
	return patterns
}

// CheckParams validates a caller's values against the patterns of a command's parameters.
// Errors give the valid choices, and never the values.
func CheckParams(patterns, values map[string]string) error {
	names := slices.Sorted(maps.Keys(patterns))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if !slices.Contains(names, name) {
			return fmt.Errorf("unknown parameter %q, expected %q", name, names)
		}
	}
	for _, name := range names {
		value, ok := values[name]
		switch {
		case !ok:
			return fmt.Errorf("parameter %q is missing: set params.%s to match %s", name, name, patterns[name])
		case strings.ContainsRune(value, 0):
			return fmt.Errorf("parameter %q contains a NUL byte", name)
		case !matchesWhole(patterns[name], value):
			return fmt.Errorf("parameter %q does not match %s", name, patterns[name])
		}
	}
	return nil
}

// compiled caches a *regexp.Regexp by pattern. Only handlers declare patterns, so it stays small.
var compiled sync.Map

func matchesWhole(pattern, value string) bool {
	if re, ok := compiled.Load(pattern); ok {
		return re.(*regexp.Regexp).MatchString(value)
	}
	re, err := regexp.Compile(`\A(?:` + pattern + `)\z`)
	if err != nil {
		return false
	}
	compiled.Store(pattern, re)
	return re.MatchString(value)
}
