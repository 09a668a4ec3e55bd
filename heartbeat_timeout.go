package scheduler

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/worker"
)

// ErrHeartbeatTimeout means that an attempt reported no progress for its
// [HeartbeatTimeout]. It matches the cause of the handler's context, which also matches
// [ErrTimeout], and the [RunError] of a run whose last attempt failed that way.
var ErrHeartbeatTimeout = worker.ErrHeartbeatTimeout

// HeartbeatTimeout fails an attempt that goes for d without calling [Execution.Progress]
// or [Execution.Checkpoint]. The failure uses one attempt, and the next one resumes from
// the last checkpoint. The default, 0, is no limit.
//
// Every workflow call, such as declaring a step, and [Stream.Append] count as progress
// too. The clock stops while the handler is in [Future.Wait], [WaitAny] or
// [Scheduler.Lock], so a workflow does not time out waiting for its steps. Steps do not
// inherit the option.
//
// The handler's context is canceled with [ErrHeartbeatTimeout]. If the handler does not
// return within d or 10 seconds, whichever is shorter, the worker abandons it: the run is
// retried while that goroutine may still be executing, and its result is discarded. An
// [Exclusive] run is never abandoned. An [AtMostOnce] run fails with an unknown outcome.
//
// The option requires format level 3; see [ErrFormatLevel]. Workers of earlier releases
// do not enforce it, and the node that they connect to logs a warning.
func HeartbeatTimeout(d time.Duration) RunOption {
	return runOption(func(s *runSettings) {
		if d < 0 {
			s.check(fmt.Errorf("HeartbeatTimeout must not be negative, got %v: %w", d, ErrInvalid))
		}
		s.spec.HeartbeatTimeout, s.own = int64(d), s.own|runspec.OwnHeartbeatTimeout
	})
}

// A heartbeatTimeoutError is the cause of a run's end that also matches [ErrHeartbeatTimeout].
type heartbeatTimeoutError struct{ error }

func (e heartbeatTimeoutError) Unwrap() []error { return []error{e.error, ErrHeartbeatTimeout} }
