package openai_test

// These mocks follow vendor documentation and publicly reported responses. Only
// llama.cpp's behavior is also tested live, by "make live-model".

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/openai"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// respond sends a message in the requested format, with 1,200 prompt tokens.
func respond(w http.ResponseWriter, r request, message, finishReason string, tokens int) {
	usage := fmt.Sprintf(`"usage":{"prompt_tokens":1200,"completion_tokens":%d}`, tokens)
	if !r.Stream {
		writeJSON(w, 200, fmt.Sprintf(`{"choices":[{"message":%s,"finish_reason":%q}],%s}`, message, finishReason, usage))
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprintf(w, "data: {\"choices\":[{\"delta\":%s,\"finish_reason\":%q}]}\n\n", message, finishReason)
	fmt.Fprintf(w, "data: {\"choices\":[],%s}\n\ndata: [DONE]\n\n", usage)
}

func writeJSON(w http.ResponseWriter, status int, body string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	fmt.Fprint(w, body)
}

// askServer returns the steps of a question and the number of requests it took.
func askServer(t *testing.T, budget ai.Budget, s script) (steps []ai.Step, requests int) {
	t.Helper()
	return askWith(t, ai.Config{Budget: budget}, nil, s)
}

// askWith is like askServer, with a configuration and earlier turns.
func askWith(t *testing.T, c ai.Config, before []ai.Turn, s script) (steps []ai.Step, requests int) {
	t.Helper()
	quiet := slog.New(slog.DiscardHandler)
	sched := apitest.StartRealTime(t, scheduler.WithCron("poll", "*/2 * * * *", func(context.Context) error { return nil }))

	model, _ := server(t, func(w http.ResponseWriter, r request) { requests++; s(w, r, requests) })
	c.Model, c.Logger = model, quiet
	a, err := ai.New(sched, c)
	if err != nil {
		t.Fatal(err)
	}
	steps = apitest.Collect(t, a.Ask(t.Context(), ai.Question{Text: "When does poll run?", By: "alice", Before: before}))
	return steps, requests
}

var (
	pollCall   = call("get_schedule", `{"id":"poll"}`)
	pollAnswer = textDelta("Each two minutes.")
)

// deepSeek requires reasoning_content in all assistant messages after a call.
func deepSeek(w http.ResponseWriter, r request, _ int) {
	for _, m := range r.Messages {
		if m.Role == "assistant" && (m.Reasoning == nil || len(m.ToolCalls) > 0 && *m.Reasoning != "Check \"poll\".\n") {
			writeError(w, 400, "The `reasoning_content` in the thinking mode must be passed back to the API.")
			return
		}
	}
	switch {
	case len(r.Messages) > 2:
		respond(w, r, pollAnswer, "stop", 7)
	case r.Stream:
		stream(w, `{"role":"assistant","content":null,"reasoning_content":""}`, `{"reasoning_content":"Check \"po"}`,
			`{"reasoning_content":"ll\".\n"}`, `{"reasoning_content":null,`+pollCall[1:])
	default:
		respond(w, r, `{"reasoning_content":"Check \"poll\".\n",`+pollCall[1:], "tool_calls", 7)
	}
}

// gemini requires the signature of each call.
func gemini(w http.ResponseWriter, r request, _ int) {
	const signature = `{"google":{"thought_signature":"c2ln"}}`
	switch {
	case len(r.Messages) == 2:
		respond(w, r, strings.Replace(pollCall, `"index":0`, `"extra_content":`+signature, 1), "stop", 7)
	case len(r.Messages[2].ToolCalls) == 1 && string(r.Messages[2].ToolCalls[0].Extra) == signature:
		respond(w, r, pollAnswer, "stop", 7)
	default:
		writeJSON(w, 400, `[{"error":{"code":400,"message":"Function call is missing a thought_signature in functionCall parts.","status":"INVALID_ARGUMENT"}}]`)
	}
}

// mistral enforces the order of roles.
func mistral(w http.ResponseWriter, r request, _ int) {
	for i, m := range r.Messages[1:] {
		if m.Role == "user" && r.Messages[i].Role == "tool" {
			writeJSON(w, 400, `{"object":"error","message":"Unexpected role 'user' after role 'tool'","type":"invalid_request_message_order","param":null,"code":"3230"}`)
			return
		}
	}
	if len(r.Messages) > 2 {
		respond(w, r, pollAnswer, "stop", 7)
		return
	}
	respond(w, r, pollCall, "tool_calls", 7)
}

func withoutStreams(s script) script {
	return func(w http.ResponseWriter, r request, n int) {
		if r.Stream {
			writeJSON(w, 400, streamsForbidden)
			return
		}
		s(w, r, n)
	}
}

const (
	streamsForbidden = `{"error":{"message":"Your organization must be verified to stream this model.","param":"stream","code":"unsupported_value"}}`
	badCall          = `{"error":{"message":"tool call validation failed","type":"invalid_request_error","code":"tool_use_failed","failed_generation":"Be brief."}}`
)

func TestAsk_FollowsVendorProtocols(t *testing.T) {
	for name, tc := range map[string]struct {
		script   script
		requests int
	}{
		"DeepSeek":                 {deepSeek, 2},
		"DeepSeek without streams": {withoutStreams(deepSeek), 3},
		"Gemini":                   {gemini, 2},
		"Gemini without streams":   {withoutStreams(gemini), 3},
		"Mistral":                  {mistral, 2},
		"streamed array": {func(w http.ResponseWriter, r request, n int) {
			if w.Header().Set("Content-Type", "text/event-stream"); n == 1 {
				stream(w, `{"reasoning_details":[{"text":"a"}]}`, `{"reasoning_details":[ ]}`, `{"reasoning_details":[{"text":"b"}]}`, pollCall)
			} else if string(r.Messages[2].Details) == `[{"text":"a"},{"text":"b"}]` {
				stream(w, pollAnswer)
			}
		}, 2},
		"output-only field": {func(w http.ResponseWriter, r request, n int) {
			switch {
			case n == 1:
				respond(w, r, `{"channel":"analysis",`+pollCall[1:], "tool_calls", 7)
			case r.Messages[2].Channel != "":
				writeError(w, 400, "property 'channel' is unsupported")
			default:
				respond(w, r, pollAnswer, "stop", 7)
			}
		}, 4}, // a lower limit is tried first
	} {
		for _, rounds := range []int{1, 2} { // one round forces the final request
			t.Run(fmt.Sprint(name, "/", rounds), func(t *testing.T) {
				steps, requests := askServer(t, ai.Budget{Rounds: rounds}, tc.script)
				if diff := cmp.Diff([]string{stepCall, stepAnswer}, summarize(steps)); diff != "" || requests != tc.requests {
					t.Errorf("requests = %d, want %d; steps (-want +got):\n%s", requests, tc.requests, diff)
				}
			})
		}
	}
}

func TestAsk_HandlesTokenLimits(t *testing.T) {
	// reasoning sends partial unless the limit allows the given number of tokens.
	reasoning := func(tokens int, partial string) script {
		return func(w http.ResponseWriter, r request, _ int) {
			switch {
			case !r.Stream:
				t.Error("a token limit disabled streaming")
			case r.MaxTokens < tokens:
				respond(w, r, partial, "length", r.MaxTokens)
			case hasToolResult(r):
				respond(w, r, pollAnswer, "stop", tokens)
			default:
				respond(w, r, pollCall, "tool_calls", tokens)
			}
		}
	}
	for name, tc := range map[string]struct {
		script script
		budget int
		want   []string
		tokens int
	}{
		"limit is raised":   {reasoning(5000, `{}`), 0, []string{stepCall, stepAnswer}, 3*1200 + 2048 + 2*5000},
		"truncated call":    {reasoning(5000, call("overview", "")), 0, []string{stepCall, stepAnswer}, 3*1200 + 2048 + 2*5000},
		"endless reasoning": {reasoning(1e6, `{}`), 0, []string{stepFallback, stepNoFindings}, 2*1200 + 2048 + 25_000},
		"small budget":      {reasoning(5000, `{}`), 5000, []string{stepFallback, stepNoFindings}, 1200 + 2048},
		"truncated answer":  {reasoning(5000, textDelta("Each")), 0, []string{"note the answer was cut", "answer Each"}, 1200 + 2048},
		"discarded stream": {func(w http.ResponseWriter, r request, n int) {
			respond(w, r, []string{`{}`, pollAnswer}[n-1], "stop", 7)
		}, 0, []string{stepAnswer}, 2 * 1207},
	} {
		t.Run(name, func(t *testing.T) {
			steps, _ := askServer(t, ai.Budget{Tokens: tc.budget}, tc.script)
			if diff := cmp.Diff(tc.want, summarize(steps)); diff != "" {
				t.Errorf("steps (-want +got):\n%s", diff)
			}
			if got := steps[len(steps)-1].Tokens; got != tc.tokens {
				t.Errorf("Tokens = %d, want %d", got, tc.tokens)
			}
			for _, s := range steps {
				if s.Kind == "note" && !strings.Contains(s.Text, "token limit") {
					t.Errorf("note %q does not give the reason", s.Text)
				}
			}
		})
	}
}

func TestChat_ClassifiesErrors(t *testing.T) {
	type features struct{ Tools, Stream, MaxTokens bool }
	all, noTools, noStream := features{true, true, true}, features{false, true, true}, features{true, false, true}
	const opaque = `{"error":{"message":"请求无效"}}`
	for name, tc := range map[string]struct {
		status   int
		body     string
		want     features // what the server supports; if that is all, it fails only once
		requests int      // of the first call
	}{
		"Groq bad call":           {400, badCall, all, 2},
		"Groq bad call in stream": {200, badCall, all, 2},
		"llama.cpp without jinja": {500, `{"error":{"code":500,"message":"tools param requires --jinja flag","type":"server_error"}}`, noTools, 4},
		"llama.cpp without tools": {500, `{"error":{"code":500,"message":"Unsupported param: tools","type":"server_error"}}`, noTools, 4},
		"llama.cpp with stream":   {500, `{"error":{"code":500,"message":"Cannot use tools with stream","type":"server_error"}}`, noStream, 2},
		"OpenAI unverified":       {400, streamsForbidden, noStream, 2},
		"OpenAI reasoning model":  {400, errorBody("max_tokens", "unsupported_parameter"), features{true, true, false}, 2},
		"OpenRouter":              {400, fmt.Sprintf(`{"error":{"message":"Provider returned error","code":400,"metadata":{"raw":%q}}}`, streamsForbidden), noStream, 2},
		"not found":               {404, `{"error":{"message":"No endpoint supports tool use","code":404}}`, noTools, 4},
		"stream param":            {400, errorBody("stream", ""), noStream, 2},
		"tools param":             {400, errorBody("tools[0].function", ""), noTools, 2},
		"messages param":          {400, errorBody("messages[3].role", "unsupported_value"), noTools, 4},
		"array":                   {400, `[{"error":{"code":400,"message":"This is required for tools to work correctly"}}]`, noTools, 4},
		"string":                  {400, `{"error":"x does not support tools"}`, noTools, 4},
		"misleading message":      {400, `{"error":"stream-7b does not support tools"}`, noTools, 4},
		"opaque, stream":          {400, opaque, noStream, 2},
		"opaque, tools":           {422, opaque, noTools, 4},
		"opaque, two features":    {400, opaque, features{MaxTokens: true}, 6},
		"opaque, three features":  {400, opaque, features{}, 8},
		"rate limit":              {429, `{"error":{"message":"Rate limit reached for model x-tool-use"}}`, all, 2},
		"crash":                   {500, `{"error":{"message":"tool parser crashed"}}`, all, 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var got []features
				m := serve(t, func(w http.ResponseWriter, r request, n int) {
					f := features{len(r.Tools) > 0, r.Stream, r.MaxTokens > 0}
					got = append(got, f)
					unsupported := f.Tools && !tc.want.Tools || f.Stream && !tc.want.Stream || f.MaxTokens && !tc.want.MaxTokens
					switch {
					case n > 1 && !unsupported:
						respond(w, r, pollAnswer, "stop", 7)
					case tc.status == 200:
						w.Header().Set("Content-Type", "text/event-stream")
						fmt.Fprintf(w, "event: error\ndata: %s\n\n", tc.body)
					default:
						writeJSON(w, tc.status, tc.body)
					}
				})
				chat := func() []features {
					got = nil
					if _, err := m.Chat(t.Context(), conversation(), nil); err != nil {
						t.Fatal(err)
					}
					time.Sleep(10 * time.Minute)
					return got
				}

				if first := chat(); len(first) != tc.requests || first[len(first)-1] != tc.want {
					t.Errorf("first call sent %+v, want %d requests that end with %+v", first, tc.requests, tc.want)
				}
				if diff := cmp.Diff([]features{tc.want}, chat()); diff != "" {
					t.Errorf("second call (-want +got):\n%s", diff)
				}
				if third := chat(); third[0] != all {
					t.Errorf("third call began with %+v, want the workaround to have expired", third[0])
				}
			})
		})
	}
}

func TestChat_BoundsBadCallRetries(t *testing.T) {
	m, requests := server(t, func(w http.ResponseWriter, _ request) {
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "data: %s\n\n", badCall)
	})
	reply, err := m.Chat(t.Context(), conversation(), nil)
	if err == nil || strings.Contains(err.Error(), "Be brief") || *requests != 3 || reply.Discarded == 0 {
		t.Errorf("got %+v, %v after %d requests; want a sanitized error and the cost of 3", reply, err, *requests)
	}
}

func TestChat_RejectsInterruptedReply(t *testing.T) {
	m, _ := server(t, func(w http.ResponseWriter, r request) { respond(w, r, textDelta("Each"), "content_filter", 1) })
	if _, err := m.Chat(t.Context(), conversation(), nil); err == nil || !strings.Contains(err.Error(), "content_filter") {
		t.Errorf("got %v, want the finish reason", err)
	}
}

func TestNew_KeepsBaseURLQuery(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if want := "/openai/deployments/d/chat/completions?api-version=2024-10-21"; r.RequestURI != want {
			t.Errorf("got %s, want %s", r.RequestURI, want)
		}
		respond(w, request{Stream: true}, pollAnswer, "stop", 7)
	}))
	defer s.Close()
	m := openai.New(openai.Config{BaseURL: s.URL + "/openai/deployments/d?api-version=2024-10-21", Client: s.Client()})
	if _, err := m.Chat(t.Context(), conversation(), nil); err != nil {
		t.Error(err)
	}
}
