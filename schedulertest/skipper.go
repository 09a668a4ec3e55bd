package schedulertest

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/timeskip"
)

// blockedTimeout is the real time after which work that changes nothing counts as
// blocked. Tests of this package lower it.
var blockedTimeout = 30 * time.Second

// A skipper moves the clock of one scheduler under [RealIO].
type skipper struct {
	mu chansync.Locker // guards the fields below; a goroutine that waits for it is blocked
	idleDetector
	flushedAt uint64 // Counts.Changes at the last flush

	logf      func(format string, args ...any) // writes to the test's log
	deadlines map[*timeskip.Wait]time.Time     // see [skipper.trackDeadlinesLocked]
}

// awaitBackground lets the functions of WithBackground get going, so that the clock
// cannot move before a relay has registered. One may migrate its tables first.
func (k *skipper) awaitBackground() {
	const limit = 5 * time.Second // a query may also be a wait for a lock
	starting := func(g goroutine) bool {
		return !g.hasLabel(runLabel) && (!g.blocked() || g.inRequest() && !g.sendsHTTP())
	}
	for r := newRetrier(k.clock); time.Since(r.began) < limit; r.pause() {
		if own, ok := k.goroutines(nil); ok && !slices.ContainsFunc(own, starting) {
			return
		}
	}
}

// advance moves the clock by d, and returns once the scheduler is idle.
func (k *skipper) advance(ctx context.Context, d time.Duration) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.clock.NoteChange() // the test may have written to an outbox or a file

	begin := k.clock.Now()
	for r := newRetrier(k.clock); ; {
		left := d - k.clock.Since(begin)
		state, idle := k.check(left == d || left <= 0)
		switch {
		case !idle && r.stalledFor() > blockedTimeout:
			return k.blockedError()
		case !idle:
			r.pause()
		case k.stepLocked(ctx, state, left):
			r = newRetrier(k.clock)
		default:
			return nil
		}
	}
}

// stepLocked gives an idle scheduler its next work, and moves the clock by at most
// limit. It returns false if nothing is left to do.
//
// Work that is due at one instant would race, so it takes turns: the dispatcher's,
// then the timers, which start handlers, and then each poller.
func (k *skipper) stepLocked(ctx context.Context, s idleState, limit time.Duration) bool {
	// Retention and listings depend on flushes, whose own timer is real.
	lasting := limit <= 0 || s.idleFor >= time.Second
	switch {
	case k.clock.FireTimers():
	case lasting && k.flushedAt != s.Changes:
		k.flushedAt = s.Changes
		if k.node.Check() == nil {
			_ = k.node.Replica.Raft().Flush(ctx) // the flusher reports and retries a failure
		}
	case k.clock.Poll(limit <= 0):
	case limit > 0:
		k.clock.Jump(s.Counts, min(s.idleFor, limit))
	default:
		return k.clock.State().Counts != s.Counts
	}
	return true
}

// drainSources returns once the relays have polled for the rows committed so far.
func (k *skipper) drainSources() {
	k.clock.NoteChange()
	defer k.clock.NoteChange() // running handlers may write more
	changes := k.clock.State().Changes
	for r := newRetrier(k.clock); !k.clock.PollSources(changes); { // a relay limits its calls
		r.pause()
	}
}

func (k *skipper) blockedError() error {
	subject, stacks := k.describe()
	return fmt.Errorf("%s made no progress for %v; with RealIO, the clock moves only when every handler has returned or waits for the scheduler%s",
		subject, blockedTimeout, stacks)
}

// A retrier paces the checks of a condition in real time.
type retrier struct {
	clock     *timeskip.Clock
	began     time.Time
	tries     int
	changes   uint64
	changedAt time.Time
}

func newRetrier(clock *timeskip.Clock) *retrier {
	now := time.Now()
	return &retrier{clock: clock, began: now, changedAt: now}
}

// pause yields at first, since most work takes less time than the shortest sleep.
func (r *retrier) pause() {
	const yields, longest = 100, 50 * time.Millisecond
	r.tries++
	if waited := time.Since(r.began); r.tries > yields || waited > time.Millisecond {
		time.Sleep(min(waited/8, longest))
		return
	}
	runtime.Gosched()
}

// stalledFor returns the real time for which the retrier has seen no change.
func (r *retrier) stalledFor() time.Duration {
	if changes := r.clock.State().Changes; changes != r.changes {
		r.changes, r.changedAt = changes, time.Now()
	}
	return time.Since(r.changedAt)
}
