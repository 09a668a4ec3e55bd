package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"time"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/store"
)

// A Handler executes an attempt. Its context is canceled when the attempt must stop
// ([context.Cause] gives the reason) and after it returns. The pool takes ownership
// of the result; see the package documentation for errors. The goroutine is reused,
// so a handler must revert changes such as runtime.LockOSThread.
type Handler func(ctx context.Context, x *Execution) (result []byte, err error)

// Config configures a [Pool]. Zero durations and sizes select the defaults.
type Config struct {
	Slots    int                // concurrency, excluding slots reserved for critical runs; at least 1
	Handlers map[string]Handler // by task
	Has      []store.Use        // resources; see [Execution.Units]
	Host     any                // returned by [Execution.Host]

	// Batched holds the tasks whose handlers call [Batch.Do]. Their timeouts and
	// [Observer].Started wait for the call of the batch function.
	Batched map[string]bool

	// Report commits the outcomes of attempts. Stale reports are not an error.
	// After an error the same reports are retried in order, with backoff up to one
	// second. Calls are serialized. It must return when ctx is done, and must not
	// retain the slice.
	Report func(ctx context.Context, reports []store.Report) error
	// ReportLost also reports an attempt whose handler returns no error although its lease
	// was lost. That report is [store.OutcomeCanceled] and has the result, or JSON null.
	ReportLost bool
	// Checkpoint commits a checkpoint, or returns [ErrLeaseLost] for a stale lease.
	// It may be called concurrently.
	Checkpoint func(ctx context.Context, c store.Checkpoint) error
	// Append, if set, commits stream items, and returns the codes of [store.AppendItems],
	// or nil if all are OK. Without appends, it only checks that the cluster supports
	// streams. Errors are retried, except for [ErrLeaseLost], [store.ErrInvalid] and
	// [store.ErrPayloadTooLarge]. It must return when ctx is done.
	Append func(ctx context.Context, appends []store.Append) ([]store.Code, error)

	// Yield, if set, stops counting a run against its concurrency limits while its
	// handler waits. Once back is closed, it blocks until the limits admit the run
	// again. After an error the handler must not continue. It must return when ctx is done.
	Yield func(ctx context.Context, run *store.Run, back <-chan struct{}) error

	// OnCapacity, if set, receives [Pool.Capacity] when that changes by more than
	// an eighth, a handler yields or resumes, or the pool drains. Calls are
	// serialized. It must not block, but may call the pool.
	OnCapacity func(capacity int)

	// Codec, if set, encodes results and checkpoints, and decodes inputs and checkpoints.
	Codec Codec

	Observer Observer
	Logger   *slog.Logger     // for the pool itself; must not block; default: discard
	Now      func() time.Time // wall clock for reports; default: time.Now

	// HandlerLogger backs [Execution.Logger]. Only handlers call it, so it may
	// block. Default: Logger.
	HandlerLogger *slog.Logger
	// Log, if set, receives run logs from [Execution.Logger] and [Execution.Output].
	Log *runlog.Sender

	MaxResult     int // bytes of a handler's result; default 256 KiB
	MaxCheckpoint int // bytes of an encoded checkpoint; default 256 KiB
	MaxError      int // bytes before an error is truncated; default 8 KiB, at least 256

	// Asleep returns the machine's cumulative suspend time, for [Pool.StartUntil].
	// Default: [clock.Asleep].
	Asleep func() time.Duration

	// StuckAfter is how long a handler may ignore cancellation before it is
	// reported as stuck. Default 10 s.
	StuckAfter time.Duration
	// Grace is how long handlers have to return after a drain times out, and again
	// for their reports to be delivered. Default 5 s.
	Grace time.Duration
}

// An Observer receives callbacks about attempts, concurrently and outside of locks.
// Each may be nil, must be fast and must not panic.
type Observer struct {
	// Started is called just before the handler; late is the time since the attempt was due.
	Started func(run *store.Run, late time.Duration)
	// Reported is called when an executed attempt's report is committed, with the
	// time since the attempt finished.
	Reported func(delay time.Duration)
	// Finished is called after the handler exits with err, before the report is
	// sent. The report's Outcome is 0 if the lease was lost.
	Finished func(x *Execution, report store.Report, err error)
}

const (
	defaultMaxResult  = 256 << 10
	defaultMaxError   = 8 << 10
	minMaxError       = 256
	defaultStuckAfter = 10 * time.Second
	defaultGrace      = 5 * time.Second
)

func (c Config) complete() (Config, error) {
	var errs []error
	invalid := func(format string, args ...any) {
		errs = append(errs, fmt.Errorf("config: "+format, args...))
	}

	if c.Slots < 1 {
		invalid("Slots must be at least 1, got %d", c.Slots)
	}
	if c.Report == nil {
		invalid("Report is required")
	}
	if c.Checkpoint == nil {
		invalid("Checkpoint is required")
	}
	for task, h := range c.Handlers {
		if h == nil {
			invalid("handler of task %q is nil", task)
		}
	}
	if c.MaxResult < 0 || c.MaxCheckpoint < 0 || c.MaxError < 0 || c.StuckAfter < 0 || c.Grace < 0 {
		invalid("MaxResult, MaxCheckpoint, MaxError, StuckAfter and Grace must not be negative")
	}

	c.Handlers, c.Batched = maps.Clone(c.Handlers), maps.Clone(c.Batched)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.HandlerLogger = cmp.Or(c.HandlerLogger, c.Logger)

	if c.Asleep == nil {
		c.Asleep = clock.Asleep
	}

	c.MaxResult = cmp.Or(c.MaxResult, defaultMaxResult)
	c.MaxCheckpoint = cmp.Or(c.MaxCheckpoint, defaultMaxResult)
	c.MaxError = max(cmp.Or(c.MaxError, defaultMaxError), minMaxError)
	c.StuckAfter = cmp.Or(c.StuckAfter, defaultStuckAfter)
	c.Grace = cmp.Or(c.Grace, defaultGrace)
	return c, errors.Join(errs...)
}

const (
	keyRun      = "run_id"
	keyTask     = "task"
	keyAttempt  = "attempt"
	keyFence    = "fence"
	keyOutcome  = "outcome"
	keyTook     = "took"
	keyIgnored  = "ignored"
	keyStack    = "stack"
	keyLeftOut  = "left_out" // a count
	keyReports  = "reports"
	keyRuns     = "runs"
	keyError    = "error"
	keyPanicked = "panicked"
	keySource   = "source"
	keyText     = "text"
)
