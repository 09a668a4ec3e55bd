package openai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/ai/internal/overflow"
)

// serverQuirks are a server's deviations from the Chat Completions API.
type serverQuirks struct {
	noTools          bool // rejects or ignores tools, so calls are emulated in text
	noStreams        bool // rejects streaming, or corrupts streamed tool calls
	noExtras         bool // rejects its own vendor-specific fields in requests
	noReasoning      bool // accepts tools only if reasoning_effort is "none"
	completionTokens bool // requires max_completion_tokens instead of max_tokens
}

// These patterns match error messages, because many servers send no error code.
var (
	mentionsStreams     = regexp.MustCompile(`\bstream`)
	mentionsUnsupported = regexp.MustCompile(`support|requires|cannot use`)
)

const reasoningEffort = "reasoning_effort"

// workaround returns the compatibility settings with which to retry a failed request.
func (t *chatCompletionAttempt) workaround() serverQuirks {
	q, e := t.quirks, t.rejection
	switch {
	case t.malformed:
		q.noStreams = true
	case t.ignoredTools:
		q.noTools = true
	case e == nil || !e.blamesRequest():
	case e.param == reasoningEffort && !q.noReasoning && len(t.request.Tools) > 0 && t.extraBody[reasoningEffort] == nil:
		q.noReasoning = true
	case e.blamesLimitValue() && t.mayLowerLimit():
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

// mayLowerLimit reports whether a lower token limit might get the request accepted.
// Many servers reject a limit without naming it, so any invalid request qualifies
// that does not name another parameter.
func (t *chatCompletionAttempt) mayLowerLimit() bool {
	e := t.rejection
	if e == nil || t.request.Most <= minReplyLimit || !e.blamesRequest() {
		return false
	}
	return e.blamesLimitValue() || e.param == "" && (e.status == http.StatusBadRequest || e.status == http.StatusUnprocessableEntity)
}

// omitsTools reports whether a prompt's token count covers the messages but is too
// low to include the tools. llama.cpp drops them without an error if the model's
// chat template has no place for them.
func omitsTools(r *ai.Request, promptTokens int) bool {
	const maxBytesPerToken = 8
	var messages, tools int
	for _, m := range r.Messages {
		messages += len(m.Text)
	}
	for _, t := range r.Tools {
		tools += len(t.Name) + len(t.About) + len(t.Input)
	}
	// In a longer conversation, a low count may also mean truncation.
	return tools > messages && promptTokens > messages/maxBytesPerToken && promptTokens < (messages+tools)/maxBytesPerToken
}

// A serverError is an error response or an error event in a stream.
type serverError struct {
	status int    // 200 for an event
	code   string // empty unless the server sent an identifier
	param  string // the request field at fault; empty unless the server sent an identifier
	text   string // lowercase param and message

	overflow *overflow.Error // nil unless the request exceeded the context window
}

// identifier matches codes and parameter names. Some gateways put whole messages
// in those fields.
var identifier = regexp.MustCompile(`^[A-Za-z][\w.\[\]-]{0,63}$`)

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
		Code, Type, Param, Message string
		Window                     int                  `json:"n_ctx"`           // from llama.cpp
		Prompt                     int                  `json:"n_prompt_tokens"` // from llama.cpp
		Metadata                   struct{ Raw string } // the provider's error, from OpenRouter
	}
	_ = json.Unmarshal(body, &fields) // fields of other types stay empty
	fields.Message = cmp.Or(fields.Message, string(body))
	e := &serverError{
		status: status, code: identifier.FindString(fields.Code), param: identifier.FindString(fields.Param),
		text: strings.ToLower(fields.Param + " " + fields.Message + " " + fields.Metadata.Raw),
	}
	if fields.Code == "context_length_exceeded" || fields.Type == "exceed_context_size_error" {
		e.overflow = &overflow.Error{Window: fields.Window, Prompt: fields.Prompt}
	}
	if fields.Metadata.Raw != "" {
		provider := parseServerError(status, []byte(fields.Metadata.Raw))
		e.code, e.param, e.overflow = cmp.Or(e.code, provider.code), cmp.Or(e.param, provider.param), cmp.Or(e.overflow, provider.overflow)
	}
	return e
}

// Error omits the server's message, which may echo the conversation.
func (e *serverError) Error() string {
	switch {
	case e.isBadCall():
		return "model generated an invalid tool call"
	case e.overflow != nil:
		return e.overflow.Error()
	case e.status == http.StatusOK:
		return "server reported an error while streaming"
	}
	text := fmt.Sprintf("server returned %d %s", e.status, http.StatusText(e.status))
	if e.code != "" {
		text += ", code " + e.code
	}
	if e.param != "" {
		text += ", parameter " + e.param
	}
	return text
}

func (e *serverError) Unwrap() error {
	if e.overflow == nil {
		return nil
	}
	return e.overflow
}

// blamesLimitValue reports whether the server supports the parameter that limits
// the reply, but not its value.
func (e *serverError) blamesLimitValue() bool {
	return (e.param == "max_tokens" || e.param == "max_completion_tokens") && e.code != "unsupported_parameter"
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
	if e.isBadCall() || e.overflow != nil {
		return false
	}
	// llama.cpp reports unsupported parameters with status 500.
	return e.status/100 == 4 || mentionsUnsupported.MatchString(e.text)
}
