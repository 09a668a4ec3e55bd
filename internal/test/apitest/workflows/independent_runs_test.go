package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/store"
)

// awaitsProceed is a workflow that records its input as an effect once it is signaled.
func awaitsProceed(ctx context.Context, f *fixture, in string) error {
	if err := wait(ctx, proceed.Receive(ctx, "proceed")); err != nil {
		return err
	}
	return f.inline(ctx, 0, in)
}

// startAndWait starts a run of task in the step "start", and returns its result.
func startAndWait(ctx context.Context, task scheduler.Task[string, string], in string, opts ...scheduler.RunOption) (string, error) {
	run, err := task.Start(ctx, "start", in, opts...)
	if err != nil {
		return "", err
	}
	return run.Wait(ctx)
}

func (f *fixture) runsOf(task scheduler.Task[string, string]) []scheduler.Run {
	f.t.Helper()
	return apitest.Collect(f.t, f.Runs(f.t.Context(), scheduler.RunFilter{Tasks: []string{task.Name()}}))
}

// onlyRun returns the run of task, and fails the test unless there is exactly one.
func (f *fixture) onlyRun(task scheduler.Task[string, string]) scheduler.Run {
	f.t.Helper()
	runs := f.runsOf(task)
	if len(runs) != 1 {
		f.t.Fatalf("task %q has %d runs, want 1", task.Name(), len(runs))
	}
	return runs[0]
}

func (f *fixture) release(id scheduler.RunID) {
	f.t.Helper()
	apitest.NoError(f.t, proceed.Send(f.t.Context(), f, id, true))
}

func TestLongStart_RunOutlivesItsWorkflow(t *testing.T) {
	for ending, state := range map[string]scheduler.RunState{"return": scheduler.Succeeded, "fail": scheduler.Failed, "cancel": scheduler.Canceled, "cancel many": scheduler.Canceled} {
		t.Run(ending, func(t *testing.T) {
			scenario{payment: awaitsProceed, order: func(ctx context.Context, _ *fixture, _ string) error {
				run, err := payment.Start(ctx, "pay", "paid", scheduler.Meta("channel", "card"))
				switch {
				case err != nil || ending == "return":
					return err
				case ending == "fail":
					return errDeclined
				}
				return wait(ctx, run)
			}}.run(t, func(f *fixture) {
				ctx := f.t.Context()
				id := f.start("", scheduler.ForTenant("acme"), scheduler.Meta("order", "7"), scheduler.Meta("channel", "web"))
				switch ending {
				case "cancel":
					apitest.NoError(f.t, f.Cancel(ctx, id))
				case "cancel many":
					apitest.NoError(f.t, apitest.ErrOf(f.CancelMany(ctx, scheduler.RunFilter{Tasks: []string{order.Name()}})))
				}
				f.want(time.Minute)
				f.wantState(id, state)

				started := f.onlyRun(payment)
				apitest.WantEqual(f.t, "parent, step, tenant and metadata", fmt.Sprint(started.Parent, started.Step == "", started.Tenant, started.Meta),
					fmt.Sprint(id, true, "acme", map[string]string{"channel": "card", "order": "7"}))
				apitest.WantEqual(f.t, "result of the step", string(apitest.Steps(f.t, f.Scheduler.Scheduler, id)["pay"].Result), fmt.Sprintf("%q", started.ID))

				apitest.NoError(f.t, f.DeleteRun(ctx, id))
				f.release(started.ID)
				f.want(time.Minute, "paid")
				f.wantState(started.ID, scheduler.Succeeded)
			})
		})
	}
}

func TestStart_BulkOperationsTreatTheRunAsIndependent(t *testing.T) {
	scenario{payment: awaitsProceed, order: func(ctx context.Context, _ *fixture, _ string) error {
		return errors.Join(apitest.ErrOf(payment.Start(ctx, "pay", "")), apitest.ErrOf(fragile.Start(ctx, "mail", "mailed")), errDeclined)
	}}.runLocal(t, func(f *fixture) {
		f.wantState(f.start(""), scheduler.Failed)
		f.repaired.Store(true)

		canceled, err := f.CancelMany(f.t.Context(), scheduler.RunFilter{Tasks: []string{payment.Name()}})
		apitest.NoError(f.t, err)
		retried, err := f.RetryMany(f.t.Context(), scheduler.RunFilter{Tasks: []string{fragile.Name()}})
		apitest.NoError(f.t, err)
		apitest.WantEqual(f.t, "canceled and retried runs", [2]int{canceled, retried}, [2]int{1, 1})
		f.want(time.Minute, "mailed")
	})
}

// callAPI serves one request of a local client to the HTTP API.
func callAPI(ctx context.Context, s *scheduler.Scheduler, method, path, body string) *httptest.ResponseRecorder {
	request, response := httptest.NewRequestWithContext(ctx, method, "http://localhost/api/v1/"+path, strings.NewReader(body)), httptest.NewRecorder()
	request.RemoteAddr = "127.0.0.1:1234"
	request.Header.Set("Content-Type", "application/json")
	console.New(s, console.Config{AllowResolve: true, User: func(*http.Request) string { return "operator" }}).ServeHTTP(response, request)
	return response
}

func TestLongStart_HTTPLinksTheRunWithoutTreatingItAsAStep(t *testing.T) {
	scenario{payment: awaitsProceed, order: func(ctx context.Context, _ *fixture, _ string) error {
		return errors.Join(apitest.ErrOf(payment.Start(ctx, "pay", "")), apitest.ErrOf(fragile.Start(ctx, "mail", "")), errDeclined)
	}}.runLocal(t, func(f *fixture) {
		call := func(method, path, body string) string {
			response := callAPI(f.t.Context(), f.Scheduler.Scheduler, method, path, body)
			if response.Code >= http.StatusMultipleChoices {
				f.t.Fatalf("%s %s: %s", method, path, response.Body)
			}
			f.Advance(time.Minute)
			return response.Body.String()
		}
		id, failed := f.start(""), f.onlyRun(fragile).ID
		if run := call(http.MethodGet, "runs/"+failed.String(), ""); !strings.Contains(run, fmt.Sprintf(`"parent":%q`, id)) {
			f.t.Errorf("the run does not name its workflow: %s", run)
		}

		call(http.MethodPost, "runs/cancel?task=payment", "")
		apitest.WantEqual(f.t, "state", f.onlyRun(payment).State, scheduler.Canceled)
		call(http.MethodPost, "runs/retry?task=fragile&state=failed", "")
		apitest.WantEqual(f.t, "attempts", f.onlyRun(fragile).Attempt, 2)

		apitest.NoError(f.t, f.DeleteRun(f.t.Context(), id))
		call(http.MethodPost, "runs/"+failed.String()+"/resolve", `{"result": "by hand"}`)
		f.wantState(failed, scheduler.Succeeded)
	})
}

func TestLongStart_WaitingWorkflowsAreSuspended(t *testing.T) {
	const workflows = 100
	var inMemory atomic.Int32
	scenario{payment: awaitsProceed, order: func(ctx context.Context, _ *fixture, in string) error {
		inMemory.Add(1)
		defer inMemory.Add(-1)
		return apitest.ErrOf(startAndWait(ctx, payment, in))
	}}.run(t, func(f *fixture) {
		var last scheduler.RunID
		for range workflows {
			last = apitest.Enqueue(f.t, f.Scheduler.Scheduler, order, "paid").ID()
		}
		f.Advance(2 * time.Minute)
		apitest.WantEqual(f.t, "handlers in memory", inMemory.Load(), 0)

		explanation, err := f.Explain(f.t.Context(), last)
		apitest.NoError(f.t, err)
		if text := fmt.Sprint(explanation); !strings.Contains(text, "waiting for independent run") {
			f.t.Errorf("the explanation does not name the run: %s", text)
		}

		for _, r := range f.runsOf(payment) {
			f.release(r.ID)
		}
		f.Advance(time.Minute)
		f.WantRuns(f.t, order.Name(), workflows)
	})
}

func TestLongStart_OutcomeSurvivesDeletionOfTheRun(t *testing.T) {
	for _, deleted := range []string{"before the wait", "after the wait"} {
		t.Run(deleted, func(t *testing.T) {
			scenario{options: []scheduler.Option{schedulertest.ForceReplay(t)}, order: func(ctx context.Context, f *fixture, _ string) error {
				good, _ := quick.Start(ctx, "good", "sent")
				bad, _ := fragile.Start(ctx, "bad", "")
				if deleted == "after the wait" {
					_, _ = wait(ctx, good), wait(ctx, bad)
				}
				if err := wait(ctx, proceed.Receive(ctx, "proceed")); err != nil {
					return err
				}
				result, err := good.Wait(ctx)
				failure, _ := errors.AsType[*scheduler.RunError](wait(ctx, bad))
				return errors.Join(err, f.inline(ctx, 0, fmt.Sprint(result, " ", failure.Run == bad.ID(), " ", failure.Err)))
			}}.run(t, func(f *fixture) {
				id := f.start("")
				f.want(time.Minute, "sent")
				apitest.NoError(f.t, f.DeleteRun(f.t.Context(), f.onlyRun(quick).ID))
				apitest.NoError(f.t, f.DeleteRun(f.t.Context(), f.onlyRun(fragile).ID))

				f.release(id)
				f.want(time.Minute, "sent true declined")
				f.wantState(id, scheduler.Succeeded)
			})
		})
	}
}

func TestLongStart_WaitReturnsTheErrorOfAnOrdinaryWait(t *testing.T) {
	type limit struct{ Cents int }
	overLimit := scheduler.NewError[limit]("over_limit")
	for ending, opts := range map[string][]scheduler.RunOption{
		"typed": nil, "canceled": nil,
		"timeout": {scheduler.TotalTimeout(10 * time.Second)},
		"expired": {scheduler.In(time.Hour), scheduler.ExpireAfter(10 * time.Second)},
	} {
		t.Run(ending, func(t *testing.T) {
			describe := func(err error) string {
				payload, typed := overLimit.Match(err)
				return fmt.Sprint(err, payload, typed, errors.Is(err, scheduler.ErrCanceled), errors.Is(err, scheduler.ErrTimeout), errors.Is(err, scheduler.ErrExpired))
			}
			var failures atomic.Int32
			scenario{
				options: []scheduler.Option{scheduler.WithOnFailed(func(context.Context, scheduler.Run) { failures.Add(1) })},
				payment: func(ctx context.Context, f *fixture, in string) error {
					if ending == "typed" {
						return scheduler.Permanent(overLimit.With(limit{5}))
					}
					return awaitsProceed(ctx, f, in)
				},
				order: func(ctx context.Context, f *fixture, _ string) error {
					return f.after(0, describe(apitest.ErrOf(startAndWait(ctx, payment, "", opts...))))
				},
			}.runLocal(t, func(f *fixture) {
				f.start("")
				run := payment.Future(f, f.onlyRun(payment).ID)
				if ending == "canceled" {
					apitest.NoError(f.t, run.Cancel(f.t.Context()))
				}
				f.want(2*time.Hour, describe(wait(f.t.Context(), run)))
				if got := failures.Load(); got > 1 {
					f.t.Errorf("one failure was reported %d times", got)
				}
			})
		})
	}
}

func TestLongStart_HeldUniqueKeyReturnsTheHolder(t *testing.T) {
	scenario{payment: awaitsProceed, order: func(ctx context.Context, f *fixture, in string) error {
		result, err := startAndWait(ctx, payment, in, scheduler.Unique("invoice"), scheduler.UniqueFor(time.Hour))
		if errors.Is(err, scheduler.ErrNotFound) {
			result, err = "nothing", nil
		}
		return errors.Join(err, f.inline(ctx, 0, "got "+result))
	}}.run(t, func(f *fixture) {
		first := f.start("first")
		f.start("while the holder is unfinished")
		holder := f.onlyRun(payment)
		apitest.WantEqual(f.t, "parent", holder.Parent, first)
		f.release(holder.ID)
		f.want(time.Minute, "first", "got first", "got first")

		f.start("after it has finished")
		f.want(time.Minute, "got first")

		apitest.NoError(f.t, f.DeleteRun(f.t.Context(), holder.ID))
		f.start("after its deletion")
		f.want(time.Minute, "got nothing")
	})
}

func TestLongStart_WaitFollowsContinueAsNew(t *testing.T) {
	scenario{
		options: []scheduler.Option{scheduler.WithDataDir("data")},
		payment: func(ctx context.Context, _ *fixture, in string) error {
			if err := scheduler.Sleep(ctx, "round", time.Hour); err != nil || len(in) == 3 {
				return err
			}
			return payment.ContinueAsNew(ctx, in+"x")
		},
		order: func(ctx context.Context, f *fixture, _ string) error {
			result, err := startAndWait(ctx, payment, "x")
			return errors.Join(err, f.inline(ctx, 0, result))
		},
	}.runLocal(t, func(f *fixture) {
		id := f.start("")
		f.want(90 * time.Minute)
		f.Outage(time.Minute) // the new process rebuilds its index of watches
		f.want(2*time.Hour, "xxx")
		for _, r := range f.runsOf(payment) {
			apitest.WantEqual(f.t, "parent", r.Parent, id)
		}
	})
}

func TestLongStart_RetryOfTheWorkflowStartsNoSecondRun(t *testing.T) {
	for name, opts := range map[string][]scheduler.RunOption{
		"default": nil, "strict": {scheduler.StrictRetry()}, "paused": {scheduler.PauseOnFailure(time.Hour)},
	} {
		t.Run(name, func(t *testing.T) {
			scenario{payment: awaitsProceed, order: func(ctx context.Context, f *fixture, _ string) error {
				unfinished, err := payment.Start(ctx, "pay", "paid")
				if err != nil {
					return err
				}
				if _, err := startAndWait(ctx, fragile, "mailed"); err != nil {
					return err
				}
				return wait(ctx, unfinished)
			}}.run(t, func(f *fixture) {
				ctx, id := f.t.Context(), f.start("", opts...)
				step := apitest.Steps(f.t, f.Scheduler.Scheduler, id)["start"]
				apitest.WantErr(f.t, "RetrySteps", f.RetrySteps(ctx, id, step.ID), scheduler.ErrConflict)

				// The workflow's retry alone finds the same failure.
				f.repaired.Store(true)
				apitest.NoError(f.t, f.RetryNow(ctx, id))
				f.want(time.Minute)

				apitest.NoError(f.t, f.RetryNow(ctx, f.onlyRun(fragile).ID))
				f.want(time.Minute, "mailed")
				apitest.NoError(f.t, f.RetryNow(ctx, id))
				f.want(time.Minute)
				f.release(f.onlyRun(payment).ID)
				f.want(time.Minute, "paid")
				f.wantState(id, scheduler.Succeeded)
			})
		})
	}
}

// The retry restarts the child workflow, because the lock that it needs was released.
func TestLongStart_RestartedChildWorkflowKeepsItsRuns(t *testing.T) {
	scenario{
		order: func(ctx context.Context, f *fixture, _ string) error {
			lock := quick.Step(ctx, "lock", "lock")
			quick.Step(ctx, "unlock", "unlock", scheduler.Finally(), scheduler.Needs(lock))
			if err := wait(ctx, payment.Step(ctx, "child", "", scheduler.Needs(lock))); err != nil || f.repaired.Load() {
				return err
			}
			return errDeclined
		},
		payment: func(ctx context.Context, f *fixture, _ string) error {
			result, err := startAndWait(ctx, slow, "started")
			bad, _ := fragile.Start(ctx, "bad", "")
			return errors.Join(err, f.inline(ctx, 0, fmt.Sprint("child: ", result, ", ", errors.Unwrap(wait(ctx, bad)))))
		},
	}.run(t, func(f *fixture) {
		id := f.start("")
		f.want(time.Minute, "lock", "started", "child: started, declined", "unlock")
		apitest.NoError(f.t, f.DeleteRun(f.t.Context(), f.onlyRun(slow).ID))

		f.repaired.Store(true)
		apitest.NoError(f.t, f.RetryNow(f.t.Context(), id))
		f.want(time.Minute, "lock", "child: started, declined", "unlock")
		f.wantState(id, scheduler.Succeeded)
	})
}

func TestLongStart_InBranchesAndRaces(t *testing.T) {
	scenario{options: []scheduler.Option{schedulertest.ForceReplay(t)}, payment: awaitsProceed, order: func(ctx context.Context, f *fixture, _ string) error {
		won := scheduler.Go(ctx, "won", func(ctx context.Context) (string, error) { return startAndWait(ctx, slow, "slow") })
		lost := scheduler.Go(ctx, "lost", func(ctx context.Context) (string, error) {
			run, err := payment.Start(ctx, "pay", "paid")
			if err != nil {
				return "", err
			}
			if winner, err := scheduler.WaitAny(ctx, "race", run, scheduler.Timer(ctx, "limit", time.Hour)); winner != 1 {
				return "", fmt.Errorf("winner %d: %w", winner, err)
			}
			_ = wait(ctx, run) // until the branch is canceled
			return "", apitest.ErrOf(quick.Start(ctx, "late", "started by a canceled branch"))
		})
		result, err := won.Wait(ctx)
		err = errors.Join(err, scheduler.Sleep(ctx, "patience", 2*time.Hour), lost.Cancel(ctx))
		return errors.Join(err, f.inline(ctx, 0, fmt.Sprint(result, " ", errors.Is(wait(ctx, lost), context.Canceled))))
	}}.run(t, func(f *fixture) {
		id := f.start("")
		f.want(3*time.Hour, "slow", "slow true")
		f.wantState(id, scheduler.Succeeded)
		f.release(f.onlyRun(payment).ID)
		f.want(time.Minute, "paid")
	})
}

func TestStart_GraphDoesNotDependOnTheRun(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		result, err := apitest.Enqueue(t, s.Scheduler, order, "").Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", result, "done")
		apitest.WantEqual(t, "unfinished runs", apitest.Live(t, s.Scheduler), 1)
	}, scheduler.WithHandler(quick, apitest.Echoes), scheduler.WithGraph(order, func(ctx context.Context, _ string) (scheduler.Future[string], error) {
		_, err := quick.Start(ctx, "later", "", scheduler.In(apitest.Year))
		return quick.Step(ctx, "now", "done"), err
	}))
}

func TestLongStart_CanceledWorkflowStartsNothing(t *testing.T) {
	scenario{order: func(ctx context.Context, f *fixture, _ string) error {
		if err := f.inline(ctx, slowDuration, "reserved"); err != nil {
			return err
		}
		quick.Step(ctx, "release", "released", scheduler.Undo())
		return apitest.ErrOf(slow.Start(context.WithoutCancel(ctx), "ship", "shipped"))
	}}.run(t, func(f *fixture) {
		apitest.NoError(f.t, f.Cancel(f.t.Context(), f.start("")))
		f.want(time.Hour, "reserved", "released")
	})
}

func TestLongStart_Options(t *testing.T) {
	scenario{order: func(ctx context.Context, _ *fixture, _ string) error {
		first, err1 := slow.Start(ctx, "first", "stale", scheduler.Debounce("index", time.Minute))
		second, err2 := slow.Start(ctx, "second", "debounced", scheduler.Debounce("index", time.Minute))
		_, err3 := quick.Start(ctx, "delayed", "delayed", scheduler.In(time.Hour), scheduler.ForTenant("other"))
		_, err4 := quick.Start(ctx, "timed", "timed", scheduler.At(apitest.Epoch.Add(2*time.Hour)), scheduler.ForTenant("other"))
		if first.ID() != second.ID() {
			return errDeclined
		}
		return errors.Join(err1, err2, err3, err4)
	}}.run(t, func(f *fixture) {
		f.wantState(f.start("", scheduler.ForTenant("acme")), scheduler.Succeeded)
		f.want(59*time.Minute, "debounced")
		f.want(2*time.Minute, "delayed")
		f.want(time.Hour, "timed")
		apitest.WantEqual(f.t, "tenant", f.runsOf(quick)[0].Tenant, "other")
	})
}

func TestStart_TaskWithoutOptionsGetsTheRegisteredDefaults(t *testing.T) {
	registered := scheduler.NewTask[string, string](quick.Name(), scheduler.InQueue("mail"), scheduler.Unique("digest"), scheduler.In(time.Hour))
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		for range 2 {
			apitest.Wait(t, apitest.Enqueue(t, s.Scheduler, order, ""))
		}
		runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{Queues: []string{"mail"}, States: []scheduler.RunState{scheduler.Scheduled}}))
		apitest.WantEqual(t, "delayed runs in the task's queue", len(runs), 1)
	}, scheduler.WithHandler(registered, apitest.Echoes), scheduler.WithHandler(order, func(ctx context.Context, _ string) (string, error) {
		return "", apitest.ErrOf(quick.Start(ctx, "digest", ""))
	}))
}

func TestStart_IsExemptFromEnqueueLimits(t *testing.T) {
	scenario{
		options: []scheduler.Option{scheduler.WithTenant("acme", scheduler.Tenant{MaxWaiting: 1, Calls: scheduler.Rate{N: 1, Per: time.Hour}})},
		order: func(ctx context.Context, _ *fixture, _ string) (err error) {
			for _, name := range []string{"a", "b", "c"} {
				err = errors.Join(err, apitest.ErrOf(quick.Start(ctx, name, "sent", scheduler.In(time.Minute))))
			}
			return err
		},
	}.runLocal(t, func(f *fixture) {
		f.wantState(f.start("", scheduler.ForTenant("acme")), scheduler.Succeeded)
		f.want(2*time.Minute, "sent", "sent", "sent")
	})
}

func TestLongStart_RejectionLeavesTheWorkflowIntact(t *testing.T) {
	gpu := scheduler.WithTenant("acme", scheduler.Tenant{MaxUsesPerRun: scheduler.NewResources(map[string]int{"gpu": 1})})
	scenario{options: []scheduler.Option{gpu}, order: func(ctx context.Context, f *fixture, _ string) error {
		before := quick.Step(ctx, "before", "before")
		for _, c := range []struct {
			name string
			task scheduler.Task[string, string]
			in   string
			opts []scheduler.RunOption
			want error
		}{
			{name: "before", task: slow, want: scheduler.ErrDuplicate},
			{name: "", task: slow, want: scheduler.ErrInvalid},
			{name: "id", task: slow, opts: []scheduler.RunOption{scheduler.WithID(scheduler.NewRunID())}, want: scheduler.ErrInvalid},
			{name: "uninitialized", want: scheduler.ErrInvalid},
			{name: "unknown", task: scheduler.NewTask[string, string]("misspelled"), want: scheduler.ErrUnknownTask},
			{name: "large", task: slow, in: strings.Repeat("x", 2<<20), want: scheduler.ErrPayloadTooLarge},
			{name: "oversized", task: slow, opts: []scheduler.RunOption{scheduler.Uses("gpu", 2)}, want: scheduler.ErrInvalid},
		} {
			run, err := c.task.Start(ctx, c.name, c.in, c.opts...)
			apitest.WantErr(f.t, c.name, err, c.want)
			apitest.WantErr(f.t, c.name+", Wait", wait(ctx, run), c.want)
		}
		return errors.Join(wait(ctx, before), apitest.ErrOf(startAndWait(ctx, quick, "after")))
	}}.run(t, func(f *fixture) {
		id := f.start("", scheduler.ForTenant("acme"))
		f.want(time.Minute, "before", "after")
		f.wantState(id, scheduler.Succeeded)
	})
}

func TestStart_OutsideOfAHandler(t *testing.T) {
	apitest.WantErr(t, "Start", apitest.ErrOf(quick.Start(t.Context(), "start", "")), scheduler.ErrInvalid)
}

// A tenantCodec reverses payloads, and fails unless it can tell their tenant and order.
type tenantCodec struct{ reversingCodec }

func (c tenantCodec) Encode(ctx context.Context, r scheduler.Run, plain []byte) ([]byte, error) {
	if r.Tenant != "acme" || r.Meta["order"] != "7" {
		return nil, scheduler.Permanent(fmt.Errorf("no key for tenant %q and metadata %v", r.Tenant, r.Meta))
	}
	return c.reversingCodec.Encode(ctx, r, plain)
}

func TestStart_CodecCoversInputAndOutcome(t *testing.T) {
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		result, err := apitest.Enqueue(t, s.Scheduler, order, "secret", scheduler.ForTenant("acme"), scheduler.Meta("order", "7")).Wait(t.Context())
		apitest.NoError(t, err)
		apitest.WantEqual(t, "result", result, "secret")
		for _, r := range apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{})) {
			if stored := string(r.Input) + string(r.Result); strings.Contains(stored, "secret") {
				t.Errorf("run %q, step %q stores %s", r.Task, r.Step, stored)
			}
			apitest.NoError(t, apitest.ErrOf(r.Plain(t.Context(), s)))
		}
	}, scheduler.WithCodec(tenantCodec{}), scheduler.WithHandler(quick, apitest.Echoes),
		scheduler.WithHandler(order, func(ctx context.Context, in string) (string, error) { return startAndWait(ctx, quick, in) }))
}

func TestLongStart_RequiresLevel10(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var refused atomic.Bool
		opts := []scheduler.Option{
			scheduler.WithDataDir(dir), scheduler.WithHandler(quick, apitest.Echoes),
			scheduler.WithHandler(order, func(ctx context.Context, in string) (string, error) {
				result, err := startAndWait(ctx, quick, in)
				refused.Store(errors.Is(err, scheduler.ErrFormatLevel))
				return result, err
			}),
		}
		old := apitest.Start(t, append(opts, apitest.WithMaxLevel(store.Level9))...)
		id := apitest.Enqueue(t, old, order, "").ID()
		time.Sleep(time.Minute)
		apitest.WantEqual(t, "refused", refused.Load(), true)
		apitest.WantEqual(t, "runs", len(apitest.Collect(t, old.Runs(t.Context(), scheduler.RunFilter{}))), 1)
		apitest.Shutdown(t, old)

		apitest.Wait(t, order.Future(apitest.Start(t, opts...), id))
	})
}

// The leader dies while several workflows are in the middle of their starts.
func TestLongStart_StartsOnceAcrossAFailover(t *testing.T) {
	const starts = 20
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{
			apitest.TinyRunCache, scheduler.WithHandler(quick, apitest.Echoes),
			scheduler.WithHandler(order, func(ctx context.Context, _ string) (string, error) {
				var runs []scheduler.Future[string]
				for i := range starts {
					run, err := quick.Start(ctx, fmt.Sprint(i), fmt.Sprintf("%c", 'a'+i), scheduler.In(time.Minute))
					if err != nil {
						return "", err
					}
					runs = append(runs, run)
				}
				results, err := scheduler.WaitAll(ctx, runs)
				return strings.Join(results, ""), err
			}),
		}
	}, func(w *apitest.SimCluster) {
		survivor := w.Nodes[w.Followers()[0]]
		var orders []scheduler.Future[string]
		for range 6 {
			orders = append(orders, apitest.Enqueue(w.T, survivor, order, ""))
			time.Sleep(7 * time.Millisecond)
		}
		startedRuns := func() int {
			return len(apitest.Collect(w.T, survivor.Runs(w.Timeout(time.Minute), scheduler.RunFilter{Tasks: []string{quick.Name()}})))
		}
		if n := startedRuns(); n == 0 || n == starts*len(orders) {
			w.T.Fatalf("%d runs have started, so the crash would interrupt nothing", n)
		}
		w.Kill(w.Leader())

		for _, o := range orders {
			result, err := o.Wait(w.Timeout(time.Hour))
			apitest.NoError(w.T, err)
			apitest.WantEqual(w.T, "results", result, "abcdefghijklmnopqrst")
		}
		apitest.WantEqual(w.T, "started runs", startedRuns(), starts*len(orders))
	})
}

func TestLongStart_ChangedCode(t *testing.T) {
	release := func(handler func(context.Context) error) []scheduler.Option {
		return []scheduler.Option{
			apitest.Quiet, scheduler.WithHandler(quick, apitest.Echoes), scheduler.WithHandler(slow, apitest.Echoes),
			scheduler.WithHandler(order, func(ctx context.Context, _ string) (string, error) {
				if err := handler(ctx); err != nil {
					return "", err
				}
				return "", wait(ctx, proceed.Receive(ctx, "proceed"))
			}),
		}
	}
	original := func(ctx context.Context) error { return apitest.ErrOf(startAndWait(ctx, quick, "text")) }
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		apitest.Enqueue(t, apitest.Start(t, append(release(original), scheduler.WithDataDir(dir))...), order, "")
		time.Sleep(time.Hour)
	})

	for _, c := range []struct {
		name, want string
		handler    func(context.Context) error
	}{
		{"unchanged", "[] <nil>", original},
		{"renamed", `"renamed"`, func(ctx context.Context) error { return apitest.ErrOf(quick.Start(ctx, "renamed", "text")) }},
		{"another task", `starts task "slow"`, func(ctx context.Context) error { return apitest.ErrOf(startAndWait(ctx, slow, "text")) }},
		{"another result type", "cannot read", func(ctx context.Context) error {
			run, _ := scheduler.NewTask[string, int](quick.Name()).Start(ctx, "start", "text")
			return wait(ctx, run)
		}},
	} {
		findings, err := scheduler.Check(t.Context(), dir, append(release(c.handler), scheduler.WithWorkflowCheck())...)
		if got := fmt.Sprint(findings, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got findings %s, want %s", c.name, got, c.want)
		}
	}
}

func TestStart_RenamedStepWaitsUnderTheEdition(t *testing.T) {
	var renamed atomic.Bool
	scenario{options: []scheduler.Option{scheduler.WithEdition(2027)}, order: func(ctx context.Context, _ *fixture, _ string) error {
		name := "mail"
		if renamed.Load() {
			name = "receipt"
		}
		if _, err := quick.Start(ctx, name, "sent"); err != nil {
			return err
		}
		return scheduler.Sleep(ctx, "linger", time.Hour)
	}}.runLocal(t, func(f *fixture) {
		id := f.start("")
		renamed.Store(true)
		f.want(2*time.Hour, "sent")

		renamed.Store(false)
		f.want(2 * time.Hour)
		f.wantState(id, scheduler.Succeeded)
	})
}
