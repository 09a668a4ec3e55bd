package released_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var (
	notice     = scheduler.NewJob[string]("notice")
	onboarding = scheduler.NewJob[string]("onboarding")
)

// deployWithoutWarnings is deploy, and fails the test if it ends with a warning of a mistake.
func (a *app) deployWithoutWarnings(opts ...scheduler.Option) {
	a.t.Helper()
	var log apitest.LogBuffer
	a.t.Cleanup(func() { // after the shutdown, which flushes the log
		if log.CountLines("probable mistake") > 0 {
			a.t.Errorf("got a warning, want none:\n%s", &log)
		}
	})
	a.deploy(append(opts, log.Capture(slog.LevelWarn))...)
}

func TestNoWarning_SiblingQueues(t *testing.T) {
	siblings := map[string]string{
		"shard-1": "shard-2", "pool1": "pool10", "batch": "batch2", "part-12": "part-21", "lane-a": "lane-b", "groupA": "groupB",
		"mail-us": "mail-uk", "syncUs": "syncUk", "cpu": "gpu", "cpu-jobs": "gpu-jobs", "low": "slow", "sync": "async", "fast": "last",
		"east1a": "east1b", "org-3fa9c": "org-3fb9c", "defaults": "default", "队列一": "队列三", "v1.1": "v11",
	}
	runApp(t, func(t *testing.T, a *app) {
		opts := []scheduler.Option{scheduler.WithFunc(notice, succeed)}
		for declared := range siblings {
			opts = append(opts, scheduler.WithQueue(declared, scheduler.Queue{Limit: 1}))
		}
		a.deployWithoutWarnings(opts...)
		for _, undeclared := range siblings {
			a.wantSuccess(a.enqueue(notice.With("", scheduler.InQueue(undeclared))))
		}
	})
}

func TestNoWarning_SimilarQueuesWithoutMissedSettings(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		limited := scheduler.Queue{Limit: 1}
		a.deployWithoutWarnings(scheduler.WithFunc(notice, succeed), scheduler.WithQueue("report", limited), scheduler.WithQueue("reports", scheduler.Queue{}))
		for _, name := range []string{"export", "exports", "video"} {
			apitest.NoError(t, a.SetQueue(t.Context(), name, limited))
		}
		apitest.NoError(t, a.SetQueue(t.Context(), "video", scheduler.Queue{}))
		for _, name := range []string{"report", "reports", "export", "exports", "videos", "image", "images"} {
			a.wantSuccess(a.enqueue(notice.With("", scheduler.InQueue(name))))
		}
	})
}

func TestNoWarning_ExpiryAfterDueTime(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		expiry := scheduler.ExpireAfter(time.Minute)
		a.deployWithoutWarnings(scheduler.WithFunc(notice, a.record), scheduler.WithSchedule("digest", scheduler.Every(5*time.Minute), notice.With("tick", expiry)))
		a.enqueue(notice.With("past", expiry, scheduler.At(time.Now().Add(-time.Hour))))
		a.enqueue(notice.With("debounced", expiry, scheduler.Debounce("ann", time.Second)))
		a.enqueue(notice.With("soon", expiry, scheduler.In(time.Minute)))
		advanceTo(6 * time.Minute)
		a.wantEffectsInAnyOrder("past", "debounced", "soon", "tick")
	})
}

func TestNoWarning_OrdinaryDuplicates(t *testing.T) {
	type options = []scheduler.RunOption
	acme := scheduler.ForTenant("acme")
	runCases(t, map[string][2]options{
		"no tenants":         {},
		"one tenant":         {{acme}, {acme}},
		"held for all":       {nil, {acme}},
		"requested for all":  {{acme}, nil},
		"scoped to a tenant": {{acme, scheduler.UniquePerTenant()}, {acme, scheduler.UniquePerTenant()}},
	}, func(t *testing.T, a *app, c [2]options) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, succeed))
		a.enqueue(notice.With("", append(c[0], scheduler.Unique("daily"), scheduler.In(time.Hour))...))
		_, err := a.Enqueue(t.Context(), notice.With("", append(c[1], scheduler.Unique("daily"))...))
		apitest.WantErr(t, "duplicate", err, scheduler.ErrConflict)
	})
}

func TestNoWarning_BulkRetries(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, fail), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			_, _ = notice.Step(ctx, "optional", in, apitest.ExactBackoff(time.Hour, 1)).Wait(ctx) // its failure is acceptable
			return nil
		}))
		wantRetried := func(what string, f scheduler.RunFilter, want int) {
			time.Sleep(time.Second)
			got, err := a.RetryMany(t.Context(), f)
			apitest.NoError(t, err)
			apitest.WantEqual(t, what, got, want)
		}

		a.wantSuccess(a.enqueue(onboarding.With("")))
		wantRetried("a sweep that finds a handled failure", scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}, 0)
		a.enqueue(notice.With("", apitest.ExactBackoff(time.Hour, 2)))
		wantRetried("a run in its backoff", scheduler.RunFilter{Tasks: []string{"notice"}}, 1)
		a.enqueue(notice.With("", scheduler.In(time.Hour)))
		wantRetried("a delayed run, on purpose", scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled}}, 1)
	})
}

func TestLongNoWarning_WorkflowEnqueuesOnce(t *testing.T) {
	type sender = func(context.Context, ...scheduler.RunOption) error
	pause := func(ctx context.Context, name string) error { return scheduler.Sleep(ctx, name, 2*time.Minute) }
	step := func(ctx context.Context, name string, f func(context.Context) error) error {
		return apitest.ErrOf(scheduler.Step(ctx, name, func(ctx context.Context) (int, error) { return 0, f(ctx) }))
	}
	var sent atomic.Bool
	runCases(t, map[string]func(context.Context, sender) error{
		"in a step": func(ctx context.Context, send sender) error {
			return errors.Join(pause(ctx, "a"), step(ctx, "send", func(ctx context.Context) error { return send(ctx) }), pause(ctx, "b"))
		},
		"in a step with the handler's context": func(ctx context.Context, send sender) error {
			return errors.Join(pause(ctx, "a"), step(ctx, "send", func(context.Context) error { return send(ctx) }), pause(ctx, "b"))
		},
		"after the last wait": func(ctx context.Context, send sender) error {
			return errors.Join(pause(ctx, "a"), pause(ctx, "b"), send(ctx))
		},
		"after a nested step": func(ctx context.Context, send sender) error {
			late := scheduler.NewSignal[int]("never").Receive(ctx, "late", scheduler.ExpireAfter(5*time.Minute))
			err := step(ctx, "outer", func(ctx context.Context) error { return apitest.ErrOf(scheduler.Now(ctx, "inner")) })
			_, _ = late.Wait(ctx) // it expires
			return errors.Join(err, send(ctx))
		},
		"after a failed attempt took another path": func(ctx context.Context, send sender) error {
			err := apitest.ErrOf(scheduler.Now(ctx, "start"))
			if scheduler.Current(ctx).Attempt() == 1 {
				return errors.Join(apitest.ErrOf(scheduler.Now(ctx, "outage")), errUpstream)
			}
			return errors.Join(err, send(ctx))
		},
		"with a unique key": func(ctx context.Context, send sender) error {
			return errors.Join(send(ctx, scheduler.Unique("ann"), scheduler.UniqueFor(time.Hour)), pause(ctx, "a"))
		},
		"debounced": func(ctx context.Context, send sender) error {
			return errors.Join(send(ctx, scheduler.Debounce("ann", 3*time.Minute)), pause(ctx, "a"))
		},
		"with a recorded ID": func(ctx context.Context, send sender) error {
			id, err := scheduler.Step(ctx, "ID", func(context.Context) (scheduler.RunID, error) { return scheduler.NewRunID(), nil })
			return errors.Join(err, send(ctx, scheduler.WithID(id)), pause(ctx, "a"))
		},
		"guarded by the application": func(ctx context.Context, send sender) (err error) {
			if sent.CompareAndSwap(false, true) {
				err = send(ctx)
			}
			return errors.Join(err, pause(ctx, "a"))
		},
	}, func(t *testing.T, a *app, handler func(context.Context, sender) error) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, a.record), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			return handler(ctx, func(ctx context.Context, opts ...scheduler.RunOption) error {
				if _, err := a.Enqueue(ctx, notice.With(in, opts...)); !errors.Is(err, scheduler.ErrConflict) {
					return err
				}
				return nil
			})
		}))
		a.wantSuccess(a.enqueue(onboarding.With("welcome")))
		advanceTo(6 * time.Minute)
		a.wantEffects("welcome")
	})
}

func TestNoWarning_PollerEnqueuesInEachAttempt(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deployWithoutWarnings(scheduler.WithFunc(notice, a.record), scheduler.WithFunc(onboarding, func(ctx context.Context, in string) error {
			f, err := notice.Enqueue(ctx, a.Scheduler, in)
			if err = errors.Join(err, apitest.ErrOf(f.Wait(ctx))); err != nil {
				return err
			}
			return scheduler.Snooze(time.Minute)
		}))
		a.enqueue(onboarding.With("poll"))
		advanceTo(150 * time.Second)
		a.wantEffects("poll", "poll", "poll")
	})
}

func TestNoWarning_OverlapWithoutPileOfRetries(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		opts := []scheduler.Option{scheduler.WithFunc(notice, fail), scheduler.WithFunc(onboarding, func(ctx context.Context, _ string) error {
			if scheduler.Current(ctx).Attempt() == 1 {
				return errUpstream
			}
			return work(ctx, 7*time.Minute)
		})}
		for i, call := range []scheduler.Call{onboarding.With("slow"), notice.With("", scheduler.AtMostOnce()), notice.With("", apitest.ExactBackoff(time.Second, 3))} {
			opts = append(opts, scheduler.WithSchedule(fmt.Sprint("job-", i), everyMinute, call, scheduler.Overlap(scheduler.OverlapAllow)))
		}
		a.deployWithoutWarnings(opts...)
		advanceTo(10*time.Minute + 30*time.Second)
		apitest.WantEqual(t, "overlapping runs", apitest.Live(t, a.Scheduler), 7)
	})
}
