package workflows_test

import (
	"context"
	"encoding/json"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
)

func TestLongAttempts_OutlastDefaultLimitOnlyWithEdition(t *testing.T) {
	for name, handlers := range map[string]func(*depot) []scheduler.Option{
		"handler": func(d *depot) []scheduler.Option { return []scheduler.Option{d.sendsInHandler()} },
		"step":    func(*depot) []scheduler.Option { return []scheduler.Option{sendsInStep(sendParcel)} },
		"nested step": func(*depot) []scheduler.Option {
			return []scheduler.Option{sendsInStep(arrangeDelivery), childWorkflow}
		},
		"step by name": func(*depot) []scheduler.Option {
			return []scheduler.Option{sendsInStep(scheduler.NewJob[string](sendParcel.Name()))}
		},
	} {
		t.Run(name+"/2027", func(t *testing.T) {
			runDepot(t, func(t *testing.T, d *depot) {
				d.deploy(append(handlers(d), edition2027)...)
				id := d.start()
				d.wantWaitsForRepair(id)
				apitest.WantEqual(t, "attempts", apitest.Get(t, d.s, id).Options["attempts"], any("unlimited"))
				if log := d.log.String(); !strings.Contains(log, errCarrier.Error()) || strings.Contains(log, " of=") {
					t.Errorf("the log must have the error and no limit:\n%s", log)
				}
			})
		})
		t.Run(name+"/none", func(t *testing.T) {
			runDepot(t, func(_ *testing.T, d *depot) {
				d.deploy(handlers(d)...)
				d.wantRefunded(d.start())
				if log := d.log.String(); !strings.Contains(log, " of=25") {
					d.t.Errorf("the log must have the limit:\n%s", log)
				}
			})
		})
	}
}

func TestLongAttempts_ChosenLimitWins(t *testing.T) {
	limited := scheduler.NewJob[string]("limited", apitest.Untimed, everySecond(25))
	byName := scheduler.NewJob[string](limited.Name())
	asText := apitest.Root.RunOption(map[string]any{"attempts": uint32(25)}).(scheduler.RunOption) // as over HTTP, or from Python
	failsInHandler := func(d *depot) scheduler.Option {
		return scheduler.WithFunc(limited, afterPayment(func(ctx context.Context) error { return d.send(ctx, "parcel") }))
	}

	for name, start := range map[string]func(d *depot) scheduler.RunID{
		"call": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, d.sendsInHandler())
			return d.start(everySecond(25))
		},
		"call in text form": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, d.sendsInHandler())
			return d.start(asText)
		},
		"debounced call": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, d.sendsInHandler())
			d.start(scheduler.Debounce("order", time.Second))
			return d.start(scheduler.Debounce("order", time.Second), everySecond(25))
		},
		"remote client": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, d.sendsInHandler())
			client, _ := remotetest.NewClient(d.t, d.s)
			id, err := client.Enqueue(d.t.Context(), fulfill.With("", everySecond(25)))
			apitest.NoError(d.t, err)
			return id
		},
		"copy of a call": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, d.sendsInHandler())
			id, err := d.s.RunAgain(d.t.Context(), d.start(everySecond(25), scheduler.In(time.Hour)))
			apitest.NoError(d.t, err)
			return id
		},
		"task, enqueued by name": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, failsInHandler(d))
			return apitest.Enqueue(d.t, d.s, byName, "").ID()
		},
		"task, enqueued at level 9": func(d *depot) scheduler.RunID {
			d.deploy(apitest.WithMaxLevel(store.Level9), failsInHandler(d))
			id := apitest.Enqueue(d.t, d.s, limited, "").ID()
			time.Sleep(5 * time.Second)
			d.deploy(edition2027, failsInHandler(d))
			return id
		},
		"step": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, sendsInStep(sendParcel, everySecond(25)))
			return d.start()
		},
		"step's task on a remote worker": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, sendsInStep(byName))
			remotetest.StartWorker(d.t, d.s, scheduler.WithFunc(scheduler.NewJob[string](limited.Name(), everySecond(0), asText), d.send))
			return d.start()
		},
		"workflow, for its steps": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, sendsInStep(sendParcel))
			return d.start(everySecond(3))
		},
		"child workflow, for its steps": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, sendsInStep(arrangeDelivery, everySecond(25)), childWorkflow)
			return d.start()
		},
		"TotalTimeout": func(d *depot) scheduler.RunID {
			d.deploy(edition2027, sendsInStep(sendParcel))
			return d.start(scheduler.TotalTimeout(30 * time.Second))
		},
	} {
		t.Run(name, func(t *testing.T) {
			runDepot(t, func(_ *testing.T, d *depot) { d.wantRefunded(start(d)) })
		})
	}
}

func TestLongAttempts_ChangeRuns(t *testing.T) {
	slower := scheduler.Retry(scheduler.Backoff{Initial: 1100 * time.Millisecond, Factor: 1, Jitter: scheduler.NoJitter})
	for name, c := range map[string]struct {
		task    string
		delay   time.Duration // of the start
		change  scheduler.RunOption
		changed int
		limits  bool
	}{
		"limit of a workflow":   {task: fulfill.Name(), change: everySecond(25), changed: 1, limits: true},
		"limit before a start":  {task: fulfill.Name(), delay: 5 * time.Second, change: everySecond(25), changed: 1, limits: true},
		"limit of a step":       {task: sendParcel.Name(), change: everySecond(25), changed: 1, limits: true},
		"only the backoff":      {task: fulfill.Name(), change: slower, changed: 1},
		"the task's own policy": {task: sendParcel.Name(), change: scheduler.FromTask("retry")},
	} {
		t.Run(name, func(t *testing.T) {
			runDepot(t, func(t *testing.T, d *depot) {
				handler := d.sendsInHandler()
				if c.task == sendParcel.Name() {
					handler = sendsInStep(sendParcel)
				}
				d.deploy(edition2027, handler)
				id := d.start(scheduler.In(c.delay))
				time.Sleep(2500 * time.Millisecond)

				changes, err := d.s.ChangeRuns(t.Context(), scheduler.RunFilter{Tasks: []string{c.task}}, c.change)
				apitest.NoError(t, err)
				apitest.WantEqual(t, "changed runs", changes.Changed, c.changed)
				if c.limits {
					d.wantRefunded(id)
				} else {
					d.wantWaitsForRepair(id)
				}
			})
		})
	}
}

// Each of these would otherwise keep its workflow open forever.
func TestLongAttempts_StepsThatKeepDefaultLimit(t *testing.T) {
	declares := func(result error, opts ...scheduler.StepOption) func(context.Context, scheduler.Task[string, scheduler.None]) error {
		return func(ctx context.Context, task scheduler.Task[string, scheduler.None]) error {
			task.Step(ctx, "send", "parcel", opts...)
			return result
		}
	}
	for name, c := range map[string]struct {
		rest     func(context.Context, scheduler.Task[string, scheduler.None]) error
		want     scheduler.RunState
		failures int
	}{
		"Undo":        {declares(scheduler.Permanent(errCarrier), scheduler.Undo()), scheduler.Failed, 25},
		"Finally":     {declares(nil, scheduler.Finally()), scheduler.Succeeded, 25},
		"left behind": {declares(nil), scheduler.Succeeded, 25},
		"Optional": {func(ctx context.Context, task scheduler.Task[string, scheduler.None]) error {
			_ = awaitsStep(task, scheduler.Optional())(ctx)
			return nil
		}, scheduler.Succeeded, 25},
		"left behind later": {func(ctx context.Context, task scheduler.Task[string, scheduler.None]) error {
			task.Step(ctx, "send", "parcel")
			return scheduler.Sleep(ctx, "grace", 29500*time.Millisecond)
		}, scheduler.Succeeded, 31},
	} {
		for _, task := range []scheduler.Task[string, scheduler.None]{sendParcel, arrangeDelivery} {
			t.Run(name+"/"+task.Name(), func(t *testing.T) {
				runDepot(t, func(t *testing.T, d *depot) {
					d.deploy(edition2027, childWorkflow, scheduler.WithFunc(fulfill, afterPayment(func(ctx context.Context) error { return c.rest(ctx, task) })))
					id := d.start()
					time.Sleep(pastDefaultLimit)

					apitest.WantState(t, d.s, id, c.want)
					step := apitest.Steps(t, d.s, id)["send"]
					if task.Name() == arrangeDelivery.Name() {
						step = apitest.Steps(t, d.s, step.ID)["send"]
					}
					apitest.WantEqual(t, "failures", step.Failures, c.failures)
					apitest.WantEqual(t, "attempts", step.Options["attempts"], nil)
				})
			})
		}
	}
}

func TestLongAttempts_RunsThatKeepDefaultLimit(t *testing.T) {
	wantLimit := func(d *depot, task string) {
		d.t.Helper()
		time.Sleep(pastDefaultLimit)
		failed := apitest.Collect(d.t, d.s.Runs(d.t.Context(), scheduler.RunFilter{Tasks: []string{task}, States: []scheduler.RunState{scheduler.Failed}}))
		if len(failed) != 1 || failed[0].Failures != 25 {
			d.t.Errorf("got the failed runs %+v, want one with 25 failures", failed)
		}
	}
	runNightly := func(d *depot, handler scheduler.Option, opts ...scheduler.RunOption) {
		d.t.Helper()
		d.deploy(edition2027, handler, scheduler.WithSchedule("nightly", scheduler.Cron("0 2 * * *"), fulfill.With("", opts...)))
		apitest.NoError(d.t, apitest.ErrOf(d.s.RunNow(d.t.Context(), "nightly")))
	}

	for name, test := range map[string]func(d *depot){
		"plain job": func(d *depot) {
			d.deploy(edition2027)
			apitest.Enqueue(d.t, d.s, sendParcel, "parcel")
			wantLimit(d, sendParcel.Name())
		},
		"job that waits for other runs": func(d *depot) {
			d.deploy(edition2027, scheduler.WithFunc(fulfill, func(ctx context.Context, _ string) error {
				client := scheduler.Current(ctx).Client()
				for _, task := range []scheduler.Task[string, scheduler.None]{bookEntry, sendParcel, bookEntry} {
					if other, err := task.Enqueue(ctx, client, "", everySecond(1)); err == nil {
						_, _ = other.Wait(ctx)
					}
				}
				return errCarrier
			}))
			d.start()
			wantLimit(d, fulfill.Name())
		},
		"copy of a step": func(d *depot) {
			d.deploy(edition2027, sendsInStep(sendParcel))
			id := d.start()
			time.Sleep(time.Second)
			apitest.NoError(d.t, apitest.ErrOf(d.s.RunAgain(d.t.Context(), apitest.Steps(d.t, d.s, id)["send"].ID)))
			wantLimit(d, sendParcel.Name())
		},
		"shard of a broadcast": func(d *depot) {
			d.deploy(edition2027)
			apitest.Enqueue(d.t, d.s, scheduler.Broadcast(sendParcel, scheduler.FailIfLost), "parcel")
			time.Sleep(pastDefaultLimit)
			apitest.WantEqual(d.t, "unfinished runs", apitest.Live(d.t, d.s), 0)
		},
		"scheduled workflow": func(d *depot) {
			runNightly(d, d.sendsInHandler())
			wantLimit(d, fulfill.Name())
		},
		"step of a scheduled workflow": func(d *depot) {
			runNightly(d, sendsInStep(sendParcel), everySecond(scheduler.Unlimited))
			wantLimit(d, sendParcel.Name())
		},
	} {
		t.Run(name, func(t *testing.T) { runDepot(t, func(_ *testing.T, d *depot) { test(d) }) })
	}
}

func TestLongAttempts_GraphNeedsItsSteps(t *testing.T) {
	graph := func(declined bool) scheduler.Option {
		return scheduler.WithGraph(fulfill, func(ctx context.Context, _ string) (scheduler.Future[scheduler.None], error) {
			charge := bookEntry.Step(ctx, "charge", "charge")
			bookEntry.Step(ctx, "refund", "refund", scheduler.Undo(), scheduler.Needs(charge))
			if declined {
				sendParcel.Step(ctx, "insure", "", everySecond(1))
			}
			return sendParcel.Step(ctx, "send", "parcel", scheduler.Needs(charge)), nil
		})
	}
	t.Run("while it can succeed", func(t *testing.T) {
		runDepot(t, func(_ *testing.T, d *depot) {
			d.deploy(edition2027, graph(false))
			d.wantWaitsForRepair(d.start())
		})
	})
	t.Run("not after another has failed", func(t *testing.T) {
		runDepot(t, func(_ *testing.T, d *depot) {
			d.deploy(edition2027, graph(true))
			d.wantRefunded(d.start())
		})
	})
}

func TestLongAttempts_FailureBeforeFirstStoredStep(t *testing.T) {
	rest := afterPayment(awaitsStep(sendParcel))
	for name, handler := range map[string]func(d *depot) scheduler.Option{
		"panic in a graph": func(d *depot) scheduler.Option {
			return scheduler.WithGraph(fulfill, func(ctx context.Context, _ string) (scheduler.Future[scheduler.None], error) {
				if !d.repaired.Load() {
					panic(errCarrier)
				}
				return sendParcel.Step(ctx, "send", "parcel", scheduler.Needs(bookEntry.Step(ctx, "charge", "charge"))), nil
			})
		},
		"panic after a declaration": func(d *depot) scheduler.Option {
			return scheduler.WithFunc(fulfill, func(ctx context.Context, in string) error {
				if scheduler.Timer(ctx, "reminder", time.Hour); !d.repaired.Load() {
					panic(errCarrier)
				}
				return rest(ctx, in)
			})
		},
		"error of an inline step": func(d *depot) scheduler.Option {
			return scheduler.WithFunc(fulfill, func(ctx context.Context, _ string) error {
				_, err := scheduler.Step(ctx, "send", func(ctx context.Context) (int, error) { return 0, d.send(ctx, "parcel") })
				if err != nil {
					return err
				}
				return d.book(ctx, "charge")
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			runDepot(t, func(_ *testing.T, d *depot) {
				d.deploy(edition2027, handler(d))
				d.wantWaitsForRepair(d.start())
			})
		})
	}
}

func TestLongAttempts_UnstorableResultWaitsForFix(t *testing.T) {
	report := scheduler.NewTask[string, any]("report", apitest.Untimed, everySecond(0))
	for name, result := range map[string]any{"oversized": strings.Repeat("x", 5000), "not encodable": math.NaN()} {
		handlers := func(d *depot) []scheduler.Option {
			return []scheduler.Option{scheduler.WithMaxPayload(4096), scheduler.WithHandler(report, func(ctx context.Context, in string) (any, error) {
				if err := afterPayment(func(context.Context) error { return nil })(ctx, in); err != nil || !d.repaired.Load() {
					return result, err
				}
				return json.RawMessage("1"), d.book(ctx, "parcel")
			})}
		}
		t.Run(name+"/2027", func(t *testing.T) {
			runDepot(t, func(t *testing.T, d *depot) {
				d.deploy(append(handlers(d), edition2027)...)
				d.wantWaitsForRepair(apitest.Enqueue(t, d.s, report, "").ID())
			})
		})
		t.Run(name+"/none", func(t *testing.T) {
			runDepot(t, func(t *testing.T, d *depot) {
				d.deploy(handlers(d)...)
				id := apitest.Enqueue(t, d.s, report, "").ID()
				d.wantRefunded(id)
				apitest.WantEqual(t, "failures", apitest.Get(t, d.s, id).Failures, 1)
			})
		})
	}
}

// The refund needs the outcome of a child workflow, which is therefore not canceled.
func TestLongAttempts_CancelEndsNestedRetries(t *testing.T) {
	undecodable := scheduler.NewJob[int]("weigh", apitest.Untimed, everySecond(0))
	for name, task := range map[string]scheduler.Task[string, scheduler.None]{
		"error": sendParcel, "undecodable input": scheduler.NewJob[string](undecodable.Name()),
	} {
		t.Run(name, func(t *testing.T) {
			runDepot(t, func(t *testing.T, d *depot) {
				d.deploy(edition2027,
					scheduler.WithFunc(undecodable, func(context.Context, int) error { return nil }),
					scheduler.WithFunc(arrangeDelivery, func(ctx context.Context, _ string) error {
						return awaitsStep(task, scheduler.Retry(scheduler.Backoff{Initial: 10 * time.Minute, Factor: 1, Jitter: scheduler.NoJitter}))(ctx)
					}),
					scheduler.WithFunc(fulfill, afterPayment(func(ctx context.Context) error {
						delivery := arrangeDelivery.Step(ctx, "deliver", "")
						bookEntry.Step(ctx, "recall", "recall", scheduler.Undo(), scheduler.Needs(delivery))
						return apitest.ErrOf(delivery.Wait(ctx))
					})))
				id := d.start()
				time.Sleep(5 * time.Hour)
				apitest.WantEqual(t, "entries", d.entries(), map[string]int{"charge": 1})

				apitest.NoError(t, d.s.Cancel(t.Context(), id))
				time.Sleep(time.Second)
				apitest.WantState(t, d.s, id, scheduler.Canceled)
				apitest.WantEqual(t, "entries", d.entries(), map[string]int{"charge": 1, "refund": 1})
			})
		})
	}
}

func TestLongAttempts_ChangingEdition(t *testing.T) {
	level9 := apitest.WithMaxLevel(store.Level9)
	for name, c := range map[string]struct {
		before, after []scheduler.Option
		inStep, waits bool
	}{
		"removed/handler":    {before: []scheduler.Option{edition2027}, waits: true},
		"removed/step":       {before: []scheduler.Option{edition2027, apitest.TinyRunCache}, inStep: true, waits: true},
		"added/handler":      {after: []scheduler.Option{edition2027}, waits: true},
		"added/earlier step": {after: []scheduler.Option{edition2027}, inStep: true},
		"level 9/handler":    {before: []scheduler.Option{edition2027, level9}, after: []scheduler.Option{edition2027, level9}},
		"level 9/step":       {before: []scheduler.Option{edition2027, level9}, after: []scheduler.Option{edition2027, level9}, inStep: true},
		"upgraded/handler":   {before: []scheduler.Option{edition2027, level9}, after: []scheduler.Option{edition2027}, waits: true},
	} {
		t.Run(name, func(t *testing.T) {
			runDepot(t, func(_ *testing.T, d *depot) {
				handler := d.sendsInHandler()
				if c.inStep {
					handler = sendsInStep(sendParcel)
				}
				d.deploy(append(c.before, handler)...)
				id := d.start()
				time.Sleep(5 * time.Second)

				d.deploy(append(c.after, handler)...)
				if c.waits {
					d.wantWaitsForRepair(id)
				} else {
					d.wantRefunded(id)
				}
			})
		})
	}
}

func TestLongAttempts_FollowProcessOfWorkflow(t *testing.T) {
	remoteSend := scheduler.NewJob[string]("remote send", apitest.Untimed, everySecond(0))
	t.Run("worker with edition", func(t *testing.T) {
		runDepot(t, func(t *testing.T, d *depot) {
			d.deploy()
			remotetest.StartWorker(t, d.s, edition2027, sendsInStep(sendParcel))
			d.wantWaitsForRepair(d.start())
		})
	})
	t.Run("worker with edition, before the first step", func(t *testing.T) {
		runDepot(t, func(t *testing.T, d *depot) {
			d.deploy()
			remotetest.StartWorker(t, d.s, edition2027, scheduler.WithGraph(fulfill, func(ctx context.Context, _ string) (scheduler.Future[scheduler.None], error) {
				if !d.repaired.Load() {
					return scheduler.Future[scheduler.None]{}, errCarrier
				}
				return sendParcel.Step(ctx, "send", "parcel", scheduler.Needs(bookEntry.Step(ctx, "charge", "charge"))), nil
			}))
			d.wantWaitsForRepair(d.start())
		})
	})
	t.Run("leader with edition", func(t *testing.T) {
		runDepot(t, func(t *testing.T, d *depot) {
			d.deploy(edition2027)
			remotetest.StartWorker(t, d.s, sendsInStep(sendParcel))
			d.wantRefunded(d.start())
		})
	})
	t.Run("step on a worker without edition", func(t *testing.T) {
		runDepot(t, func(t *testing.T, d *depot) {
			d.deploy(edition2027, sendsInStep(scheduler.NewJob[string](remoteSend.Name())))
			remotetest.StartWorker(t, d.s, scheduler.WithFunc(remoteSend, d.send))
			d.wantWaitsForRepair(d.start())
		})
	})
}

// One bad run among successes is normally not reported, since it soon fails.
func TestLongAttempts_OneStuckRunKeepsAlertOpen(t *testing.T) {
	runDepot(t, func(t *testing.T, d *depot) {
		handler := scheduler.WithFunc(fulfill, func(ctx context.Context, in string) error {
			if err := apitest.ErrOf(bookEntry.Step(ctx, "charge", "charge").Wait(ctx)); err != nil {
				return err
			}
			switch {
			case in == "stuck":
				return d.send(ctx, "parcel")
			case scheduler.Current(ctx).Attempt() == 1:
				return errFlaky
			}
			return nil
		})
		d.deploy(edition2027, handler)
		stuck := apitest.Enqueue(t, d.s, fulfill, "stuck", scheduler.Retry(scheduler.Backoff{Jitter: scheduler.NoJitter})).ID()

		for minutes := 2; minutes <= 120; minutes += 2 {
			if minutes == 60 {
				d.deploy(edition2027, handler)
			}
			d.start()
			time.Sleep(2 * time.Minute)

			switch found := warnings(t, d.s); {
			case minutes < 5 && len(found) > 0:
				t.Fatalf("a brief outage raised %v", found)
			case minutes >= 20 && (len(found) != 1 || found[0].Kind != "task_failing" || !strings.Contains(found[0].Reason, errCarrier.Error()) || !strings.Contains(found[0].Reason, stuck.String())):
				t.Fatalf("after %d minutes: got %v, want task_failing with the stuck run and its error", minutes, found)
			}
		}

		d.repaired.Store(true)
		time.Sleep(time.Hour)
		apitest.WantState(t, d.s, stuck, scheduler.Succeeded)
		apitest.WantEqual(t, "warnings after the repair", len(warnings(t, d.s)), 0)
	})
}

// warnings returns the health problems that need an operator.
func warnings(t *testing.T, s *scheduler.Scheduler) (found []scheduler.HealthProblem) {
	t.Helper()
	for _, p := range s.Health(t.Context()).Problems {
		if p.Severity != "info" {
			found = append(found, p)
		}
	}
	return found
}
