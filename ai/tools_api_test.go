package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// otherRoutes holds the read routes that read_api does not serve.
var otherRoutes = map[string]struct{ tool, omitted string }{
	"health":                 {tool: "overview"},
	"runs/{id}/watch":        {tool: "get_run"},
	"triggers/preview":       {tool: "check_schedule"},
	"backup":                 {omitted: "it is binary and unredacted"},
	"events":                 {omitted: "it only tells a page to reload"},
	"export":                 {omitted: "it is a binary recording for tests"},
	"journal":                {omitted: "it has no page limit; audit, runs and ticks hold the same facts"},
	"openapi.json":           {omitted: "it exceeds the context window"},
	"schedules/bulk/preview": {omitted: "agents cannot change schedules in bulk"},
	"settings":               {omitted: "it describes one process and its console, not the cluster"},
	"tenants/{name}/erasure": {omitted: "agents cannot erase a tenant"},
}

func TestTools_CoverEveryReadRoute(t *testing.T) {
	var api struct {
		Paths map[string]map[string]struct {
			Action console.Action `json:"x-action"`
		}
	}
	apitest.NoError(t, json.Unmarshal(console.OpenAPI(), &api))
	unmapped := make(map[string]bool)
	for path, methods := range api.Paths {
		for method, op := range methods {
			if method == "get" || op.Action == console.Read {
				unmapped[path[1:]] = true
			}
		}
	}

	withSchedules(t, 0, func(t *testing.T, _ *scheduler.Scheduler, a *ai.Advisor) {
		var mapped []string
		apitest.NoError(t, json.Unmarshal([]byte(wantResult(t, a, reader, "read_api", `{"path": ""}`)), &mapped))
		tools := make(map[string]bool)
		for _, tool := range a.Tools(reader) {
			tools[tool.Name] = true
		}
		for path, row := range otherRoutes {
			if !tools[row.tool] && row.omitted == "" {
				t.Errorf("%s has neither a tool nor a reason", path)
			}
			wantRefusal(t, a, reader, "read_api", apiPath(path), "unknown path")
			mapped = append(mapped, path)
		}
		for _, path := range mapped {
			if !unmapped[path] {
				t.Errorf("%s is not a read route, or is listed twice", path)
			}
			delete(unmapped, path)
		}
		for path := range unmapped {
			t.Errorf("no tool reads %s: add it to apiRoutes or otherRoutes", path)
		}
	})
}

func apiPath(parts ...any) string { return fmt.Sprintf(`{"path": %q}`, fmt.Sprint(parts...)) }

// wantResult calls a tool. Its result must contain each text, except those that start with "!".
func wantResult(t *testing.T, a *ai.Advisor, c ai.Caller, tool, input string, texts ...string) string {
	t.Helper()
	got, err := a.Call(t.Context(), c, tool, json.RawMessage(input))
	if err != nil {
		t.Errorf("%s %s: %v", tool, input, err)
	}
	for _, want := range texts {
		if text, absent := strings.CutPrefix(want, "!"); strings.Contains(string(got), text) == absent {
			t.Errorf("%s %s = %s, want %s", tool, input, got, want)
		}
	}
	return string(got)
}

func wantRefusal(t *testing.T, a *ai.Advisor, c ai.Caller, tool, input, text string) {
	t.Helper()
	got, err := a.Call(t.Context(), c, tool, json.RawMessage(input))
	if err == nil || !strings.HasPrefix(err.Error(), tool+": ") || !strings.Contains(err.Error(), text) {
		t.Errorf("%s %s = %s, %v; want an error with %q", tool, input, got, err, text)
	}
}

func TestReadAPI_KeepsPayloadsSecretsAndTenantsApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		job := scheduler.NewTask[string, string]("job")
		s := apitest.Start(t, scheduler.WithLabel("gpu", "a10g"), scheduler.WithHandler(job, func(ctx context.Context, in string) (string, error) {
			fmt.Fprintln(scheduler.Current(ctx).Output(), "started\nmailed mei@example.com")
			fmt.Fprintf(scheduler.Current(ctx).Output(), "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n%s\n", strings.Repeat("Kx+7", 16), strings.Repeat("c0de", 16))
			return in, nil
		}))
		apitest.NoError(t, s.SetTenant(t.Context(), "acme", scheduler.Tenant{Limit: 7}))
		apitest.NoError(t, s.Schedule(t.Context(), "daily", scheduler.Cron("@daily"), job.With("salary", scheduler.ForTenant("acme"))))
		run := apitest.Enqueue(t, s, job, "salary", scheduler.ForTenant("acme"))
		apitest.Wait(t, run)
		time.Sleep(5 * time.Second)
		a, id, stranger := newAdvisor(t, s, ai.Config{}), run.ID().String(), ai.Caller{Tenant: "other"}

		var paths []string
		apitest.NoError(t, json.Unmarshal([]byte(wantResult(t, a, reader, "read_api", `{}`)), &paths))
		fill := strings.NewReplacer("schedules/{id}", "schedules/daily", "tenants/{name}", "tenants/acme", "{id}", id, "{name}", "job")
		for _, path := range paths {
			input := json.RawMessage(apiPath(fill.Replace(path)))
			got, err := a.Call(t.Context(), reader, "read_api", input)
			_, isProblem := errors.AsType[*console.Problem](err)
			if err != nil && !isProblem || strings.Contains(string(got), "salary") || strings.Contains(string(got), "mei@") {
				t.Errorf("%s = %s, %v; want no payload or address", path, got, err)
			}
			got, _ = a.Call(t.Context(), stranger, "read_api", input)
			for _, hidden := range []string{"acme", "daily", id, "started", "a10g"} {
				if strings.Contains(string(got), hidden) {
					t.Errorf("%s shows %q to another tenant: %s", path, hidden, got)
				}
			}
		}

		wantResult(t, a, reader, "read_api", apiPath("nodes"), `"gpu":"a10g"`, `"health"`)
		wantResult(t, a, reader, "overview", `{}`, `"acme"`)
		wantResult(t, a, reader, "read_api", apiPath("queues"), `,1]`) // the latest minute
		wantResult(t, a, reader, "read_api", apiPath("runs/", id, "/log"), "!Kx+7", "c0dec0de")
		wantResult(t, a, reader, "get_run", `{"id": "`+id+`"}`, "!Kx+7", "c0dec0de")
		wantResult(t, a, ai.Caller{Tenant: "acme"}, "read_api", apiPath("/api/v1/tenants"), `"limit":7`)
		wantResult(t, a, reader, "read_api", `{"path": "runs/`+id+`/log", "match": "MAILED"}`, "mailed [hidden]", "!started")
		wantResult(t, a, reader, "read_api", `{"path": "runs/`+id+`/log", "match": "mei@"}`, `"lines":[]`)
		wantResult(t, newAdvisor(t, s, ai.Config{Payloads: true}), reader, "read_api", apiPath("runs/", id), "salary")
		for _, path := range []string{"runs/../tasks", "runs/%zz", "runs?text=mei", "runs?x=%zz", "runs?colour=red", "runs/" + id + "/log?as=events"} {
			if _, err := a.Call(t.Context(), reader, "read_api", json.RawMessage(apiPath(path))); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("%s: got %v, want ErrInvalid", path, err)
			}
		}
	})
}

func TestReadAPI_PagesLongLists(t *testing.T) {
	withSchedules(t, 40, func(t *testing.T, _ *scheduler.Scheduler, a *ai.Advisor) {
		seen, pages := 0, 0
		for more := true; more; pages++ {
			var page struct {
				Schedules []struct{ ID string }
				More      string `json:"more_schedules"`
			}
			apitest.NoError(t, json.Unmarshal([]byte(wantResult(t, a, reader, "read_api", fmt.Sprintf(`{"path": "schedules", "offset": %d}`, seen))), &page))
			apitest.WantEqual(t, "first of the page", page.Schedules[0].ID, fmt.Sprintf("%04d", seen))
			seen += len(page.Schedules)
			more = strings.Contains(page.More, fmt.Sprint("offset ", seen))
		}
		if seen != 40 || pages < 2 {
			t.Errorf("got %d schedules on %d pages, want 40 on several", seen, pages)
		}
	})
}

// modelCalling returns a model that makes the calls in reply, and then answers.
func modelCalling(reply ai.Reply) ai.Model {
	return ai.ModelFunc(func(_ context.Context, r ai.Request) (ai.Reply, error) {
		if r.Messages[len(r.Messages)-1].Role != ai.User {
			return ai.Reply{Text: "Done."}, nil
		}
		return reply, nil
	})
}

// askInConsole returns the steps of the answer to a console user's question.
func askInConsole(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor, allowed func(console.Action, console.Target) bool) string {
	t.Helper()
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/api/v1/advisor/ask", strings.NewReader(`{"text": "Who?"}`))
	r.Header.Set("Content-Type", "application/json")
	console.New(s, console.Config{
		Advisor: a.Handler(func(*http.Request) (ai.Caller, error) { return reader, nil }),
		Authorize: func(_ *http.Request, action console.Action, on console.Target) error {
			if !allowed(action, on) {
				return errors.New("no")
			}
			return nil
		},
	}).ServeHTTP(w, r)
	apitest.WantEqual(t, "status", w.Code, http.StatusOK)
	return w.Body.String()
}

func TestAsk_SharedExplanationReadsNoAuditLogOrSite(t *testing.T) {
	reply := toolCall("read_api", apiPath("audit"))
	reply.Calls = append(reply.Calls, ai.Call{ID: "2", Tool: "read_api", Input: json.RawMessage(apiPath("runs?site=berlin"))})
	synctest.Test(t, func(t *testing.T) {
		job := scheduler.NewJob[string]("job")
		s := apitest.Start(t, scheduler.WithFunc(job, func(context.Context, string) error { return scheduler.Permanent(errors.New("broken")) }))
		run := apitest.Enqueue(t, s, job, "")
		time.Sleep(5 * time.Second)

		a := newAdvisor(t, s, ai.Config{Model: modelCalling(reply)})
		steps, err := json.Marshal(apitest.Collect(t, a.Ask(t.Context(), ai.Question{Run: run.ID(), By: "admin"})))
		apitest.NoError(t, err)
		apitest.WantEqual(t, "refusals in "+string(steps), strings.Count(string(steps), "not allowed"), 2)
	})
}

func TestTools_ShowWhoPaused(t *testing.T) {
	reply := toolCall("get_schedule", `{"id": "poll"}`)
	reply.Calls = append(reply.Calls, ai.Call{ID: "2", Tool: "read_api", Input: json.RawMessage(apiPath("audit"))})
	withAdvisor(t, ai.Config{Model: modelCalling(reply)}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		apitest.NoError(t, s.PauseSchedule(scheduler.By(t.Context(), "night-shift@example.com", "migration for li@example.com"), "poll"))
		s.Advance(5 * time.Minute)
		wantResult(t, a, reader, "get_schedule", `{"id": "poll"}`, "pause schedule", "night-shift@", "migration", "!li@", "!example.com")
		wantResult(t, a, reader, "read_api", `{"path": "audit", "match": "night-shift"}`, "night-shift@", "!li@", "!example.com")
		wantResult(t, a, reader, "explain_tick", `{"schedule": "poll", "at": "2000-01-01T00:02:00Z"}`, `"paused"`, "!decided")

		for _, mayAudit := range []bool{true, false} {
			steps := askInConsole(t, s.Scheduler, a, func(action console.Action, _ console.Target) bool { return mayAudit || action != console.ReadAudit })
			apitest.WantEqual(t, "author shown in "+steps, strings.Contains(steps, "night-shift"), mayAudit)
		}
	})
}

func TestLongTools_NameSiteJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network, hub := sim.NewNetwork(1, sim.LinkConfig{}), apitest.Start(t)
		t.Cleanup(remotetest.Serve(t, network.Host("hub"), "hub:rpc", hub, remote.AcceptSites("")))
		job := scheduler.NewJob[string]("print")
		site := apitest.Start(t, scheduler.WithDataDir(t.TempDir()),
			remote.WithHub(remote.Config{Name: "berlin", Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(network.Host("site"))}),
			scheduler.WithFunc(job, func(context.Context, string) error { return scheduler.Permanent(errors.New("out of paper")) }),
			scheduler.WithSchedule("labels", scheduler.Every(20*time.Second), job.With("salary")))
		apitest.NoError(t, console.GrantHub(site, console.HubRead, console.Config{}))
		time.Sleep(time.Minute)

		a := newAdvisor(t, hub, ai.Config{})
		wantResult(t, a, reader, "read_api", apiPath("sites"), "berlin", "labels")
		wantResult(t, a, reader, "list_runs", `{"schedule": "labels"}`, "berlin", "out of paper", "!counts")
		wantResult(t, a, reader, "get_schedule", `{"id": "labels"}`, "a site's job")
		wantResult(t, a, reader, "task_stats", `{"task": "print"}`, "a site's job", `!"runs":0`)
		wantResult(t, a, reader, "failure_groups", `{"task": "print"}`, "a site's job", `!"runs":0`)
		wantResult(t, a, ai.Caller{Tenant: "acme"}, "list_runs", `{"task": "print"}`, "!berlin")
		wantResult(t, a, reader, "list_schedules", `{"match": "labels"}`, `"list":[]`, "a site's job")
		wantResult(t, a, reader, "overview", `{}`, `!"slots":10`) // a site takes 1,000 runs
		wantResult(t, a, ai.Caller{Name: "shop", Right: ai.Propose, Tenant: "acme"}, "propose_schedule",
			`{"id": "c", "definition": {"cron": "@daily", "task": "print"}}`, "only sites", "!berlin")
		wantResult(t, a, proposer, "propose_schedule", `{"id": "a", "definition": {"cron": "@daily", "task": "print"}}`, "only sites")
		wantResult(t, a, proposer, "propose_schedule", `{"id": "b", "definition": {"cron": "@daily", "task": "print", "requires": {"site": "berlin"}}}`, "!only sites")
		for _, subject := range []ai.Subject{{Task: "print"}, {Schedule: "labels"}} {
			r, err := a.Analyze(t.Context(), subject)
			if err != nil || !strings.Contains(r.Text, "berlin") || strings.Contains(r.Text, "0 runs") {
				t.Errorf("Analyze(%v) = %q, %v; want the site and no count", subject, r.Text, err)
			}
		}

		failed := apitest.Collect(t, site.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Failed}}))[0].ID.String()
		wantRefusal(t, a, reader, "get_run", `{"id": "`+failed+`"}`, "read_api with site")
		wantResult(t, a, reader, "read_api", `{"path": "runs/`+failed+`", "site": "berlin"}`, "out of paper", "!salary")
		wantResult(t, a, reader, "read_api", `{"path": "runs/`+failed+`/log", "site": "berlin"}`, `"lines":[`)
		wantRefusal(t, a, ai.Caller{Tenant: "acme"}, "read_api", `{"path": "runs", "site": "berlin"}`, "not allowed")

		asked := newAdvisor(t, hub, ai.Config{Model: modelCalling(toolCall("read_api", `{"path": "runs", "site": "berlin"}`))})
		for _, denied := range []string{"berlin", "paris"} {
			steps := askInConsole(t, hub, asked, func(_ console.Action, on console.Target) bool { return on.Site != denied })
			apitest.WantEqual(t, "berlin was read without access to "+denied, strings.Contains(steps, failed), denied == "paris")
		}

		run := apitest.Enqueue(t, hub, job, "")
		apitest.Shutdown(t, site)
		time.Sleep(time.Minute)
		wantResult(t, a, reader, "list_runs", `{"task": "print"}`, run.ID().String(), "berlin (offline)")
	})
}

func TestLongTools_ObserverAnswersLikeLeader(t *testing.T) {
	type order struct{ Region string }
	options := func(id string) []scheduler.Option {
		if id == "d" {
			return nil
		}
		return []scheduler.Option{salesCommand(), scheduler.WithFunc(scheduler.NewJob[order]("order"), func(context.Context, order) error { return nil })}
	}
	apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
		t := w.T
		observer, leader := newAdvisor(t, w.AddObserver("d"), ai.Config{}), newAdvisor(t, w.Nodes[w.Leader()], ai.Config{})
		console.New(w.Nodes[w.Leader()], console.Config{}) // gives only the leader a problem
		time.Sleep(3 * time.Second)

		wantResult(t, observer, reader, "overview", `{}`, `"kind":"console_`)
		for _, c := range []struct{ tool, input, want string }{
			{"check_schedule", `{"id": "x", "definition": {"cron": "@daily", "task": "order", "input": {"regoin": "x"}}}`, "ignores these input fields"},
			{"check_schedule", `{"id": "x", "definition": {"cron": "@daily", "task": "sales"}}`, "emea|apac"},
			{"read_api", apiPath("tasks"), "emea|apac"},
		} {
			apitest.WantEqual(t, c.input, wantResult(t, observer, reader, c.tool, c.input, c.want), wantResult(t, leader, reader, c.tool, c.input))
		}
		wantRefusal(t, observer, proposer, "propose_schedule", `{"id": "x", "definition": {"cron": "@daily", "task": "order", "input": 1}}`, "cannot decode")

		for _, id := range []string{"a", "b", "c"} {
			w.Stop(id)
		}
		_, err := observer.Call(t.Context(), proposer, "propose_action", json.RawMessage(`{"do": "pause", "schedule": "x"}`))
		apitest.WantErr(t, "proposal without a leader", err, scheduler.ErrNoLeader)
	})
}

func TestReadAPI_NotesSplitName(t *testing.T) {
	withCustomers(t, []string{"Ash,Ltd"}, func(t *testing.T, _ *scheduler.Scheduler, a *ai.Advisor) {
		wantResult(t, a, reader, "read_api", apiPath("schedules?tenant=Ash,Ltd"), "use tenant_exact")
		wantResult(t, a, reader, "read_api", apiPath("schedules?tenant_exact=Ash,Ltd"), "weekly/Ash,Ltd", "!comma-separated")
	})
}
