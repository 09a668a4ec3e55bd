// Package quota encodes limits on named resources as strings, which keeps the structs
// that hold them comparable.
//
// Each limit is a line such as "gpu=2\n", and lines are sorted by resource. The encoding
// is stored, so it must not change. Resource names contain no control characters.
package quota

import (
	"iter"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
)

// unlimited is the amount that only overrides an inherited limit.
const unlimited = math.MaxInt32

// Encode returns the encoding of limits, which is empty for no limits.
func Encode(limits map[string]int) string {
	var text strings.Builder
	for _, resource := range slices.Sorted(maps.Keys(limits)) {
		text.WriteString(resource + "=" + strconv.Itoa(limits[resource]) + "\n")
	}
	return text.String()
}

// All yields each resource with its limit. It skips malformed lines.
func All(limits string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for line := range strings.Lines(limits) {
			at := strings.LastIndexByte(line, '=')
			n, err := strconv.ParseInt(strings.TrimSuffix(line[at+1:], "\n"), 10, 32)
			if at > 0 && err == nil && !yield(line[:at], int(n)) {
				return
			}
		}
	}
}

// Limit returns the limit on a resource, or [math.MaxInt] if it is unlimited.
func Limit(limits, resource string) int {
	for name, n := range All(limits) {
		if name == resource && n != unlimited {
			return n
		}
	}
	return math.MaxInt
}

// Inherit adds the limits of parent on the resources that own does not list.
func Inherit(own, parent string) string {
	if own == "" || parent == "" {
		return own + parent
	}
	merged := maps.Collect(All(parent))
	maps.Insert(merged, All(own))
	return Encode(merged)
}

// Effective returns the limits by resource, without those that are unlimited.
func Effective(limits string) map[string]int {
	all := maps.Collect(All(limits))
	maps.DeleteFunc(all, func(_ string, n int) bool { return n == unlimited })
	return all
}
