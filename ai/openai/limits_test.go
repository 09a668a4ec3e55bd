package openai_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/escapement-go/scheduler/ai"
)

func errorBody(param, code string) string {
	return fmt.Sprintf(`{"error":{"message":"Be brief.","param":%q,"code":%q}}`, param, code)
}

func notes(steps []ai.Step) (list []string) {
	return slices.DeleteFunc(summarize(steps), func(s string) bool { return !strings.HasPrefix(s, "note") })
}

func TestAsk_LowersRejectedReplyLimit(t *testing.T) {
	for name, tc := range map[string]struct {
		budget, most int
		body         string
		want         []int
	}{
		"large window":      {0, 16_384, "", []int{8192}},
		"named limit":       {0, 4096, errorBody("max_tokens", ""), []int{8192, 4096}},
		"unexplained error": {0, 3000, `{"error":{"message":"no"}}`, []int{8192, 4096, 2048}},
		"small budget":      {500, 16_384, "", []int{256}},
	} {
		t.Run(name, func(t *testing.T) {
			var limits []int
			c := ai.Config{Window: 128_000, Budget: ai.Budget{Tokens: tc.budget}}
			steps, _ := askWith(t, c, nil, func(w http.ResponseWriter, r request, _ int) {
				if limits = append(limits, r.MaxTokens); r.MaxTokens > tc.most {
					writeJSON(w, 400, tc.body)
					return
				}
				respond(w, r, pollAnswer, "stop", 7)
			})
			if got := summarize(steps); !slices.Equal(limits, tc.want) || !slices.Equal(got, []string{stepAnswer}) {
				t.Errorf("got %q with the limits %v, want an answer with %v", got, limits, tc.want)
			}
		})
	}
}

func TestChat_BoundsLimitRetriesAndNamesParameter(t *testing.T) {
	for name, tc := range map[string]struct {
		body, want string
		requests   int
	}{
		"unexplained":      {errorBody("", ""), "400 Bad Request", 12},
		"other parameter":  {errorBody("top_k", "unknown_parameter"), "code unknown_parameter, parameter top_k", 1},
		"message in param": {errorBody("Be brief. Why?", ""), "400 Bad Request", 12},
	} {
		t.Run(name, func(t *testing.T) {
			m, requests := server(t, func(w http.ResponseWriter, _ request) { writeJSON(w, 400, tc.body) })
			r := conversation()
			r.Most = 8192
			if _, err := m.Chat(t.Context(), r, nil); err == nil || !strings.HasSuffix(err.Error(), tc.want) || *requests != tc.requests {
				t.Errorf("got %v after %d requests, want %q after %d", err, *requests, tc.want, tc.requests)
			}
		})
	}
}

func TestChat_DisablesReasoningToKeepTools(t *testing.T) {
	const direct = `{"error":{"message":"No function tools while reasoning.","param":"reasoning_effort","code":null}}`
	for name, tc := range map[string]struct {
		body, extraBody string
		want            []string // of two calls: the number of tools, and the effort
	}{
		"OpenAI":          {direct, "", []string{"1 ", "1 none", "1 none"}},
		"OpenRouter":      {fmt.Sprintf(`{"error":{"code":400,"metadata":{"raw":%q}}}`, direct), "", []string{"1 ", "1 none", "1 none"}},
		"explicit none":   {direct, `{"reasoning_effort": "none"}`, []string{"1 none", "1 none"}},
		"explicit effort": {direct, `{"reasoning_effort": "high"}`, []string{"1 high", "0 high", "0 high"}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			m, _ := serverWith(t, tc.extraBody, func(w http.ResponseWriter, r request) {
				if got = append(got, fmt.Sprintf("%d %s", len(r.Tools), r.ReasoningEffort)); len(r.Tools) > 0 && r.ReasoningEffort != "none" {
					writeJSON(w, 400, tc.body)
					return
				}
				stream(w, pollAnswer)
			})
			for range 2 {
				if _, err := m.Chat(t.Context(), conversation(), nil); err != nil {
					t.Fatal(err)
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
		})
	}
}

func TestChat_ValidatesExtraBody(t *testing.T) {
	for body, valid := range map[string]bool{
		`{"top_k": 5}`: true, `{"top_k": 5`: false, `[]`: false, `top_k=5`: false, `{"stream": false}`: false, `{"max_tokens": 1}`: false,
	} {
		m, requests := serverWith(t, body, func(w http.ResponseWriter, r request) {
			if r.TopK != 5 {
				t.Errorf("top_k = %d, want 5", r.TopK)
			}
			stream(w, pollAnswer)
		})
		if _, err := m.Chat(t.Context(), conversation(), nil); (err == nil) != valid || (*requests == 1) != valid {
			t.Errorf("%s: got %v after %d requests", body, err, *requests)
		}
	}
}

// promptTokens counts a request's tokens at the given number of bytes each.
func promptTokens(r request, bytesPerToken int) int {
	bytes := 0
	for _, tool := range r.Tools {
		bytes += len(tool)
	}
	for _, m := range r.Messages {
		bytes += len(m.Content)
	}
	return bytes / bytesPerToken
}

func respondWithCount(w http.ResponseWriter, message string, promptTokens int) {
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprintf(w, "data: {\"choices\":[{\"delta\":%s}],\"usage\":{\"prompt_tokens\":%d,\"completion_tokens\":7}}\n\ndata: [DONE]\n\n", message, promptTokens)
}

// investigate returns a new call until the given number of rounds has passed.
func investigate(r request, rounds int) string {
	done := 0
	for _, m := range r.Messages {
		done += len(m.ToolCalls)
	}
	if done == rounds {
		return pollAnswer
	}
	return call(fmt.Sprint("tool", done), `{}`)
}

// verbose returns a configuration in which each call of investigate has a result
// of over 2 kB.
func verbose(window int) ai.Config {
	pad := func(text string) string { return text + strings.Repeat(" detail", 300) }
	return ai.Config{Window: window, Budget: ai.Budget{Tokens: 1 << 19}, Redact: pad}
}

// vLLM rejects a request if the prompt and the reply limit exceed the context.
func TestAsk_LeavesRoomForReply(t *testing.T) {
	for _, bytesPerToken := range []int{3, 4} {
		steps, requests := askWith(t, verbose(8192), nil, func(w http.ResponseWriter, r request, _ int) {
			in := promptTokens(r, bytesPerToken)
			if in+r.MaxTokens > 8192 {
				t.Errorf("%d tokens in the prompt and %d in the reply exceed the window", in, r.MaxTokens)
			}
			respondWithCount(w, investigate(r, 9), in)
		})
		if len(notes(steps)) > 0 || requests != 10 {
			t.Errorf("got %q after %d requests, want no notes after 10", notes(steps), requests)
		}
	}
}

// Ollama drops the oldest messages after the system prompt, without an error.
func TestAsk_RepeatsTruncatedRequest(t *testing.T) {
	sawQuestion := false
	steps, _ := askWith(t, verbose(32_768), nil, func(w http.ResponseWriter, r request, _ int) {
		reply := investigate(r, 6)
		for promptTokens(r, 4) > 4096 {
			r.Messages = slices.Delete(r.Messages, 1, 2)
		}
		sawQuestion = r.Messages[1].Role == "user"
		respondWithCount(w, reply, promptTokens(r, 4))
	})
	if got := notes(steps); !slices.Equal(got, []string{"note the server truncated the"}) || !sawQuestion {
		t.Errorf("got %q, want one note; the answering model saw the question: %v", got, sawQuestion)
	}
}

func TestAsk_RecoversFromContextOverflow(t *testing.T) {
	history := slices.Repeat([]ai.Turn{{Question: "Why?", Answer: strings.Repeat("Because. ", 200)}}, 10)
	for name, body := range map[string]func(in int) string{
		"llama.cpp": func(in int) string {
			return fmt.Sprintf(`{"error":{"code":400,"type":"exceed_context_size_error","n_prompt_tokens":%d,"n_ctx":4096}}`, in)
		},
		"OpenAI": func(int) string { return errorBody("messages", "context_length_exceeded") },
	} {
		for _, before := range [][]ai.Turn{nil, history} {
			t.Run(fmt.Sprint(name, "/", len(before)), func(t *testing.T) {
				steps, _ := askWith(t, verbose(32_768), before, func(w http.ResponseWriter, r request, _ int) {
					in := promptTokens(r, 4)
					if in > 4096 {
						writeJSON(w, 400, body(in))
						return
					}
					respondWithCount(w, investigate(r, 6), in)
				})
				got := summarize(steps)
				if !slices.Contains(got, "note the server rejected the") || slices.Contains(got, stepModelError) || got[len(got)-1] != stepAnswer {
					t.Errorf("got %q, want a note and the model's answer", got)
				}
			})
		}
	}
}

// llama.cpp ignores the tools if the model's chat template does not use them.
func TestAsk_DescribesIgnoredToolsInPrompt(t *testing.T) {
	steps, requests := askServer(t, ai.Budget{}, func(w http.ResponseWriter, r request, _ int) {
		r.Tools = nil
		reply := textDelta("I have no tools.")
		if hasToolResult(r) {
			reply = pollAnswer
		} else if strings.Contains(r.Messages[0].Content, "get_schedule") {
			reply = textDelta(`{"tool": "get_schedule", "input": {"id": "poll"}}`)
		}
		respondWithCount(w, reply, promptTokens(r, 4))
	})
	if got := summarize(steps); !slices.Equal(got, []string{stepCall, stepAnswer}) || requests != 3 {
		t.Errorf("got %q after %d requests, want a call and an answer after 3", got, requests)
	}
}
