package replay_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

// startPool starts goroutines that call the functions sent to them until the test ends.
func startPool(t *testing.T, size int) chan<- func() {
	jobs := make(chan func())
	var wg sync.WaitGroup
	for range size {
		wg.Go(func() {
			for job := range jobs {
				job()
			}
		})
	}
	t.Cleanup(func() {
		close(jobs)
		wg.Wait()
	})
	return jobs
}

var invoices = []string{"i1", "i2", "i3", "i4", "i5", "i6"}

// gather passes each invoice to load, which waits for a step, and lists them as they arrive.
func gather(pattern string, pool chan<- func(), load func(step string)) []string {
	var arrived apitest.LineRecorder
	list := func(id string) { arrived.Add("%s", id) }
	handle := func(id string) { load(id); list(id) }

	var wg sync.WaitGroup
	source := make(chan string)
	workers := func(n int, in <-chan string, work func(string)) <-chan string {
		out := make(chan string, len(invoices))
		var running atomic.Int64
		running.Store(int64(n))
		for range n {
			wg.Go(func() {
				for id := range in {
					work(id)
					out <- id
				}
				if running.Add(-1) == 0 {
					close(out)
				}
			})
		}
		return out
	}
	switch pattern {
	case "workers":
		workers(3, source, handle)
	case "pipeline":
		workers(2, workers(2, source, func(id string) { load("verify " + id) }), handle)
	case "consumers":
		workers(2, workers(3, source, load), list)
	}

	var mu sync.Mutex
	permits := make(chan bool, 2)
	for _, id := range invoices {
		switch pattern {
		case "each":
			wg.Go(func() { handle(id) })
		case "errgroup":
			permits <- true
			wg.Go(func() { handle(id); <-permits })
		case "semaphore":
			wg.Go(func() { permits <- true; handle(id); <-permits })
		case "mutex":
			wg.Go(func() { mu.Lock(); handle(id); mu.Unlock() })
		case "pool":
			wg.Add(1)
			pool <- func() { handle(id); wg.Done() }
		default:
			source <- id
		}
	}
	close(source)
	wg.Wait()
	return arrived.Take()
}

// A payroll is a workflow that pays the gathered invoices in numbered steps, and fails halfway once.
type payroll struct {
	pattern string
	inline  bool
	pool    chan<- func()
	paid    []apitest.LineRecorder // by run
	calls   atomic.Int64
}

type payment struct {
	Run     int
	Invoice string
}

var (
	payrollTask = scheduler.NewJob[int]("payroll", apitest.ExactBackoff(time.Millisecond, 2))
	payTask     = scheduler.NewJob[payment]("pay")
	loadTask    = scheduler.NewJob[time.Duration]("load")
)

func (p *payroll) pay(_ context.Context, in payment) error {
	p.paid[in.Run].Add("%s", in.Invoice)
	return nil
}

func (p *payroll) handle(ctx context.Context, run int) (err error) {
	p.calls.Add(1)
	load := func(step string) { _, _ = loadTask.Step(ctx, step, 10*time.Millisecond).Wait(ctx) }
	for i, id := range gather(p.pattern, p.pool, load) {
		switch name, in := fmt.Sprint("pay ", i), (payment{run, id}); {
		case i == 3 && scheduler.Current(ctx).Attempt() == 1:
			err = errBroken
		case p.inline:
			_, err = scheduler.Step(ctx, name, func(ctx context.Context) (int, error) { return 0, p.pay(ctx, in) })
		default:
			_, err = payTask.Step(ctx, name, in).Wait(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// execute runs the workflow, and classifies the outcome.
func (p *payroll) execute(ctx context.Context, s *scheduler.Scheduler, run int) string {
	future, err := payrollTask.Enqueue(ctx, s, run)
	var r scheduler.Run
	for err == nil && !r.State.Final() && !strings.Contains(r.Error, "would repeat") {
		time.Sleep(20 * time.Millisecond)
		r, err = s.Get(ctx, future.ID())
	}
	if err != nil {
		return err.Error()
	}
	if !r.State.Final() {
		_ = s.Cancel(ctx, r.ID) // a later replay may have succeeded
	}

	paid := slices.Sorted(slices.Values(p.paid[run].Take()))
	outcome := "wrong"
	switch {
	case r.State == scheduler.Succeeded && slices.Equal(paid, invoices):
		outcome = "right"
	case !r.State.Final() && len(slices.Compact(paid)) == len(paid):
		return "stopped"
	}
	for line := range s.Logs(ctx, r.ID, scheduler.LogFilter{}) {
		if strings.Contains(line.Text, "goroutines in order") {
			return outcome + ", warned"
		}
	}
	return outcome
}

// This test needs real time: in virtual time, a woken goroutine always runs before a timer fires.
func TestLongGoroutinePatterns_PayEachInvoiceOnce(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	for _, pattern := range []string{"each", "errgroup", "workers", "pipeline", "consumers", "semaphore", "mutex", "pool"} {
		for _, kind := range []string{"task", "inline"} {
			t.Run(pattern+"/"+kind, func(t *testing.T) {
				p := &payroll{pattern: pattern, inline: kind == "inline", paid: make([]apitest.LineRecorder, thorough.Rounds(t, 8, 1000))}
				if pattern == "pool" {
					p.pool = startPool(t, 96)
				}
				s := apitest.StartRealTime(t, scheduler.WithFunc(payrollTask, p.handle), scheduler.WithFunc(payTask, p.pay),
					scheduler.WithFunc(loadTask, func(_ context.Context, limit time.Duration) error {
						time.Sleep(rand.N(limit))
						return nil
					}))

				callers, outcomes := startPool(t, 16), make(chan string, len(p.paid))
				for run := range p.paid {
					callers <- func() { outcomes <- p.execute(t.Context(), s, run) }
				}
				counts := make(map[string]int)
				for range p.paid {
					counts[<-outcomes]++
				}
				t.Log(counts, "in", p.calls.Load(), "calls of the handler")

				allowed := []string{"right", "right, warned"}
				if pattern == "semaphore" || pattern == "mutex" {
					allowed = append(allowed, map[string]string{"task": "stopped", "inline": "wrong, warned"}[kind])
				}
				for outcome, n := range counts {
					if !slices.Contains(allowed, outcome) {
						t.Errorf("%d runs ended as %q, want one of %q", n, outcome, allowed)
					}
				}
			})
		}
	}
}

// The handler is not suspended: that takes a profile if any code has started a goroutine.
func TestReplay_WithoutGoroutinesTakesNoProfile(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		before := spawn.Now()
		f.failSteps("cy")
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, _ = step(ctx, "ann")
			_, _ = f.inline(ctx, "bob")
			return step(ctx, "cy")
		})
		f.retry(scheduler.Failed)
		f.wantResult("cy")
		apitest.WantEqual(t, "profiles and stack dumps", spawn.Now()-before, 0)
	})
}
