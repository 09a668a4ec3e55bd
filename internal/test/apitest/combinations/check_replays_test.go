package combinations_test

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
)

// A replayTrace is what an execution of a workflow saw of the replay helpers.
type replayTrace struct {
	now     time.Time // from Now, once it is certainly stored
	sent    bool      // Signal.Step succeeded
	reached int       // the number of lines that it passed to WorkflowLogger
	logged  []int     // the positions of those that were written
}

// usesReplayHelpers reports whether the call's handler uses Now, Signal.Step and WorkflowLogger.
func (c *call) usesReplayHelpers() bool { return len(c.steps) > 0 && c.n%3 == 1 }

// receiptOf returns the signal that r sends to its parent, or else to itself. Nothing reads it.
func receiptOf(r *run) scheduler.Signal[int] {
	return scheduler.NewSignal[int]("receipt " + r.id.String())
}

// beginWorkflow records the time and sends the run's receipt.
func (w *world) beginWorkflow(ctx context.Context, x *execution) error {
	if !x.call.usesReplayHelpers() {
		return nil
	}
	w.logPosition(ctx, x)
	began, err := scheduler.Now(ctx, "began")
	if err != nil {
		return err
	}
	err = receiptOf(x.run).Step(ctx, "receipt", cmp.Or(x.view.Parent, x.view.ID), 1)
	if err == nil {
		w.locked(func() { x.replay.now, x.replay.sent = began, true })
	}
	if ctx.Err() == nil && (errors.Is(err, scheduler.ErrConflict) || errors.Is(err, scheduler.ErrNotFound)) {
		return nil // the recipient has ended
	}
	return err
}

const positionMessage = "position"

// logPosition logs the next numbered line of x.
func (w *world) logPosition(ctx context.Context, x *execution) {
	if !x.call.usesReplayHelpers() {
		return
	}
	var position int
	w.locked(func() { position = x.replay.reached; x.replay.reached++ })
	scheduler.WorkflowLogger(ctx).InfoContext(ctx, positionMessage, slog.Any("line", loggedLine{x, position}))
}

type loggedLine struct {
	x        *execution
	position int
}

func (loggedLine) String() string { return "line" }

// notePosition records r if it is from [world.logPosition].
func (w *world) notePosition(r slog.Record) {
	r.Attrs(func(a slog.Attr) bool {
		if line, ok := a.Value.Any().(loggedLine); ok {
			w.locked(func() { line.x.replay.logged = append(line.x.replay.logged, line.position) })
		}
		return true
	})
}

func (w *world) checkReplays() {
	for _, r := range w.order {
		if !slices.ContainsFunc(r.executions, func(x *execution) bool { return x.replay.reached > 0 }) {
			continue
		}
		w.checkReceipt(r)
		if len(r.changesOf()) == 0 && !w.uncertain { // a retry may start over
			w.checkNow(r)
			w.checkLogLines(r)
		}
	}
}

// checkReceipt checks that no run has the receipt of r twice, and that it was not lost.
func (w *world) checkReceipt(r *run) {
	delivered := false
	for _, recipient := range w.order {
		n := 0
		for _, s := range recipient.last.UnreadSignals {
			if s.Name == receiptOf(r).Name() {
				n++
			}
		}
		if delivered = delivered || n > 0; n > 1 {
			w.violateLocked("replays", "%v got the signal of %v %d times", recipient, r, n)
		}
	}
	if !delivered && len(r.changesOf()) == 0 && slices.ContainsFunc(r.executions, func(x *execution) bool { return x.replay.sent }) {
		w.violateLocked("replays", "no run has the signal that %v sent", r)
	}
}

// checkNow checks that every execution of r got the same time, at which one of them ran.
func (w *world) checkNow(r *run) {
	var first time.Time
	for i, x := range r.executions {
		switch got := x.replay.now; {
		case got.IsZero():
		case first.IsZero():
			first = got
			if !slices.ContainsFunc(r.executions[:i+1], func(y *execution) bool { return y.contains(instantOf(got)) }) {
				w.violateLocked("replays", "%v got the time %v, at which its run was not executing", x, instantOf(got))
			}
		case !got.Equal(first):
			w.violateLocked("replays", "%v got the time %v, but %v before", x, instantOf(got), instantOf(first))
		default:
			w.coverage["replayed Now and Signal.Step"]++
		}
	}
}

// checkLogLines checks that each line of r was logged, and only once if it was followed by
// a stored step or if the run was only ever suspended.
func (w *world) checkLogLines(r *run) {
	v := r.last

	// Progress resets the counts of failures and interrupts, but not the attempt number.
	onlySuspended := v.State == scheduler.Succeeded && v.Attempt == 1 && v.FailedAttempts+v.Crashes+v.Interrupts+v.Snoozes == 0 &&
		!w.disturbed(span{r.executions[0].from, instantOf(v.Finished)})

	logged, stored := make(map[int]bool), false
	for _, x := range r.executions {
		for _, position := range x.replay.logged {
			if logged[position] && (onlySuspended || position == 0 && stored && !x.killed()) {
				w.violateLocked("replays", "%v logged line %d again", x, position)
			}
			logged[position] = true
		}
		if onlySuspended && len(x.replay.logged) < x.replay.reached {
			w.coverage["omitted log lines"]++
		}
		stored = stored || x.replay.sent
	}
	for _, x := range r.executions {
		for position := range x.replay.reached {
			if !logged[position] && !x.killed() {
				w.violateLocked("replays", "%v passed line %d, which was never logged", x, position)
			}
		}
	}
}
