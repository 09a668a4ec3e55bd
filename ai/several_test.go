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

func lives(string) []scheduler.Option { return new(world).options() }

// Three people approve the same on three nodes, and the leader is cut off in the middle of it. For a while two nodes lead, as far as they know, and
// the advisors of both work. The schedule changes once, and the proposal says so; or nothing has happened at all.
func TestApprove_on_several_nodes_changes_once_or_not_at_all(t *testing.T) {
	for round := range thorough.Rounds(t, 2, 20) {
		apitest.InBubble(t, lives, func(w *apitest.World) {
			t := w.T
			time.Sleep(3 * time.Second) // all are in contact
			leader := w.Leader()
			advisors := make(map[string]*ai.Advisor)
			for id, s := range w.Nodes {
				a, err := ai.New(s, ai.Config{Every: time.Minute, Logger: slog.New(slog.DiscardHandler)})
				if err != nil {
					t.Fatal(err)
				}
				advisors[id] = a
				stop := run(t, a)
				defer func() { stop() }()
			}
			p := propose(t, advisors[leader], "poll", `{"timeout": "45s"}`)
			time.Sleep(time.Second) // each node knows of it

			approved := make(chan error)
			for id, a := range advisors {
				go func() { // ends with its context at the latest
					_, err := a.Approve(w.Soon(20*time.Second), p.ID, p.Digest, "bob of "+id)
					approved <- err
				}()
			}
			time.Sleep(time.Duration(2*round+1) * time.Millisecond)
			w.CutOff(leader)
			done := 0
			for range advisors {
				if err := <-approved; err == nil {
					done++
				}
			}
			w.Net.Heal()
			time.Sleep(3 * time.Minute) // the next looks finish what was begun

			p = proposal(t, advisors[w.Leader()], p.ID)
			changes := 0
			for v, err := range w.Nodes[w.Leader()].ScheduleVersions(t.Context(), "poll") {
				if err != nil {
					t.Fatal(err)
				}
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

// hook is a log that calls a function as soon as an approval is written down.
type hook struct {
	slog.Handler
	approved func()
}

func (h hook) Enabled(context.Context, slog.Level) bool { return true }

func (h hook) Handle(_ context.Context, r slog.Record) error {
	r.Attrs(func(a slog.Attr) bool {
		if a.Value.String() == "approved" {
			h.approved()
		}
		return true
	})
	return nil
}

// Between the decision and the change of the schedule, the leader looks for what was left unfinished, and finishes it too. Each change takes a
// moment, since other nodes have to know of it, and only one of the two makes it. The proposal says so all the same.
func TestApprove_beside_a_look_that_finishes_it(t *testing.T) {
	apitest.InBubble(t, lives, func(w *apitest.World) {
		t := w.T
		time.Sleep(3 * time.Second)
		s := w.Nodes[w.Leader()]
		looks, err := ai.New(s, ai.Config{Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		looked := make(chan error, 1)
		log := hook{slog.DiscardHandler, func() { go func() { looked <- ai.LookAtChanges(t.Context(), looks) }() }} // ends with the look
		a, err := ai.New(s, ai.Config{Logger: slog.New(log)})
		if err != nil {
			t.Fatal(err)
		}

		p := propose(t, a, "poll", `{"timeout": "45s"}`)
		p, err = a.Approve(t.Context(), p.ID, p.Digest, "bob")
		if err != nil || p.State != ai.Watched || p.Watch.Version != 2 {
			t.Errorf("approved: %v, %+v", err, p)
		}
		if err := <-looked; err != nil {
			t.Errorf("the look: %v", err)
		}
		if p = proposal(t, a, p.ID); p.State != ai.Watched || p.Watch.Version != 2 {
			t.Errorf("after the look it is %s: %+v", p.State, p.Log)
		}
	})
}

// A node that has lost its cluster does not know how many runs wait, and one of the rules needs that. The others have something to say.
func TestFindings_without_a_rule_that_fails(t *testing.T) {
	odd := func(string) []scheduler.Option {
		return append(new(world).options(), scheduler.WithSchedule("odd", scheduler.Cron("* 9 * * *"), Pay.With(1)))
	}
	apitest.InBubble(t, odd, func(w *apitest.World) {
		t := w.T
		time.Sleep(3 * time.Second)
		id := w.Followers()[0]
		a, err := ai.New(w.Nodes[id], ai.Config{Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		w.CutOff(id)
		defer w.Net.Heal()

		for _, tool := range []string{"overview", "findings"} {
			got, err := a.Call(t.Context(), reader, tool, nil)
			if err != nil || !strings.Contains(string(got), "star-minute") || !strings.Contains(string(got), `"fault":"not all rules could look`) {
				t.Errorf("%s: %s, %v; want what the other rules say, and that one is missing", tool, got, err)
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

// The node loses its cluster while a model thinks. What the question has not spent cannot be given back then, and nobody waits for that.
func TestAsk_ends_without_a_cluster(t *testing.T) {
	apitest.InBubble(t, lives, func(w *apitest.World) {
		t := w.T
		time.Sleep(3 * time.Second)
		id := w.Leader()
		model := ai.ModelFunc(func(context.Context, ai.Request) (ai.Reply, error) {
			w.CutOff(id)
			return ai.Reply{Text: "All is well."}, nil
		})
		a, err := ai.New(w.Nodes[id], ai.Config{Model: model, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}

		answered := make(chan string)
		go func() { // ends with the answer
			text := ""
			for step, err := range a.Ask(t.Context(), ai.Question{Text: "Is all well?", By: "alice"}) {
				if err != nil {
					t.Error(err)
				}
				text = step.Text
			}
			answered <- text
		}()
		select {
		case text := <-answered:
			if text != "All is well." {
				t.Errorf("the answer is %q", text)
			}
		case <-time.After(5 * time.Minute):
			t.Error("after five minutes the question still waits for a leader")
			w.Net.Heal()
			<-answered
		}
	})
}
