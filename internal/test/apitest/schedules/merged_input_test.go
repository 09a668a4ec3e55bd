package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// wantTick checks the outcome of the tick at the given minute, and returns its run.
func (in *installation) wantTick(minute time.Duration, want scheduler.TickOutcome) scheduler.RunID {
	in.t.Helper()
	at := apitest.Epoch.Add(minute * time.Minute)
	ticks := apitest.Collect(in.t, in.Ticks(in.t.Context(), "settle", at.Add(-time.Second), at.Add(time.Second)))
	if len(ticks) != 1 || ticks[0].Outcome != want {
		in.t.Fatalf("got ticks %+v at minute %d, want one that is %v", ticks, minute, want)
	}
	return ticks[0].Run
}

// failOnce returns at minute 15 with the run of the first tick, which has failed an attempt.
func (in *installation) failOnce(opts ...scheduler.Option) scheduler.RunID {
	in.t.Helper()
	in.release(append(opts, settles("soon"))...)
	in.until(15)
	return in.schedule().Live[0]
}

func TestLongMergedInput_GetsNewRunAfterNextError(t *testing.T) {
	for _, level := range []uint16{store.Level8, store.Level9, store.Level10} {
		for _, edited := range []bool{false, true} {
			install(t, fmt.Sprint("from level ", level, ", edited first: ", edited), func(t *testing.T, in *installation) {
				old := in.failOnce(apitest.WithMaxLevel(level))
				if edited {
					in.release(settles("soon"))
					in.edit(`{"input": "1m"}`)
				}
				in.release(settles("1m"), apitest.TinyRunCache)
				in.wantLogged("older_run", false)
				in.until(22)

				in.wantDone("20 1m")
				apitest.WantState(t, in.Scheduler, old, scheduler.Canceled)
				apitest.WantEqual(t, "old input", string(apitest.Get(t, in.Scheduler, old).Input), `"soon"`)
				apitest.WantState(t, in.Scheduler, in.wantTick(20, scheduler.TickRan), scheduler.Succeeded)
				apitest.WantEqual(t, "health", in.olderRuns(), "")
			})
		}
	}
}

func TestMergedInput_StaysUnderItsIdempotencyKey(t *testing.T) {
	install(t, "success", func(t *testing.T, in *installation) {
		in.Scheduler = apitest.Start(t, scheduler.WithDataDir(in.dir), settles("1s"),
			scheduler.WithFunc(settlement, func(context.Context, string) error { return errors.New("the reply was lost") }))
		in.until(15)
		old := in.schedule().Live[0]

		in.release(settles("2s"))
		in.until(32)
		apitest.WantState(t, in.Scheduler, old, scheduler.Succeeded)
		in.wantDone("10 1s", "30 2s")
	})
}

func TestMergedInput_ReplacesInputAtLevel9(t *testing.T) {
	install(t, "held", func(t *testing.T, in *installation) {
		held := apitest.WithMaxLevel(store.Level9)
		old := in.failOnce(held)
		in.release(settles("1m"), held)
		in.until(22)
		in.wantDone("10 1m")
		apitest.WantEqual(t, "run", in.wantTick(20, scheduler.TickMerged), old)
	})
}

func TestMergedInput_WarnsIfOldLabelsMayPreventAnAttempt(t *testing.T) {
	install(t, "label", func(_ *testing.T, in *installation) {
		in.failOnce()
		in.release(settles("1m", scheduler.Requires("bank", "main")))
		in.wantLogged("older_run", true)
	})
}

// The first attempt of the run of minute 10 requests a retry at minute 35. A deploy changes the
// input in between, so the ticks of minutes 20 and 30 merge into it.
func TestLongMergedInput_DependsOnNextAttempt(t *testing.T) {
	type attempt = func(context.Context) error
	errDown := errors.New("the bank is down")
	returns := func(err error) attempt { return func(context.Context) error { return err } }
	hangs := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	snoozes, retries := scheduler.Snooze(25*time.Minute), scheduler.RetryAfter(errDown, 25*time.Minute)

	for name, c := range map[string]struct {
		option   scheduler.RunOption
		first    error
		next     attempt
		meantime func(in *installation, id scheduler.RunID, deploy func(input string)) // at minute 32
		state    scheduler.RunState
		newRun   bool
	}{
		"success":    {first: retries, next: returns(nil), state: scheduler.Succeeded},
		"snooze":     {first: snoozes, next: returns(snoozes), state: scheduler.Scheduled},
		"error":      {first: snoozes, next: returns(errDown), state: scheduler.Canceled, newRun: true},
		"RetryAfter": {first: retries, next: returns(retries), state: scheduler.Canceled, newRun: true},
		"permanent":  {first: retries, next: returns(scheduler.Permanent(errDown)), state: scheduler.Failed, newRun: true},
		"timeout": {
			option: scheduler.Timeout(time.Second), first: retries, next: hangs, state: scheduler.Canceled, newRun: true,
		},
		"at most once": {
			option: scheduler.AtMostOnce(), first: snoozes, next: returns(errDown), state: scheduler.Failed, newRun: true,
		},
		"error after a step": {first: retries, state: scheduler.Scheduled, next: func(ctx context.Context) error {
			return errors.Join(apitest.ErrOf(scheduler.Now(ctx, "began")), errDown)
		}},
		"error after a checkpoint": {first: retries, state: scheduler.Scheduled, next: func(ctx context.Context) error {
			return errors.Join(scheduler.Current(ctx).Checkpoint(1), errDown)
		}},
		"restart": {first: retries, next: returns(errDown), state: scheduler.Canceled, newRun: true, meantime: func(_ *installation, _ scheduler.RunID, deploy func(string)) {
			deploy("new")
		}},
		"interruption": {first: retries, next: hangs, state: scheduler.Running, meantime: func(in *installation, _ scheduler.RunID, deploy func(string)) {
			in.until(36)
			deploy("new")
		}},
		"rollback": {first: retries, next: returns(errDown), state: scheduler.Scheduled, meantime: func(_ *installation, _ scheduler.RunID, deploy func(string)) {
			deploy("old")
		}},
		"other trigger": {first: retries, next: returns(errDown), state: scheduler.Scheduled, meantime: func(in *installation, _ scheduler.RunID, _ func(string)) {
			in.edit(`{"cron": "50 * * * *"}`)
		}},
		"last run": {first: retries, next: returns(errDown), state: scheduler.Scheduled, meantime: func(in *installation, _ scheduler.RunID, _ func(string)) {
			in.edit(`{"max_runs": 1}`)
		}},
		"canceled": {first: retries, state: scheduler.Canceled, meantime: func(in *installation, id scheduler.RunID, _ func(string)) {
			apitest.NoError(in.t, in.Cancel(in.t.Context(), id))
		}},
		"retried by hand": {first: retries, next: returns(errDown), state: scheduler.Scheduled, newRun: true, meantime: func(in *installation, id scheduler.RunID, _ func(string)) {
			in.until(36)
			apitest.NoError(in.t, in.RetryNow(in.t.Context(), id))
		}},
	} {
		install(t, name, func(t *testing.T, in *installation) {
			job := settlement
			if c.option != nil {
				job = scheduler.NewJob[string]("settlement", c.option)
			}
			handle := func(ctx context.Context, input string) error {
				run := scheduler.Current(ctx)
				switch {
				case input == "new":
					in.done.Add("%.0f", run.ScheduledAt().Sub(apitest.Epoch).Minutes())
					return nil
				case run.Attempt() == 1:
					return c.first
				}
				return c.next(ctx)
			}
			deploy := func(input string) {
				in.stop()
				in.Scheduler = apitest.Start(t, scheduler.WithDataDir(in.dir), scheduler.WithDrainTimeout(time.Second), apitest.TinyRunCache,
					scheduler.WithFunc(job, handle), scheduler.WithSchedule("settle", tenMinutely, job.With(input)))
			}

			deploy("old")
			in.until(15)
			old := in.schedule().Live[0]
			deploy("new")
			in.until(32)
			if c.meantime != nil {
				c.meantime(in, old, deploy)
			}
			in.until(39)

			apitest.WantState(t, in.Scheduler, old, c.state)
			apitest.WantEqual(t, "run of minute 20", in.wantTick(20, scheduler.TickMerged), old)
			if c.newRun {
				in.wantTick(30, scheduler.TickRan)
				in.wantDone("30")
			} else {
				in.wantTick(30, scheduler.TickMerged)
				in.wantDone()
			}
		})
	}
}

func TestLongMergedInput_SurvivesFailover(t *testing.T) {
	in := new(installation)
	declare := func(input string) scheduler.Option {
		return scheduler.WithSchedule("settle", scheduler.Cron("* * * * *"), settlement.With(input))
	}
	declared := declare("old")
	handle := func(ctx context.Context, input string) error {
		if input == "old" {
			return scheduler.RetryAfter(errors.New("the bank is down"), 100*time.Second)
		}
		return in.settle(ctx, input)
	}
	options := func(string) []scheduler.Option {
		return []scheduler.Option{declared, scheduler.WithFunc(settlement, handle)}
	}
	apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
		in.t = w.T
		in.until(1)
		time.Sleep(time.Second)
		declared = declare("1s")
		follower := w.Followers()[0]
		w.Stop(follower)
		apitest.NoError(w.T, w.NewNode(follower, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))

		in.until(2)
		time.Sleep(time.Second)
		w.Kill(w.Leader())
		time.Sleep(55 * time.Second)
		in.wantDone("2 1s")
	})
}
