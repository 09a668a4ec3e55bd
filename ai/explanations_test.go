package ai_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var render = scheduler.NewJob[time.Duration]("render", scheduler.Timeout(time.Hour), scheduler.Retry(scheduler.Backoff{Attempts: 1}))

// withRenderer runs f with a scheduler whose only task takes the time in its input. call decodes
// the result of a tool, and returns its text.
func withRenderer(t *testing.T, f func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor, call func(tool, input string, out any) string)) {
	t.Helper()
	schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
		a := newAdvisor(t, s.Scheduler, ai.Config{})
		f(t, s, a, func(tool, input string, out any) string {
			t.Helper()
			result, err := a.Call(t.Context(), ai.Caller{Name: "alice", Right: ai.Act}, tool, json.RawMessage(input))
			apitest.NoError(t, err)
			if out != nil {
				apitest.NoError(t, json.Unmarshal(result, out))
			}
			return string(result)
		})
	}, scheduler.WithLogger(slog.New(slog.DiscardHandler)), scheduler.WithFunc(render, pause))
}

func wantText(t *testing.T, what, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%s: got %s, want it to contain %s", what, got, part)
		}
	}
}

func TestTools_PreviewSkipsPeriodThatHadItsTick(t *testing.T) {
	withRenderer(t, func(t *testing.T, s *schedulertest.Scheduler, _ *ai.Advisor, call func(string, string, any) string) {
		redefine(t, s, "payout", `{"task": "render", "input": 1, "cron": "0 9 2 * *", "zone": "UTC"}`)
		s.Advance(72 * time.Hour)
		const edit = `{"cron": "0 9 25 * *", "once_per": "month"}`
		want := []time.Time{time.Date(2000, 2, 25, 9, 0, 0, 0, time.UTC), time.Date(2000, 3, 25, 9, 0, 0, 0, time.UTC)}

		var checked, stored struct{ Next []time.Time }
		call("check_schedule", `{"id": "payout", "definition": `+edit+`}`, &checked)
		apitest.WantEqual(t, "check_schedule", checked.Next[:2], want)

		var proposed struct{ Proposal ai.Proposal }
		call("propose_change", `{"schedule": "payout", "version": 1, "why": "payday moves", "set": `+edit+`}`, &proposed)
		apitest.WantEqual(t, "proposal", proposed.Proposal.Effect.Next[:2], want)

		redefine(t, s, "payout", edit)
		call("get_schedule", `{"id": "payout"}`, &stored)
		apitest.WantEqual(t, "get_schedule", stored.Next[:2], want)
		apitest.WantEqual(t, "next tick", schedule(t, s, "payout").Next, want[0])
	})
}

func TestScheduleTools_DescribeTask(t *testing.T) {
	const description = "Needs the bank's file, which arrives at 08:00"
	commands := new(taskinfo.Catalog)
	commands.Set(map[string]taskinfo.Summary{"pay": {CommandLine: "payout", Description: description}})
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		for tool, input := range map[string]string{"get_schedule": `{"id": "pay"}`, "check_schedule": `{"id": "pay", "definition": {"every": "1h"}}`} {
			result, err := a.Call(t.Context(), reader, tool, json.RawMessage(input))
			apitest.NoError(t, err)
			wantText(t, tool, string(result), description)
		}
	}, apitest.Root.Commands(commands))
}

func TestListRuns_FindsByMetaAndKeys(t *testing.T) {
	withRenderer(t, func(t *testing.T, s *schedulertest.Scheduler, _ *ai.Advisor, call func(string, string, any) string) {
		apitest.Enqueue(t, s.Scheduler, render, time.Second, scheduler.Timeout(time.Millisecond))
		s.Advance(time.Minute)
		for _, order := range []string{"4711", "4712"} {
			apitest.Enqueue(t, s.Scheduler, render, 0, scheduler.Meta("order", order), scheduler.Key("k"+order), scheduler.Unique("u"+order))
		}
		s.Advance(time.Minute)

		for _, filter := range []string{`{"meta": {"order": "4711"}}`, `{"key": "k4711"}`, `{"unique_key": "u4711"}`} {
			wantText(t, filter, call("list_runs", filter, nil), `"total":1`, `"meta":{"order":"4711"}`, `"key":"k4711"`, `"unique_key":"u4711"`)
		}
		wantText(t, "unknown worker", call("list_runs", `{"worker": "nobody"}`, nil), `no worker named \"nobody\"`)
		wantText(t, "short list", call("list_runs", `{"limit": 2}`, nil), "1 more match, including 1 failed")
	})
}

func TestGetRun_OmitsOpenGatesAndRepeatedErrors(t *testing.T) {
	withRenderer(t, func(t *testing.T, s *schedulertest.Scheduler, _ *ai.Advisor, call func(string, string, any) string) {
		run := apitest.Enqueue(t, s.Scheduler, render, time.Minute, scheduler.Timeout(time.Second), apitest.ExactBackoff(time.Minute, 9))
		s.Advance(5 * time.Minute)

		var e scheduler.Explanation
		call("get_run", fmt.Sprintf(`{"id": "%v"}`, run.ID()), &e)
		if len(e.Gates) != 1 || e.Gates[0].Name != "due" || len(e.Run.Attempts) < 2 || e.Run.Error == "" {
			t.Fatalf("got %+v, want one closed gate, several attempts and an error", e)
		}
		for _, at := range e.Run.Attempts {
			apitest.WantEqual(t, "error", at.Error, "(same as the run's error)")
		}
	})
}

func TestShortenLists_KeepsFailures(t *testing.T) {
	list := func(isFailed func(int) bool) (items []any) {
		for i := range 100 {
			items = append(items, map[string]any{"n": i, "state": map[bool]string{true: "failed", false: "succeeded"}[isFailed(i)]})
		}
		return items
	}
	few := fmt.Sprint(ai.ShortenLists(list(func(i int) bool { return i == 40 || i == 60 })))
	wantText(t, "few failures", few, "n:0 ", "n:40 state:failed", "19 more omitted map[n:60 state:failed", "n:99 ")
	apitest.WantEqual(t, "items", strings.Count(few, "state:"), 30)

	many := fmt.Sprint(ai.ShortenLists(list(func(i int) bool { return i >= 25 && i < 75 })))
	wantText(t, "many failures", many, "22 more omitted; 22 of the omitted items did not succeed")
}

func TestApprove_ChangesRunsAndRetriesThem(t *testing.T) {
	withRenderer(t, func(t *testing.T, s *schedulertest.Scheduler, a *ai.Advisor, call func(string, string, any) string) {
		var ids [4]scheduler.RunID
		for i := range ids {
			ids[i] = apitest.Enqueue(t, s.Scheduler, render, time.Minute, scheduler.Timeout(time.Second)).ID()
		}
		s.Advance(time.Minute)
		propose := func(options string, runs ...scheduler.RunID) ai.Proposal {
			list, _ := json.Marshal(runs)
			var out struct{ Proposal ai.Proposal }
			call("propose_action", fmt.Sprintf(`{"do": "retry", "runs": %s, "options": %s, "why": "too slow"}`, list, options), &out)
			apitest.WantEqual(t, "state, although the author may act", out.Proposal.State, ai.Open)
			return out.Proposal
		}

		plain, err := a.Propose(t.Context(), ai.Draft{Action: &ai.Action{Do: "retry", Runs: ids[:1]}, By: "alice"})
		apitest.NoError(t, err)
		wantText(t, "plain retry", fmt.Sprint(plain.Effect.Retry), "timeout=1h0m0s")
		wantText(t, "unrelated option", fmt.Sprint(propose(`{"priority": "high"}`, ids[0]).Effect.Retry), "timeout=1h0m0s")

		p := propose(`{"timeout": "9m"}`, ids[0])
		apitest.WantEqual(t, "plan", p.Effect.Retry, []string{
			fmt.Sprintf("run %v: its outcome is unknown, so it may have taken effect; check that before retrying", ids[0]),
			fmt.Sprintf("run %v: start another attempt", ids[0]),
		})
		wantText(t, "evidence", fmt.Sprint(p.Evidence), "{timeout: 1s -> 9m0s 1}")

		bob := func(*http.Request) (ai.Caller, error) { return ai.Caller{Name: "bob", Right: ai.Decide}, nil }
		for _, c := range []struct {
			denied console.Action
			status int
			want   scheduler.RunState
		}{{console.Enqueue, http.StatusForbidden, scheduler.Failed}, {console.Delete, http.StatusOK, scheduler.Succeeded}} {
			handler := console.New(s.Scheduler, console.Config{Advisor: a.Handler(bob), Authorize: func(_ *http.Request, action console.Action, _ console.Target) error {
				if action == c.denied {
					return errors.New("denied")
				}
				return nil
			}})
			r := httptest.NewRequest(http.MethodPost, "/api/v1/advisor/proposals/"+p.ID+"/approve", strings.NewReader(`{"digest": "`+p.Digest+`"}`))
			r.Header.Set("Content-Type", "application/json")
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			apitest.WantEqual(t, "status without "+string(c.denied), w.Code, c.status)
			s.Advance(2 * time.Minute)
			apitest.WantState(t, s.Scheduler, ids[0], c.want)
		}
		apitest.WantEqual(t, "timeout of another run", apitest.Get(t, s.Scheduler, ids[3]).Options["timeout"], "1s")

		// One run succeeds between the proposal and its approval.
		p = propose(`{"timeout": "9m"}`, ids[1], ids[2])
		apitest.NoError(t, apitest.ErrOf(s.Resolve(t.Context(), ids[1], nil)))
		p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob")
		last := p.Log[len(p.Log)-1]
		if err == nil || !last.Failed {
			t.Errorf("got %+v, %v, want a failure", last, err)
		}
		wantText(t, "log", last.What, "changed and retried 1 of 2 runs", ids[1].String())
		wantText(t, "list", call("proposals", `{}`, nil), `"failed":"changed and retried 1 of 2 runs`)
		s.Advance(2 * time.Minute)
		apitest.WantState(t, s.Scheduler, ids[2], scheduler.Succeeded)

		_, err = a.Propose(t.Context(), ai.Draft{Action: &ai.Action{Do: "retry", Runs: ids[1:], Options: json.RawMessage(`{"timeout": "9m"}`)}, By: "alice"})
		apitest.WantErr(t, "a run that cannot be changed", err, scheduler.ErrInvalid)
	})
}
