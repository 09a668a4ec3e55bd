package console_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// allowOnly authorizes one task and [scheduler.StepsTask].
func allowOnly(task string) console.Config {
	return console.Config{Authorize: func(_ *http.Request, _ console.Action, on console.Target) error {
		if on.Task != "" && on.Task != task && on.Task != scheduler.StepsTask {
			return errors.New("not yours")
		}
		return nil
	}}
}

func TestCreateSchedule_AuthorizesOverwrite(t *testing.T) {
	withConsole(t, allowOnly("billing.charge"), func(w *fixture) {
		w.wantProblem(http.StatusForbidden, "POST schedules", `{"id": "daily", "task": "billing.charge", "every": "1h"}`) // overwrite
	}, daily)
}

func TestSteps_AreAuthorizedIndividually(t *testing.T) {
	steps := `"steps": [{"name": "a", "task": "greet", "input": "Mei"}, {"name": "b", "task": "billing.charge", "input": {"order": 2}}]`
	withConsole(t, allowOnly("greet"), func(w *fixture) {
		for _, body := range []string{`{"id": "new", "every": "1h", ` + steps + `}`, `{"id": "new", "every": "1h", "task": "schedule.steps", "input": {` + steps + `}}`} {
			if p := w.problem("POST schedules", body); p.Status/100 != 4 {
				t.Errorf("%s: got %d, want 4xx", body, p.Status)
			}
		}
		w.wantProblem(http.StatusBadRequest, "POST runs", `{"task": "schedule.steps", "input": {`+steps+`}}`) // steps as a run
		w.mustDo(nil, "POST schedules", `{"id": "new", "every": "1h", "steps": [{"name": "a", "task": "greet", "input": "Mei"}]}`)
	})

	acme := console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"42"}} }}
	withConsole(t, acme, func(w *fixture) {
		body := `{"id": "new", "every": "1h", "tenant": 42, "steps": [{"name": "a", "task": "greet", "input": "Mei", "tenant": TENANT}]}`
		w.wantProblem(http.StatusForbidden, "POST schedules", strings.Replace(body, "TENANT", "43", 1)) // a step of another tenant
		w.mustDo(nil, "POST schedules", strings.Replace(body, "TENANT", "42", 1))
		w.mustDo(nil, "PUT schedules/new", "")
		if p := w.problem("PUT schedules/new", `{"steps": [null]}`); p.Status/100 != 4 {
			t.Errorf("null step: got %d, want 4xx", p.Status)
		}
	})
}

func TestSteps_LocateInvalidField(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for steps, want := range map[string]string{
			`[{"name": "a", "task": "greet", "input": "<Mei>"}, {"name": "b", "task": "greet", "timeout": "a while"}]`: "steps[1].timeout",
			`[{"name": "a", "task": "greet"}, {"name": "b"}]`:                                                          "steps[1]",
			`[{"name": "a", "task": "greet"}, {"task": "greet", "name": "a"}]`:                                         "steps[1].name",
			`[{"name": "a", "task": "greet", "needs": ["c"]}]`:                                                         "steps[0].needs",
			`[{"name": "a", "task": "grete"}]`:                                                                         "steps[0].task",
			`[]`:                                                                                                       "task",
		} {
			body := `{"id": "new", "note": "first", "every": "1h", "steps": ` + steps + `}`
			if p := w.problem("POST schedules", body); p.In != want {
				t.Errorf("%s: In = %q, want %q: %s", steps, p.In, want, p.Detail)
			}
		}
	})
}

func TestSteps_AreRedactedPerTask(t *testing.T) {
	private := console.Config{
		Authorize: func(_ *http.Request, a console.Action, on console.Target) error {
			if a == console.ReadInput && on.Task == "greet" {
				return errors.New("private")
			}
			return nil
		},
		Mask: func(task, field string) bool { return task == "billing.charge" && field == "amount" },
	}
	withConsole(t, private, func(w *fixture) {
		w.mustDo(nil, "POST schedules", `{"id": "daily", "every": "1h", "steps": [
			{"name": "a", "task": "greet", "input": "Mei"}, {"name": "b", "task": "billing.charge", "input": {"order": 2, "amount": "5000"}}]}`)
		var run console.Run
		w.mustDo(&run, "POST schedules/daily/run", "{}")
		fields, _ := w.definition()
		for _, shown := range []string{fields, string(run.Input)} {
			if strings.Contains(shown, "Mei") || strings.Contains(shown, "5000") || !strings.Contains(shown, `"order":2`) {
				t.Errorf("shown: %s", shown)
			}
		}

		// Send the steps back reordered, with the placeholder JSON-escaped.
		w.mustDo(nil, "PUT schedules/daily", strings.ReplaceAll(`{"steps": [
			{"name": "b", "task": "billing.charge", "input": {"order": 4, "amount": "••••"}}, {"name": "a", "task": "greet", "input": "••••"}]}`, "•", `\u2022`))
		for s, err := range w.s.Schedules(w.Context()) {
			if d := string(s.Definition()); err != nil || !strings.Contains(d, `"input":"Mei"`) || !strings.Contains(d, `{"order":4,"amount":"5000"}`) {
				t.Errorf("stored: %s, %v", d, err)
			}
		}
		var versions console.Versions
		if w.mustDo(&versions, "GET schedules/daily/versions", ""); strings.Contains(versions.Versions[0].Changes[0].From, "Mei") {
			t.Errorf("the changes show a hidden input: %+v", versions.Versions[0].Changes)
		}
	})
}

func TestRollback_RestoresDeletedScheduleWithinScope(t *testing.T) {
	var tenants []string
	config := console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: tenants} }}
	withConsole(t, config, func(w *fixture) {
		w.mustDo(nil, "DELETE schedules/daily", "")
		tenants = []string{"acme"}
		w.wantProblem(http.StatusNotFound, "GET schedules/daily/versions", "")
		w.wantProblem(http.StatusNotFound, "POST schedules/daily/rollback", `{"version": 1}`)

		tenants = nil
		w.mustDo(nil, "GET schedules/daily/versions", "")
		w.mustDo(nil, "POST schedules/daily/rollback", `{"version": 1}`)
		w.mustDo(nil, "GET schedules/daily", "")
	}, daily)
}

func TestRollback_AuthorizesTargetVersion(t *testing.T) {
	var tenants []string
	config := console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: tenants} }}
	withConsole(t, config, func(w *fixture) {
		w.mustDo(nil, "PUT schedules/daily", `{"tenant": "acme", "input": "Ann"}`)
		tenants = []string{"acme"}
		var versions console.Versions
		if w.mustDo(&versions, "GET schedules/daily/versions", ""); len(versions.Versions) != 1 || len(versions.Versions[0].Changes) != 0 {
			t.Errorf("got %+v, want only the in-scope version", versions.Versions)
		}
		w.wantProblem(http.StatusForbidden, "POST schedules/daily/rollback", `{"version": 1}`) // rollback to an out-of-scope version
	}, daily)
}

func TestJournal_AuditEventsRequireReadAudit(t *testing.T) {
	config := console.Config{Authorize: func(r *http.Request, a console.Action, _ console.Target) error {
		if a == console.ReadAudit && r.Header.Get("User") != "ann" {
			return errors.New("private")
		}
		return nil
	}, User: userHeader}
	withConsole(t, config, func(w *fixture) {
		w.mustDo(nil, "POST queues/billing/pause", "", "User: ann")
		for user, want := range map[string]bool{"ann": true, "bob": false} {
			if got := strings.Contains(string(readBody(t, w.do("GET journal", "", "User: "+user))), `"author":"ann"`); got != want {
				t.Errorf("audit events visible to %s = %v, want %v", user, got, want)
			}
		}
	})
}
