package store

import (
	"cmp"
	"fmt"
	"slices"
)

type overlapPolicyDecision uint8

const (
	decisionStart   overlapPolicyDecision = iota
	decisionSkip                          // skipped
	decisionQueue                         // queued
	decisionReplace                       // replaces the live runs
)

// checkOverlap uses the schedule's overlap policy to decide what happens to a new tick,
// manual start or retry. blocker is an unfinished run of the schedule that is in the way,
// if any. To check whether an item already in sc.Waiting may start, use [Schedule.Room].
// The canceled handlers in stopping count like unfinished runs.
func (sc *Schedule) checkOverlap(kind WaitKind, stopping *stoppingTable) (blocker RunID, decision overlapPolicyDecision) {
	switch handlers := stopping.BlockingSchedule(sc); {
	case len(handlers) == 0 && !sc.Contended():
		return RunID{}, decisionStart
	case len(sc.Live) > 0:
		blocker = sc.Live[0]
	case len(handlers) > 0:
		blocker = handlers[0].ID
	}

	switch {
	case kind == WaitRetried: // an older run never replaces a newer one
		return blocker, decisionQueue
	case sc.Overlap == OverlapReplace:
		return blocker, decisionReplace
	case sc.Overlap == OverlapQueue && sc.queuedStarts() < int(sc.QueueMax):
		return blocker, decisionQueue
	case kind == WaitManual && !sc.Contended(): // the caller cannot tell when a canceled handler returns
		return blocker, decisionQueue
	}
	return blocker, decisionSkip
}

func (sc *Schedule) skipReason() string {
	if sc.Overlap == OverlapQueue {
		return fmt.Sprintf("an earlier run has not ended, and the queue of %d is full", sc.QueueMax)
	}
	return "an earlier run has not ended"
}

const maxWaiting = 4096

// queueStart adds w to the schedule's backlog of work that cannot start yet. The
// backlog is sorted by the reason for waiting ([WaitKind]); for example, manual starts
// precede missed ticks. Entries with the same reason stay in arrival order.
func (sc *Schedule) queueStart(w Wait) {
	at, _ := slices.BinarySearchFunc(sc.Waiting, w.Kind+1, func(o Wait, k WaitKind) int { return cmp.Compare(o.Kind, k) })
	sc.Waiting = slices.Concat(sc.Waiting[:at], []Wait{w}, sc.Waiting[at:])
}
