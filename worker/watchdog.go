package worker

import (
	"context"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/stackdump"
)

// A stuckHandlerWatchdog detects handlers that ignore cancellation. The pool's mu guards it.
type stuckHandlerWatchdog struct {
	cfg     *Config
	running *runningAttemptList
	wake    chan<- struct{} // signaled when checkAt moves earlier
	checkAt int64
}

// expectReturn gives a canceled handler Config.StuckAfter to return before it is
// reported as stuck.
func (w *stuckHandlerWatchdog) expectReturn(x *Execution, now int64) {
	if at := now + int64(w.cfg.StuckAfter); !x.logged && (x.stuckAt == 0 || at < x.stuckAt) {
		x.stuckAt = at
		w.checkBy(at)
	}
}

func (w *stuckHandlerWatchdog) checkBy(at int64) {
	if at < w.checkAt {
		w.checkAt = at
		chansync.Notify(w.wake)
	}
}

// takeStuck returns the handlers that have newly become stuck.
func (w *stuckHandlerWatchdog) takeStuck(now int64) (stuck []*Execution) {
	if now < w.checkAt {
		return nil
	}

	w.checkAt = never
	w.running.all(func(x *Execution) {
		switch {
		case x.stuckAt == 0 || x.logged:
		case x.stuckAt <= now:
			x.logged = true
			stuck = append(stuck, x)
		default:
			w.checkAt = min(w.checkAt, x.stuckAt)
		}
	})
	return stuck
}

// logStuck logs stuck handlers, with one stack trace per task. Call it unlocked.
func (w *stuckHandlerWatchdog) logStuck(ctx context.Context, stuck []*Execution, now int64) {
	if len(stuck) == 0 {
		return
	}

	of := make(map[string][]*Execution)
	for _, x := range stuck {
		of[x.Task()] = append(of[x.Task()], x)
	}
	all, _ := stackdump.All(maxStacks)
	for _, alike := range of {
		x := alike[0]
		ignored := time.Duration(now-x.stuckAt) + w.cfg.StuckAfter
		stack := stackOf(all, x.g.id)
		attrs := []slog.Attr{slog.Duration(keyIgnored, ignored), slog.String(keyStack, cutText(stack, w.cfg.MaxError))}
		if n := len(alike) - 1; n > 0 {
			attrs = append(attrs, slog.Int(keyLeftOut, n))
		}
		x.PoolLogger().LogAttrs(ctx, slog.LevelWarn, "handler ignores cancellation", attrs...)
	}
}

// maxStacks limits the size of a goroutine dump.
const maxStacks = 16 << 20

func stackOf(dump string, id int64) string {
	for g := range stackdump.Entries(dump) {
		if g.ID == id {
			return g.String()
		}
	}
	return ""
}
