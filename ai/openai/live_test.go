package openai_test

// "make live-model" runs these tests against llama.cpp. They check the protocol,
// not the quality of the answers.

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/openai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

var liveURL = os.Getenv("ESCAPEMENT_LIVE_URL")

func liveModel(t *testing.T, extraBody string) *openai.Model {
	t.Helper()
	if liveURL == "" {
		t.Skip(`needs a model server; run "make live-model"`)
	}
	t.Cleanup(http.DefaultClient.CloseIdleConnections)
	return openai.New(openai.Config{BaseURL: liveURL, ExtraBody: extraBody})
}

func question(text string, most int) ai.Request {
	return ai.Request{Most: most, Messages: []ai.Message{{Role: ai.System, Text: "Be brief."}, {Role: ai.User, Text: text}}}
}

func TestLive_StreamsUpToTokenLimit(t *testing.T) {
	var chunks []string
	reply, err := liveModel(t, `{"ignore_eos": true}`).Chat(t.Context(), question("What is the capital of France?", 16), func(chunk string) bool {
		chunks = append(chunks, chunk)
		return true
	})
	if err != nil || len(chunks) < 2 || strings.Join(chunks, "") != reply.Text || !strings.Contains(reply.Text, "Paris") {
		t.Errorf("got %q in the chunks %q, %v", reply.Text, chunks, err)
	}
	if reply.In == 0 || reply.Out != 16 || !reply.Truncated {
		t.Errorf("got %+v, want the usage of a reply that is truncated at 16 tokens", reply)
	}
}

func TestLive_CancellationStopsGeneration(t *testing.T) {
	m := liveModel(t, `{"ignore_eos": true}`)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := m.Chat(ctx, question("Tell a story.", 8000), func(string) bool { cancel(); return true }); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want context.Canceled", err)
	}

	// The server has one slot, which the story would occupy for many minutes.
	ctx, cancel = context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := m.Chat(ctx, question("Hello.", 1), nil); err != nil {
		t.Errorf("the next request: %v", err)
	}
}

// The configured window is too large, and the model's chat template ignores tools.
func TestLive_AdvisorRecoversFromOverflowAndIgnoredTools(t *testing.T) {
	model := liveModel(t, `{"n_predict": 16}`)
	var last ai.Reply
	recorder := ai.ModelFunc(func(ctx context.Context, r ai.Request) (_ ai.Reply, err error) {
		last, err = model.Chat(ctx, r, nil)
		return last, err
	})
	a, err := ai.New(apitest.StartRealTime(t, scheduler.WithCron("poll", "*/2 * * * *", func(context.Context) error { return nil })), ai.Config{
		Model: recorder, Window: 128_000, Budget: ai.Budget{Time: time.Hour}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}

	before := []ai.Turn{{Question: "Why?", Answer: strings.Repeat("Because. ", 10_000)}}
	got := summarize(apitest.Collect(t, a.Ask(t.Context(), ai.Question{Text: "When does poll run?", By: "alice", Before: before})))
	t.Log(got)
	if got[0] != "note the server rejected the" || slices.Contains(got, stepModelError) || slices.Contains(got, stepFallback) {
		t.Errorf("got %q, want a note and the model's answer", got)
	}
	if last.In < 1000 {
		t.Errorf("the prompt had %d tokens, too few to include the tools", last.In)
	}
}

// The model is too small to call a tool by choice, so the server has to force it.
func TestLiveTools_CallAndResultRoundTrip(t *testing.T) {
	r := question("When does the schedule poll run?", 100)
	r.Tools = []ai.Tool{{
		Name: "get_schedule", About: "Returns a schedule.",
		Input: json.RawMessage(`{"type":"object","properties":{"id":{"type":"string","enum":["poll","pay"]}},"required":["id"]}`),
	}}
	// In the test's chat template "@" starts a call, and token 2 ends the reply.
	reply, err := liveModel(t, `{"tool_choice": "required", "logit_bias": [["@", 100], [2, 200]]}`).Chat(t.Context(), r, nil)
	if err != nil || len(reply.Calls) != 1 {
		t.Fatalf("got %+v, %v; want one call", reply, err)
	}
	c := reply.Calls[0]
	var input struct{ ID string }
	if err := json.Unmarshal(c.Input, &input); err != nil || c.Tool != "get_schedule" || c.ID == "" || input.ID == "" {
		t.Fatalf("got the call %q to %q with %s, %v", c.ID, c.Tool, c.Input, err)
	}

	r.Most = 24
	r.Messages = append(r.Messages,
		ai.Message{Role: ai.Assistant, Calls: reply.Calls, Extra: reply.Extra},
		ai.Message{Role: ai.Result, Of: c.ID, Text: "It runs every two minutes."})
	answer, err := liveModel(t, "").Chat(t.Context(), r, nil)
	t.Logf("%s %s: %q", c.Tool, c.Input, answer.Text)
	if err != nil || answer.In <= reply.In || answer.Out == 0 {
		t.Errorf("got %+v, %v; want a reply to the longer conversation", answer, err)
	}
}
