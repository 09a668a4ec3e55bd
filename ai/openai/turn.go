package openai

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/packages/param"
	"github.com/openai/openai-go/v3/shared"

	"github.com/escapement-go/scheduler/ai"
)

// A turn is one request to the server.
type turn struct {
	request   *ai.Request
	quirks    serverQuirks
	text      func(chunk string) bool
	malformed bool // the reply was empty or had a call with invalid JSON
}

func (t *turn) send(ctx context.Context, m *Model) (ai.Reply, error) {
	p := openai.ChatCompletionNewParams{Model: m.name, Messages: t.messages()}
	if limit := int64(t.request.Most); limit > 0 && t.quirks.completionTokens {
		p.MaxCompletionTokens = param.NewOpt(limit)
	} else if limit > 0 {
		p.MaxTokens = param.NewOpt(limit)
	}
	if !t.quirks.noTools {
		for _, tool := range t.request.Tools {
			var schema shared.FunctionParameters
			if err := json.Unmarshal(tool.Input, &schema); err != nil {
				return ai.Reply{}, fmt.Errorf("schema of tool %s: %w", tool.Name, err)
			}
			p.Tools = append(p.Tools, openai.ChatCompletionFunctionTool(shared.FunctionDefinitionParam{
				Name: tool.Name, Description: param.NewOpt(tool.About), Parameters: schema,
			}))
		}
	}

	read := t.stream
	if t.quirks.noStreams {
		read = t.complete
	}
	reply, err := read(ctx, m, p)
	if err != nil {
		return reply, err
	}

	for i := range reply.Calls {
		c := &reply.Calls[i]
		if len(c.Input) == 0 {
			c.Input = json.RawMessage("{}")
		}
		if !json.Valid(c.Input) { // wrap it in a string, which every tool rejects
			t.malformed = true
			c.Input, _ = json.Marshal(string(c.Input))
		}
	}
	if len(reply.Calls) == 0 {
		t.malformed = t.malformed || reply.Text == "" // some servers do not support streaming
		reply.Calls, reply.Text = t.extractCalls(reply.Text)
	}
	return reply, nil
}

// complete sends a non-streaming request.
func (t *turn) complete(ctx context.Context, m *Model, p openai.ChatCompletionNewParams) (ai.Reply, error) {
	res, err := m.service.New(ctx, p, limitResponse(t.request.Most))
	if err != nil {
		return ai.Reply{}, err
	}
	reply := ai.Reply{In: int(res.Usage.PromptTokens), Out: int(res.Usage.CompletionTokens)}
	if len(res.Choices) > 0 {
		msg := res.Choices[0].Message
		reply.Text = msg.Content + msg.Refusal
		for _, c := range msg.ToolCalls {
			reply.Calls = append(reply.Calls, ai.Call{ID: c.ID, Tool: c.Function.Name, Input: json.RawMessage(c.Function.Arguments)})
		}
	}
	return reply, nil
}

func (t *turn) stream(ctx context.Context, m *Model, p openai.ChatCompletionNewParams) (reply ai.Reply, err error) {
	p.StreamOptions.IncludeUsage = param.NewOpt(true)
	s := m.service.NewStreaming(ctx, p, limitResponse(t.request.Most))
	defer func() { _ = s.Close() }()
	var text strings.Builder
	emitted := 0

	for s.Next() {
		chunk := s.Current()
		if n := int(chunk.Usage.PromptTokens); n > 0 {
			reply.In, reply.Out = n, int(chunk.Usage.CompletionTokens)
		}
		if len(chunk.Choices) == 0 {
			continue
		}
		msg := chunk.Choices[0].Delta
		for _, c := range msg.ToolCalls {
			reply.Calls = mergeDelta(reply.Calls, c)
		}

		// Withhold text that might turn out to be a tool call.
		text.WriteString(msg.Content + msg.Refusal)
		begins := strings.TrimSpace(text.String())
		if begins == "" || strings.ContainsRune("{[<`", rune(begins[0])) {
			continue
		}
		if piece := text.String()[emitted:]; t.text != nil && piece != "" {
			emitted = text.Len()
			if !t.text(piece) {
				return reply, context.Canceled
			}
		}
	}
	reply.Text = text.String()
	return reply, s.Err()
}

// mergeDelta adds a streamed fragment to its call. Some servers omit indexes and
// distinguish calls only by ID.
func mergeDelta(calls []ai.Call, chunk openai.ChatCompletionChunkChoiceDeltaToolCall) []ai.Call {
	i := int(chunk.Index)
	if last := len(calls) - 1; last >= 0 && chunk.ID != "" && chunk.ID != calls[last].ID && chunk.Function.Name != "" {
		i = last + 1
	}
	if i < 0 || i >= len(calls) {
		i = len(calls)
		calls = append(calls, ai.Call{})
	}
	c := &calls[i]
	if chunk.ID != "" {
		c.ID = chunk.ID
	}
	if chunk.Function.Name != "" {
		c.Tool = chunk.Function.Name
	}
	c.Input = append(c.Input, chunk.Function.Arguments...)
	return calls
}

func (t *turn) messages() (list []openai.ChatCompletionMessageParamUnion) {
	for i, m := range t.request.Messages {
		switch m.Role {
		case ai.System:
			if i == 0 && t.quirks.noTools {
				m.Text += toolPrompt(t.request.Tools)
			}
			list = append(list, openai.SystemMessage(m.Text))
		case ai.User:
			list = append(list, openai.UserMessage(m.Text))
		case ai.Result:
			if t.quirks.noTools {
				list = append(list, openai.UserMessage("Tool result: "+m.Text))
			} else {
				list = append(list, openai.ToolMessage(m.Text, m.Of))
			}
		case ai.Assistant:
			list = append(list, t.assistant(m))
		}
	}
	return list
}

func (t *turn) assistant(m ai.Message) openai.ChatCompletionMessageParamUnion {
	if t.quirks.noTools || len(m.Calls) == 0 {
		for _, c := range m.Calls {
			m.Text += fmt.Sprintf("{\"tool\": %q, \"input\": %s}\n", c.Tool, c.Input)
		}
		return openai.AssistantMessage(m.Text)
	}

	msg := openai.AssistantMessage(m.Text)
	for _, c := range m.Calls {
		msg.OfAssistant.ToolCalls = append(msg.OfAssistant.ToolCalls, openai.ChatCompletionMessageToolCallUnionParam{
			OfFunction: &openai.ChatCompletionMessageFunctionToolCallParam{
				ID: c.ID, Function: openai.ChatCompletionMessageFunctionToolCallFunctionParam{Name: c.Tool, Arguments: string(c.Input)},
			},
		})
	}
	return msg
}
