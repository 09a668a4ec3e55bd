//go:build unix

package soak_test

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
)

// fillBoundedTables fills the tables that grow up to a fixed size: the recent run IDs
// and the two parts of the audit log. Under the light load of the soak they would take
// hours to fill, and look like a leak.
func fillBoundedTables(ctx context.Context, s *scheduler.Scheduler) error {
	const recentRuns, auditRecords, callers = 1 << 18, 20_000, 100

	// Debounced calls are remembered like runs, but cost almost nothing.
	call := job.With(plan{}, scheduler.Debounce("fill", time.Second))
	calls := slices.Repeat([]scheduler.Call{call}, 1024)
	for range recentRuns / len(calls) {
		err := eventually(ctx, func() error {
			_, err := s.EnqueueEach(ctx, calls)
			return err
		})
		if err != nil {
			return err
		}
	}

	ctx = asOperator(ctx)
	errs := make([]error, callers)
	var wg sync.WaitGroup
	for caller := range callers {
		wg.Go(func() {
			for i := 0; i < auditRecords/callers && errs[caller] == nil; i++ {
				errs[caller] = eventually(ctx, func() error {
					_, err := s.Enqueue(ctx, call)
					return errors.Join(err, s.SetQueue(ctx, "fill", scheduler.Queue{Limit: 1 + i*callers + caller}))
				})
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}
