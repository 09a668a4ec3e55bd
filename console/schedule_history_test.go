package console_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestScheduleHistory_StaysWithItsTenant(t *testing.T) {
	export := scheduler.NewJob[string]("export")
	handle := scheduler.WithFunc(export, func(ctx context.Context, in string) error {
		if in == "hang" {
			<-ctx.Done()
		}
		return scheduler.Permanent(errors.New("no folder " + in))
	})
	withConsole(t, console.Config{}, func(w *fixture) {
		ids := []string{"moved", "reused", "purged", "busy", "queued"}
		set := func(id, tenant, input string, opts ...scheduler.ScheduleOption) {
			ctx := scheduler.By(w.Context(), tenant+"-admin", tenant+"-note")
			apitest.NoError(w.T, w.s.Schedule(ctx, id, scheduler.Cron("* * * * *"), export.With(input, scheduler.ForTenant(tenant), scheduler.Timeout(time.Hour)), opts...))
		}
		for _, id := range ids[:3] {
			set(id, "zeta", "of zeta")
		}
		set("busy", "zeta", "hang")
		set("queued", "zeta", "hang")
		time.Sleep(150 * time.Second)

		secrets := []string{"zeta"}
		for _, r := range apitest.Collect(w.T, w.s.Runs(w.Context(), scheduler.RunFilter{})) {
			secrets = append(secrets, r.ID.String())
		}
		apitest.NoError(w.T, errors.Join(w.s.DeleteSchedule(w.Context(), "purged"), w.s.PurgeSchedules(w.Context()), w.s.DeleteSchedule(w.Context(), "reused")))
		for _, id := range ids[:4] {
			set(id, "acme", "")
		}
		set("queued", "acme", "", scheduler.Overlap(scheduler.OverlapQueue(5)))
		behind, err := w.s.RunNow(w.Context(), "queued")
		apitest.NoError(w.T, err)

		paths := []string{"overview", "status", "lint", "schedules", "runs/" + behind.String() + "/explain"}
		for _, id := range ids {
			for _, page := range []string{"", "/ticks", "/days", "/versions", "/explain?at=2000-01-01T00:01:00Z", "/explain?at=2000-01-01T00:03:00Z"} {
				paths = append(paths, "schedules/"+id+page)
			}
		}
		everyone := w.h
		for _, wait := range []time.Duration{0, 4 * time.Minute} {
			time.Sleep(wait)
			for _, path := range paths {
				w.h = everyone
				w.mustDo(nil, "GET "+path, "")
				w.h = console.New(w.s, console.Config{Scope: acmeScope})
				body := string(readBody(w.T, w.do("GET "+path, "")))
				for _, secret := range secrets {
					if strings.Contains(body, secret) {
						t.Errorf("GET %s reveals %s: %s", path, secret, body)
					}
				}
			}
		}

		var own, all console.Ticks
		w.mustDo(&own, "GET schedules/moved/ticks", "")
		w.h = everyone
		w.mustDo(&all, "GET schedules/moved/ticks", "")
		apitest.WantEqual(w.T, "ticks for acme and for an operator", []int{len(own.Ticks), len(all.Ticks)}, []int{4, 6})
		apitest.NoError(w.T, apitest.ErrOf(w.s.DeleteSchedules(w.Context(), scheduler.ScheduleFilter{Tenants: []string{"acme"}})))
	}, handle)
}

func TestScheduleWrite_ReportsMoveToAnotherTenant(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		w.addSchedules("acme", 2)
		var sc console.Schedule
		w.mustDo(&sc, "PUT schedules/acme-0", `{"tenant": "zeta"}`)
		apitest.WantEqual(w.T, "warnings", sc.Warnings, []console.Warning{{Kind: "tenant_changed", Text: `schedule "acme-0" moved from tenant "acme" to tenant "zeta"`}})

		body := readBody(w.T, w.do("POST schedules/batch", `{"schedules": [{"id": "acme-1", "task": "greet", "input": "", "cron": "@yearly"}]}`))
		if want := `"outcome":"updated","moved":true,"previous_tenant":"acme"`; !strings.Contains(string(body), want) {
			t.Errorf("got %s, want %s", body, want)
		}
	})
}
