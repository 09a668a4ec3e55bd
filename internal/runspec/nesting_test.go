package runspec_test

import (
	"testing"

	"github.com/escapement-go/scheduler/internal/runspec"
)

func TestNestedDeeper_CountsOnlyStructure(t *testing.T) {
	for text, depth := range map[string]int{
		`[]`:                         1,
		`[[],[],[],{}]`:              2,
		`{"a":[{"b":1}]}`:            3,
		`["[[[{{{"]`:                 1,
		`["]]]",[[1]]]`:              3,
		`["\"[[[", "\\", [1], "[["]`: 2,
	} {
		if runspec.NestedDeeper([]byte(text), depth) || !runspec.NestedDeeper([]byte(text), depth-1) {
			t.Errorf("%s: the depth is not %d", text, depth)
		}
	}
}
