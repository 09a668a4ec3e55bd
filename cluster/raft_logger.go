package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// raftLogger adapts hclog to slog. It demotes Raft's info messages and repetitive
// peer warnings to debug, because the node logs those events once itself.
type raftLogger struct {
	hclog.Logger // discards; provides the methods that Raft does not call

	handler slog.Handler
	implied []any // arguments of With
}

func newRaftLogger(l *slog.Logger) hclog.Logger {
	return &raftLogger{Logger: hclog.NewNullLogger(), handler: l.Handler()}
}

// noisyPrefixes lists the Raft warnings that are logged at debug level.
var noisyPrefixes = []string{
	"failed to heartbeat to", "failed to appendEntries to", "failed to contact", "failed to make requestVote RPC",
	"failed to make requestPreVote RPC", "failed to decode incoming command", "failed to get previous log",
	"appendEntries rejected", "failed to pipeline", "heartbeat timeout reached", "Election timeout reached",
	"failed to flush response", "no known peers", "rejecting pre-vote request", "rejecting vote request",
	"failed to start pipeline replication to", "peer has newer term", "peer sees incorrect leader", "skipping application of old log",
}

func (l *raftLogger) level(level hclog.Level) slog.Level {
	switch level {
	case hclog.Error:
		return slog.LevelError
	case hclog.Warn:
		return slog.LevelWarn
	default:
		return slog.LevelDebug
	}
}

func (l *raftLogger) Log(level hclog.Level, msg string, args ...any) {
	ctx := context.Background() //nolint:forbidigo // hclog has no contexts
	slogLevel := l.level(level)
	if slices.ContainsFunc(noisyPrefixes, func(prefix string) bool { return strings.HasPrefix(msg, prefix) }) || slices.ContainsFunc(args, isCompactedError) {
		slogLevel = slog.LevelDebug
	}

	if !l.handler.Enabled(ctx, slogLevel) {
		return
	}

	r := slog.NewRecord(time.Now(), slogLevel, "raft: "+msg, 0)
	r.AddAttrs(convertAttrs(l.implied)...)
	r.AddAttrs(convertAttrs(args)...)
	_ = l.handler.Handle(ctx, r) // nowhere to report a logging error
}

// isCompactedError reports whether value is the error for a compacted log entry, which is
// routine: the peer gets a snapshot.
func isCompactedError(value any) bool {
	err, ok := value.(error)
	return ok && errors.Is(err, raft.ErrLogNotFound)
}

// convertAttrs converts hclog pairs to snake_case attributes. Values are formatted
// immediately because Raft may mutate them before the record is written.
func convertAttrs(args []any) []slog.Attr {
	var out []slog.Attr
	for i := 0; i+1 < len(args); i += 2 {
		value := args[i+1]
		if f, ok := value.(hclog.Format); ok && len(f) > 0 {
			value = fmt.Sprintf(fmt.Sprint(f[0]), f[1:]...)
		}
		v := slog.AnyValue(value)
		if _, isError := value.(error); v.Kind() == slog.KindAny && !isError {
			v = slog.StringValue(fmt.Sprint(value))
		}
		out = append(out, slog.Any(strings.ReplaceAll(fmt.Sprint(args[i]), "-", "_"), v)) //nolint:sloglint // Raft chooses the keys
	}
	return out
}

func (l *raftLogger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l *raftLogger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l *raftLogger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l *raftLogger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l *raftLogger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l *raftLogger) With(args ...any) hclog.Logger {
	return &raftLogger{l.Logger, l.handler, slices.Concat(l.implied, args)}
}
