package openai

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/openai/openai-go/v3"

	"github.com/escapement-go/scheduler/ai"
)

// A callAssembler joins the streamed fragments of tool calls. An index only labels a call:
// servers count from 0, 1 or -1, leave gaps, or use one index for all calls.
type callAssembler struct {
	calls   []ai.Call
	byIndex map[int64]int // position in calls of the latest call with each index
}

// add appends a fragment to its call.
func (a *callAssembler) add(fragment openai.ChatCompletionChunkChoiceDeltaToolCall) {
	i, found := a.byIndex[fragment.Index]
	switch last := len(a.calls) - 1; {
	case !found && last >= 0 && continues(a.calls[last], fragment):
		i = last
	case !found || startsAnother(a.calls[i], fragment):
		i = len(a.calls)
		a.calls = append(a.calls, ai.Call{})
	}
	a.byIndex[fragment.Index] = i

	c := &a.calls[i]
	c.ID = cmp.Or(fragment.ID, c.ID)
	c.Tool = cmp.Or(fragment.Function.Name, c.Tool)
	c.Input = append(c.Input, fragment.Function.Arguments...)
	if extra := extrasOf(fragment.RawJSON()); extra != nil {
		c.Extra = extrasOf(string(c.Extra), string(extra))
	}
}

// continues reports whether a fragment with a new index has the arguments that c still lacks.
// A server may omit the index from some fragments of a call.
func continues(c ai.Call, fragment openai.ChatCompletionChunkChoiceDeltaToolCall) bool {
	return fragment.ID == "" && fragment.Function.Name == "" && !json.Valid(c.Input)
}

// startsAnother reports whether a fragment with the index of c belongs to a new call. Some
// servers repeat the name in each fragment, and some send no IDs.
func startsAnother(c ai.Call, fragment openai.ChatCompletionChunkChoiceDeltaToolCall) bool {
	switch {
	case fragment.Function.Name == "" || c.Tool == "":
		return false
	case fragment.ID != "":
		return fragment.ID != c.ID
	default:
		moreArguments := strings.TrimSpace(fragment.Function.Arguments) != ""
		return fragment.Function.Name != c.Tool || moreArguments && json.Valid(c.Input)
	}
}

// contentText returns the text of a message's content, given as the SDK decoded it and as raw
// JSON. Reasoning models may send a list of parts, of which only the text is the answer.
func contentText(decoded, raw string) string {
	var parts []struct{ Type, Text string }
	if !strings.HasPrefix(raw, "[") || json.Unmarshal([]byte(raw), &parts) != nil {
		return decoded
	}

	var text strings.Builder
	for _, part := range parts {
		if part.Type == "text" {
			text.WriteString(part.Text)
		}
	}
	return text.String()
}
