package attention_test

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/escapement-go/scheduler/internal/attention"
	"github.com/escapement-go/scheduler/internal/schedtable"
)

func TestIndex_SkippingPagesMatchesFullScan(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	table := schedtable.New()
	x, model := attention.New(table), make(map[uint64]attention.Summary)
	for step := range 1500 {
		number := random.Uint64N(400)
		if random.IntN(2) == 0 {
			remove(table, x, number)
			delete(model, number)
		} else {
			model[number] = attention.Summary{
				ID: strconv.FormatUint(number, 10), Next: random.Int64N(100),
				Elapsed: random.IntN(2) == 0, Paused: random.IntN(4) == 0, Live: random.IntN(40) == 0,
			}
			put(table, x, number, model[number])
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

func put(table *schedtable.Table, x *attention.Index, number uint64, s attention.Summary) {
	r := table.At(number)
	if r == 0 {
		r, _ = table.Add(number, s.ID)
	}
	var flags schedtable.Flags
	for flag, set := range map[schedtable.Flags]bool{schedtable.Elapsed: s.Elapsed, schedtable.Paused: s.Paused, schedtable.Live: s.Live} {
		if set {
			flags |= flag
		}
	}
	table.Update(r, s.Created, &schedtable.Slot{Next: s.Next}, flags)
	x.Changed(r, "task", "task")
}

// remove leaves a tombstone for some numbers.
func remove(table *schedtable.Table, x *attention.Index, number uint64) {
	r := table.At(number)
	if r == 0 {
		return
	}
	table.Update(r, 0, new(schedtable.Slot), schedtable.Deleted)
	x.Deleted(r, "task")
	if number%3 != 0 {
		table.Remove(r)
	}
}
