package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/exec"
)

// salesCommand declares a command with a parameter. No test runs it.
func salesCommand() scheduler.Option {
	return exec.WithHTTP(exec.HTTP("sales"), exec.Endpoint{URL: "https://sales.invalid/{region}", Params: exec.Params{"region": regexp.MustCompile("emea|apac")}})
}

func TestProposeSchedule_ChecksTaskAndInput(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		with := func(fields string) string { return `{"id": "new", "definition": {"cron": "@yearly", ` + fields + `}}` }
		for fields, want := range map[string]string{
			`"task": "sale"`:  `"report" "sales"`,
			`"task": "sales"`: "emea|apac",
			`"task": "sales", "input": {"region": "emea"}`:             "params.region",
			`"task": "sales", "input": {"params": {"region": "EMEA"}}`: "emea|apac",
			`"task": "sales", "input": {"params": {"area": "emea"}}`:   `["region"]`,
			`"steps": [{"name": "a", "task": "sales"}]`:                "emea|apac",
		} {
			wantRefusal(t, a, proposer, "propose_schedule", with(fields), want)
		}

		wantResult(t, a, proposer, "propose_schedule", with(`"task": "sales", "input": {"params": {"region": "emea"}}`), `"region":"emea"`)
		id := fmt.Sprintf(`{"id": %q}`, apitest.Collect(t, a.Proposals(t.Context()))[0].ID)
		wantResult(t, a, proposer, "proposals", id, "emea")
		wantResult(t, a, ai.Caller{Name: "agent:other"}, "proposals", id, "!emea")

		// An existing mistake does not block unrelated changes.
		redefine(t, s, "broken", `{"cron": "@yearly", "task": "sales"}`)
		propose(t, a, "broken", `{"timeout": "45s"}`)
	}, salesCommand())
}

func TestProposeAction_ShowsRetryPlan(t *testing.T) {
	step := scheduler.WithFunc(scheduler.NewJob[string]("step"), func(_ context.Context, in string) error {
		if in == "" {
			return scheduler.Permanent(errors.New("failed"))
		}
		return nil
	})
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		redefine(t, s, "etl", `{"cron": "@yearly", "steps": [{"name": "export", "task": "step", "input": "salary"}, {"name": "load", "task": "step", "needs": ["export"]}]}`)
		id, err := s.RunNow(t.Context(), "etl")
		apitest.NoError(t, err)
		s.Advance(time.Minute)

		wantResult(t, a, reader, "get_schedule", `{"id": "etl"}`, `"needs":["export"]`, "!salary")
		wantResult(t, a, reader, "read_api", apiPath("runs?parent=", id), `"export"`, `"load"`, "!salary")
		wantResult(t, a, proposer, "propose_action", fmt.Sprintf(`{"do": "retry", "runs": [%q]}`, id), `keep step \"export\"`, `step \"load\" (failed)`)

		for range 20 {
			apitest.NoError(t, apitest.ErrOf(s.RunNow(t.Context(), "etl")))
			s.Advance(time.Second)
		}
		wantResult(t, a, reader, "findings", `{}`, `"task":"step"`, `"task":"schedule.steps"`, "!failing-together")
	}, step)
}

func TestProposeChange_ZoneWaitsForPerson(t *testing.T) {
	config := ai.Config{Every: time.Minute, Approve: func(context.Context, ai.Proposal) bool { return true }}
	withAdvisor(t, config, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		defer startAdvisor(t, a)()
		actor := ai.Caller{Name: "agent:bot", Right: ai.Act}
		wantRefusal(t, a, actor, "propose_change", `{"schedule": "poll", "set": {"zone": "Mars/Base"}}`, "Mars/Base")
		wantResult(t, a, actor, "propose_change", `{"schedule": "poll", "set": {"zone": "Asia/Tokyo"}}`, "!may_try", `scheduler.Zone(\"Asia/Tokyo\")`)
		s.Advance(2 * time.Minute)

		p := apitest.Collect(t, a.Proposals(t.Context()))[0]
		apitest.WantEqual(t, "state", p.State, ai.Open)
		apitest.NoError(t, apitest.ErrOf(a.Approve(t.Context(), p.ID, p.Digest, "reviewer")))
		apitest.WantEqual(t, "zone", field(t, s, "poll", "zone"), `"Asia/Tokyo"`)
	})
}

func TestProposeSchedule_WarnsIfNoWorkerHasTheLabels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithLabel("gpu", "a10g"), scheduler.WithFunc(scheduler.NewJob[int]("train"), func(context.Context, int) error { return nil }))
		a := newAdvisor(t, s, ai.Config{})
		for fields, want := range map[string]string{
			`"task": "train"`:                                                       "!no worker",
			`"task": "train", "requires": {"gpu": []}`:                              "!no worker",
			`"task": "train", "requires": {"gpu": ["a10", "a10g"]}`:                 "!no worker",
			`"task": "train", "requires": {"gpu": "a10"}`:                           "no worker",
			`"task": "train", "requires": {"disk": []}`:                             "no worker",
			`"steps": [{"name": "a", "task": "train", "requires": {"gpu": "a10"}}]`: "no worker",
		} {
			input := `{"id": "x", "definition": {"cron": "@daily", ` + fields + `}}`
			wantResult(t, a, proposer, "check_schedule", input, want)
			wantResult(t, a, proposer, "propose_schedule", input, want)
		}
	})
}

func TestTools_NameScheduleInsteadOfStepsTask(t *testing.T) {
	withSchedules(t, 0, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		definition := `{"cron": "@daily", "steps": [{"name": "a", "task": "` + apitest.Echo.Name() + `"}]}`
		apitest.NoError(t, s.DefineSchedule(t.Context(), "payroll", 0, json.RawMessage(definition)))
		apitest.NoError(t, apitest.ErrOf(s.RunNow(t.Context(), "payroll")))
		time.Sleep(5 * time.Second)

		wantResult(t, a, reader, "list_runs", `{}`, `"schedule":"payroll"`)
		wantResult(t, a, reader, "check_schedule", `{"id": "x", "definition": {"cron": "@daily", "task": "typo"}}`, "known tasks", "!schedule.steps")
	})
}
