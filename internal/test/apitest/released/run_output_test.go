package released_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// loggedLines waits for a run to finish, and returns its log lines from one source.
func loggedLines(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, source string) (lines []string) {
	t.Helper()
	for _, line := range apitest.Collect(t, s.Logs(t.Context(), id, scheduler.LogFilter{Follow: true})) {
		if line.Source == source {
			lines = append(lines, line.Text)
		}
	}
	return lines
}

func TestOutput_SlowLineStaysWhole(t *testing.T) {
	runApp(t, func(t *testing.T, a *app) {
		a.deploy(scheduler.WithFunc(notice, func(ctx context.Context, _ string) error {
			out := scheduler.Current(ctx).Output()
			fmt.Fprint(out, "recipients: ")
			err := work(ctx, 2*time.Minute)
			fmt.Fprintln(out, 42)
			return err
		}))
		apitest.WantLines(t, "log", loggedLines(t, a.Scheduler, a.enqueue(notice.With("")), "output"), "recipients: 42")
	})
}
