// Command waiting measures the console's reads while many runs lack a worker, each with
// its own tenant, queue or label value.
//
//	go run ./waiting [-n runs] [-each tenant|queue|label] [-passes n] [-headroom MB] [-profile file]
package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
	"github.com/escapement-go/scheduler/bench/internal/spread"
	"github.com/escapement-go/scheduler/console"
)

var (
	number   = flag.Int("n", 0, "waiting runs (default 100,000)")
	each     = flag.String("each", "tenant", "what each run has of its own: tenant, queue or label")
	passes   = flag.Int("passes", 3, "reads of each path")
	headroom = flag.Int64("headroom", 0, "set the runtime's memory limit this many MB above its use before each read (default no limit)")
	profile  = flag.String("profile", "", "file for a CPU profile of the reads")
)

var job = scheduler.NewJob[int]("job", scheduler.Requires("host", "absent"))

var variants = map[string]struct {
	option func(name string) scheduler.RunOption
	scope  console.Scope
}{
	"tenant": {scheduler.ForTenant, console.Scope{Tenants: []string{"c7"}}},
	"queue":  {scheduler.InQueue, console.Scope{Queues: []string{"c7"}}},
	"label":  {func(name string) scheduler.RunOption { return scheduler.Requires("host", name) }, console.Scope{Queues: []string{scheduler.DefaultQueue}}},
}

func main() { program.Main(run) }

func run(ctx context.Context, p *program.BenchmarkConfig) error {
	n := cmp.Or(*number, program.Pick(p, 100_000, 100))
	variant, known := variants[*each]
	if !known || n < 1 || *passes < 1 {
		return errors.New("-each must be tenant, queue or label, and -n and -passes must be positive")
	}

	return p.Node(ctx, func(s *scheduler.Scheduler) error {
		overdue := scheduler.At(time.Now().Add(-time.Hour)) // so that the queues raise alerts
		err := program.EnqueueN(ctx, s, n, func(i int) scheduler.Call { return job.With(i, overdue, variant.option("c"+strconv.Itoa(i))) })
		if err := cmp.Or(err, program.Pause(ctx, program.Pick(p, 10*time.Second, 0))); err != nil {
			return err
		}
		stop := func() error { return nil }
		if *profile != "" {
			if stop, err = program.ProfileCPU(*profile); err != nil {
				return err
			}
		}

		fmt.Printf("%d waiting runs, each with its own %s: %d MB resident\n", n, *each, settledMemory()/1e6)
		for _, path := range []string{"overview?brief=true", "status?brief=true", "overview", "status", "tasks", "queues?omit_tenants=true&busiest=true&limit=500", "queues", "demand?queue=c7"} {
			err = errors.Join(err, measure(ctx, s, path, console.Scope{}))
		}
		fmt.Println("With a scope:")
		return errors.Join(err, measure(ctx, s, "overview", variant.scope), stop())
	}, scheduler.WithFunc(job, func(context.Context, int) error { return nil }))
}

// measure reads path from new consoles, whose caches are empty. The growth of resident
// memory includes garbage, up to what GOGC or -headroom allows. After two seconds a
// console gives a partial answer, so use an idle machine.
func measure(ctx context.Context, s *scheduler.Scheduler, path string, scope console.Scope) error {
	var wall, cpu []time.Duration
	var grew int64
	token := rand.Text()
	var w discardingWriter
	for range *passes {
		handler := console.New(s, console.Config{Token: token, Scope: func(*http.Request) console.Scope { return scope }})
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/api/v1/"+path, nil)
		r.Header.Set("Authorization", "Bearer "+token)
		w = discardingWriter{ResponseRecorder: httptest.NewRecorder()}

		before := settledMemory()
		restore := limitMemory()
		began, used := time.Now(), conditions.CPU()
		handler.ServeHTTP(&w, r)
		wall, cpu = append(wall, time.Since(began)), append(cpu, conditions.CPU()-used)
		grew = max(grew, int64(conditions.ReadMemory().Anon)-before)
		restore()
		if w.Code != http.StatusOK {
			return fmt.Errorf("%s: status %d", path, w.Code)
		}
	}
	fmt.Printf("%-48s %5d ms, CPU %4d ms (%d to %d), up to %3d MB more, response of %d kB\n", path, spread.Median(wall).Milliseconds(),
		spread.Median(cpu).Milliseconds(), slices.Min(cpu).Milliseconds(), slices.Max(cpu).Milliseconds(), grew/1e6, w.bytes/1e3)
	return nil
}

func limitMemory() (restore func()) {
	previous := debug.SetMemoryLimit(-1)
	if *headroom > 0 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		debug.SetMemoryLimit(int64(m.Sys-m.HeapReleased) + *headroom*1e6)
	}
	return func() { debug.SetMemoryLimit(previous) }
}

func settledMemory() int64 {
	runtime.GC() // a sync.Pool survives one collection
	debug.FreeOSMemory()
	return int64(conditions.ReadMemory().Anon)
}

// A discardingWriter counts the bytes of a response without holding them.
type discardingWriter struct {
	*httptest.ResponseRecorder
	bytes int
}

func (w *discardingWriter) Write(data []byte) (int, error) {
	w.bytes += len(data)
	return len(data), nil
}
