//go:build legacy

package programs_test

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
)

// This file replaces level2_test.go for a release that lacks those features.

func level2Options(*op) []scheduler.StepOption { return nil }

func receiveNamed(context.Context, *op) (int, error) { return 0, errors.ErrUnsupported }

func raceTimer(context.Context, *op, time.Duration) (bool, error) {
	return false, errors.ErrUnsupported
}

func (*execution) race(context.Context, *op) error { return errors.ErrUnsupported }

func (*execution) checkUnread(scheduler.Run) error { return nil }

func (*execution) retryCleanup(context.Context, *scheduler.Scheduler, scheduler.Run, bool) error {
	return nil
}
