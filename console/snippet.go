package console

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/escapement-go/scheduler"
)

// goSnippet renders a bulk action as Go code for users to copy.
func goSnippet(action string, states []string, f *runMatcher) string {
	if len(states) == 0 && action == "retry" { // without the edition, RetryMany would select more
		states = []string{"failed", "expired", "retrying"}
	}
	var constants []string
	for _, state := range states {
		if state != "retrying" {
			constants = append(constants, "scheduler."+strings.ToUpper(state[:1])+state[1:])
		}
	}

	var b strings.Builder
	if !f.Parent.IsZero() {
		fmt.Fprintf(&b, "parent, err := scheduler.ParseRunID(%q)\n", f.Parent)
	}
	method := map[string]string{"retry": "RetryMany", "cancel": "CancelMany", "delete": "DeleteMany"}[action]
	fmt.Fprintf(&b, "n, err := s.%s(ctx, scheduler.RunFilter{\n", method)
	if len(constants) > 0 {
		fmt.Fprintf(&b, "\tStates: []scheduler.RunState{%s},", strings.Join(constants, ", "))
		if f.retrying != nil && !*f.retrying {
			b.WriteString(" // includes retrying runs")
		}
		b.WriteString("\n")
	}
	if len(constants) < len(states) {
		b.WriteString("\tRetrying: true,\n")
	}
	b.WriteString(goFilterFields(f) + "})\n")
	return b.String()
}

// goFilterFields renders a run filter's fields, except the states, as Go code.
func goFilterFields(f *runMatcher) string {
	return goFields([]goField{
		{"Tasks", len(f.Tasks) > 0, fmt.Sprintf("%#v", f.Tasks)},
		{"Queues", len(f.Queues) > 0, fmt.Sprintf("%#v", f.Queues)},
		{"Tenants", len(f.Tenants) > 0, fmt.Sprintf("%#v", f.Tenants)},
		{"Workers", len(f.Workers) > 0, fmt.Sprintf("%#v", f.Workers)},
		{"Schedule", f.Schedule != "", strconv.Quote(f.Schedule)},
		{"Parent", !f.Parent.IsZero(), "parent"},
		{"Meta", len(f.Meta) > 0, fmt.Sprintf("%#v", f.Meta)},
		{"Key", f.Key != "", strconv.Quote(f.Key)},
		{"UniqueKey", f.UniqueKey != "", strconv.Quote(f.UniqueKey)},
		{"Text", f.text != "", strconv.Quote(f.text)},
		{"Cause", f.Cause != "", strconv.Quote(f.Cause)},
		{"Took", f.minDuration > 0, goDuration(f.minDuration)},
		{"From", !f.From.IsZero(), fmt.Sprintf("time.UnixMilli(%d)", f.From.UnixMilli())},
		{"To", !f.To.IsZero(), fmt.Sprintf("time.UnixMilli(%d)", f.To.UnixMilli())},
	})
}

// goScheduleSnippet is [goSnippet] for schedules.
func goScheduleSnippet(action string, f *scheduler.ScheduleFilter) string {
	fields := goFields([]goField{
		{"Tenants", len(f.Tenants) > 0, fmt.Sprintf("%#v", f.Tenants)},
		{"Tasks", len(f.Tasks) > 0, fmt.Sprintf("%#v", f.Tasks)},
		{"Queues", len(f.Queues) > 0, fmt.Sprintf("%#v", f.Queues)},
		{"Prefix", f.Prefix != "", strconv.Quote(f.Prefix)},
		{"Text", f.Text != "", strconv.Quote(f.Text)},
		{"Paused", f.Paused != nil, fmt.Sprintf("new(%t)", f.Paused != nil && *f.Paused)},
		{"Failing", f.Failing, "true"},
	})
	return fmt.Sprintf("counts, err := s.%sSchedules(ctx, scheduler.ScheduleFilter{\n%s})\n", strings.ToUpper(action[:1])+action[1:], fields)
}

type goField struct {
	name  string
	isSet bool
	value string
}

func goFields(fields []goField) string {
	var b strings.Builder
	for _, field := range fields {
		if field.isSet {
			fmt.Fprintf(&b, "\t%s: %s,\n", field.name, field.value)
		}
	}
	return b.String()
}

// goDuration formats d as a Go expression, such as 1500 * time.Millisecond.
func goDuration(d time.Duration) string {
	switch {
	case d%time.Second == 0:
		return fmt.Sprintf("%d * time.Second", d/time.Second)
	case d%time.Millisecond == 0:
		return fmt.Sprintf("%d * time.Millisecond", d/time.Millisecond)
	default:
		return fmt.Sprintf("%d * time.Nanosecond", d)
	}
}
