package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// definition returns the JSON definition and ETag of the "daily" schedule.
func (w *fixture) definition() (fields, tag string) {
	w.Helper()
	var s console.Schedule
	res := w.mustDo(&s, "GET schedules/daily", "")
	data, err := json.Marshal(s.Definition)
	if err != nil {
		w.Fatal(err)
	}
	return string(data), res.Header.Get("ETag")
}

func TestUpdateSchedule_ChangesOnlyGivenFields(t *testing.T) {
	withConsole(t, console.Config{User: userHeader}, func(w *fixture) {
		fields, tag := w.definition()
		w.mustDo(nil, "PUT schedules/daily", fields, "If-Match: W/"+tag)
		if _, same := w.definition(); same != tag {
			t.Errorf("ETag after a no-op update = %s, want %s", same, tag)
		}

		w.mustDo(nil, "PUT schedules/daily", `{"cron": "0 10 * * *", "note": "they sleep late"}`, "If-Match: "+tag, "User: ann")
		if fields, _ = w.definition(); !strings.Contains(fields, `"cron":"0 10 * * *"`) || !strings.Contains(fields, `"zone":"Asia/Shanghai"`) {
			t.Errorf("after the change: %s", fields)
		}
		var versions console.Versions
		w.mustDo(&versions, "GET schedules/daily/versions", "")
		if v := versions.Versions[0]; v.Author != "ann" || v.Note != "they sleep late" {
			t.Errorf("the new version: %+v, want ann's with her note", v)
		}

		p := w.problem("PUT schedules/daily", `{"cron": "0 11 * * *"}`, "If-Match: "+tag, "User: bob")
		if p.Status != http.StatusPreconditionFailed || p.Version != 2 || p.By != "ann" {
			t.Errorf("stale update: got %d, version %d by %q, want 412, 2 and ann", p.Status, p.Version, p.By)
		}
	}, daily)
}

func TestUpdateSchedule_LocatesInvalidField(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for field, body := range map[string]string{
			"cron": `{"cron": "0 25 * * *"}`, "zone": `{"zone": "Asia/Shanghei", "cron": "0 9 * * *"}`, "timeout": `{"timeout": "a while"}`,
			"input": `{"input": {"a": 1}}`, "overlap": `{"overlap": "perhaps"}`,
		} {
			if p := w.problem("PUT schedules/daily", body); p.Status != http.StatusBadRequest || p.In != field || strings.Contains(p.Detail, "fields:") {
				t.Errorf("%s: got %d in %q: %s", body, p.Status, p.In, p.Detail)
			}
		}
	}, daily)
}

func TestUpdateSchedule_PreservesRedactedSecrets(t *testing.T) {
	secret := scheduler.WithSchedule("daily", scheduler.Cron("0 9 * * *"),
		scheduler.NewTask[json.RawMessage, string]("call").With(json.RawMessage(`{"to":"mei","api":[{"token":"t1","n":12345678901234567890},{"token":"t2"}]}`)))
	others := scheduler.WithTasks("call", "other")
	withConsole(t, console.Config{}, func(w *fixture) {
		fields, _ := w.definition()
		if strings.Contains(fields, "t1") || !strings.Contains(fields, "••••") {
			t.Fatalf("the definition shows its secrets: %s", fields)
		}
		w.mustDo(nil, "PUT schedules/daily", `{"input": {"to": "ann", "api": [{"n": 12345678901234567890, "token": "••••"}, {"token": "t3"}]}}`)
		for s, err := range w.s.Schedules(w.Context()) {
			want := `"input":{"to":"ann","api":[{"n":12345678901234567890,"token":"t1"},{"token":"t3"}]}`
			if err != nil || !strings.Contains(string(s.Definition()), want) {
				t.Errorf("got %s, %v, want %s", s.Definition(), err, want)
			}
		}
		for _, body := range []string{
			`{"input": {"password": "••••"}}`, `{"input": {"api": [{"token": "••••"}]}}`, `{"input": {"api": [{}, {}, {"token": "••••"}]}}`,
			`{"input": {"api": [{"token": "••••"}, {"token": "••••", "n": 12345678901234567890}]}}`, // reordered
			`{"task": "other", "input": {"api": [{"token": "••••"}]}}`,
		} {
			if p := w.problem("PUT schedules/daily", body); p.In != "input" || !strings.Contains(p.Detail, "send the actual value") {
				t.Errorf("%s: got %d %s", body, p.Status, p.Detail)
			}
		}
	}, secret, others)
}

func TestUpdateSchedule_AuthorizesNewTarget(t *testing.T) {
	acme := console.Config{Scope: func(*http.Request) console.Scope {
		return console.Scope{Tenants: []string{"", "acme"}, Queues: []string{"default", "mail"}}
	}}
	withConsole(t, acme, func(w *fixture) {
		w.mustDo(nil, "PUT schedules/daily", `{"queue": "mail", "tenant": "acme"}`)
		for _, body := range []string{`{"queue": "billing"}`, `{"tenant": "lotus"}`} {
			w.wantProblem(http.StatusForbidden, "PUT schedules/daily", body)
		}
		var all console.Schedules
		if w.mustDo(&all, "GET schedules", ""); len(all.Schedules) != 1 {
			t.Errorf("got %d schedules, want the one that is in scope", len(all.Schedules))
		}
		w.wantProblem(http.StatusConflict, "POST schedules", `{"id": "theirs", "task": "billing.charge", "every": "1h"}`) // ID of another tenant's schedule
	}, daily, scheduler.WithSchedule("theirs", scheduler.Cron("0 9 * * *"), greet.With(""), scheduler.ForTenant("lotus")))
}

func TestUpdateSchedule_AuthorizesDefaultsOfNewTask(t *testing.T) {
	payout := scheduler.WithFunc(scheduler.NewJob[any]("payout", scheduler.InQueue("payroll")), func(context.Context, any) error { return nil })
	config := console.Config{Authorize: func(_ *http.Request, _ console.Action, on console.Target) error {
		if on.Queue == "payroll" {
			return errors.New("not yours")
		}
		return nil
	}}
	withConsole(t, config, func(w *fixture) {
		w.mustDo(nil, "PUT schedules/daily", `{"queue": null}`)
		w.wantProblem(http.StatusForbidden, "PUT schedules/daily", `{"task": "payout"}`)
		w.mustDo(nil, "PUT schedules/daily", `{"task": "payout", "queue": "mail"}`)
	}, daily, payout)
}

func TestGetSchedule_MasksConcurrencyKeyOnlyOnRequest(t *testing.T) {
	for want, hidden := range map[string]string{`"shop-1"`: "other", `"••••"`: "key"} {
		withConsole(t, console.Config{Mask: func(_, field string) bool { return field == hidden }}, func(w *fixture) {
			var s console.Schedule
			w.mustDo(&s, "PUT schedules/daily", `{"key": "shop-1", "meta": {"key": "private"}}`)
			if got := s.Definition; string(got["key"]) != want || strings.Contains(string(got["meta"]), "private") {
				t.Errorf("got %s, want the key %s and masked metadata", got, want)
			}
		}, daily)
	}
}

func TestUpdateSchedule_WritingBackPinsNothingInAScope(t *testing.T) {
	payout := scheduler.NewJob[any]("payout", scheduler.InQueue("mail"), scheduler.Meta("token", "private"))
	scoped := console.Config{Scope: func(r *http.Request) (scope console.Scope) {
		if r.Method != http.MethodPost {
			scope.Queues = []string{"default", "mail"}
		}
		return scope
	}}
	withConsole(t, scoped, func(w *fixture) {
		for id, work := range map[string]string{"plain": `"task": "payout"`, "steps": `"steps": [{"name": "pay", "task": "payout"}]`} {
			var read, written console.Schedule
			w.mustDo(&read, "POST schedules", `{"id": "`+id+`", "cron": "@daily", `+work+`}`)
			body, _ := json.Marshal(read.Definition)
			w.mustDo(&written, "PUT schedules/"+id, string(body))

			inherited, _ := json.Marshal(written.Inherited)
			if written.Version != 1 || !strings.Contains(string(inherited), `"queue":"mail"`) || strings.Contains(string(inherited), "private") {
				t.Errorf("%s: got version %d that inherits %s, want version 1 with the task's queue and masked metadata", id, written.Version, inherited)
			}
		}
	}, scheduler.WithFunc(payout, func(context.Context, any) error { return nil }))
}
