package objectives_test

import (
	"context"
	"math"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var tenMinutes = scheduler.Objective{Within: 10 * minute}

func TestExpect_IsValidOnlyForTasks(t *testing.T) {
	for _, o := range []scheduler.Objective{{Within: -1}, {Every: -1}, {Tolerate: -0.1}, {Tolerate: 1}, {Tolerate: math.NaN()}} {
		apitest.WantErr(t, "New", apitest.ErrOf(scheduler.New(expecting(o))), scheduler.ErrInvalid)
	}

	synctest.Test(t, func(t *testing.T) {
		s, ctx, option := apitest.Start(t, expecting(tenMinutes)), t.Context(), scheduler.Expect(tenMinutes)
		id := apitest.Enqueue(t, s, charge, script{}, scheduler.In(hour)).ID()
		apitest.WantErr(t, "Enqueue", apitest.ErrOf(charge.Enqueue(ctx, s, script{}, option)), scheduler.ErrInvalid)
		apitest.WantErr(t, "Schedule", s.Schedule(ctx, "daily", scheduler.Cron("@daily"), charge.With(script{}), option), scheduler.ErrInvalid)
		apitest.WantErr(t, "Reschedule", s.Reschedule(ctx, id, scheduler.In(0), option), scheduler.ErrInvalid)
	})
}

func TestExpect_KeepsTheOptionsOfRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, expecting(tenMinutes, scheduler.InQueue("cards")))
		onlyObjective := scheduler.NewJob[script]("charge", scheduler.Expect(tenMinutes))
		r := apitest.Get(t, s, apitest.Enqueue(t, s, onlyObjective, script{}).ID())
		if r.Queue != "cards" || len(r.Options) > 0 {
			t.Errorf("got queue %q and options %v, want the registered queue and no options", r.Queue, r.Options)
		}
	})
}

// Each run is first due after delay, and stays unfinished.
func TestLongObjective_CountsFromFirstDue(t *testing.T) {
	for name, c := range map[string]struct {
		script
		opts  []scheduler.RunOption
		delay time.Duration
		cause string
	}{
		"hanging":   {script: script{Takes: hour}, cause: "running"},
		"retrying":  {script: script{Failures: 99}, opts: []scheduler.RunOption{apitest.ExactBackoff(minute, 99)}, cause: "card declined"},
		"snoozing":  {script: script{Snoozes: true}},
		"sleeping":  {script: script{Sleeps: 16 * minute}},
		"delayed":   {script: script{Snoozes: true}, opts: []scheduler.RunOption{scheduler.In(hour)}, delay: hour},
		"timed":     {script: script{Snoozes: true}, opts: []scheduler.RunOption{scheduler.At(apitest.Epoch.Add(hour))}, delay: hour},
		"backdated": {script: script{Snoozes: true}, opts: []scheduler.RunOption{scheduler.At(apitest.Epoch.Add(-day))}},
		"debounced": {script: script{Snoozes: true}, opts: []scheduler.RunOption{scheduler.Debounce("key", hour)}, delay: hour},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, expecting(tenMinutes), apitest.TinyRunCache)
				id := apitest.Enqueue(t, s, charge, c.script, c.opts...).ID()
				wantMet(t, s, c.delay+10*minute-time.Second, "before the deadline")
				wantMissed(t, s, 2*check, "after it", id.String(), "1 of 1 runs", c.cause)

				apitest.NoError(t, s.Cancel(t.Context(), id))
				wantMissed(t, s, 2*minute, "after the cancellation", id.String())
				apitest.Enqueue(t, s, charge, script{})
				wantMet(t, s, check, "after a success")
			})
		})
	}
}

func TestObjective_IgnoresCanceledRunsAndCountsExpiredOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, expecting(tenMinutes))
		apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
		apitest.NoError(t, s.Cancel(t.Context(), apitest.Enqueue(t, s, charge, script{}).ID()))
		wantMet(t, s, 11*minute, "after a cancellation")

		apitest.Enqueue(t, s, charge, script{}, scheduler.ExpireAfter(minute))
		wantMissed(t, s, minute+check, "after an expiry", "expired")
	})
}

func TestLongObjective_EndsWithOperatorsRepair(t *testing.T) {
	for _, resolves := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var fixed atomic.Bool
			task := scheduler.NewJob[int]("charge", scheduler.Expect(tenMinutes))
			s := apitest.Start(t, scheduler.WithFunc(task, func(ctx context.Context, _ int) error { return follow(ctx, script{Fails: !fixed.Load()}) }))
			id := apitest.Enqueue(t, s, task, 0).ID()
			wantMissed(t, s, hour, "after the failure", "card declined")

			apitest.NoError(t, s.RetryNow(t.Context(), id))
			wantMissed(t, s, 2*minute, "after a failed retry", "1 of 1 runs")

			fixed.Store(true)
			if resolves {
				apitest.NoError(t, apitest.ErrOf(s.Resolve(t.Context(), id, nil)))
			} else {
				apitest.NoError(t, s.RetryNow(t.Context(), id))
			}
			wantMet(t, s, check, "after the repair")
		})
	}
}

func TestLongObjective_OutlastsRetention(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, expecting(tenMinutes), scheduler.WithRetention(scheduler.Retention{MaxAge: hour}))
		id := apitest.Enqueue(t, s, charge, script{Fails: true}).ID()
		wantMissed(t, s, 30*day, "a month later", "card declined")
		apitest.WantErr(t, "Get", apitest.ErrOf(s.Get(t.Context(), id)), scheduler.ErrNotFound)
	})
}

func TestLongObjective_ReportsSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithCron("report", "@hourly", func(context.Context) error { return nil }, scheduler.Expect(scheduler.Objective{Every: 90 * minute})))
		wantMet(t, s, 3*hour+minute, "while it ticks")
		apitest.NoError(t, s.PauseSchedule(t.Context(), "report"))
		wantMet(t, s, 88*minute, "before the limit")
		wantMissed(t, s, 2*minute, "after it", "over 1h30m0s", `schedule "report" is paused`)

		apitest.NoError(t, s.ResumeSchedule(t.Context(), "report"))
		wantMet(t, s, 31*minute, "after the next tick")
	})
}

// The sample of a large batch has no run that hangs.
func TestLongObjective_ExplainsStragglersOfBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, expecting(tenMinutes))
		batch := make([]script, 100)
		batch[3].Takes, batch[50].Takes = hour, hour
		apitest.NoError(t, apitest.ErrOf(charge.EnqueueMany(t.Context(), s, batch)))
		wantMissed(t, s, 10*minute+2*check, "after the deadline", "2 of 100 runs", "running")
	})
}

func TestLongObjective_NamesTenantWithinScope(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, expecting(scheduler.Objective{Within: 10 * minute, Tolerate: 0.05}))
		for range 6 {
			apitest.NoError(t, apitest.ErrOf(charge.EnqueueMany(t.Context(), s, make([]script, 30), scheduler.ForTenant("other"))))
			apitest.Enqueue(t, s, charge, script{Fails: true}, scheduler.ForTenant("acme"))
		}
		wantMissed(t, s, check, "after its failures", `tenant "acme"`, "6 of 6 runs", "card declined")

		public := objectiveRow{Task: "charge", Within: "10m0s", Tolerate: 0.05, State: "missed"}
		full := public
		full.Tenant, full.Runs, full.Missed, full.Reason = "acme", 6, 6, problem(t, s)
		apitest.WantEqual(t, "without a scope", listObjectives(t, s, console.Scope{}), []objectiveRow{full})
		apitest.WantEqual(t, "for its queue", listObjectives(t, s, console.Scope{Queues: []string{scheduler.DefaultQueue}}), []objectiveRow{public})
		apitest.WantEqual(t, "for a tenant", listObjectives(t, s, console.Scope{Tenants: []string{"other"}}), []objectiveRow{})

		apitest.Enqueue(t, s, charge, script{}, scheduler.ForTenant("other"))
		wantMissed(t, s, 10*minute, "after another tenant's success", `tenant "acme"`)
		apitest.NoError(t, apitest.ErrOf(s.EraseTenant(t.Context(), "acme")))
		apitest.Enqueue(t, s, charge, script{}, scheduler.ForTenant("other"))
		wantMet(t, s, check, "after its erasure")
	})
}
