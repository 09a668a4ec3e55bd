package telemetry

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A failureLog logs failed attempts without flooding the log. The first occurrence
// of a failure is logged immediately. Repeats are summarized once per second, in a
// record with the latest occurrence and the number suppressed.
type failureLog struct {
	log *slog.Logger

	mu     sync.Mutex                              // guards recent
	recent map[failureDedupKey]*suppressedFailures // failures logged within the last second; nil once closed
}

type failureDedupKey struct{ message, task, text string }

type suppressedFailures struct {
	newest failedAttempt
	n      int
}

type failedAttempt struct {
	level slog.Level
	failureDedupKey
	stack string
	run   *store.Run
	next  time.Duration
}

const (
	failuresEvery = time.Second
	maxKinds      = 1000    // beyond this, failures are keyed by message only
	maxText       = 1 << 10 // bytes of an error, and of a stack
)

const (
	keyTask    = "task"
	keyRun     = "run_id"
	keyAttempt = "attempt"
	keyOf      = "of" // the number of the last attempt, if all fail
	keyNext    = "next"
	keyLeftOut = "left_out"
	keyError   = "error"
	keyStack   = "stack"
)

const (
	workerLost  = "worker lost during attempt"
	interrupted = "attempt interrupted; run will restart"
	misfit      = "workflow code does not match its recorded steps"
	unread      = "cannot decode input; attempt not counted"
)

// Failed logs an unsuccessful attempt, unless it was canceled. r is the run after
// the attempt, and next is its retry delay.
func (t *Telemetry) Failed(r *store.Run, outcome store.Outcome, next time.Duration) {
	if t == nil || t.lines == nil {
		return
	}
	f := failedAttempt{level: slog.LevelWarn, run: r, next: next}
	f.task = r.Spec.Task
	panicked := false
	if m := r.More; m != nil {
		f.text, panicked = m.Error, m.Panicked
	}

	switch {
	case r.State == store.Failed:
		f.level, f.message = slog.LevelError, "run failed permanently"
	case outcome == store.OutcomeCrashed:
		f.message = workerLost
	case outcome == store.OutcomeInterrupted: // omit the previous attempt's error
		f.level, f.message, f.text = slog.LevelInfo, interrupted, ""
	case outcome != store.OutcomeFailed && outcome != store.OutcomeRetryAfter && outcome != store.OutcomeUnreadable && outcome != store.OutcomeMisfit:
		return
	case outcome == store.OutcomeMisfit:
		f.message = misfit
	case outcome == store.OutcomeUnreadable:
		f.message = unread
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
			f.text, f.stack = text, cut("goroutine "+stack)
		}
	}
	f.text = cut(f.text)
	t.failures.add(f)
}

func cut(text string) string {
	if len(text) <= maxText {
		return text
	}
	const mark = "…"
	return strings.ToValidUTF8(text[:maxText-len(mark)], "") + mark
}

func (l *failureLog) add(f failedAttempt) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.recent == nil {
		return
	}
	kind := f.failureDedupKey
	if l.recent[kind] == nil && len(l.recent) >= maxKinds {
		kind = failureDedupKey{message: f.message}
	}
	if h := l.recent[kind]; h != nil {
		h.newest = f
		h.n++
		return
	}
	l.recent[kind] = new(suppressedFailures)
	l.write(f, 0)
	time.AfterFunc(failuresEvery, func() { l.secondOver(kind) })
}

// secondOver logs the duplicates of a failure suppressed in the last second.
func (l *failureLog) secondOver(kind failureDedupKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := l.recent[kind]
	switch {
	case h == nil: // closed
	case h.n == 0:
		delete(l.recent, kind)
	default:
		l.release(h)
		time.AfterFunc(failuresEvery, func() { l.secondOver(kind) })
	}
}

// close logs the failures that rate limiting has suppressed.
func (l *failureLog) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, h := range l.recent {
		if h.n > 0 {
			l.release(h)
		}
	}
	l.recent = nil
}

func (l *failureLog) release(h *suppressedFailures) {
	held := *h
	*h = suppressedFailures{} // first, since write may recurse
	l.write(held.newest, held.n-1)
}

// write logs the failed attempt f. suppressed is the number of duplicates that rate
// limiting dropped. If the run has failed permanently, its pending records are
// written first, to keep the log in order.
func (l *failureLog) write(f failedAttempt, leftOut int) {
	r := f.run
	if r.State == store.Failed {
		for _, h := range l.recent {
			if h.n > 0 && h.newest.run.ID == r.ID {
				l.release(h)
			}
		}
	}

	attrs := []slog.Attr{slog.String(keyTask, f.task), slog.String(keyRun, r.ID.String())}
	if f.message != misfit { // its attempt number is reused
		attrs = append(attrs, slog.Uint64(keyAttempt, uint64(r.Attempt)))
	}

	if r.State != store.Failed {
		// Only handler failures count against the attempt limit.
		if limit := r.Spec.Retry.Attempts; limit != store.Unlimited && !slices.Contains([]string{workerLost, interrupted, misfit, unread}, f.message) {
			attrs = append(attrs, slog.Uint64(keyOf, uint64(r.Attempt)+uint64(limit-min(r.Failures, limit))))
		}
		if r.Due != store.Never { // otherwise only its cleanup remains
			attrs = append(attrs, slog.Duration(keyNext, f.next.Round(time.Millisecond)))
		}
	}

	if leftOut > 0 {
		attrs = append(attrs, slog.Int(keyLeftOut, leftOut))
	}
	if f.text != "" {
		attrs = append(attrs, slog.String(keyError, f.text))
	}
	if f.stack != "" {
		attrs = append(attrs, slog.String(keyStack, f.stack))
	}
	l.log.LogAttrs(noSpan, f.level, f.message, attrs...) //nolint:sloglint // it is one of the constants above
}
