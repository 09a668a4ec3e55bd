package branches_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

var (
	edition2027 = scheduler.WithEdition(2027)

	// carrier has its effect after two minutes, and is retried every ten.
	carrier = scheduler.NewTask[string, string]("carrier", apitest.Untimed, apitest.ExactBackoff(10*time.Minute, 1000))
	// agent is a child workflow that calls carrier.
	agent = scheduler.NewTask[string, string]("agent", apitest.Untimed)
)

// A depot is a service that can be down.
type depot struct {
	f    *fixture
	down atomic.Bool
}

func (d *depot) options() []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(carrier, func(ctx context.Context, name string) (string, error) {
			if d.down.Load() {
				return "", errRefused
			}
			select {
			case <-time.After(2 * time.Minute):
				return name, d.f.apply(name)
			case <-ctx.Done():
				return "", context.Cause(ctx)
			}
		}),
		scheduler.WithHandler(agent, func(ctx context.Context, name string) (string, error) {
			return carrier.Step(ctx, "carry", name).Wait(ctx)
		}),
	}
}

func runWithDepot(t *testing.T, w workflow, test func(f *fixture, d *depot), opts ...scheduler.Option) {
	d := new(depot)
	run(t, w, func(f *fixture) { d.f = f; test(f, d) }, append(d.options(), opts...)...)
}

// onEachHost is runWithDepot with the edition: on a node, with forced replays, and on a remote
// worker of a node that has no edition.
func onEachHost(t *testing.T, w workflow, test func(f *fixture, d *depot)) {
	t.Run("node", func(t *testing.T) { runWithDepot(t, w, test, edition2027) })
	t.Run("replays", func(t *testing.T) {
		runWithDepot(t, w, test, edition2027, schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))
	})
	t.Run("remote", func(t *testing.T) {
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			d := &depot{f: &fixture{Scheduler: s, t: t, failures: make(map[string]int)}}
			remotetest.StartWorker(t, s.Scheduler, append(append(d.options(), d.f.handlers(w)...), edition2027, silent)...)
			s.Advance(time.Second)
			test(d.f, d)
		}, silent)
	})
}

// giveUp cancels b unless it returns within d.
func giveUp(ctx context.Context, b branch, d time.Duration) error {
	if winner, err := scheduler.WaitAny(ctx, "race", b, scheduler.Timer(ctx, "limit", d)); err != nil || winner == 0 {
		return errors.Join(err, join(ctx, b))
	}
	return b.Cancel(ctx)
}

func deliver(ctx context.Context, task scheduler.Task[string, string]) branch {
	return spawn(ctx, "delivery", func(ctx context.Context) error {
		return apitest.ErrOf(task.Step(ctx, "deliver", "deliver").Wait(ctx))
	})
}

func refundIfLate(ctx context.Context, _ *fixture) (string, error) {
	return "", errors.Join(giveUp(ctx, deliver(ctx, carrier), time.Minute), perform(ctx, "refund"))
}

func TestCanceledBranch_StopsItsStepOnlyUnderEdition(t *testing.T) {
	for name, c := range map[string]struct {
		opts []scheduler.Option
		want []string
	}{
		"no edition": {nil, []string{"deliver", "refund"}},
		"level 9":    {[]scheduler.Option{edition2027, apitest.WithMaxLevel(store.Level9)}, []string{"deliver", "refund"}},
		"edition":    {[]scheduler.Option{edition2027}, []string{"refund"}},
	} {
		for _, down := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", backoff: ", down), func(t *testing.T) {
				runWithDepot(t, refundIfLate, func(f *fixture, d *depot) {
					d.down.Store(down)
					f.start(5 * time.Minute)
					d.down.Store(false)
					f.Advance(time.Hour)
					f.wantResult("")
					f.wantEffects(c.want...)
				}, c.opts...)
			})
		}
	}
}

func TestLongCanceledBranch_SelectsSteps(t *testing.T) {
	late := func(ctx context.Context, name string) scheduler.Future[string] {
		return effect.Step(ctx, name, name, scheduler.In(10*time.Minute))
	}
	var shared scheduler.Future[string]
	for name, c := range map[string]struct {
		branch func(ctx context.Context) error
		other  func(ctx context.Context) error
		want   []string
	}{
		"WaitAll": {branch: func(ctx context.Context) error {
			return apitest.ErrOf(scheduler.WaitAll(ctx, []scheduler.Future[string]{late(ctx, "a"), late(ctx, "b")}))
		}},
		"WaitAll behind a branch": {branch: func(ctx context.Context) error {
			inner := scheduler.Go(ctx, "inner", func(ctx context.Context) (string, error) { return late(ctx, "a").Wait(ctx) })
			return apitest.ErrOf(scheduler.WaitAll(ctx, []scheduler.Future[string]{inner, late(ctx, "b")}))
		}},
		"WaitAny": {branch: func(ctx context.Context) error {
			return apitest.ErrOf(scheduler.WaitAny(ctx, "inner race", late(ctx, "a"), late(ctx, "b")))
		}},
		"not awaited": {want: []string{"a"}, branch: func(ctx context.Context) error {
			late(ctx, "a")
			return apitest.ErrOf(late(ctx, "b").Wait(ctx))
		}},
		"declared without cancel": {want: []string{"a"}, branch: func(ctx context.Context) error {
			return apitest.ErrOf(late(context.WithoutCancel(ctx), "a").Wait(ctx))
		}},
		"awaited without cancel": {want: []string{"a"}, branch: func(ctx context.Context) error {
			return apitest.ErrOf(late(ctx, "a").Wait(context.WithoutCancel(ctx)))
		}},
		"awaited by another branch": {
			want:   []string{"a"},
			branch: func(ctx context.Context) error { shared = late(ctx, "a"); return apitest.ErrOf(shared.Wait(ctx)) },
			other:  func(ctx context.Context) error { return apitest.ErrOf(shared.Wait(ctx)) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			onEachHost(t, func(ctx context.Context, _ *fixture) (string, error) {
				canceled, other := spawn(ctx, "canceled", c.branch), spawn(ctx, "other", func(ctx context.Context) error {
					if c.other == nil {
						return nil
					}
					return c.other(ctx)
				})
				return "", errors.Join(giveUp(ctx, canceled, time.Minute), join(ctx, other))
			}, func(f *fixture, _ *depot) {
				f.start(time.Hour)
				f.wantResult("")
				f.wantEffects(c.want...)
			})
		})
	}
}

func TestCanceledBranch_StepThatCleanupNeedsGetsNoNewAttempt(t *testing.T) {
	for outcome, want := range map[string][]string{"succeeds": {"charge", "undo"}, "fails": {"charge!"}, "is lost": {"charge", "undo"}} {
		t.Run(outcome, func(t *testing.T) {
			runWithDepot(t, func(ctx context.Context, _ *fixture) (string, error) {
				payment := spawn(ctx, "payment", func(ctx context.Context) error {
					charged := carrier.Step(ctx, "charge", "charge")
					effect.Step(ctx, "undo", "undo", scheduler.Undo(), scheduler.Needs(charged))
					return apitest.ErrOf(charged.Wait(ctx))
				})
				return "", errors.Join(giveUp(ctx, payment, time.Minute), scheduler.Sleep(ctx, "later", time.Hour), scheduler.Permanent(errRefused))
			}, func(f *fixture, _ *depot) {
				if outcome == "fails" {
					f.failTimes("charge", 1)
				}
				f.start(90 * time.Second)
				if outcome == "is lost" {
					f.CrashWorker()
				}
				f.Advance(2 * time.Hour)
				f.wantEffects(want...)
			}, edition2027)
		})
	}
}

func TestCanceledBranch_DoesNotFailGraph(t *testing.T) {
	graph, d := scheduler.NewTask[int, string]("graph", apitest.Untimed), new(depot)
	run(t, nil, func(f *fixture) {
		d.f, f.id = f, apitest.Enqueue(f.t, f.Scheduler.Scheduler, graph, 0).ID()
		f.Advance(time.Hour)
		f.wantResult("refund")
	}, append(d.options(), edition2027, scheduler.WithGraph(graph, func(ctx context.Context, _ int) (scheduler.Future[string], error) {
		err := giveUp(ctx, deliver(ctx, carrier), time.Minute)
		return effect.Step(ctx, "refund", "refund"), err
	}))...)
}

// The error comes from the code and not from a step, so the attempt after the fix cancels nothing.
func TestLongCanceledBranch_KeepsItsStepIfErrorIsRetried(t *testing.T) {
	onEachHost(t, func(ctx context.Context, f *fixture) (string, error) {
		delivery := deliver(ctx, carrier)
		err := scheduler.Sleep(ctx, "pack", time.Minute)
		if err == nil && !f.deployed.Load() {
			err = errors.Join(errRefused, delivery.Cancel(ctx))
		}
		return "", errors.Join(err, join(ctx, delivery))
	}, func(f *fixture, _ *depot) {
		f.start(5 * time.Minute)
		f.deployed.Store(true)
		f.Advance(2 * time.Hour)
		f.wantResult("")
		f.wantEffects("deliver")
	})
}

func TestLongRetry_HoldsStepIfTimeoutFailedWorkflow(t *testing.T) {
	for name, err := range map[string]error{"permanent error": scheduler.Permanent(errRefused), "last attempt": errRefused} {
		for _, joins := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", joins: ", joins), func(t *testing.T) {
				onEachHost(t, func(ctx context.Context, _ *fixture) (string, error) {
					delivery := deliver(ctx, carrier)
					raceErr := giveUp(ctx, delivery, time.Minute)
					if joins {
						_ = join(ctx, delivery)
					}
					return "", errors.Join(raceErr, err)
				}, func(f *fixture, d *depot) {
					d.down.Store(true)
					f.start(time.Hour, apitest.ExactBackoff(time.Second, 2))
					if reason := f.latestStep("deliver").Error; !strings.Contains(reason, "its branch was canceled") {
						f.t.Errorf("got step error %q, want one about the branch", reason)
					}
					d.down.Store(false)
					f.retry()
					apitest.WantEqual(f.t, "attempts of the delivery", f.latestStep("deliver").Attempt, 0)
				})
			})
		}
	}
}

var retryModes = map[string][]scheduler.RunOption{
	"default": nil,
	"strict":  {scheduler.StrictRetry()},
	"paused":  {scheduler.StrictRetry(), scheduler.PauseOnFailure(24 * time.Hour)},
}

// inEachRetryMode calls f for a plain step and a child workflow in each of the retryModes.
func inEachRetryMode(t *testing.T, f func(t *testing.T, task scheduler.Task[string, string], opts []scheduler.RunOption)) {
	for mode, opts := range retryModes {
		for _, task := range []scheduler.Task[string, string]{carrier, agent} {
			t.Run(mode+", "+task.Name(), func(t *testing.T) { f(t, task, opts) })
		}
	}
}

// cancelOnFailure cancels a delivery if the payment fails, as an errgroup would.
func cancelOnFailure(task scheduler.Task[string, string]) workflow {
	return func(ctx context.Context, _ *fixture) (string, error) {
		delivery := deliver(ctx, task)
		err := perform(ctx, "pay", scheduler.In(time.Minute))
		if err != nil {
			err = errors.Join(err, delivery.Cancel(ctx))
		}
		return "", errors.Join(err, join(ctx, delivery))
	}
}

func TestLongRetry_ResumesStepOfBranchThatFailureCanceled(t *testing.T) {
	inEachRetryMode(t, func(t *testing.T, task scheduler.Task[string, string], opts []scheduler.RunOption) {
		onEachHost(t, cancelOnFailure(task), func(f *fixture, _ *depot) {
			f.failTimes("pay", 2)
			f.start(time.Hour, opts...)
			f.retry()
			f.wantEffects("pay!", "pay!")
			f.retry()
			f.wantResult("")
			f.wantEffects("deliver", "pay")
		})
	})
}

func TestLongRetry_DoesNotStartStepOfBranchThatTimedOut(t *testing.T) {
	for name, w := range map[string]func(context.Context, branch) error{
		"failure after the timeout": func(ctx context.Context, b branch) error {
			return errors.Join(giveUp(ctx, b, time.Minute), perform(ctx, "refund"), perform(ctx, "mail", scheduler.In(5*time.Minute)))
		},
		"failure before the timeout": func(ctx context.Context, b branch) error {
			return errors.Join(perform(ctx, "mail", scheduler.In(5*time.Minute)), giveUp(ctx, b, time.Minute), perform(ctx, "refund"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inEachRetryMode(t, func(t *testing.T, task scheduler.Task[string, string], opts []scheduler.RunOption) {
				onEachHost(t, func(ctx context.Context, _ *fixture) (string, error) { return "", w(ctx, deliver(ctx, task)) }, func(f *fixture, d *depot) {
					d.down.Store(true)
					f.failTimes("mail", 2)
					f.start(time.Hour, opts...)
					d.down.Store(false)
					for range 2 {
						apitest.NoError(f.t, f.RetrySteps(f.t.Context(), f.id, f.latestStep("mail").ID))
						f.Advance(time.Hour)
					}
					f.wantResult("")
					f.wantEffects("mail", "mail!", "mail!", "refund")
				})
			})
		})
	}
}

func (f *fixture) latestStep(name string) (latest scheduler.Run) {
	for r, err := range f.Runs(f.t.Context(), scheduler.RunFilter{Parent: f.id}) {
		apitest.NoError(f.t, err)
		if r.Step == name && !r.Created.Before(latest.Created) {
			latest = r
		}
	}
	return latest
}

// The payment's fallback is a later step, so the delivery is held until the payment has an outcome.
func holdBehindPayment(ctx context.Context, _ *fixture) (string, error) {
	delivery := deliver(ctx, agent)
	err := perform(ctx, "pay", scheduler.In(10*time.Minute))
	if err != nil {
		err = errors.Join(err, delivery.Cancel(ctx), perform(ctx, "apologize"))
	}
	return "", errors.Join(err, join(ctx, delivery))
}

func TestLongRetry_HeldStepSurvivesRestart(t *testing.T) {
	for _, end := range []string{"restart", "cancel"} {
		runWithDepot(t, holdBehindPayment, func(f *fixture, d *depot) {
			d.down.Store(true)
			f.failTimes("pay", 1)
			f.start(time.Hour)
			d.down.Store(false)
			apitest.NoError(f.t, f.RetryNow(f.t.Context(), f.id))
			f.Advance(5 * time.Minute)
			f.wantEffects("apologize", "pay!")
			if reason := f.explain(f.latestStep("deliver").ID); !strings.Contains(reason, "canceled with its branch") {
				f.t.Errorf("got explanation %q, want one about the branch", reason)
			}

			if end == "restart" {
				f.Outage(time.Second)
				f.Advance(time.Hour)
			} else {
				apitest.NoError(f.t, f.Cancel(f.t.Context(), f.id))
				f.Advance(time.Hour)
				f.wantEffects()
				f.retry()
			}
			f.wantResult("")
			f.wantEffects("deliver", "pay")
		}, edition2027, scheduler.WithDataDir("data"))
	}
}

func (f *fixture) explain(id scheduler.RunID) string {
	e, err := f.Explain(f.t.Context(), id)
	apitest.NoError(f.t, err)
	return e.Reason
}

func TestRetry_ResumesStepAfterCrashThatFollowedItsCancellation(t *testing.T) {
	runWithDepot(t, func(ctx context.Context, f *fixture) (string, error) {
		pause := scheduler.Timer(ctx, "pause", 2*time.Minute)
		result, err := cancelOnFailure(carrier)(ctx, f)
		return result, errors.Join(err, apitest.ErrOf(pause.Wait(ctx))) // the cancellation was the last write
	}, func(f *fixture, _ *depot) {
		f.failTimes("pay", 1)
		f.start(90 * time.Second)
		apitest.WantEqual(f.t, "delivery", f.latestStep("deliver").State, scheduler.Canceled)
		f.CrashWorker()
		f.Advance(time.Hour)
		f.wantError("refused")
		f.retry()
		f.wantResult("")
		f.wantEffects("deliver", "pay", "pay!")
	}, edition2027)
}

// The child starts over, because its dependency was cleaned up. It keeps the winner of its race.
func TestRetry_RestartedChildDoesNotStartStepOfBranchThatTimedOut(t *testing.T) {
	child := scheduler.NewTask[int, string]("child", apitest.Untimed)
	runWithDepot(t, func(ctx context.Context, _ *fixture) (string, error) {
		locked := effect.Step(ctx, "lock", "lock")
		effect.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.Needs(locked))
		return "", errors.Join(apitest.ErrOf(child.Step(ctx, "child", 0, scheduler.Needs(locked)).Wait(ctx)), perform(ctx, "mail"))
	}, func(f *fixture, d *depot) {
		d.down.Store(true)
		f.failTimes("mail", 1)
		f.start(time.Hour)
		d.down.Store(false)
		f.retry()
		f.wantResult("")
		f.wantEffects("lock", "lock", "mail", "mail!", "unlock", "unlock")
	}, edition2027, scheduler.WithHandler(child, func(ctx context.Context, _ int) (string, error) {
		return "", giveUp(ctx, deliver(ctx, carrier), 5*time.Minute)
	}))
}
