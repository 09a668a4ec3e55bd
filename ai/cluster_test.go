package ai_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
)

func nodeOptions(string) []scheduler.Option { return new(testApp).options() }

// Three nodes approve the same proposal while the leader is partitioned, so two
// advisors briefly act as leader.
func TestApprove_AppliesAtMostOnceDuringPartition(t *testing.T) {
	for round := range thorough.Rounds(t, 2, 20) {
		apitest.RunSimCluster(t, nodeOptions, func(w *apitest.SimCluster) {
			t := w.T
			time.Sleep(3 * time.Second) // let the cluster connect
			leader := w.Leader()
			advisors := make(map[string]*ai.Advisor)
			for id, s := range w.Nodes {
				advisors[id] = newAdvisor(t, s, ai.Config{Every: time.Minute})
				defer startAdvisor(t, advisors[id])()
			}
			p := propose(t, advisors[leader], "poll", `{"timeout": "45s"}`)
			time.Sleep(time.Second) // let the proposal replicate

			approved := make(chan error)
			for id, a := range advisors {
				go func() {
					_, err := a.Approve(w.Timeout(20*time.Second), p.ID, p.Digest, "bob of "+id)
					approved <- err
				}()
			}
			time.Sleep(time.Duration(2*round+1) * time.Millisecond)
			w.Isolate(leader)
			done := 0
			for range advisors {
				if err := <-approved; err == nil {
					done++
				}
			}
			w.Net.Heal()
			time.Sleep(3 * time.Minute) // later cycles complete the change

			p = proposal(t, advisors[w.Leader()], p.ID)
			changes := 0
			for _, v := range apitest.Collect(t, w.Nodes[w.Leader()].ScheduleVersions(t.Context(), "poll")) {
				if v.Version > 1 {
					changes++
				}
			}
			if applied := p.State == ai.Watched; changes > 1 || applied != (changes == 1) || !applied && p.State != ai.Open || done > 1 || done == 1 && !applied {
				t.Errorf("round %d: %d approvals were acknowledged, the schedule has changed %d times, and the proposal is %s: %+v", round, done, changes, p.State, p.Log)
			}
		})
	}
}

func TestLongRun_WorksOnObserverIfAsked(t *testing.T) {
	apitest.RunSimCluster(t, nodeOptions, func(w *apitest.SimCluster) {
		t := w.T
		follower := w.Nodes[w.Followers()[0]]
		observer := w.AddObserver("d")
		works := func(s *scheduler.Scheduler, onObserver bool) bool {
			return ai.RunsCycles(newAdvisor(t, s, ai.Config{OnObserver: onObserver, Every: time.Second}), t.Context())
		}

		apitest.WantEqual(t, "observer", works(observer, true), true)
		apitest.WantEqual(t, "observer by default", works(observer, false), false)
		apitest.WantEqual(t, "follower", works(follower, true), false)
		w.Isolate("d")
		apitest.WantEqual(t, "partitioned observer", works(observer, true), false)
	})
}

// onApproval returns a logger that calls f once an approval is stored.
func onApproval(f func()) *slog.Logger {
	return slog.New(apitest.LogHandler(func(r slog.Record) {
		for a := range r.Attrs {
			if a.Value.String() == "approved" {
				f()
			}
		}
	}))
}

// The monitor treats a just-stored approval as interrupted and races to apply it.
func TestApprove_RacesWithMonitor(t *testing.T) {
	apitest.RunSimCluster(t, nodeOptions, func(w *apitest.SimCluster) {
		t := w.T
		time.Sleep(3 * time.Second)
		s := w.Nodes[w.Leader()]
		leader := newAdvisor(t, s, ai.Config{})
		scanned := make(chan error, 1)
		log := onApproval(func() { go func() { scanned <- ai.CheckChanges(t.Context(), leader) }() })
		a := newAdvisor(t, s, ai.Config{Logger: log})

		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		p, err := a.Approve(t.Context(), p.ID, p.Digest, "bob")
		if err != nil || p.State != ai.Watched || p.Watch.Version != 2 {
			t.Errorf("approved: %v, %+v", err, p)
		}
		if err := <-scanned; err != nil {
			t.Errorf("monitor: %v", err)
		}
		if p = proposal(t, a, p.ID); p.State != ai.Watched || p.Watch.Version != 2 {
			t.Errorf("state = %s, want watched: %+v", p.State, p.Log)
		}
	})
}

// The rule for queues with a limit needs the leader, and fails on a partitioned node.
func TestFindings_ArePartialIfRuleFails(t *testing.T) {
	odd := func(string) []scheduler.Option {
		return append(new(testApp).options(), scheduler.WithSchedule("odd", scheduler.Cron("* 9 * * *"), Pay.With(1)),
			scheduler.WithQueue("limited", scheduler.Queue{Limit: 1}))
	}
	apitest.RunSimCluster(t, odd, func(w *apitest.SimCluster) {
		t := w.T
		time.Sleep(3 * time.Second)
		id := w.Followers()[0]
		a := newAdvisor(t, w.Nodes[id], ai.Config{})
		w.Isolate(id)
		defer w.Net.Heal()

		for _, tool := range []string{"overview", "findings"} {
			got, err := a.Call(t.Context(), reader, tool, nil)
			if err != nil || !strings.Contains(string(got), "star-minute") || !strings.Contains(string(got), `"fault":"some rules failed`) {
				t.Errorf("%s: got %s, %v, want findings and a warning", tool, got, err)
			}
		}
		h := a.Handler(func(*http.Request) (ai.Caller, error) { return reader, nil })
		answer := httptest.NewRecorder()
		h.ServeHTTP(answer, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/findings", nil))
		if answer.Code != http.StatusOK || !strings.Contains(answer.Body.String(), "star-minute") {
			t.Errorf("GET /findings: %d %s", answer.Code, answer.Body)
		}
	})
}

// The token refund cannot commit and must time out.
func TestAsk_ReturnsWithoutQuorum(t *testing.T) {
	apitest.RunSimCluster(t, nodeOptions, func(w *apitest.SimCluster) {
		t := w.T
		time.Sleep(3 * time.Second)
		id := w.Leader()
		model := ai.ModelFunc(func(context.Context, ai.Request) (ai.Reply, error) {
			w.Isolate(id)
			return ai.Reply{Text: "No problems found."}, nil
		})
		a := newAdvisor(t, w.Nodes[id], ai.Config{Model: model})

		answered := make(chan string)
		go func() {
			text := ""
			for step, err := range a.Ask(t.Context(), ai.Question{Text: "Any problems?", By: "alice"}) {
				if err != nil {
					t.Error(err)
				}
				text = step.Text
			}
			answered <- text
		}()
		select {
		case text := <-answered:
			if text != "No problems found." {
				t.Errorf("the answer is %q", text)
			}
		case <-time.After(5 * time.Minute):
			t.Error("Ask still blocked after five minutes")
			w.Net.Heal()
			<-answered
		}
	})
}
