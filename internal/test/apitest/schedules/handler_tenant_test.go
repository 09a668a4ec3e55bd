package schedules_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestSchedule_TakesTheTenantOfItsHandler(t *testing.T) {
	type setter func(ctx context.Context, opts []scheduler.ScheduleOption) (result string, err error)
	through := func(c scheduler.ScheduleClient) setter {
		return func(ctx context.Context, opts []scheduler.ScheduleOption) (string, error) {
			results, err := c.SetEach(ctx, []scheduler.ScheduleSpec{{ID: "s", When: everyMorning, Call: newsletter.With("new"), Options: opts}})
			if err != nil {
				return "", err
			}
			return outcomeAndWarnings(results[0]), results[0].Err
		}
	}
	ways := map[string]func(*testing.T, *scheduler.Scheduler) setter{
		"client": func(_ *testing.T, s *scheduler.Scheduler) setter { return through(scheduler.SchedulesOf(s)) },
		"remote": func(t *testing.T, s *scheduler.Scheduler) setter { return through(remoteSchedules(t, s)) },
		"node": func(_ *testing.T, s *scheduler.Scheduler) setter {
			return func(ctx context.Context, opts []scheduler.ScheduleOption) (string, error) {
				return "", s.Schedule(ctx, "s", everyMorning, newsletter.With("new"), opts...)
			}
		},
	}
	of := func(tenant string) []scheduler.ScheduleOption {
		return []scheduler.ScheduleOption{scheduler.ForTenant(tenant)}
	}
	none := []scheduler.ScheduleOption{}

	for name, test := range map[string]struct {
		existing, named []scheduler.ScheduleOption
		level           uint16
		tenant, result  string
	}{
		"new":                   {tenant: "oak", result: "created"},
		"new, at level 6":       {level: format.FollowingSchedules.Level() - 1, tenant: "oak", result: "created"},
		"new, for another":      {named: of("elm"), tenant: "elm", result: "created"},
		"its own":               {existing: of("oak"), tenant: "oak", result: "updated"},
		"of no tenant":          {existing: none, result: "updated tenant_kept"},
		"of another":            {existing: of("elm"), tenant: "elm", result: "updated tenant_kept"},
		"of another, by name":   {existing: of("elm"), named: of("elm"), tenant: "elm", result: "updated"},
		"moved here on request": {existing: of("elm"), named: of("oak"), tenant: "oak", result: "updated"},
	} {
		for way, open := range ways {
			t.Run(name+"/"+way, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					var set setter
					opts := []scheduler.Option{knowsNewsletter, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
						return set(ctx, test.named)
					})}
					if test.level != 0 {
						opts = append(opts, apitest.WithMaxLevel(test.level))
					}
					s := apitest.Start(t, opts...)
					set = open(t, s)
					if test.existing != nil {
						apitest.NoError(t, s.Schedule(t.Context(), "s", everyMorning, newsletter.With("old"), test.existing...))
					}

					handle := func() (string, scheduler.Schedule) {
						result, err := apitest.Enqueue(t, s, apitest.Echo, "", scheduler.ForTenant("oak")).Wait(t.Context())
						apitest.NoError(t, err)
						return result, getThrough(t, scheduler.SchedulesOf(s), "s")
					}
					result, first := handle()
					apitest.WantEqual(t, "tenant", first.Tenant, test.tenant)
					if way != "node" {
						apitest.WantEqual(t, "result", result, test.result)
					}
					_, again := handle()
					apitest.WantEqual(t, "version after a repeat", again.Version, first.Version)
				})
			})
		}
	}
}

func TestDefineSchedule_TakesTheTenantOfItsHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *scheduler.Scheduler
		s = apitest.Start(t, knowsNewsletter, scheduler.WithHandler(apitest.Echo, func(ctx context.Context, id string) (string, error) {
			return "", s.DefineSchedule(ctx, id, 0, []byte(`{"task": "newsletter", "cron": "@daily"}`))
		}))
		apitest.NoError(t, s.Schedule(t.Context(), "shared", everyMorning, newsletter.With("")))

		var tenants []string
		for _, id := range []string{"new", "shared"} {
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, id, scheduler.ForTenant("oak")))
			tenants = append(tenants, getThrough(t, scheduler.SchedulesOf(s), id).Tenant)
		}
		apitest.WantEqual(t, "tenants", fmt.Sprintf("%q", tenants), `["oak" ""]`)
	})
}
