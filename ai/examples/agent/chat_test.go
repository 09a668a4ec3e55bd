package main

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

// A handlerTransport answers requests without a network, so it works in virtual time.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

// withAgent runs f in virtual time, and replays the workflow at every wait.
func withAgent(t *testing.T, server http.HandlerFunc, tokensPerMinute int, f func(*testing.T, *schedulertest.Scheduler)) {
	t.Helper()
	m := newModel(&http.Client{Transport: handlerTransport{server}}, "http://model", "", "", "")
	schedulertest.Run(t, f, append(options(m, tokensPerMinute),
		scheduler.WithConcurrency(8), scheduler.WithLogger(slog.New(slog.DiscardHandler)), schedulertest.ForceReplay(t), schedulertest.CheckInputs(t))...)
}

func lastText(v View) string {
	if len(v.Messages) == 0 {
		return ""
	}
	return v.Messages[len(v.Messages)-1].Text
}

func TestChat_CallsToolsInParallelWithinRateLimit(t *testing.T) {
	for _, tokensPerMinute := range []int{400_000, 8000} {
		var mu sync.Mutex
		var starts []time.Time
		server := func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			starts = append(starts, time.Now())
			mu.Unlock()
			scriptedModel(100*time.Millisecond)(w, r)
		}
		withAgent(t, server, tokensPerMinute, func(t *testing.T, s *schedulertest.Scheduler) {
			view, err := converse(t.Context(), s, "Help.")
			if err != nil || !strings.Contains(lastText(view), "Refunded $48") || len(starts) != 5 {
				t.Fatalf("got %+v, %v after %d model calls; want a refund after 5", view, err, len(starts))
			}

			// The second and third calls are the summaries, which take 600 ms each.
			gap, interval := starts[2].Sub(starts[1]), time.Minute*summaryTokens/time.Duration(tokensPerMinute)
			if limited := tokensPerMinute < 2*summaryTokens; limited && gap < interval-time.Second || !limited && gap > 300*time.Millisecond {
				t.Errorf("at %d tokens per minute, the summaries started %v apart", tokensPerMinute, gap)
			}
		})
	}
}

func TestChat_RejectsBadRequestsAndHonorsDenial(t *testing.T) {
	withAgent(t, scriptedModel(time.Millisecond), 100_000, func(t *testing.T, s *schedulertest.Scheduler) {
		ctx := t.Context()
		_, id, err := Say.CallOrStart(ctx, s, Chat.With(scheduler.None{}, scheduler.Unique("a")), " ")
		if !errors.Is(err, scheduler.ErrRejected) {
			t.Fatalf("an empty message: got %v, want ErrRejected", err)
		}
		if turn, err := Say.Call(ctx, s, id, "Help."); turn != 1 || err != nil {
			t.Fatalf("got turn %d, %v", turn, err)
		}

		for view, err := range scheduler.Watch[View](ctx, s, id) {
			switch {
			case err != nil:
				t.Fatal(err)
			case view.Approval != nil:
				if _, err := Decide.Call(ctx, s, id, Decision{ID: "other", Approved: true}); !errors.Is(err, scheduler.ErrRejected) {
					t.Errorf("approve another call: got %v, want ErrRejected", err)
				}
				if _, err := Decide.Call(ctx, s, id, Decision{ID: view.Approval.ID}); err != nil {
					t.Fatal(err)
				}
			case view.Idle:
				if !strings.Contains(lastText(view), "denied") {
					t.Errorf("got the answer %q, want the denial", lastText(view))
				}
				for r, err := range s.Runs(ctx, scheduler.RunFilter{Tasks: []string{Refund.Name()}}) {
					t.Errorf("a denied refund exists: %v, %v", r.ID, err)
				}
				return
			}
		}
		t.Error("the chat ended")
	})
}

func TestChat_ReportsBadCallsToModel(t *testing.T) {
	calls := [][2]string{{"rm", `{}`}, {"refund", `{"order":`}, {"refund", `{}`}, {"get_order", `{"order":7}`}}
	server := func(w http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"{\"order\":"`) {
			t.Errorf("malformed arguments were sent back: %s", body)
		}
		for i, c := range calls {
			sendChunk(w, object{"delta": object{"tool_calls": []object{{"index": i, "function": object{"name": c[0], "arguments": c[1]}}}}})
		}
		sendChunk(w, object{"finish_reason": "tool_calls"})
	}
	withAgent(t, server, 100_000, func(t *testing.T, s *schedulertest.Scheduler) {
		view, err := converse(t.Context(), s, "Help.")
		if want := 1 + maxRounds*(1+len(calls)) + 1; err != nil || len(view.Messages) != want || view.Messages[want-1].Role != roleError {
			t.Fatalf("got %+v, %v; want %d messages that end with an error", view, err, want)
		}
		if slices.ContainsFunc(view.Messages, func(m Message) bool { return m.Role == roleTool && !strings.HasPrefix(m.Text, "Error: ") }) {
			t.Errorf("a bad call succeeded: %+v", view.Messages)
		}
	})
}

func TestChat_SurvivesModelErrors(t *testing.T) {
	// With status 200, the stream ends before the reply is complete.
	for status, want := range map[int]int32{400: 1, 429: 5, 500: 5, 200: 5} {
		var requests atomic.Int32
		server := func(w http.ResponseWriter, _ *http.Request) {
			requests.Add(1)
			w.WriteHeader(status)
			_, _ = io.WriteString(w, `{"error":{"message":"no"}}`)
		}
		withAgent(t, server, 100_000, func(t *testing.T, s *schedulertest.Scheduler) {
			view, err := converse(t.Context(), s, "Help.")
			if err != nil || len(view.Messages) != 2 || view.Messages[1].Role != roleError || requests.Load() != want {
				t.Errorf("status %d: got %+v, %v after %d requests; want an error message after %d", status, view, err, requests.Load(), want)
			}
		})
	}
}
