package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// A scriptedRequest is the part of a Chat Completions request that the script reads.
type scriptedRequest struct {
	Tools    []json.RawMessage
	Messages []struct {
		Role, Content string
		CallID        string `json:"tool_call_id"`
	}
}

// reply returns the script's next message. For any user message, it examines both
// complaints, refunds one order and reports the outcome.
func (r scriptedRequest) reply() (text string, calls []Call) {
	last := r.Messages[len(r.Messages)-1]
	switch {
	case len(r.Tools) == 0:
		summary, _, _ := strings.Cut(last.Content, ".")
		return summary + ".", nil
	case last.Role == roleUser:
		return "I am a scripted model, so I will look at both open complaints.", []Call{
			{"a", "summarize_complaint", `{"order":1001}`}, {"b", "summarize_complaint", `{"order":1002}`}, {"c", "get_order", `{"order":1002}`},
		}
	case last.CallID != "refund":
		return "The lamp was only late, but the teapot is broken and should be refunded.", []Call{{"refund", "refund", `{"order":1002}`}}
	}
	return "Both complaints are handled. The result of the refund was: " + last.Content, nil
}

// scriptedModel is a Chat Completions server that streams a word after each delay.
func scriptedModel(delay time.Duration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var request scriptedRequest
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil || len(request.Messages) == 0 {
			http.Error(w, "invalid request", http.StatusBadRequest)
			return
		}

		text, calls := request.reply()
		for word := range strings.SplitAfterSeq(text, " ") {
			select {
			case <-time.After(delay):
				sendChunk(w, object{"delta": object{"content": word}})
			case <-r.Context().Done():
				return
			}
		}
		for i, c := range calls {
			call := object{"index": i, "id": c.ID, "type": "function", "function": object{"name": c.Tool, "arguments": c.Arguments}}
			sendChunk(w, object{"delta": object{"tool_calls": []object{call}}})
		}
		sendChunk(w, object{"finish_reason": "stop"})
	}
}

type object = map[string]any

func sendChunk(w http.ResponseWriter, choice object) {
	data, _ := json.Marshal(object{"choices": []object{choice}}) // holds only strings and numbers
	w.Header().Set("Content-Type", "text/event-stream")
	_, _ = fmt.Fprintf(w, "data: %s\n\n", data) // the request's context reports a lost client
	_ = http.NewResponseController(w).Flush()
}
