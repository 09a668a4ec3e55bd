package workflow

import (
	"context"
	"log/slog"
)

// Logger returns the attempt's logger, without the records that a replay repeats.
func (t *StepTracker) Logger() *slog.Logger {
	return slog.New(replayLogHandler{t.attempt.Logger().Handler(), t})
}

// LoggedRecords returns the position that the handler has reached in its log. The worker
// reports it when the handler is suspended, and the next attempt gets it with its run.
func (t *StepTracker) LoggedRecords() uint32 { return t.logged.Load() }

// admitRecord counts a log record, and reports whether it is new.
//
// A record is old if a stored step comes later in the code. After the last such step, the
// handler may have passed any number of waits, so the count at its suspension decides.
func (t *StepTracker) admitRecord(level slog.Level) bool {
	if t.attempt.OnOwnGoroutine() && t.attempt.Left() || t.goroutines.stopped.Load() {
		return false // deferred calls and goroutines are unwinding, and will run again
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.executing > 0 && t.callerBranches() == nil || t.attempt.Ended() { // a replay does not come this way
		return true
	}

	earlier := t.logged.Load()
	if level >= slog.LevelInfo { // lower levels may be disabled on another worker
		t.logged.Add(1)
	}
	if t.history.total == 0 || t.addedWork {
		return true
	}
	return !t.history.replaying() && earlier >= t.run.Steps().Logged
}

type replayLogHandler struct {
	slog.Handler
	tracker *StepTracker
}

func (h replayLogHandler) Handle(ctx context.Context, r slog.Record) error {
	if !h.tracker.admitRecord(r.Level) || !h.Handler.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// Enabled is always true from Info up, so that every worker counts the same records.
func (h replayLogHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo || h.Handler.Enabled(ctx, level)
}

func (h replayLogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return replayLogHandler{h.Handler.WithAttrs(attrs), h.tracker}
}

func (h replayLogHandler) WithGroup(name string) slog.Handler {
	return replayLogHandler{h.Handler.WithGroup(name), h.tracker}
}
