package openai

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/openai/openai-go/v3"
	"github.com/openai/openai-go/v3/option"
	"github.com/openai/openai-go/v3/packages/param"
	"github.com/openai/openai-go/v3/packages/ssestream"
	"github.com/openai/openai-go/v3/shared"

	"github.com/escapement-go/scheduler/ai"
)

type chatCompletionAttempt struct {
	variant
	request   *ai.Request
	extraBody map[string]any
	text      func(chunk string) bool

	sentExtras   bool         // the request had vendor-specific fields
	finishReason string       // empty if the server sent none
	rejection    *serverError // nil unless the server returned an error
	malformed    bool         // the reply was empty or had a call with invalid JSON
	ignoredTools bool         // the server accepted the tools but did not show them to the model
}

func (t *chatCompletionAttempt) send(ctx context.Context, m *Model) (ai.Reply, error) {
	p := openai.ChatCompletionNewParams{Model: m.name, Messages: t.messages()}
	if limit := int64(t.limit); limit > 0 && t.quirks.completionTokens {
		p.MaxCompletionTokens = param.NewOpt(limit)
	} else if limit > 0 {
		p.MaxTokens = param.NewOpt(limit)
	}
	if !t.quirks.noTools {
		for _, tool := range t.request.Tools {
			var schema shared.FunctionParameters
			if err := json.Unmarshal(tool.Input, &schema); err != nil {
				return ai.Reply{}, fmt.Errorf("decode schema of tool %s: %w", tool.Name, err)
			}
			p.Tools = append(p.Tools, openai.ChatCompletionFunctionTool(shared.FunctionDefinitionParam{
				Name: tool.Name, Description: param.NewOpt(tool.About), Parameters: schema,
			}))
		}
	}
	if len(p.Tools) > 0 && t.quirks.noReasoning {
		p.ReasoningEffort = shared.ReasoningEffortNone
	}
	p.SetExtraFields(t.extraBody)

	read := t.stream
	if t.quirks.noStreams {
		read = t.complete
	}
	reply, err := read(ctx, m, p)
	if t.rejection != nil && ctx.Err() == nil {
		return reply, t.rejection
	}
	if err != nil {
		return reply, err
	}

	switch t.finishReason {
	case "length", "model_length":
		reply.Truncated = true
	case "content_filter", "insufficient_system_resource", "error":
		return reply, fmt.Errorf("server interrupted the reply: %s", t.finishReason)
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
		t.ignoredTools = len(p.Tools) > 0 && omitsTools(t.request, reply.In)
		reply.Calls, reply.Text = t.extractCalls(reply.Text)
	}
	t.malformed = t.malformed && !reply.Truncated
	return reply, nil
}

// cost returns the tokens that the request used, estimating them if the server
// generated a reply without reporting usage.
func (t *chatCompletionAttempt) cost(reply ai.Reply) int {
	if reply.In > 0 || t.rejection != nil && !t.rejection.isBadCall() {
		return reply.In + reply.Out
	}
	size := len(reply.Text) + len(reply.Extra)
	for _, m := range t.request.Messages {
		size += len(m.Text)
	}
	return size / 3
}

// tokens splits token usage into input and output. Some servers count reasoning
// only in the total.
func tokens(u openai.CompletionUsage) (in, out int) {
	return int(u.PromptTokens), int(max(u.CompletionTokens, u.TotalTokens-u.PromptTokens))
}

func (t *chatCompletionAttempt) complete(ctx context.Context, m *Model, p openai.ChatCompletionNewParams) (ai.Reply, error) {
	res, err := m.service.New(ctx, p, option.WithMiddleware(t.intercept))
	if err != nil {
		return ai.Reply{}, err
	}
	var reply ai.Reply
	reply.In, reply.Out = tokens(res.Usage)
	if len(res.Choices) > 0 {
		msg := res.Choices[0].Message
		t.finishReason = res.Choices[0].FinishReason
		reply.Text, reply.Extra = contentText(msg.Content, msg.JSON.Content.Raw())+msg.Refusal, extrasOf(msg.RawJSON())
		for _, c := range msg.ToolCalls {
			reply.Calls = append(reply.Calls, ai.Call{
				ID: c.ID, Tool: c.Function.Name, Input: json.RawMessage(c.Function.Arguments), Extra: extrasOf(c.RawJSON()),
			})
		}
	}
	return reply, nil
}

func (t *chatCompletionAttempt) stream(ctx context.Context, m *Model, p openai.ChatCompletionNewParams) (reply ai.Reply, err error) {
	p.StreamOptions.IncludeUsage = param.NewOpt(true)
	s := m.service.NewStreaming(ctx, p, option.WithMiddleware(t.intercept))
	defer func() { _ = s.Close() }()
	var text strings.Builder
	extra, emitted := make(vendorFields), 0
	assembler := callAssembler{byIndex: make(map[int64]int)}

	for s.Next() {
		chunk := s.Current()
		if chunk.Usage.PromptTokens > 0 {
			reply.In, reply.Out = tokens(chunk.Usage)
		}
		if len(chunk.Choices) == 0 {
			continue
		}
		msg := chunk.Choices[0].Delta
		t.finishReason = cmp.Or(chunk.Choices[0].FinishReason, t.finishReason)
		extra.merge(msg.RawJSON())
		for _, c := range msg.ToolCalls {
			assembler.add(c)
		}
		reply.Calls = assembler.calls

		// Withhold text that might turn out to be a tool call.
		text.WriteString(contentText(msg.Content, msg.JSON.Content.Raw()) + msg.Refusal)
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
	reply.Text, reply.Extra = text.String(), extra.encode()
	if failed, ok := errors.AsType[*ssestream.StreamError](s.Err()); ok {
		t.rejection = parseServerError(http.StatusOK, failed.Event.Data)
	}
	return reply, s.Err()
}

func (t *chatCompletionAttempt) messages() (list []openai.ChatCompletionMessageParamUnion) {
	thinking := false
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
			// Once DeepSeek has reasoned, it expects the field in every assistant
			// message, including those that it did not write.
			msg, fields := t.assistant(m), t.extraFields(m.Extra)
			if fields[reasoningField] != nil {
				thinking = true
			} else if thinking {
				fields[reasoningField] = ""
			}
			msg.OfAssistant.SetExtraFields(fields)
			list = append(list, msg)
		}
	}
	return list
}

func (t *chatCompletionAttempt) assistant(m ai.Message) openai.ChatCompletionMessageParamUnion {
	if t.quirks.noTools || len(m.Calls) == 0 {
		for _, c := range m.Calls {
			m.Text += fmt.Sprintf("{\"tool\": %q, \"input\": %s}\n", c.Tool, c.Input)
		}
		return openai.AssistantMessage(m.Text)
	}

	msg := openai.AssistantMessage(m.Text)
	for _, c := range m.Calls {
		call := &openai.ChatCompletionMessageFunctionToolCallParam{
			ID: c.ID, Function: openai.ChatCompletionMessageFunctionToolCallFunctionParam{Name: c.Tool, Arguments: string(c.Input)},
		}
		call.SetExtraFields(t.extraFields(c.Extra))
		msg.OfAssistant.ToolCalls = append(msg.OfAssistant.ToolCalls, openai.ChatCompletionMessageToolCallUnionParam{OfFunction: call})
	}
	return msg
}

// extraFields returns the vendor-specific fields of an earlier reply, to echo to
// the server. It is never nil.
func (t *chatCompletionAttempt) extraFields(extra json.RawMessage) map[string]any {
	fields := make(map[string]any)
	var decoded vendorFields
	if t.quirks.noExtras || json.Unmarshal(extra, &decoded) != nil {
		return fields
	}
	for name, value := range decoded {
		fields[name], t.sentExtras = value, true
	}
	return fields
}
