package schedulertest_test

import (
	"context"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/schedulertest"
)

func TestLongRealIO_LogsASkippedDeadline(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			guarded, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			for _, ctx := range []context.Context{guarded, t.Context()} {
				for _, delay := range []time.Duration{time.Minute, 5 * time.Hour} {
					valueOf(valueOf(subject.Enqueue(ctx, s, 0, scheduler.In(delay))).Wait(ctx))
				}
			}
		}, schedulertest.RealIO(), withSubject(succeed))
		return
	}

	cmd := childCommand(t)
	cmd.Args = append(cmd.Args, "-test.v")
	out, err := cmd.CombinedOutput()
	notices := regexp.MustCompile(`the wait at .*skipper_deadlines_test.go:\d+ skipped further`).FindAll(out, -1)
	if err != nil || len(notices) != 1 {
		t.Errorf("got %v and %d notices, want success and 1. Output:\n%s", err, len(notices), out)
	}
}
