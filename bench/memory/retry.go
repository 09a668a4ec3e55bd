package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/conditions"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

const failures = 10 // as many as a run retains

var errFlaky = errors.New(strings.Repeat("e", 200))

// errorsOnly omits the warnings about failed attempts.
var errorsOnly = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelError}))

func fail(ctx context.Context) error {
	if scheduler.Current(ctx).Attempt() < failures {
		return scheduler.RetryAfter(errFlaky, time.Millisecond)
	}
	return scheduler.RetryAfter(errFlaky, 24*time.Hour)
}

// retry prints the heap that each retrying run holds. The runs fail in two halves, so
// that the cost of the second excludes the caches and buffers that the first has filled.
func retry(ctx context.Context, s *scheduler.Scheduler, executed *atomic.Int64) error {
	half := *retrying / 2
	heap := []int64{liveHeap()}
	for i := 1; i <= 2; i++ {
		_, err := enqueue(ctx, s, half)
		if err == nil {
			err = program.Poll(ctx, 100*time.Millisecond, func() (bool, error) { return executed.Load() >= int64(i*half*failures), nil })
		}
		if err := settled(ctx, s, err); err != nil {
			return err
		}
		heap = append(heap, liveHeap())
	}
	runs := int64(max(half, 1))
	fmt.Printf("  heap per run: %d B with the run cache and buffers, %d B for each further run\n", (heap[2]-heap[0])/(2*runs), (heap[2]-heap[1])/runs)
	return nil
}

func liveHeap() int64 {
	runtime.GC()
	runtime.GC() // empties the sync.Pools
	return int64(conditions.ReadMemory().Heap)
}
