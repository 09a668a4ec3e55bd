package runs_test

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

// The step's error is reported both before and after the handler is suspended.
func TestWorkflow_ExplainsRetryingStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pay := scheduler.NewTask[string, string]("pay", scheduler.Retry(scheduler.Backoff{Initial: 20 * time.Second, Factor: 1, Jitter: scheduler.NoJitter, Attempts: 9}))
		s := apitest.Start(t,
			scheduler.WithHandler(pay, func(context.Context, string) (string, error) {
				return "", errors.New("bank closed\nsecond line")
			}),
			scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) { return pay.Step(ctx, "salary", card).Wait(ctx) }))
		run := apitest.Enqueue(t, s, order, "visa")
		synctest.Wait()
		wantExplanation(t, s, run.ID(), `0 of 1 steps finished, waiting for "salary"; retrying "salary" after attempt 1: bank closed`)
		time.Sleep(90 * time.Second)
		wantExplanation(t, s, run.ID(), `waiting for step "salary"; retrying "salary" after attempt 5: bank closed`)
	})
}

func TestWorkflow_NamesStepInWrappedError(t *testing.T) {
	for name, wrap := range map[string]func(error) error{
		`step "salary": no money`:                       func(err error) error { return err },
		`pay employee: step "salary": no money (again)`: func(err error) error { return fmt.Errorf("pay employee: %w (again)", err) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pay := scheduler.NewTask[string, string]("pay")
				s := apitest.Start(t,
					scheduler.WithHandler(pay, func(context.Context, string) (string, error) { return "", scheduler.Permanent(errors.New("no money")) }),
					scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) {
						_, err := pay.Step(ctx, "salary", card).Wait(ctx)
						return "", wrap(err)
					}))
				_, err := apitest.Enqueue(t, s, order, "visa").Wait(t.Context())
				if err == nil || !strings.HasSuffix(err.Error(), "attempt 1: "+name) {
					t.Errorf("got %v, want suffix %q", err, name)
				}
			})
		})
	}
}

// Joining an unrelated run's error must not hide or retry the failed steps.
func TestWorkflow_NamesAllStepsOfAJoinedError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pay := scheduler.NewTask[string, string]("pay")
		s := apitest.Start(t,
			scheduler.WithHandler(pay, func(_ context.Context, to string) (string, error) {
				return "", scheduler.Permanent(errors.New("no money for " + to))
			}),
			scheduler.WithHandler(order, func(ctx context.Context, _ string) (string, error) {
				run, err := pay.Enqueue(ctx, scheduler.Current(ctx).Client(), "supplier")
				if err != nil {
					return "", err
				}
				_, other := run.Wait(ctx)
				a, b := pay.Step(ctx, "salary", "employee"), pay.Step(ctx, "rent", "landlord")
				_, first := a.Wait(ctx)
				_, second := b.Wait(ctx)
				return "", errors.Join(other, first, second)
			}))
		_, err := apitest.Enqueue(t, s, order, "visa").Wait(t.Context())
		if want := `: no money for supplier; step "salary": no money for employee; step "rent": no money for landlord`; err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want suffix %q", err, want)
		}
	})
}

// Copying the stack trace to every skipped step would overflow a log entry.
func TestWorkflow_ManyStepsAreSkippedForOneLongError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pay := scheduler.NewTask[string, string]("pay")
		s := apitest.Start(t,
			scheduler.WithHandler(pay, func(context.Context, string) (string, error) {
				return "", scheduler.Permanent(errors.New("no money" + strings.Repeat("\n\tat the bank", 1000)))
			}),
			scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) {
				salary := pay.Step(ctx, "salary", card)
				_, _ = salary.Wait(ctx)
				var letter scheduler.Future[string]
				for i := range 1000 {
					letter = pay.Step(ctx, fmt.Sprint("letter ", i), "", scheduler.Needs(salary))
				}
				return letter.Wait(ctx)
			}))
		_, err := apitest.Enqueue(t, s, order, "visa").Wait(t.Context())
		if want := `: step "letter 999": skipped: step "salary" failed: no money`; err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("got %v, want suffix %q", err, want)
		}
	})
}

func TestWorkflow_ExplainsSkippedStepAndFailedCleanup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tidy := scheduler.NewTask[string, string]("tidy")
		shop := &shop{fail: "charge"}
		s := apitest.Start(t, append(shop.options(),
			scheduler.WithHandler(tidy, func(context.Context, string) (string, error) {
				return "", scheduler.Permanent(errors.New("no broom"))
			}),
			scheduler.WithHandler(scheduler.NewTask[string, string]("tidies"), func(ctx context.Context, _ string) (string, error) {
				tidy.Step(ctx, "sweep", "", scheduler.Finally())
				return "", nil
			}))...)
		failed := apitest.Enqueue(t, s, order, "visa")
		succeeded := apitest.Enqueue(t, s, scheduler.NewTask[string, string]("tidies"), "")
		time.Sleep(time.Minute)

		wantExplanation(t, s, succeeded.ID(), `run succeeded; step "sweep" failed: no broom`)
		for r, err := range s.Runs(t.Context(), scheduler.RunFilter{Parent: failed.ID(), States: []scheduler.RunState{scheduler.Skipped}}) {
			if err != nil || r.Step != "refund" {
				t.Errorf("skipped step = %q, %v; want refund", r.Step, err)
			}
			wantExplanation(t, s, r.ID, `run was skipped: step "charge" failed: no charge`)
		}
	})
}

// Step numbers span retries, so they do not give the current step count.
func TestExplain_OmitsStepCountAfterRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pay := scheduler.NewTask[string, string]("pay")
		var open atomic.Bool
		s := apitest.Start(t,
			scheduler.WithHandler(pay, func(context.Context, string) (string, error) {
				if !open.Load() {
					return "", scheduler.Permanent(errors.New("bank closed"))
				}
				time.Sleep(20 * time.Second)
				return "paid", nil
			}),
			scheduler.WithHandler(order, func(ctx context.Context, card string) (string, error) { return pay.Step(ctx, "salary", card).Wait(ctx) }))
		run := apitest.Enqueue(t, s, order, "visa")
		time.Sleep(time.Second)
		open.Store(true)
		if err := s.RetryNow(t.Context(), run.ID()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		wantExplanation(t, s, run.ID(), `Z; run will finish after step "salary"`)
	})
}
