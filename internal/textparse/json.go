package textparse

import (
	"encoding/json"
	"regexp"
	"strconv"
)

var jsonString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// JSONAsYAML rewrites valid JSON so that the YAML library, which rejects escapes such
// as \/ and surrogate pairs, can read it. Line numbers are preserved.
func JSONAsYAML(text string) string {
	return jsonString.ReplaceAllStringFunc(text, func(literal string) string {
		var value string
		_ = json.Unmarshal([]byte(literal), &value) // the literal is valid
		return strconv.Quote(value)
	})
}
