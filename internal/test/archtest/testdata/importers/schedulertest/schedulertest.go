// Package schedulertest tests an application.
package schedulertest

import (
	"context"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/schedulertest"
)

func Test(t *testing.T) {
	schedulertest.Run(t, func(_ *testing.T, s *schedulertest.Scheduler) { s.Advance(time.Hour) })
	_, _ = schedulertest.Call(t, func(_ context.Context, in string) (string, error) { return in, nil }, "")
	_ = schedulertest.NewClient(t)
}
