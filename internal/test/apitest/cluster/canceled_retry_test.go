package cluster_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

// startAndCancel cancels a run once its handler has started.
func startAndCancel(t *testing.T, s *scheduler.Scheduler, call scheduler.Call) scheduler.RunID {
	t.Helper()
	id, err := s.Enqueue(t.Context(), call)
	apitest.NoError(t, err)
	time.Sleep(5 * time.Second)
	apitest.NoError(t, s.Cancel(t.Context(), id))
	return id
}

func TestLongRetryNow_RefusesRunThatIsEnding(t *testing.T) {
	flow := scheduler.NewTask[string, string]("flow")
	handleFlow := scheduler.WithHandler(flow, func(ctx context.Context, kind string) (string, error) {
		if kind == "inline" {
			return scheduler.Step(ctx, "work", func(ctx context.Context) (string, error) {
				<-ctx.Done()
				time.Sleep(time.Minute)
				return "", ctx.Err()
			})
		}
		rollsBack.Step(ctx, "tidy", 0, scheduler.Finally())
		return rollsBack.Step(ctx, "work", time.Minute).Wait(ctx)
	})
	for name, call := range map[string]scheduler.Call{
		"ordered":     rollsBack.With(time.Minute, scheduler.InQueue("ordered"), scheduler.Key("account")),
		"debounced":   rollsBack.With(time.Minute, scheduler.Debounce("account", 0)),
		"inline step": flow.With("inline"),
		"cleanup":     flow.With("cleanup"),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, rollsBackHandler(), handleFlow, scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true}))
				id := startAndCancel(t, s, call)
				apitest.WantErr(t, "RetryNow", s.RetryNow(t.Context(), id), scheduler.ErrConflict)
				plan, err := s.PlanRetry(t.Context(), id)
				apitest.NoError(t, err)
				apitest.WantEqual(t, "the plan has a refusal", plan.Refusal != "", true)
				n, err := s.RetryMany(t.Context(), scheduler.RunFilter{Tasks: []string{call.Task()}})
				apitest.NoError(t, err)
				apitest.WantEqual(t, "retried runs", n, 0)

				time.Sleep(2 * time.Minute)
				apitest.WantState(t, s, id, scheduler.Canceled)
				apitest.NoError(t, s.RetryNow(t.Context(), id))
				time.Sleep(time.Second)
				if err := s.Cancel(t.Context(), id); err == nil { // a step that starts over
					time.Sleep(2 * time.Minute)
				}
			})
		})
	}
}

func TestLongExclusive_RetryWaitsWithoutEdition(t *testing.T) {
	device := scheduler.NewTask[string, string]("device", scheduler.Exclusive(), scheduler.TotalTimeout(time.Minute), scheduler.Timeout(scheduler.NoTimeout), inSerial)
	flow := scheduler.NewTask[string, string]("flow", scheduler.TotalTimeout(time.Minute), scheduler.Timeout(scheduler.NoTimeout))
	for name, c := range map[string]struct {
		call    scheduler.Call
		remote  bool
		edition bool
	}{
		"node":                        {call: device.With("")},
		"remote worker":               {call: device.With(""), remote: true},
		"step":                        {call: flow.With("")},
		"canceled while it waits":     {call: device.With("waits")},
		"yields its permit afterward": {call: device.With("yields"), edition: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log apitest.LineRecorder
				first := make(chan struct{}, 1)
				first <- struct{}{}
				opts := []scheduler.Option{
					rollsBackHandler(),
					scheduler.WithHandler(flow, func(ctx context.Context, _ string) (string, error) { return device.Step(ctx, "print", "").Wait(ctx) }),
					scheduler.WithHandler(device, func(ctx context.Context, how string) (string, error) {
						log.Add("start")
						defer log.Add("end")
						select {
						case <-first:
						default:
							return "", nil
						}
						if how == "waits" {
							_, _ = enqueueAndWait(ctx, scheduler.In(time.Hour))
						}
						<-ctx.Done()
						if how == "yields" {
							_, _ = enqueueAndWait(context.WithoutCancel(ctx), inSerial)
						}
						time.Sleep(5 * time.Minute)
						return "", ctx.Err()
					}),
				}
				if c.edition {
					opts = append(opts, withEdition)
				}
				var s *scheduler.Scheduler
				if c.remote {
					s = apitest.Start(t, serialQueue)
					remotetest.StartWorker(t, s, opts...)
				} else {
					s = apitest.Start(t, append(opts, serialQueue)...)
				}

				id := startAndCancel(t, s, c.call)
				apitest.NoError(t, s.RetryNow(t.Context(), id))
				other := apitest.Enqueue(t, s, rollsBack, 0, inSerial).ID()
				time.Sleep(4 * time.Minute)
				apitest.WantState(t, s, other, scheduler.Succeeded) // only the retry waits
				apitest.WantLines(t, "attempts", log.Take(), "start")

				time.Sleep(2 * time.Minute)
				apitest.WantLines(t, "attempts", log.Take(), "end", "start", "end")
				apitest.WantState(t, s, id, scheduler.Succeeded)
			})
		})
	}
}

func TestExclusive_WorkflowContinuesWithoutCanceledStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		flow := scheduler.NewTask[string, string]("flow")
		s := apitest.Start(t, rollsBackHandler(), scheduler.WithHandler(flow, func(ctx context.Context, _ string) (string, error) {
			_, _ = rollsBack.Step(ctx, "print", 8*time.Minute, scheduler.Exclusive(), scheduler.TotalTimeout(time.Minute)).Wait(ctx)
			return "fallback", scheduler.Sleep(ctx, "pause", 2*time.Minute)
		}))
		id := apitest.Enqueue(t, s, flow, "").ID()
		time.Sleep(4 * time.Minute)
		apitest.WantState(t, s, id, scheduler.Succeeded)
		time.Sleep(10 * time.Minute)
	})
}

func TestLongExclusive_RetryWaitsAcrossFailover(t *testing.T) {
	onFollower(t, store.FormatLevel, func(w *apitest.SimCluster, holder string, there scheduler.RunOption) {
		t, s := w.T, w.Nodes[holder]
		id := startAndCancel(t, s, rollsBack.With(2*time.Minute, scheduler.Exclusive(), there))
		returns := time.Now().Add(2 * time.Minute)
		apitest.NoError(t, s.RetryNow(t.Context(), id))
		restartNode(w, w.Leader())

		time.Sleep(time.Until(returns) - 5*time.Second)
		for _, node := range w.Nodes {
			wantHeldBy(t, node, id, "overlap", id)
		}
		time.Sleep(10 * time.Second)
		apitest.WantState(t, s, id, scheduler.Succeeded)
	})
}

func TestLongRetryAfterCancel_IsUnchangedAtLevel9(t *testing.T) {
	onFollower(t, store.Level9, func(w *apitest.SimCluster, holder string, there scheduler.RunOption) {
		t, s := w.T, w.Nodes[holder]
		exclusive := startAndCancel(t, s, rollsBack.With(time.Minute, scheduler.Exclusive(), there))
		ending := startAndCancel(t, s, rollsBack.With(time.Minute, scheduler.Debounce("account", 0), there))
		apitest.NoError(t, s.RetryNow(t.Context(), exclusive))
		apitest.NoError(t, s.RetryNow(t.Context(), ending))
		time.Sleep(5 * time.Second)
		apitest.WantState(t, s, exclusive, scheduler.Succeeded)
		time.Sleep(time.Minute)
		apitest.WantState(t, s, ending, scheduler.Canceled)
	})
}
