package textparse

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// CheckCodeFence returns an error if text starts with a Markdown code fence, as it
// may when pasted from a README or a chat.
func CheckCodeFence(text []byte) error {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("```")) {
		return errors.New("the file starts with a Markdown code fence: remove the ``` lines")
	}
	return nil
}

var unicodeSpace = regexp.MustCompile(`(?m)^[ -]*(?:\w+:)?([^\P{Zs} ])`)

// YAMLSpaceHint describes the first non-ASCII space, such as a non-breaking one, that
// text uses as indentation or after a key. YAML treats it as part of the key or
// value. The result is empty if there is none.
func YAMLSpaceHint(text []byte) string {
	m := unicodeSpace.FindSubmatchIndex(text)
	if m == nil {
		return ""
	}
	return fmt.Sprintf("line %d has the non-ASCII space %+q", 1+bytes.Count(text[:m[2]], []byte("\n")), text[m[2]:m[3]])
}

// AddYAMLHints appends likely corrections to msg, the YAML library's syntax error
// for text. It inspects the message because the library has no typed errors.
func AddYAMLHints(text []byte, msg string) string {
	switch {
	case strings.Contains(msg, "expected alphabetic or numeric"), strings.Contains(msg, "cannot start any token"):
		msg += ": indent with spaces, and quote values that start with punctuation"
	case strings.Contains(msg, "mapping values are not allowed"):
		msg += ": check the indentation, and quote values that contain a colon"
	case strings.Contains(msg, "unknown escape character"):
		msg += ": use single quotes around values that contain a backslash"
	}
	if hint := YAMLSpaceHint(text); hint != "" {
		msg += "; " + hint
	}
	return msg
}
