package dispatch

import (
	"iter"

	"github.com/escapement-go/scheduler/engine"
)

// The types in this file hold an [engine.Wheel] in an untyped field. With a typed one, each
// package that can reach a [Dispatcher] would compile the wheel's generic code again. The
// type assertions compare one pointer.

// A timerWheel is an [engine.Wheel] of [timerEntry].
type timerWheel struct{ wheel any }

func newTimerWheel(now int64) timerWheel { return timerWheel{engine.New[timerEntry](now)} }

// typedWheel must not be a method, whose signature would expose the type.
func typedWheel(w timerWheel) *engine.Wheel[timerEntry] { return w.wheel.(*engine.Wheel[timerEntry]) }

func (w timerWheel) Set(due int64, t timerEntry) engine.Handle { return typedWheel(w).Set(due, t) }

func (w timerWheel) Cancel(h engine.Handle) bool { return typedWheel(w).Cancel(h) }

func (w timerWheel) Pop(now int64) (t timerEntry, due int64, ok bool) { return typedWheel(w).Pop(now) }

func (w timerWheel) Next() (at int64, ok bool) { return typedWheel(w).Next() }

func (w timerWheel) DueBy(until int64) iter.Seq2[timerEntry, int64] {
	return typedWheel(w).DueBy(until)
}

func (w timerWheel) Len() int { return typedWheel(w).Len() }

func (w timerWheel) Reset(now int64) { typedWheel(w).Reset(now) }

// A blockerWheel is an [engine.Wheel] of [runStartBlocker].
type blockerWheel struct{ wheel any }

func newBlockerWheel(now int64) blockerWheel { return blockerWheel{engine.New[runStartBlocker](now)} }

func (w blockerWheel) Set(due int64, b runStartBlocker) {
	w.wheel.(*engine.Wheel[runStartBlocker]).Set(due, b)
}

func (w blockerWheel) Pop(now int64) (b runStartBlocker, due int64, ok bool) {
	return w.wheel.(*engine.Wheel[runStartBlocker]).Pop(now)
}

func (w blockerWheel) Next() (at int64, ok bool) {
	return w.wheel.(*engine.Wheel[runStartBlocker]).Next()
}
