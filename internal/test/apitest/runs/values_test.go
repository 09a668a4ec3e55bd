package runs_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/big"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A balance needs a pointer to encode Sum, and loses its currency.
type balance struct {
	Sum      big.Int
	currency string
}

const lostCurrency = "runs_test.balance.currency is unexported"

func newBalance(currency string) balance { return balance{*big.NewInt(900), currency} }

var (
	balanceSink   = scheduler.NewTask[balance, string]("sink")
	balanceSource = scheduler.NewTask[string, balance]("source")
	balanceGraph  = scheduler.NewTask[string, balance]("graph")
	balanceInbox  = scheduler.NewTask[int, balance]("inbox")
	balanceServer = scheduler.NewJob[string]("server")
	balanceChain  = scheduler.NewJob[*balance]("chain")
	balanceSignal = scheduler.NewSignal[balance]("signal")
	balanceUpdate = scheduler.NewUpdate[balance, balance]("update")
)

func balanceHandlers(currency string) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(balanceSink, func(_ context.Context, b balance) (string, error) { return b.Sum.String(), nil }),
		scheduler.WithHandler(balanceSource, func(context.Context, string) (balance, error) { return newBalance(currency), nil }),
		scheduler.WithGraph(balanceGraph, func(context.Context, string) (scheduler.Future[balance], error) {
			return scheduler.Value(newBalance(currency)), nil
		}),
		scheduler.WithHandler(balanceInbox, func(ctx context.Context, _ int) (balance, error) { return balanceSignal.Next(ctx).Wait(ctx) }),
		scheduler.WithFunc(balanceChain, func(ctx context.Context, b *balance) error {
			if b != nil {
				return nil
			}
			return balanceChain.ContinueAsNew(ctx, new(newBalance(currency)))
		}),
		scheduler.WithFunc(balanceServer, func(ctx context.Context, currency string) error {
			req, err := balanceUpdate.Receive(ctx, "request").Wait(ctx)
			if err != nil {
				return err
			}
			if err := req.Reply(ctx, balance{req.Value.Sum, currency}, nil); err != nil {
				return req.Reply(ctx, balance{}, err)
			}
			return nil
		}),
	}
}

func runToEnd[In, Out any](ctx context.Context, c scheduler.Client, task scheduler.Task[In, Out], in In) error {
	f, err := task.Enqueue(ctx, c, in)
	if err != nil {
		return err
	}
	return apitest.ErrOf(f.Wait(ctx))
}

// valueRoutes store b from a handler. Reading it back fails unless Sum is a number.
var valueRoutes = map[string]func(ctx context.Context, c scheduler.Client, b balance) error{
	"input": func(ctx context.Context, c scheduler.Client, b balance) error {
		return runToEnd(ctx, c, balanceSink, b)
	},
	"inputs": func(ctx context.Context, c scheduler.Client, b balance) error {
		return apitest.ErrOf(balanceSink.EnqueueMany(ctx, c, []balance{{}, b}))
	},
	"result": func(ctx context.Context, c scheduler.Client, _ balance) error {
		return runToEnd(ctx, c, balanceSource, "")
	},
	"graph": func(ctx context.Context, c scheduler.Client, _ balance) error {
		return runToEnd(ctx, c, balanceGraph, "")
	},
	"continuation": func(ctx context.Context, c scheduler.Client, _ balance) error {
		return runToEnd(ctx, c, balanceChain, nil)
	},
	"task step": func(ctx context.Context, _ scheduler.Client, b balance) error {
		return apitest.ErrOf(balanceSink.Step(ctx, "step", b).Wait(ctx))
	},
	"step from a value": func(ctx context.Context, _ scheduler.Client, b balance) error {
		return apitest.ErrOf(balanceSink.From(ctx, "step", scheduler.Value(b)).Wait(ctx))
	},
	"inline step": func(ctx context.Context, _ scheduler.Client, b balance) error {
		if _, err := scheduler.Step(ctx, "step", func(context.Context) (balance, error) { return b, nil }); err != nil {
			return err
		}
		return scheduler.Sleep(ctx, "replay", 2*time.Minute)
	},
	"checkpoint": func(ctx context.Context, _ scheduler.Client, b balance) error {
		err := scheduler.Current(ctx).Checkpoint(b)
		if err == nil && !scheduler.Current(ctx).Resume(new(balance)) {
			return scheduler.ErrNotFound
		}
		return err
	},
	"stream": func(ctx context.Context, _ scheduler.Client, b balance) error {
		return scheduler.NewStream[balance]("stream").Append(ctx, b)
	},
	"signal": func(ctx context.Context, c scheduler.Client, b balance) error {
		id, err := balanceSignal.SendOrStart(ctx, c, balanceInbox.With(0, scheduler.Unique("key")), b)
		if err != nil {
			return err
		}
		return apitest.ErrOf(balanceInbox.Future(c, id).Wait(ctx))
	},
	"input with a signal": func(ctx context.Context, c scheduler.Client, b balance) error {
		return apitest.ErrOf(balanceSignal.SendOrStart(ctx, c, balanceSink.With(b, scheduler.Unique("key")), balance{}))
	},
	"update": func(ctx context.Context, c scheduler.Client, b balance) error {
		_, _, err := balanceUpdate.CallOrStart(ctx, c, balanceServer.With("", scheduler.Unique("key")), b)
		return err
	},
	"reply": func(ctx context.Context, c scheduler.Client, b balance) error {
		_, _, err := balanceUpdate.CallOrStart(ctx, c, balanceServer.With(b.currency, scheduler.Unique("key")), balance{})
		return err
	},
	"schedule": func(ctx context.Context, c scheduler.Client, b balance) error {
		return scheduler.SchedulesOf(c).Set(ctx, "hourly", scheduler.Every(time.Hour), balanceSink.With(b))
	},
}

func TestLongValues_EveryRoute(t *testing.T) {
	for route, send := range valueRoutes {
		for _, tc := range []struct {
			currency       string
			strict, remote bool
		}{{"EUR", false, false}, {"EUR", true, false}, {"", true, false}, {"EUR", true, true}} {
			t.Run(fmt.Sprintf("%s/%+v", route, tc), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var log apitest.LogBuffer
					sender := scheduler.NewJob[int]("sender", apitest.ExactBackoff(time.Second, 1))
					opts := append(balanceHandlers(tc.currency), log.Capture(slog.LevelWarn), scheduler.WithFunc(sender, func(ctx context.Context, _ int) error {
						return send(ctx, scheduler.Current(ctx).Client(), newBalance(tc.currency))
					}))
					if tc.strict {
						opts = append(opts, scheduler.WithStrictValues())
					}
					var s *scheduler.Scheduler
					if tc.remote {
						s = apitest.Start(t, scheduler.WithTasks("sender"))
						remotetest.StartWorker(t, s, opts...)
					} else {
						s = apitest.Start(t, opts...)
					}

					losses := min(len(tc.currency), 1)
					for range 2 {
						err := runToEnd(t.Context(), s, sender, 0)
						if rejects := tc.strict && losses > 0; (err != nil) != rejects || rejects && !strings.Contains(err.Error(), lostCurrency) {
							t.Errorf("got error %v; want a rejection: %v", err, rejects)
						}
						time.Sleep(time.Second)
					}
					apitest.WantEqual(t, "log lines", log.CountLines("rule=value"), losses)
					if !tc.remote {
						apitest.WantEqual(t, "findings", strings.Count(lintText(t, s, "value"), lostCurrency), losses)
					}
				})
			})
		}
	}
}

// lintText returns the findings of a rule, one per line.
func lintText(t *testing.T, s *scheduler.Scheduler, rule string, declared ...scheduler.Option) string {
	t.Helper()
	found, err := s.Lint(t.Context(), declared...)
	apitest.NoError(t, err)
	var lines []string
	for _, f := range found {
		if string(f.Rule) == rule {
			lines = append(lines, f.Text)
		}
	}
	return strings.Join(lines, "\n")
}

func TestWithStrictValues_RejectsEveryLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		strict, hourly := scheduler.WithStrictValues(), scheduler.Every(time.Hour)
		s := apitest.Start(t, strict, scheduler.WithTasks("sink", "echo"))
		for range 200 { // more than the sample
			apitest.WantErr(t, "Enqueue", apitest.ErrOf(s.Enqueue(t.Context(), balanceSink.With(newBalance("EUR")))), scheduler.ErrInvalid)
		}
		apitest.WantErr(t, "invalid text", apitest.ErrOf(apitest.Echo.Enqueue(t.Context(), s, "caf\xe9")), scheduler.ErrInvalid)

		call := balanceSink.With(newBalance("EUR"))
		declared := scheduler.WithSchedule("hourly", hourly, call)
		apitest.WantErr(t, "Schedule", s.Schedule(t.Context(), "hourly", hourly, call), scheduler.ErrInvalid)
		apitest.WantErr(t, "Lint", apitest.ErrOf(s.Lint(t.Context(), declared)), scheduler.ErrInvalid)
		apitest.WantErr(t, "New", apitest.ErrOf(scheduler.New(declared, strict)), scheduler.ErrInvalid)
		apitest.WantErr(t, "Add", apitest.NewScheduler(t, strict).Add(declared), scheduler.ErrInvalid)
		apitest.WantEqual(t, "stored runs", apitest.Live(t, s), 0)
	})
}

func TestWithStrictValues_AppliesInSchedulertest(t *testing.T) {
	opts := append(balanceHandlers(""), scheduler.WithStrictValues())
	rejects := func(t *testing.T, c scheduler.Client) {
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(balanceSink.Enqueue(t.Context(), c, newBalance("EUR"))), scheduler.ErrInvalid)
		apitest.WantErr(t, "Send", balanceSignal.Send(t.Context(), c, scheduler.NewRunID(), newBalance("EUR")), scheduler.ErrInvalid)
	}
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) { rejects(t, s) }, opts...)
	rejects(t, schedulertest.NewClient(t, opts...))
}

func TestWithStrictValues_RepeatsNoWorkAndReplaysRecordedSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var charges atomic.Int32
		flow := scheduler.NewJob[int]("flow")
		opts := append(balanceHandlers(""), scheduler.WithDataDir(t.TempDir()), scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
			_, err := scheduler.Step(ctx, "charge", func(context.Context) (balance, error) {
				charges.Add(1)
				return newBalance("EUR"), nil
			})
			if err == nil {
				_, err = balanceSink.Step(ctx, "book", newBalance("EUR")).Wait(ctx)
			}
			if err != nil {
				return err
			}
			return scheduler.Sleep(ctx, "pause", time.Minute)
		}))
		s := apitest.Start(t, opts...)
		begun := apitest.Enqueue(t, s, flow, 0).ID()
		time.Sleep(30 * time.Second)
		apitest.Shutdown(t, s)

		s = apitest.Start(t, append(opts, scheduler.WithStrictValues())...)
		later := apitest.Enqueue(t, s, flow, 0).ID()
		time.Sleep(time.Minute)
		apitest.WantState(t, s, begun, scheduler.Succeeded)
		apitest.WantState(t, s, later, scheduler.Failed)
		apitest.WantEqual(t, "charges", charges.Load(), 2)
	})
}

// An errorRecorder collects the failures of a test option.
type errorRecorder struct {
	testing.TB
	apitest.LineRecorder
}

func (r *errorRecorder) Error(args ...any) { r.Add("%v", args) }

func TestCheckInputs_ReportsAnInlineStepWhoseReplayDiffers(t *testing.T) {
	for id, want := range map[any]int{1234567: 1, "1234567": 0} {
		synctest.Test(t, func(t *testing.T) {
			failures := &errorRecorder{TB: t}
			flow := scheduler.NewJob[int]("flow")
			s := apitest.Start(t, schedulertest.CheckInputs(failures), schedulertest.ForceReplay(t), scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
				return apitest.ErrOf(scheduler.Step(ctx, "load", func(context.Context) (map[string]any, error) { return map[string]any{"id": id}, nil }))
			}))
			apitest.Wait(t, apitest.Enqueue(t, s, flow, 0))
			apitest.WantEqual(t, "failures", strings.Count(fmt.Sprint(failures.Take()), `step "load"`), want)
			apitest.WantEqual(t, "findings", strings.Count(lintText(t, s, "value"), "holds int, which is decoded as float64"), want)
		})
	}
}
