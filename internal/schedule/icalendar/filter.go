package icalendar

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// An EventFilter selects events. A pattern is text to find in SUMMARY, or in the property
// that it names, as in "DESCRIPTION:Public holiday". Case is ignored.
type EventFilter struct {
	Match []string // if set, an event must match one of these
	Skip  []string // an event must match none of these
}

// IsZero reports whether f has no patterns.
func (f EventFilter) IsZero() bool { return len(f.Match)+len(f.Skip) == 0 }

const maxPatterns = 100

var (
	propertyPrefix = regexp.MustCompile(`(?i)^(SUMMARY|DESCRIPTION|CATEGORIES|LOCATION|STATUS|TRANSP|CLASS|UID|X-[A-Z0-9-]+):`)

	// workdayText matches the ways in which Chinese feeds label a make-up working
	// day. It does not match 不上班 or 停止上班, which mean a day off.
	workdayText = regexp.MustCompile(`[补補]班|(^|[^不止])上班|[（(【]班[）)】]|` + appleWorkday)
)

// appleWorkday is the X-APPLE-SPECIAL-DAY value for a day worked to offset a holiday.
const appleWorkday = "ALTERNATE-WORKDAY"

// A propertySubstringFilter maps property names to the lowercase strings to find in them.
type propertySubstringFilter map[string][]string

func parsePatterns(patterns []string) (propertySubstringFilter, *Error) {
	set := make(propertySubstringFilter)
	for _, text := range patterns {
		name := "SUMMARY"
		if m := propertyPrefix.FindStringSubmatch(text); m != nil {
			name, text = strings.ToUpper(m[1]), text[len(m[0]):]
		}
		if text = strings.TrimSpace(text); text == "" || len(patterns) > maxPatterns {
			return nil, &Error{Msg: "the match and skip filters each take up to 100 patterns, which must not be empty"}
		}
		set[name] = append(set[name], strings.ToLower(text))
	}
	return set, nil
}

// search applies the filter to an event. The result maps the name of each filtered
// property to whether it matches. Properties that the event lacks have no entry.
func (s propertySubstringFilter) search(c *component) (map[string]bool, *Error) {
	if len(s) == 0 {
		return nil, nil
	}
	found := make(map[string]bool)
	for _, p := range c.props {
		if s[p.name] == nil {
			continue
		}
		if !utf8.ValidString(p.value) {
			return nil, &Error{Line: p.line, Msg: "cannot select events by text in this encoding: save the file as UTF-8"}
		}
		value := strings.ToLower(unescaper.Replace(p.value))
		found[p.name] = found[p.name] || slices.ContainsFunc(s[p.name], func(text string) bool { return strings.Contains(value, text) })
	}
	return found, nil
}

// matches reports whether any property of an event matches the filter. own maps each
// of the event's filtered properties, by name, to whether it matches. series is the
// same map for the event's recurring series.
func (s propertySubstringFilter) matches(own, series map[string]bool) bool {
	for name := range s {
		// An event inherits from its series any property that it lacks.
		if found, present := own[name]; found || !present && series[name] {
			return true
		}
	}
	return false
}
