package engine

import (
	"maps"
	"math"
	"math/rand/v2"
	"testing"
	"time"
)

func TestDueBy_MatchesPendingTimers(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	span := func(bits int) int64 { return rng.Int64N(1 << (20 + rng.IntN(bits))) }
	w, now, pending := New[int](0), int64(0), make(map[int]int64)
	w.stepsBusy, w.stepsIdle = 1, 1 // slots stay partly drained
	for i := range 1500 {
		pending[i] = now + span(42)
		h := w.Set(pending[i], i)
		if i%7 == 0 {
			w.Cancel(h)
			delete(pending, i)
		}
		now += span(18)
		if id, _, ok := w.Pop(now); ok {
			delete(pending, id)
		}

		until := now + span(30)
		if i%100 == 0 {
			until = math.MaxInt64
		}
		want := maps.Clone(pending)
		maps.DeleteFunc(want, func(_ int, due int64) bool { return due > until })
		if got := maps.Collect(w.DueBy(until)); !maps.Equal(got, want) {
			t.Fatalf("step %d: got %d timers, want %d", i, len(got), len(want))
		}
	}
}

func TestDueBy_SkipsLaterTimers(t *testing.T) {
	w := New[int](0)
	for i := range 10_000 {
		w.Set(int64(6*time.Minute)+int64(i)*int64(time.Minute), i)
	}
	for head := range w.slotsThrough(tickOf(int64(5 * time.Minute))) {
		if w.link(head).next != head {
			t.Fatalf("visited slot %d, which has only later timers", head)
		}
	}
}
