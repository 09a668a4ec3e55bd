package schedules_test

import (
	"context"
	"slices"
	"testing"

	"github.com/escapement-go/scheduler"
)

func TestLint_ReportsScheduleFileWarnings(t *testing.T) {
	s, err := scheduler.New()
	if err != nil {
		t.Fatal(err)
	}
	found, err := s.Lint(t.Context(), scheduler.WithScheduleSource("db", func(context.Context) ([]byte, error) {
		return []byte("schedules:\n- {id: a, task: t, every: 1h, attempts: 0}"), nil
	}))
	if err != nil || !slices.ContainsFunc(found, func(f scheduler.Finding) bool {
		return f.Rule == "schedule-file" && f.Severity == scheduler.Warning && f.Schedule == "a" && f.Where == "db:2:41"
	}) {
		t.Errorf("Lint = %+v, %v, want a warning at db:2:41", found, err)
	}
}
