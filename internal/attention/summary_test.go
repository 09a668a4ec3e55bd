package attention_test

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/escapement-go/scheduler/internal/attention"
)

func TestIndex_SkippingPagesMatchesFullScan(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	x, model := attention.New(), make(map[uint64]attention.Summary)
	for step := range 1500 {
		number := random.Uint64N(400)
		if random.IntN(2) == 0 {
			x.Remove(number, "task")
			delete(model, number)
		} else {
			model[number] = attention.Summary{
				ID: strconv.FormatUint(number, 10), Next: random.Int64N(100),
				Elapsed: random.IntN(2) == 0, Paused: random.IntN(4) == 0, Live: random.IntN(40) == 0,
			}
			x.Put(number, model[number], "task", "task")
		}

		shift := random.Int64N(20) - 10
		byTick := func(a, b attention.Summary) int {
			return cmp.Or(cmp.Compare(a.WallTime(a.Next, shift), b.WallTime(b.Next, shift)), cmp.Compare(a.ID, b.ID))
		}
		var soonest []string
		active := make(map[string]bool)
		for _, s := range slices.SortedFunc(maps.Values(model), byTick) {
			if !s.Paused && s.Next != 0 && len(soonest) < 3 {
				soonest = append(soonest, s.ID)
			}
			if !s.Paused && s.Live {
				active[s.ID] = true
			}
		}

		if got := x.Soonest(3, shift); !slices.Equal(got, soonest) {
			t.Fatalf("step %d: Soonest = %v, want %v", step, got, soonest)
		}
		got := make(map[string]bool)
		for s := range x.With(attention.Active) {
			got[s.ID] = true
		}
		if !maps.Equal(got, active) {
			t.Fatalf("step %d: active = %v, want %v", step, got, active)
		}
	}
}
