package remote_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// wantKept checks a run's late results, and that exactly these are reported.
func (w *fixture) wantKept(id scheduler.RunID, want ...string) {
	w.t.Helper()
	w.wantLateResults(id, want...)
	if len(want) == 0 {
		w.wantProblems("late_result")
	} else {
		w.wantProblems("late_result", id.String())
	}
}

func (w *fixture) wantLateResults(id scheduler.RunID, want ...string) {
	w.t.Helper()
	run, err := apitest.Get(w.t, w.s, id).Plain(w.t.Context(), w.s)
	apitest.NoError(w.t, err)
	var got []string
	for _, late := range run.LateResults {
		got = append(got, fmt.Sprintf("%d %s %s %s%s", late.Number, late.Worker, late.Outcome, []byte(late.Result), late.Error))
	}
	apitest.WantLines(w.t, "late results", got, want...)
	w.wantEdgeNamed(id, len(want) > 0)
}

var checkout = scheduler.NewTask[string, int]("checkout")

// startCheckout starts a workflow whose step "pay" takes seven seconds on the worker "edge".
func startCheckout(t *testing.T, shape string) (*fixture, scheduler.Future[int]) {
	t.Helper()
	w := serveWith(t, apitest.TinyRunCache, scheduler.WithHandler(checkout, func(ctx context.Context, shape string) (int, error) {
		paid := block.Step(ctx, "pay", 7, scheduler.AtMostOnce())
		switch shape {
		case "compensated":
			block.Step(ctx, "restock", 30, scheduler.Undo())
		case "parallel":
			if err := scheduler.Sleep(ctx, "ship", 5*time.Minute); err != nil {
				return 0, err
			}
		}
		return paid.Wait(ctx)
	}))
	w.startWorker(w.config("edge"), worksFor)
	if shape == "paused" {
		return w, apitest.Enqueue(t, w.s, checkout, shape, scheduler.PauseOnFailure(time.Hour))
	}
	return w, apitest.Enqueue(t, w.s, checkout, shape)
}

func TestLongKeptResult_OfStep(t *testing.T) {
	for shape, resolved := range map[string]bool{"plain": true, "paused": true, "compensated": false, "parallel": false} {
		t.Run(shape+"/brief outage", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, f := startCheckout(t, shape)
				w.outage(time.Minute, func() {
					if shape != "parallel" { // which waits for its timer
						w.wantEdgeNamed(f.ID(), true)
					}
				})
				time.Sleep(3 * time.Minute)
				apitest.WantEqual(t, "result", result(w, f), 7)
				w.wantKept(apitest.Steps(t, w.s, f.ID())["pay"].ID)
			})
		})
		t.Run(shape+"/long outage", func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, f := startCheckout(t, shape)
				w.outage(3*time.Minute, func() {})
				time.Sleep(2 * time.Minute)
				pay := apitest.Steps(t, w.s, f.ID())["pay"]
				w.wantKept(pay.ID, "1 edge succeeded 7")
				apitest.WantEqual(t, "resolved", pay.State == scheduler.Succeeded, resolved)

				if resolved {
					apitest.NoError(t, w.s.RetryNow(t.Context(), f.ID()))
				} else {
					apitest.NoError(t, apitest.ErrOf(w.s.Resolve(t.Context(), pay.ID, pay.LateResults[0].Result)))
				}
				w.wantProblems("late_result")
				if shape != "compensated" {
					apitest.WantEqual(t, "result", result(w, f), 7)
				}
			})
		})
	}
}

func TestLongKeptResult_AfterRunMovedOn(t *testing.T) {
	cancel := func(w *fixture, id scheduler.RunID) { apitest.NoError(w.t, w.s.Cancel(w.t.Context(), id)) }
	resolve := func(w *fixture, id scheduler.RunID) {
		apitest.NoError(w.t, apitest.ErrOf(w.s.Resolve(w.t.Context(), id, 9)))
	}
	retry := func(w *fixture, id scheduler.RunID) {
		apitest.NoError(w.t, w.s.RetryNow(w.t.Context(), id))
		w.startWorker(w.config("heir"), worksFor)
	}
	restart := func(w *fixture, id scheduler.RunID) {
		cancel(w, id)
		retry(w, id)
	}
	for name, tt := range map[string]struct {
		outage time.Duration
		action func(*fixture, scheduler.RunID)
		late   error
		state  scheduler.RunState
		want   string
	}{
		"canceled":             {time.Minute, cancel, nil, scheduler.Canceled, "1 edge succeeded 1"},
		"canceled, failure":    {time.Minute, cancel, errors.New("declined"), scheduler.Canceled, "1 edge failed declined"},
		"canceled and retried": {time.Minute, restart, nil, scheduler.Running, "0 edge succeeded 1"},
		"retried":              {3 * time.Minute, retry, nil, scheduler.Running, "1 edge succeeded 1"},
		"resolved, failure":    {3 * time.Minute, resolve, errors.New("declined"), scheduler.Succeeded, "1 edge failed declined"},
		"session forgotten":    {15 * time.Minute, resolve, nil, scheduler.Succeeded, "1 edge succeeded 1"},
	} {
		t.Run(name, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				handler, _ := failsFirst(tt.late)
				w.startWorker(w.config("edge"), handler)
				f := apitest.Enqueue(t, w.s, block, 120, scheduler.AtMostOnce())
				w.outage(tt.outage, func() { tt.action(w, f.ID()) })
				apitest.WantState(t, w.s, f.ID(), tt.state)
				time.Sleep(2 * time.Minute)
				if tt.state == scheduler.Succeeded && tt.late == nil { // the late result confirms the resolution
					w.wantLateResults(f.ID(), tt.want)
					w.wantProblems("late_result")
				} else {
					w.wantKept(f.ID(), tt.want)
				}

				apitest.NoError(t, w.s.DeleteRun(t.Context(), f.ID()))
				w.wantProblems("late_result")
			})
		})
	}
}

func TestLongKeptResult_OfHandlerThatOutlivesItsLease(t *testing.T) {
	for name, tt := range map[string]struct {
		policy scheduler.RunOption
		level  uint16
		state  scheduler.RunState
		want   []string
	}{
		"at most once":  {scheduler.AtMostOnce(), store.FormatLevel, scheduler.Failed, []string{"1 edge canceled 7"}},
		"retries":       {apitest.ExactBackoff(time.Hour, 5), store.FormatLevel, scheduler.Scheduled, nil},
		"earlier level": {scheduler.AtMostOnce(), store.Level5, scheduler.Failed, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := serveWith(t, apitest.WithMaxLevel(tt.level))
				handler, _ := countStarts(time.Minute, 7)
				edge := w.startWorker(w.impatient(), handler)
				f := apitest.Enqueue(t, w.s, block, 0, tt.policy)
				w.outage(25*time.Second, func() {})
				apitest.WantState(t, w.s, f.ID(), tt.state)
				w.wantKept(f.ID(), tt.want...)
				apitest.NoError(t, edge.stop()) // no report is stuck
			})
		})
	}
}

func TestLongKeptResult_IsReportedOnceForADay(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cfg := w.config("edge")
		cfg.Dir = t.TempDir()
		edge := w.startWorker(cfg, worksFor)
		f := apitest.Enqueue(t, w.s, block, 3, scheduler.AtMostOnce())
		saved := t.TempDir()
		w.outage(time.Minute, func() {
			apitest.NoError(t, f.Cancel(t.Context()))
			apitest.NoError(t, os.CopyFS(saved, os.DirFS(cfg.Dir)))
		})
		apitest.NoError(t, edge.stop())

		time.Sleep(23 * time.Hour)
		cfg.Dir = saved // so that the result is delivered again
		apitest.NoError(t, w.startWorker(cfg, worksFor).stop())
		w.wantKept(f.ID(), "1 edge succeeded 3")
		time.Sleep(time.Hour)
		w.wantProblems("late_result")
	})
}

func TestKeptResult_NoneWithoutOutage(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("edge"), worksFor, scheduler.WithHandler(echo, func(ctx context.Context, in string) (string, error) {
			<-ctx.Done()
			return in, nil
		}))
		limit := 2 * time.Second
		timedOut := apitest.Enqueue(t, w.s, block, 60, scheduler.AtMostOnce(), scheduler.Timeout(limit-time.Millisecond), scheduler.TotalTimeout(limit))
		canceled := apitest.Enqueue(t, w.s, echo, "partial", scheduler.AtMostOnce())
		time.Sleep(time.Second)
		apitest.NoError(t, canceled.Cancel(t.Context()))
		time.Sleep(5 * time.Second)
		w.wantKept(timedOut.ID())
		w.wantKept(canceled.ID())
	})
}

func TestKeptResult_IsEncodedLikeAResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := serveWith(t, scheduler.WithCodec(reverseCodec{}))
		cfg := w.config("edge")
		cfg.Codec = reverseCodec{}
		w.startWorker(cfg, worksFor)
		f := apitest.Enqueue(t, w.s, block, 12, scheduler.AtMostOnce())
		w.outage(25*time.Second, func() { apitest.NoError(t, f.Cancel(t.Context())) })
		w.wantKept(f.ID(), "1 edge succeeded 12")
		if stored := apitest.Get(t, w.s, f.ID()).LateResults[0].Result; string(stored) == "12" {
			t.Error("the stored result is not encoded")
		}
	})
}
