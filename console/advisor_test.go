package console_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestAdvisor_RequiresAuthorization(t *testing.T) {
	advisor := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if call := r.Method + " " + r.URL.Path; call == "GET /proposals/p-23456" {
			fmt.Fprint(w, `{"set": {"attempts": 3}}`)
		} else {
			fmt.Fprintf(w, "%q", call)
		}
	})
	var allowed console.Action
	conf := console.Config{Advisor: advisor, Authorize: func(_ *http.Request, a console.Action, _ console.Target) error {
		if a != allowed {
			return fmt.Errorf("only %s", allowed)
		}
		return nil
	}}
	withConsole(t, conf, func(w *fixture) {
		for _, x := range []struct {
			allowed    console.Action
			call, want string
		}{
			{console.Read, "GET advisor/proposals", "GET /proposals"},
			{console.ReadInput, "POST advisor/ask", "POST /ask"},
			{console.ChangeSchedule, "POST advisor/proposals/p-23456/approve", "POST /proposals/p-23456/approve"},
		} {
			allowed = x.allowed
			var got string
			if w.mustDo(&got, x.call, "{}"); got != x.want {
				t.Errorf("%s reached the advisor as %q", x.call, got)
			}
			allowed = console.ReadAudit
			w.wantProblem(http.StatusForbidden, x.call, "{}")
		}
		var meta struct{ Features []string }
		allowed = console.Read
		if w.mustDo(&meta, "GET meta", ""); meta.Features[0] != "advisor" {
			t.Errorf("features: %v", meta.Features)
		}
	})

	conf.Authorize = nil
	conf.Scope = acmeScope
	withConsole(t, conf, func(w *fixture) {
		w.wantProblem(http.StatusForbidden, "GET advisor/proposals", "") // tenant scope
	})
}

// advisorConfig authorizes only the actions that allowed lists at the time of a request.
func advisorConfig(advisor http.Handler, allowed *[]console.Action) console.Config {
	return console.Config{Advisor: advisor, Authorize: func(_ *http.Request, a console.Action, _ console.Target) error {
		if !slices.Contains(*allowed, a) {
			return fmt.Errorf("not %s", a)
		}
		return nil
	}}
}

func TestAdvisor_DisablesProposalsForReaders(t *testing.T) {
	advisor := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "%q", r.URL.Query().Get("right")) })
	var allowed []console.Action
	withConsole(t, advisorConfig(advisor, &allowed), func(w *fixture) {
		for _, x := range []struct {
			may        []console.Action
			call, want string
		}{
			{[]console.Action{console.ReadInput}, "POST advisor/ask", "read"},
			{[]console.Action{console.ReadInput}, "POST advisor/ask?right=decide", "read"},
			{[]console.Action{console.ReadInput, console.ChangeSchedule}, "POST advisor/ask", ""},
		} {
			allowed = x.may
			var got string
			if w.mustDo(&got, x.call, "{}"); got != x.want {
				t.Errorf("%s with %s: right = %q, want %q", x.call, x.may, got, x.want)
			}
		}
	})
}

func TestAdvisor_ApprovalRequiresRunPermissions(t *testing.T) {
	var proposal string
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, proposal) })
	var allowed []console.Action
	withConsole(t, advisorConfig(advisor, &allowed), func(w *fixture) {
		one, two := w.greet("Mei"), w.greet("Ada")
		for _, x := range []struct {
			do    string
			runs  []scheduler.RunID
			needs []console.Action
		}{
			{"cancel", []scheduler.RunID{one}, []console.Action{console.Cancel}},
			{"retry", []scheduler.RunID{one}, []console.Action{console.Retry}},
			{"cancel", []scheduler.RunID{one, two}, []console.Action{console.Cancel, console.Bulk}},
		} {
			runs, err := json.Marshal(x.runs)
			if err != nil {
				t.Fatal(err)
			}
			proposal = fmt.Sprintf(`{"action": {"do": %q, "runs": %s}}`, x.do, runs)
			allowed = []console.Action{console.ChangeSchedule}
			for _, more := range x.needs {
				w.wantProblem(http.StatusForbidden, "POST advisor/proposals/p-23456/approve", "{}")
				allowed = append(allowed, more)
			}
			var got any
			w.mustDo(&got, "POST advisor/proposals/p-23456/approve", "{}")
		}
	})
}

func TestAdvisor_ApprovalRequiresQueuePermission(t *testing.T) {
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"queue": "partner", "set": {"limit": 4}}`)
	})
	may := false
	conf := console.Config{Advisor: advisor, Authorize: func(_ *http.Request, a console.Action, on console.Target) error {
		if a == console.ChangeQueue && !(may && on.Queue == "partner") {
			return errors.New("not queues")
		}
		return nil
	}}
	withConsole(t, conf, func(w *fixture) {
		for _, what := range []string{"approve", "revert"} {
			call := "POST advisor/proposals/p-23456/" + what
			may = false
			w.wantProblem(http.StatusForbidden, call, "{}") // without ChangeQueue
			may = true
			var got any
			w.mustDo(&got, call, "{}")
		}
	})
}

func TestAdvisor_ApprovalRequiresSchedulePermission(t *testing.T) {
	var proposal string
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, proposal) })
	var needs console.Action
	may := false
	conf := console.Config{Advisor: advisor, Authorize: func(_ *http.Request, a console.Action, on console.Target) error {
		if a == needs && on.Task == "greet" && !may {
			return errors.New("not greetings")
		}
		return nil
	}}
	withConsole(t, conf, func(w *fixture) {
		for _, x := range []struct {
			proposal string
			needs    console.Action
		}{
			{`{"schedule": "daily", "version": 1, "set": {"attempts": 3}}`, console.ChangeSchedule},
			{`{"schedule": "daily", "version": 1, "action": {"do": "pause"}}`, console.ChangeSchedule},
			{`{"schedule": "daily", "version": 1, "action": {"do": "run"}}`, console.Enqueue},
			{`{"schedule": "bonus", "set": {"task": "greet", "every": "1h"}}`, console.ChangeSchedule},
			{`{"schedule": "bonus", "set": {"steps": [{"name": "a", "task": "greet"}], "every": "1h"}}`, console.ChangeSchedule},
		} {
			proposal, needs, may = x.proposal, x.needs, false
			w.wantProblem(http.StatusForbidden, "POST advisor/proposals/p-23456/approve", "{}")
			may = true
			var got any
			w.mustDo(&got, "POST advisor/proposals/p-23456/approve", "{}")
		}
	}, daily)
}

func TestAdvisor_ApprovalByFilterRequiresEachSchedule(t *testing.T) {
	var filter string
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"action": {"do": "pause", "filter": %s}, "effect": {"count": 7}}`, filter)
	})
	var denies func(console.Action, console.Target) bool
	conf := console.Config{Advisor: advisor, Authorize: func(_ *http.Request, a console.Action, on console.Target) error {
		if denies(a, on) {
			return errors.New("denied")
		}
		return nil
	}}
	withConsole(t, conf, func(w *fixture) {
		if err := w.s.DefineSchedule(w.Context(), "digest", 0, []byte(`{"task": "greet", "cron": "@daily"}`)); err != nil {
			w.Fatal(err)
		}
		const path = "POST advisor/proposals/p-23456/"
		var got any
		filter = `{"prefix": "d"}`
		for _, denies = range []func(console.Action, console.Target) bool{
			func(a console.Action, on console.Target) bool { return a == console.Bulk && on.Count == 7 },
			func(_ console.Action, on console.Target) bool { return on.Schedule == "digest" },
		} {
			w.wantProblem(http.StatusForbidden, path+"approve", "{}")
			w.wantProblem(http.StatusForbidden, path+"revert", "{}")
			w.mustDo(&got, path+"withdraw", "{}")
		}
		filter = `{"prefix": "d", "except": ["digest"]}`
		w.mustDo(&got, path+"approve", "{}")
	})
}

func TestAdvisor_HidesInputs(t *testing.T) {
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"list": [{"runs": [{"last_log": "paid 4711"}], "set": {"input": {"pay": 4711}, "attempts": 3, "steps": [{"name": "a", "input": 4711}]},
			"changes": [{"field": "input", "from": "default", "to": "{\"pay\": 4711}"}, {"field": "steps", "from": "default", "to": "4711"}]}]}`)
	})
	may := true
	conf := console.Config{Advisor: advisor, Authorize: func(_ *http.Request, a console.Action, _ console.Target) error {
		if a == console.ReadInput && !may {
			return errors.New("not inputs")
		}
		return nil
	}}
	withConsole(t, conf, func(w *fixture) {
		for _, may = range []bool{true, false} {
			var got json.RawMessage
			w.mustDo(&got, "GET advisor/proposals", "")
			if shown := strings.Contains(string(got), "4711"); shown != may || !strings.Contains(string(got), `"attempts"`) {
				t.Errorf("ReadInput allowed = %t: got %s", may, got)
			}
		}
	})
}

func TestOverview_ReportsProposalsWithoutBlocking(t *testing.T) {
	var hangs, none atomic.Bool
	advisor := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hangs.Load() {
			<-r.Context().Done()
		}
		if none.Load() {
			fmt.Fprint(w, `{"list": []}`)
		} else if r.URL.Path == "/proposals" && r.FormValue("state") == "open" {
			fmt.Fprint(w, `{"list": [{"created": "2000-01-01T00:00:00Z"}, {"created": "1999-12-31T00:00:00Z"}]}`)
		}
	})
	withConsole(t, console.Config{Advisor: advisor}, func(w *fixture) {
		var response console.Overview
		w.mustDo(&response, "GET overview", "")
		i := slices.IndexFunc(response.Needs, func(n console.Need) bool { return n.Kind == "proposal" })
		if i < 0 || response.Needs[i].Values.Count != 2 || response.Needs[i].Since.Year() != 1999 {
			t.Errorf("alerts = %+v, want two proposals", response.Needs)
		}

		hangs.Store(true)
		time.Sleep(time.Minute)
		started := time.Now()
		if w.mustDo(&response, "GET overview", ""); time.Since(started) > time.Second {
			t.Errorf("hung advisor blocked the overview for %v", time.Since(started))
		}

		hangs.Store(false)
		none.Store(true)
		time.Sleep(time.Minute)
		response = console.Overview{}
		w.mustDo(&response, "GET overview", "")
		if slices.ContainsFunc(response.Needs, func(n console.Need) bool { return n.Kind == "proposal" }) {
			t.Errorf("proposals not refreshed after a hang: %+v", response.Needs)
		}
	})
}
