package dispatch

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// breaker is what the leader has seen of a queue's attempts lately. It closes the queue while what the handlers call is down, see
// [store.Breaker]: for ten seconds at first, and for twice as long each time that a run has found it still down.
//
// Only what comes of it is in the log: that the queue is closed, until when, and that it is open again. A new leader begins to count
// afresh, and a closed queue stays closed.
//
// A run that finds out whether the queue may open holds up the next one for as long as the queue was closed, and no longer: it may take hours.
type breaker struct {
	half   int64     // ns elapsed at which the present half of the time began, for which attempts are counted
	failed [2]uint32 // in this half and in the one before
	of     [2]uint32
}

const (
	firstPause = int64(10 * time.Second)
	lastPause  = int64(10 * time.Minute)
)

// tried counts an attempt that has ended with the lease, and closes or opens the queue for it. What says nothing about the handler's work
// does not count: it was canceled, say, or its worker was lost.
func (b *backlog) tried(l *lease, outcome store.Outcome) {
	q := l.queue
	if q.Breaker.Min == 0 {
		return
	}
	var failed uint32
	switch outcome {
	case store.OutcomeSucceeded:
	case store.OutcomeFailed, store.OutcomeRetryAfter, store.OutcomePermanent:
		failed = 1
	default:
		// Nobody knows more than before, so the next run finds out. A thousand runs that wait for their steps would keep the queue closed
		// for days, if each of them took a pause.
		if l.trial && q.Shut.Pause > 0 {
			next := q.Shut
			next.Until = 0
			b.shut(q, next)
		}
		return
	}

	if q.Shut.Pause > 0 {
		if !l.trial { // it began before the queue was closed
			return
		}
		next := store.Shut{}
		if failed > 0 {
			next = q.Shut
			next.Pause = min(2*next.Pause, lastPause)
			next.Until = b.elapsed + next.Pause
		}
		b.shut(q, next)
		return
	}

	q.count(q.Breaker.Within/2, b.elapsed, failed)
	all, bad := q.of[0]+q.of[1], q.failed[0]+q.failed[1]
	if all >= q.Breaker.Min && float64(bad) >= q.Breaker.Share*float64(all) {
		b.shut(q, store.Shut{Until: b.elapsed + firstPause, Pause: firstPause, Failed: bad, Of: all})
	}
}

// count adds an attempt to the present half, after what is too old was forgotten.
func (k *breaker) count(half, elapsed int64, failed uint32) {
	switch since := elapsed - k.half; {
	case since >= 2*half:
		*k = breaker{half: elapsed}
	case since >= half:
		*k = breaker{half: k.half + half, failed: [2]uint32{0, k.failed[0]}, of: [2]uint32{0, k.of[0]}}
	}
	k.of[0]++
	k.failed[0] += failed
}

// shut closes a queue, or opens it. The entry that is being prepared says so to the others, see [backlog.sayShut].
func (b *backlog) shut(q *queue, next store.Shut) {
	if q.Shut.Pause > 0 && next.Pause == 0 {
		b.joinAll(q)
	}
	q.Shut, q.breaker = next, breaker{half: b.elapsed}
	b.shuts = append(b.shuts, q)
}

func (b *backlog) sayShut(e *draft) {
	for _, q := range b.shuts {
		e.add(store.Command{Kind: store.KindPutQueue, QueuePart: store.QueueShut, Queue: &store.Queue{Name: q.Name, Shut: q.Shut}})
	}
	b.shuts = nil
}

// tells says why the breaker holds a run.
func (q *queue) tells(elapsed int64) string {
	return fmt.Sprintf(message.BreakerTripped,
		q.Name, q.Shut.Failed, q.Shut.Of, time.Duration(q.Shut.Until-elapsed).Round(time.Millisecond))
}
