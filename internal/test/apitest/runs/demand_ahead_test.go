package runs_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestLongDemandAhead(t *testing.T) {
	const took = 30 * time.Second
	job := scheduler.NewJob[int]("job", scheduler.InQueue("q"), scheduler.ForTenant("acme"), scheduler.Key("k"), scheduler.Uses("cpu", 2))
	batch := scheduler.Cron("3 0 * * *")
	for name, tc := range map[string]struct {
		trigger           scheduler.Trigger // of ten schedules
		options           []scheduler.ScheduleOption
		delays            []time.Duration // of single runs
		queue             scheduler.Queue
		tenant            scheduler.Tenant
		paused            bool
		runs, peak, slots int
	}{
		"batch":          {trigger: batch, runs: 10, peak: 10, slots: 5},
		"later":          {trigger: scheduler.Cron("6 0 * * *")},
		"repeated":       {trigger: scheduler.Every(time.Minute), runs: 50, peak: 10, slots: 10},
		"skipped ticks":  {trigger: scheduler.Every(20 * time.Second), runs: 80, peak: 10, slots: 10},
		"last runs":      {trigger: scheduler.Every(time.Minute), options: []scheduler.ScheduleOption{scheduler.MaxRuns(2)}, runs: 20, peak: 10, slots: 10},
		"delayed":        {trigger: scheduler.Every(time.Hour), delays: []time.Duration{time.Minute, 70 * time.Second, 4 * time.Minute, time.Hour}, runs: 3, peak: 2, slots: 2},
		"paused":         {trigger: batch, paused: true},
		"queue limit":    {trigger: batch, queue: scheduler.Queue{Limit: 3}, runs: 10, peak: 3, slots: 3},
		"key limit":      {trigger: batch, queue: scheduler.Queue{KeyLimit: 2}, runs: 10, peak: 2, slots: 2},
		"rate limit":     {trigger: batch, queue: scheduler.Queue{Rate: scheduler.Rate{N: 1, Per: time.Minute}}, runs: 10, peak: 1, slots: 1},
		"resource quota": {trigger: batch, tenant: scheduler.Tenant{MaxUses: `{"cpu":9}`}, runs: 10, peak: 4, slots: 4},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx := t.Context()
				s := apitest.Start(t, scheduler.WithQueue("q", tc.queue), scheduler.WithTenant("acme", tc.tenant), scheduler.WithResource("cpu", 2),
					scheduler.WithFunc(job, func(context.Context, int) error {
						time.Sleep(took)
						return nil
					}))
				apitest.Wait(t, apitest.Enqueue(t, s, job, 0))
				apitest.NoError(t, s.Cancel(ctx, apitest.Enqueue(t, s, job, 0, scheduler.In(time.Minute)).ID()))
				for i := range 10 {
					apitest.NoError(t, s.Schedule(ctx, fmt.Sprint("s", i), tc.trigger, job.With(0), tc.options...))
				}
				for _, delay := range tc.delays {
					apitest.Enqueue(t, s, job, 0, scheduler.In(delay))
				}
				if tc.paused {
					apitest.NoError(t, s.PauseQueue(ctx, "q"))
				}

				got, err := s.DemandAhead(ctx, 5*time.Minute)
				apitest.NoError(t, err)
				apitest.WantEqual(t, "demand", got, []scheduler.Demand{{Queue: "q", Upcoming: tc.runs, UpcomingWork: time.Duration(tc.runs) * took, UpcomingPeak: tc.peak}})
				apitest.WantEqual(t, "slots", got[0].Slots(time.Minute), tc.slots)

				got, err = s.Demand(ctx)
				apitest.NoError(t, err)
				apitest.WantEqual(t, "without a lead time", got, []scheduler.Demand{{Queue: "q"}})
			})
		})
	}
}

func TestLongDemandAhead_ReusesSlotsThatBecomeFree(t *testing.T) {
	const took = 40 * time.Second
	job := scheduler.NewJob[time.Duration]("job", scheduler.Timeout(2*time.Hour))
	for name, tc := range map[string]struct{ stuck, burst, want int }{
		"steady":         {want: 10},
		"stuck handlers": {stuck: 3, want: 13},
		"burst":          {burst: 5, want: 15},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := apitest.Start(t, scheduler.WithFunc(job, func(_ context.Context, d time.Duration) error {
				time.Sleep(d)
				return nil
			}))
			for range tc.stuck {
				apitest.Enqueue(t, s, job, 20*time.Minute)
			}
			time.Sleep(10 * time.Minute)
			for i := range 60 {
				apitest.Enqueue(t, s, job, took, scheduler.In(time.Duration(i)*took/10))
			}
			for range tc.burst {
				apitest.Enqueue(t, s, job, took, scheduler.In(3*time.Minute))
			}
			time.Sleep(time.Minute + 1050*time.Millisecond)

			got, err := s.DemandAhead(t.Context(), 5*time.Minute)
			apitest.NoError(t, err)
			apitest.WantEqual(t, name, got[0].Slots(time.Minute), tc.want)
			time.Sleep(10 * time.Minute)
		})
	}
}
