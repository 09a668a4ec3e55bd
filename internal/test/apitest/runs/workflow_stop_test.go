package runs_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An interrupted inline step must not trigger the handler's error fallback.
func TestStep_ShutdownIsNotAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ask, dir := scheduler.NewTask[string, string]("ask"), t.TempDir()
		release := func(responds bool) *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"),
				scheduler.WithHandler(ask, func(ctx context.Context, _ string) (string, error) {
					reply, err := scheduler.Step(ctx, "model", func(ctx context.Context) (string, error) {
						if !responds {
							<-ctx.Done()
						}
						return "yes", ctx.Err()
					})
					if err != nil {
						reply = "fallback"
					}
					return reply, nil
				}))
		}
		s := release(false)
		run := apitest.Enqueue(t, s, ask, "")
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)

		s = release(true)
		if got, err := ask.Future(s, run.ID()).Wait(t.Context()); got != "yes" || err != nil {
			t.Errorf("got %q, %v; want yes", got, err)
		}
	})
}

// An interrupted payment may have gone through, so it must not be repeated.
func TestStep_HonorsPermanentErrorDuringShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pay, dir, calls := scheduler.NewTask[string, string]("pay"), t.TempDir(), 0
		release := func() *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"),
				scheduler.WithHandler(pay, func(ctx context.Context, _ string) (string, error) {
					return scheduler.Step(ctx, "bank", func(ctx context.Context) (string, error) {
						calls++
						<-ctx.Done()
						return "", scheduler.Permanent(errors.New("payment outcome unknown"))
					})
				}))
		}
		s := release()
		run := apitest.Enqueue(t, s, pay, "")
		time.Sleep(time.Minute)
		apitest.Shutdown(t, s)

		s = release()
		time.Sleep(time.Minute)
		if r := apitest.Get(t, s, run.ID()); r.State != scheduler.Failed || calls != 1 {
			t.Errorf("got %v after %d calls (%s), want failed after 1", r.State, calls, r.Error)
		}
	})
}

// A timed-out handler exits at its next wait. Its cleanup steps still run.
func TestWorkflow_CleansUpAfterTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shop, slow := new(shop), scheduler.NewTask[string, string]("slow", apitest.ExactBackoff(0, 1), scheduler.Timeout(time.Minute))
		s := apitest.Start(t, append(shop.options(), scheduler.WithHandler(slow, func(ctx context.Context, card string) (string, error) {
			refund.Step(ctx, "refund", "manual", scheduler.Finally())
			time.Sleep(2 * time.Minute)
			return charge.Step(ctx, "charge", card).Wait(ctx)
		}))...)

		_, err := apitest.Enqueue(t, s, slow, "visa").Wait(t.Context())
		if log, want := shop.log(), "refund manual"; log != want || err == nil {
			t.Errorf("actions = %q, %v\nwant %q", log, err, want)
		}
	})
}

// Deadlines apply to long waits, even across a restart.
func TestWorkflow_WaitHonorsContextDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publish, dir := scheduler.NewTask[string, string]("publish"), t.TempDir()
		release := func() *scheduler.Scheduler {
			return apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithNodeID("a"),
				scheduler.WithHandler(publish, func(ctx context.Context, _ string) (string, error) {
					short, cancel := context.WithTimeout(ctx, 2*time.Hour)
					defer cancel()
					if _, err := goLiveSignal.Next(ctx).Wait(short); !errors.Is(err, context.DeadlineExceeded) {
						return "", err
					}
					return "no approval", nil
				}))
		}
		s := release()
		first := apitest.Enqueue(t, s, publish, "")
		time.Sleep(3 * time.Hour)
		second := apitest.Enqueue(t, s, publish, "")
		time.Sleep(time.Hour)
		apitest.Shutdown(t, s)

		s = release()
		time.Sleep(3 * time.Hour)
		for _, run := range []scheduler.RunID{first.ID(), second.ID()} {
			if r := apitest.Get(t, s, run); r.State != scheduler.Succeeded {
				t.Errorf("state = %v, want succeeded", r.State)
			}
		}
	})
}

// Compensation waits for active steps, so even nested ones must stop retrying.
func TestCancel_DoesNotWaitForStepBackoff(t *testing.T) {
	create, remove := scheduler.NewJob[string]("create"), scheduler.NewJob[string]("remove")
	account, onboard := scheduler.NewJob[string]("account"), scheduler.NewJob[string]("onboard")
	synctest.Test(t, func(t *testing.T) {
		calls, removed := 0, 0
		forever := scheduler.Retry(scheduler.Backoff{Initial: 10 * time.Hour, Max: 10 * time.Hour, Jitter: scheduler.NoJitter, Attempts: scheduler.Unlimited})
		s := apitest.Start(t,
			scheduler.WithFunc(create, func(context.Context, string) error { calls++; return errors.New("bad gateway") }),
			scheduler.WithFunc(remove, func(context.Context, string) error { removed++; return nil }),
			scheduler.WithFunc(account, func(ctx context.Context, name string) error {
				remove.Step(ctx, "remove if unsure", name, scheduler.Undo())
				_, err := create.Step(ctx, "create", name, forever).Wait(ctx)
				return err
			}),
			scheduler.WithFunc(onboard, func(ctx context.Context, name string) error {
				created := account.Step(ctx, "account", name)
				remove.Step(ctx, "remove", name, scheduler.Needs(created), scheduler.Undo())
				_, err := created.Wait(ctx)
				return err
			}))
		run := apitest.Enqueue(t, s, onboard, "employee")
		time.Sleep(time.Hour)
		if err := s.Cancel(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if r := apitest.Get(t, s, run.ID()); r.State != scheduler.Canceled || calls != 2 || removed != 1 {
			t.Errorf("got %v, %d calls, %d compensations; want canceled, 2, 1", r.State, calls, removed)
		}
	})
}

// This holds both before and after the handler is suspended.
func TestRetryNow_RetriesPendingSteps(t *testing.T) {
	send, shop := scheduler.NewJob[flakyInput]("send"), scheduler.NewJob[string]("shop")
	for why, bug := range map[string]error{
		"failure": errors.New("a bug"), "a snooze": scheduler.Snooze(10 * time.Hour), "an undecodable input": errUndecodable,
	} {
		for _, later := range []time.Duration{10 * time.Second, time.Hour} {
			t.Run(why+" after "+later.String(), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					fixed := false
					failDecode = func() bool { return !fixed && errors.Is(bug, errUndecodable) }
					s := apitest.Start(t, scheduler.WithFunc(send, func(context.Context, flakyInput) error {
						if !fixed {
							return bug
						}
						return nil
					}), scheduler.WithFunc(shop, func(ctx context.Context, _ string) error {
						_, err := send.Step(ctx, "send", flakyInput{}, apitest.ExactBackoff(10*time.Hour, 5)).Wait(ctx)
						return err
					}))
					run := apitest.Enqueue(t, s, shop, "")
					time.Sleep(later)
					synctest.Wait()
					fixed = true
					if err := s.RetryNow(t.Context(), run.ID()); err != nil {
						t.Fatal(err)
					}
					time.Sleep(time.Minute)
					apitest.WantState(t, s, run.ID(), scheduler.Succeeded)
				})
			})
		}
	}
}

// flakyInput fails to decode while failDecode returns true.
type flakyInput struct{}

var (
	errUndecodable = errors.New("it does not fit")
	failDecode     func() bool
)

func (*flakyInput) UnmarshalJSON([]byte) error {
	if failDecode() {
		return errUndecodable
	}
	return nil
}
