package engine_test

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler/engine"
)

func TestLongWheel_DeprecatedMethodsMatchModel(t *testing.T) {
	type pendingTimer struct {
		handle  engine.Handle
		payload int
		due     int64
	}
	rng := rand.New(rand.NewPCG(1, 2))
	randomTime := func() int64 { return 1 << rng.IntN(50) } // covers the levels, with many ties

	w := engine.New[int](0)
	var pending []pendingTimer // in firing order
	for step := range 2000 {
		switch op := rng.IntN(5); {
		case op < 2 || len(pending) == 0:
			due := randomTime()
			pending = append(pending, pendingTimer{w.Set(due, step), step, due})
		case op == 2:
			i := rng.IntN(len(pending))
			moved := pending[i]
			moved.due = randomTime()
			if !w.Move(moved.handle, moved.due) {
				t.Fatalf("step %d: Move rejected a pending timer", step)
			}
			pending = append(slices.Delete(pending, i, i+1), moved)
		case op == 3:
			w.Rebase(randomTime())
		default:
			first := pending[0]
			pending = pending[1:]
			if got, _, ok := w.Pop(first.due); !ok || got != first.payload {
				t.Fatalf("step %d: Pop = %d, %v; want %d", step, got, ok, first.payload)
			}
			if _, _, ok := w.Lookup(first.handle); ok || w.Move(first.handle, 0) {
				t.Fatalf("step %d: a stale handle was accepted", step)
			}
		}
		slices.SortStableFunc(pending, func(a, b pendingTimer) int { return cmp.Compare(a.due, b.due) })

		want := make(map[engine.Handle]int)
		for _, p := range pending {
			want[p.handle] = p.payload
			if got, due, ok := w.Lookup(p.handle); !ok || got != p.payload || due != p.due {
				t.Fatalf("step %d: Lookup = %d, %d, %v; want %+v", step, got, due, ok, p)
			}
		}
		if got := maps.Collect(w.All()); !maps.Equal(got, want) {
			t.Fatalf("step %d: All = %v, want %v", step, got, want)
		}
	}
}
