package openai

import (
	"bytes"
	"encoding/json"
	"slices"
)

const reasoningField = "reasoning_content"

// standardFields are the Chat Completions fields of messages and tool calls.
var standardFields = []string{
	"role", "content", "refusal", "annotations", "audio", "tool_calls", "function_call", "index", "id", "type", "function",
}

// vendorFields holds the nonstandard fields of a message or tool call. Servers
// require some of them in later requests, such as DeepSeek's reasoning_content and
// Gemini's extra_content.
type vendorFields map[string]json.RawMessage

// extrasOf merges the vendor-specific fields of JSON objects. It returns nil if
// there are none.
func extrasOf(objects ...string) json.RawMessage {
	e := make(vendorFields)
	for _, object := range objects {
		e.merge(object)
	}
	return e.encode()
}

// merge adds the fields of a streamed delta. Strings and arrays are concatenated,
// and other values are replaced.
func (e vendorFields) merge(object string) {
	var compact bytes.Buffer
	var delta vendorFields
	if json.Compact(&compact, []byte(object)) != nil || json.Unmarshal(compact.Bytes(), &delta) != nil {
		return
	}

	for name, value := range delta {
		if slices.Contains(standardFields, name) || string(value) == "null" || string(value) == "[]" {
			continue
		}
		// Splicing the encoded values keeps the cost of a long stream linear.
		switch old := e[name]; {
		case old != nil && old[0] == '"' && value[0] == '"':
			e[name] = append(old[:len(old)-1], value[1:]...)
		case old != nil && old[0] == '[' && value[0] == '[':
			old[len(old)-1] = ','
			e[name] = append(old, value[1:]...)
		default:
			e[name] = value
		}
	}
}

func (e vendorFields) encode() json.RawMessage {
	if len(e) == 0 {
		return nil
	}
	data, _ := json.Marshal(e) // every value is valid JSON
	return data
}
