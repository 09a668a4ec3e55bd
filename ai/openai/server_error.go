package openai

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"

	"github.com/escapement-go/scheduler/ai/internal/overflow"
)

// A serverError is an error response or an error event in a stream.
type serverError struct {
	status int    // 200 for an event
	code   string // empty unless the server sent an identifier
	param  string // the request field at fault; empty unless the server sent an identifier

	unsupported bool            // the message matches [mentionsUnsupported]
	overflow    *overflow.Error // nil unless the request exceeded the context window
}

// identifier matches codes and parameter names. Some gateways put whole messages
// in those fields.
var identifier = regexp.MustCompile(`^[A-Za-z][\w.\[\]-]{0,63}$`)

// mentionsUnsupported is the only use of a server's message. llama.cpp reports an
// unsupported parameter with the status, code and type of a crash, and probing after
// every such error would multiply the load on a failing server.
var mentionsUnsupported = regexp.MustCompile(`(?i)support|requires|cannot use`)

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
		unsupported: mentionsUnsupported.MatchString(fields.Message + " " + fields.Metadata.Raw),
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

// mayBlameLimit reports whether the error may be due to the limit of the reply without
// naming it.
func (e *serverError) mayBlameLimit() bool {
	return e.param == "" && (e.status == http.StatusBadRequest || e.status == http.StatusUnprocessableEntity)
}

// isBadCall reports whether the server rejected a tool call that the model
// generated. Retrying the same request may then succeed. e may be nil.
func (e *serverError) isBadCall() bool { return e != nil && e.code == "tool_use_failed" }

// blamesRequest reports whether the error may be due to an unsupported request parameter.
// e may be nil.
func (e *serverError) blamesRequest() bool {
	if e == nil {
		return false
	}
	switch e.status {
	case http.StatusUnauthorized, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return false
	}
	if e.isBadCall() || e.overflow != nil {
		return false
	}
	return e.status/100 == 4 || e.unsupported
}
