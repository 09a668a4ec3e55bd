package workflow

import (
	"context"
	"errors"
	"time"

	"github.com/escapement-go/scheduler/internal/workerbridge"
)

// An [inputGuard] or [workGuard] abandons a replay that would repeat a step. It ends as
// in a shutdown: it starts no more steps, its inline steps get time to finish,
// and then its context is canceled. No call fails before that, so the handler
// cannot act on an error with a live context. This uses no attempt.

// inlineDrainTimeout limits the time for which an abandoned replay lets its inline
// steps continue. One of them may be waiting for a goroutine that is held up.
const inlineDrainTimeout = time.Minute

// errAbandoned fails the calls of an abandoned replay. [StepTracker.Check] then ends it.
var errAbandoned = errors.New("the replay was abandoned")

// An abandonment describes how an abandoned replay ends. It is immutable.
type abandonment struct {
	mismatch error // why the run must wait for compatible code, or nil to start over
}

// mayAbandonLocked reports whether the attempt is a real one that can still be abandoned.
func (t *StepTracker) mayAbandonLocked() bool {
	return t.history.total > 0 && t.probe == nil && !t.exited && !t.isAbandoned() && !t.attempt.Ended()
}

// abandonReplayLocked carries out a verdict other than [replayContinues]. A run that stops
// waits for compatible code, since failing it would undo steps that may be correct.
func (t *StepTracker) abandonReplayLocked(verdict replayVerdict, reason error) error {
	a := new(abandonment)
	if verdict == replayStopsRun {
		a.mismatch = reason
	}
	t.abandoned.Store(a)
	return errAbandoned
}

func (t *StepTracker) logStartOver(ctx context.Context, reason error) {
	t.attempt.PoolLogger().InfoContext(ctx, "workflow replay is starting over", keyError, reason.Error())
}

func (t *StepTracker) isAbandoned() bool { return t.abandoned.Load() != nil }

// writesBarredLocked reports whether the replay is abandoned. The last write of an
// attempt, which starts no ordinary step, is exempt.
func (t *StepTracker) writesBarredLocked() bool { return t.isAbandoned() && !t.finalWrite }

// leaveAbandoned ends a call of an abandoned replay; see [StepTracker.finishAbandoned].
// It first waits for the inline steps of other goroutines, which the next replay would
// otherwise repeat. The last of them to return cancels the context.
func (t *StepTracker) leaveAbandoned(ctx context.Context) error {
	t.mu.Lock()
	drains := t.scopes.current(ctx) == nil && t.scopes.othersActive(ctx)
	t.mu.Unlock()

	if drains {
		if s := t.callerBranches(); s != nil {
			s.watchdog.enter(nil) // the branch is not at fault for this wait
		}
		resume := workerbridge.PauseHeartbeat(t.attempt)
		timeout := time.NewTimer(inlineDrainTimeout)
		select {
		case <-t.attempt.Context().Done():
		case <-timeout.C:
		}
		timeout.Stop()
		resume()
	}
	return t.finishAbandoned()
}

// finishAbandoned cancels an abandoned replay. In the handler or a branch it does not
// return. Other goroutines get the error of a suspension.
func (t *StepTracker) finishAbandoned() error {
	t.cancelAbandoned()
	if t.callerBranches() != nil || t.attempt.OnOwnGoroutine() {
		t.attempt.Leave(nil)
	}
	return errSuspended
}

// cancelAbandoned cancels the handler's context and fixes the attempt's outcome, if the
// replay is abandoned.
func (t *StepTracker) cancelAbandoned() {
	if a := t.abandoned.Load(); a != nil {
		workerbridge.DiscardReplay(t.attempt, a.mismatch)
		t.goroutines.stop(nil)
	}
}
