package telemetry

import (
	"context"
	"log/slog"
	"math"
	"sync/atomic"
	"time"
)

// An asyncLog delivers records to the application's handler on its own goroutine.
// The handler's level is also queried there, and cached for a second.
type asyncLog struct {
	*callbackQueue[logEntry]
	to         slog.Handler
	lowest     atomic.Int64 // cached minimum level
	levelState atomic.Int32 // stale, refreshing or fresh
}

const (
	stale int32 = iota // refreshed on next use
	refreshing
	fresh
)

const (
	maxLines  = 1024
	levelsFor = time.Second
)

type logEntry struct {
	from   *logHandler
	record slog.Record
}

func newAsyncLog(to slog.Handler) *asyncLog {
	l := &asyncLog{to: to}
	l.lowest.Store(math.MinInt64) // accept everything until the level is known
	l.levelState.Store(refreshing)
	l.callbackQueue = newQueue(maxLines, l.write)
	l.missed, l.begin = l.logDropped, l.refreshLevel
	return l
}

func (l *asyncLog) logger() *slog.Logger { return slog.New(&logHandler{lines: l, made: l.to}) }

func (l *asyncLog) enabled(level slog.Level) bool {
	if l.levelState.Load() == stale && l.levelState.CompareAndSwap(stale, refreshing) {
		l.wake()
	}
	return int64(level) >= l.lowest.Load()
}

// refreshLevel updates the cached minimum level of the application's log handler.
// It does nothing unless a refresh was requested.
func (l *asyncLog) refreshLevel() {
	if l.levelState.Load() != refreshing {
		return
	}
	lowest := int64(math.MaxInt64)
	for _, level := range [...]slog.Level{slog.LevelError, slog.LevelWarn, slog.LevelInfo, slog.LevelDebug} {
		if l.to.Enabled(noSpan, level) {
			lowest = int64(level)
		}
	}
	l.lowest.Store(lowest)
	l.levelState.Store(fresh)
	time.AfterFunc(levelsFor, func() { l.levelState.Store(stale) })
}

func (l *asyncLog) write(v logEntry) { writeIfEnabled(v.from.target(), v.record) }

const keyLines = "lines" // a count

// logDropped reports log records lost to a full queue.
func (l *asyncLog) logDropped(n int) {
	r := slog.NewRecord(time.Now(), slog.LevelWarn, "log records dropped", 0)
	r.AddAttrs(slog.Int(keyLines, n))
	writeIfEnabled(l.to, r)
}

func writeIfEnabled(to slog.Handler, r slog.Record) {
	if to.Enabled(noSpan, r.Level) {
		_ = to.Handle(noSpan, r) // there is nowhere to report it
	}
}

// A logHandler enqueues records. Values, attributes and groups are resolved on
// delivery, since that runs application code.
type logHandler struct {
	lines *asyncLog
	of    *logHandler
	with  func(slog.Handler) slog.Handler // derives this handler from the parent's
	made  slog.Handler                    // cached by target; accessed only by the queue's goroutine
}

func (h *logHandler) Enabled(_ context.Context, level slog.Level) bool { return h.lines.enabled(level) }

func (h *logHandler) Handle(_ context.Context, r slog.Record) error {
	h.lines.put(logEntry{h, r.Clone()})
	return nil
}

func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &logHandler{lines: h.lines, of: h, with: func(to slog.Handler) slog.Handler { return to.WithAttrs(attrs) }}
}

func (h *logHandler) WithGroup(name string) slog.Handler {
	return &logHandler{lines: h.lines, of: h, with: func(to slog.Handler) slog.Handler { return to.WithGroup(name) }}
}

// target returns the application's handler with h's attributes and groups applied.
func (h *logHandler) target() slog.Handler {
	if h.made == nil {
		h.made = h.with(h.of.target())
	}
	return h.made
}
