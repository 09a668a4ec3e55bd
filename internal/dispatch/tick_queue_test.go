package dispatch

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestTickQueue_MatchesSortedList(t *testing.T) {
	byTime := func(a, b tickTimer) int { return cmp.Or(cmp.Compare(a.due, b.due), cmp.Compare(a.number, b.number)) }
	for _, unit := range []time.Duration{time.Nanosecond, time.Second, time.Minute} {
		random := rand.New(rand.NewPCG(1, uint64(unit)))
		someTime := func() int64 { return (random.Int64N(int64(10*time.Minute/unit)) - 2) * int64(unit) }

		var q tickQueue
		var want []tickTimer
		for step := 0; step < 6000 || len(want) > 0; step++ {
			if step < 6000 && random.IntN(4) > 0 {
				timer := tickTimer{someTime(), random.Uint64() >> random.IntN(64)}
				q.set(timer.due, timer.number)
				i, _ := slices.BinarySearchFunc(want, timer, byTime)
				want = slices.Insert(want, i, timer)
			} else if len(want) > 0 {
				if got := q.pop(); got != want[0] {
					t.Fatalf("unit %v, step %d: pop = %v, want %v", unit, step, got, want[0])
				}
				want = want[1:]
			}

			if due, ok := q.next(); q.n != len(want) || ok != (len(want) > 0) || ok && due != want[0].due {
				t.Fatalf("unit %v, step %d: next = %d, %t with %d timers, want the first of %d", unit, step, due, ok, q.n, len(want))
			}
			if step%500 == 0 {
				until := someTime()
				due := slices.DeleteFunc(slices.Clone(want), func(timer tickTimer) bool { return timer.due > until })
				if got := slices.SortedFunc(q.dueBy(until), byTime); !slices.Equal(got, due) {
					t.Fatalf("unit %v, step %d: dueBy yields %d timers, want %d", unit, step, len(got), len(due))
				}
			}
		}
		if len(q.minutes) > 0 || cap(q.opened) > 1024 {
			t.Errorf("unit %v: an empty queue keeps %d minutes and room for %d timers", unit, len(q.minutes), cap(q.opened))
		}
	}
}

// BenchmarkTickQueue sets and pops a million timers, spread over a day.
func BenchmarkTickQueue(b *testing.B) {
	for name, unit := range map[string]time.Duration{"one time": 24 * time.Hour, "minutes": time.Minute, "all differ": 1} {
		b.Run(name, func(b *testing.B) {
			const n = 1_000_000
			for b.Loop() {
				var q tickQueue
				for number := range uint64(n) {
					q.set(rand.Int64N(int64(24*time.Hour/unit))*int64(unit), number)
				}
				bytes := 0
				for _, m := range q.minutes {
					bytes += cap(m.list)
				}
				b.ReportMetric(float64(bytes)/n, "B/timer")
				for q.n > 0 {
					q.pop()
				}
			}
		})
	}
}
