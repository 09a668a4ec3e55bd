//go:build unix

package soak_test

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/cluster/seglog"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/threshold"
)

// shrinkOptionCaches makes the caches of run options fill and empty throughout the soak.
// Each normally takes 32,768 sets, and would look like a leak for hours.
func shrinkOptionCaches() { threshold.Lower("shared specs", 256) }

// shortLog keeps a few megabytes of the Raft log instead of hundreds. The log is then
// truncated throughout the soak, and its index in memory stops growing early.
func shortLog() []scheduler.Option {
	const segmentBytes = 2 << 20
	return []scheduler.Option{
		internals.Override(bridge.TestOverrides{TrailingBytes: 2 * segmentBytes}),
		scheduler.WithLog(func(dir string) (cluster.LogStore, error) {
			return seglog.Open(filepath.Join(dir, "log"), seglog.WithSegmentBytes(segmentBytes))
		}),
	}
}

// fillParts is how many calls of fillBoundedTables it takes. One would outlast patience.
const fillParts = 20

// fillBoundedTables fills part of the tables that grow up to a fixed size: the recent run
// IDs and the two parts of the audit log. Under the light load of the soak they would take
// hours to fill, and look like a leak.
func fillBoundedTables(ctx context.Context, s *scheduler.Scheduler) error {
	const recentRuns, auditRecords, callers = 1 << 18 / fillParts, 20_000 / fillParts, 100

	// Debounced calls are remembered like runs, but cost almost nothing. The table is
	// largest when each has its own log entry, so they are not batched.
	call := job.With(plan{}, scheduler.Debounce("fill", time.Second))
	for range recentRuns {
		err := eventually(ctx, func() error {
			_, err := s.Enqueue(ctx, call)
			return err
		})
		if err != nil {
			return err
		}
	}

	// A call on a run counts as routine unless it has a note.
	routine := scheduler.By(ctx, "application", "")
	errs := make([]error, callers)
	var wg sync.WaitGroup
	for caller := range callers {
		wg.Go(func() {
			for i := 0; i < auditRecords/callers && errs[caller] == nil; i++ {
				errs[caller] = eventually(ctx, func() error {
					_, err := s.Enqueue(routine, call)
					return errors.Join(err, s.SetQueue(asOperator(ctx), "fill", scheduler.Queue{Limit: 1 + i*callers + caller}))
				})
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}
