package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

var (
	// rollsBack works until it is canceled, and then needs its input to stop. With an input of 0, or
	// when it is retried, it succeeds at once.
	rollsBack = scheduler.NewTask[time.Duration, string]("rolls-back", scheduler.Timeout(scheduler.NoTimeout))

	withEdition = scheduler.WithEdition(2027)
	serialQueue = scheduler.WithQueue("serial", scheduler.Queue{Limit: 1})
	inSerial    = scheduler.InQueue("serial")
)

func rollsBackHandler() scheduler.Option {
	return scheduler.WithHandler(rollsBack, func(ctx context.Context, stop time.Duration) (string, error) {
		if stop == 0 || scheduler.Current(ctx).Attempt() > 1 {
			return "", nil
		}
		<-ctx.Done()
		if !errors.Is(context.Cause(ctx), scheduler.ErrShutdown) {
			time.Sleep(stop)
		}
		return "", ctx.Err()
	})
}

// cancelAhead starts a run that needs the given time to stop, enqueues another, and cancels the first.
func cancelAhead(t *testing.T, s *scheduler.Scheduler, stop time.Duration, opts ...scheduler.RunOption) (canceled, next scheduler.RunID) {
	t.Helper()
	canceled = apitest.Enqueue(t, s, rollsBack, stop, opts...).ID()
	time.Sleep(time.Second)
	next = apitest.Enqueue(t, s, rollsBack, 0, inSerial).ID()
	apitest.NoError(t, s.Cancel(t.Context(), canceled))
	return canceled, next
}

// wantHeldBy checks that a run waits at a gate for the handler of a canceled run.
func wantHeldBy(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, gate string, canceled scheduler.RunID) {
	t.Helper()
	e, err := s.Explain(t.Context(), id)
	apitest.NoError(t, err)
	g := apitest.ClosedGate(e)
	if g.Name != gate || g.By != canceled || !strings.Contains(e.Reason, fmt.Sprintf(message.HandlerStopping, canceled)) {
		t.Errorf("the run is %v at gate %q by %v (%s), want gate %q by %v", e.Run.State, g.Name, g.By, e.Reason, gate, canceled)
	}
}

func TestLongCanceledHandler_CountsTowardLimits(t *testing.T) {
	for gate, limit := range map[string]scheduler.Option{
		"queue_limit":  serialQueue,
		"key_limit":    scheduler.WithQueue("serial", scheduler.Queue{KeyLimit: 1}),
		"tenant_limit": scheduler.WithTenant("acme", scheduler.Tenant{Limit: 1}),
	} {
		for _, how := range []string{"Cancel", "TotalTimeout", "no edition"} {
			t.Run(gate+"/"+how, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					opts := []scheduler.Option{limit, rollsBackHandler()}
					if how != "no edition" {
						opts = append(opts, withEdition)
					}
					s := apitest.Start(t, opts...)
					place := []scheduler.RunOption{inSerial, scheduler.Key("account"), scheduler.ForTenant("acme")}
					first := apitest.Enqueue(t, s, rollsBack, time.Minute, append(place, scheduler.TotalTimeout(2*time.Second))...).ID()
					time.Sleep(time.Second)
					next := apitest.Enqueue(t, s, rollsBack, 0, place...).ID()
					want := scheduler.Failed
					if how != "TotalTimeout" {
						apitest.NoError(t, s.Cancel(t.Context(), first))
						want = scheduler.Canceled
					}

					time.Sleep(55 * time.Second)
					apitest.WantState(t, s, first, want)
					if how != "no edition" {
						wantHeldBy(t, s, next, gate, first)
						time.Sleep(10 * time.Second)
					}
					apitest.WantState(t, s, next, scheduler.Succeeded)
					time.Sleep(time.Minute)
				})
			})
		}
	}
}

func TestCanceledHandler_CountsForTenMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, withEdition, serialQueue, rollsBackHandler())
		canceled, next := cancelAhead(t, s, 20*time.Minute, inSerial)
		apitest.NoError(t, s.DeleteRun(t.Context(), canceled))

		time.Sleep(10*time.Minute - time.Second)
		wantHeldBy(t, s, next, "queue_limit", canceled)
		time.Sleep(2 * time.Second)
		apitest.WantState(t, s, next, scheduler.Succeeded)
		time.Sleep(10 * time.Minute)
	})
}

func TestCanceledHandler_PrecedesResumingHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		waiter := scheduler.NewTask[string, string]("waiter", scheduler.Timeout(scheduler.NoTimeout), inSerial)
		s := apitest.Start(t, withEdition, serialQueue, rollsBackHandler(), scheduler.WithHandler(waiter, func(ctx context.Context, _ string) (string, error) {
			return enqueueAndWait(ctx, scheduler.In(10*time.Second))
		}))
		resuming := apitest.Enqueue(t, s, waiter, "").ID()
		time.Sleep(time.Second)
		canceled, _ := cancelAhead(t, s, time.Minute, inSerial)

		time.Sleep(55 * time.Second)
		e, err := s.Explain(t.Context(), resuming)
		apitest.NoError(t, err)
		if !strings.Contains(e.Reason, fmt.Sprintf(message.HandlerStopping, canceled)) {
			t.Errorf("the reason is %q, want it to name run %v", e.Reason, canceled)
		}
		time.Sleep(10 * time.Second)
		apitest.WantState(t, s, resuming, scheduler.Succeeded)
	})
}

// enqueueAndWait waits in a handler for a run that is not its step.
func enqueueAndWait(ctx context.Context, opts ...scheduler.RunOption) (string, error) {
	f, err := rollsBack.Enqueue(ctx, scheduler.Current(ctx).Client(), 0, opts...)
	if err != nil {
		return "", err
	}
	return f.Wait(ctx)
}

func TestLongCanceledHandler_ReleasesPermitEarly(t *testing.T) {
	task := scheduler.NewTask[string, string]("stops", scheduler.Timeout(scheduler.NoTimeout), inSerial)
	for name, handle := range map[string]func(context.Context){
		"canceled while it waits": func(ctx context.Context) {
			_, _ = enqueueAndWait(ctx, scheduler.In(time.Hour))
			time.Sleep(time.Minute)
		},
		"waits for its own queue afterward": func(ctx context.Context) {
			<-ctx.Done()
			_, _ = enqueueAndWait(context.WithoutCancel(ctx), inSerial)
		},
		"returns after a rejected checkpoint": func(ctx context.Context) {
			<-ctx.Done()
			_ = scheduler.Current(ctx).Checkpoint(1)
		},
	} {
		for _, where := range []string{"node", "remote worker"} {
			t.Run(name+"/"+where, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					opts := []scheduler.Option{withEdition, rollsBackHandler(), scheduler.WithHandler(task, func(ctx context.Context, _ string) (string, error) {
						handle(ctx)
						return "", ctx.Err()
					})}
					var s *scheduler.Scheduler
					if where == "node" {
						s = apitest.Start(t, append(opts, serialQueue)...)
					} else {
						s = apitest.Start(t, serialQueue)
						remotetest.StartWorker(t, s, opts...)
					}
					first := apitest.Enqueue(t, s, task, "").ID()
					time.Sleep(5 * time.Second)
					apitest.NoError(t, s.Cancel(t.Context(), first))
					next := apitest.Enqueue(t, s, rollsBack, 0, inSerial).ID()

					time.Sleep(5 * time.Second)
					apitest.WantState(t, s, next, scheduler.Succeeded)
					time.Sleep(time.Minute)
				})
			})
		}
	}
}

func TestCanceledHandler_UnstartedRunHoldsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, withEdition, serialQueue, rollsBackHandler())
		early := apitest.Enqueue(t, s, rollsBack, time.Minute, inSerial, scheduler.In(time.Second)).ID()
		time.Sleep(990 * time.Millisecond)
		apitest.WantState(t, s, early, scheduler.Assigned)
		apitest.NoError(t, s.Cancel(t.Context(), early))

		next := apitest.Enqueue(t, s, rollsBack, 0, inSerial).ID()
		time.Sleep(time.Second)
		apitest.WantState(t, s, next, scheduler.Succeeded)
	})
}

func TestCanceledHandler_DelaysRetryOfExclusiveRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, withEdition, rollsBackHandler())
		exclusive, _ := cancelAhead(t, s, 5*time.Minute, scheduler.Exclusive(), scheduler.TotalTimeout(time.Minute), scheduler.ExpireAfter(time.Minute))
		ordinary, _ := cancelAhead(t, s, 5*time.Minute)
		for _, id := range []scheduler.RunID{exclusive, exclusive, ordinary} {
			apitest.NoError(t, s.RetryNow(t.Context(), id))
		}

		time.Sleep(4 * time.Minute)
		apitest.WantState(t, s, ordinary, scheduler.Succeeded)
		wantHeldBy(t, s, exclusive, "overlap", exclusive)
		time.Sleep(2 * time.Minute)
		apitest.WantState(t, s, exclusive, scheduler.Succeeded)
	})
}

func TestLongCanceledHandler_CountsTowardOverlapPolicy(t *testing.T) {
	flow := scheduler.NewTask[string, string]("flow", scheduler.Timeout(scheduler.NoTimeout))
	for name, c := range map[string]struct {
		policy  scheduler.OverlapPolicy
		cancel  bool     // at 1h59m
		runNow  bool     // right afterward
		with    []string // the starts with the edition; a handler needs five minutes to stop
		without []string
	}{
		"skip":    {scheduler.OverlapSkip, true, false, []string{"1h0m0s"}, []string{"1h0m0s", "2h0m0s"}},
		"RunNow":  {scheduler.OverlapSkip, true, true, []string{"1h0m0s", "2h4m0s"}, []string{"1h0m0s", "1h59m0s"}},
		"queue":   {scheduler.OverlapQueue(1), true, false, []string{"1h0m0s", "2h4m0s"}, []string{"1h0m0s", "2h0m0s"}},
		"replace": {scheduler.OverlapReplace, false, false, []string{"1h0m0s", "2h5m0s"}, []string{"1h0m0s", "2h0m0s"}},
		"allow":   {scheduler.OverlapAllow, true, false, []string{"1h0m0s", "2h0m0s"}, []string{"1h0m0s", "2h0m0s"}},
	} {
		for _, variant := range []string{"task", "step", "no edition"} {
			t.Run(name+"/"+variant, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var starts apitest.LineRecorder
					began, call, want := time.Now(), rollsBack.With(5*time.Minute), c.without
					opts := []scheduler.Option{
						rollsBackHandler(),
						scheduler.WithHandler(flow, func(ctx context.Context, _ string) (string, error) {
							return rollsBack.Step(ctx, "work", 5*time.Minute).Wait(ctx)
						}),
						scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
							if scheduler.Current(ctx).Task() == rollsBack.Name() {
								starts.Add("%v", time.Since(began).Round(time.Minute))
							}
							return next(ctx)
						}),
					}
					if variant == "step" {
						call = flow.With("")
					}
					if variant != "no edition" {
						opts, want = append(opts, withEdition), c.with
					}
					s := apitest.Start(t, append(opts, scheduler.WithSchedule("sync", scheduler.Cron("0 1,2 * * *", scheduler.Zone("UTC")), call, scheduler.Overlap(c.policy)))...)

					time.Sleep(2*time.Hour - time.Minute)
					if c.cancel {
						_, err := s.CancelMany(t.Context(), scheduler.RunFilter{Schedule: "sync"})
						apitest.NoError(t, err)
					}
					if c.runNow {
						apitest.NoError(t, apitest.ErrOf(s.RunNow(t.Context(), "sync")))
					}
					time.Sleep(10 * time.Minute)
					apitest.WantLines(t, "starts", starts.Take(), want...)
				})
			})
		}
	}
}

func TestLongCanceledHandler_FollowsEditionOfRemoteWorker(t *testing.T) {
	for _, edition := range []string{"node", "worker"} {
		t.Run(edition, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				opts := map[string][]scheduler.Option{"node": {serialQueue}, "worker": {rollsBackHandler()}}
				opts[edition] = append(opts[edition], withEdition)
				s := apitest.Start(t, opts["node"]...)
				remotetest.StartWorker(t, s, opts["worker"]...)
				canceled, next := cancelAhead(t, s, time.Minute, inSerial)

				time.Sleep(55 * time.Second)
				if edition == "worker" {
					wantHeldBy(t, s, next, "queue_limit", canceled)
					time.Sleep(10 * time.Second)
				}
				apitest.WantState(t, s, next, scheduler.Succeeded)
				time.Sleep(time.Minute)
			})
		})
	}
}

func TestLongCanceledHandler_StopsCountingWhenWorkerIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, serialQueue)
		partition := remotetest.StartWorker(t, s, withEdition, rollsBackHandler())
		canceled, next := cancelAhead(t, s, 5*time.Minute, inSerial)
		remotetest.StartWorker(t, s, rollsBackHandler())
		wantHeldBy(t, s, next, "queue_limit", canceled)

		partition(true)
		time.Sleep(2 * time.Minute)
		apitest.WantState(t, s, next, scheduler.Succeeded)
		partition(false)
		time.Sleep(5 * time.Minute)
	})
}

// The worker learns of neither the lease nor its cancellation, so it has no handler to report.
func TestLongCanceledHandler_UndeliveredRunHoldsNothing(t *testing.T) {
	onFollower(t, store.FormatLevel, func(w *apitest.SimCluster, holder string, there scheduler.RunOption) {
		t, leader := w.T, w.Leader()
		s := w.Nodes[leader]
		w.Net.SetCut(leader, holder, true)
		canceled := apitest.Enqueue(t, s, rollsBack, time.Minute, inSerial, there).ID()
		time.Sleep(200 * time.Millisecond) // less than it takes to notice the partition
		apitest.WantState(t, s, canceled, scheduler.Running)
		apitest.NoError(t, s.Cancel(t.Context(), canceled))
		next := apitest.Enqueue(t, s, rollsBack, 0, inSerial).ID()

		w.Net.Reset(leader, holder) // discards both
		w.Net.Heal()
		time.Sleep(30 * time.Second)
		apitest.WantState(t, w.Nodes[holder], next, scheduler.Succeeded)
	})
}

// onFollower runs a cluster in which only one follower, holder, has the edition. Runs with the
// option there execute on it.
func onFollower(t *testing.T, level uint16, run func(w *apitest.SimCluster, holder string, there scheduler.RunOption)) {
	t.Helper()
	var holder string
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		opts := []scheduler.Option{serialQueue, rollsBackHandler(), scheduler.WithLabel("node", id)}
		if id == holder {
			return append(opts, withEdition)
		}
		return append(opts, apitest.WithMaxLevel(level))
	}, func(w *apitest.SimCluster) {
		holder = w.Followers()[0]
		restartNode(w, holder)
		run(w, holder, scheduler.Requires("node", holder))
	})
}

func restartNode(w *apitest.SimCluster, id string) {
	w.Stop(id)
	apitest.NoError(w.T, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(w.T.Context()))
	time.Sleep(5 * time.Second)
}

func TestLongCanceledHandler_SurvivesFailoverAndRestart(t *testing.T) {
	onFollower(t, store.FormatLevel, func(w *apitest.SimCluster, holder string, there scheduler.RunOption) {
		t, s := w.T, w.Nodes[holder]
		canceled, next := cancelAhead(t, s, 2*time.Minute, inSerial, there)
		returns := time.Now().Add(2 * time.Minute)
		for _, id := range w.IDs {
			if id != holder {
				restartNode(w, id)
			}
		}

		time.Sleep(time.Until(returns) - 5*time.Second)
		for _, node := range w.Nodes {
			wantHeldBy(t, node, next, "queue_limit", canceled)
		}
		time.Sleep(10 * time.Second)
		apitest.WantState(t, s, next, scheduler.Succeeded)
	})
}

func TestLongCanceledHandler_DoesNotCountAtLevel9(t *testing.T) {
	onFollower(t, store.Level9, func(w *apitest.SimCluster, holder string, there scheduler.RunOption) {
		_, next := cancelAhead(w.T, w.Nodes[holder], 10*time.Second, inSerial, there)
		time.Sleep(5 * time.Second)
		apitest.WantState(w.T, w.Nodes[holder], next, scheduler.Succeeded)
	})
}

// A deploy ends the wait, whether or not the next release has the edition.
func TestLongCanceledHandler_StopsCountingWhenProcessDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, withEdition, scheduler.WithDataDir(dir), serialQueue, rollsBackHandler())
		_, next := cancelAhead(t, s, 5*time.Minute, inSerial)
		time.Sleep(time.Minute)

		successor := apitest.Start(t, scheduler.WithDataDir(apitest.CrashCopy(t, dir)), serialQueue, rollsBackHandler())
		time.Sleep(5 * time.Second)
		apitest.WantState(t, successor, next, scheduler.Succeeded)
		time.Sleep(5 * time.Minute)
	})
}
