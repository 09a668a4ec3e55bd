package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"
	"github.com/openai/openai-go/v3/packages/ssestream"

	"github.com/escapement-go/scheduler"
)

const (
	modelQueue     = "model" // its rate limit counts tokens
	maxReplyTokens = 4096    // including the model's reasoning
	instructions   = "You help a shop's support team. Use the tools for facts, and refund only damaged goods. Be brief."
)

// Complete is one call of the model. It takes a conversation and returns the reply.
var Complete = scheduler.NewTask[[]Message, Message]("complete", modelOptions()...)

func modelOptions() []scheduler.RunOption {
	return []scheduler.RunOption{
		scheduler.InQueue(modelQueue), scheduler.Timeout(10 * time.Minute), scheduler.Retry(scheduler.Backoff{Attempts: 5}),
	}
}

// Roles of messages. Errors are shown to the user, but not sent to the model.
const (
	roleUser      = "user"
	roleAssistant = "assistant"
	roleTool      = "tool"
	roleError     = "error"
)

// A Message is an entry in a conversation. Steps store it, so it does not depend on
// the SDK's types, which change between versions.
type Message struct {
	Role   string `json:"role"`
	Text   string `json:"text"`
	Calls  []Call `json:"calls,omitempty"`
	CallID string `json:"call_id,omitempty"` // of a tool's result
}

// A Call is a tool call that the model requested.
type Call struct {
	ID        string `json:"id"`
	Tool      string `json:"tool"`
	Arguments string `json:"arguments"`
}

// estimateTokens returns the cost of a model call, including the longest reply.
func estimateTokens(messages []Message) int {
	bytes := 1000 // the instructions and the tools
	for _, m := range messages {
		bytes += len(m.Text)
		for _, c := range m.Calls {
			bytes += len(c.Tool) + len(c.Arguments)
		}
	}
	return bytes/3 + maxReplyTokens
}

// A model executes the steps that call a Chat Completions server.
type model struct {
	service      openai.ChatCompletionService
	name, effort string

	rejectsMaxTokens atomic.Bool // the server needs max_completion_tokens instead
}

func newModel(client *http.Client, url, key, name, effort string) *model {
	// The scheduler retries instead of the SDK, so that retries obey the rate limit.
	opts := []option.RequestOption{option.WithHTTPClient(client), option.WithBaseURL(url), option.WithMaxRetries(0)}
	if key != "" {
		opts = append(opts, option.WithAPIKey(key))
	}
	return &model{service: openai.NewChatCompletionService(opts...), name: name, effort: effort}
}

func (m *model) complete(ctx context.Context, messages []Message) (Message, error) {
	request := m.newRequest(instructions, messages)
	for _, t := range tools {
		request.Tools = append(request.Tools, openai.ChatCompletionFunctionTool(openai.FunctionDefinitionParam{
			Name: t.name, Description: openai.String(t.description), Parameters: toolParameters,
		}))
	}
	return m.generate(ctx, request, func(token string) error { return Tokens.Append(ctx, token) })
}

func (m *model) summarize(ctx context.Context, number int) (string, error) {
	o, err := findOrder(number)
	if err != nil {
		return "", err
	}
	request := m.newRequest("Summarize the complaint in one sentence.", []Message{{Role: roleUser, Text: o.complaint}})
	reply, err := m.generate(ctx, request, func(string) error { return nil })
	return reply.Text, err
}

func (m *model) newRequest(system string, messages []Message) openai.ChatCompletionNewParams {
	list := []openai.ChatCompletionMessageParamUnion{openai.SystemMessage(system)}
	for _, message := range messages {
		switch message.Role {
		case roleUser:
			list = append(list, openai.UserMessage(message.Text))
		case roleTool:
			list = append(list, openai.ToolMessage(message.Text, message.CallID))
		case roleAssistant:
			reply := openai.AssistantMessage(message.Text)
			for _, c := range message.Calls {
				if !json.Valid([]byte(c.Arguments)) { // llama.cpp would reject every later request
					c.Arguments = "{}"
				}
				reply.OfAssistant.ToolCalls = append(reply.OfAssistant.ToolCalls, openai.ChatCompletionMessageToolCallUnionParam{
					OfFunction: &openai.ChatCompletionMessageFunctionToolCallParam{
						ID: c.ID, Function: openai.ChatCompletionMessageFunctionToolCallFunctionParam{Name: c.Tool, Arguments: c.Arguments},
					},
				})
			}
			list = append(list, reply)
		}
	}
	return openai.ChatCompletionNewParams{Model: m.name, Messages: list, ReasoningEffort: openai.ReasoningEffort(m.effort)}
}

// open sends a request with a limit on its reply. Ollama obeys only max_tokens, which
// OpenAI's reasoning models reject.
func (m *model) open(ctx context.Context, request openai.ChatCompletionNewParams) *ssestream.Stream[openai.ChatCompletionChunk] {
	if !m.rejectsMaxTokens.Load() {
		stream := m.service.NewStreaming(ctx, request, option.WithJSONSet("max_tokens", maxReplyTokens))
		if rejection, ok := errors.AsType[*openai.Error](stream.Err()); !ok || rejection.Param != "max_tokens" || rejection.Code != "unsupported_parameter" {
			return stream
		}
		_ = stream.Close() // nothing was read
		m.rejectsMaxTokens.Store(true)
	}
	request.MaxCompletionTokens = openai.Int(maxReplyTokens)
	return m.service.NewStreaming(ctx, request)
}

// generate streams a reply, and passes each piece of its text to emit.
func (m *model) generate(ctx context.Context, request openai.ChatCompletionNewParams, emit func(string) error) (Message, error) {
	stream := m.open(ctx, request)
	defer func() { _ = stream.Close() }()

	var whole openai.ChatCompletionAccumulator
	finishReason := ""
	for stream.Next() {
		chunk := stream.Current()
		if len(chunk.Choices) == 0 {
			continue
		}
		if !whole.AddChunk(chunk) {
			return Message{}, failure("The model server sent an inconsistent stream.")
		}
		finishReason = cmp.Or(chunk.Choices[0].FinishReason, finishReason)
		if token := chunk.Choices[0].Delta.Content; token != "" {
			if err := emit(token); err != nil {
				return Message{}, err
			}
		}
	}
	if err := stream.Err(); err != nil {
		return Message{}, classify(err)
	}
	switch finishReason {
	case "":
		return Message{}, failure("The model's reply ended early.")
	case "length":
		return Message{}, scheduler.Permanent(failure("The model's reply was cut off at the token limit."))
	case "content_filter":
		return Message{}, scheduler.Permanent(failure("The model's reply was cut off by a content filter."))
	}

	generated := whole.Choices[0].Message
	reply := Message{Role: roleAssistant, Text: generated.Content + generated.Refusal}
	for _, c := range generated.ToolCalls {
		reply.Calls = append(reply.Calls, Call{ID: c.ID, Tool: c.Function.Name, Arguments: c.Function.Arguments})
	}
	return reply, nil
}

// classify turns a request's error into a [Failure], which is permanent if the same
// request would be rejected again, as when it exceeds the model's context.
func classify(err error) error {
	rejection, ok := errors.AsType[*openai.Error](err)
	if !ok {
		return fmt.Errorf("%w: %w", failure("The connection to the model server failed."), err)
	}
	status := rejection.StatusCode
	err = failure("The model server returned %d. %.200s", status, rejection.Message)
	if status >= http.StatusInternalServerError || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests {
		return err
	}
	return scheduler.Permanent(err)
}
