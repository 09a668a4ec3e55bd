package objectives_test

import (
	"context"
	"flag"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

var waitingTenants = flag.Int("waiting", 100_000, "tenants with a waiting run in BenchmarkState_LongestPause")

// BenchmarkState_LongestPause times writes during the reads that take only the state's lock. It
// reports the most CPU time that the reading thread used during one write. No hold of the lock
// was longer, but the figure also includes what the thread did without the lock.
func BenchmarkState_LongestPause(b *testing.B) {
	s, err := scheduler.New(apitest.Quiet, scheduler.WithDataDir(b.TempDir()), scheduler.WithFunc(charge, follow))
	must(b, err)
	must(b, s.Start(b.Context()))
	defer s.Shutdown(context.WithoutCancel(b.Context()))

	must(b, s.PauseQueue(b.Context(), scheduler.DefaultQueue))
	var batch []scheduler.Call
	for i := range *waitingTenants {
		batch = append(batch, charge.With(script{}, scheduler.ForTenant(strconv.Itoa(i))))
		if len(batch) == 1000 || i == *waitingTenants-1 {
			must(b, apitest.ErrOf(s.EnqueueMany(b.Context(), batch)))
			batch = nil
		}
	}

	api := console.New(s, console.Config{Authorize: func(*http.Request, console.Action, console.Target) error { return nil }})
	list := func(path string) func(*testing.B) {
		return func(b *testing.B) {
			b.Helper()
			w := httptest.NewRecorder()
			api.ServeHTTP(w, httptest.NewRequestWithContext(b.Context(), http.MethodGet, "/api/v1/"+path, http.NoBody))
			if w.Code != http.StatusOK {
				b.Fatalf("GET %s: %d %s", path, w.Code, w.Body)
			}
		}
	}
	for _, r := range []struct {
		name string
		read func(*testing.B)
	}{
		{"Stats", func(b *testing.B) { b.Helper(); must(b, apitest.ErrOf(s.Stats(b.Context()))) }},
		{"Lint", func(b *testing.B) { b.Helper(); must(b, apitest.ErrOf(s.Lint(b.Context()))) }},
		{"Tenants", list("tenants")},
		{"Queues", list("queues")},
		{"Runs", list("runs")},
		{"ExampleRun", func(b *testing.B) { // the query of an objective's search, if no run fits
			b.Helper()
			n := apitest.Root.Node(s)
			wall, elapsed := n.Replica.LeaderNow()
			for _, err := range n.Runs.List(b.Context(), &store.Query{Wall: wall, Elapsed: elapsed, Tasks: []string{charge.Name()}, States: ^store.Final}) {
				must(b, err)
			}
		}},
	} {
		b.Run(r.name, func(b *testing.B) { measureWrites(b, s, r.read) })
	}
}

func measureWrites(b *testing.B, s *scheduler.Scheduler, read func(*testing.B)) {
	b.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	clock := int32(^unix.Gettid()<<3 | 6) // this thread's, as from pthread_getcpuclockid
	used := func() time.Duration {
		var t unix.Timespec
		if err := unix.ClockGettime(clock, &t); err != nil {
			b.Error(err)
		}
		return time.Duration(t.Nano())
	}

	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	result := make(chan time.Duration, 1)
	go func() {
		var longest time.Duration
		for ctx.Err() == nil {
			before := used()
			if _, err := s.EnqueueMany(ctx, []scheduler.Call{charge.With(script{})}); err != nil && ctx.Err() == nil {
				b.Error(err)
			}
			longest = max(longest, used()-before)
		}
		result <- longest
	}()
	for b.Loop() {
		read(b)
	}
	stop()
	b.ReportMetric((<-result).Seconds()*1000, "ms-longest-write")
}

func must(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}
