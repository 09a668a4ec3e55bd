package telemetry

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/internal/redact"
	"github.com/escapement-go/scheduler/store"
)

// A dedupingFailureLogger logs failed attempts without flooding the log. The first occurrence
// of a failure is logged immediately. Repeats are summarized once per second, in a
// record with the latest occurrence and the number suppressed.
type dedupingFailureLogger struct {
	log *slog.Logger

	mu     sync.Mutex                              // guards recent
	recent map[failureDedupKey]*suppressedFailures // failures logged within the last second; nil once closed
}

type failureDedupKey struct{ message, task, workflow, text string }

type suppressedFailures struct {
	newest failedAttempt
	n      int
}

type failedAttempt struct {
	level slog.Level
	failureDedupKey
	stack      string
	run        *store.Run
	retryDelay time.Duration
}

const (
	failureLogInterval = time.Second
	maxFailureKeys     = 1000    // beyond this, failures are keyed by message only
	maxErrorBytes      = 1 << 10 // bytes of an error, and of a stack
)

const (
	keyTask        = "task"
	keyRun         = "run_id"
	keyStep        = "step"
	keyWorkflow    = "workflow"
	keyWorkflowRun = "workflow_run_id"
	keyAttempt     = "attempt"
	keyLastAttempt = "of" // the number of the last attempt, if all fail
	keyRetryDelay  = "next"
	keySuppressed  = "left_out"
	keyError       = "error"
	keyStack       = "stack"
)

const (
	msgWorkerLost       = "worker lost during attempt"
	msgInterrupted      = "attempt interrupted; run will restart"
	msgWorkflowMismatch = "workflow code does not match its recorded steps"
	msgUndecodableInput = "cannot decode input; attempt not counted"
)

// Failed logs an unsuccessful attempt, unless it was canceled. r is the run after
// the attempt. If it is a step, parent is its workflow, or nil if that has finished.
func (t *Telemetry) Failed(r, parent *store.Run, outcome store.Outcome, retryDelay time.Duration) {
	if t == nil || t.logs == nil {
		return
	}
	f := failedAttempt{level: slog.LevelWarn, run: r, retryDelay: retryDelay}
	f.task = r.Spec.Task
	if parent != nil {
		f.workflow = parent.Spec.Task
	}
	panicked := false
	if m := r.More; m != nil {
		f.text, panicked = m.Error, m.Panicked
	}

	switch {
	case r.State == store.Failed:
		f.level, f.message = slog.LevelError, "run failed permanently"
	case outcome == store.OutcomeCrashed:
		f.message = msgWorkerLost
	case outcome == store.OutcomeInterrupted: // omit the previous attempt's error
		f.level, f.message, f.text = slog.LevelInfo, msgInterrupted, ""
	case outcome != store.OutcomeFailed && outcome != store.OutcomeRetryAfter && outcome != store.OutcomeUnreadable && outcome != store.OutcomeMisfit:
		return
	case outcome == store.OutcomeMisfit:
		f.message = msgWorkflowMismatch
	case outcome == store.OutcomeUnreadable:
		f.message = msgUndecodableInput
	case panicked:
		f.level, f.message = slog.LevelError, "handler panicked"
	default:
		f.message = "attempt failed"
	}
	if !t.failures.log.Enabled(noSpan, f.level) {
		return
	}

	// Stacks contain addresses, so exclude them from the key.
	if panicked {
		if text, stack, ok := strings.Cut(f.text, "\n\ngoroutine "); ok {
			f.text, f.stack = text, truncate("goroutine "+stack)
		}
	}
	f.text = truncate(f.text)
	t.failures.add(f)
}

func truncate(text string) string {
	if len(text) <= maxErrorBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxErrorBytes-len(redact.Ellipsis)], "") + redact.Ellipsis
}

func (l *dedupingFailureLogger) add(f failedAttempt) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recent == nil {
		return
	}
	key := f.failureDedupKey
	if l.recent[key] == nil && len(l.recent) >= maxFailureKeys {
		key = failureDedupKey{message: f.message}
	}
	if repeats := l.recent[key]; repeats != nil {
		repeats.newest = f
		repeats.n++
		return
	}
	l.recent[key] = new(suppressedFailures)
	l.writeLocked(f, 0)
	time.AfterFunc(failureLogInterval, func() { l.endInterval(key) })
}

// endInterval logs the duplicates of a failure suppressed in the last second.
func (l *dedupingFailureLogger) endInterval(key failureDedupKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	repeats := l.recent[key]
	switch {
	case repeats == nil: // closed
	case repeats.n == 0:
		delete(l.recent, key)
	default:
		l.flushLocked(repeats)
		time.AfterFunc(failureLogInterval, func() { l.endInterval(key) })
	}
}

// close logs the failures that rate limiting has suppressed.
func (l *dedupingFailureLogger) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, repeats := range l.recent {
		if repeats.n > 0 {
			l.flushLocked(repeats)
		}
	}
	l.recent = nil
}

func (l *dedupingFailureLogger) flushLocked(repeats *suppressedFailures) {
	pending := *repeats
	*repeats = suppressedFailures{} // first, since writeLocked may recurse
	l.writeLocked(pending.newest, pending.n-1)
}

// writeLocked logs the failed attempt f. suppressed is the number of duplicates that
// were not logged. If the run failed permanently, its earlier suppressed failures are
// logged first, to keep the log in order.
func (l *dedupingFailureLogger) writeLocked(f failedAttempt, suppressed int) {
	r := f.run
	if r.State == store.Failed {
		for _, repeats := range l.recent {
			if repeats.n > 0 && repeats.newest.run.ID == r.ID {
				l.flushLocked(repeats)
			}
		}
	}

	attrs := []slog.Attr{slog.String(keyTask, f.task), slog.String(keyRun, r.ID.String())}
	if f.message != msgWorkflowMismatch { // its attempt number is reused
		attrs = append(attrs, slog.Uint64(keyAttempt, uint64(r.Attempt)))
	}

	if r.State != store.Failed {
		// Only handler failures count against the attempt limit.
		if limit := r.Spec.Retry.Attempts; limit != store.Unlimited && !slices.Contains([]string{msgWorkerLost, msgInterrupted, msgWorkflowMismatch, msgUndecodableInput}, f.message) {
			attrs = append(attrs, slog.Uint64(keyLastAttempt, uint64(r.Attempt)+uint64(limit-min(r.Failures, limit))))
		}
		if r.Due != store.Never { // otherwise only its cleanup remains
			attrs = append(attrs, slog.Duration(keyRetryDelay, f.retryDelay.Round(time.Millisecond)))
		}
	}

	if r.Step != nil {
		attrs = append(attrs, slog.String(keyStep, r.Step.Name), slog.String(keyWorkflowRun, r.Step.Parent.String()))
	}
	if f.workflow != "" {
		attrs = append(attrs, slog.String(keyWorkflow, f.workflow))
	}
	if suppressed > 0 {
		attrs = append(attrs, slog.Int(keySuppressed, suppressed))
	}
	if f.text != "" {
		attrs = append(attrs, slog.String(keyError, f.text))
	}
	if f.stack != "" {
		attrs = append(attrs, slog.String(keyStack, f.stack))
	}
	l.logInTrace(noSpan, &f, attrs)
}

// logInTrace logs f under the span that enqueued its run. An attempt that is lost with its
// process exports no span, so only this record shows the failure in the caller's trace.
func (l *dedupingFailureLogger) logInTrace(ctx context.Context, f *failedAttempt, attrs []slog.Attr) {
	if m := f.run.More; m != nil {
		ctx = trace.ContextWithRemoteSpanContext(ctx, parseTraceContext(ctx, m.Trace).parent)
	}
	l.log.LogAttrs(ctx, f.level, f.message, attrs...) //nolint:sloglint // it is one of the constants above
}
