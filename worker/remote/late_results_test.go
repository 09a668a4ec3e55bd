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

// impatient configures the worker "edge" so that all its leases expire after ten seconds.
func (w *fixture) impatient(nodes ...string) remote.Config {
	cfg := w.config("edge", nodes...)
	cfg.Patience = 10 * time.Second
	return cfg
}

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
						cfg := w.impatient()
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
						w.wantProblems("late_result")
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
		w.startWorker(w.impatient(), handler)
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
		w.startWorker(w.impatient(), handler)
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
			w.startWorker(w.impatient(), scheduler.WithHandler(block, func(context.Context, int) (int, error) {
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
		w.startWorker(w.impatient(), quick)
		f := apitest.Enqueue(t, w.s, block, 0, apitest.ExactBackoff(time.Second, 5))
		w.startWorker(w.config("heir"), slow)
		w.outage(15*time.Second, func() { apitest.WantEqual(t, "starts on the other worker", starts.Load(), 1) })
		apitest.WantEqual(t, "result", result(w, f), 2)
	})
}

func TestLateResult_LeavesCanceledRun(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		handler, _ := countStarts(3*time.Second, 1)
		w.startWorker(w.impatient(), handler)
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
		w.startWorker(w.impatient(), handler)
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
		w.startWorker(w.impatient(), handler)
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
				w.startWorker(w.impatient(), handler)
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

// failsFirst handles block in three seconds. Its first call returns err, and each call its number.
func failsFirst(err error) (handler scheduler.Option, starts *atomic.Int32) {
	starts = new(atomic.Int32)
	return scheduler.WithHandler(block, func(context.Context, int) (int, error) {
		n := int(starts.Add(1))
		time.Sleep(3 * time.Second)
		if n == 1 {
			return n, err
		}
		return n, nil
	}), starts
}

func TestLongLateResult_AfterOperatorAction(t *testing.T) {
	retry := func(w *fixture, id scheduler.RunID) error { return w.s.RetryNow(w.t.Context(), id) }
	resolve := func(w *fixture, id scheduler.RunID) error { return apitest.ErrOf(w.s.Resolve(w.t.Context(), id, 9)) }
	for name, tt := range map[string]struct {
		action func(*fixture, scheduler.RunID) error
		late   error
		result int
		starts int32
	}{
		"success replaces a retry":    {retry, nil, 1, 1},
		"failure leaves a retry":      {retry, errors.New("declined"), 2, 2},
		"success leaves a resolution": {resolve, nil, 9, 1},
		"failure leaves a resolution": {resolve, errors.New("declined"), 9, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				handler, starts := failsFirst(tt.late)
				w.startWorker(w.impatient(), handler)
				f := apitest.Enqueue(t, w.s, block, 0, scheduler.AtMostOnce(), scheduler.Unique("k"))
				w.outage(25*time.Second, func() { apitest.NoError(t, tt.action(w, f.ID())) })
				apitest.WantEqual(t, "result", result(w, f), tt.result)
				apitest.WantEqual(t, "starts", starts.Load(), tt.starts)
			})
		})
	}
}

func TestLongLateResult_LeavesKeyWithItsNextHolder(t *testing.T) {
	for name, key := range map[string]scheduler.RunOption{
		"ordered": scheduler.Key("k"), "unique": scheduler.Unique("k"), "debounce": scheduler.Debounce("k", 100*time.Millisecond),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := serveWith(t, scheduler.WithQueue("ordered", scheduler.Queue{Ordered: true}))
				opts := []scheduler.RunOption{key, scheduler.InQueue(name), scheduler.AtMostOnce()}
				quick, quickStarts := countStarts(3*time.Second, 1)
				slow, slowStarts := countStarts(5*time.Minute, 2)
				w.startWorker(w.impatient(), quick)
				first := apitest.Enqueue(t, w.s, block, 0, opts...)
				w.outage(25*time.Second, func() {
					w.startWorker(w.config("heir"), slow)
					apitest.Enqueue(t, w.s, block, 0, opts...)
					time.Sleep(time.Second)
				})
				apitest.WantEqual(t, "result", result(w, first), 1)

				_, err := w.s.Enqueue(t.Context(), block.With(0, opts...))
				apitest.WantEqual(t, "third run is rejected", err != nil, name == "unique")
				time.Sleep(time.Minute)
				apitest.WantEqual(t, "starts", quickStarts.Load()+slowStarts.Load(), 2)
			})
		})
	}
}

func TestLongLateResult_KeepsOrder(t *testing.T) {
	for late, attempts := range map[error]int{nil: 1, errors.New("declined"): 2, scheduler.Snooze(time.Minute): 2} {
		synctest.Test(t, func(t *testing.T) {
			w := serveWith(t, scheduler.WithQueue("q", scheduler.Queue{Ordered: true}))
			opts := []scheduler.RunOption{scheduler.InQueue("q"), scheduler.Key("k"), scheduler.Exclusive(), apitest.ExactBackoff(5*time.Second, 5)}
			handler, _ := failsFirst(late)
			w.startWorker(w.impatient(), handler)
			first := apitest.Enqueue(t, w.s, block, 0, opts...)
			second := apitest.Enqueue(t, w.s, block, 0, opts...)
			w.outage(time.Minute, func() {})
			apitest.WantEqual(t, "last call of the first run", result(w, first), attempts)
			apitest.WantEqual(t, "call of the second run", result(w, second), attempts+1)
		})
	}
}

func TestLateResult_StoppedHandlerStaysUnknown(t *testing.T) {
	for name, opt := range map[string]scheduler.RunOption{"cutoff": scheduler.Exclusive(), "reported cancellation": scheduler.Key("k")} {
		t.Run(name, func(t *testing.T) {
			withNode(t, func(t *testing.T, w *fixture) {
				w.startWorker(w.impatient(), scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
					time.Sleep(3 * time.Second)
					return 0, scheduler.Current(ctx).Checkpoint("paid")
				}))
				f := apitest.Enqueue(t, w.s, block, 0, scheduler.AtMostOnce(), opt)
				w.outage(time.Minute, func() {})
				apitest.WantEqual(t, "OutcomeUnknown", apitest.Get(t, w.s, f.ID()).OutcomeUnknown, true)
			})
		})
	}
}

func TestLongLateResult_IsCompensated(t *testing.T) {
	flow, refund := scheduler.NewTask[int, int]("flow"), scheduler.NewTask[int, int]("refund")
	synctest.Test(t, func(t *testing.T) {
		var refunded atomic.Int32
		w := serveWith(t, scheduler.WithHandler(flow, func(ctx context.Context, _ int) (int, error) {
			paid := block.Step(ctx, "pay", 0)
			refund.From(ctx, "refund", paid, scheduler.Undo())
			return paid.Wait(ctx)
		}), scheduler.WithHandler(refund, func(_ context.Context, amount int) (int, error) {
			refunded.Add(int32(amount))
			return 0, nil
		}))
		handler, starts := countStarts(3*time.Second, 7)
		w.startWorker(w.impatient(), handler)
		f := apitest.Enqueue(t, w.s, flow, 0)
		w.outage(25*time.Second, func() { apitest.NoError(t, f.Cancel(t.Context())) })
		apitest.WantState(t, w.s, f.ID(), scheduler.Canceled)
		apitest.WantEqual(t, "refunded", refunded.Load(), 7)
		apitest.WantEqual(t, "starts", starts.Load(), 1)
	})
}

func TestLongLateResult_ReachesEveryNode(t *testing.T) {
	for _, via := range []string{"a", "b", "c"} {
		withCluster(t, func(t *testing.T, w *clusterFixture) {
			w.s = w.Nodes[via]
			handler, starts := countStarts(3*time.Second, 7)
			w.startWorker(w.impatient(via), handler, scheduler.WithConcurrency(2))
			failed := apitest.Enqueue(t, w.s, block, 0, scheduler.AtMostOnce())
			pending := apitest.Enqueue(t, w.s, block, 0)
			time.Sleep(time.Second)
			w.partition("edge", via, true)
			time.Sleep(25 * time.Second)
			apitest.WantState(t, w.s, failed.ID(), scheduler.Failed)

			w.partition("edge", via, false)
			time.Sleep(time.Minute)
			for _, s := range w.Nodes {
				apitest.WantState(t, s, failed.ID(), scheduler.Succeeded)
				apitest.WantState(t, s, pending.ID(), scheduler.Succeeded)
			}
			apitest.WantEqual(t, "starts", starts.Load(), 2)
		})
	}
}

func TestLateResult_RejectedStreamItemsStayUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var detached atomic.Bool // so that only the rejection tells the worker of the loss
		w := serveNode(t, grpc.StreamInterceptor(func(srv any, s grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler) error {
			if detached.Load() {
				<-s.Context().Done()
				return s.Context().Err()
			}
			return next(srv, s)
		}))
		events := scheduler.NewStream[string]("events")
		w.startWorker(w.impatient(), scheduler.WithHandler(block, func(ctx context.Context, _ int) (int, error) {
			err := events.Append(ctx, "paying")
			time.Sleep(24 * time.Second)
			return 0, errors.Join(err, events.Append(ctx, "paid"))
		}))
		f := apitest.Enqueue(t, w.s, block, 0, scheduler.AtMostOnce())
		w.outage(25*time.Second, func() { detached.Store(true) })
		detached.Store(false)
		w.wantKept(f.ID(), "1 edge canceled 0")
		apitest.WantEqual(t, "OutcomeUnknown", apitest.Get(t, w.s, f.ID()).OutcomeUnknown, true)
	})
}
