package store

import (
	"bytes"
	"encoding/json"
	"strings"
)

// encodedPrefix marks a JSON string that holds the output of a payload codec.
const encodedPrefix = `"\u0024codec:`

// acceptsSignal reports whether a JSON value matches the signal type that the step
// expects ([StepMore].Shape). It never rejects a value that would decode into that type.
func (s *Step) acceptsSignal(value []byte) bool {
	if s.More == nil || s.More.Shape == "" || bytes.HasPrefix(value, []byte(encodedPrefix)) {
		return true
	}
	return matchesShape(parseJSON(value), parseJSON([]byte(s.More.Shape)))
}

// shapeCheckSuffices reports whether checking a signal value's JSON structure (see
// [Step.acceptsSignal]) is enough to prove that the value will decode. It returns false
// for what that check would miss: data encoded by a payload codec, numbers beyond 64
// bits, and duplicate object keys.
func shapeCheckSuffices(value []byte) bool {
	if bytes.HasPrefix(value, []byte(encodedPrefix)) {
		return false
	}
	// Parsing keeps only the last duplicate key, so the others would go unchecked.
	deduplicated, _ := json.Marshal(parseJSON(value)) // parsed values always encode
	before, inRange := scanTokens(value)
	after, _ := scanTokens(deduplicated)
	return inRange && before <= after
}

// scanTokens counts JSON tokens, and reports whether all integers fit in an int64
// and all other numbers in a float64.
func scanTokens(data []byte) (count int, inRange bool) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	for ; ; count++ {
		token, err := d.Token()
		if err != nil {
			return count, true
		}
		if n, ok := token.(json.Number); ok && strings.ContainsAny(string(n), ".eE") {
			_, err = n.Float64()
		} else if ok {
			_, err = n.Int64()
		}
		if err != nil {
			return count, false
		}
	}
}

// parseJSON returns nil for empty or invalid input.
func parseJSON(data []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if d.Decode(&v) != nil {
		return nil
	}
	return v
}

func matchesShape(value, shape any) (ok bool) {
	if value == nil || shape == nil {
		return true
	}
	switch shape := shape.(type) {
	case bool:
		_, ok = value.(bool)
	case string:
		_, ok = value.(string)
	case json.Number:
		n, isNumber := value.(json.Number)
		ok = isNumber && (shape != "0" || !strings.ContainsAny(string(n), ".eE"))
	case []any:
		var list []any
		list, ok = value.([]any)
		for _, element := range list {
			ok = ok && (len(shape) == 0 || matchesShape(element, shape[0]))
		}
	case map[string]any:
		var object map[string]any
		object, ok = value.(map[string]any)
		for key, member := range object { // order does not matter: all must match
			for name, want := range shape {
				if name == "*" || strings.EqualFold(name, key) { // as encoding/json matches fields
					ok = ok && matchesShape(member, want)
				}
			}
		}
	}
	return ok
}
