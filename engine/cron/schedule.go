package cron

import (
	"iter"
	"time"
)

// Schedule computes firing times. Next returns the zero Time if there are no more.
// The interface is identical to that of github.com/robfig/cron/v3.
type Schedule interface {
	Next(after time.Time) time.Time
}

// Adapt wraps a third-party Schedule so that Next always advances. If s returns a
// time that is not after its argument, the wrapper returns the zero Time, which
// prevents an infinite loop. An *Expr is returned unchanged.
//
// Adapt does not protect against a Next that blocks.
func Adapt(s Schedule) Schedule {
	if e, ok := s.(*Expr); ok {
		return e
	}
	return strictlyIncreasingSchedule{s}
}

type strictlyIncreasingSchedule struct{ s Schedule }

func (a strictlyIncreasingSchedule) Next(after time.Time) time.Time {
	t := a.s.Next(after)
	if !t.After(after) {
		return time.Time{}
	}
	return t
}

// NextN returns up to n firings of s strictly after the given instant.
func NextN(s Schedule, after time.Time, n int) []time.Time {
	var ts []time.Time
	for t := range All(s, after) {
		if len(ts) >= n {
			break
		}
		ts = append(ts, t)
	}
	return ts
}

// All yields the firings of s strictly after the given instant, in order.
func All(s Schedule, after time.Time) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for t := s.Next(after); !t.IsZero(); t = s.Next(t) {
			if !yield(t) {
				return
			}
		}
	}
}
