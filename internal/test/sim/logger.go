package sim

import (
	"context"
	"log/slog"
	"runtime"
	"strings"
	"sync"
)

// A pipe is what a node's logger writes to: a log driver, say, that hangs at times. Its zero value does not.
type pipe struct {
	mu   sync.Mutex
	full chan struct{} // closed once it does not hang any more; nil while it does not
}

func (p *pipe) hang(hangs bool) {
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

// pass returns once the node's pipe takes a line, or the process is dead.
//
// Nothing of the product may wait for a logger that hangs. A goroutine that did so with a lock held would stop the time
// of the bubble as soon as another one wants that lock. So the simulation does not try it: it looks at who calls.
func (l *life) pass() {
	if caller := serving(); caller != "" {
		l.world.rec.wrong(l.node.id, "%s waits for the logger", caller)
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

// serving returns the function of the product that has called the logger, "" if it was nobody but the queue.
func serving() string {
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

// logger returns a logger of a life, which writes to the timeline while the life
// lasts.
func (l *life) logger() *slog.Logger { return slog.New(&lineHandler{life: l}) }

// lineHandler writes log lines to the timeline.
type lineHandler struct {
	life  *life
	attrs string
}

// Enabled implements [slog.Handler].
func (h *lineHandler) Enabled(_ context.Context, level slog.Level) bool {
	h.life.pass()
	return level >= slog.LevelInfo && !h.life.dead.Load() // a dead process says nothing
}

// Handle implements [slog.Handler].
func (h *lineHandler) Handle(_ context.Context, r slog.Record) error {
	h.life.pass()
	if strings.HasPrefix(r.Message, "run failed") {
		return nil // many are made to
	}
	text := r.Message + h.attrs
	r.Attrs(func(a slog.Attr) bool {
		text += " " + a.String()
		return true
	})
	h.life.world.rec.say(h.life.node.id, "%s", text)
	return nil
}

// WithAttrs implements [slog.Handler].
func (h *lineHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	n := *h
	for _, a := range attrs {
		if a.Key != "node_id" { // each line has it already
			n.attrs += " " + a.String()
		}
	}
	return &n
}

// WithGroup implements [slog.Handler].
func (h *lineHandler) WithGroup(string) slog.Handler { return h }
