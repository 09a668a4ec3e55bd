package ai_test

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestApprove_ChangesRunsOfAuthorsTenant(t *testing.T) {
	withAdvisor(t, ai.Config{}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		for _, tenant := range []string{"acme", "other"} {
			if _, err := s.Enqueue(t.Context(), Report.With(1, scheduler.ForTenant(tenant), scheduler.In(time.Hour), scheduler.Timeout(time.Second))); err != nil {
				t.Fatal(err)
			}
		}
		propose := func(do, options string) (ai.Proposal, error) {
			return a.Propose(t.Context(), ai.Draft{Action: &ai.Action{Do: do, Task: Report.Name(), Options: json.RawMessage(options)}, By: "alice", Tenant: "acme"})
		}
		for _, bad := range [][2]string{{"retry", `{"timeout": "9m"}`}, {"change", `{"tenant": "other"}`}, {"change", `{"timeout": "1s"}`}, {"change", `{`}} {
			if _, err := propose(bad[0], bad[1]); !errors.Is(err, scheduler.ErrInvalid) {
				t.Errorf("%v: got %v, want ErrInvalid", bad, err)
			}
		}

		p, err := propose("change", `{"timeout": "9m"}`)
		if err != nil || p.Effect.Count != 1 || p.Evidence[0].Name != "timeout: 1s -> 9m0s" {
			t.Fatalf("got %+v, %v, want a proposal for one run", p, err)
		}
		for _, c := range []struct {
			denied console.Action
			status int
			want   string
		}{{console.Enqueue, http.StatusForbidden, "1s"}, {console.Bulk, http.StatusForbidden, "1s"}, {console.Delete, http.StatusOK, "9m0s"}} {
			bob := func(*http.Request) (ai.Caller, error) { return ai.Caller{Name: "bob", Right: ai.Decide}, nil }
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
			if w.Code != c.status {
				t.Errorf("without %s: got %d %s, want %d", c.denied, w.Code, w.Body, c.status)
			}

			want := map[string]string{"acme": c.want, "other": "1s"}
			for run, err := range s.Runs(t.Context(), scheduler.RunFilter{Tenants: []string{"acme", "other"}}) {
				if err != nil || run.Options["timeout"] != want[run.Tenant] {
					t.Errorf("without %s: the run of %s has %v, %v", c.denied, run.Tenant, run.Options, err)
				}
			}
		}
	})
}
