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
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/records"
)

func requestAs(t *testing.T, a *ai.Advisor, c ai.Caller, method, path string) *httptest.ResponseRecorder {
	t.Helper()
	answer := httptest.NewRecorder()
	a.Handler(func(*http.Request) (ai.Caller, error) { return c, nil }).ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), method, path, http.NoBody))
	return answer
}

func TestWithdraw_OnlyByAuthor(t *testing.T) {
	withCustomers(t, []string{"ash"}, func(t *testing.T, _ *scheduler.Scheduler, a *ai.Advisor) {
		alice := ai.Caller{Name: "alice", Right: ai.Propose}
		p := proposeByFilter(t, a, "pause", `{"text": "w"}`)
		id := fmt.Sprintf(`{"id": %q}`, p.ID)
		wantRefusal(t, a, proposer, "withdraw_proposal", id, "only its author")
		wantRefusal(t, a, ai.Caller{Name: "alice", Right: ai.Propose, Tenant: "ash"}, "withdraw_proposal", id, "not found")
		wantResult(t, a, alice, "withdraw_proposal", id, `"state":"withdrawn"`)
		wantRefusal(t, a, alice, "withdraw_proposal", id, "closed")
		apitest.WantErr(t, "approve", apitest.ErrOf(a.Approve(t.Context(), p.ID, p.Digest, "bob")), scheduler.ErrConflict)

		path := "/proposals/" + propose(t, a, "weekly/ash", `{"timeout": "1m"}`).ID + "/withdraw"
		apitest.WantEqual(t, "reviewer", requestAs(t, a, ai.Caller{Name: "bob", Right: ai.Decide}, http.MethodPost, path).Code, http.StatusBadRequest)
		apitest.WantEqual(t, "reader", requestAs(t, a, ai.Caller{Name: "alice"}, http.MethodPost, path).Code, http.StatusForbidden)
		apitest.WantEqual(t, "author", requestAs(t, a, alice, http.MethodPost, path).Code, http.StatusOK)

		p = propose(t, a, "weekly/ash", `{"timeout": "1m"}`)
		accept(t, a.Approve, p)
		apitest.WantErr(t, "after approval", apitest.ErrOf(a.Withdraw(t.Context(), p.ID, alice)), scheduler.ErrConflict)
	})
}

func TestLongPropose_LimitsEachAuthor(t *testing.T) {
	withCustomers(t, []string{"ash"}, func(t *testing.T, _ *scheduler.Scheduler, a *ai.Advisor) {
		const pause = `{"do": "pause", "schedule": "weekly/ash"}`
		earlier := propose(t, a, "weekly/ash", `{"timeout": "1m"}`)
		time.Sleep(time.Second)
		for i := range 100 {
			wantResult(t, a, proposer, "propose_action", pause, fmt.Sprintf("you have %d of at most 100", i+1))
		}
		wantRefusal(t, a, proposer, "propose_action", pause, "limit per author")
		if list := requestAs(t, a, reader, http.MethodGet, "/proposals").Body.String(); !strings.Contains(list, earlier.ID) {
			t.Error("the list omits another author's open proposal")
		}

		apitest.NoError(t, apitest.ErrOf(a.Withdraw(t.Context(), apitest.Collect(t, a.Proposals(t.Context()))[0].ID, proposer)))
		wantResult(t, a, proposer, "propose_action", pause)
		propose(t, a, "weekly/ash", `{"timeout": "2m"}`)
	})
}

func TestProposeAction_DescribesRunsToRetry(t *testing.T) {
	charge := scheduler.NewJob[string]("charge", scheduler.AtMostOnce(), scheduler.Timeout(time.Minute))
	handles := scheduler.WithFunc(charge, func(ctx context.Context, step string) error {
		fmt.Fprintf(scheduler.Current(ctx).Output(), "started\n%s for mei@example.com\n\n", step)
		if step == "sent" {
			<-ctx.Done()
			return ctx.Err()
		}
		return errors.New("gateway rejected token=hunter2")
	})
	withCustomers(t, nil, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		rejected := apitest.Enqueue(t, s, charge, "not sent", scheduler.ForTenant("ash")).ID()
		hung := apitest.Enqueue(t, s, charge, "sent", scheduler.ForTenant("birch")).ID()
		time.Sleep(2 * time.Minute)

		wantResult(t, a, proposer, "propose_action", fmt.Sprintf(`{"do": "retry", "runs": [%q]}`, rejected), `"tenant":"ash"`, "not sent", "!unknown", "!hunter2")
		p, err := a.Propose(t.Context(), ai.Draft{Action: &ai.Action{Do: "retry", Runs: []scheduler.RunID{rejected, hung}}, By: "alice"})
		apitest.NoError(t, err)
		apitest.WantEqual(t, "rejected run", p.Runs[0], ai.AffectedRun{
			ID: rejected, Task: "charge", Tenant: "ash", State: "failed", Error: "gateway rejected [hidden]", LastLog: "not sent for [hidden]",
		})
		if !p.Runs[1].OutcomeUnknown || !strings.Contains(p.Effect.Retry[0], hung.String()+": its outcome is unknown") {
			t.Errorf("no warning of the unknown outcome: %+v, %q", p.Runs[1], p.Effect.Retry)
		}
		wantResult(t, a, reader, "proposals", fmt.Sprintf(`{"id": %q}`, p.ID), `"tenant":"birch"`, `"outcome_unknown":true`)

		// A deleted run leaves none of its text behind.
		apitest.NoError(t, s.DeleteRun(t.Context(), rejected))
		shown := requestAs(t, a, reader, http.MethodGet, "/proposals/"+p.ID).Body.String()
		stored, err := records.Open[json.RawMessage](s, "advisor.proposals").Get(t.Context(), p.ID)
		if err != nil || strings.Contains(shown+string(stored.Value), "gateway") || !strings.Contains(shown, `"last_log":"sent for`) {
			t.Errorf("after the deletion: shown %s, stored %s, %v", shown, stored.Value, err)
		}
	}, handles)
}

func TestProposeAction_WarnsOfTimedOutAttempt(t *testing.T) {
	charge := scheduler.NewJob[bool]("charge", scheduler.Retry(scheduler.Backoff{Attempts: 1}), scheduler.Timeout(time.Minute))
	handles := scheduler.WithFunc(charge, func(ctx context.Context, hangs bool) error {
		if hangs {
			<-ctx.Done()
		}
		return errors.New("no receipt")
	})
	withCustomers(t, nil, func(t *testing.T, s *scheduler.Scheduler, a *ai.Advisor) {
		rejected, hung := apitest.Enqueue(t, s, charge, false).ID(), apitest.Enqueue(t, s, charge, true).ID()
		time.Sleep(2 * time.Minute)
		const retry = `{"do": "retry", "runs": [%q]}`
		wantResult(t, a, proposer, "propose_action", fmt.Sprintf(retry, rejected), "!unknown")
		wantResult(t, a, proposer, "propose_action", fmt.Sprintf(retry, hung), `"outcome_unknown":true`, "its outcome is unknown")
	}, handles)
}
