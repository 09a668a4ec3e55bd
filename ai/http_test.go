package ai_test

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestHandler(t *testing.T) {
	model := ai.ModelFunc(func(_ context.Context, r ai.Request) (ai.Reply, error) {
		if slices.ContainsFunc(r.Tools, func(tool ai.Tool) bool { return tool.Name == "propose_change" }) {
			return ai.Reply{Text: "I could propose something."}, nil
		}
		return ai.Reply{Text: "No problems found."}, nil
	})
	withAdvisor(t, ai.Config{Model: model}, func(t *testing.T, _ *testApp, s *schedulertest.Scheduler, a *ai.Advisor) {
		h := a.Handler(func(r *http.Request) (ai.Caller, error) {
			rights := map[string]ai.Right{"bob": ai.Decide, "viewer": ai.Read}
			name := r.Header.Get("User")
			right, known := rights[name]
			if !known {
				return ai.Caller{}, errors.New("who are you?")
			}
			return ai.Caller{Name: name, Right: right}, nil
		})
		send := func(user, method, path, body string) *httptest.ResponseRecorder {
			r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
			r.Header.Set("User", user)
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			return w
		}

		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		approval, _ := json.Marshal(map[string]string{"digest": p.Digest})
		for _, call := range []string{
			"GET /findings", "GET /forecast", "GET /analyze", "GET /proposals", "GET /proposals/" + p.ID, "POST /proposals/" + p.ID + "/reject", "POST /ask",
		} {
			method, path, _ := strings.Cut(call, " ")
			for _, bad := range []struct{ query, body, want string }{
				{"?x=5%", "", "malformed"}, {"?typo=1", "", "typo"}, {"", `{"typo": 1}`, "typo"}, {"", "{}}", "JSON"},
			} {
				if w := send("bob", method, path+bad.query, bad.body); w.Code != 400 || !strings.Contains(w.Body.String(), bad.want) {
					t.Errorf("%s%s %s: got %d %s, want 400", call, bad.query, bad.body, w.Code, w.Body)
				}
			}
		}
		for _, x := range []struct {
			user, method, path, body string
			status                   int
			want                     string
		}{
			{"viewer", "GET", "/findings", "", 200, `"list"`},
			{"viewer", "GET", "/forecast?days=1", "", 200, `"ticks":54`},
			{"viewer", "GET", "/forecast?days=x", "", 400, "days"},
			{"viewer", "GET", "/analyze?schedule=poll", "", 200, "next tick"},
			{"viewer", "GET", "/proposals?state=open", "", 200, p.ID},
			{"viewer", "GET", "/proposals/" + p.ID, "", 200, `"to":"45s"`},
			{"viewer", "GET", "/proposals/p-00000", "", 404, ""},
			{"viewer", "GET", "/analyze?schedule=poll&queue=default", "", 400, "only one"},
			{"bob", "POST", "/ask?right=raed", `{"text": "Hello"}`, 400, "raed"},
			{"bob", "POST", "/proposals/" + p.ID + "/reject", `{"digest": "x"}`, 409, ""},
			{"eve", "GET", "/findings", "", 403, "who are you?"},
			{"viewer", "POST", "/proposals/" + p.ID + "/approve", string(approval), 403, "permission"},
			{"bob", "POST", "/proposals/" + p.ID + "/approve", `{"digest": "x"}`, 409, "digest in the request does not match"},
			{"bob", "POST", "/proposals/" + p.ID + "/drop", `{}`, 404, "want approve"},
			{"bob", "POST", "/proposals/" + p.ID + "/approve", string(approval), 200, `"state":"watched"`},
			{"viewer", "POST", "/ask", `{"text": "Any problems?"}`, 200, `data: {"kind":"answer","text":"No problems found."`},
			{"bob", "POST", "/ask", `{"text": "Any problems?"}`, 200, "I could propose something."},
			{"bob", "POST", "/ask?right=read", `{"text": "Any problems?"}`, 200, "No problems found."},
			{"viewer", "POST", "/ask", `{"text": ""}`, 400, ""},
		} {
			if w := send(x.user, x.method, x.path, x.body); w.Code != x.status || !strings.Contains(w.Body.String(), x.want) {
				t.Errorf("%s %s %s: %d %s; want %d with %q", x.user, x.method, x.path, w.Code, w.Body, x.status, x.want)
			}
		}
		if got := field(t, s, "poll", "timeout"); got != `"45s"` {
			t.Errorf("the approved timeout is %s", got)
		}
	})
}
