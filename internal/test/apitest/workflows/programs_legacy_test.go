//go:build legacy

package workflows_test

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
)

// This file replaces level2_test.go, retries_test.go and replay_helpers_test.go for a
// release that lacks those features.

func level2Options(*op) []scheduler.StepOption { return nil }

func (*execution) level3Options() []scheduler.StepOption { return nil }
func (*execution) brokenError(*op) error                 { return errBroken }
func (*execution) checkTypedError(*op, error)            {}
func (*execution) logStatement(context.Context, *op)     {}
func (*execution) reportTime(context.Context, *op) error { return nil }

func receiveNamed(context.Context, *op) (int, error) { return 0, errors.ErrUnsupported }

func raceTimer(context.Context, *op, time.Duration) (bool, error) {
	return false, errors.ErrUnsupported
}

func (*execution) race(context.Context, *op) error { return errors.ErrUnsupported }

func (*execution) callUpdate(context.Context, *op) error  { return errors.ErrUnsupported }
func (*execution) serveUpdate(context.Context, *op) error { return errors.ErrUnsupported }

func (*execution) checkUnread(scheduler.Run) error { return nil }

func (*execution) narrate(context.Context, string) {}

func (*execution) checkStream(context.Context, *scheduler.Scheduler, scheduler.Run) error { return nil }

func (*execution) retryCleanup(context.Context, *scheduler.Scheduler, scheduler.Run, bool) error {
	return nil
}

func (x *execution) retry(ctx context.Context, s *scheduler.Scheduler, id scheduler.RunID) error {
	err := s.RetryNow(ctx, id)
	if err == nil {
		_, err = x.await(ctx, s, id, 0)
	}
	return err
}
