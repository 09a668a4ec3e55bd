package runs_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// BenchmarkChangeRuns changes b.N pending runs on disk, while a schedule ticks ten times a second.
func BenchmarkChangeRuns(b *testing.B) {
	must := func(err error) {
		if err != nil {
			b.Fatal(err)
		}
	}
	var lastTick, longestGap atomic.Int64
	tick := scheduler.NewJob[int]("tick")
	s, err := scheduler.New(apitest.Quiet, scheduler.WithDataDir(b.TempDir()), scheduler.WithTasks(apitest.Echo.Name()), scheduler.WithFunc(tick, func(context.Context, int) error {
		now := time.Now().UnixNano()
		longestGap.Store(max(longestGap.Load(), now-lastTick.Swap(now)))
		return nil
	}))
	must(err)
	must(s.Start(b.Context()))
	defer s.Shutdown(b.Context())

	batch := slices.Repeat([]scheduler.Call{apitest.Echo.With("", scheduler.In(24*time.Hour))}, 2000)
	for left := b.N; left > 0; left -= len(batch) {
		must(apitest.ErrOf(s.EnqueueMany(b.Context(), batch[:min(left, len(batch))])))
	}
	lastTick.Store(time.Now().UnixNano())
	must(s.Schedule(b.Context(), "tick", scheduler.Every(100*time.Millisecond), tick.With(0)))

	filter, began := scheduler.RunFilter{Tasks: []string{apitest.Echo.Name()}}, time.Now()
	must(apitest.ErrOf(s.PreviewRunChanges(b.Context(), filter, scheduler.Timeout(time.Hour))))
	dryRun := time.Since(began)

	b.ResetTimer()
	result, err := s.ChangeRuns(b.Context(), filter, scheduler.Timeout(time.Hour))
	b.StopTimer()
	if err != nil || result.Changed != b.N {
		b.Fatalf("ChangeRuns = %+v, %v", result, err)
	}
	b.ReportMetric(float64(dryRun)/float64(b.N), "dry-run-ns/op")
	b.ReportMetric(float64(max(longestGap.Load(), time.Now().UnixNano()-lastTick.Load()))/1e6, "max-tick-gap-ms")
}
