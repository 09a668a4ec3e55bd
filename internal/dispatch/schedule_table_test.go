package dispatch

import (
	"math/rand/v2"
	"testing"
)

func TestScheduleTable_MatchesMapAndFreesPages(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	r, model := make(scheduleTable), make(map[uint64]int64)
	for range 50_000 {
		n := rnd.Uint64N(3 * pageSize)
		if rnd.IntN(3) == 0 {
			n += 1 << 40 // sparse numbers
		}
		if got := r.armed(n); got != model[n] {
			t.Fatalf("schedule %d: got %d, want %d", n, got, model[n])
		}
		model[n] = rnd.Int64N(3)
		r.arm(n, model[n])
	}
	for n := range model {
		r.arm(n, 0)
	}
	if len(r) != 0 {
		t.Errorf("empty table has %d pages", len(r))
	}
}
