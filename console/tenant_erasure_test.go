package console_test

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestEraseTenant_NeedsPermissionToDeleteEverything(t *testing.T) {
	protectTask := func(_ *http.Request, a console.Action, on console.Target) error {
		if a == console.Delete && on.Task == greet.Name() {
			return errors.New("legal hold")
		}
		return nil
	}
	for name, c := range map[string]console.Config{
		"not enabled":    {},
		"denied":         {Authorize: deny(console.Delete), AllowDelete: true},
		"protected task": {Authorize: protectTask, AllowDelete: true},
		"scoped":         {Scope: acmeScope, AllowDelete: true},
	} {
		t.Run(name, func(t *testing.T) {
			withConsole(t, c, func(w *fixture) {
				id := apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.ForTenant("acme"), scheduler.In(time.Hour)).ID()
				w.wantProblem(http.StatusForbidden, "POST tenants/acme/erase", "{}")
				apitest.WantState(w.T, w.s, id, scheduler.Scheduled)

				if c.Scope != nil {
					w.wantProblem(http.StatusForbidden, "GET tenants/acme/erasure", "")
					return
				}
				var preview console.Erasure
				w.mustDo(&preview, "GET tenants/acme/erasure", "")
				if preview.Refused == "" || preview.Runs != 1 {
					t.Errorf("got the preview %+v, want one run and a refusal", preview)
				}
			})
		})
	}
}

func TestEraseTenant_ConflictListsWhatRemains(t *testing.T) {
	acme := scheduler.ForTenant("acme")
	withConsole(t, console.Config{AllowDelete: true}, func(w *fixture) {
		apitest.Enqueue(w.T, w.s, greet, "Mei", acme, scheduler.In(time.Hour))
		p := w.problem("POST tenants/acme/erase", "{}")
		if e := p.Erasure; p.Status != http.StatusConflict || e == nil || e.Runs != 1 || len(e.Remaining) != 1 || e.Remaining[0].Kind != "declared_schedule" {
			t.Errorf("got %+v with %+v, want 409 with one deleted run and the declared schedule", p, e)
		}
	}, scheduler.WithSchedule("yearly", scheduler.Every(apitest.Year), greet.With("all", acme)))
}
