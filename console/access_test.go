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
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// exampleRequest returns a request for a route, with wildcards set to the test fixtures.
func exampleRequest(r console.Route, run scheduler.RunID) (call, body string) {
	path := strings.NewReplacer(
		"runs/{id}", "runs/"+run.String(), "schedules/{id}", "schedules/daily", "queues/{name}", "queues/billing",
		"calendars/{name}", "calendars/holidays", "operations/{id}", "operations/"+run.String(), "nodes/{id}", "nodes/a", "sites/{name}", "sites/berlin",
		"workflows/{name}", "workflows/greet", "tasks/{name}", "tasks/greet", "tenants/{name}/erase", "tenants/leaver/erase", "{name}", "x",
	).Replace(r.Path)
	if r.Method != http.MethodGet {
		body = "{}"
	}
	return r.Method + " " + path, body
}

func TestRoutes_AuthorizeTheirAction(t *testing.T) {
	var asked []console.Action
	refuse := func(_ *http.Request, a console.Action, _ console.Target) error {
		asked = append(asked, a)
		return errors.New("on-call only")
	}
	withConsole(t, console.Config{Authorize: refuse, AllowResolve: true, AllowBackup: true, AllowDelete: true}, func(w *fixture) {
		run := w.greet("Mei")
		for _, r := range console.Routes() {
			time.Sleep(time.Second) // stay below the write rate limit
			asked = nil
			call, body := exampleRequest(r, run)
			p := w.problem(call, body)
			if p.Status != http.StatusForbidden || len(asked) != 1 || asked[0] != r.Action {
				t.Errorf("%s: got %d %s after authorizing %v, want 403 after %s", call, p.Status, p.Detail, asked, r.Action)
			}
		}
	}, daily)
}

// exampleBodies holds the query, the body or both of each route for which "{}" is not enough.
var exampleBodies = map[string]string{
	"POST runs":                      `{"task": "greet", "input": "Mei"}`,
	"POST runs/many":                 `{"runs": [{"task": "greet", "input": "Mei"}]}`,
	"POST runs/{id}/signals/{name}":  `{"approved": true}`,
	"POST updates/{name}":            `{"start": {"task": "greet", "input": "Mei", "unique": "Mei"}}`,
	"POST runs/{id}/reschedule":      `{"priority": "high"}`,
	"POST runs/{id}/change":          `{"timeout": "1m"}`,
	"POST runs/change":               `task=greet {"options": {"timeout": "1m"}}`,
	"POST schedules":                 `{"id": "new", "task": "greet", "every": "24h"}`,
	"POST schedules/{id}/backfill":   `{"from": "1999-12-01T00:00:00Z", "to": "1999-12-02T00:00:00Z"}`,
	"POST schedules/{id}/rollback":   `{"version": 1}`,
	"POST triggers/preview":          `{"cron": "0 9 * * *"}`,
	"PUT calendars/{name}":           `{"except": [{"days": ["2000-12-25"]}]}`,
	"PUT tasks/{name}/canary":        `{"version": "2", "share": 0.1}`,
	"PATCH queues/{name}":            `{"limit": 5}`,
	"GET runs/find":                  "task=greet&unique_key=unused",
	"GET runs/tally":                 "by=state",
	"GET runs/preview":               "action=retry",
	"POST runs/retry":                "task=greet",
	"POST runs/delete":               "task=other",
	"POST runs/cancel":               "task=greet",
	"GET schedules/bulk/preview":     "action=pause",
	"POST schedules/pause":           "task=other",
	"POST schedules/resume":          "task=other",
	"POST schedules/delete":          "task=other",
	"POST schedules/undo":            "operation=019b76da-a800-7c31-9e52-6f1d0c178f35",
	"GET schedules/{id}/explain":     "at=2000-01-01T09:00:00Z",
	"POST schedules/{id}/bring-back": "",
}

func TestLongRoutes_ServeAuthorizedUser(t *testing.T) {
	wantStatus := map[string]int{
		"POST runs/{id}/retry": http.StatusConflict, "POST runs/{id}/reschedule": http.StatusConflict, "POST runs/{id}/cancel": http.StatusConflict, "POST runs/{id}/pause": http.StatusConflict,
		"POST runs/{id}/change": http.StatusConflict, "POST runs/{id}/resume": http.StatusConflict, "POST runs/{id}/signals/{name}": http.StatusConflict, // the run has finished
		"POST runs/{id}/updates/{name}": http.StatusConflict, "POST updates/{name}": http.StatusConflict, "POST runs/{id}/resolve": http.StatusConflict,
		"POST runs/{id}/retry-steps":  http.StatusBadRequest,                                                  // no steps
		"POST schedules/{id}/promote": http.StatusConflict, "POST schedules/{id}/revert": http.StatusConflict, // no canary
		"GET operations/{id}": http.StatusNotFound, "DELETE operations/{id}": http.StatusNotFound, "POST schedules/{id}/bring-back": http.StatusNotFound,
		"GET runs/find": http.StatusNotFound, "POST schedules/undo": http.StatusNotFound,
		"GET backup": http.StatusConflict,                                           // no data directory
		"GET export": http.StatusNotFound, "DELETE nodes/{id}": http.StatusConflict, // no backups; single node
		"DELETE sites/{name}": http.StatusNotFound,
	}
	all := func(*http.Request, console.Action, console.Target) error { return nil }
	withConsole(t, console.Config{Authorize: all, AllowResolve: true, AllowBackup: true, AllowDelete: true}, func(w *fixture) {
		routes := console.Routes()
		slices.SortStableFunc(routes, func(a, b console.Route) int { // run deletes last
			return strings.Compare(strings.TrimPrefix(a.Method, "DELETE"), strings.TrimPrefix(b.Method, "DELETE"))
		})
		slices.Reverse(routes)
		for _, r := range routes {
			time.Sleep(time.Second) // stay below the write rate limit
			call, body := exampleRequest(r, w.greet("Mei"))
			name := r.Method + " " + r.Path
			switch more, own := exampleBodies[name]; {
			case strings.Contains(more, "="):
				query, object, hasBody := strings.Cut(more, " {")
				call += "?" + query
				if hasBody {
					body = "{" + object
				}
			case own:
				body = more
			}

			ctx, end := context.WithTimeout(w.Context(), time.Second) // ends streams
			rec := httptest.NewRecorder()
			w.h.ServeHTTP(rec, request(ctx, call, body))
			end()
			if want := wantStatus[name]; rec.Code != want && (want != 0 || rec.Code >= 300) {
				t.Errorf("%s: got %d %s, want %d", call, rec.Code, rec.Body, want)
			}
		}
	}, daily, scheduler.WithQueue("billing", scheduler.Queue{}), scheduler.WithTenant("x", scheduler.Tenant{}),
		scheduler.WithCalendar("holidays", scheduler.Days("2000-12-25")))
}

var daily = scheduler.WithSchedule("daily", scheduler.Cron("0 9 * * *"), greet.With("all"), scheduler.Zone("Asia/Shanghai"))

func TestRoutes_RejectWritesWhenReadOnly(t *testing.T) {
	withConsole(t, console.Config{ReadOnly: true}, func(w *fixture) {
		run := w.greet("Mei")
		for _, r := range console.Routes() {
			if r.Method == http.MethodGet || !r.Changes {
				continue
			}
			call, body := exampleRequest(r, run)
			if p := w.problem(call, body); p.Type != "urn:escapement:problem:read-only" {
				t.Errorf("%s: got %s, want read-only", call, p.Type)
			}
		}
	}, daily)
}

func TestRoutes_HideOutOfScopeResources(t *testing.T) {
	acme := func(*http.Request) console.Scope {
		return console.Scope{Tenants: []string{"acme"}, Queues: []string{"mail"}}
	}
	withConsole(t, console.Config{Scope: acme, AllowResolve: true, AllowDelete: true}, func(w *fixture) {
		run := w.greet("Mei") // no tenant, default queue
		for _, r := range console.Routes() {
			if !strings.Contains(r.Path, "{") || strings.HasPrefix(r.Path, "calendars") || strings.HasPrefix(r.Path, "nodes") || strings.HasPrefix(r.Path, "updates") {
				continue
			}
			time.Sleep(time.Second) // stay below the write rate limit
			call, body := exampleRequest(r, run)
			if strings.HasSuffix(r.Path, "/canary") || strings.HasSuffix(r.Path, "/follow") || strings.HasPrefix(r.Path, "sites") { // shared by all tenants, so not hidden
				w.wantProblem(http.StatusForbidden, call, body)
				continue
			}
			w.wantProblem(http.StatusNotFound, call, body)
		}
		w.wantRunCount(0)
		var queues console.Queues
		if w.mustDo(&queues, "GET queues", ""); len(queues.Queues) > 0 && queues.Queues[0].Waiting+queues.Queues[0].Leased > 0 {
			t.Errorf("queues: got %+v, want no out-of-scope counts", queues.Queues)
		}
		for _, call := range []string{"GET nodes", "GET health", "GET audit", "GET journal", "GET settings"} {
			w.wantProblem(http.StatusForbidden, call, "")
		}
		w.wantProblem(http.StatusForbidden, "GET events?topics=runs,run:"+run.String(), "") // events of all runs

		time.Sleep(time.Second)                                                                                 // stay below the write rate limit
		w.wantProblem(http.StatusForbidden, "PUT calendars/holidays", `{"except": [{"days": ["2026-01-01"]}]}`) // shared calendar
		w.wantProblem(http.StatusForbidden, "POST runs", `{"task": "greet", "input": "x", "tenant": "lotus"}`)  // a run for another tenant
	}, daily)
}

func TestLocalOnly_RejectsRemoteAndCrossSiteRequests(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for name, change := range map[string]func(*http.Request){
			"from another machine":        func(r *http.Request) { r.RemoteAddr = "10.0.0.7:5000" },
			"forwarded by a proxy":        func(r *http.Request) { r.Header.Set("X-Forwarded-For", "10.0.0.7") },
			"DNS rebinding":               func(r *http.Request) { r.Host = "evil.example:8080" },
			"cross-site write":            func(r *http.Request) { r.Method = "POST"; r.Header.Set("Sec-Fetch-Site", "cross-site") },
			"form post without preflight": func(r *http.Request) { r.Method = "POST"; r.Header.Set("Content-Type", "text/plain") },
		} {
			r := request(w.Context(), "GET runs", "")
			change(r)
			if got := w.send(r).StatusCode; got != http.StatusForbidden && got != http.StatusUnsupportedMediaType {
				t.Errorf("%s: got %d, want 403 or 415", name, got)
			}
			r = request(w.Context(), "GET /", "")
			change(r)
			if got := w.send(r).StatusCode; r.Method == http.MethodGet && got != http.StatusForbidden {
				t.Errorf("page, %s: got %d, want 403", name, got)
			}
		}
		if res := w.do("GET /runs/x", ""); res.StatusCode != http.StatusOK || !strings.Contains(res.Header.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("a page from this machine: got %s with %v", res.Status, res.Header)
		}
	})
}

func TestAuthorize_HidesInputs(t *testing.T) {
	noInputs := func(_ *http.Request, a console.Action, on console.Target) error {
		if a == console.ReadInput && on.Task == greet.Name() {
			return errors.New("private")
		}
		return nil
	}
	withConsole(t, console.Config{Authorize: noInputs}, func(w *fixture) {
		var run console.Run
		w.mustDo(&run, "GET runs/"+w.greet("Mei").String(), "")
		if run.Input != nil || run.Result != nil || run.Gist != "" || run.State != scheduler.Succeeded {
			t.Errorf("got %s with input %s, result %s, gist %q", run.State, run.Input, run.Result, run.Gist)
		}
		var found console.RunPage
		if w.mustDo(&found, "GET runs?text=Mei", ""); len(found.Runs) > 0 {
			t.Errorf("search matched the hidden input of run %v", found.Runs[0].ID)
		}
	})
}

// Otherwise search could be used to guess a secret one character at a time.
func TestSearch_SkipsRedactedValues(t *testing.T) {
	withConsole(t, console.Config{Mask: func(_, field string) bool { return field == "amount" }}, func(w *fixture) {
		apitest.Enqueue(w.T, w.s, pay, charge{Order: 7, Amount: "99 EUR", Card: `4111 "Mei"`})
		w.greet(`Mei "the cat" <mei@example.com>`)
		time.Sleep(time.Hour)
		for text, want := range map[string]int{
			`"order":7`: 1, "certificate": 1, `"the cat" <mei`: 1, // matches unescaped, like RunFilter.Text
			"4111": 0, "99 EUR": 0, "hunter2": 0, `order":7,"amount":"9`: 0,
		} {
			var page console.RunPage
			if w.mustDo(&page, "GET runs?text="+url.QueryEscape(text), ""); len(page.Runs) != want {
				t.Errorf("%s: got %d runs, want %d", text, len(page.Runs), want)
			}
		}
	})
}

func TestScope_HidesBlockingRuns(t *testing.T) {
	long := scheduler.NewJob[int]("long")
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		other := apitest.Enqueue(w.T, w.s, long, 1, scheduler.ForTenant("lotus"), scheduler.Unique("k"))
		time.Sleep(time.Second)
		p := w.problem("POST runs", `{"task": "long", "tenant": "acme", "unique": "k"}`)
		if p.Status != http.StatusConflict || p.Holder != nil || strings.Contains(p.Detail, other.ID().String()) {
			t.Errorf("key held by another tenant: got %+v, want 409 without the holder", p)
		}

		waits := apitest.Enqueue(w.T, w.s, long, 2, scheduler.ForTenant("acme"))
		time.Sleep(time.Second)
		var e console.Explanation
		if w.mustDo(&e, "GET runs/"+waits.ID().String()+"/explain", ""); e.Reason != "all workers are busy" || strings.Contains(fmt.Sprint(e.Gates), "lotus") {
			t.Errorf("explanation reveals another tenant: %q, %+v", e.Reason, e.Gates)
		}
	}, scheduler.WithConcurrency(1), scheduler.WithFunc(long, func(context.Context, int) error {
		time.Sleep(time.Hour)
		return nil
	}))
}

func TestExplain_RedactsLastError(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		run := apitest.Enqueue(w.T, w.s, pay, charge{Order: 7})
		time.Sleep(time.Second)
		var e console.Explanation
		w.mustDo(&e, "GET runs/"+run.ID().String()+"/explain", "")
		if text := fmt.Sprint(e.Reason, e.Gates); !strings.Contains(text, "pay.example") || strings.Contains(text, "hunter2") {
			t.Errorf("got %s, want the error without its password", text)
		}
	})
}

func TestRuns_RedactProgressNote(t *testing.T) {
	load := scheduler.NewJob[int]("load")
	withConsole(t, console.Config{}, func(w *fixture) {
		apitest.Enqueue(w.T, w.s, load, 1)
		time.Sleep(time.Second)
		var page console.RunPage
		if w.mustDo(&page, "GET runs", ""); len(page.Runs) != 1 || page.Runs[0].Note != "reads postgres://app:••••@db/x" {
			t.Errorf("got %+v", page.Runs)
		}
	}, scheduler.WithFunc(load, func(ctx context.Context, _ int) error {
		scheduler.Current(ctx).Progress(0.5, "reads postgres://app:hunter2@db/x")
		time.Sleep(time.Hour)
		return nil
	}))
}

func TestScope_ShowsOwnUnschedulableRuns(t *testing.T) {
	mail := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }
	withConsole(t, console.Config{Scope: mail}, func(w *fixture) {
		for _, queue := range []string{"billing", "mail"} {
			apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.InQueue(queue), scheduler.Requires("gpu"))
			time.Sleep(time.Second)
		}
		var o console.Overview
		if w.mustDo(&o, "GET overview", ""); len(o.Needs) != 1 || o.Needs[0].Kind != "no_worker" || o.Needs[0].Values.Queue != "mail" {
			t.Errorf("got %+v, want the run in mail, though another queue has an earlier one", o.Needs)
		}
	})
}

func TestScope_ForecastRejectsInvalidRange(t *testing.T) {
	withConsole(t, console.Config{Scope: acmeScope}, func(w *fixture) {
		w.wantStatus(http.StatusOK, "GET forecast", "")
		for _, query := range []string{"to=1990-01-01T00:00:00Z", "to=2200-01-01T00:00:00Z", "from=2500-01-01T00:00:00Z"} {
			w.wantProblem(http.StatusBadRequest, "GET forecast?"+query, "")
		}
	})
}

func TestScope_HidesTenantStatsFromQueueScope(t *testing.T) {
	mail := func(*http.Request) console.Scope { return console.Scope{Queues: []string{"mail"}} }
	withConsole(t, console.Config{Scope: mail}, func(w *fixture) {
		apitest.Enqueue(w.T, w.s, greet, "Mei", scheduler.ForTenant("acme"), scheduler.In(time.Hour))
		var queues console.Queues
		if w.mustDo(&queues, "GET queues", ""); len(queues.Tenants) > 0 {
			t.Errorf("tenants = %+v, want none", queues.Tenants)
		}
	})
}

func TestMask_ChangesOnlySecrets(t *testing.T) {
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

func TestScope_CannotRemoveNode(t *testing.T) {
	withConsole(t, console.Config{Scope: mailScope}, func(w *fixture) {
		w.wantStatus(http.StatusForbidden, "DELETE nodes/a", "")
		w.wantStatus(http.StatusForbidden, "DELETE sites/berlin", "")
		w.wantStatus(http.StatusForbidden, "GET sites", "")
	})
}
