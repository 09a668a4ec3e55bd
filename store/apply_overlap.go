package store

import (
	"cmp"
	"fmt"
	"slices"
)

type overlapPolicyDecision uint8

const (
	startsNow     overlapPolicyDecision = iota
	startsNever                         // skipped
	startsLater                         // queued
	startsInstead                       // replaces the live runs
)

// mayStart applies the schedule's overlap policy to a new tick, manual start or
// retry. blocker is an unfinished run that it overlaps, if any. For starts that are
// already queued, use [Schedule.Room].
func (sc *Schedule) mayStart(kind WaitKind) (by RunID, verdict overlapPolicyDecision) {
	if !sc.Contended() {
		return RunID{}, startsNow
	}

	if len(sc.Live) > 0 {
		by = sc.Live[0]
	}
	switch {
	case kind == WaitRetried: // an older run never replaces a newer one
		return by, startsLater
	case sc.Overlap == OverlapReplace:
		return by, startsInstead
	case sc.Overlap == OverlapQueue && sc.queued() < int(sc.QueueMax):
		return by, startsLater
	}
	return by, startsNever
}

func (sc *Schedule) skipReason() string {
	if sc.Overlap == OverlapQueue {
		return fmt.Sprintf("an earlier run has not ended, and the queue of %d is full", sc.QueueMax)
	}
	return "an earlier run has not ended"
}

const maxWaiting = 4096

// wait queues the blocked run or ticks w on the schedule, ordered by kind, then arrival.
func (sc *Schedule) wait(w Wait) {
	at, _ := slices.BinarySearchFunc(sc.Waiting, w.Kind+1, func(o Wait, k WaitKind) int { return cmp.Compare(o.Kind, k) })
	sc.Waiting = slices.Concat(sc.Waiting[:at], []Wait{w}, sc.Waiting[at:])
}
