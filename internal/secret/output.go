package secret

import (
	"bytes"
	"encoding/json"
)

// The JSON fields of exec.Exit that hold a command's output.
const (
	outputField       = "output"
	maskedOutputField = "masked_output"
)

// MaskOutputs returns a run's input or result for display: each result of a command in it
// has its masked output in place of the exact one. Other data is returned unchanged.
func MaskOutputs(data json.RawMessage) json.RawMessage {
	if !bytes.Contains(data, []byte(`"`+maskedOutputField+`"`)) {
		return data
	}

	var value any
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	if dec.Decode(&value) != nil {
		return data
	}
	replaceOutputs(value)
	masked, _ := json.Marshal(value) // it was just decoded
	return masked
}

func replaceOutputs(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			replaceOutputs(item)
		}
	case map[string]any:
		if masked, ok := value[maskedOutputField].(string); ok && value["code"] != nil {
			value[outputField] = masked
			delete(value, maskedOutputField)
		}
		for _, item := range value {
			replaceOutputs(item)
		}
	}
}
