package threshold_test

import (
	"math/rand/v2"
	"testing"

	"github.com/escapement-go/scheduler/internal/threshold"
)

var limit = threshold.New(1000, 2)

func TestShrink_LowersWithinBoundsAndRestores(t *testing.T) {
	seen := make(map[int]bool)
	for seed := range uint64(200) {
		restore := threshold.Shrink(rand.New(rand.NewPCG(seed, 0)).IntN)
		got := limit.Get()
		seen[got] = true
		if got != 1000 && (got < 2 || got > 8) {
			t.Errorf("seed %d: got %d, want 2 to 8, or 1000", seed, got)
		}
		restore()
		if got := limit.Get(); got != 1000 {
			t.Fatalf("after restore: got %d, want 1000", got)
		}
	}
	if !seen[2] || !seen[1000] {
		t.Errorf("got values %v, want both the least and the usual one", seen)
	}
}
