package workflow

import (
	"context"
	"runtime"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/spawn"
)

// Nothing links a goroutine of a long-lived pool to a handler before its first workflow call.
// When a recorded wait is missing, any goroutine of the process may therefore be about to
// begin it. This file makes a [releaseOrder] wait for them all before it skips that wait.

const (
	// A busy process is never idle, so an attempt waits in vain for at most poolAllowance,
	// and for at most one part in poolTimeoutShare of each time limit that applies to it.
	poolAllowance    = time.Second
	poolTimeoutShare = 10

	// briefPoolAllowance replaces poolAllowance where every replay of a run may miss a wait.
	briefPoolAllowance = 50 * time.Millisecond

	maxPoolPause = 16 * time.Millisecond

	// maxPoolCharge limits what one check deducts from the allowance, because a stall of
	// the process gives no time to a pool either.
	maxPoolCharge = 100 * time.Millisecond
)

// awaitPoolsLocked delays a turn that would overtake a recorded one, until the order changes,
// the process is idle, the allowance is spent or ctx is done.
func (o *releaseOrder) awaitPoolsLocked(ctx context.Context, t *turn) {
	if !o.log.overtakes(t.position) || clock.Virtual() {
		return
	}
	changes, allowance := o.changes, o.poolAllowance(t)-o.poolSpent

	for pause := firstCensusAfter; o.poolWait < allowance; pause = min(2*pause, maxPoolPause) {
		start, idle := time.Now(), false
		o.unlocked(func() {
			runtime.Gosched() // a timer would wake the caller ahead of the runnable goroutines
			idle = spawn.ProcessIdle()
			if !idle {
				chansync.Wait(t.wake, pause)
			}
		})
		o.poolWait += min(time.Since(start), maxPoolCharge)
		if idle || o.changes != changes || ctx.Err() != nil {
			return
		}
	}
}

// endPoolWaitLocked is called for each turn. If that overtakes, the wait before it was in vain.
func (o *releaseOrder) endPoolWaitLocked(overtakes bool) {
	if overtakes {
		o.poolSpent += o.poolWait
	}
	o.poolWait = 0
}

func (o *releaseOrder) poolAllowance(t *turn) time.Duration {
	allowance := poolAllowance
	// Only a listed turn removes the waits that it skips from the log.
	if t.mayOvertake && t.position == unlisted {
		allowance = briefPoolAllowance
	}
	for _, limit := range [...]time.Duration{o.timeout, o.totalTimeout, t.timeLeft} {
		if limit > 0 {
			allowance = min(allowance, limit/poolTimeoutShare)
		}
	}
	return allowance
}
