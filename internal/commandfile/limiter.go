package commandfile

import (
	"context"
	"fmt"
	"math"
	"sync"

	"github.com/escapement-go/scheduler"
)

// Slots returns the number of slots that f's commands with max_running can fill together.
func (f *File) Slots() int {
	var sum Count
	for i := range f.Commands {
		sum = min(sum+f.Commands[i].MaxRunning, math.MaxInt32/2)
	}
	return int(sum)
}

// A Limiter enforces max_running in one process. An attempt beyond the limit fails
// instead of waiting, so that a hung job is reported and builds up no backlog.
//
// It also reserves one slot for each limited task, and a few for the other tasks:
// overlapping attempts may use only the remaining slots. Hung jobs therefore cannot starve
// the others, even if the limits add up to more than the process has. It is safe for
// concurrent use.
type Limiter struct {
	slots func() int

	mu          sync.Mutex
	limits      map[string]int // by task
	reserved    int            // slots
	running     map[string]int // by task
	overlapping int            // attempts besides the first of each task
}

// maxSharedReserve caps the slots that are reserved for tasks without a limit, so that a
// file with many of them still allows overlapping attempts.
const maxSharedReserve = 8

// NewLimiter returns a limiter without limits. slots returns the process's concurrency.
func NewLimiter(slots func() int) *Limiter {
	return &Limiter{slots: slots, running: make(map[string]int)}
}

// Set replaces the limits with f's. Running attempts count toward the new ones
// if their task had a limit when they started.
func (l *Limiter) Set(f *File) {
	limits := make(map[string]int)
	for i := range f.Commands {
		if c := &f.Commands[i]; c.MaxRunning > 0 {
			limits[string(c.Task)] = int(c.MaxRunning)
		}
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.limits, l.reserved = limits, len(limits)+min(len(f.Commands)-len(limits), maxSharedReserve)
}

// Option returns the middleware that applies the limits.
func (l *Limiter) Option() scheduler.Option {
	return scheduler.WithMiddleware(func(ctx context.Context, next func(context.Context) error) error {
		task := scheduler.Current(ctx).Task()
		counted, err := l.acquire(task)
		if err != nil {
			return err
		}
		if counted {
			defer l.release(task)
		}
		return next(ctx)
	})
}

func (l *Limiter) acquire(task string) (counted bool, _ error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	switch limit, n := l.limits[task], l.running[task]; {
	case limit == 0:
		return false, nil
	case n >= limit:
		return false, fmt.Errorf("not started: max_running is %d, and earlier runs have not finished; cancel them if they hang", limit)
	case n > 0 && l.overlapping+l.reserved >= l.slots():
		return false, fmt.Errorf("not started: earlier runs have not finished, and the rest of the %d slots are kept for other jobs; cancel the runs or raise --concurrency", l.slots())
	case n > 0:
		l.overlapping++
	}
	l.running[task]++
	return true, nil
}

func (l *Limiter) release(task string) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.running[task]--; l.running[task] > 0 {
		l.overlapping--
	} else {
		delete(l.running, task)
	}
}
