package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// stallCheckEvery is the time (ns) between checks for stalled queues.
const stallCheckEvery = int64(30 * time.Second)

// maxStallPartitions limits how long a check blocks dispatch. Above it, checks sample.
const maxStallPartitions = 10_000

// A StalledQueue has a due run and the capacity to start it, but starts nothing.
type StalledQueue struct {
	Queue string
	Run   store.RunID   // a run that should have started
	For   time.Duration // since the stall was first observed
}

// A stallDetector finds queues that could have started a run at two checks in a row,
// and started none in between. It takes the number of permits in use from the state,
// so that it does not repeat a mistake in the dispatcher's own counts.
type stallDetector struct {
	suspects map[string]stallSuspect // by queue; a lease removes its queue
	next     int64                   // earliest next check, elapsed ns
	pause    int64                   // time between the last check and next, ns
}

type stallSuspect struct {
	run       store.RunID
	at        runPartitionKey
	since     int64 // elapsed ns
	confirmed bool
}

// StalledQueues returns the queues that make no progress although they have a due
// run and free capacity. The result is unordered, and empty on a follower.
func (d *Dispatcher) StalledQueues() (stalled []StalledQueue) {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	for name, s := range d.stalls.suspects {
		if s.confirmed {
			stalled = append(stalled, StalledQueue{name, s.run, time.Duration(now.elapsed - s.since)})
		}
	}
	return stalled
}

// checkStalls updates the stalled queues if a check is due. Call it after a pass that
// has leased every eligible run.
func (d *Dispatcher) checkStalls(st *store.State, now clockReading) {
	s := &d.stalls
	if now.elapsed < s.next {
		return
	}

	before := s.suspects
	s.suspects = make(map[string]stallSuspect)
	for name, found := range d.ready.startableByQueue(st, d.tracker.proposedPermits(), now) {
		if was, ok := before[name]; ok {
			found.since, found.confirmed = was.since, true
			d.audits.requested = d.audits.requested || !was.confirmed
		}
		s.suspects[name] = found
	}

	// A virtual clock may pass years with a blocked run, so check it ever less often.
	if s.pause = max(2*s.pause, stallCheckEvery); !d.cfg.Steady || len(s.suspects) > 0 {
		s.pause = stallCheckEvery
	}
	s.next = now.elapsed + s.pause
}

// changed restores the usual interval between checks, after an entry was applied.
func (s *stallDetector) changed(elapsed int64) {
	s.next, s.pause = min(s.next, elapsed+stallCheckEvery), 0
}

// startableByQueue returns, for each queue, a run that has been due for a while and
// that nothing should keep from starting.
func (b *readyQueue) startableByQueue(st *store.State, proposed permitCounts, now clockReading) map[string]stallSuspect {
	runs := make(map[string]stallSuspect)
	for at, p := range b.partitions.sample(maxStallPartitions) {
		for w := range p.heaps() {
			if _, found := runs[at.queue]; found {
				continue
			}
			l := b.headInput(w, now)
			if -l.left() < stallCheckEvery || !l.shouldStart(st, proposed) {
				continue
			}
			if r := st.LiveRun(w.head().id); w.isCurrent(w.head(), r) && st.PausedBy(r) == nil && !st.AwaitsTurn(r) && b.keyHasRoom(st, proposed, r) {
				runs[at.queue] = stallSuspect{run: r.ID, at: at, since: now.elapsed}
			}
		}
	}
	return runs
}

// shouldStart reports whether the run passes every gate, judging the concurrency
// limits of its queue and tenant by st. The caller checks the limit of its key.
func (l *runStartCandidate) shouldStart(st *store.State, proposed permitCounts) bool {
	for i := range gates {
		if g := &gates[i]; !g.permit && g.blocks(l) {
			return false
		}
	}
	return !slices.ContainsFunc([]*limitState{&l.queue.limitState, &l.tenant.limitState}, func(q *limitState) bool {
		stats := st.Queue(q.Name)
		held := stats.Leased - stats.Yielded + len(stoppingIn(st).InQueue(q.Name))
		return freePermits(q.Limit, held+proposed[&q.rateAndConcurrencyUsage]+q.reservedPermits) == 0
	})
}

func (b *readyQueue) keyHasRoom(st *store.State, proposed permitCounts, r *store.Run) bool {
	k := b.limits.keys.Get(r.KeyID())
	return k == nil || freePermits(st.Queue(r.Spec.Queue).KeyLimit, st.KeyAtWork(r.KeyID())+proposed[&k.rateAndConcurrencyUsage]) > 0
}

type permitCounts map[*rateAndConcurrencyUsage]int

// proposedPermits counts the leases that are not yet in the state.
func (r *leaseTracker) proposedPermits() permitCounts {
	counts := make(permitCounts)
	for _, l := range r.leases {
		if l.fence == 0 {
			counts.add(&l)
		}
	}
	return counts
}

func (c permitCounts) add(l *leaseState) {
	c[&l.queue.rateAndConcurrencyUsage]++
	c[&l.tenant.rateAndConcurrencyUsage]++
	if l.key != nil {
		c[&l.key.rateAndConcurrencyUsage]++
	}
}
