package scheduler

// This file keeps programs written against release 0.1.0 working.
// docs/upgrading.md lists the names that could not be kept.

import (
	"context"
	"encoding/json"
	"math"
	"reflect"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/store"
)

// DefaultAttempts is the default limit on a run's attempts.
//
// Deprecated: Leave the Attempts field of [Backoff] zero.
const DefaultAttempts = 25

// DefaultMaxPayload is the default payload limit in bytes.
//
// Deprecated: Omit [WithMaxPayload].
const DefaultMaxPayload = defaultMaxPayload

// DefaultDrainTimeout is how long shutdown waited for handlers by default in an earlier
// release (0.1.0). The default is now five seconds.
//
// Deprecated: Pass a duration to [WithDrainTimeout].
const DefaultDrainTimeout = 30 * time.Second

// DSTPolicy determines how a cron trigger handles skipped and repeated times.
//
// Deprecated: Use [cron.DSTPolicy].
type DSTPolicy = cron.DSTPolicy

// SyntaxError describes an invalid cron expression.
//
// Deprecated: Use [cron.SyntaxError].
type SyntaxError = cron.SyntaxError

// TooLargeError reports a call that does not fit in one Raft log entry.
//
// Deprecated: Test for [ErrPayloadTooLarge], or use [cluster.TooLargeError].
type TooLargeError = cluster.TooLargeError

// TriggerFunc creates the schedule of a custom trigger from its parameters.
//
// Deprecated: Pass a plain function to [WithTrigger].
type TriggerFunc = func(params json.RawMessage) (cron.Schedule, error)

// Declaration is an option that declares schedules.
//
// Deprecated: Use [Option].
type Declaration = Option

// ScheduleFinding is a result of [Scheduler.Lint].
//
// Deprecated: Use [Finding].
type ScheduleFinding = Finding

// Trial is the former name of Canary. Canary(Trial{...}) still compiles, as a conversion.
//
// Deprecated: Use [Canary] directly as a schedule option.
type Trial = Canary

// Load is the tick count for one minute of a [Scheduler.Forecast].
//
// Deprecated: Use [Count].
type Load = Count

// TickExplanation is the result of [Scheduler.ExplainTick].
//
// Deprecated: Use [Tick].
type TickExplanation = Tick

// QueueOption is the configuration passed to [WithQueue].
//
// Deprecated: Use [Queue].
type QueueOption = Queue

// QueueLimit limits a queue to n concurrent runs across all nodes. Zero means
// no limit.
//
// Deprecated: Use Queue{Limit: n}.
func QueueLimit(n uint32) QueueOption { return Queue{Limit: int(min(n, math.MaxInt32))} }

// LogKind opens the Raft log in a data directory.
//
// Deprecated: Pass a plain function to [WithLog].
type LogKind = func(dir string) (cluster.LogStore, error)

// LogSegments selects the default Raft log.
//
// Deprecated: Omit [WithLog].
var LogSegments = cluster.LogSegments

// isDefaultLog reports whether open is [LogSegments], the default kind of Raft log.
// Selecting any other kind requires a data directory.
func isDefaultLog(open LogKind) bool {
	return reflect.ValueOf(open).Pointer() == reflect.ValueOf(LogSegments).Pointer()
}

// Misfire sets the policy for missed ticks.
//
// Deprecated: Use [CatchUp] directly as a schedule option.
func Misfire(c CatchUp) ScheduleOption { return c }

// StartAt suppresses ticks before t. It leaves the end time unchanged.
//
// Deprecated: Use [Between].
func StartAt(t time.Time) ScheduleOption {
	return triggerOption(func(tr *Trigger) { tr.data.From = max(unixNanos(t), 0) })
}

// EndAt suppresses ticks at or after t. It leaves the start time unchanged.
//
// Deprecated: Use [Between].
func EndAt(t time.Time) ScheduleOption {
	return triggerOption(func(tr *Trigger) { tr.data.Until = unixNanos(t) })
}

// Trigger starts a run of a schedule immediately.
//
// Deprecated: Use [Scheduler.RunNow].
func (s *Scheduler) Trigger(ctx context.Context, id string) (RunID, error) { return s.RunNow(ctx, id) }

// OverlapError reports that a schedule's overlap policy rejected a run. It wraps
// [ErrConflict].
//
// Deprecated: Use [UniqueError], whose Key is empty in this case.
type OverlapError struct {
	Run    RunID // the unfinished run
	Reason string
}

// Error returns the reason.
func (e *OverlapError) Error() string { return e.Reason }

// Unwrap returns [ErrConflict].
func (e *OverlapError) Unwrap() error { return ErrConflict }

// As keeps errors.As working for callers that use the deprecated [OverlapError].
// When a schedule's overlap policy rejects a run, the error is a [UniqueError] whose
// Key is empty. As converts only that error to an OverlapError.
func (e errorWithExportedType) As(target any) bool {
	overlap, wanted := target.(**OverlapError)
	conflict, ok := e.typed.(*UniqueError) //nolint:errorlint // typed is never wrapped
	if !wanted || !ok || conflict.Key != "" {
		return false
	}
	*overlap = &OverlapError{Run: conflict.Holder, Reason: conflict.reason}
	return true
}

// Saved returns the run's last checkpoint as JSON, or nil if there is none. The
// caller must not modify it.
//
// Deprecated: Use [Execution.Resume] with a *[json.RawMessage].
func (x *Execution) Saved() []byte { return x.attempt.Saved() }

// Yield releases the handler's worker slot and queue permit while it waits for
// work that needs them. The handler must call resume before it continues.
// Resume blocks until both are available. If it returns an error, the handler
// has no slot and should return.
//
// Deprecated: Use [Future.Wait], which yields automatically.
func (x *Execution) Yield() (resume func(ctx context.Context) error) { return x.attempt.Yield() }

// Valid reports whether id is a version 7 UUID.
//
// Deprecated: Use [ParseRunID] to validate input, or [RunID.IsZero] to detect
// an unset ID.
func (id RunID) Valid() bool { return store.RunID(id).Valid() }

func (e *Explanation) setClosedGate() {
	for _, g := range e.Gates {
		if !g.Open {
			e.Gate, e.Until = g.Name, g.Until
			return
		}
	}
}
