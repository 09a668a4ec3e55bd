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
	setMemoryUsage := func(part float64) {
		runtime.GC()
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		debug.SetMemoryLimit(int64(float64(live[0].Value.Uint64()) / part))
	}

	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		wantAccepted := func(level string, want ...scheduler.PriorityClass) {
			t.Helper()
			h := s.Health(t.Context())
			if h.Pressure != level || level != "" && !strings.Contains(strings.Join(h.Reasons, ""), "memory usage is at") {
				t.Errorf("Pressure = %q (%q), want %q", h.Pressure, h.Reasons, level)
			}
			accepted := map[scheduler.PriorityClass]bool{}
			for _, class := range want {
				accepted[class] = true
			}
			for _, class := range []scheduler.PriorityClass{scheduler.Low, scheduler.Normal, scheduler.Critical} {
				_, err := apitest.Echo.Enqueue(t.Context(), s, "", scheduler.Priority(class))
				if err == nil && accepted[class] {
					continue
				}
				if accepted[class] {
					t.Errorf("at level %q, class %v: %v", level, class, err)
				} else if overloaded := wantOverloaded(t, "class "+class.String(), err); overloaded.Tenant != "" || overloaded.RetryAfter < 100*time.Millisecond {
					t.Errorf("got %+v, want RetryAfter and no tenant", overloaded)
				}
			}
		}

		setMemoryUsage(0.3)
		wantAccepted("", scheduler.Low, scheduler.Normal, scheduler.Critical)
		setMemoryUsage(0.77)
		wantAccepted("yellow", scheduler.Normal, scheduler.Critical)
		for range 2 { // a sole tenant never exceeds its fair share
			if _, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, 5), scheduler.In(time.Hour)); err != nil {
				t.Errorf("sole tenant: %v", err)
			}
		}

		// A tenant can exceed its share only once other tenants have pending runs.
		enqueueDelayed := func(n int, tenant string) error {
			_, err := apitest.Echo.EnqueueMany(t.Context(), s, make([]string, n), scheduler.ForTenant(tenant), scheduler.In(time.Hour))
			return err
		}
		synctest.Wait()
		s.Health(t.Context())
		for range 3 {
			if err := enqueueDelayed(10, "loud"); err != nil {
				t.Errorf("sole tenant: %v", err)
			}
		}
		for _, quiet := range []string{"a", "b"} {
			if err := enqueueDelayed(1, quiet); err != nil {
				t.Errorf("tenant %q: %v", quiet, err)
			}
		}
		s.Health(t.Context())
		if err := enqueueDelayed(1000, "loud"); err != nil {
			t.Errorf("tenant with a small backlog: %v", err)
		}
		setMemoryUsage(0.77)
		s.Health(t.Context())
		wantOverloaded(t, "tenant above twice its share", enqueueDelayed(1, "loud"))
		if err := enqueueDelayed(1, "a"); err != nil {
			t.Errorf("tenant within its share: %v", err)
		}

		setMemoryUsage(0.95)
		wantAccepted("red", scheduler.Critical)
		if lock, err := s.Lock(t.Context(), "tidy"); err != nil {
			t.Errorf("Lock under pressure: %v", err)
		} else {
			lock.Unlock()
		}

		setMemoryUsage(0.3)
		wantAccepted("red", scheduler.Critical)
		time.Sleep(6 * time.Second)
		wantAccepted("yellow", scheduler.Normal, scheduler.Critical)
		time.Sleep(6 * time.Second)
		wantAccepted("", scheduler.Low, scheduler.Normal, scheduler.Critical)
	})
	runtime.KeepAlive(ballast)
}
