package console_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// The input of remit determines whether it succeeds. It gives up after eight minutes.
var (
	remit        = scheduler.NewJob[bool]("remit", scheduler.Retry(scheduler.Backoff{Initial: 2 * time.Minute, Factor: 1, Jitter: scheduler.NoJitter, Attempts: 5}))
	remitHandler = scheduler.WithFunc(remit, func(_ context.Context, works bool) error {
		if works {
			return nil
		}
		return errLedgerLocked
	})
	errLedgerLocked = errors.New("ledger is locked")
	oneAttempt      = apitest.ExactBackoff(time.Second, 1)
)

// remitMany enqueues n runs without retries, of which the first and then every period-th fails.
// None fails if period is 0.
func remitMany(t *testing.T, s *scheduler.Scheduler, n, period int, pause time.Duration) {
	t.Helper()
	for i := range n {
		apitest.Enqueue(t, s, remit, period == 0 || i%period != 0, oneAttempt)
		time.Sleep(pause)
	}
}

func TestLongRecovery_AlertOutlastsItsRuns(t *testing.T) {
	all := scheduler.RunFilter{Tasks: []string{"remit"}}
	repairs := map[string]func(*testing.T, *scheduler.Scheduler){
		"success": func(t *testing.T, s *scheduler.Scheduler) { t.Helper(); apitest.Enqueue(t, s, remit, true) },
		"deletion": func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			apitest.NoError(t, apitest.ErrOf(s.DeleteMany(t.Context(), all)))
		},
		"resolution": func(t *testing.T, s *scheduler.Scheduler) {
			t.Helper()
			for _, r := range apitest.Collect(t, s.Runs(t.Context(), all)) {
				apitest.NoError(t, apitest.ErrOf(s.Resolve(t.Context(), r.ID, nil)))
			}
		},
	}
	for name, repair := range repairs {
		for kind, runs := range map[string]int{"health": 1, "cause": 6} {
			t.Run(kind+" ends by "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var hook webhookReceiver
					opts := []scheduler.Option{remitHandler, hook.option(console.Webhook{}), scheduler.WithDataDir(t.TempDir())}
					s := apitest.Start(t, opts...)
					apitest.NoError(t, apitest.ErrOf(remit.EnqueueMany(t.Context(), s, make([]bool, runs))))
					time.Sleep(25 * time.Minute)
					hook.expect(t, "firing remit keeps failing")

					apitest.Shutdown(t, s)
					s = apitest.Start(t, opts...)
					time.Sleep(2 * time.Minute)
					hook.expect(t)
					apitest.WantLines(t, "problems", problemsOf(t, s), "task_failing remit")
					shown := alertsOf(t, s)
					if len(shown) != 1 || shown[0].Kind != kind {
						t.Fatalf("got alerts %+v, want one of the kind %s", shown, kind)
					}
					wantContains(t, "the alert", shown[0].Text+shown[0].Proof, errLedgerLocked.Error())
					apitest.WantEqual(t, "alerts of another tenant", len(alertsOf(t, s, "zeta")), 0)

					repair(t, s)
					time.Sleep(time.Minute)
					hook.expect(t, "resolved remit")
					apitest.WantLines(t, "problems after the repair", problemsOf(t, s))
				})
			})
		}
	}
}

// Health and the notifier each reuse their verdict for a while, and either may be the first to notice.
func TestLongRecovery_RepairSendsNoNewAlert(t *testing.T) {
	for phase := time.Second; phase < time.Minute; phase += 10 * time.Second {
		synctest.Test(t, func(t *testing.T) {
			var hook webhookReceiver
			s := apitest.Start(t, remitHandler, hook.option(console.Webhook{}))
			apitest.NoError(t, apitest.ErrOf(remit.EnqueueMany(t.Context(), s, make([]bool, 6))))
			time.Sleep(25 * time.Minute)
			hook.expect(t, "firing remit keeps failing")

			for end := time.Now().Add(time.Minute + phase); time.Now().Before(end); time.Sleep(time.Second) {
				apitest.NoError(t, s.SetQueue(t.Context(), "other", scheduler.Queue{Limit: 1 + time.Now().Second()})) // a write lets a verdict expire
			}
			apitest.NoError(t, apitest.ErrOf(s.DeleteMany(t.Context(), scheduler.RunFilter{Tasks: []string{"remit"}})))
			time.Sleep(2 * time.Minute)
			hook.expect(t, "resolved remit")
		})
	}
}

func TestLongRecovery_SurvivesFailover(t *testing.T) {
	var hook webhookReceiver
	onlyRemit := console.Webhook{Filter: func(n console.Need) bool { return n.Values.Task == "remit" }}
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{remitHandler, hook.option(onlyRemit)} }, func(w *apitest.SimCluster) {
		apitest.Enqueue(w.T, w.Nodes["a"], remit, false)
		time.Sleep(8 * time.Minute)
		hook.expect(w.T, "firing remit keeps failing")

		w.Kill(w.Leader())
		time.Sleep(time.Minute)
		hook.expect(w.T)
		apitest.Enqueue(w.T, w.Nodes[w.Leader()], remit, true)
		time.Sleep(30 * time.Second)
		hook.expect(w.T, "resolved remit")
	})
}

func TestLongRecovery_PartialOutageOutlastsBaselineAndLull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		s := apitest.Start(t, remitHandler, hook.option(console.Webhook{}))
		remitMany(t, s, 100, 0, 0)
		time.Sleep(16 * time.Minute)

		remitMany(t, s, 450, 3, time.Millisecond) // after these, five failures are no longer a spike
		hook.expect(t, "firing remit keeps failing with the same error")
		remitMany(t, s, 45, 3, time.Minute)
		hook.expect(t)

		remitMany(t, s, 10, 0, time.Second)
		hook.expect(t)
		remitMany(t, s, 30, 0, time.Second)
		hook.expect(t, "resolved remit")
	})
}

// At night, 15 failures per period are below the threshold of 20, and are not a spike compared with
// the day's failures.
func TestLongRecovery_TotalOutageOutlastsBaselineAndLull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		s := apitest.Start(t, remitHandler, hook.option(console.Webhook{}))
		remitMany(t, s, 400, 1, time.Millisecond)
		hook.expect(t, "firing remit keeps failing with the same error")
		remitMany(t, s, 30, 1, time.Minute)
		hook.expect(t)

		remitMany(t, s, 1, 0, 16*time.Minute)
		hook.expect(t, "resolved remit")
	})
}

// Nothing is broken: a batch has the usual share of bad inputs, and its last input is one of them.
func TestLongRecovery_UsualFailuresHoldNoAlert(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		s := apitest.Start(t, remitHandler, hook.option(console.Webhook{}))
		for range 2 { // the first has no history
			remitMany(t, s, 101, 10, time.Millisecond)
			hook.expect(t, "firing remit")
			time.Sleep(16 * time.Minute)
			hook.expect(t, "resolved remit")
		}
	})
}

func TestLongTaskFailing_CountsOnlyWaitsPastTheFailure(t *testing.T) {
	// The first run keeps failing. A new one arrives every minute, and waits in each Sleep.
	for name, tc := range map[string]struct {
		sleepsBefore int
		want         []string
	}{
		"others get past it":    {0, nil},
		"others wait before it": {1, []string{"task_failing renew"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				renew := scheduler.NewJob[int]("renew", scheduler.Retry(scheduler.Backoff{Initial: 2 * time.Minute, Factor: 1, Jitter: scheduler.NoJitter, Attempts: 25}))
				s := apitest.Start(t, scheduler.WithFunc(renew, func(ctx context.Context, n int) error {
					for i := range tc.sleepsBefore {
						if err := scheduler.Sleep(ctx, fmt.Sprint("notice ", i), time.Duration(n)*time.Hour+time.Second); err != nil {
							return err
						}
					}
					if n == 0 {
						return errLedgerLocked
					}
					return scheduler.Sleep(ctx, "term", time.Hour)
				}))
				for n := range 12 {
					apitest.Enqueue(t, s, renew, n)
					time.Sleep(time.Minute)
				}
				apitest.WantLines(t, "problems", problemsOf(t, s), tc.want...)
			})
		})
	}
}

func TestLongTaskFailing_EndsWhenRepairedWorkflowsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		renew := scheduler.NewJob[int]("renew", scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Factor: 1, Jitter: scheduler.NoJitter, Attempts: 25}))
		opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), scheduler.WithFunc(renew, func(ctx context.Context, _ int) error {
			if time.Since(apitest.Epoch) < 10*time.Minute {
				return errLedgerLocked
			}
			return scheduler.Sleep(ctx, "term", 24*time.Hour)
		})}
		s := apitest.Start(t, opts...)
		apitest.NoError(t, apitest.ErrOf(renew.EnqueueMany(t.Context(), s, make([]int, 6))))
		apitest.Enqueue(t, s, renew, 0, apitest.ExactBackoff(7*time.Minute, 2)) // it gives up
		time.Sleep(9 * time.Minute)
		apitest.WantLines(t, "problems", problemsOf(t, s), "task_failing renew")

		time.Sleep(3 * time.Minute)
		apitest.WantLines(t, "problems after the repair", problemsOf(t, s))
		apitest.Shutdown(t, s)
		s = apitest.Start(t, opts...)
		time.Sleep(time.Minute)
		apitest.WantLines(t, "problems after a restart", problemsOf(t, s))
	})
}

func TestLongFilter_RejectedAlertCoversNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var noCause, noQueue webhookReceiver
		s := apitest.Start(t, remitHandler, noCause.option(console.Webhook{Filter: func(n console.Need) bool { return n.Kind != "cause" }}),
			console.WithWebhook(console.Webhook{URL: "https://other.invalid/", Transport: &noQueue, Filter: func(n console.Need) bool { return n.Values.Queue != "bank" }}))
		apitest.NoError(t, apitest.ErrOf(remit.EnqueueMany(t.Context(), s, make([]bool, 6), scheduler.InQueue("bank"))))
		time.Sleep(7 * time.Minute)
		noCause.expect(t, `firing remit keeps failing: task "remit"`)
		noQueue.expect(t)
	})
}

func TestLongFilter_RejectedLackOfWorkerHidesNoBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var all, backlogs, otherKinds, otherTasks webhookReceiver
		filtered := func(name string, to *webhookReceiver, filter func(console.Need) bool) scheduler.Option {
			return console.WithWebhook(console.Webhook{URL: "https://" + name + ".invalid/", Transport: to, Filter: filter})
		}
		s := apitest.Start(t, scheduler.WithTasks("orphan"), all.option(console.Webhook{}),
			filtered("backlogs", &backlogs, func(n console.Need) bool { return n.Kind == "queue" }),
			filtered("kinds", &otherKinds, func(n console.Need) bool { return n.Kind != "no_worker" }),
			filtered("tasks", &otherTasks, func(n console.Need) bool { return n.Values.Task != "orphan" }))
		apitest.Enqueue(t, s, scheduler.NewJob[int]("orphan"), 0)
		time.Sleep(2 * time.Minute)

		all.expect(t, "firing No worker for orphan")
		backlogs.expect(t, "firing Backlog in default")
		otherKinds.expect(t, `task "orphan" cannot run`)
		otherTasks.expect(t)
		apitest.WantEqual(t, "alerts shown", len(alertsOf(t, s)), 1)
	})
}

func TestLongReturningAlert_SuggestsObjective(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hook webhookReceiver
		opts := []scheduler.Option{hook.option(console.Webhook{}), scheduler.WithTasks("orphan"), scheduler.WithDataDir(t.TempDir())}
		for round := range 3 {
			s := apitest.Start(t, opts...)
			id := apitest.Enqueue(t, s, scheduler.NewJob[int]("orphan"), 0).ID()
			time.Sleep(50 * time.Second)
			apitest.NoError(t, s.Cancel(t.Context(), id))
			time.Sleep(50 * time.Second)

			sent := hook.Take()
			if len(sent) != 2 || strings.Contains(sent[0], "Expect") != (round == 2) {
				t.Errorf("round %d: got %q, want two messages, and the suggestion only in the last round", round, sent)
			}
			apitest.Shutdown(t, s)
		}
	})
}

// bookingHandlers handle "book", which fails and then releases its seat in a cleanup step.
// That step works once repaired is set.
func bookingHandlers(when scheduler.StepOption, repaired *atomic.Bool) []scheduler.Option {
	release := scheduler.NewJob[int]("release", oneAttempt)
	return []scheduler.Option{
		scheduler.WithFunc(book, func(ctx context.Context, seat int) error {
			release.Step(ctx, "release", seat, when)
			return scheduler.Permanent(errors.New("sold out"))
		}),
		scheduler.WithFunc(release, func(context.Context, int) error {
			if repaired.Load() {
				return nil
			}
			return errLedgerLocked
		}),
	}
}

var book = scheduler.NewJob[int]("book")

func failedCleanups(t *testing.T, s *scheduler.Scheduler, tenants ...string) (n console.Need) {
	t.Helper()
	time.Sleep(2 * time.Second)
	for _, alert := range alertsOf(t, s, tenants...) {
		if alert.Kind == "failed_cleanup" {
			n = alert
		}
	}
	return n
}

func TestLongFailedCleanup_AlertsUntilEachStepIsHandled(t *testing.T) {
	for name, when := range map[string]scheduler.StepOption{"Undo": scheduler.Undo(), "Finally": scheduler.Finally()} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var hook webhookReceiver
				var repaired atomic.Bool
				s := apitest.Start(t, append(bookingHandlers(when, &repaired), hook.option(console.Webhook{}))...)
				var ids []scheduler.RunID
				for seat := range 3 {
					ids = append(ids, apitest.Enqueue(t, s, book, seat, scheduler.ForTenant("acme")).ID())
					time.Sleep(time.Second)
				}
				hook.expect(t, "firing release has 3 failed cleanup steps")
				apitest.WantEqual(t, "error", failedCleanups(t, s, "acme").Proof, errLedgerLocked.Error())
				apitest.WantEqual(t, "steps of another tenant", failedCleanups(t, s, "zeta").Values.Count, 0)

				repaired.Store(true)
				apitest.NoError(t, s.RetryNow(t.Context(), ids[0]))
				apitest.WantEqual(t, "after a retry of the workflow", failedCleanups(t, s).Values.Count, 2)
				apitest.NoError(t, apitest.ErrOf(s.Resolve(t.Context(), failedCleanups(t, s).Values.Run, nil)))
				apitest.WantEqual(t, "after resolving a step", failedCleanups(t, s).Values.Count, 1)
				hook.expect(t)
				apitest.NoError(t, s.DeleteRun(t.Context(), ids[2]))
				hook.expect(t, "resolved release")
			})
		})
	}
}

func TestLongFailedCleanup_SurvivesRestartAndIgnoresStepsBeforeUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := append(bookingHandlers(scheduler.Undo(), new(atomic.Bool)), scheduler.WithDataDir(t.TempDir()))
		for want, level := range []uint16{9, 10, 10} {
			s := apitest.Start(t, append(slices.Clip(opts), apitest.WithMaxLevel(level))...)
			apitest.Enqueue(t, s, book, 0)
			apitest.WantEqual(t, "failed steps", failedCleanups(t, s).Values.Count, want)
			apitest.Shutdown(t, s)
		}
	})
}
