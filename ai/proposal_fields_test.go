package ai_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestProposeChange_TakesAnyTimingFromPerson(t *testing.T) {
	config := ai.Config{Approve: func(context.Context, ai.Proposal) bool { return true }}
	withAdvisor(t, config, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		const cron = `"cron": "0 9 * * MON", "zone": "Europe/Berlin", "jitter": "1m", "except": [{"days": ["2000-05-01"]}]`
		for i, x := range []struct{ from, set string }{
			{cron, `{"cron": "30 7 * * SUN", "zone": "Asia/Dubai", "except": [{"days": ["2000-12-02"]}], "dst": "run-once"}`},
			{cron, `{"except": null}`},
			{cron, `{"working_days": [{"days": ["2000-01-08"]}]}`},
			{cron, `{"jitter": "1h"}`},
			{cron, `{"dst": "skip", "hash_key": "x", "start": "2000-02-01T00:00:00Z", "end": "2001-01-01T00:00:00Z", "max_runs": 3}`},
			{cron, `{"cron": "0 0 9 ? * 2", "dialect": "quartz"}`},
			{cron, `{"every": "36h"}`},
			{cron, `{"once_per": "week"}`},
			{`"cron": "0 9 1 * *", "once_per": "month"`, `{"cron": "0 9 30L * *"}`},
			{`"cron": "0 9 30L * *", "once_per": "month"`, `{"once_per": null}`},
			{cron, `{"times": ["2000-03-01T00:00:00Z"]}`},
			{`"every": "1h"`, `{"cron": "0 9 * * *", "zone": "Asia/Tokyo", "timeout": "1m"}`},
			{`"after": "1h"`, `{"after_all": ["pay"]}`},
		} {
			id := fmt.Sprint("customer-", i)
			redefine(t, s, id, `{"task": "report", `+x.from+`}`)
			original := string(schedule(t, s, id).Definition())
			wantResult(t, a, proposer, "check_schedule", fmt.Sprintf(`{"id": %q, "definition": %s}`, id, x.set))

			p, err := ai.ApproveByPolicy(t.Context(), a, propose(t, a, id, x.set))
			if err != nil || p.State != ai.Open || p.MayTry {
				t.Errorf("%s: state = %s, %v; want it left to a person", x.set, p.State, err)
			}
			accept(t, a.Approve, p)
			wantLastEntry(t, a, p.ID, ai.Kept, "applied as version 2") // so it is never reverted automatically
			apitest.NoError(t, apitest.ErrOf(a.Revert(t.Context(), p.ID, "bob")))
			apitest.WantEqual(t, "after reverting "+x.set, string(schedule(t, s, id).Definition()), original)
		}
	})
}

func TestProposeChange_RejectsOtherFields(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, _ *schedulertest.Scheduler, a *ai.Advisor) {
		for _, field := range []string{`"task": "pay"`, `"input": 2`, `"input": 1`, `"tenant": "x"`, `"queue": "x"`, `"priority": "high"`, `"canary": {"share": 0.5}`} {
			wantRefusal(t, a, proposer, "propose_change", `{"schedule": "poll", "set": {"timeout": "1m", `+field+`}}`, "cannot change field")
		}
	})
}

func TestProposeChange_TimingNeedNotWaitForMonitoring(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		accept(t, a.Approve, propose(t, a, "poll", `{"timeout": "45s"}`))
		p := propose(t, a, "poll", `{"cron": "0 5 * * *", "except": [{"days": ["2000-01-02"]}]}`)
		if hint := p.Evidence[0].Value; !strings.Contains(hint, `scheduler.Cron("0 5 * * *"), the option for except: [`) {
			t.Errorf("hint for the declaration = %s", hint)
		}
		accept(t, a.Approve, p)
		apitest.WantEqual(t, "cron", field(t, s, "poll", "cron"), `"0 5 * * *"`)
	})
}

func TestProposeChange_ShowsNextTickWithNamedCalendar(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		p := propose(t, a, "poll", `{"cron": "0 5 * * *", "except": [{"calendar": "days-off"}]}`)
		if len(p.Effect.Next) == 0 || p.Effect.Next[0].Day() != 2 {
			t.Errorf("Next = %v, want January 2 first", p.Effect.Next)
		}
	}, scheduler.WithCalendar("days-off", scheduler.Days("2000-01-01")))
}

func TestProposeChange_WarnsOfRepeatedTick(t *testing.T) {
	withCustomers(t, nil, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		const later = `{"cron": "0 17 * * *"}`
		apitest.NoError(t, s.DefineSchedule(t.Context(), "bill", 0, []byte(`{"task": "weekly", "cron": "0 9 * * *"}`)))
		apitest.NoError(t, s.DefineSchedule(t.Context(), "guarded", 0, []byte(`{"task": "weekly", "cron": "0 9 * * *", "once_per": "day"}`)))
		early := propose(t, a, "bill", later)
		apitest.WantEqual(t, "warnings before the tick", len(early.Effect.New), 0)

		time.Sleep(10 * time.Hour)
		wantResult(t, a, proposer, "check_schedule", `{"id": "bill", "definition": `+later+`}`, "tick_repeated")
		wantResult(t, a, proposer, "propose_change", `{"schedule": "bill", "set": `+later+`}`, "tick_repeated")

		p, err := a.Approve(t.Context(), early.ID, early.Digest, "bob")
		apitest.WantErr(t, "approval without the warning", err, ai.ErrDigest)
		if p.State != ai.Open || !strings.Contains(fmt.Sprint(p.Effect.New), "tick_repeated") {
			t.Errorf("proposal is %s with warnings %q", p.State, p.Effect.New)
		}
		accept(t, a.Approve, proposal(t, a, p.ID))

		p = propose(t, a, "guarded", later)
		apitest.WantEqual(t, "warnings with once_per", len(p.Effect.New), 0)
		accept(t, a.Approve, p)
		wantResult(t, a, reader, "get_schedule", `{"id": "guarded"}`, `"once_per":"day"`)
	})
}
