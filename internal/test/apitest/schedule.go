package apitest

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

// Ledger formats a schedule's ticks in [from, to). Times are relative to Epoch.
func Ledger(t *testing.T, s *scheduler.Scheduler, id string, from, to time.Duration) []string {
	t.Helper()
	var lines []string
	for _, tick := range Collect(t, s.Ticks(t.Context(), id, Epoch.Add(from), Epoch.Add(to))) {
		line := tick.Nominal.Sub(Epoch).String()
		if !tick.Until.IsZero() {
			line += "…" + tick.Until.Sub(Epoch).String()
		}
		line += " " + tick.Outcome.String()
		if tick.Late > 0 {
			line += " late " + tick.Late.String()
		}
		if tick.Reason != "" {
			line += ": " + tick.Reason
		}
		lines = append(lines, line)
	}
	return lines
}

// MustSchedule schedules Echo and fails the test on error.
func MustSchedule(t *testing.T, s *scheduler.Scheduler, id string, trigger scheduler.Trigger, opts ...scheduler.ScheduleOption) {
	t.Helper()
	if err := s.Schedule(t.Context(), id, trigger, Echo.With(id), opts...); err != nil {
		t.Fatalf("Schedule: %v", err)
	}
}
