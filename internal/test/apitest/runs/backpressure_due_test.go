package runs_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// withDelayedRuns enqueues 20,000 runs, and then leaves the heap 2 MB below the first threshold.
func withDelayedRuns(t *testing.T, options func(i int) []scheduler.RunOption, f func(*testing.T, *scheduler.Scheduler)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes), scheduler.WithQueue("keyed", scheduler.Queue{KeyLimit: 1}))
		calls := make([]scheduler.Call, 1000)
		for first := 0; first < 20_000; first += len(calls) {
			for i := range calls {
				calls[i] = apitest.Echo.With("", options(first+i)...)
			}
			apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), calls)))
		}
		time.Sleep(time.Minute)

		var heap runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&heap)
		defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(heap.HeapAlloc+2e6) * 10 / 7))
		f(t, s)
	})
}

// wantMemoryProblems also makes the node measure its memory.
func wantMemoryProblems(t *testing.T, s *scheduler.Scheduler, pressured bool, want ...string) {
	t.Helper()
	h := s.Health(t.Context())
	var got []string
	for _, p := range h.Problems {
		got = append(got, p.Severity+" "+p.Kind)
	}
	apitest.WantLines(t, "problems", got, want...)
	apitest.WantEqual(t, "has pressure", h.Pressure != "", pressured)
}

func enqueueLow(t *testing.T, s *scheduler.Scheduler, opts ...scheduler.RunOption) error {
	t.Helper()
	return apitest.ErrOf(apitest.Echo.Enqueue(t.Context(), s, "", append(opts, scheduler.Priority(scheduler.Low))...))
}

func TestLongBackpressure_RejectsOnlyRunsOfAFullHour(t *testing.T) {
	const delay = 5*time.Hour + 30*time.Minute
	for name, due := range map[string]scheduler.RunOption{"delay": scheduler.In(delay), "time": scheduler.At(apitest.Epoch.Add(delay))} {
		t.Run(name, func(t *testing.T) {
			withDelayedRuns(t, func(i int) []scheduler.RunOption {
				return []scheduler.RunOption{scheduler.ForTenant(fmt.Sprint(i)), due}
			}, func(t *testing.T, s *scheduler.Scheduler) {
				wantMemoryProblems(t, s, false, "warning overloaded")
				wantOverloaded(t, "by delay", enqueueLow(t, s, scheduler.In(delay)))
				wantOverloaded(t, "by time", enqueueLow(t, s, scheduler.At(apitest.Epoch.Add(delay))))
				wantOverloaded(t, "debounced", enqueueLow(t, s, scheduler.Debounce("key", delay)))
				for _, other := range []time.Duration{0, delay - time.Hour, delay + time.Hour} {
					apitest.NoError(t, enqueueLow(t, s, scheduler.In(other)))
				}
				apitest.NoError(t, apitest.ErrOf(apitest.Echo.Enqueue(t.Context(), s, "", due, scheduler.Priority(scheduler.Critical))))
			})
		})
	}
}

func TestLongBackpressure_FullCurrentHourSparesLaterRuns(t *testing.T) {
	withDelayedRuns(t, func(i int) []scheduler.RunOption {
		return []scheduler.RunOption{scheduler.ForTenant(fmt.Sprint(i)), scheduler.At(apitest.Epoch.Add(30 * time.Minute))}
	}, func(t *testing.T, s *scheduler.Scheduler) {
		wantMemoryProblems(t, s, true, "warning overloaded")
		wantOverloaded(t, "due now", enqueueLow(t, s))
		apitest.NoError(t, enqueueLow(t, s, scheduler.In(time.Hour)))
	})
}

func TestLongBackpressure_AcceptsRunsThatFitWhenDue(t *testing.T) {
	for name, c := range map[string]struct {
		options func(i int) []scheduler.RunOption
		want    []string
	}{
		"few tenants": {func(i int) []scheduler.RunOption {
			return []scheduler.RunOption{scheduler.ForTenant(fmt.Sprint(i % 10)), scheduler.In(time.Hour)}
		}, nil},
		"keys over a year": {func(i int) []scheduler.RunOption {
			return []scheduler.RunOption{scheduler.InQueue("keyed"), scheduler.Key(fmt.Sprint(i)), scheduler.In(time.Duration(1+i%8000) * time.Hour)}
		}, []string{"info memory_forecast"}},
	} {
		t.Run(name, func(t *testing.T) {
			withDelayedRuns(t, c.options, func(t *testing.T, s *scheduler.Scheduler) {
				wantMemoryProblems(t, s, false, c.want...)
				apitest.NoError(t, enqueueLow(t, s))
				apitest.NoError(t, enqueueLow(t, s, scheduler.In(time.Hour)))
			})
		})
	}
}
