package openai_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/openai"
)

type request struct {
	Stream              bool
	Tools               []json.RawMessage
	ReasoningEffort     string `json:"reasoning_effort"`
	TopK                int    `json:"top_k"`
	MaxTokens           int    `json:"max_tokens"`
	MaxCompletionTokens int    `json:"max_completion_tokens"`
	Messages            []struct {
		Role, Content string
		ToolCallID    string          `json:"tool_call_id"`
		Reasoning     *string         `json:"reasoning_content"`
		Details       json.RawMessage `json:"reasoning_details"`
		Channel       string
		ToolCalls     []struct {
			Extra json.RawMessage `json:"extra_content"`
		} `json:"tool_calls"`
	}
}

// server returns a model backed by a fake server, and its request counter.
func server(t *testing.T, answer func(w http.ResponseWriter, r request)) (m *openai.Model, requests *int) {
	t.Helper()
	return serverWith(t, "", answer)
}

// serverWith is like server, and sets the model's ExtraBody.
func serverWith(t *testing.T, extraBody string, answer func(w http.ResponseWriter, r request)) (m *openai.Model, requests *int) {
	t.Helper()
	requests = new(int)
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		*requests++
		var in request
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			t.Errorf("decode request: %v", err)
		}
		answer(w, in)
	}))
	t.Cleanup(s.Close)
	return openai.New(openai.Config{BaseURL: s.URL + "/v1", Model: "test", Client: s.Client(), ExtraBody: extraBody}), requests
}

// stream writes deltas as server-sent events.
func stream(w http.ResponseWriter, deltas ...string) {
	w.Header().Set("Content-Type", "text/event-stream")
	for _, d := range deltas {
		fmt.Fprintf(w, "data: {\"choices\":[{\"index\":0,\"delta\":%s}]}\n\n", d)
	}
	fmt.Fprint(w, "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":1200,\"completion_tokens\":7}}\n\ndata: [DONE]\n\n")
}

func writeCompletion(w http.ResponseWriter, message string) {
	writeJSON(w, http.StatusOK, fmt.Sprintf(`{"choices":[{"index":0,"finish_reason":"stop","message":%s}],"usage":{"prompt_tokens":1200,"completion_tokens":7}}`, message))
}

// conversation returns a request that includes an earlier tool call.
func conversation() ai.Request {
	return ai.Request{Most: 100, Tools: []ai.Tool{{Name: "get_run", About: "One run.", Input: json.RawMessage(`{"type":"object"}`)}}, Messages: []ai.Message{
		{Role: ai.System, Text: "Be brief."},
		{Role: ai.User, Text: "Why?"},
		{Role: ai.Assistant, Calls: []ai.Call{{ID: "1", Tool: "get_run", Input: json.RawMessage(`{"id":"a"}`)}}},
		{Role: ai.Result, Of: "1", Text: "no such run"},
	}}
}

const (
	plainCall = `{"tool_calls":[{"index":0,"id":"2","type":"function","function":{"name":"get_run","arguments":"{\"id\":\"b\"}"}}]}`
	wholeCall = `{"role":"assistant","content":null,"tool_calls":[{"id":"2","type":"function","function":{"name":"get_run","arguments":"{\"id\":\"b\"}"}}]}`
)

// The second Chat must reuse the detected workaround.
func TestChat_AdaptsToServerQuirks(t *testing.T) {
	for name, x := range map[string]struct {
		asked  int // requests for the first Chat
		answer func(w http.ResponseWriter, r request)
	}{
		"single chunk": {1, func(w http.ResponseWriter, _ request) {
			stream(w, plainCall)
		}},
		"multiple chunks": {1, func(w http.ResponseWriter, _ request) {
			stream(w, `{"tool_calls":[{"index":0,"id":"2","function":{"name":"get_run","arguments":""}}]}`,
				`{"tool_calls":[{"index":0,"function":{"arguments":"{\"id\":"}}]}`, `{"tool_calls":[{"index":0,"function":{"arguments":"\"b\"}"}}]}`)
		}},
		"call in text": {1, func(w http.ResponseWriter, _ request) {
			stream(w, `{"content":"<tool_call>\n{\"name\": \"get_run\","}`, `{"content":" \"arguments\": {\"id\": \"b\"}}\n</tool_call>"}`)
		}},
		"no tool support": {4, func(w http.ResponseWriter, r request) {
			if len(r.Tools) > 0 {
				writeError(w, http.StatusBadRequest, "registry.ollama.ai/library/x does not support tools")
				return
			}
			if !strings.Contains(r.Messages[0].Content, "get_run: One run.") || r.Messages[3].Role != "user" {
				t.Errorf("the prompt does not describe the tools: %+v", r.Messages)
			}
			stream(w, "{\"content\":\"```json\\n{\\\"tool\\\": \\\"get_run\\\", \\\"input\\\": {\\\"id\\\": \\\"b\\\"}}\\n```\"}")
		}},
		"corrupt stream": {2, func(w http.ResponseWriter, r request) {
			if !r.Stream {
				writeCompletion(w, wholeCall)
				return
			}
			stream(w, `{"tool_calls":[{"index":0,"id":"2","function":{"name":"get_run","arguments":"{\"id\":\"b\""}}]}`)
		}},
		"max_completion_tokens": {3, func(w http.ResponseWriter, r request) {
			if r.MaxCompletionTokens == 0 {
				writeError(w, http.StatusBadRequest, "Unsupported parameter: 'max_tokens' is not supported with this model. Use 'max_completion_tokens' instead.")
				return
			}
			stream(w, plainCall)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, requests := server(t, x.answer)
			for i := range 2 {
				streamed := ""
				reply, err := m.Chat(t.Context(), conversation(), func(chunk string) bool { streamed += chunk; return true })
				if err != nil || len(reply.Calls) != 1 || reply.Calls[0].Tool != "get_run" || reply.In != 1200 {
					t.Fatalf("got %+v, %v", reply, err)
				}
				var input struct{ ID string }
				if err := json.Unmarshal(reply.Calls[0].Input, &input); err != nil || input.ID != "b" || streamed != "" {
					t.Errorf("input %s, %v, and the text %q", reply.Calls[0].Input, err, streamed)
				}
				if *requests != x.asked+i {
					t.Errorf("after Chat %d: requests = %d, want %d", i+1, *requests, x.asked+i)
				}
			}
		})
	}
}

func TestChat_StreamsText(t *testing.T) {
	t.Parallel()
	m, _ := server(t, func(w http.ResponseWriter, _ request) {
		stream(w, `{"content":"Since "}`, `{"content":"Sunday."}`)
	})
	var streamed []string
	reply, err := m.Chat(t.Context(), conversation(), func(chunk string) bool { streamed = append(streamed, chunk); return true })
	if err != nil || reply.Text != "Since Sunday." || len(streamed) != 2 {
		t.Errorf("got %+v in %q, %v", reply, streamed, err)
	}
}

func TestChat_NeutralizesTruncatedCall(t *testing.T) {
	t.Parallel()
	m, _ := server(t, func(w http.ResponseWriter, r request) {
		writeCompletion(w, strings.Replace(wholeCall, `\"b\"}`, ``, 1))
	})
	reply, err := m.Chat(t.Context(), conversation(), nil)
	if err != nil || len(reply.Calls) != 1 || !json.Valid(reply.Calls[0].Input) || reply.Calls[0].Input[0] != '"' {
		t.Errorf("got %+v, %v, want a JSON string as input", reply, err)
	}
}

func TestChat_AbortsEndlessResponse(t *testing.T) {
	t.Parallel()
	m, _ := server(t, func(w http.ResponseWriter, _ request) {
		w.Header().Set("Content-Type", "text/event-stream")
		chunk := fmt.Sprintf("data: {\"choices\":[{\"index\":0,\"delta\":{\"content\":%q}}]}\n\n", strings.Repeat("la ", 1000))
		for {
			if _, err := io.WriteString(w, chunk); err != nil {
				return
			}
		}
	})
	reply, err := m.Chat(t.Context(), conversation(), nil)
	if err == nil || len(reply.Text) > 2<<20 {
		t.Errorf("got %d bytes, %v; want an error", len(reply.Text), err)
	}
}

// Stream framing adds a few hundred bytes per token, which the size limit must allow for.
func TestChat_AcceptsMaximumLengthResponse(t *testing.T) {
	t.Parallel()
	const tokens = 8192
	m, _ := server(t, func(w http.ResponseWriter, _ request) {
		w.Header().Set("Content-Type", "text/event-stream")
		for range tokens {
			fmt.Fprint(w, `data: {"id":"chatcmpl-123","object":"chat.completion.chunk","created":1700000000,"model":"qwen3","system_fingerprint":"fp_ollama",`+
				`"choices":[{"index":0,"delta":{"role":"assistant","content":"la "},"finish_reason":null}]}`+"\n\n")
		}
		stream(w)
	})
	r := conversation()
	r.Most = tokens
	if reply, err := m.Chat(t.Context(), r, nil); err != nil || len(reply.Text) != len("la ")*tokens {
		t.Errorf("got %d bytes, %v; want %d", len(reply.Text), err, len("la ")*tokens)
	}
}

func TestChat_HidesErrorBodyAndTripsBreaker(t *testing.T) {
	t.Parallel()
	m, requests := server(t, func(w http.ResponseWriter, _ request) {
		w.Header().Set("X-Should-Retry", "false")
		http.Error(w, `{"error":{"message":"cannot answer: Be brief. Why?"}}`, http.StatusInternalServerError)
	})
	for range 7 {
		if _, err := m.Chat(t.Context(), conversation(), nil); err == nil || strings.Contains(err.Error(), "Be brief") {
			t.Errorf("got %v", err)
		}
	}
	if *requests != 5 {
		t.Errorf("requests = %d, want 5", *requests)
	}
}

func TestChat_BoundsCallParsing(t *testing.T) {
	t.Parallel()
	call := `{"tool": "get_run", "input": {"id": "b"}}`
	for braces, want := range map[int]int{99: 1, 100: 0} {
		m, _ := server(t, func(w http.ResponseWriter, _ request) {
			stream(w, fmt.Sprintf(`{"content":%q}`, strings.Repeat(`{"a":[`, braces)+"}"+call))
		})
		if reply, err := m.Chat(t.Context(), conversation(), nil); err != nil || len(reply.Calls) != want {
			t.Errorf("a call after %d braces: got %+v, %v; want %d calls", braces, reply.Calls, err, want)
		}
	}
}
