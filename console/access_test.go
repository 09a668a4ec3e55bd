package console_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

// example fills the parts of a route's path with what there is in the test's world.
func example(r console.Route, run scheduler.RunID) (call, body string) {
	path := strings.NewReplacer(
		"runs/{id}", "runs/"+run.String(), "schedules/{id}", "schedules/daily", "queues/{name}", "queues/billing",
		"calendars/{name}", "calendars/holidays", "operations/{id}", "operations/"+run.String(), "nodes/{id}", "nodes/a",
		"workflows/{name}", "workflows/greet", "{name}", "x",
	).Replace(r.Path)
	if r.Method != http.MethodGet {
		body = "{}"
	}
	return r.Method + " " + path, body
}

// Each route is behind the one gate: a new route cannot forget it.
func TestRoutes_ask_whether_their_action_is_allowed(t *testing.T) {
	var asked []console.Action
	refuse := func(_ *http.Request, a console.Action, _ console.Target) error {
		asked = append(asked, a)
		return errors.New("on-call only")
	}
	inBubble(t, console.Config{Authorize: refuse}, func(w *world) {
		run := w.greet("Mei")
		for _, r := range console.Routes() {
			time.Sleep(time.Second) // there is a bound on changes
			asked = nil
			call, body := example(r, run)
			p := w.problem(call, body)
			if p.Status != http.StatusForbidden || len(asked) != 1 || asked[0] != r.Action {
				t.Errorf("%s: got %d %s after asking for %v, want 403 after %s", call, p.Status, p.Detail, asked, r.Action)
			}
		}
	}, daily)
}

// What a route needs to succeed in the test below, where "{}" is not enough.
var bodies = map[string]string{
	"POST runs":                      `{"task": "greet", "input": "Mei"}`,
	"POST runs/many":                 `{"runs": [{"task": "greet", "input": "Mei"}]}`,
	"POST runs/{id}/signals/{name}":  `{"approved": true}`,
	"POST schedules":                 `{"id": "new", "task": "greet", "every": "24h"}`,
	"POST schedules/{id}/backfill":   `{"from": "1999-12-01T00:00:00Z", "to": "1999-12-02T00:00:00Z"}`,
	"POST schedules/{id}/rollback":   `{"version": 1}`,
	"POST triggers/preview":          `{"cron": "0 9 * * *"}`,
	"PUT calendars/{name}":           `{"except": [{"days": ["2000-12-25"]}]}`,
	"PATCH queues/{name}":            `{"limit": 5}`,
	"GET runs/tally":                 "by=state",
	"GET runs/preview":               "action=retry",
	"POST runs/retry":                "task=greet",
	"POST runs/cancel":               "task=greet",
	"GET schedules/{id}/explain":     "at=2000-01-01T09:00:00Z",
	"POST schedules/{id}/bring-back": "",
}

// Who may do everything is refused nothing: each route answers, or says what is in the way.
func TestRoutes_answer_who_is_allowed(t *testing.T) {
	inTheWay := map[string]int{ // of this world
		"POST runs/{id}/retry": http.StatusConflict, "POST runs/{id}/cancel": http.StatusConflict, "POST runs/{id}/pause": http.StatusConflict,
		"POST runs/{id}/resume": http.StatusConflict, "POST runs/{id}/signals/{name}": http.StatusConflict, // the run has ended
		"POST schedules/{id}/promote": http.StatusConflict, "POST schedules/{id}/revert": http.StatusConflict, // it has no trial
		"GET operations/{id}": http.StatusNotFound, "DELETE operations/{id}": http.StatusNotFound, "POST schedules/{id}/bring-back": http.StatusNotFound,
		"GET export": http.StatusNotFound, "DELETE nodes/{id}": http.StatusServiceUnavailable, // nothing keeps the past; it is the only node
	}
	all := func(*http.Request, console.Action, console.Target) error { return nil }
	inBubble(t, console.Config{Authorize: all}, func(w *world) {
		routes := console.Routes()
		slices.SortStableFunc(routes, func(a, b console.Route) int { // what others need is deleted last
			return strings.Compare(strings.TrimPrefix(a.Method, "DELETE"), strings.TrimPrefix(b.Method, "DELETE"))
		})
		slices.Reverse(routes)
		for _, r := range routes {
			time.Sleep(time.Second) // there is a bound on changes
			call, body := example(r, w.greet("Mei"))
			name := r.Method + " " + r.Path
			switch more, own := bodies[name]; {
			case strings.Contains(more, "="):
				call += "?" + more
			case own:
				body = more
			}

			ctx, end := context.WithTimeout(w.Context(), time.Second) // of virtual time: streams go on
			rec := httptest.NewRecorder()
			w.h.ServeHTTP(rec, request(ctx, call, body))
			end()
			if want := inTheWay[name]; rec.Code != want && (want != 0 || rec.Code >= 300) {
				t.Errorf("%s: got %d %s, want %d", call, rec.Code, rec.Body, want)
			}
		}
	}, daily, scheduler.WithQueue("billing", scheduler.Queue{}), scheduler.WithTenant("x", scheduler.Tenant{}),
		scheduler.WithCalendar("holidays", scheduler.Days("2000-12-25")))
}

var daily = scheduler.WithSchedule("daily", scheduler.Cron("0 9 * * *"), greet.With("all"), scheduler.Zone("Asia/Shanghai"))

func TestRoutes_change_nothing_in_a_console_that_is_read_only(t *testing.T) {
	inBubble(t, console.Config{ReadOnly: true}, func(w *world) {
		run := w.greet("Mei")
		for _, r := range console.Routes() {
			if r.Method == http.MethodGet || !r.Changes {
				continue
			}
			call, body := example(r, run)
			if p := w.problem(call, body); p.Type != "urn:escapement:problem:read-only" {
				t.Errorf("%s: got %s, want read-only", call, p.Type)
			}
		}
	}, daily)
}

func TestRoutes_do_not_know_what_is_out_of_scope(t *testing.T) {
	acme := func(*http.Request) console.Scope {
		return console.Scope{Tenants: []string{"acme"}, Queues: []string{"mail"}}
	}
	inBubble(t, console.Config{Scope: acme}, func(w *world) {
		run := w.greet("Mei") // of no tenant, in the default queue
		for _, r := range console.Routes() {
			if !strings.Contains(r.Path, "{") || strings.HasPrefix(r.Path, "calendars") || strings.HasPrefix(r.Path, "nodes") {
				continue
			}
			time.Sleep(time.Second) // of virtual time: more changes than twenty a second are refused
			call, body := example(r, run)
			if p := w.problem(call, body); p.Status != http.StatusNotFound {
				t.Errorf("%s: got %d %s, want 404", call, p.Status, p.Detail)
			}
		}
		var page console.RunPage
		if w.ask(&page, "GET runs", ""); len(page.Runs) != 0 {
			t.Errorf("list: got %d runs that are out of scope", len(page.Runs))
		}
		var queues console.Queues
		if w.ask(&queues, "GET queues", ""); len(queues.Queues) > 0 && queues.Queues[0].Waiting+queues.Queues[0].Leased > 0 {
			t.Errorf("queues: got %+v, want no numbers of others", queues.Queues)
		}
		for _, call := range []string{"GET nodes", "GET audit", "GET journal", "GET settings"} {
			if p := w.problem(call, ""); p.Status != http.StatusForbidden {
				t.Errorf("%s, which is about all: got %d, want 403", call, p.Status)
			}
		}
		if p := w.problem("GET events?topics=runs,run:"+run.String(), ""); p.Status != http.StatusForbidden {
			t.Errorf("events of all runs: got %d, want 403", p.Status)
		}
		time.Sleep(time.Second) // there is a bound on changes
		if p := w.problem("PUT calendars/holidays", `{"except": [{"days": ["2026-01-01"]}]}`); p.Status != http.StatusForbidden {
			t.Errorf("a calendar of all: got %d, want 403", p.Status)
		}
		if p := w.problem("POST runs", `{"task": "greet", "input": "x", "tenant": "lotus"}`); p.Status != http.StatusForbidden {
			t.Errorf("a run for another tenant: got %d, want 403", p.Status)
		}
	}, daily)
}

func TestConsole_is_closed_to_others_by_default(t *testing.T) {
	inBubble(t, console.Config{}, func(w *world) {
		for name, change := range map[string]func(*http.Request){
			"from another machine":              func(r *http.Request) { r.RemoteAddr = "10.0.0.7:5000" },
			"forwarded by a proxy":              func(r *http.Request) { r.Header.Set("X-Forwarded-For", "10.0.0.7") },
			"to a name that resolves to here":   func(r *http.Request) { r.Host = "evil.example:8080" },
			"from another website, to change":   func(r *http.Request) { r.Method = "POST"; r.Header.Set("Sec-Fetch-Site", "cross-site") },
			"with a form, which needs no leave": func(r *http.Request) { r.Method = "POST"; r.Header.Set("Content-Type", "text/plain") },
		} {
			r := request(w.Context(), "GET runs", "")
			change(r)
			if got := w.send(r).StatusCode; got != http.StatusForbidden && got != http.StatusUnsupportedMediaType {
				t.Errorf("%s: got %d, want it refused", name, got)
			}
			r = request(w.Context(), "GET /", "")
			change(r)
			if got := w.send(r).StatusCode; r.Method == http.MethodGet && got != http.StatusForbidden {
				t.Errorf("the page, %s: got %d, want it refused", name, got)
			}
		}
		if res := w.do("GET /runs/x", ""); res.StatusCode != http.StatusOK || !strings.Contains(res.Header.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("a page from this machine: got %s with %v", res.Status, res.Header)
		}
	})
}

func TestAuthorize_may_hide_inputs(t *testing.T) {
	noInputs := func(_ *http.Request, a console.Action, on console.Target) error {
		if a == console.ReadInput && on.Task == greet.Name() {
			return errors.New("private")
		}
		return nil
	}
	inBubble(t, console.Config{Authorize: noInputs}, func(w *world) {
		var run console.Run
		w.ask(&run, "GET runs/"+w.greet("Mei").String(), "")
		if run.Input != nil || run.Result != nil || run.Gist != "" || run.State != scheduler.Succeeded {
			t.Errorf("got %s with input %s, result %s, gist %q", run.State, run.Input, run.Result, run.Gist)
		}
		var found console.RunPage
		if w.ask(&found, "GET runs?text=Mei", ""); len(found.Runs) > 0 {
			t.Errorf("a search tells that the input of run %v has the text", found.Runs[0].ID)
		}
	})
}

// Who could look for a text in what is hidden would know it after a few guesses for each letter.
func TestSearch_does_not_tell_what_is_hidden(t *testing.T) {
	inBubble(t, console.Config{Mask: func(_, field string) bool { return field == "amount" }}, func(w *world) {
		if _, err := pay.Enqueue(w.Context(), w.s, charge{Order: 7, Amount: "99 EUR", Card: `4111 "Mei"`}); err != nil {
			t.Fatal(err)
		}
		w.greet(`Mei "the cat" <mei@example.com>`)
		time.Sleep(time.Hour)
		for text, want := range map[string]int{
			`"order":7`: 1, "certificate": 1, `"the cat" <mei`: 1, // also as it reads, like RunFilter.Text
			"4111": 0, "99 EUR": 0, "hunter2": 0, `order":7,"amount":"9`: 0,
		} {
			var page console.RunPage
			if w.ask(&page, "GET runs?text="+url.QueryEscape(text), ""); len(page.Runs) != want {
				t.Errorf("%s: got %d runs, want %d", text, len(page.Runs), want)
			}
		}
	})
}

// What holds a run is often the run of somebody else. That it waits is all that its own tenant may know.
func TestScope_hides_who_is_in_the_way(t *testing.T) {
	acme := func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"acme"}} }
	long := scheduler.NewJob[int]("long")
	inBubble(t, console.Config{Scope: acme}, func(w *world) {
		other, err := long.Enqueue(w.Context(), w.s, 1, scheduler.ForTenant("lotus"), scheduler.Unique("k"))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		p := w.problem("POST runs", `{"task": "long", "tenant": "acme", "unique": "k"}`)
		if p.Status != http.StatusConflict || p.Holder != nil || strings.Contains(p.Detail, other.ID().String()) {
			t.Errorf("a key that another tenant has: got %+v, want 409 without its holder", p)
		}

		waits, err := long.Enqueue(w.Context(), w.s, 2, scheduler.ForTenant("acme"))
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		var e console.Explanation
		if w.ask(&e, "GET runs/"+waits.ID().String()+"/explain", ""); e.Reason != "all workers are busy" || strings.Contains(fmt.Sprint(e.Gates), "lotus") {
			t.Errorf("another tenant has the only slot: got %q and %+v, want nothing of it", e.Reason, e.Gates)
		}
	}, scheduler.WithConcurrency(1), scheduler.WithFunc(long, func(context.Context, int) error {
		time.Sleep(time.Hour)
		return nil
	}))
}

func TestExplain_masks_the_error_that_a_run_waits_after(t *testing.T) {
	inBubble(t, console.Config{}, func(w *world) {
		run, err := pay.Enqueue(w.Context(), w.s, charge{Order: 7})
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		var e console.Explanation
		w.ask(&e, "GET runs/"+run.ID().String()+"/explain", "")
		if text := fmt.Sprint(e.Reason, e.Gates); !strings.Contains(text, "pay.example") || strings.Contains(text, "hunter2") {
			t.Errorf("got %s, want the error without its password", text)
		}
	})
}

func TestRuns_have_the_note_of_their_handler_without_its_password(t *testing.T) {
	load := scheduler.NewJob[int]("load")
	inBubble(t, console.Config{}, func(w *world) {
		if _, err := load.Enqueue(w.Context(), w.s, 1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		var page console.RunPage
		if w.ask(&page, "GET runs", ""); len(page.Runs) != 1 || page.Runs[0].Note != "reads postgres://app:••••@db/x" {
			t.Errorf("got %+v", page.Runs)
		}
	}, scheduler.WithFunc(load, func(ctx context.Context, _ int) error {
		scheduler.Current(ctx).Progress(0.5, "reads postgres://app:hunter2@db/x")
		time.Sleep(time.Hour)
		return nil
	}))
}

func TestScope_of_queues_hears_of_its_own_runs_that_no_worker_can_have(t *testing.T) {
	mail := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }
	inBubble(t, console.Config{Scope: mail}, func(w *world) {
		for _, queue := range []string{"billing", "mail"} {
			if _, err := greet.Enqueue(w.Context(), w.s, "Mei", scheduler.InQueue(queue), scheduler.Requires("gpu")); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		var o console.Overview
		if w.ask(&o, "GET overview", ""); len(o.Needs) != 1 || o.Needs[0].Kind != "no_worker" || o.Needs[0].Values.Queue != "mail" {
			t.Errorf("got %+v, want the run in mail, though another queue has an earlier one", o.Needs)
		}
	})
}

func TestScope_of_queues_has_no_numbers_of_others(t *testing.T) {
	mail := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }
	inBubble(t, console.Config{Scope: mail}, func(w *world) {
		if _, err := greet.Enqueue(w.Context(), w.s, "Mei", scheduler.ForTenant("acme"), scheduler.In(time.Hour)); err != nil {
			t.Fatal(err)
		}
		var queues console.Queues
		if w.ask(&queues, "GET queues", ""); len(queues.Tenants) > 0 {
			t.Errorf("a run waits in another queue, and the tenants are %+v", queues.Tenants)
		}
	})
}

func TestMask_hides_secrets_and_keeps_all_else_as_it_was(t *testing.T) {
	for in, want := range map[string]string{
		`{"to":"mei","api_key":"k1","n":1234567890123456789}`:      `{"to":"mei","api_key":"••••","n":1234567890123456789}`,
		`[{"Password": {"old":"a","new":"b"}}, {"keyboard":"de"}]`: `[{"Password": "••••"}, {"keyboard":"de"}]`,
		`{"salary":5,"card":null}`:                                 `{"salary":"••••","card":"••••"}`,
		`{"a":{"token":["x"]},"b":1}`:                              `{"a":{"token":"••••"},"b":1}`,
		`"token"`:                                                  `"token"`,
	} {
		if diff := cmp.Diff(want, console.MaskJSON(in)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", in, diff)
		}
	}
	for in, want := range map[string]string{
		`dial postgres://app:hunter2@db/x: refused`:    `dial postgres://app:••••@db/x: refused`,
		`401 with Authorization: Bearer eyJhbGciOi.J9`: `401 with Authorization: Bearer ••••`,
		`GET https://x/?access_token=abc&order=5`:      `GET https://x/?access_token=••••&order=5`,
		`order 5 of customer 7: card declined`:         `order 5 of customer 7: card declined`,
	} {
		if diff := cmp.Diff(want, console.MaskText(in)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", in, diff)
		}
	}
}
