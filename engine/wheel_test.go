package engine_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/engine"
)

const (
	millisecond = int64(time.Millisecond)
	second      = int64(time.Second)
	year        = 365 * 24 * 3600 * second
)

// drain pops all due timers, checks their order and returns their count.
func drain(t *testing.T, w *engine.Wheel[uint64], now int64) (n int) {
	t.Helper()
	last := int64(-1 << 63)
	for {
		_, due, ok := w.Pop(now)
		if !ok {
			return n
		}
		if due > now {
			t.Fatalf("Pop(%d) returned a timer due at %d: early", now, due)
		}
		if due < last {
			t.Fatalf("Pop returned %d after %d", due, last)
		}
		last = due
		n++
	}
}

func TestWheel_Pop(t *testing.T) {
	t.Run("many in one slot come out in order", func(t *testing.T) {
		w := engine.New[uint64](0)
		rng := rand.New(rand.NewPCG(1, 2))
		const n = 50_000
		for range n {
			w.Set(60*second+rng.Int64N(100*millisecond), 0)
		}
		if got, want := drain(t, w, 61*second), n; got != want {
			t.Errorf("returned: got %d, want %d", got, want)
		}
	})
	t.Run("a leap of fifty years passes over all levels", func(t *testing.T) {
		w := engine.New[uint64](0)
		rng := rand.New(rand.NewPCG(1, 2))
		const n = 10_000
		for i := range uint(n) {
			w.Set(rng.Int64N(100*year)>>(i%40), 0)
		}
		got := drain(t, w, 50*year)
		got += drain(t, w, 100*year)
		if want := n; got != want {
			t.Errorf("returned: got %d, want %d", got, want)
		}
	})
	t.Run("one at a time as the clock advances", func(t *testing.T) {
		w := engine.New[uint64](0)
		rng := rand.New(rand.NewPCG(1, 2))
		const n = 20_000
		for range n {
			w.Set(rng.Int64N(100*second), 0)
		}
		got, last := 0, int64(-1)
		for now := int64(0); w.Len() > 0; now += 4 * millisecond {
			_, due, ok := w.Pop(now)
			if !ok {
				continue
			}
			if due < last || due > now {
				t.Fatalf("Pop(%d): got a timer due at %d after one due at %d", now, due, last)
			}
			last = due
			got++
		}
		if want := n; got != want {
			t.Errorf("returned: got %d, want %d", got, want)
		}
	})
}

func TestWheel_Cancel(t *testing.T) {
	t.Run("preserves the order of the front heap", func(t *testing.T) {
		w := engine.New[uint64](0)
		rng := rand.New(rand.NewPCG(1, 2))
		var handles []engine.Handle
		const n = 3000
		for i := range n {
			handles = append(handles, w.Set(rng.Int64N(100*millisecond), uint64(i)))
		}
		for i, h := range handles {
			if i%10 != 0 && !w.Cancel(h) {
				t.Fatalf("Cancel of timer %d: got false", i)
			}
		}
		if got, want := drain(t, w, second), n/10; got != want {
			t.Errorf("returned: got %d, want %d", got, want)
		}
		for i, h := range handles {
			if w.Cancel(h) {
				t.Fatalf("Cancel of timer %d after all are gone: got true", i)
			}
		}
	})
	t.Run("skips the emptied slot", func(t *testing.T) {
		w := engine.New[uint64](0)
		a, b := w.Set(10*second, 0), w.Set(10*second, 0)
		w.Cancel(a)
		if at, ok := w.Next(); !ok || at > 10*second {
			t.Errorf("Next with one left: got %d, %v; want a time up to %d", at, ok, 10*second)
		}
		w.Cancel(b)
		if at, ok := w.Next(); ok {
			t.Errorf("Next with none left: got %d, true; want false", at)
		}
	})
	t.Run("while its slot is being emptied", func(t *testing.T) {
		w := engine.New[uint64](0)
		var handles []engine.Handle
		const n = 3000
		for range n {
			handles = append(handles, w.Set(30*second, 0))
		}
		w.Pop(20 * second) // empties a part of the slot
		for i, h := range handles {
			if i%3 == 0 {
				w.Cancel(h)
			} else if i%3 == 1 { // armed for another time
				w.Cancel(h)
				w.Set(31*second, 0)
			}
		}
		if got, want := drain(t, w, 30*second), n/3; got != want {
			t.Errorf("returned at 30 s: got %d, want %d", got, want)
		}
		if got, want := drain(t, w, 31*second), n/3; got != want {
			t.Errorf("returned at 31 s: got %d, want %d", got, want)
		}
	})
}

// TestWheel_SteadyStateDoesNotAllocate measures a wheel that has reached its peak size.
func TestWheel_SteadyStateDoesNotAllocate(t *testing.T) {
	for _, far := range []int64{millisecond, second, 3600 * second} {
		w := engine.New[uint64](0)
		now := int64(0)
		turn := func() {
			var handles [100]engine.Handle
			for i := range handles {
				handles[i] = w.Set(now+far, 0)
			}
			for i, h := range handles {
				w.Cancel(h)
				if i%2 == 0 {
					w.Set(now+far/2, 0)
				}
			}
			now += far
			drain(t, w, now)
		}
		if got := testing.AllocsPerRun(100, turn); got != 0 {
			t.Errorf("allocations a turn with timers %v away: got %v, want 0", time.Duration(far), got)
		}
	}
}

// Distant timers cause no wake-ups.
func TestWheel_Idle(t *testing.T) {
	w := engine.New[uint64](0)
	for i := range int64(10_000) {
		w.Set(year+i*second, 0)
	}
	if at, ok := w.Next(); !ok || at < year/2 || at > year {
		t.Errorf("Next: got %v, %v; want between half a year and a year", time.Duration(at), ok)
	}
}
