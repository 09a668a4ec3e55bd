package runlog

import "context"

type markKey struct{}

// Mark returns the context with which a run's log record is passed to the application's
// logger, so that an exporter can tell it from the records of the process.
func Mark(ctx context.Context) context.Context { return context.WithValue(ctx, markKey{}, true) }

// IsMarked reports whether ctx is derived from a result of [Mark].
func IsMarked(ctx context.Context) bool { return ctx.Value(markKey{}) != nil }
