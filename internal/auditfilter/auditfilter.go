// Package auditfilter removes users' values, such as search text and keys, from the
// recorded filters of bulk operations. The state machine stores the results of [Redact],
// so they must never change.
package auditfilter

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

const omitted = "…"

// isUserValue reports whether a parameter's value may be part of a run's data.
func isUserValue(name string) bool {
	return name == "text" || name == "key" || name == "unique_key" || strings.HasPrefix(name, "meta.")
}

// RedactParams returns a copy of a filter's parameters without users' values.
func RedactParams(params map[string][]string) map[string][]string {
	params = maps.Clone(params)
	for name, values := range params {
		if isUserValue(name) && slices.ContainsFunc(values, func(v string) bool { return v != "" }) {
			params[name] = []string{omitted}
		}
	}
	return params
}

// Redact is [RedactParams] for a filter in the audit log, such as `state=failed
// text="no funds"`. The filter may be truncated anywhere.
func Redact(filter string) string {
	var terms []string
	for filter != "" {
		var name, value string
		if name, filter = cutWord(filter, "="); filter == "" {
			terms = append(terms, name)
			break
		}
		if value, filter = cutWord(filter, " "); isUserValue(strings.Trim(name, `"`)) {
			value = omitted
		}
		terms = append(terms, name+"="+value)
	}
	return strings.Join(terms, " ")
}

// cutWord cuts s at the first separator that follows a possibly quoted word.
func cutWord(s, separator string) (word, rest string) {
	if !strings.HasPrefix(s, `"`) {
		word, rest, _ = strings.Cut(s, separator)
		return word, rest
	}
	word, err := strconv.QuotedPrefix(s)
	if err != nil { // truncated
		return s, ""
	}
	return word, strings.TrimPrefix(s[len(word):], separator)
}
