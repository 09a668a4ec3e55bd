package runs_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// startScripted starts a node whose runs of job call the function named by their input.
// An input without a function is only logged.
func startScripted(t *testing.T, log *apitest.LineRecorder, script map[string]func(context.Context) error, opts ...scheduler.Option) *scheduler.Scheduler {
	t.Helper()
	return apitest.Start(t, append(opts, scheduler.WithHandler(job, func(ctx context.Context, in string) (string, error) {
		if f := script[in]; f != nil {
			return "", f(ctx)
		}
		log.Add("%s", in)
		return "", nil
	}))...)
}

// waitsOneSecond returns a handler that gives up its permit for a second.
func waitsOneSecond(log *apitest.LineRecorder) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := job.Step(ctx, "step", "step", scheduler.InQueue("other"), scheduler.In(time.Second)).Wait(ctx)
		log.Add("resumed")
		return err
	}
}

func TestResume_HandlerBlockedByKeyLeavesPermitToCleanup(t *testing.T) {
	for name, opts := range map[string][]scheduler.Option{
		"queue limit": {scheduler.WithQueue("q", scheduler.Queue{Limit: 1, KeyLimit: 1})},
		"tenant limit": {
			scheduler.WithQueue("q", scheduler.Queue{KeyLimit: 1}), scheduler.WithTenant(scheduler.AnyTenant, scheduler.Tenant{Limit: 2}),
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LineRecorder
				s := startScripted(t, &log, map[string]func(context.Context) error{
					"waits": waitsOneSecond(&log),
					"fails": func(ctx context.Context) error {
						job.Step(ctx, "undo", "undo", scheduler.Undo())
						time.Sleep(5 * time.Second)
						return scheduler.Permanent(errors.New("declined"))
					},
				}, opts...)
				for _, in := range []string{"waits", "waits", "fails"} {
					apitest.Enqueue(t, s, job, in, keyA)
					synctest.Wait()
				}

				time.Sleep(6 * time.Second)
				apitest.WantLines(t, "executed", log.Take(), "step", "step", "undo", "resumed", "resumed")
			})
		})
	}
}

func TestResume_HandlerBlockedByOneLimitReservesNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LineRecorder
		s := startScripted(t, &log, map[string]func(context.Context) error{
			"waits": waitsOneSecond(&log),
			"slow":  func(context.Context) error { time.Sleep(30 * time.Second); return nil },
		}, scheduler.WithQueue("q", scheduler.Queue{Limit: 2, KeyLimit: 1}))
		apitest.Enqueue(t, s, job, "waits", keyA)
		apitest.Enqueue(t, s, job, "slow", keyA)
		time.Sleep(2 * time.Second)

		apitest.Enqueue(t, s, job, "other key", keyB)
		time.Sleep(time.Second)
		apitest.WantLines(t, "executed", log.Take(), "step", "other key")
		time.Sleep(time.Minute)
	})
}

func TestResume_HandlerPrecedesNewRuns(t *testing.T) {
	for name, opt := range map[string]scheduler.Option{
		"queue limit":  scheduler.WithQueue("q", scheduler.Queue{Limit: 1}),
		"key limit":    scheduler.WithQueue("q", scheduler.Queue{KeyLimit: 1}),
		"tenant limit": scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1}),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LineRecorder
				s := startScripted(t, &log, map[string]func(context.Context) error{
					"waits": func(ctx context.Context) error {
						f, err := job.Enqueue(ctx, scheduler.Current(ctx).Client(), "child", scheduler.InQueue("other"), scheduler.ForTenant("other"), scheduler.In(time.Second))
						if err == nil {
							_, err = f.Wait(ctx)
						}
						log.Add("resumed")
						return err
					},
					"slow": func(context.Context) error { time.Sleep(5 * time.Second); return nil },
				}, opt)
				acme := scheduler.ForTenant("acme")
				apitest.Enqueue(t, s, job, "waits", keyA, acme)
				apitest.Enqueue(t, s, job, "slow", keyA, acme)
				time.Sleep(2 * time.Second)

				apitest.Enqueue(t, s, job, "critical", keyA, acme, scheduler.Priority(scheduler.Critical))
				normal := apitest.Enqueue(t, s, job, "normal", keyA, acme)
				synctest.Wait()
				e, err := s.Explain(t.Context(), normal.ID())
				apitest.NoError(t, err)
				if want := fmt.Sprintf(message.ResumingAhead, 1); name != "key limit" && !strings.HasSuffix(e.Reason, want) {
					t.Errorf("Reason = %q, want it to end with %q", e.Reason, want)
				}
				time.Sleep(4 * time.Second)
				apitest.WantLines(t, "executed", log.Take(), "child", "resumed", "critical", "normal")
			})
		})
	}
}

// Canceled runs leave stale timers, which are compacted together with the ready queue.
func TestLongKeyLimit_BlockedRunsSurviveManyCancellations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log apitest.LineRecorder
		s := startScripted(t, &log, map[string]func(context.Context) error{
			"slow": func(context.Context) error { time.Sleep(time.Second); return nil },
		}, scheduler.WithQueue("q", scheduler.Queue{Limit: 2, KeyLimit: 1}), scheduler.WithQueue("narrow", scheduler.Queue{Limit: 1}))
		narrow := scheduler.InQueue("narrow")
		var runs []scheduler.Future[string]
		for _, opt := range []scheduler.RunOption{keyA, keyA, keyB, scheduler.Key("c"), narrow, narrow} {
			runs = append(runs, apitest.Enqueue(t, s, job, "slow", opt))
		}

		for range 1100 {
			apitest.NoError(t, s.Cancel(t.Context(), apitest.Enqueue(t, s, job, "", scheduler.InQueue("other"), scheduler.In(time.Hour)).ID()))
		}
		time.Sleep(time.Minute)
		for _, r := range runs {
			apitest.WantState(t, s, r.ID(), scheduler.Succeeded)
		}
	})
}

// Other tenants keep the queue full, and the handler's tenant keeps its own limit full in
// another queue. The two limits never have room at the same instant.
func TestResume_HandlerDoesNotStarveBetweenTwoLimits(t *testing.T) {
	for name, took := range map[string]time.Duration{"short runs": 7 * time.Second, "long runs": 100 * time.Second} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LineRecorder
				s := startScripted(t, &log, map[string]func(context.Context) error{
					"waits": func(ctx context.Context) error {
						f, err := job.Enqueue(ctx, scheduler.Current(ctx).Client(), "child", scheduler.InQueue("other"), scheduler.ForTenant("other"), scheduler.In(time.Second))
						if err == nil {
							_, err = f.Wait(ctx)
						}
						return err
					},
					"slow": func(ctx context.Context) error { clock.Sleep(ctx, took); return nil },
				}, scheduler.WithQueue("q", scheduler.Queue{Limit: 1}), scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1}))
				acme := scheduler.ForTenant("acme")
				waiting := apitest.Enqueue(t, s, job, "waits", acme)
				for _, opts := range [][]scheduler.RunOption{nil, {acme, scheduler.InQueue("other")}} {
					time.Sleep(100 * time.Millisecond)
					for range 10 {
						apitest.Enqueue(t, s, job, "slow", opts...)
					}
				}

				time.Sleep(5 * took)
				apitest.WantState(t, s, waiting.ID(), scheduler.Succeeded)
				time.Sleep(time.Hour)
			})
		})
	}
}
