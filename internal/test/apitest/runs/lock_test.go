package runs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLock_FIFOWithIncreasingFences(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		first, err := s.Lock(t.Context(), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		other, err := s.Lock(t.Context(), "vacuum")
		if err != nil {
			t.Fatal(err)
		}
		other.Unlock()

		short, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err = s.Lock(short, "reindex")
		apitest.WantErr(t, "held lock", err, context.DeadlineExceeded)

		acquired, last := make(chan int), first.Fence()
		for i := range 3 {
			go func() {
				lock, err := s.Lock(t.Context(), "reindex")
				if err != nil {
					t.Error(err)
					return
				}
				if lock.Fence() <= last {
					t.Errorf("fence = %d, want more than %d", lock.Fence(), last)
				}
				last = lock.Fence()
				time.Sleep(time.Second)
				lock.Unlock()
				acquired <- i
			}()
			synctest.Wait()
		}
		if first.Context().Err() != nil {
			t.Error("context is done before Unlock")
		}
		first.Unlock()
		first.Unlock()
		if first.Context().Err() == nil {
			t.Error("context is not done after Unlock")
		}
		for i := range 3 {
			if got := <-acquired; got != i {
				t.Errorf("acquisition %d went to caller %d, want FIFO order", i, got)
			}
		}
	})
}

// Waiters release their slots and permits. Tenant limits do not apply to locks.
func TestLock_NoDeadlockWithSingleSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		job, part := scheduler.NewJob[int]("job"), scheduler.NewJob[int]("part")
		busy := 0
		s = apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Limit: 1}),
			scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Limit: 1}),
			scheduler.WithFunc(part, func(context.Context, int) error { time.Sleep(time.Second); return nil }),
			scheduler.WithFunc(job, func(ctx context.Context, n int) error {
				lock, err := s.Lock(ctx, "shared")
				if err != nil {
					return err
				}
				defer lock.Unlock()
				if busy++; busy > 1 {
					t.Error("lock has two holders")
				}
				defer func() { busy-- }()
				child, err := part.Enqueue(lock.Context(), s, n) // needs the waiters' slot and permit
				if err != nil {
					return err
				}
				_, err = child.Wait(ctx)
				return err
			}))
		futures, err := job.EnqueueMany(t.Context(), s, make([]int, 5))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range futures {
			if _, err := f.Wait(t.Context()); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestLock_OccupiesNoSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithConcurrency(1), scheduler.WithHandler(apitest.Echo, apitest.Echoes))
		lock, err := s.Lock(t.Context(), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		defer lock.Unlock()

		waitCtx, cancel := context.WithTimeout(lock.Context(), time.Hour)
		defer cancel()
		if _, err := apitest.Enqueue(t, s, apitest.Echo, "").Wait(waitCtx); err != nil {
			t.Errorf("Wait while holding a lock: %v", err)
		}
	})
}

// Holders and waiters can be listed, explained and canceled like other runs.
func TestLock_IsARun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		lock, err := s.Lock(t.Context(), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		rejected := make(chan error, 1)
		go func() {
			_, err := s.Lock(t.Context(), "reindex")
			rejected <- err
		}()
		synctest.Wait()

		all := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))
		if len(all) != 2 || all[0].Key != "reindex" {
			t.Fatalf("runs: %+v, want two with key reindex", all)
		}
		explanation, err := s.Explain(t.Context(), all[0].ID)
		if want := `lock "reindex" is held by run ` + all[1].ID.String(); err != nil || explanation.Reason != want {
			t.Errorf("Explain = %q, %v; want %q", explanation.Reason, err, want)
		}
		apitest.NoError(t, s.SetQueue(t.Context(), all[0].Queue, scheduler.Queue{KeyLimit: 5}))
		synctest.Wait()
		apitest.WantState(t, s, all[0].ID, scheduler.Ready) // KeyLimit cannot admit a second holder

		apitest.NoError(t, s.Cancel(t.Context(), all[0].ID))
		apitest.WantErr(t, "waiter", <-rejected, scheduler.ErrCanceled)
		lock.Unlock()
	})
}

// Cancel notifies the holder but does not release the lock.
func TestLock_HeldUntilUnlockAfterCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t)
		lock, err := s.Lock(t.Context(), "reindex")
		if err != nil {
			t.Fatal(err)
		}
		held := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{}))[0].ID
		next := make(chan *scheduler.Lock, 1)
		go func() {
			second, err := s.Lock(t.Context(), "reindex")
			if err != nil {
				t.Error(err)
			}
			next <- second
		}()
		synctest.Wait()

		apitest.NoError(t, s.Cancel(t.Context(), held))
		<-lock.Context().Done()
		apitest.WantErr(t, "holder", context.Cause(lock.Context()), scheduler.ErrCanceled)
		time.Sleep(time.Minute)
		if len(next) > 0 {
			t.Error("lock has two holders")
		}
		lock.Unlock()
		(<-next).Unlock()
	})
}

func TestLock_RejectsInvalidUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := apitest.Start(t).Lock(t.Context(), "")
		apitest.WantErr(t, "empty lock name", err, scheduler.ErrInvalid)
		_, err = apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers)).Lock(t.Context(), "x")
		apitest.WantErr(t, "node without a worker", err, scheduler.ErrInvalid)
		_, err = apitest.NewScheduler(t).Lock(t.Context(), "x")
		apitest.WantErr(t, "Lock before Start", err, scheduler.ErrClosed)
	})
}
