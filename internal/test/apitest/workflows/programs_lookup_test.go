//go:build !legacy

package workflows_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/escapement-go/scheduler"
)

// Programs behave the same while they are traced and watched, and each has one trace.
func TestLongPrograms_AreFoundWatchedAndTraced(t *testing.T) {
	spans := tracetest.NewSpanRecorder()
	b := newBatch(0, failures|signals|cleanups|interrupts|flakiness|level2)
	b.operator = (*execution).operateByKey
	b.runLocally(t, scheduler.WithTracerProvider(sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))))
	wantNoViolations(t, b)

	for _, s := range spans.Ended() {
		if !s.Parent().IsValid() && s.Name() != "enqueue "+workflowTask.Name() {
			t.Fatalf("span %q starts a trace: %v", s.Name(), s.Attributes())
		}
	}
	if n := len(spans.Ended()); n < 2*batchSize {
		t.Errorf("got %d spans for %d programs", n, batchSize)
	}
}

// operateByKey is like operate, but watches the run, and finds it by its key for the retry.
func (x *execution) operateByKey(ctx context.Context, s *scheduler.Scheduler) error {
	key, opts := strconv.FormatUint(x.seed, 10), []scheduler.RunOption{scheduler.SharedTrace()}
	if x.timeout > 0 {
		opts = append(opts, scheduler.TotalTimeout(x.timeout))
	}
	started, err := workflowTask.Enqueue(ctx, s, ref{Seed: x.seed, Op: -1}, append(opts, scheduler.Unique(key))...)
	if err != nil {
		return err
	}

	var watcher sync.WaitGroup
	var states []string
	var watchErr error
	watcher.Go(func() {
		for state, err := range scheduler.Watch[string](ctx, s, started.ID()) {
			states, watchErr = append(states, strconv.Quote(state)), err
		}
	})
	run, err := x.await(ctx, s, started.ID(), x.cancelAfter)
	if watcher.Wait(); err != nil {
		return err
	}
	last, repeats := "", len(slices.Compact(slices.Sorted(slices.Values(states)))) < len(states)
	if len(states) > 0 {
		last = states[len(states)-1]
	}
	if watchErr != nil || repeats || last != string(run.Published) {
		return fmt.Errorf("Watch yielded %v and error %v, want distinct values that end with %s", states, watchErr, run.Published)
	}

	found, err := workflowTask.Find(ctx, s, key)
	if found.ID() != run.ID {
		return fmt.Errorf("Find returned run %v and error %v, want %v", found.ID(), err, run.ID)
	}
	x.repaired.Store(true)
	resume := run.State != scheduler.Succeeded && !run.Undone && x.timeout == 0
	if err := x.retryCleanup(ctx, s, run, resume); err != nil || !resume {
		return err
	}
	return x.retry(ctx, s, found.ID())
}
