package telemetry

import (
	"context"
	"log/slog"
)

type defaultLogHandler struct {
	lowest slog.Level
	target func() slog.Handler // applies attributes and groups to the current default
}

// Standard returns a handler that writes records at or above lowest to
// [slog.Default], resolved on each call since the application may set it later.
func Standard(lowest slog.Level) slog.Handler {
	return defaultLogHandler{lowest, func() slog.Handler { return slog.Default().Handler() }}
}

func (s defaultLogHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= s.lowest && slog.Default().Enabled(ctx, level)
}

func (s defaultLogHandler) Handle(ctx context.Context, r slog.Record) error {
	return s.target().Handle(ctx, r)
}

func (s defaultLogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return defaultLogHandler{s.lowest, func() slog.Handler { return s.target().WithAttrs(attrs) }}
}

func (s defaultLogHandler) WithGroup(name string) slog.Handler {
	return defaultLogHandler{s.lowest, func() slog.Handler { return s.target().WithGroup(name) }}
}
