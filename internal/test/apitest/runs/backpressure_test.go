package runs_test

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// Under memory pressure a node rejects new runs, lowest priority first, until it recovers.
func TestBackpressure(t *testing.T) {
	limit := debug.SetMemoryLimit(-1)
	defer debug.SetMemoryLimit(limit)
	ballast := make([]byte, 64<<20) // dominates the live heap
	use := func(part float64) {
		runtime.GC()
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		debug.SetMemoryLimit(int64(float64(live[0].Value.Uint64()) / part))
	}

	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		takes := func(level string, want ...scheduler.PriorityClass) {
			t.Helper()
			h := s.Health(t.Context())
			if h.Pressure != level || level != "" && !strings.Contains(strings.Join(h.Reasons, ""), "memory usage is at") {
				t.Errorf("Pressure = %q (%q), want %q", h.Pressure, h.Reasons, level)
			}
			taken := map[scheduler.PriorityClass]bool{}
			for _, class := range want {
				taken[class] = true
			}
			for _, class := range []scheduler.PriorityClass{scheduler.Low, scheduler.Normal, scheduler.Critical} {
				_, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.Priority(class))
				if err == nil && taken[class] {
					continue
				}
				if taken[class] {
					t.Errorf("at level %q, class %v: %v", level, class, err)
				} else if busy := wantOverloaded(t, "class "+class.String(), err); busy.Tenant != "" || busy.RetryAfter < 100*time.Millisecond {
					t.Errorf("got %+v, want RetryAfter and no tenant", busy)
				}
			}
		}

		use(0.3)
		takes("", scheduler.Low, scheduler.Normal, scheduler.Critical)
		use(0.77)
		takes("yellow", scheduler.Normal, scheduler.Critical)
		for range 2 { // a sole tenant never exceeds its fair share
			if _, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 5), scheduler.In(time.Hour)); err != nil {
				t.Errorf("sole tenant: %v", err)
			}
		}

		// A tenant can exceed its share only once other tenants have pending runs.
		later := func(n int, tenant string) error {
			_, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, n), scheduler.ForTenant(tenant), scheduler.In(time.Hour))
			return err
		}
		synctest.Wait()
		s.Health(t.Context())
		for range 3 {
			if err := later(10, "loud"); err != nil {
				t.Errorf("sole tenant: %v", err)
			}
		}
		for _, quiet := range []string{"a", "b"} {
			if err := later(1, quiet); err != nil {
				t.Errorf("tenant %q: %v", quiet, err)
			}
		}
		s.Health(t.Context())
		wantOverloaded(t, "tenant above twice its share", later(1, "loud"))
		if err := later(1, "a"); err != nil {
			t.Errorf("tenant within its share: %v", err)
		}

		use(0.95)
		takes("red", scheduler.Critical)
		if lock, err := s.Lock(t.Context(), "tidy"); err != nil {
			t.Errorf("Lock under pressure: %v", err)
		} else {
			lock.Unlock()
		}

		use(0.3)
		takes("red", scheduler.Critical)
		time.Sleep(6 * time.Second)
		takes("yellow", scheduler.Normal, scheduler.Critical)
		time.Sleep(6 * time.Second)
		takes("", scheduler.Low, scheduler.Normal, scheduler.Critical)
	})
	runtime.KeepAlive(ballast)
}
