package health

import (
	"fmt"
	"regexp"
	"strings"
)

// A Text is English text together with its structure, from which the console builds a
// translation without parsing the English. It is one of:
//   - a message, with an ID, and its arguments as Parts
//   - a list, with no ID, whose Parts are separated by semicolons
//   - literal text, such as a name or an error from outside, with neither
type Text struct {
	English string `json:"text"`
	ID      string `json:"id,omitempty"` // of a Definition, or one of detailIDs
	Parts   []Text `json:"parts,omitempty"`
}

// Detail returns a message that is nested in a problem. format must be listed in
// detailIDs. An argument may itself be a Text.
func Detail(format string, args ...any) Text { return newText(detailIDs[format], format, args) }

// Plain returns a message of detailIDs that has no arguments, or else literal text.
func Plain(text string) Text { return Text{English: text, ID: detailIDs[text]} }

// Join returns a list of texts.
func Join(parts ...Text) Text {
	english := make([]string, len(parts))
	for i, part := range parts {
		english[i] = part.English
	}
	return Text{English: strings.Join(english, "; "), Parts: parts}
}

// String returns the English text.
func (t Text) String() string { return t.English }

// first returns the first message in t.
func (t Text) first() Text {
	if t.ID == "" && len(t.Parts) > 0 {
		return t.Parts[0].first()
	}
	return t
}

// arguments returns those of the first message in t.
func (t Text) arguments() []Text { return t.first().Parts }

// formatVerb matches a printf verb, and captures its argument index and the rest.
var formatVerb = regexp.MustCompile(`%(?:\[(\d)\])?((?:\.\d)?[a-z%])`)

// newText formats a message, and each of its arguments with its verb in format.
func newText(id, format string, args []any) Text {
	t := Text{English: fmt.Sprintf(format, args...), ID: id}
	if id == "" || len(args) == 0 {
		return t
	}

	t.Parts = make([]Text, len(args))
	i := 0
	for _, verb := range formatVerb.FindAllStringSubmatch(format, -1) {
		if verb[1] != "" {
			i = int(verb[1][0] - '1')
		}
		if verb[2] == "%" || i >= len(args) {
			continue
		}
		nested, ok := args[i].(Text)
		if !ok {
			nested.English = fmt.Sprintf("%"+verb[2], args[i])
		}
		t.Parts[i] = nested
		i++
	}
	return t
}
