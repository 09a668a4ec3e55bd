package objectives_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongNewObjective_KeepsAlertOfFailedNightlyJob(t *testing.T) {
	for name, tc := range map[string]struct {
		next script
		want []string
	}{
		"until it succeeds":         {script{}, []string{"resolved: nightly failed"}},
		"until the objective pages": {script{Fails: true}, []string{"firing: charge misses its objective", "resolved: nightly failed"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var p pager
				deploy := deployer(t, p.option())
				s := deploy(scheduler.WithFunc(charge, follow))
				apitest.NoError(t, s.Schedule(t.Context(), "nightly", scheduler.Cron("1 0 * * *"), charge.With(script{Fails: true})))
				time.Sleep(5 * minute)
				p.want(t, "after the failure", "firing: nightly failed")

				s = deploy(expecting(tenMinutes))
				time.Sleep(20 * minute)
				p.want(t, "with the objective")

				apitest.NoError(t, s.Schedule(t.Context(), "nightly", scheduler.Cron("30 0 * * *"), charge.With(tc.next)))
				time.Sleep(10 * minute)
				p.want(t, "after the next run", tc.want...)
			})
		})
	}
}

func TestLongNewObjective_EndsAlertAboutFailuresOnEvidence(t *testing.T) {
	const resolved = "resolved: charge keeps failing with the same error"
	for name, tc := range map[string]struct {
		failsEvery int
		want       []string
	}{
		"tolerated": {5, []string{resolved}},
		"outage":    {1, []string{"firing: charge misses its objective", resolved}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var p pager
				work := func(s *scheduler.Scheduler) {
					for i := range 120 {
						apitest.Enqueue(t, s, charge, script{Fails: i%tc.failsEvery == 0})
						time.Sleep(time.Second)
					}
					time.Sleep(minute)
				}
				deploy := deployer(t, p.option())
				work(deploy(scheduler.WithFunc(charge, follow)))
				p.want(t, "without an objective", "firing: charge keeps failing with the same error")

				s := deploy(expecting(scheduler.Objective{Within: hour, Tolerate: 0.4}))
				time.Sleep(3 * minute)
				p.want(t, "before any run")
				work(s)
				p.want(t, "after more runs", tc.want...)
			})
		})
	}
}

func TestLongNewObjective_EndsAlertAboutBacklogOnEvidence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		deploy := deployer(t, p.option(), scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Limit: 1}))
		s := deploy(scheduler.WithFunc(charge, follow))
		apitest.NoError(t, s.PauseQueue(t.Context(), scheduler.DefaultQueue))
		for range 30 {
			apitest.Enqueue(t, s, charge, script{Takes: minute})
		}
		time.Sleep(3 * minute)
		named := p.want(t, "without an objective", "firing: Backlog in default")[0].Alert.Values.Run

		s = deploy(expecting(scheduler.Objective{Within: day}))
		time.Sleep(5 * minute)
		p.want(t, "while nothing runs")

		apitest.NoError(t, s.Cancel(t.Context(), named))
		apitest.NoError(t, s.DeleteRun(t.Context(), named))
		time.Sleep(5 * minute)
		p.want(t, "without the run that the alert named")

		apitest.NoError(t, s.ResumeQueue(t.Context(), scheduler.DefaultQueue))
		time.Sleep(3 * minute)
		p.want(t, "once runs succeed in time", "resolved: Backlog in default")
	})
}

func TestLongNewObjective_KeepsAlertAboutMissingWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pager
		deploy := deployer(t, p.option())
		s := deploy(scheduler.WithFunc(charge, follow))
		id := apitest.Enqueue(t, s, charge, script{}, scheduler.Requires("zone", "moon")).ID()
		time.Sleep(3 * minute)
		p.want(t, "without an objective", "firing: No worker for charge")

		s = deploy(expecting(scheduler.Objective{Within: day}))
		apitest.Enqueue(t, s, charge, script{})
		time.Sleep(5 * minute)
		p.want(t, "while the run waits")

		apitest.NoError(t, s.Cancel(t.Context(), id))
		time.Sleep(3 * minute)
		p.want(t, "without the run", "resolved: No worker for charge")
	})
}
