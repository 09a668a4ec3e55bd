// Package message is the catalog of the English text that the console
// translates: Explain and Health reasons, lint findings, cron syntax errors and
// HTTP problem titles.
//
// Each message is a constant, used as is or as a format string. Its name is the
// message ID. The console's build turns the constants into patterns that map
// English text back to an ID and its arguments, so a message can be reworded
// here without affecting its translation.
//
// To add a message, declare a constant, add its Chinese to
// console/ui/src/messages_zh.ts, and run "go generate ./console". Use %d for
// integers, %q for names, %v for values without spaces such as IDs and
// durations, and %s for free text or a nested message. Messages may be joined
// with "; ", ": " or ", ".
//
// Text produced by State.Apply is replicated data and must not come from this
// package. [Display] and [Rejection] reword it when it is shown.
package message

import (
	"fmt"
	"strings"
)

// Display returns the display text for a persisted tick reason or run error.
// Any other text is returned unchanged.
func Display(stored string) string { return display(stored, maxNesting) }

// maxNesting limits how many levels of nested errors [Display] converts to display
// text. Handlers control the error text, so the work must be bounded.
const maxNesting = 4

func display(stored string, depth int) string {
	if depth == 0 {
		return stored
	}
	for _, form := range displayForms {
		values, ok := match(form.stored, stored)
		if !ok {
			continue
		}
		args := make([]any, len(values))
		for i, v := range values {
			args[i] = display(v, depth-1)
		}
		return fmt.Sprintf(form.display, args...)
	}
	return stored
}

// match reports whether all of text matches a pattern in which %s is a
// wildcard, and returns the text that each wildcard matched.
func match(pattern, text string) (values []string, ok bool) {
	literals := strings.Split(pattern, "%s")
	last := len(literals) - 1
	if last == 0 {
		return nil, text == pattern
	}

	text, hasPrefix := strings.CutPrefix(text, literals[0])
	text, hasSuffix := strings.CutSuffix(text, literals[last])
	if !hasPrefix || !hasSuffix {
		return nil, false
	}
	for _, literal := range literals[1:last] {
		var value string
		if value, text, ok = strings.Cut(text, literal); !ok {
			return nil, false
		}
		values = append(values, value)
	}
	return append(values, text), true
}
