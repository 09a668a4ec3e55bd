package telemetry

import (
	"context"
	"log/slog"
)

type defaultLogHandler struct {
	minLevel slog.Level
	target   func() slog.Handler // applies attributes and groups to the current default
}

// Standard returns a handler that writes records at or above minLevel to
// [slog.Default], resolved on each call since the application may set it later.
func Standard(minLevel slog.Level) slog.Handler {
	return defaultLogHandler{minLevel, func() slog.Handler { return slog.Default().Handler() }}
}

func (h defaultLogHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= h.minLevel && slog.Default().Enabled(ctx, level)
}

func (h defaultLogHandler) Handle(ctx context.Context, r slog.Record) error {
	return h.target().Handle(ctx, r)
}

func (h defaultLogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return defaultLogHandler{h.minLevel, func() slog.Handler { return h.target().WithAttrs(attrs) }}
}

func (h defaultLogHandler) WithGroup(name string) slog.Handler {
	return defaultLogHandler{h.minLevel, func() slog.Handler { return h.target().WithGroup(name) }}
}
