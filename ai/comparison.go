package ai

import (
	"context"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler"
)

// compareWithLastSuccess compares run with the last success, and redacts the result.
// It returns nil unless run has failed or is retrying, and an earlier one succeeded.
func compareWithLastSuccess(ctx context.Context, sched *scheduler.Scheduler, redact *redactor, run *scheduler.Run) (*scheduler.RunComparison, error) {
	const maxLineBytes, maxValueBytes = 300, 2000
	if run.Cause() == "" {
		return nil, nil
	}
	c, err := sched.CompareWithLastSuccess(ctx, run.ID)
	if err != nil || c.LastSuccess.IsZero() {
		return nil, err
	}

	for i, change := range c.Changes {
		c.Changes[i].From, c.Changes[i].To = redact.excerpt(change.From, maxValueBytes), redact.excerpt(change.To, maxValueBytes)
	}
	text := redact.clean(strings.Join(c.NewLines, "\n")) // a key spans several lines
	c.NewLines = nil
	for line := range strings.Lines(text) {
		c.NewLines = append(c.NewLines, truncateText(strings.TrimSuffix(line, "\n"), maxLineBytes))
	}
	return &c, nil
}

// addLatestComparison compares the newest matching run that has an outcome, if it failed.
func (b *reportBuilder) addLatestComparison(ctx context.Context, r *Report, filter scheduler.RunFilter) error {
	filter.States, filter.Retrying = []scheduler.RunState{scheduler.Succeeded, scheduler.Failed}, true
	run, err := newestRun(ctx, b.sched, filter)
	if err != nil {
		return err
	}
	return b.addComparison(ctx, r, &run)
}

// addComparison quotes neither commands nor logs in r.Text, because the console shows that
// to users who may not read them.
func (b *reportBuilder) addComparison(ctx context.Context, r *Report, run *scheduler.Run) error {
	c, err := compareWithLastSuccess(ctx, b.sched, b.redact, run)
	if c == nil {
		return err
	}
	r.SinceLastSuccess = c

	var changed []string
	for _, change := range c.Changes {
		text := "the " + strings.ReplaceAll(change.Field, "_", " ")
		if change.Field != "command" {
			text += fmt.Sprintf(" (from %s to %s)", change.From, change.To)
		}
		changed = append(changed, text)
	}
	if len(c.NewLines) > 0 {
		changed = append(changed, "the log output")
	}
	if len(changed) > 0 {
		r.addSentence("Changed since the last success at %s: %s", c.SucceededAt.UTC().Format("2006-01-02 15:04:05 MST"), strings.Join(changed, ", "))
	}
	return nil
}
