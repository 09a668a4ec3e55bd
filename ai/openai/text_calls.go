package openai

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/ai"
)

// toolPrompt describes the tools for a server without native tool calling.
func toolPrompt(tools []ai.Tool) string {
	if len(tools) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("\n\nTo use a tool, answer with nothing but JSON: {\"tool\": \"its name\", \"input\": {…}}. The tools, with the schema of their input:\n")
	for _, t := range tools {
		fmt.Fprintf(&b, "- %s: %s %s\n", t.Name, t.About, t.Input)
	}
	return b.String()
}

// maxParseAttempts prevents quadratic parsing of a reply with many braces.
const maxParseAttempts = 100

// extractCalls finds tool calls that the model wrote as JSON objects anywhere in
// the text of its reply. If there are any, rest is empty. Otherwise rest is the whole text.
func (t *chatCompletionAttempt) extractCalls(text string) (calls []ai.Call, rest string) {
	at := 0
	for range maxParseAttempts {
		from := strings.IndexByte(text[at:], '{')
		if from < 0 {
			break
		}
		from += at
		at = from + 1

		dec := json.NewDecoder(strings.NewReader(text[from:]))
		var msg struct {
			Tool, Name, Function         string
			Input, Arguments, Parameters json.RawMessage
		}
		if dec.Decode(&msg) != nil {
			continue
		}
		name := msg.Tool + msg.Name + msg.Function
		if !slices.ContainsFunc(t.request.Tools, func(tool ai.Tool) bool { return tool.Name == name }) {
			continue
		}

		input := json.RawMessage("{}")
		for _, given := range []json.RawMessage{msg.Input, msg.Arguments, msg.Parameters} {
			if given != nil {
				input = given
			}
		}
		calls = append(calls, ai.Call{ID: fmt.Sprintf("text-%d", len(calls)+1), Tool: name, Input: input})
		at = from + int(dec.InputOffset())
	}
	if calls != nil {
		return calls, ""
	}
	return nil, text
}
