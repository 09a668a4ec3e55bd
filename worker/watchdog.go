package worker

import (
	"bytes"
	"context"
	"log/slog"
	"runtime"
	"strconv"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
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
	all := allStacks()
	for _, alike := range of {
		x := alike[0]
		ignored := time.Duration(now-x.stuckAt) + w.cfg.StuckAfter
		stack := stackOf(all, x.g.id)
		attrs := []slog.Attr{slog.Duration(keyIgnored, ignored), slog.String(keyStack, cutText(string(stack), w.cfg.MaxError))}
		if n := len(alike) - 1; n > 0 {
			attrs = append(attrs, slog.Int(keyLeftOut, n))
		}
		x.PoolLogger().LogAttrs(ctx, slog.LevelWarn, "handler ignores cancellation", attrs...)
	}
}

// maxStacks limits the size of a goroutine dump.
const maxStacks = 16 << 20

// allStacks returns the stacks of all goroutines. It stops the world.
func allStacks() []byte {
	for size := 64 << 10; ; size *= 2 {
		buf := make([]byte, size)
		if n := runtime.Stack(buf, true); n < size || size >= maxStacks {
			return buf[:n]
		}
	}
}

func stackOf(dump []byte, id int64) []byte {
	head := strconv.AppendInt([]byte("goroutine "), id, 10)
	for part := range bytes.SplitSeq(dump, []byte("\n\n")) {
		if rest, ok := bytes.CutPrefix(part, head); ok && bytes.HasPrefix(rest, []byte(" ")) {
			return bytes.Clone(part)
		}
	}
	return nil
}

func goroutineID() int64 {
	var buf [64]byte
	text, _ := bytes.CutPrefix(buf[:runtime.Stack(buf[:], false)], []byte("goroutine "))
	digits, _, _ := bytes.Cut(text, []byte(" "))
	id, err := strconv.ParseInt(string(digits), 10, 64)
	if err != nil {
		return 0
	}
	return id
}
