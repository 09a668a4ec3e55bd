package replay_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var heartbeat = scheduler.HeartbeatTimeout(3 * time.Second)

// hang returns a channel that blocks handlers until the test ends.
func (f *fixture) hang() <-chan struct{} {
	hung := make(chan struct{})
	f.t.Cleanup(func() { close(hung) })
	return hung
}

func (f *fixture) enqueueWith(opts ...scheduler.RunOption) {
	f.id = apitest.Enqueue(f.t, f.s, parent, "", opts...).ID()
}

func TestHeartbeatTimeout_ResumesFromCheckpoint(t *testing.T) {
	for _, ignores := range []bool{false, true} {
		t.Run(fmt.Sprint("ignores context: ", ignores), func(t *testing.T) {
			onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
				stuck, returned := make(chan struct{}), make(chan struct{})
				f.serve(func(ctx context.Context, _ string) (string, error) {
					x, saved := scheduler.Current(ctx), ""
					if x.Resume(&saved) {
						return saved, nil
					}
					defer close(returned)
					for range 4 {
						time.Sleep(2 * time.Second)
						x.Progress(0.5, "")
					}
					time.Sleep(2 * time.Second)
					if err := x.Checkpoint("half"); err != nil {
						t.Errorf("Checkpoint after steady progress: %v", err)
					}

					last := time.Now()
					<-ctx.Done()
					apitest.WantEqual(t, "silence", time.Since(last), 3*time.Second)
					apitest.WantErr(t, "cause", context.Cause(ctx), scheduler.ErrHeartbeatTimeout)
					if ignores {
						<-stuck
						return "stale", nil
					}
					return "", ctx.Err()
				}, scheduler.WithConcurrency(1))
				f.enqueueWith(heartbeat)

				run := f.wantState(scheduler.Succeeded)
				close(stuck)
				<-returned
				f.wantResult("half")
				if run.Attempt != 2 || run.Failures != 1 || run.Crashes != 0 || !strings.Contains(run.Attempts[0].Error, "heartbeat timeout") {
					t.Errorf("run = %+v, want one failure by the heartbeat timeout", run)
				}
				apitest.Wait(t, apitest.Enqueue(t, f.s, effect, "the slot is free"))
			})
		})
	}
}

func TestHeartbeatTimeout_IsTheCauseOfAFailedStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int32
		hung := f.hang()
		hanging := scheduler.NewTask[string, string]("hanging", heartbeat, apitest.ExactBackoff(time.Second, 2))
		f.run(func(ctx context.Context, _ string) (string, error) {
			_, err := hanging.Step(ctx, "s", "").Wait(ctx)
			return fmt.Sprint(errors.Is(err, scheduler.ErrHeartbeatTimeout)), nil
		}, scheduler.WithHandler(hanging, func(context.Context, string) (string, error) {
			calls.Add(1)
			<-hung // beyond the shutdown, which must not wait for it
			return "", nil
		}))
		f.wantResult("true")
		apitest.WantEqual(t, "calls", calls.Load(), 2)

		id, err := f.s.Enqueue(t.Context(), scheduler.NewTask[string, string](hanging.Name()).With(""))
		f.must(err)
		apitest.WantErr(t, "run with the task's defaults", apitest.ErrOf(hanging.Future(f.client, id).Wait(t.Context())), scheduler.ErrHeartbeatTimeout)
	})
}

func TestHeartbeatTimeout_SparesWaitingWorkflow(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.serve(func(ctx context.Context, _ string) (string, error) {
			for i := range 3 {
				if _, err := scheduler.Step(ctx, fmt.Sprint(i), func(context.Context) (int, error) {
					time.Sleep(2 * time.Second)
					return i, nil
				}); err != nil {
					return "", err
				}
			}
			if err := scheduler.Sleep(ctx, "in memory", 20*time.Second); err != nil {
				return "", err
			}
			return "done", scheduler.Sleep(ctx, "suspended", long)
		})
		f.enqueueWith(heartbeat, apitest.ExactBackoff(time.Second, 1))
		f.wantResult("done")
	})
}

// stallingCodec takes five seconds to decode the string "stall".
type stallingCodec struct{}

func (stallingCodec) Encode(_ context.Context, _ scheduler.Run, plain []byte) ([]byte, error) {
	return plain, nil
}

func (stallingCodec) Decode(_ context.Context, _ scheduler.Run, data []byte) ([]byte, error) {
	if string(data) == `"stall"` {
		time.Sleep(5 * time.Second)
	}
	return data, nil
}

func TestHeartbeatTimeout_SparesGoroutineThatAwaitsItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := scheduler.NewTask[int, string]("slow")
		s := apitest.Start(t, scheduler.WithCodec(stallingCodec{}),
			scheduler.WithHandler(slow, func(context.Context, int) (string, error) {
				time.Sleep(time.Second / 2)
				return "stall", nil
			}),
			scheduler.WithHandler(parent, func(ctx context.Context, _ string) (string, error) {
				first, second := slow.Step(ctx, "first", 0), scheduler.Timer(ctx, "second", time.Second)
				errs := make(chan error)
				go func() { errs <- apitest.ErrOf(first.Wait(ctx)) }()
				go func() { errs <- apitest.ErrOf(second.Wait(ctx)) }()
				return "done", errors.Join(<-errs, <-errs, context.Cause(ctx))
			}))
		run := apitest.Enqueue(t, s, parent, "", heartbeat, apitest.ExactBackoff(time.Second, 1))
		apitest.NoError(t, apitest.ErrOf(run.Wait(t.Context())))
	})
}

func TestHeartbeatTimeout_RepeatsHungInlineStep(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		stuck := make(chan struct{})
		f.serve(func(ctx context.Context, _ string) (string, error) {
			got, err := scheduler.Step(ctx, "s", func(ctx context.Context) (string, error) {
				if scheduler.Current(ctx).Attempt() == 1 {
					<-stuck
					return "stale", nil
				}
				close(stuck)
				time.Sleep(time.Second)
				return "fresh", nil
			})
			if err != nil {
				return "", err
			}
			return step(ctx, got)
		})
		f.enqueueWith(heartbeat)
		f.wantResult("fresh")
		f.wantEffects("fresh")
	})
}

func TestHeartbeatTimeout_NeverOverlapsAtMostOnceOrExclusive(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int32
		stuck := make(chan struct{})
		f.serve(func(ctx context.Context, _ string) (string, error) {
			calls.Add(1)
			<-stuck
			return "done", ctx.Err()
		})
		f.enqueueWith(heartbeat, scheduler.AtMostOnce())
		if run := f.wantState(scheduler.Failed); !run.OutcomeUnknown {
			t.Error("the outcome of an at-most-once run counts as known")
		}
		apitest.WantErr(t, "Wait", f.waitError(), scheduler.ErrInterrupted)
		apitest.WantErr(t, "Wait", f.waitError(), scheduler.ErrHeartbeatTimeout)

		f.enqueueWith(heartbeat, scheduler.Exclusive())
		time.Sleep(30 * time.Second)
		apitest.WantEqual(t, "calls while both hang", calls.Load(), 2)
		close(stuck)
		f.wantResult("done")
	})
}

func TestLongHeartbeatTimeout_BoundsAbandonedHandlers(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		var calls atomic.Int32
		stuck := make(chan struct{})
		f.serve(func(context.Context, string) (string, error) {
			calls.Add(1)
			<-stuck
			return "done", nil
		}, scheduler.WithConcurrency(1))
		f.enqueueWith(scheduler.HeartbeatTimeout(50*time.Millisecond),
			scheduler.Retry(scheduler.Backoff{Initial: time.Millisecond, Max: time.Millisecond, Attempts: scheduler.Unlimited}))
		time.Sleep(10 * time.Second)
		apitest.WantEqual(t, "calls", calls.Load(), 33)
		close(stuck)
		f.wantResult("done")
	})
}

func TestHeartbeatTimeout_AppliesToWholeBatch(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		hung := f.hang()
		batched := scheduler.NewTask[int, int]("batched", heartbeat)
		f.serve(apitest.Echoes, scheduler.WithBatch(batched, 3, 5*time.Second, func(ctx context.Context, in []int) ([]int, error) {
			first := scheduler.CurrentBatch(ctx)[0]
			for range 3 {
				time.Sleep(2 * time.Second)
				first.Progress(0.5, "")
			}
			if ctx.Err() != nil {
				t.Errorf("the batch was canceled despite its progress: %v", context.Cause(ctx))
			}
			if first.Attempt() == 1 {
				<-hung
			}
			return in, nil
		}))
		for _, run := range []scheduler.Future[int]{apitest.Enqueue(t, f.s, batched, 1), apitest.Enqueue(t, f.s, batched, 2)} {
			f.id = run.ID()
			got := f.wantState(scheduler.Succeeded)
			if took := got.Attempts[0].Finished.Sub(got.Created).Round(time.Second); got.Attempt != 2 || took != 17*time.Second {
				t.Errorf("%d attempts, the first ending after %v, want 2 and 17s", got.Attempt, took)
			}
		}
	})
}

func TestHeartbeatTimeout_IsValidated(t *testing.T) {
	onNodeAndRemoteWorker(t, func(t *testing.T, f *fixture) {
		f.node = []scheduler.Option{apitest.WithMaxLevel(2)}
		f.serve(apitest.Echoes)
		apitest.WantErr(t, "level 2", apitest.ErrOf(parent.Enqueue(t.Context(), f.client, "", heartbeat)), scheduler.ErrFormatLevel)
		apitest.WantErr(t, "negative", apitest.ErrOf(parent.Enqueue(t.Context(), f.client, "", scheduler.HeartbeatTimeout(-1))), scheduler.ErrInvalid)
	})
}
