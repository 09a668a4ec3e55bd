package ai

import (
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler"
)

// This file shortens tool results without hiding failures.

const maxNestedItems = 30

// shortenLists replaces items of each long list in decoded JSON with counts, in place. It also
// drops health reasons, which repeat the problems.
func shortenLists(v any) any {
	switch v := v.(type) {
	case map[string]any:
		if v["problems"] != nil {
			delete(v, "reasons")
		}
		for name, value := range v {
			v[name] = shortenLists(value)
		}
	case []any:
		if len(v) > maxNestedItems {
			v = shortenList(v)
		}
		for i := range v {
			v[i] = shortenLists(v[i])
		}
		return v
	}
	return v
}

// shortenList keeps [maxNestedItems] items in their order, and puts a count in each gap. It keeps
// both ends, either of which may be the newest, then failures, and then other items near the ends.
func shortenList(list []any) (short []any) {
	keep, room := make([]bool, len(list)), maxNestedItems-2
	keep[0], keep[len(list)-1] = true, true
	for _, failuresOnly := range []bool{true, false} {
		for n := 0; n < len(list) && room > 0; n++ {
			i := n / 2
			if n%2 == 1 {
				i = len(list) - 1 - i
			}
			if !keep[i] && (!failuresOnly || isFailure(list[i])) {
				keep[i] = true
				room--
			}
		}
	}

	next := 0
	for i, item := range list {
		if !keep[i] {
			continue
		}
		if i > next {
			short = append(short, fmt.Sprintf("%d more omitted", i-next)+describeFailures(list[next:i]))
		}
		short, next = append(short, item), i+1
	}
	return short
}

// describeFailures returns a clause that counts the failures among omitted items, or "".
func describeFailures(omitted []any) string {
	n := 0
	for _, item := range omitted {
		if isFailure(item) {
			n++
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("; %d of the omitted items did not succeed", n)
}

var failureWords = []string{"failed", "expired", "canceled", "skipped", "missed", "blocked"}

// isFailure reports whether an item of decoded JSON is a run, step, attempt or tick that did not succeed.
func isFailure(item any) bool {
	fields, _ := item.(map[string]any)
	state, _ := fields["state"].(string)
	outcome, _ := fields["outcome"].(string)
	return fields["error"] != nil || fields["retrying"] != nil || slices.Contains(failureWords, state) || slices.Contains(failureWords, outcome)
}

// condenseExplanation removes the open gates that have no reason, and replaces each repeated error
// of an attempt with a reference.
func condenseExplanation(e *scheduler.Explanation) {
	e.Gates = slices.DeleteFunc(e.Gates, func(g scheduler.Gate) bool { return g.Open && g.Reason == "" })

	references := map[string]string{e.Run.Error: "(same as the run's error)"}
	for i := range e.Run.Attempts {
		at := &e.Run.Attempts[i]
		if reference, repeated := references[at.Error]; !repeated {
			references[at.Error] = fmt.Sprintf("(same as attempt %d)", at.Number)
		} else if at.Error != "" {
			at.Error = reference
		}
	}
}
