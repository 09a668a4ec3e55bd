package sim

import (
	"context"
	"log/slog"
	"runtime"
	"strings"
	"sync"
)

// A logSink simulates a log destination that can hang. The zero value accepts writes.
type logSink struct {
	mu   sync.Mutex
	full chan struct{} // non-nil while blocked; closed on release
}

func (p *logSink) hang(hangs bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case hangs && p.full == nil:
		p.full = make(chan struct{})
	case !hangs && p.full != nil:
		close(p.full)
		p.full = nil
	}
}

// awaitLogSink blocks while the node's log output is hung, or until the node stops.
func (l *nodeProcess) awaitLogSink() {
	// Scheduler and Raft code must log in the background, through package telemetry.
	// Fail the test instead of blocking a direct call, which might hold a mutex and
	// freeze virtual time.
	if caller := blockingCaller(); caller != "" {
		l.sim.rec.failf(l.node.id, "%s calls the logger synchronously", caller)
		return
	}
	l.node.log.mu.Lock()
	full := l.node.log.full
	l.node.log.mu.Unlock()
	if full == nil {
		return
	}
	select {
	case <-full:
	case <-l.ctx.Done():
	}
}

const module = "github.com/escapement-go/scheduler"

// blockingCaller returns the name of a scheduler or Raft function on the current
// call stack, or "". It identifies code that a hung logger would block. The
// telemetry package may block, so it is ignored.
func blockingCaller() string {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(1, pcs)])
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		ours := strings.HasPrefix(f.Function, module) || strings.HasPrefix(f.Function, "github.com/hashicorp/raft")
		if ours && !strings.HasPrefix(f.Function, module+"/internal/test/sim.") && !strings.HasPrefix(f.Function, module+"/internal/telemetry.") {
			return f.Function
		}
	}
	return ""
}

func (l *nodeProcess) logger() *slog.Logger { return slog.New(&timelineLogHandler{proc: l}) }

type timelineLogHandler struct {
	proc  *nodeProcess
	attrs string
}

func (h *timelineLogHandler) Enabled(_ context.Context, level slog.Level) bool {
	h.proc.awaitLogSink()
	return level >= slog.LevelInfo && !h.proc.dead.Load()
}

func (h *timelineLogHandler) Handle(_ context.Context, r slog.Record) error {
	h.proc.awaitLogSink()
	if strings.HasPrefix(r.Message, "run failed") {
		return nil // expected and frequent
	}
	text := r.Message + h.attrs
	r.Attrs(func(a slog.Attr) bool {
		text += " " + a.String()
		return true
	})
	h.proc.sim.rec.logf(h.proc.node.id, "%s", text)
	return nil
}

func (h *timelineLogHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	n := *h
	for _, a := range attrs {
		if a.Key != "node_id" { // already in the line prefix
			n.attrs += " " + a.String()
		}
	}
	return &n
}

func (h *timelineLogHandler) WithGroup(string) slog.Handler { return h }
