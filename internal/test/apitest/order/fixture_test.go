// Package order_test checks which runs start first under a backlog. The tests named Order hold
// with and without overtaking, and those named Overtaking need it.
package order_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/testmain"
)

func TestMain(m *testing.M) { testmain.Run(m) }

const (
	slots    = 8
	bulkTime = 10 * time.Second // of one bulk job

	// The standard backlog fills its slots for backlogTime. After aged, it has risen to Critical.
	backlogTime = 300 * time.Second
	aged        = 95 * time.Second
)

// A job is the input of every task. Its handler records its start, and then blocks.
type job struct {
	Kind  string
	N     int
	Takes time.Duration

	// RetryIn, if set, fails the first attempt before it is recorded.
	RetryIn time.Duration
}

var (
	render  = scheduler.NewJob[job]("render")
	notify  = scheduler.NewJob[job]("notify")
	batched = scheduler.NewJob[job]("index")
	flow    = scheduler.NewJob[job]("flow")

	// Critical runs have extra slots, so they would pass a backlog without overtaking.
	high = scheduler.Priority(scheduler.High)
)

type (
	options    = []scheduler.Option
	runOptions = []scheduler.RunOption
)

type start struct {
	job
	at time.Time
}

// A shop is an application that records when its jobs start.
type shop struct {
	*scheduler.Scheduler
	t *testing.T

	mu     sync.Mutex
	starts []start
}

func runShop(t *testing.T, f func(t *testing.T, s *shop)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(t, &shop{t: t}) })
}

// runCases calls runShop in a subtest for each case.
func runCases[C any](t *testing.T, cases map[string]C, f func(t *testing.T, s *shop, c C)) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { runShop(t, func(t *testing.T, s *shop) { f(t, s, c) }) })
	}
}

// worker returns the options of a process that executes render and notify on n slots.
func (s *shop) worker(n int, opts ...scheduler.Option) options {
	return append(options{
		scheduler.WithConcurrency(n), scheduler.WithDrainTimeout(time.Second),
		scheduler.WithFunc(render, s.perform), scheduler.WithFunc(notify, s.perform),
	}, opts...)
}

func (s *shop) batchesOf(n int) scheduler.Option {
	return scheduler.WithBatch(batched, n, 100*time.Millisecond, func(ctx context.Context, jobs []job) ([]scheduler.None, error) {
		s.record(jobs...)
		return make([]scheduler.None, len(jobs)), block(ctx, jobs[0].Takes)
	})
}

// open starts a node with n slots, or without handlers if n is 0.
func (s *shop) open(n int, opts ...scheduler.Option) {
	s.t.Helper()
	if n > 0 {
		opts = s.worker(n, opts...)
	}
	s.Scheduler = apitest.Start(s.t, opts...)
}

// connect starts a remote worker with n slots.
func (s *shop) connect(n int, opts ...scheduler.Option) (partition func(bool)) {
	s.t.Helper()
	return remotetest.StartWorker(s.t, s.Scheduler, s.worker(n, opts...)...)
}

func (s *shop) perform(ctx context.Context, j job) error {
	if j.RetryIn > 0 && scheduler.Current(ctx).Attempt() == 1 {
		return scheduler.RetryAfter(errors.New("throttled"), j.RetryIn)
	}
	s.record(j)
	return block(ctx, j.Takes)
}

func (s *shop) record(jobs ...job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, j := range jobs {
		s.starts = append(s.starts, start{j, time.Now()})
	}
}

// add enqueues n numbered copies of j.
func (s *shop) add(task scheduler.Task[job, scheduler.None], n int, j job, opts ...scheduler.RunOption) []scheduler.RunID {
	s.t.Helper()
	var calls []scheduler.Call
	for range n {
		calls = append(calls, task.With(j, opts...))
		j.N++
	}
	ids, err := s.EnqueueMany(s.t.Context(), calls)
	apitest.NoError(s.t, err)
	return ids
}

// addBacklog enqueues the standard backlog for width slots, and returns its size.
func (s *shop) addBacklog(width int, opts ...scheduler.RunOption) int {
	s.t.Helper()
	return len(s.add(render, width*int(backlogTime/bulkTime), job{Kind: "bulk", Takes: bulkTime}, opts...))
}

// started returns the starts of one kind of job, in order.
func (s *shop) started(kind string) []start {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.starts), func(st start) bool { return st.Kind != kind })
}

func (s *shop) wantStarted(kind string, want int) {
	s.t.Helper()
	if got := len(s.started(kind)); got != want {
		s.t.Errorf("after %v, %d %s jobs have started, want %d", time.Since(apitest.Epoch), got, kind, want)
	}
}

// wantInOrder checks that no job of the kind started before one with a lower number.
func (s *shop) wantInOrder(kind string) {
	s.t.Helper()
	starts := s.started(kind)
	slices.SortFunc(starts, func(a, b start) int { return a.N - b.N })
	for i := 1; i < len(starts); i++ {
		if early := starts[i-1].at.Sub(starts[i].at); early > 0 {
			s.t.Errorf("%s job %d started %v before job %d", kind, starts[i].N, early, starts[i-1].N)
			return
		}
	}
}

func block(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// A latecomer is called before a backlog is enqueued. It makes j due once that has aged.
type latecomer func(s *shop, j job, opts runOptions)

// latecomers has each way to get another line within a queue.
var latecomers = map[string]latecomer{
	"priority": func(s *shop, j job, opts runOptions) {
		s.add(notify, 1, j, append(slices.Clip(opts), high, scheduler.In(aged))...)
	},
	"tick": func(s *shop, j job, opts runOptions) {
		apitest.NoError(s.t, s.Schedule(s.t.Context(), "late", scheduler.Times(time.Now().Add(aged)), notify.With(j, opts...)))
	},
	"retry": func(s *shop, j job, opts runOptions) {
		j.RetryIn = aged
		s.add(notify, 1, j, opts...)
	},
}
