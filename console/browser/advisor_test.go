package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/escapement-go/scheduler/console"
)

// fakeAdvisor serves canned responses of package ai, with one proposal.
type fakeAdvisor struct {
	mu     sync.Mutex // guards digest
	digest string     // digest of the approved proposal
}

func (a *fakeAdvisor) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if r.URL.Path == "/ask" {
		w.Header().Set("Content-Type", "text/event-stream")
		for _, step := range []string{
			`{"kind":"call","tool":"get_schedule","data":{}}`, `{"kind":"result","tool":"get_schedule","data":{}}`, `{"kind":"text","text":"It "}`,
			`{"kind":"answer","text":` + fmt.Sprintf("%q", "It hangs at night. "+hostile) + `,"doubts":["\"the disk is full\""]}`,
		} {
			fmt.Fprintf(w, "data: %s\n\n", step)
		}
		return
	}
	if r.Method == http.MethodPost {
		var in struct{ Digest string }
		if err := json.NewDecoder(r.Body).Decode(&in); err == nil && r.URL.Path == "/proposals/p-23456/approve" {
			a.digest = in.Digest
		}
		fmt.Fprint(w, "{}")
		return
	}
	state := "open"
	if a.digest != "" {
		state = "watched"
	}
	fmt.Fprintf(w, `{"model": true, "list": [{"id": "p-23456", "schedule": "poll", "version": 12, "author": "rule:skipped", "state": %q, "digest": "4711", "may_try": true,
		"created": "2026-01-02T03:04:05Z", "changes": [{"field": "timeout", "from": "default", "to": "45s"}], "why": %q,
		"effect": {"retry": ["keep step <b>export</b>"], "next": ["2020-06-02T04:00:00Z", "2100-06-02T04:00:00Z"], "before": {"ran": 9, "skipped": 41, "ended": 0}, "after": {"ran": 50, "skipped": 0, "ended": 0}},
		"evidence": [{"name": "the longest took", "value": "29.6s"}], "log": [{"time": "2026-01-02T03:04:05Z", "by": "bob", "what": "approved"}]}]}`,
		state, "a hung run blocks later runs "+hostile)
}

func TestAdvisor_ApprovesDisplayedProposal(t *testing.T) {
	a := new(fakeAdvisor)
	_, address := serve(t, console.Config{Advisor: a})
	p := open(t, address)
	p.visit("advisor")
	p.waitForText("45s")
	p.waitForText("keep step <b>export</b>")
	p.waitForText("skipped ticks 41 → 0")
	if text := p.text(); strings.Contains(text, "2020") || !strings.Contains(text, "2100") {
		t.Errorf("want only the future tick listed as upcoming:\n%s", text)
	}
	if eval[bool](p, "!!window.hit") {
		t.Error("model output was rendered as markup")
	}
	p.press("Approve")
	p.waitForText("applied, monitoring")
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.digest != "4711" {
		t.Errorf("approved digest = %q, want the displayed proposal's", a.digest)
	}
}

func TestAdvisor_ShowsSelectionAndRuns(t *testing.T) {
	const run = "00000000000000000000000000000abc"
	advisor := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/proposals/p-retry" {
			fmt.Fprintf(w, `{"runs": [{"id": %q, "task": "charge", "tenant": "birch", "state": "failed", "error": "gateway hung up", "last_log": %q, "outcome_unknown": true}]}`, run, hostile)
			return
		}
		fmt.Fprintf(w, `{"caller": "ada", "list": [
			{"id": "p-pause", "state": "open", "author": "ada", "created": "2026-01-02T03:04:05Z", "effect": {"count": 115, "sample": ["report/ash"]},
				"action": {"do": "pause", "filter": {"tasks": ["report"], "except_tenants": ["cedar"]}}, "evidence": [{"name": "on resume, run every missed tick", "value": "4"}]},
			{"id": "p-retry", "state": "open", "author": "agent", "created": "2026-01-02T03:04:05Z", "effect": {}, "action": {"do": "retry", "runs": [%q]}}]}`, run)
	})
	_, address := serve(t, console.Config{Advisor: advisor})
	p := open(t, address)
	p.visit("advisor")
	for _, text := range []string{"Pause 115 schedules", "cedar", "report/ash and 114 more", "run every missed tick", "Withdraw", "birch", "gateway hung up", "1 run has an unknown outcome"} {
		p.waitForText(text)
	}
	if eval[bool](p, "!!window.hit") {
		t.Error("a log line was rendered as markup")
	}
}

func TestAdvisor_OffersToRevertResume(t *testing.T) {
	advisor := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"list": [{"id": "p-resume", "state": "kept", "author": "agent", "created": "2026-01-02T03:04:05Z",
			"effect": {"count": 1, "sample": ["report/ash"]}, "action": {"do": "resume", "filter": {"tasks": ["report"]}}}]}`)
	})
	_, address := serve(t, console.Config{Advisor: advisor})
	p := open(t, address)
	p.visit("advisor")
	p.waitForText("Resume 1 schedule")
	p.press("Revert …")
	p.waitForText("are paused again")
}

func TestAdvisor_RendersAnswerAsText(t *testing.T) {
	_, address := serve(t, console.Config{Advisor: new(fakeAdvisor)})
	p := open(t, address)
	p.visit("advisor")
	p.fill("Your question", "Why does poll hang?")
	p.press("Ask")
	p.waitForText("Why does poll hang?")
	p.waitForText("Tools used: get_schedule.")
	p.waitForText("It hangs at night.")
	p.waitForText("the disk is full")
	if eval[bool](p, "!!window.hit") {
		t.Error("model output was rendered as markup")
	}
}
