package schedules_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
)

// olderRuns returns the reasons of the health problems that name an older run.
func (in *installation) olderRuns() (reasons string) {
	for _, p := range in.Health(in.t.Context()).Problems {
		if p.Kind == "schedule_older_run" {
			reasons += p.Reason
		}
	}
	return reasons
}

func TestLongMergedTick_CorrectsRun(t *testing.T) {
	short, elsewhere := scheduler.Timeout(time.Second), scheduler.Requires("bank", "closed")
	for name, c := range map[string]struct {
		wrong scheduler.Option
		edit  string
		right scheduler.Option
	}{
		"timeout raised":  {settles("1m", short), "", settles("1m", scheduler.Timeout(time.Hour))},
		"timeout removed": {settles("1m", short), "", settles("1m")},
		"timeout edited":  {settles("1m", short), `{"timeout": "1h"}`, nil},
		"label edited":    {settles("1m", elsewhere), `{"requires": {"bank": "main"}}`, nil},
		"resource edited": {settles("1m", scheduler.Uses("gpu", 1)), `{"uses": null}`, nil},
	} {
		for _, level := range []uint16{store.Level8, store.Level9} {
			install(t, fmt.Sprint(name, " from level ", level), func(t *testing.T, in *installation) {
				in.release(c.wrong, apitest.WithMaxLevel(level))
				in.until(15)
				run := in.schedule().Live[0]
				if c.edit != "" {
					in.release(c.wrong)
					in.edit(c.edit)
				}
				if c.right != nil {
					in.release(c.right, apitest.TinyRunCache)
				}
				in.wantLogged("older_run", false)
				in.until(20)
				apitest.WantEqual(t, "health", in.olderRuns(), "")
				in.until(22)
				apitest.WantState(t, in.Scheduler, run, scheduler.Succeeded)
			})
		}
	}
}

func TestLongMergedTick_FollowsTaskButNotOverOperator(t *testing.T) {
	for _, level := range []uint16{store.Level8, store.Level9} {
		install(t, fmt.Sprint("from level ", level), func(t *testing.T, in *installation) {
			task := settlementWith(scheduler.Timeout(time.Second))
			in.releaseTask(task, apitest.WithMaxLevel(level))
			apitest.NoError(t, in.Schedule(t.Context(), "settle", tenMinutely, task.With("1m")))
			in.until(15)
			run := in.schedule().Live[0]
			apitest.NoError(t, in.Reschedule(t.Context(), run, scheduler.Priority(scheduler.High)))

			in.release()
			in.until(22)
			in.wantDone("10 1m")
			apitest.WantEqual(t, "priority", apitest.Get(t, in.Scheduler, run).Priority, scheduler.High)
		})
	}
}

func TestMergedTick_LeavesRun(t *testing.T) {
	install(t, "at level 8", func(_ *testing.T, in *installation) {
		in.release(settles("1m", scheduler.Timeout(time.Second)), apitest.WithMaxLevel(store.Level8))
		in.until(15)
		in.edit(`{"timeout": "1h"}`)
		in.until(25)
		in.wantDone()
	})
	install(t, "with the labels of its input", func(_ *testing.T, in *installation) {
		in.release(settles("1s", scheduler.Requires("bank", "branch")))
		in.until(15)
		in.edit(`{"input": "2s", "requires": {"bank": "main"}}`)
		in.wantLogged("older_run", true)
		in.until(25)
		in.wantDone()
	})
	install(t, "with the input of a withdrawn edit", func(_ *testing.T, in *installation) {
		in.release(settles("1s"))
		in.edit(`{"input": "special"}`)
		in.until(15)
		in.edit(`{"input": "1s"}`)
		in.until(25)
		in.wantDone()
	})
}

func TestLongDeclaration_CorrectsUnstartedRun(t *testing.T) {
	install(t, "after the same edit", func(_ *testing.T, in *installation) {
		in.release(settles("0s", scheduler.Requires("bank", "closed")))
		in.until(12)
		in.edit(`{"requires": {"bank": "main"}}`)
		in.release(settles("0s", scheduler.Requires("bank", "main")))
		in.until(13)
		in.wantDone("10 0s")
	})
	install(t, "to the default timeout", func(t *testing.T, in *installation) {
		in.release(settles("2h", scheduler.Requires("bank", "closed"), scheduler.Timeout(time.Second)))
		in.until(12)
		run := in.schedule().Live[0]
		in.release(settles("2h"))
		in.until(71)
		apitest.WantEqual(t, "failures within an hour", apitest.Get(t, in.Scheduler, run).FailedAttempts, 0)
		in.until(73)
		apitest.WantEqual(t, "failures after it", apitest.Get(t, in.Scheduler, run).FailedAttempts, 1)
	})
	for _, level := range []uint16{store.Level8, store.Level9} {
		install(t, fmt.Sprint("but for a priority set at level ", level), func(t *testing.T, in *installation) {
			in.release(settles("1m", scheduler.Requires("bank", "closed"), scheduler.Timeout(time.Second)), apitest.WithMaxLevel(level))
			in.until(12)
			run := in.schedule().Live[0]
			apitest.NoError(t, in.Reschedule(t.Context(), run, scheduler.Priority(scheduler.High)))
			in.release(settles("1m"))
			in.until(14)
			in.wantDone("10 1m")
			apitest.WantEqual(t, "priority", apitest.Get(t, in.Scheduler, run).Priority, scheduler.High)
		})
	}
}

func TestOlderRun_IsNamedUntilRemedied(t *testing.T) {
	queued := scheduler.Overlap(scheduler.OverlapQueue(5))
	for name, c := range map[string]struct {
		wrong  scheduler.Call
		remedy func(*installation, scheduler.RunID) error
	}{
		"cancel": {settlement.With("soon"), func(in *installation, id scheduler.RunID) error { return in.Cancel(in.t.Context(), id) }},
		"change": {settlement.With("1m", scheduler.Timeout(time.Second)), func(in *installation, _ scheduler.RunID) error {
			return apitest.ErrOf(in.ChangeRuns(in.t.Context(), scheduler.RunFilter{Schedule: "settle"}, scheduler.Timeout(time.Hour)))
		}},
	} {
		install(t, name, func(t *testing.T, in *installation) {
			in.release()
			apitest.NoError(t, in.Schedule(t.Context(), "settle", tenMinutely, c.wrong, queued))
			in.until(15)
			run := in.schedule().Live[0]

			right := scheduler.ScheduleSpec{ID: "settle", When: tenMinutely, Call: settlement.With("1m", scheduler.Timeout(time.Hour)), Options: []scheduler.ScheduleOption{queued}}
			results, err := scheduler.SchedulesOf(in.Scheduler).SetEach(t.Context(), []scheduler.ScheduleSpec{right})
			apitest.NoError(t, err)
			in.until(25)
			in.release()
			for _, text := range []string{string(results[0].Warnings), in.olderRuns()} {
				if !strings.Contains(text, run.String()) {
					t.Errorf("got %q, want it to name run %v", text, run)
				}
			}

			apitest.NoError(t, c.remedy(in, run))
			apitest.WantEqual(t, "health", in.olderRuns(), "")
			in.until(39)
			apitest.WantEqual(t, "the schedule works", slices.Contains(in.done.Take(), "30 1m"), true)
		})
	}
}

func TestLongOlderRun_IsNamedForStuckStep(t *testing.T) {
	steps := func(bank string) scheduler.Option {
		return settlesFromFile("steps: [{name: pay, task: settlement, input: 1s, requires: {bank: " + bank + "}}]")
	}
	install(t, "label", func(t *testing.T, in *installation) {
		in.release(steps("closed"))
		in.until(15)
		in.release(steps("main"))
		in.wantLogged("older_run", true)
		in.until(21)
		apitest.WantEqual(t, "named", strings.Contains(in.olderRuns(), in.schedule().Live[0].String()), true)
	})
}

func TestOlderRun_IsNotNamedWhileItsRetryExecutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rebuild := scheduler.NewJob[any]("rebuild")
		in := &installation{t: t}
		in.Scheduler = apitest.Start(t, scheduler.WithFunc(rebuild, func(ctx context.Context, _ any) error {
			if scheduler.Current(ctx).Attempt() == 1 {
				return errors.New("unavailable")
			}
			time.Sleep(15 * time.Minute)
			return nil
		}))
		for _, timeout := range []time.Duration{time.Hour, 2 * time.Hour} {
			apitest.NoError(t, in.Schedule(t.Context(), "settle", tenMinutely, rebuild.With(nil, scheduler.Timeout(timeout))))
			time.Sleep(11 * time.Minute)
		}

		run := in.schedule().Live[0]
		apitest.WantState(t, in.Scheduler, run, scheduler.Running)
		apitest.WantEqual(t, "health", in.olderRuns(), "")
		time.Sleep(5 * time.Minute)
		apitest.WantState(t, in.Scheduler, run, scheduler.Succeeded)
	})
}

func TestOlderRun_IsNotNamedWithoutCause(t *testing.T) {
	for name, c := range map[string][2]string{
		"healthy run": {"15m", `{"input": "1s", "timeout": "1m"}`},
		"current run": {"soon", `{"max_runs": 100}`},
	} {
		install(t, name, func(t *testing.T, in *installation) {
			in.release(settles(c[0]))
			in.until(15)
			in.edit(c[1])
			in.until(21)
			in.wantLogged("older_run", false)
			apitest.WantEqual(t, "health", in.olderRuns(), "")
			in.until(26)
		})
	}
}
