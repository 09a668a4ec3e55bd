package remote_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
	"github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// outage disconnects the worker "edge" after a second, calls meanwhile after d, and then
// gives the worker time to reconnect.
func (w *fixture) outage(d time.Duration, meanwhile func()) {
	time.Sleep(time.Second)
	w.partition("edge", "a", true)
	time.Sleep(d)
	meanwhile()
	w.partition("edge", "a", false)
	time.Sleep(time.Minute)
}

func TestLongLateResult_ReplacesLostAttempt(t *testing.T) {
	policies := map[string]scheduler.RunOption{
		"retries": apitest.ExactBackoff(time.Second, 5), "one attempt": apitest.ExactBackoff(time.Second, 1), "at most once": scheduler.AtMostOnce(),
	}
	for name, policy := range policies {
		for _, d := range []time.Duration{25 * time.Second, 15 * time.Minute} { // the latter outlasts the session
			for _, restart := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%v/restart=%t", name, d, restart), func(t *testing.T) {
					withNode(t, func(t *testing.T, w *fixture) {
						handler, starts := countStarts(3*time.Second, 7)
						cfg := w.config("edge")
						cfg.Dir = t.TempDir()
						first := w.startWorker(cfg, handler)
						f := apitest.Enqueue(t, w.s, block, 0, policy)
						w.outage(d, func() {
							apitest.WantEqual(t, "lost attempts", len(apitest.Get(t, w.s, f.ID()).Attempts), 1)
							if restart {
								saved := os.DirFS(cfg.Dir)
								cfg.Dir = t.TempDir()
								apitest.NoError(t, os.CopyFS(cfg.Dir, saved))
								_ = first.stop() // it lists the undelivered result
								w.startWorker(cfg, handler)
							}
						})

						apitest.WantEqual(t, "result", result(w, f), 7)
						w.wantStartedOnce(f.ID(), starts)
						if r := apitest.Get(t, w.s, f.ID()); r.Crashes+len(r.Attempts) > 0 || r.OutcomeUnknown || r.Error != "" {
							t.Errorf("run = %+v, want no trace of the loss", r)
						}
						result(w, apitest.Enqueue(t, w.s, block, 0)) // the worker has capacity again
					})
				})
			}
		}
	}
}

func TestLateResult_PrecedesNewAssignments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := serveNode(t, grpc.UnaryInterceptor(func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			if info.FullMethod == remotepb.Workers_Report_FullMethodName && time.Now().Minute() == 0 { // until long after the reconnect
				return nil, errors.New("not yet")
			}
			return next(ctx, req)
		}))
		handler, starts := countStarts(3*time.Second, 7)
		w.startWorker(w.config("edge"), handler)
		f := apitest.Enqueue(t, w.s, block, 0, apitest.ExactBackoff(time.Second, 5))
		w.outage(25*time.Second, func() {})
		result(w, f)
		w.wantStartedOnce(f.ID(), starts)
	})
}

func TestLongLateResult_NeedsAuthorizationWithoutSession(t *testing.T) {
	var revoked atomic.Bool
	withNode(t, func(t *testing.T, w *fixture) {
		handler, _ := countStarts(3*time.Second, 7)
		w.startWorker(w.config("edge"), handler)
		f := apitest.Enqueue(t, w.s, block, 0, scheduler.AtMostOnce())
		w.outage(15*time.Minute, func() { revoked.Store(true) })
		apitest.WantState(t, w.s, f.ID(), scheduler.Failed)
	}, remote.Authorize(func(context.Context, remote.Access) error {
		if revoked.Load() {
			return errors.New("revoked")
		}
		return nil
	}))
}

func TestLateResult_FailureFollowsRetryPolicy(t *testing.T) {
	for attempts, policy := range map[int]scheduler.RunOption{1: scheduler.AtMostOnce(), 2: apitest.ExactBackoff(time.Second, 2)} {
		withNode(t, func(t *testing.T, w *fixture) {
			w.startWorker(w.config("edge"), scheduler.WithHandler(block, func(context.Context, int) (int, error) {
				time.Sleep(3 * time.Second)
				return 0, errors.New("declined")
			}))
			f := apitest.Enqueue(t, w.s, block, 0, policy)
			w.outage(25*time.Second, func() {})
			r := apitest.Get(t, w.s, f.ID())
			if r.State != scheduler.Failed || r.OutcomeUnknown || len(r.Attempts) != attempts || r.Attempts[0].Error != "declined" {
				t.Errorf("run = %+v, want %d declined attempts", r, attempts)
			}
		})
	}
}

func TestLateResult_YieldsToAnotherWorker(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		quick, _ := countStarts(3*time.Second, 1)
		slow, starts := countStarts(time.Minute, 2)
		w.startWorker(w.config("edge"), quick)
		f := apitest.Enqueue(t, w.s, block, 0, apitest.ExactBackoff(time.Second, 5))
		w.startWorker(w.config("heir"), slow)
		w.outage(15*time.Second, func() { apitest.WantEqual(t, "starts on the other worker", starts.Load(), 1) })
		apitest.WantEqual(t, "result", result(w, f), 2)
	})
}

func TestLateResult_LeavesCanceledRun(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		handler, _ := countStarts(3*time.Second, 1)
		w.startWorker(w.config("edge"), handler)
		f := apitest.Enqueue(t, w.s, block, 0)
		w.outage(25*time.Second, func() { apitest.NoError(t, f.Cancel(t.Context())) })
		apitest.WantState(t, w.s, f.ID(), scheduler.Canceled)
	})
}

// serveWith serves a single node that has the given options.
func serveWith(t *testing.T, opts ...scheduler.Option) *fixture {
	t.Helper()
	w := &fixture{t: t, net: newNetwork(), s: apitest.Start(t, opts...)}
	w.serve("a", w.s)
	return w
}

func TestLateResult_IsDiscardedAtEarlierLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := serveWith(t, apitest.WithMaxLevel(store.Level4))
		handler, starts := countStarts(3*time.Second, 1)
		w.startWorker(w.config("edge"), handler)
		f := apitest.Enqueue(t, w.s, block, 0)
		w.outage(25*time.Second, func() {})
		result(w, f)
		apitest.WantEqual(t, "starts", starts.Load(), 2)
	})
}

func TestLateResult_CountsForItsSchedule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var recovered atomic.Int32
		w := serveWith(t, scheduler.WithOnRecovered(func(context.Context, scheduler.Run) { recovered.Add(1) }))
		handler, starts := countStarts(3*time.Second, 1)
		w.startWorker(w.config("edge"), handler)
		apitest.NoError(t, w.s.Schedule(t.Context(), "export", scheduler.Cron("0 12 * * *"), block.With(0, scheduler.AtMostOnce())))
		apitest.NoError(t, w.s.Schedule(t.Context(), "mail", scheduler.AfterAll("export"), block.With(0)))
		apitest.NoError(t, apitest.ErrOf(w.s.RunNow(t.Context(), "export")))
		w.outage(25*time.Second, func() {})
		apitest.WantEqual(t, "starts, with that of the dependent schedule", starts.Load(), 2)
		apitest.WantEqual(t, "recoveries", recovered.Load(), 1)
	})
}

func TestLongLateResult_NeverChangesWhatAWorkflowActsOn(t *testing.T) {
	flow := scheduler.NewTask[string, int]("flow")
	for shape, want := range map[string]int{"retried step": 7, "fails": 7, "falls back": -1} {
		t.Run(shape, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := serveWith(t, apitest.TinyRunCache, scheduler.WithHandler(flow, func(ctx context.Context, shape string) (int, error) {
					if shape == "retried step" {
						return block.Step(ctx, "pay", 0).Wait(ctx)
					}
					n, err := block.Step(ctx, "pay", 0, scheduler.AtMostOnce()).Wait(ctx)
					if err != nil && shape == "falls back" {
						return -1, scheduler.Sleep(ctx, "fallback", 5*time.Minute)
					}
					return n, err
				}))
				handler, starts := countStarts(3*time.Second, 7)
				w.startWorker(w.config("edge"), handler)
				f := apitest.Enqueue(t, w.s, flow, shape)
				w.outage(25*time.Second, func() {})
				if shape == "fails" {
					apitest.WantState(t, w.s, f.ID(), scheduler.Failed)
					apitest.NoError(t, w.s.RetryNow(t.Context(), f.ID()))
				}
				apitest.WantEqual(t, "result", result(w, f), want)
				apitest.WantEqual(t, "starts", starts.Load(), 1)
			})
		})
	}
}
