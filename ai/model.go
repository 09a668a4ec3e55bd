package ai

import (
	"context"
	"encoding/json"
)

// A Model is a language model that supports tool calls. It must be safe for
// concurrent use. Package ai/openai implements it for Chat Completions servers.
type Model interface {
	// Chat returns the model's next reply. If text is not nil, it receives streamed
	// chunks and returns false to abort.
	Chat(ctx context.Context, r Request, text func(chunk string) bool) (Reply, error)
}

// ModelFunc adapts a function to a non-streaming [Model], typically for tests.
type ModelFunc func(ctx context.Context, r Request) (Reply, error)

// Chat calls f.
func (f ModelFunc) Chat(ctx context.Context, r Request, _ func(string) bool) (Reply, error) {
	return f(ctx, r)
}

// A Request is a conversation that a [Model] continues.
type Request struct {
	Messages []Message
	Tools    []Tool // if empty, the model must reply with text
	Most     int    // maximum tokens in the reply
}

// A Message is one entry in a conversation.
type Message struct {
	Role  Role
	Text  string
	Calls []Call // for [Assistant] messages
	Of    string // for [Result] messages: the ID of the call

	// Extra is the [Reply].Extra of an [Assistant] message.
	Extra json.RawMessage
}

// Role identifies the author of a message.
type Role string

// Roles, with their values in the Chat Completions API.
const (
	System    Role = "system"
	User      Role = "user"
	Assistant Role = "assistant"
	Result    Role = "tool"
)

// A Call is a tool call requested by the model.
type Call struct {
	ID    string
	Tool  string
	Input json.RawMessage
	Extra json.RawMessage // opaque, like [Reply].Extra
}

// A Reply is a model's response.
type Reply struct {
	Text  string
	Calls []Call
	In    int // prompt tokens; 0 if not reported
	Out   int // completion tokens, including reasoning

	// Discarded counts the tokens of earlier requests that Chat had to repeat.
	// They are charged to the budget even if Chat returns an error.
	Discarded int

	// Truncated reports that the reply was cut off by a token limit.
	Truncated bool

	// Extra is opaque provider data, such as reasoning, that is passed back to the
	// model in the conversation's later requests. It is never shown or stored.
	Extra json.RawMessage
}
