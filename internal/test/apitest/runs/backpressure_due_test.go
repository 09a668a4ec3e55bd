package runs_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Both backlogs leave the heap 4 MB below the first threshold. Only one needs more when it is due.
func TestLongBackpressure_CountsMemoryOfRunsBeforeTheyAreDue(t *testing.T) {
	const runs = 20_000
	for _, tenants := range []int{10, runs} {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
			calls := make([]scheduler.Call, 1000)
			for first := 0; first < runs; first += len(calls) {
				for i := range calls {
					calls[i] = apitest.Echo.With("", scheduler.ForTenant(fmt.Sprint((first+i)%tenants)), scheduler.In(time.Hour))
				}
				apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), calls)))
			}
			time.Sleep(time.Minute)

			var heap runtime.MemStats
			runtime.GC()
			runtime.GC() // empties the pools
			runtime.ReadMemStats(&heap)
			before := debug.SetMemoryLimit(int64(heap.HeapAlloc+4e6) * 10 / 7)
			defer debug.SetMemoryLimit(before)

			h := s.Health(t.Context())
			_, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.Priority(scheduler.Low))
			if tenants < runs {
				apitest.NoError(t, err)
				return
			}
			wantOverloaded(t, "a tenant per run", err)
			if !strings.Contains(strings.Join(h.Reasons, ""), "if all pending runs were due") {
				t.Errorf("Reasons = %q, want the expected memory usage", h.Reasons)
			}
		})
	}
}
