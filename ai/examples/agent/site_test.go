package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

func startChat(t *testing.T, s *schedulertest.Scheduler) scheduler.RunID {
	t.Helper()
	_, id, err := Say.CallOrStart(t.Context(), s, Chat.With(scheduler.None{}, scheduler.Unique("a")), "Help.")
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// awaitPerson returns the state of a chat once it needs a message or a decision.
func awaitPerson(t *testing.T, s *schedulertest.Scheduler, id scheduler.RunID) View {
	t.Helper()
	for view, err := range scheduler.Watch[View](t.Context(), s, id) {
		if err != nil {
			t.Fatal(err)
		}
		if view.Idle || view.Approval != nil {
			return view
		}
	}
	t.Fatal("the chat ended")
	return View{}
}

func TestSite_RejectsApprovalOfEarlierRun(t *testing.T) {
	withAgent(t, scriptedModel(time.Millisecond), 400_000, func(t *testing.T, s *schedulertest.Scheduler) {
		approve := func(id string, want int) {
			w, body := httptest.NewRecorder(), fmt.Sprintf(`{"id": %q, "approved": true}`, id)
			newSite(s.Scheduler).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/chats/a/decisions", strings.NewReader(body)))
			if w.Code != want {
				t.Fatalf("approve %s: got %d %s, want %d", id, w.Code, w.Body, want)
			}
		}
		first := startChat(t, s)
		stale := awaitPerson(t, s, first).Approval.ID
		if err := s.Cancel(t.Context(), first); err != nil {
			t.Fatal(err)
		}

		second := startChat(t, s)
		approve(stale, http.StatusConflict)
		if _, err := Decide.Call(t.Context(), s, second, Decision{ID: stale, Approved: true}); !errors.Is(err, scheduler.ErrRejected) {
			t.Fatalf("got %v, want ErrRejected", err)
		}
		approve(awaitPerson(t, s, second).Approval.ID, http.StatusNoContent)
	})
}

func TestSite_KeepsIdleEventStreamAlive(t *testing.T) {
	withAgent(t, scriptedModel(time.Millisecond), 400_000, func(t *testing.T, s *schedulertest.Scheduler) {
		if _, err := Chat.Enqueue(t.Context(), s, scheduler.None{}, scheduler.Unique("a")); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), keepaliveInterval+time.Second)
		defer cancel()
		w := httptest.NewRecorder()
		newSite(s.Scheduler).ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/chats/a/tokens", nil))
		if w.Body.String() != ":\n\n:\n\n" || w.Header().Get("X-Accel-Buffering") != "no" {
			t.Errorf("got %v %q, want two unbuffered keepalives", w.Header(), w.Body)
		}
	})
}

func TestChat_SurvivesRepeatedCrashesInOneCall(t *testing.T) {
	server := func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }
	withAgent(t, server, 400_000, func(t *testing.T, s *schedulertest.Scheduler) {
		id := startChat(t, s)
		for range 3 {
			s.Advance(2 * time.Minute)
			s.CrashWorker()
		}
		if view := awaitPerson(t, s, id); !strings.Contains(lastText(view), "outcome is unknown") {
			t.Errorf("got %+v, want the lost call as an error message", view)
		}
	})
}

func TestChat_LimitsReplyAndReportsCutOff(t *testing.T) {
	for _, field := range []string{"max_tokens", "max_completion_tokens"} {
		var replies atomic.Int32
		server := func(w http.ResponseWriter, r *http.Request) {
			var request object
			if json.NewDecoder(r.Body).Decode(&request) != nil || request[field] != float64(maxReplyTokens) {
				w.WriteHeader(http.StatusBadRequest)
				_, _ = io.WriteString(w, `{"error":{"message":"no","param":"max_tokens","code":"unsupported_parameter"}}`)
				return
			}
			replies.Add(1)
			sendChunk(w, object{"delta": object{"content": "Do not"}, "finish_reason": "length"})
		}
		withAgent(t, server, 400_000, func(t *testing.T, s *schedulertest.Scheduler) {
			if view := awaitPerson(t, s, startChat(t, s)); !strings.Contains(lastText(view), "cut off") || replies.Load() != 1 {
				t.Errorf("%s: got %+v after %d replies, want one that was cut off", field, view, replies.Load())
			}
		})
	}
}
