package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A probeClass rates a run's suitability as the probe of a tripped breaker. Breakers with
// OnRetryAfter or MaxPause probe often, so they replace the next run in dispatch order with a more
// suitable run that could start. The choice never changes the number of runs that start.
//
// Each class has its own partitions and groups, so the choice scans no runs. In other queues,
// all runs are a freshProbe.
type probeClass uint8

const (
	freshProbe     probeClass = iota
	refusedProbe              // its handler returned RetryAfter, and may do so every time
	singleUseProbe            // AtMostOnce, so a failed probe fails the run
)

// singleUseProbeEvery is the time (ns) for which a hold prefers a refusedProbe to a singleUseProbe.
// It then uses one singleUseProbe. Otherwise a run that always returns RetryAfter could block the
// at-most-once runs forever.
const singleUseProbeEvery = int64(15 * time.Minute)

func choosesProbes(b store.Breaker) bool { return b.OnRetryAfter || b.MaxPause != 0 }

// sameProbeChoice reports whether two configurations of a queue give its runs the same probeClass.
func sameProbeChoice(a, b *store.Queue) bool {
	settings := func(q *store.Queue) [4]bool {
		return [4]bool{choosesProbes(q.Breaker), choosesProbes(q.KeyBreaker), q.Breaker.OnRetryAfter, q.KeyBreaker.OnRetryAfter}
	}
	return settings(a) == settings(b)
}

func (q *queueState) probeClassOf(r *store.Run) probeClass {
	class := q.probeClassOfNew(r.Spec)
	if class == freshProbe && r.Asked && r.Attempt > 0 && q.followsRetryAfter() {
		return refusedProbe
	}
	return class
}

func (q *queueState) probeClassOfNew(spec *store.Spec) probeClass {
	if spec.AtMostOnce && (choosesProbes(q.Breaker) || choosesProbes(q.KeyBreaker)) {
		return singleUseProbe
	}
	return freshProbe
}

// rank orders the classes for a breaker in state s, best first.
func (c probeClass) rank(s store.Shut, elapsed int64) int {
	if c == refusedProbe && s.Spent != 0 && elapsed-s.Spent >= singleUseProbeEvery {
		return int(singleUseProbe) + 1
	}
	return int(c)
}

func (q *queueState) choosesProbeNow() bool { return q.Shut.Pause > 0 && choosesProbes(q.Breaker) }

func (q *queueState) choosesProbeFor(k *concurrencyKeyUsage) bool {
	return k.breakerState().Pause > 0 && choosesProbes(q.KeyBreaker)
}

// mayBeReplaced reports whether l would be a probe for which another run could be better.
func (l *runStartCandidate) mayBeReplaced() bool {
	return l.at.probe != freshProbe && (l.queue.choosesProbeNow() || l.queue.choosesProbeFor(l.key))
}

// partitionsByKey lists the partitions of each key whose breaker chooses its probes.
type partitionsByKey map[*concurrencyKeyUsage][]*pendingRunPartition

func (m partitionsByKey) add(p *pendingRunPartition) {
	if k := p.at.key; k != nil && choosesProbes(p.queue.KeyBreaker) {
		m[k] = append(m[k], p)
	}
}

func (m partitionsByKey) remove(p *pendingRunPartition) {
	k := p.at.key
	if k == nil || len(m) == 0 {
		return
	}
	m[k] = slices.DeleteFunc(m[k], func(other *pendingRunPartition) bool { return other == p })
	if len(m[k]) == 0 {
		delete(m, k)
	}
}

// chooseProbe returns the run to lease when c is next: c, or a better probe for the same breaker.
func (g *schedulingPass) chooseProbe(c *leaseCandidate) *leaseCandidate {
	if c.input.at.probe == freshProbe {
		return c
	}
	q, k := c.input.queue, g.ready.keyOfHead(c.heap)
	state := k.breakerState()
	var heaps []*runHeap
	switch {
	case q.choosesProbeNow():
		state = q.Shut
		for _, group := range q.groups {
			if w := g.startableIn(group); w != nil {
				heaps = append(heaps, w)
			}
		}
	case q.choosesProbeFor(k):
		for _, p := range g.ready.byKey[k] {
			heaps = slices.AppendSeq(heaps, p.heaps())
		}
	}

	best := c
	for _, w := range heaps {
		other := &leaseCandidate{heap: w, input: g.ready.headInput(w, g.clockReading), runSortKey: g.fair.urgencyOf(w, g.elapsed)}
		rank, bound := w.partition.at.probe.rank(state, g.elapsed), best.input.at.probe.rank(state, g.elapsed)
		better := rank < bound || rank == bound && best != c && other.before(&best.runSortKey)
		if better && other.input.blocked() == nil {
			best = other
		}
	}
	return best
}

// startableIn returns the first heap of group whose first run could start, or nil. Like
// [readyQueue.front], it suspends the blocked ones before it, so it passes each only once.
func (g *schedulingPass) startableIn(group *perQueueReadyRuns) *runHeap {
	for !group.held && len(group.shares) > 0 {
		w := group.shares[0].heaps[0]
		l := g.ready.headInput(w, g.clockReading)
		closed := l.blocked()
		if closed == nil {
			return w
		}
		if closed.blocker == nil || l.reservesAt(closed) || l.left() > releaseAhead {
			break
		}
		g.ready.limits.block(w, &l, closed)
	}
	return nil
}

// keyOfHead returns the key of w's first run, or nil if the run has no key or its queue does not
// use keys.
func (b *readyQueue) keyOfHead(w *runHeap) *concurrencyKeyUsage {
	if h := w.head().loose; h != 0 {
		return b.looseKeys.keys[h-1]
	}
	return w.partition.at.key
}
