package forecast

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
)

// calendarNotice is how long before a new year a calendar without its events is reported.
const calendarNotice = 30 * 24 * time.Hour

// lintEndedCalendars reports the iCalendar files of rule that have run out of events.
//
// Holidays are published by the year, so a file counts as current for most of the year of its
// last event. Beside a current file, an ended one is only a note: there may be one per year.
func lintEndedCalendars(rule *trigger.CompiledTrigger, now time.Time) (findings []cron.Finding) {
	files := slices.Concat(rule.ExcludedICS(), rule.WorkingDaysICS())
	for _, c := range files {
		last := c.End.Add(-time.Nanosecond)
		if last.Before(now) && last.Year() < now.Add(calendarNotice).Year() {
			text := fmt.Sprintf(message.LintCalendarEnded, last.Format(time.DateOnly))
			findings = append(findings, cron.Finding{Severity: cron.Note, Rule: RuleCalendar, Text: text})
		}
	}

	if len(findings) == len(files) {
		for i := range findings {
			findings[i].Severity = cron.Warning
		}
	}
	return findings
}
