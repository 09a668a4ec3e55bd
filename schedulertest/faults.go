package schedulertest

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// FailNext makes the task's next successful attempt fail with err after its side
// effects have happened, to test that the handler is idempotent. Each call fails
// one more attempt. The test fails if the task is unknown or the failure is never injected.
func (s *Scheduler) FailNext(task string, err error) {
	s.t.Helper()
	if err := internals.Node(s.Scheduler).Replica.CheckTask(task); err != nil {
		s.t.Errorf("FailNext: %v", err)
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.pendingFailures[task] = append(s.pendingFailures[task], err)
}

func (s *Scheduler) checkFailuresInjected() {
	s.t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for task, failures := range s.pendingFailures {
		if len(failures) > 0 {
			s.t.Errorf("FailNext: the injected error for task %q was never used; call Advance so that the task runs", task)
		}
	}
}

func (s *Scheduler) injectFailure(ctx context.Context, next func(ctx context.Context) error) error {
	if err := next(ctx); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	task := scheduler.Current(ctx).Task()
	failures := s.pendingFailures[task]
	if len(failures) == 0 {
		return nil
	}
	s.pendingFailures[task] = failures[1:]
	return failures[0]
}

// CrashWorker simulates a worker crash and returns the number of attempts lost.
// Running handlers are canceled with [scheduler.ErrLeaseLost], their results are
// discarded and their runs execute again. Unlike in a real crash, handlers continue
// until they observe the cancellation. Suspended workflows are unaffected.
func (s *Scheduler) CrashWorker() (lost int) {
	s.t.Helper()
	ctx := s.t.Context()
	for r, err := range s.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Running}}) {
		if err == nil {
			err = internals.Node(s.Scheduler).Replica.Call(ctx, store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{
				Run: store.RunID(r.ID), Fence: r.Fence, Reason: store.WorkerLost, Backoff: int64(time.Second),
			}})
		}
		if errors.Is(err, scheduler.ErrConflict) {
			continue // suspended, so it has no lease
		}
		if err != nil {
			s.t.Fatalf("CrashWorker: %v", err)
		}
		lost++
	}
	return lost
}
