package sortedset

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSet_MatchesMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var set Set
	want := make(map[string]bool)

	// Ascending members take a path of their own, so mix them with random changes.
	for highest := 1; highest < 5000; {
		v := fmt.Sprintf("%04d", random.IntN(highest))
		switch random.IntN(4) {
		case 0:
			set.Remove(v)
			delete(want, v)
		case 1:
			set.Add(v)
			want[v] = true
		default:
			for range random.IntN(20) {
				v = fmt.Sprintf("%04d", highest)
				set.Add(v)
				want[v] = true
				highest++
			}
		}
		if set.Has(v) != want[v] || set.Len() != len(want) {
			t.Fatalf("Has(%q) = %v with %d members, want %v with %d", v, set.Has(v), set.Len(), want[v], len(want))
		}
	}

	sorted := slices.Sorted(maps.Keys(want))
	for _, from := range []int{0, len(sorted) / 2, len(sorted) - 1} {
		if got := slices.Collect(Union([]*Set{&set, nil, &set}, sorted[from])); !slices.Equal(got, sorted[from:]) {
			t.Errorf("from %q: got %d members, want the last %d in order", sorted[from], len(got), len(sorted)-from)
		}
	}
}
