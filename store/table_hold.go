package store

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
)

// A hold is the tripped state of a [Breaker] with OnRetryAfter. A refusal is an attempt that
// returned RetryAfter with a positive delay.
//
//	open ── refusal ──▶ held ── the delay ends ──▶ probing ── success ──▶ open
//	                     ▲                            │
//	                     └───────── refusal ──────────┘
//
// Unlike an ordinary breaker, it needs no counts. So [State.Apply] derives it from the
// reports, and a failover cannot separate a refusal from its hold.

// These limits are part of format level 10. The durations are in ns.
const (
	// longestHold keeps a wrong delay from stopping a queue indefinitely.
	longestHold = int64(time.Hour)

	// longestProbePause is the longest time that a probe runs before another starts.
	longestProbePause = int64(10 * time.Second)

	// A hold becomes overdue if it is renewed more than holdPatience after it began, and would then
	// end more than holdSlack after the latest end that was announced in that initial period. An
	// announced delay is capped at longestAnnouncement, which covers a daily quota.
	holdPatience        = int64(10 * time.Minute)
	holdSlack           = int64(time.Minute)
	longestAnnouncement = int64(25 * time.Hour)

	// maxHoldsPerRun is the number of holds that one run may start. Other runs succeeded between
	// those holds, so further refusals probably concern only that run.
	maxHoldsPerRun = 3
)

// A holdEffect is the relation of an attempt to the holds of its queue and key.
type holdEffect uint8

const (
	noHold     holdEffect = iota
	startsHold            // a refusal that trips a breaker
	duringHold            // a refusal while one is tripped
)

// followReport updates the holds of r's queue and key with the outcome of r's current attempt.
func (t *queueTable) followReport(r *Run, rep *Report) holdEffect {
	q := t.queuesFor(r.Spec)[0]
	byKey := q.KeyBreaker.OnRetryAfter && r.Key != ""
	if !byKey && !q.Breaker.OnRetryAfter || !format.RetryAfterHolds.Open(t) {
		return noHold
	}

	var ofQueue, ofKey Shut
	if q.Breaker.OnRetryAfter {
		ofQueue = q.Shut
	}
	if byKey {
		ofKey = q.keyBreaker(r)
	}
	effect := noHold
	switch {
	case rep.Outcome != OutcomeRetryAfter || rep.Delay <= 0:
	case ofQueue.isRenewable(t.meta.Elapsed) || ofKey.isRenewable(t.meta.Elapsed):
		effect = duringHold
	case r.holds() < maxHoldsPerRun:
		effect = startsHold
	}

	if next := t.nextHold(ofKey, r, rep, byKey && effect != noHold); next != ofKey {
		t.setKeyBreaker(q, r.KeyID(), next)
	}
	if next := t.nextHold(ofQueue, r, rep, !byKey && effect != noHold); next != ofQueue {
		q.Shut = next
		t.dirty.Queues[q.Name] = new(q.Queue)
	}
	return effect
}

// nextHold returns the state of hold s after r's attempt. If refused is set, the attempt starts or
// renews the hold.
func (t *queueTable) nextHold(s Shut, r *Run, rep *Report, refused bool) Shut {
	switch {
	case refused:
		return s.afterRefusal(cmp.Or(rep.ServerDelay, rep.Delay), t.meta.Elapsed, t.meta.Fence) // not the run's backoff
	case s.Pause == 0 || r.Fence <= s.Fence: // it started before the last refusal
	case rep.Outcome == OutcomeSucceeded, passedRefusal(r, rep):
		return Shut{}
	case rep.Outcome.handlerReturned(), rep.Outcome.ReturnsStart() && rep.Outcome != OutcomeCrashed: // no worker reports a crash
		s.Until = min(s.Until, t.meta.Elapsed) // inconclusive, so the next probe may start
	}
	return s
}

// passedRefusal reports whether r is a workflow that returned RetryAfter earlier, and has now
// reached a wait. That counts as a successful probe, since the run may not finish for days. Another
// workflow's wait proves nothing, since it may leave the call to a step. Nor does an abandoned
// replay, which reports a wait for its own run.
func passedRefusal(r *Run, rep *Report) bool {
	return rep.Outcome == OutcomeWaits && r.Asked && r.Attempt > 1 && !slices.Contains(rep.Awaits, rep.Run)
}

// isRenewable reports whether a refusal now would belong to the hold s. A hold outlives its
// cause if no probe succeeds, as in an empty queue. A much later refusal starts a new one, which
// would otherwise be overdue at once.
func (s Shut) isRenewable(now int64) bool {
	return s.Pause > 0 && (s.Overdue || now <= max(s.Asked, s.Announced)+holdPatience)
}

// afterRefusal starts or extends a hold. fence is the fencing token of the latest lease.
func (s Shut) afterRefusal(delay, now int64, fence uint64) Shut {
	if !s.isRenewable(now) {
		s = Shut{Since: now, Spent: now}
	}
	s.Asked = max(s.Asked, now+min(delay, longestHold))
	s.Until, s.Pause, s.Fence = s.Asked, min(delay, longestProbePause), fence
	s.Failed = min(s.Failed+1, Unlimited)
	s.Of = s.Failed

	end := now + min(delay, longestAnnouncement)
	if now-s.Since < holdPatience {
		s.Announced = max(s.Announced, end)
	}
	s.Overdue = s.Overdue || end > s.Announced+holdSlack
	return s
}

// afterProbe returns the state of a tripped breaker once r has started as its probe.
func (s Shut) afterProbe(r *Run, now int64) Shut {
	if s.Spent != 0 && r.Spec.AtMostOnce {
		s.Spent = now
	}
	return s.After(now)
}

// holds returns the number of holds that r has started.
func (r *Run) holds() uint32 {
	if r.More == nil {
		return 0
	}
	return r.More.Holds
}

// waivesAttempt reports whether a refusal of r is exempt from r's attempt limit. That is the case
// during a hold, except for an at-most-once run, which ends anyway, and for a workflow's last
// attempt, whose handler has prepared to fail.
func (e holdEffect) waivesAttempt(r *Run) bool {
	lastOfWorkflow := r.hasSteps() && r.Failures+1 >= r.Spec.Retry.Attempts
	return e == duringHold && !r.Spec.AtMostOnce && !lastOfWorkflow
}
