package console_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// oddNames joins "elm" and "oak" with characters that a URL or a list gives a meaning to.
func oddNames() (names []string) {
	for _, glue := range []string{",", ", ", "/", " ", "%", "%2C", "+&=#?;", `,/ %"\,`} {
		names = append(names, "elm"+glue+"oak")
	}
	return names
}

// nameParams returns the query parameters of a route's input that take a name.
func nameParams(t *testing.T, in reflect.Type) (params []string) {
	for f := range in.Fields() {
		name, exact := f.Tag.Get("query"), f.Tag.Get("exact")
		switch {
		case f.Anonymous:
			params = append(params, nameParams(t, f.Type)...)
		case exact != "":
			params = append(params, exact)
		case name == "meta.":
			params = append(params, "meta.name")
		case name != "" && f.Type.Kind() == reflect.Slice && !slices.Contains([]string{"state", "id", "by", "steps"}, name):
			t.Errorf("list parameter %s of %v has no exact form", name, in)
		case slices.Contains([]string{"schedule", "prefix", "key", "unique_key"}, name):
			params = append(params, name)
		}
	}
	return params
}

// withNames runs f with one schedule and one failed run for name, and the same for the names
// that a wrong split would select. Each is used as the task, queue, tenant and every key.
func withNames(t *testing.T, name string, f func(w *fixture)) {
	t.Helper()
	names := []string{name, "elm", "oak", " oak"}
	opts := []scheduler.Option{scheduler.WithNodeID(name)}
	for _, n := range names {
		fail := func(context.Context, string) (string, error) { return "", scheduler.Permanent(errors.New("no")) }
		opts = append(opts, scheduler.WithHandler(scheduler.NewTask[string, string](n), fail))
	}
	withConsole(t, console.Config{AllowDelete: true}, func(w *fixture) {
		for _, n := range names {
			call := scheduler.NewTask[string, string](n).With("", scheduler.InQueue(n), scheduler.ForTenant(n), scheduler.Key(n), scheduler.Meta("name", n))
			apitest.NoError(w.T, w.s.Schedule(w.Context(), n, scheduler.Cron("@yearly"), call))
			apitest.NoError(w.T, apitest.ErrOf(w.s.RunNow(w.Context(), n)))
		}
		time.Sleep(time.Second)
		f(w)
	}, opts...)
}

// A filterProbe counts the runs or schedules that a route selects.
type filterProbe struct {
	query string // further parameters
	body  string
	setup string // a bulk request that makes everything eligible
	list  string // the field of the response whose items are counted
	field string // the number to add up; without one, each item counts as 1
}

// bulkPause is the ID of the operation that the setup "paused" makes.
var bulkPause = scheduler.NewRunID()

var filterProbes = map[string]filterProbe{
	"GET runs":                   {list: "runs"},
	"GET runs/tally":             {query: "by=state", list: "counts", field: "n"},
	"GET causes":                 {list: "causes", field: "failed"},
	"GET pulse":                  {list: "minutes", field: "failed"},
	"GET runs/preview":           {query: "action=retry", field: "will"},
	"POST runs/retry":            {field: "expected"},
	"POST runs/cancel":           {setup: "pending", field: "expected"},
	"POST runs/change":           {body: `{"options": {"timeout": "1m"}}`, field: "expected"},
	"POST runs/delete":           {field: "expected"},
	"GET schedules":              {list: "schedules"},
	"GET schedules/bulk/preview": {query: "action=pause", field: "will"},
	"POST schedules/pause":       {field: "expected"},
	"POST schedules/resume":      {setup: "paused", field: "expected"},
	"POST schedules/delete":      {field: "expected"},
	"POST schedules/undo":        {setup: "paused", query: "operation=" + bulkPause.String(), field: "expected"},
	"GET queues":                 {list: "queues"},
	"GET tenants":                {list: "tenants"},
	"GET demand":                 {list: "queues"},
}

func (p filterProbe) count(w *fixture, route string, params url.Values) (n int) {
	w.Helper()
	switch p.setup {
	case "paused":
		apitest.NoError(w.T, apitest.ErrOf(w.s.PauseSchedules(scheduler.AsOperation(w.Context(), bulkPause), scheduler.ScheduleFilter{})))
	case "pending":
		for _, r := range apitest.Collect(w.T, w.s.Runs(w.Context(), scheduler.RunFilter{})) {
			apitest.NoError(w.T, errors.Join(w.s.PauseQueue(w.Context(), r.Queue), w.s.RetryNow(w.Context(), r.ID)))
		}
	}

	var response map[string]any
	w.mustDo(&response, route+"?"+params.Encode()+"&"+p.query, p.body)
	items := []any{response}
	if p.list != "" {
		items, _ = response[p.list].([]any)
	}
	if p.field == "" {
		return len(items)
	}
	for _, item := range items {
		number, _ := item.(map[string]any)[p.field].(float64)
		n += int(number)
	}
	return n
}

func TestLongFilters_SelectOddNamesExactly(t *testing.T) {
	for _, r := range console.Routes() {
		route := r.Method + " " + r.Path
		for _, param := range nameParams(t, r.Input) {
			if param == "unique_key" || param == "topics_exact" || route == "GET journal" {
				continue // see TestFilters_OddUniqueKeysAndTopics
			}
			probe, ok := filterProbes[route]
			if !ok {
				t.Fatalf("%s takes %s, but is not in filterProbes", route, param)
			}

			want := 1
			if param == "worker_exact" {
				want = 4 // one node executes all runs
			}
			for _, name := range oddNames() {
				withNames(t, name, func(w *fixture) {
					if got := probe.count(w, route, url.Values{param: {name}}); got != want {
						t.Errorf("%s with %s=%q selects %d, want %d", route, param, name, got, want)
					}
					time.Sleep(2 * time.Hour) // an operation tracks its outcomes for an hour
				})
			}
		}
	}
}

func TestFilters_OddUniqueKeysAndTopics(t *testing.T) {
	withConsole(t, console.Config{}, func(w *fixture) {
		for _, name := range oddNames() {
			id := apitest.Enqueue(w.T, w.s, greet, "", scheduler.Unique(name), scheduler.In(time.Hour)).ID()
			escaped := url.QueryEscape(name)
			var found console.Run
			var page console.RunPage
			w.mustDo(&found, "GET runs/find?task=greet&unique_key="+escaped, "")
			w.mustDo(&page, "GET runs?unique_key="+escaped, "")
			if found.ID != id || len(page.Runs) != 1 {
				t.Errorf("key %q: got %v and %d runs, want only %v", name, found.ID, len(page.Runs), id)
			}

			ctx, cancel := context.WithTimeout(w.Context(), 5*time.Second)
			events := make(chan string)
			go func() {
				events <- string(readBody(w.T, w.send(request(ctx, "GET events?topics_exact=schedule:"+escaped, ""))))
			}()
			time.Sleep(time.Second)
			apitest.NoError(w.T, w.s.Schedule(w.Context(), name, scheduler.Cron("@yearly"), greet.With("")))
			topic, _ := json.Marshal("schedule:" + name)
			if got := <-events; !strings.Contains(got, string(topic)) {
				t.Errorf("got events %q, want a change of %s", got, topic)
			}
			cancel()

			if journal := readBody(w.T, w.do("GET journal?schedule="+escaped, "")); !strings.Contains(string(journal), "schedule") {
				t.Errorf("schedule %q: got journal %q, want its creation", name, journal)
			}
		}
	})
}

func TestBulk_RefusesListThatMayBeOneName(t *testing.T) {
	withNames(t, "elm,oak", func(w *fixture) {
		for _, route := range []string{"POST runs/delete?", "POST runs/retry?", "POST runs/cancel?", "GET runs/preview?action=delete&"} {
			for _, param := range []string{"tenant", "task", "queue", "worker"} {
				w.wantProblem(400, route+param+"=elm,oak", "")
			}
		}
		for _, route := range []string{"POST schedules/delete?", "POST schedules/pause?", "POST schedules/resume?", "GET schedules/bulk/preview?action=pause&"} {
			for _, filter := range []string{"tenant=elm,oak", "task=elm,oak", "queue=elm,oak", "tenant=elm,%20Ltd."} {
				w.wantProblem(400, route+filter, "")
			}
			time.Sleep(time.Second) // writes are rate limited
		}
		w.wantProblem(400, "POST schedules/delete?tenant_exact=", "")

		// Queries, and lists that have one meaning, work as before.
		w.wantSchedules("tenant=elm,oak", "elm oak")
		for _, filter := range []string{"tenant=oak,elm", "tenant=elm&tenant=oak", "tenant=elm,%20oak", "tenant=elm&tenant_exact=elm,oak"} {
			var preview console.Preview
			w.mustDo(&preview, "GET schedules/bulk/preview?action=delete&"+filter, "")
			apitest.WantEqual(w.T, filter, preview.Will, 2)
		}

		// A refusal must not reveal a name outside the scope.
		w.h = console.New(w.s, console.Config{Scope: func(*http.Request) console.Scope { return console.Scope{Tenants: []string{"elm", "oak"}} }})
		w.mustDo(nil, "GET schedules/bulk/preview?action=delete&tenant=elm,oak", "")
	})
}
