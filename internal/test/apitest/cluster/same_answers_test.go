package cluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A queriedNode is one node of a [waitingCluster], with its interfaces.
type queriedNode struct {
	*waitingCluster
	s      *scheduler.Scheduler
	client *remote.Client
	api    http.Handler
}

// A query returns an answer that encodes as JSON.
type query func(context.Context, *queriedNode) (any, error)

func listed[T any](seq iter.Seq2[T, error]) (any, error) {
	var all []T
	for v, err := range seq {
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}

// ofEachRun returns a query that asks about every run. It fails only if all questions do.
func ofEachRun(ask func(context.Context, *queriedNode, scheduler.RunID) (any, error)) query {
	return func(c ctx, n *queriedNode) (_ any, err error) {
		answers, answered := make(map[string]any), false
		for _, name := range slices.Sorted(maps.Keys(n.runs)) {
			if answers[name], err = ask(c, n, n.runs[name]); err != nil {
				answers[name] = err.Error()
			}
			answered = answered || err == nil
		}
		if !answered {
			return nil, err
		}
		return answers, nil
	}
}

type qn = queriedNode

var allRuns = scheduler.RunFilter{}

// queries has a case for each method in notWrites, except those in ownAnswers.
var queries = map[string]query{
	"Scheduler.Get":       ofEachRun(func(c ctx, n *qn, id scheduler.RunID) (any, error) { return n.s.Get(c, id) }),
	"Scheduler.Explain":   ofEachRun(func(c ctx, n *qn, id scheduler.RunID) (any, error) { return n.s.Explain(c, id) }),
	"Scheduler.PlanRetry": ofEachRun(func(c ctx, n *qn, id scheduler.RunID) (any, error) { return n.s.PlanRetry(c, id) }),
	"Scheduler.Logs": ofEachRun(func(c ctx, n *qn, id scheduler.RunID) (any, error) {
		return listed(n.s.Logs(c, id, scheduler.LogFilter{}))
	}),
	"Scheduler.CompareWithLastSuccess": ofEachRun(func(c ctx, n *qn, id scheduler.RunID) (any, error) { return n.s.CompareWithLastSuccess(c, id) }),

	"Scheduler.Await": func(c ctx, n *qn) (any, error) { return n.s.Await(c, n.runs["success"]) },
	"Scheduler.Runs":  func(c ctx, n *qn) (any, error) { return listed(n.s.Runs(c, allRuns)) },
	"Scheduler.Count": func(c ctx, n *qn) (any, error) { return n.s.Count(c, allRuns, "queue", "state") },
	"Scheduler.Events": func(c ctx, n *qn) (any, error) {
		return listed(n.s.Events(c, scheduler.EventFilter{Run: n.runs["pause"]}))
	},
	"Scheduler.Demand":         func(c ctx, n *qn) (any, error) { return n.s.Demand(c) },
	"Scheduler.DemandAhead":    func(c ctx, n *qn) (any, error) { return n.s.DemandAhead(c, time.Hour) },
	"Scheduler.Workers":        func(c ctx, n *qn) (any, error) { return n.s.Workers(c) },
	"Scheduler.Nodes":          func(c ctx, n *qn) (any, error) { return n.s.Nodes(c) },
	"Scheduler.Stats":          func(c ctx, n *qn) (any, error) { return n.s.Stats(c) },
	"Scheduler.StatsFor":       func(c ctx, n *qn) (any, error) { return n.s.StatsFor(c, "acme") },
	"Scheduler.Tenant":         func(c ctx, n *qn) (any, error) { return n.s.Tenant(c, "acme") },
	"Scheduler.PreviewErasure": func(c ctx, n *qn) (any, error) { return n.s.PreviewErasure(c, "acme") },
	"Scheduler.PreviewRunChanges": func(c ctx, n *qn) (any, error) {
		return n.s.PreviewRunChanges(c, scheduler.RunFilter{Tenants: []string{"acme"}}, scheduler.Timeout(7*time.Minute))
	},

	"Scheduler.Calendars": func(c ctx, n *qn) (any, error) { return n.s.Calendars(c) },
	"Scheduler.Calendar":  func(c ctx, n *qn) (any, error) { return n.s.Calendar(c, "holidays") },

	"Scheduler.Schedules": func(c ctx, n *qn) (any, error) { return listed(n.s.Schedules(c)) },
	"Scheduler.FindSchedules": func(c ctx, n *qn) (any, error) {
		return listed(n.s.FindSchedules(c, scheduler.ScheduleFilter{Text: "i"}))
	},
	"Scheduler.ScheduleVersions": func(c ctx, n *qn) (any, error) { return listed(n.s.ScheduleVersions(c, "skipping")) },
	"Scheduler.Ticks": func(c ctx, n *qn) (any, error) {
		return listed(n.s.Ticks(c, "skipping", n.started, n.started.Add(time.Hour)))
	},
	"Scheduler.ExplainTick": func(c ctx, n *qn) (any, error) {
		return n.s.ExplainTick(c, "skipping", time.Now().Truncate(5*time.Minute))
	},
	"Scheduler.Forecast":      func(c ctx, n *qn) (any, error) { return n.s.Forecast(c, n.started, n.started.Add(2*time.Hour)) },
	"Scheduler.Lint":          func(c ctx, n *qn) (any, error) { return n.s.Lint(c) },
	"Scheduler.LintSchedules": func(c ctx, n *qn) (any, error) { return n.s.LintSchedules(c, "skipping") },
	"Scheduler.PreviewSchedule": func(c ctx, n *qn) (any, error) {
		schedule, findings, err := n.s.PreviewSchedule(c, "hourly", 0, json.RawMessage(`{"cron": "@daily"}`))
		return []any{schedule, findings}, err
	},

	"Client.Get":   ofEachRun(func(c ctx, n *qn, id scheduler.RunID) (any, error) { return n.client.Get(c, id) }),
	"Client.Await": func(c ctx, n *qn) (any, error) { return n.client.Await(c, n.runs["success"]) },
	"Client.Runs":  func(c ctx, n *qn) (any, error) { return listed(n.client.Runs(c, allRuns)) },
	"Client.Logs": func(c ctx, n *qn) (any, error) {
		return listed(n.client.Logs(c, n.runs["holder of limit"], scheduler.LogFilter{}))
	},

	"Space.All": func(c ctx, n *qn) (any, error) {
		return listed(records.Open[console.Operation](n.s, "console.operations").All(c))
	},
	"Space.Get": func(c ctx, n *qn) (any, error) {
		return records.Open[console.Operation](n.s, "console.operations").Get(c, n.operation.String())
	},

	"Task.Find": func(c ctx, n *qn) (any, error) {
		found, err := holding.Find(c, n.s, "delayed")
		return found.ID(), err
	},
	"Stream.Read": func(c ctx, n *qn) (any, error) {
		next, stop := iter.Pull2(notes.Read(c, n.s, n.runs["signal"], 0))
		defer stop()
		item, err, _ := next()
		return item, err
	},
	"ScheduleClient.List": func(c ctx, n *qn) (any, error) {
		return listed(scheduler.SchedulesOf(n.client).List(c, scheduler.ScheduleFilter{}))
	},
	"ScheduleClient.Get": func(c ctx, n *qn) (any, error) { return scheduler.SchedulesOf(n.client).Get(c, "skipping") },

	"POST triggers/preview": func(c ctx, n *qn) (any, error) { return n.request(c, "POST", "triggers/preview", `{"cron": "@daily"}`) },
}

// ownAnswers lists the methods and routes that are not queries about the cluster, and why.
var ownAnswers = map[string]string{
	"control the process": "Scheduler.Add, Scheduler.Run, Scheduler.Start, Scheduler.Shutdown, Client.Close",
	"describe the node": "Scheduler.Codec, Scheduler.Health, Scheduler.LivenessHandler, Scheduler.ReadinessHandler, Scheduler.Ready, Client.Codec, " +
		"GET health, GET meta, GET settings",
	"read the node's own files": "Scheduler.At, Scheduler.Backup, Scheduler.Check, Scheduler.Export, GET backup, GET export",
	"never end":                 "GET events, GET runs/{id}/watch",
}

func hasOwnAnswer(name string) bool {
	return slices.Contains(strings.Split(strings.Join(slices.Collect(maps.Values(ownAnswers)), ", "), ", "), name)
}

// routeNames replaces the wildcards of routes. A route with a run's ID is read for every run.
var routeNames = strings.NewReplacer(
	"schedules/{id}", "schedules/skipping", "tenants/{name}", "tenants/acme", "queues/{name}", "queues/order", "tasks/{name}", "tasks/holding",
	"calendars/{name}", "calendars/holidays", "workflows/{name}", "workflows/waiting", "streams/{name}", "streams/notes",
)

// routeParameters holds the query strings of the routes that need one.
var routeParameters = map[string]string{
	"runs/find": "task=holding&unique_key=delayed", "runs/tally": "by=state", "runs/preview": "action=cancel",
	"schedules/bulk/preview": "action=pause", "schedules/{id}/explain": "at=2000-01-01T00:10:00Z", "demand": "lead=1h",
}

// request returns the JSON values in the response.
func (n *queriedNode) request(c context.Context, method, path, body string) (any, error) {
	req := httptest.NewRequestWithContext(c, method, "/api/v1/"+path, strings.NewReader(body))
	req.Header.Set("Authorization", "Bearer "+apitest.Secret)
	req.Header.Set("Content-Type", "application/json")
	res := httptest.NewRecorder()
	n.api.ServeHTTP(res, req)
	if res.Code != http.StatusOK {
		return nil, fmt.Errorf("status %d: %s", res.Code, res.Body)
	}

	var values []any
	for dec := json.NewDecoder(res.Body); dec.More(); {
		var v any
		if err := dec.Decode(&v); err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// allQueries returns queries, and a query for each GET route of the OpenAPI document.
func (n *queriedNode) allQueries() map[string]query {
	doc, err := n.request(n.T.Context(), "GET", "openapi.json", "")
	n.must(err)

	all := maps.Clone(queries)
	for route, methods := range doc.([]any)[0].(map[string]any)["paths"].(map[string]any) {
		route = strings.TrimPrefix(route, "/")
		if methods.(map[string]any)["get"] == nil || hasOwnAnswer("GET "+route) {
			continue
		}
		path := routeNames.Replace(route) + "?" + routeParameters[route]
		get := func(c ctx, n *qn, id scheduler.RunID) (any, error) {
			return n.request(c, "GET", strings.Replace(path, "{id}", id.String(), 1), "")
		}
		all["GET "+route] = func(c ctx, n *qn) (any, error) { return get(c, n, n.operation) }
		if strings.Contains(route, "runs/{id}") {
			all["GET "+route] = ofEachRun(get)
		}
	}
	return all
}

// ownFields lists the JSON fields that describe the node that answers, by query.
var ownFields = map[string][]string{
	"Scheduler.Nodes": {"contact", "clock_offset", "clock_error", "clock_drift"}, // documented as set only on the leader
	"GET nodes":       {"self", "health"},
	"GET overview":    {"self", "node"}, // the node that reported a problem of the cluster
	"GET status":      {"self", "node"},
}

// timeInText matches a timestamp or a duration.
var timeInText = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z|\b(\d+[hm])*[\d.]+[nµm]?s\b`)

// sameText compares strings. Each node converts the leader's monotonic times with its own
// estimate of that clock, so the times and durations in them may differ slightly.
func sameText(a, b string) bool {
	parse := func(text string) time.Time {
		if d, err := time.ParseDuration(text); err == nil {
			return time.Time{}.Add(d)
		}
		t, _ := time.Parse(time.RFC3339Nano, text) // it matched timeInText
		return t
	}
	near := func(a, b string) bool { return parse(a).Sub(parse(b)).Abs() < 100*time.Millisecond }
	return a == b || slices.Equal(timeInText.Split(a, -1), timeInText.Split(b, -1)) &&
		slices.EqualFunc(timeInText.FindAllString(a, -1), timeInText.FindAllString(b, -1), near)
}

func sameAnswer(name string) cmp.Options {
	isOwn := func(key string, _ any) bool { return slices.Contains(ownFields[name], key) }
	return cmp.Options{cmpopts.IgnoreMapEntries(isOwn), cmp.Comparer(sameText)}
}

// answer returns the result of q as a JSON value.
func (n *queriedNode) answer(q query) (decoded any, err error) {
	result, err := q(n.Timeout(time.Minute), n)
	if err != nil {
		return nil, err
	}
	data, err := json.Marshal(result)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(data, &decoded)
	return decoded, err
}

func TestQueries_AreAllCompared(t *testing.T) {
	for _, name := range notWrites { // TestLongWrites_AreClassified keeps it complete
		if queries[name] == nil && !hasOwnAnswer(name) {
			t.Errorf("%s is in neither queries nor ownAnswers", name)
		}
	}
}

func TestLongQueries_SameAnswerOnEveryNode(t *testing.T) {
	withWaitingCluster(t, func(c *waitingCluster) {
		roles := []string{"leader", "follower", "observer"}
		var nodes []*queriedNode
		for _, s := range []*scheduler.Scheduler{c.leader, c.Nodes[c.Followers()[0]], c.Nodes["o"]} {
			client, _ := remotetest.NewClient(c.T, s, remote.AllowSchedules())
			nodes = append(nodes, &queriedNode{c, s, client, console.New(s, console.Config{Token: apitest.Secret})})
		}

		all := nodes[0].allQueries()
		for _, name := range slices.Sorted(maps.Keys(all)) {
			answers, errs := make([]any, len(nodes)), make([]error, len(nodes))
			var asking sync.WaitGroup
			for i, n := range nodes {
				asking.Go(func() { answers[i], errs[i] = n.answer(all[name]) })
			}
			asking.Wait()

			for i, role := range roles {
				if errs[i] != nil { // for a new route, extend routeNames or routeParameters
					c.T.Errorf("%s on the %s: %v", name, role, errs[i])
				} else if diff := cmp.Diff(answers[0], answers[i], sameAnswer(name)); diff != "" {
					c.T.Errorf("%s (-leader +%s):\n%s", name, role, diff)
				}
			}
		}
	})
}
