package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

var (
	reader   = ai.Caller{Name: "agent:ide", Right: ai.Read}
	proposer = ai.Caller{Name: "agent:ide", Right: ai.Propose}
)

// Every model request includes all tool definitions.
func TestTools_StayWithinSizeBudget(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		all, err := json.Marshal(a.Tools(proposer))
		if err != nil || len(all) > 8<<10 || len(a.Tools(proposer)) != 17 || len(a.Tools(reader)) != 13 {
			t.Errorf("%d tools to propose and %d to read, %d bytes, %v; want 17, 13 and 8 KiB at most",
				len(a.Tools(proposer)), len(a.Tools(reader)), len(all), err)
		}
		for _, tool := range a.Tools(proposer) {
			writes := strings.HasPrefix(tool.Name, "propose_") || tool.Name == "withdraw_proposal"
			if writes == (tool.Right == ai.Read) {
				t.Errorf("tool %s needs the right %d", tool.Name, tool.Right)
			}
		}
	})
}

func TestCall_ServesEveryTool(t *testing.T) {
	withAdvisor(t, ai.Config{ReviewURL: func(id string) string { return "https://jobs.example/" + id }},
		func(t *testing.T, w *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
			s.Advance(time.Hour)
			w.refused.Store(true)
			s.Advance(2 * time.Hour)
			failed := failedRuns(t, s)[0]
			for _, x := range []struct{ tool, input, want string }{
				{"overview", ``, `"role":"leader"`},
				{"list_schedules", `{"match": "p"}`, `"id":"poll"`},
				{"get_schedule", `{"id": "poll"}`, `"cron":"*/2 * * * *"`},
				{"explain_tick", `{"schedule": "poll", "at": "2000-01-01T00:30:00Z"}`, `"outcome":"ran"`},
				{"explain_tick", `{"schedule": "poll", "at": "2000-01-01T00:30:00Z", "to": "2000-01-01T00:40:00Z"}`, `"name":"ticks ran","value":"5"`},
				{"list_runs", `{"task": "pay", "states": ["failed"], "limit": 1}`, `"more":"`},
				{"get_run", fmt.Sprintf(`{"id": %q}`, failed), `connection refused`},
				{"task_stats", `{"task": "report"}`, `"median":"2s"`},
				{"task_stats", `{"schedule": "report"}`, `"median":"2s"`},
				{"task_stats", `{"schedule": "report", "days": 1}`, `"median":"2s","runs":12`},
				{"failure_groups", `{}`, `dial tcp … connect: connection refused`},
				{"forecast", `{}`, `"ticks":54`},
				{"check_schedule", `{"id": "new", "definition": {"cron": "* 9 * * *", "task": "pay"}}`, `star-minute`},
				{"findings", `{"rule": "none"}`, `"list":[]`},
				{"proposals", `{}`, `[]`},
				{"propose_change", `{"schedule": "poll", "version": 1, "set": {"timeout": "1m"}, "why": "x"}`, `"review":"https://jobs.example/p-`},
				{"propose_schedule", `{"id": "new", "definition": {"cron": "0 9 * * *", "task": "pay", "input": 1}, "why": "x"}`, `"state":"open"`},
				{"propose_action", `{"do": "pause", "schedule": "poll", "why": "x"}`, `"state":"open"`},
				{"proposals", `{}`, `"author":"agent:ide"`},
			} {
				got, err := a.Call(t.Context(), proposer, x.tool, json.RawMessage(x.input))
				if err != nil || !strings.Contains(string(got), x.want) {
					t.Errorf("%s %s: %s, %v; want %s", x.tool, x.input, got, err, x.want)
				}
			}
			if schedule(t, s, "poll").Paused {
				t.Error("schedule was paused without approval")
			}
		})
}

func TestCall_ChecksInputAndRights(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		for _, x := range []struct {
			c           ai.Caller
			tool, input string
			want        error
		}{
			{reader, "propose_change", `{}`, scheduler.ErrNotFound},
			{reader, "drop_everything", `{}`, scheduler.ErrNotFound},
			{reader, "get_schedule", `{"id": "none"}`, scheduler.ErrNotFound},
			{reader, "get_schedule", `{"id": 5}`, scheduler.ErrInvalid},
			{reader, "get_schedule", `{"name": "poll"}`, scheduler.ErrInvalid},
			{reader, "list_runs", `{"states": ["lost"]}`, scheduler.ErrInvalid},
			{reader, "list_runs", `{"states"`, scheduler.ErrInvalid},
			{reader, "task_stats", `{}`, scheduler.ErrInvalid},
			{proposer, "propose_schedule", `{"id": "poll", "definition": {}, "why": ""}`, scheduler.ErrConflict},
			{ai.Caller{Tenant: "acme", Right: ai.Propose}, "propose_schedule", `{"id": "new", "definition": null, "why": ""}`, scheduler.ErrInvalid},
			{ai.Caller{Tenant: "acme"}, "get_schedule", `{"id": "poll"}`, scheduler.ErrNotFound},
			{ai.Caller{Tenant: "acme"}, "overview", `{}`, scheduler.ErrNotFound},
		} {
			if got, err := a.Call(t.Context(), x.c, x.tool, json.RawMessage(x.input)); !errors.Is(err, x.want) {
				t.Errorf("%s %s: %s, %v; want %v", x.tool, x.input, got, err, x.want)
			}
		}

		acting := ai.Caller{Name: "agent:bot", Right: ai.Act}
		if _, err := a.Call(t.Context(), acting, "propose_action", json.RawMessage(`{"do": "pause", "schedule": "poll", "why": "x"}`)); err != nil {
			t.Error(err)
		}
		if !schedule(t, s, "poll").Paused {
			t.Error("action with the Act right was not executed")
		}
	})
}

func TestCall_RecoversFromPanic(t *testing.T) {
	withAdvisor(t, ai.Config{Redact: func(string) string { panic("application bug") }},
		func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
			if got, err := a.Call(t.Context(), reader, "list_schedules", nil); got != nil || err == nil {
				t.Errorf("got %s, %v; want an error", got, err)
			}
		})
}

func TestCall_RedactsSecrets(t *testing.T) {
	texts := scheduler.NewJob[map[string]string]("texts", scheduler.Retry(scheduler.Backoff{Attempts: 1}))
	fails := scheduler.WithFunc(texts, func(_ context.Context, in map[string]string) error { return errors.New(in["says"]) })
	withAdvisor(t, ai.Config{Payloads: true}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		for _, says := range []string{
			"login failed: password=hunter2hunter2", "Authorization: Bearer abcdefgh12345678", "postgres://app:hunter2hunter2@db/main is down",
			"db_pass=hunter2", "private_key: hunter2", "Cookie: hunter2", "pwd=hunter2",
			"key sk-proj-abcdefgh12345678abcdefgh", "-----BEGIN RSA PRIVATE KEY-----\nhunter2hunter2", "mail to mei@example.com bounced", "a\u202eb\u0000c\u200bd",
		} {
			f := apitest.Enqueue(t, s.Scheduler, texts, map[string]string{
				"says": says, "token": "hunter2hunter2", "signing_key": "hunter2", "key": "hunter2",
				"code": "0", "output": "hunter2", "masked_output": "***",
			})
			_, _ = f.Wait(t.Context()) // expected to fail
			got, err := a.Call(t.Context(), reader, "get_run", json.RawMessage(fmt.Sprintf(`{"id": %q}`, f.ID())))
			if err != nil {
				t.Fatal(err)
			}
			for _, secret := range []string{"hunter2", "abcdefgh12345678", "mei@", "\u202e", `\u0000`, "\u200b"} {
				if strings.Contains(string(got), secret) {
					t.Errorf("%q leaked: %s", secret, got)
				}
			}
		}
	}, fails)
}

func TestCall_RedactsPublishedCommandOutput(t *testing.T) {
	job := scheduler.NewJob[string]("publish")
	publishes := scheduler.WithFunc(job, func(ctx context.Context, _ string) error {
		return scheduler.Publish(ctx, map[string]any{"code": 0, "output": "as hunter2", "masked_output": "as ***"})
	})
	withAdvisor(t, ai.Config{Payloads: true}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		f := apitest.Enqueue(t, s.Scheduler, job, "")
		if _, err := f.Wait(t.Context()); err != nil {
			t.Fatal(err)
		}
		got, err := a.Call(t.Context(), reader, "get_run", json.RawMessage(fmt.Sprintf(`{"id": %q}`, f.ID())))
		if err != nil || !strings.Contains(string(got), `"output":"as ***"`) {
			t.Errorf("get_run = %s, %v; want the masked output", got, err)
		}
	}, publishes)
}

func TestCall_RedactsLogLinesBeforeTruncating(t *testing.T) {
	job := scheduler.NewJob[string]("print")
	prints := scheduler.WithFunc(job, func(ctx context.Context, line string) error {
		_, err := fmt.Fprintln(scheduler.Current(ctx).Output(), line)
		return err
	})
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		f, err := job.Enqueue(t.Context(), s, strings.Repeat("x", 475)+" postgres://app:hunter2hunter2@db/main")
		if err == nil {
			_, err = f.Wait(t.Context())
		}
		if err != nil {
			t.Fatal(err)
		}
		got, err := a.Call(t.Context(), reader, "get_run", fmt.Appendf(nil, `{"id": %q}`, f.ID()))
		if err != nil || !strings.Contains(string(got), "postgres[hidden]") {
			t.Errorf("got %s, %v; want the password redacted", got, err)
		}
	}, prints)
}
