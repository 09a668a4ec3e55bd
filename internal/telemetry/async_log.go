package telemetry

import (
	"context"
	"log/slog"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler/internal/chansync"
)

// An asyncLog calls the application's log handler on a dedicated goroutine, both to
// deliver records and to query the minimum level. It caches that level for a second.
type asyncLog struct {
	*callbackQueue[logEntry]
	handler    slog.Handler
	minLevel   atomic.Int64 // cached minimum level
	levelState atomic.Int32 // levelStale, levelRefreshing or levelFresh
}

const (
	levelStale int32 = iota // refreshed on next use
	levelRefreshing
	levelFresh
)

const (
	maxQueuedRecords = 1024
	levelCacheTTL    = time.Second
)

type logEntry struct {
	handler *logHandler
	record  slog.Record
	span    trace.SpanContext // all that is kept of the record's context
}

func (e *logEntry) deliver(ctx context.Context) {
	writeIfEnabled(trace.ContextWithSpanContext(ctx, e.span), e.handler.target(), e.record)
}

func newAsyncLog(handler slog.Handler) *asyncLog {
	l := &asyncLog{handler: handler}
	l.minLevel.Store(math.MinInt64) // accept everything until the level is known
	l.levelState.Store(levelRefreshing)
	l.callbackQueue = newCallbackQueue(maxQueuedRecords, l.write)
	l.onDropped, l.beforeBatch = l.logDropped, l.refreshLevel
	return l
}

func (l *asyncLog) logger() *slog.Logger { return slog.New(&logHandler{lines: l, derived: l.handler}) }

func (l *asyncLog) enabled(level slog.Level) bool {
	if l.levelState.Load() == levelStale && l.levelState.CompareAndSwap(levelStale, levelRefreshing) {
		chansync.Notify(l.wakeup)
	}
	return int64(level) >= l.minLevel.Load()
}

// refreshLevel updates the cached minimum level of the application's log handler.
// It does nothing unless a refresh was requested.
func (l *asyncLog) refreshLevel() {
	if l.levelState.Load() != levelRefreshing {
		return
	}
	minLevel := int64(math.MaxInt64)
	for _, level := range [...]slog.Level{slog.LevelError, slog.LevelWarn, slog.LevelInfo, slog.LevelDebug} {
		if l.handler.Enabled(noSpan, level) {
			minLevel = int64(level)
		}
	}
	l.minLevel.Store(minLevel)
	l.levelState.Store(levelFresh)
	time.AfterFunc(levelCacheTTL, func() { l.levelState.Store(levelStale) })
}

func (l *asyncLog) write(entry logEntry) { entry.deliver(noSpan) }

const keyLines = "lines" // a count

func (l *asyncLog) logDropped(n int) {
	r := slog.NewRecord(time.Now(), slog.LevelWarn, "log records dropped", 0)
	r.AddAttrs(slog.Int(keyLines, n))
	writeIfEnabled(noSpan, l.handler, r)
}

func writeIfEnabled(ctx context.Context, handler slog.Handler, r slog.Record) {
	if handler.Enabled(ctx, r.Level) {
		_ = handler.Handle(ctx, r) // there is nowhere to report it
	}
}

// A logHandler enqueues records. Values, attributes and groups are resolved on
// delivery, since that runs application code.
type logHandler struct {
	lines   *asyncLog
	parent  *logHandler
	derive  func(slog.Handler) slog.Handler // derives this handler from the parent's
	derived slog.Handler                    // cached by target; accessed only by the queue's goroutine
}

func (h *logHandler) Enabled(_ context.Context, level slog.Level) bool { return h.lines.enabled(level) }

func (h *logHandler) Handle(ctx context.Context, r slog.Record) error {
	h.lines.put(logEntry{h, copyRecord(r), trace.SpanContextFromContext(ctx)})
	return nil
}

// copyRecord also copies r's strings, which may point into the buffer of a finished request.
func copyRecord(r slog.Record) slog.Record {
	copied := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		if a.Value.Kind() == slog.KindString {
			a.Value = slog.StringValue(strings.Clone(a.Value.String()))
		}
		copied.AddAttrs(a)
	}
	return copied
}

func (h *logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &logHandler{lines: h.lines, parent: h, derive: func(handler slog.Handler) slog.Handler { return handler.WithAttrs(attrs) }}
}

func (h *logHandler) WithGroup(name string) slog.Handler {
	return &logHandler{lines: h.lines, parent: h, derive: func(handler slog.Handler) slog.Handler { return handler.WithGroup(name) }}
}

// target returns the application's handler with h's attributes and groups applied.
func (h *logHandler) target() slog.Handler {
	if h.derived == nil {
		h.derived = h.derive(h.parent.target())
	}
	return h.derived
}
