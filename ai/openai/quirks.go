package openai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// serverQuirks are a server's deviations from the Chat Completions API.
type serverQuirks struct {
	noTools          bool // rejects tools, so calls are emulated in text
	noStreams        bool // rejects streaming, or corrupts streamed tool calls
	noExtras         bool // rejects its own vendor-specific fields in requests
	completionTokens bool // requires max_completion_tokens instead of max_tokens
}

// These patterns match error messages, because many servers send no error code.
var (
	mentionsStreams     = regexp.MustCompile(`\bstream`)
	mentionsUnsupported = regexp.MustCompile(`support|requires|cannot use`)
)

// workaround returns the compatibility settings with which to retry a failed request.
func (t *chatCompletionAttempt) workaround() serverQuirks {
	q, e := t.quirks, t.rejection
	switch {
	case t.malformed:
		q.noStreams = true
	case e == nil || !e.blamesRequest():
	case !q.completionTokens && strings.Contains(e.text, "max_tokens"):
		q.completionTokens = true
	case !q.noStreams && mentionsStreams.MatchString(e.text):
		q.noStreams = true
	case t.sentExtras:
		q.noExtras = true
	case strings.Contains(e.text, "tool"):
		q.noTools = true
	}
	return q
}

// A serverError is an error response or an error event in a stream.
type serverError struct {
	status int    // 200 for an event
	code   string // empty unless the server sent a string
	text   string // lowercase param and message
}

// parseServerError parses the body of an error response: {...} from Mistral,
// {"error": {...}} from OpenAI or [{"error": {...}}] from Gemini. Any other body is
// treated as the message.
func parseServerError(status int, body []byte) *serverError {
	var list []json.RawMessage
	if json.Unmarshal(body, &list) == nil && len(list) > 0 {
		body = list[0]
	}
	var envelope struct{ Error json.RawMessage }
	if json.Unmarshal(body, &envelope) == nil && len(envelope.Error) > 0 && envelope.Error[0] == '{' {
		body = envelope.Error
	}

	var fields struct {
		Code, Param, Message string
		Metadata             struct{ Raw string } // the provider's error, from OpenRouter
	}
	_ = json.Unmarshal(body, &fields) // fields of other types stay empty
	fields.Message = cmp.Or(fields.Message, string(body))
	return &serverError{status, fields.Code, strings.ToLower(fields.Param + " " + fields.Message + " " + fields.Metadata.Raw)}
}

// Error omits the server's message, which may echo the conversation.
func (e *serverError) Error() string {
	switch {
	case e.isBadCall():
		return "model generated an invalid tool call"
	case e.status == http.StatusOK:
		return "server reported an error while streaming"
	}
	return fmt.Sprintf("server returned %d %s", e.status, http.StatusText(e.status))
}

// isBadCall reports whether the server rejected a tool call that the model
// generated. Retrying the same request may then succeed. e may be nil.
func (e *serverError) isBadCall() bool { return e != nil && e.code == "tool_use_failed" }

// blamesRequest reports whether the error may be due to an unsupported request parameter.
func (e *serverError) blamesRequest() bool {
	switch e.status {
	case http.StatusUnauthorized, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return false
	}
	if e.isBadCall() || e.code == "context_length_exceeded" {
		return false
	}
	// llama.cpp reports unsupported parameters with status 500.
	return e.status/100 == 4 || mentionsUnsupported.MatchString(e.text)
}
