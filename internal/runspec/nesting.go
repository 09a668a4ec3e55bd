package runspec

import (
	"bytes"
	"fmt"

	"github.com/escapement-go/scheduler/store"
)

// MaxInputDepth is the maximum nesting depth of arrays and objects in an input.
const MaxInputDepth = 1000

// ErrInputTooDeep is the error for an input that exceeds [MaxInputDepth].
var ErrInputTooDeep = fmt.Errorf("input has arrays and objects nested more than %d levels deep: %w", MaxInputDepth, store.ErrInvalid)

// CheckInputDepth limits the nesting of a JSON input. Call it where a new input is
// accepted, and never on a stored one, which may predate the limit.
func CheckInputDepth(input []byte) error {
	if NestedDeeper(input, MaxInputDepth) {
		return ErrInputTooDeep
	}
	return nil
}

// NestedDeeper reports whether the arrays and objects of a JSON text are nested more
// than limit levels deep. It takes linear time and does not validate the text.
func NestedDeeper(text []byte, limit int) bool {
	if len(text) <= limit || bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) <= limit {
		return false // counting is much faster than scanning
	}

	depth, quoted := 0, false
	for i := 0; i < len(text) && depth <= limit; i++ {
		switch c := text[i]; {
		case c == '"':
			quoted = !quoted
		case quoted:
			if c == '\\' {
				i++
			}
		case c == '[', c == '{':
			depth++
		case c == ']', c == '}':
			depth--
		}
	}
	return depth > limit
}
