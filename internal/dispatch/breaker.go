package dispatch

import (
	"cmp"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// circuitBreaker counts the recent attempts of a queue or concurrency key for its
// [store.Breaker]. When the breaker trips, runs pause for ten seconds, and then a
// trial attempt (a probe) starts. Each failed probe doubles the pause, up to its
// MaxPause. If a probe is still running after a further pause, another may start.
//
// Only trips and resets are replicated. A new leader restarts the counts, but a
// tripped breaker stays tripped. A breaker with OnRetryAfter counts nothing; see hold.go.
type circuitBreaker struct {
	half   int64     // start of the current half window, elapsed ns
	failed [2]uint32 // current and previous half window
	of     [2]uint32

	drainsUntil int64 // see [circuitBreaker.explainsWait]; elapsed ns
}

const (
	firstPause = int64(10 * time.Second)
	lastPause  = int64(10 * time.Minute) // unless MaxPause is set
)

// recordAttempt counts a finished attempt and trips or resets the circuit breakers
// of its queue and concurrency key.
func (lim *rateAndConcurrencyLimiter) recordAttempt(l *leaseState, outcome store.Outcome) {
	q := l.queue
	if q.Breaker.Min > 0 && !q.Breaker.OnRetryAfter {
		if next := q.record(q.Breaker, q.Shut, l.probe, outcome, lim.elapsed); next != q.Shut {
			lim.setBreaker(q, next)
		}
	}
	if q.KeyBreaker.Min > 0 && !q.KeyBreaker.OnRetryAfter && l.key != nil {
		lim.recordKeyAttempt(l, outcome)
	}
}

// record counts a finished attempt and returns the breaker's next state.
// Inconclusive outcomes, such as cancellation or a lost worker, are not counted.
func (k *circuitBreaker) record(cfg store.Breaker, state store.Shut, probe bool, outcome store.Outcome, elapsed int64) store.Shut {
	var failed uint32
	switch outcome {
	case store.OutcomeSucceeded:
	case store.OutcomeFailed, store.OutcomeRetryAfter, store.OutcomePermanent:
		failed = 1
	default:
		// Allow the next probe immediately. Otherwise a thousand workflows that
		// merely suspend would each cost a pause and block the queue for days.
		if probe {
			state.Until = min(state.Until, elapsed)
		}
		return state
	}

	longest := cmp.Or(cfg.MaxPause, lastPause)
	switch {
	case state.Pause == 0:
		k.count(cfg.Within/2, elapsed, failed)
		all, bad := k.of[0]+k.of[1], k.failed[0]+k.failed[1]
		if all >= cfg.Min && float64(bad) >= cfg.Share*float64(all) {
			state = store.Shut{Pause: min(firstPause, longest), Failed: bad, Of: all}.After(elapsed)
		}
	case !probe: // it started before the breaker tripped
	case failed == 0:
		state = store.Shut{}
	default:
		state.Pause = min(2*state.Pause, longest)
		state.Until = elapsed + state.Pause
	}
	return state
}

func (k *circuitBreaker) count(half, elapsed int64, failed uint32) {
	switch since := elapsed - k.half; {
	case since >= 2*half:
		*k = circuitBreaker{half: elapsed}
	case since >= half:
		*k = circuitBreaker{half: k.half + half, failed: [2]uint32{0, k.failed[0]}, of: [2]uint32{0, k.of[0]}}
	}
	k.of[0]++
	k.failed[0] += failed
}

// setBreaker trips or resets a queue's breaker; proposeBreakers replicates the change.
func (lim *rateAndConcurrencyLimiter) setBreaker(q *queueState, next store.Shut) {
	if q.Shut.Pause > 0 && next.Pause == 0 {
		lim.fair.joinAll(q)
	}
	q.Shut, q.circuitBreaker = next, circuitBreaker{half: lim.elapsed}
	lim.changedBreakers = append(lim.changedBreakers, q)
}

func (lim *rateAndConcurrencyLimiter) proposeBreakers(e *logEntryBuilder) {
	for _, q := range lim.changedBreakers {
		e.add(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueueShut, Queue: &store.Queue{Name: q.Name, Shut: q.Shut}})
	}
	for _, key := range lim.changedKeys {
		e.add(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueueKeyShut, Queue: key})
	}
	lim.changedBreakers, lim.changedKeys = nil, nil
}

func (q *queueState) breakerReason(elapsed int64) string {
	wait := time.Duration(q.Shut.Until - elapsed).Round(time.Millisecond)
	if q.Breaker.OnRetryAfter {
		return fmt.Sprintf(message.QueueOnHold, q.Name, wait)
	}
	return fmt.Sprintf(message.BreakerTripped, q.Name, q.Shut.Failed, q.Shut.Of, wait)
}

func (l *runStartCandidate) keyBreakerReason() string {
	s := l.key.breakerState()
	wait := time.Duration(s.Until - l.elapsed).Round(time.Millisecond)
	if l.queue.KeyBreaker.OnRetryAfter {
		return fmt.Sprintf(message.KeyOnHold, l.key.Key, l.at.queue, wait)
	}
	return fmt.Sprintf(message.KeyBreakerTripped, l.key.Key, l.at.queue, s.Failed, s.Of, wait)
}
