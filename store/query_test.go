package store_test

import (
	"math"
	"testing"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/storetest"
)

func TestBrief_AgreesWithRun(t *testing.T) {
	seen := make(map[store.RunState]int)
	for seed := range uint64(4) {
		g, state := storetest.NewGenerator(seed), store.NewState()
		for index := uint64(1); index <= 400; index++ {
			_, events := state.Apply(index, 1, g.Next(state))
			g.Observe(index, events)
			for _, e := range events {
				if e.Run == nil {
					continue
				}
				b := e.Run.Brief()
				if b.Failed != (e.Run.Cause() != 0) {
					t.Fatalf("run %+v: Failed = %v, its cause is %q", e.Run, b.Failed, e.Run.Cause())
				}
				m := state.Meta()
				for _, at := range []int64{math.MinInt64, m.Elapsed - 1e9, m.Elapsed, m.Wall, m.Wall + 1e12, math.MaxInt64 - 1} {
					phase := e.Run.Phase(at, at)
					if got := b.Phase(at, at); got != phase {
						t.Fatalf("run %+v at %d: %v, want %v", e.Run, at, got, phase)
					}
					if b.Phases()&store.StatesOf(phase) == 0 {
						t.Fatalf("run %+v: Phases lacks %v", e.Run, phase)
					}
					seen[phase]++
				}
			}
		}
	}
	if len(seen) < 8 {
		t.Errorf("states seen: %v, want more", seen)
	}
}
