package attention_test

import (
	"cmp"
	"maps"
	"math"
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
				Custom: random.IntN(80) == 0, Done: random.Int64N(100), Created: random.Int64N(100),
				Skips: random.Uint32N(1000), Failing: random.Uint32N(40) / 39 * random.Uint32N(100),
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
			if !s.Paused && (s.Live || s.Failing > 0) {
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
		checkDueBefore(t, x, model, random.Int64N(10), shift)
		checkWorstHealth(t, x, model, shift)
	}
}

func checkDueBefore(t *testing.T, x *attention.Index, model map[uint64]attention.Summary, before, shift int64) {
	t.Helper()
	got, want := make(map[string]bool), make(map[string]bool)
	for _, s := range model {
		if !s.Paused && (s.Custom || s.Next != 0 && s.WallTime(s.Next, shift) < before) {
			want[s.ID] = true
		}
	}
	for s := range attention.DueBefore(x, before, shift) {
		got[s.ID] = true
	}
	if !maps.Equal(got, want) {
		t.Fatalf("DueBefore = %v, want %v", got, want)
	}
}

func checkWorstHealth(t *testing.T, x *attention.Index, model map[uint64]attention.Summary, shift int64) {
	t.Helper()
	want := attention.Health{LastSuccess: math.MaxInt64}
	for _, s := range model {
		if !s.Paused {
			want = worse(want, attention.HealthOf(&s, shift))
		}
	}
	if got, _ := worstHealth(x, shift); got != want {
		t.Fatalf("worst health = %+v, want %+v", got, want)
	}
}

func TestUnpaused_SkipsPagesThatAreNoWorse(t *testing.T) {
	table := schedtable.New()
	x := attention.New(table)
	for number := range uint64(20 * schedtable.PageSize) {
		put(table, x, number, attention.Summary{ID: strconv.FormatUint(number, 10), Created: 1 + int64(number)})
	}
	put(table, x, 700, attention.Summary{ID: "700", Created: 701, Failing: 2})
	remove(table, x, 900) // its tombstone has no times

	got, read := worstHealth(x, 0)
	if want := (attention.Health{LastSuccess: 1, Failing: 2}); got != want || read != 2*schedtable.PageSize {
		t.Errorf("got %+v from %d schedules, want %+v from two pages", got, read, want)
	}
}

func worstHealth(x *attention.Index, shift int64) (worst attention.Health, read int) {
	worst.LastSuccess = math.MaxInt64
	for s := range attention.Unpaused(x, shift, func(h attention.Health) bool { return worse(worst, h) != worst }) {
		worst = worse(worst, attention.HealthOf(s, shift))
		read++
	}
	return worst, read
}

func worse(a, b attention.Health) attention.Health {
	return attention.Health{LastSuccess: min(a.LastSuccess, b.LastSuccess), Failing: max(a.Failing, b.Failing), Skips: max(a.Skips, b.Skips)}
}

func put(table *schedtable.Table, x *attention.Index, number uint64, s attention.Summary) {
	r := table.At(number)
	if r == 0 {
		r, _ = table.Add(number, s.ID)
	}
	var flags schedtable.Flags
	for flag, set := range map[schedtable.Flags]bool{schedtable.Elapsed: s.Elapsed, schedtable.Paused: s.Paused, schedtable.Live: s.Live, schedtable.Custom: s.Custom} {
		if set {
			flags |= flag
		}
	}
	table.Update(r, s.Created, &schedtable.Slot{Next: s.Next, Done: s.Done, Failing: s.Failing, Skips: s.Skips}, flags)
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
