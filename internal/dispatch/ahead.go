package dispatch

import "github.com/escapement-go/scheduler/store"

// MaxAhead is the highest count that [Dispatcher.Ahead] returns for the runs in line
// before a given run. The count is capped because dispatch is blocked during counting.
const MaxAhead = 1000

// Ahead returns how many runs of the same queue and tenant precede r in the regular order,
// except for those that r may overtake. It returns 0 on a follower, or if r is not due. The
// count includes canceled runs that are still in the ready queue.
func (d *Dispatcher) Ahead(r *store.Run) int {
	return scanned(d, func(s *scan) int { return s.ahead(r) })
}

func (s *scan) ahead(r *store.Run) int {
	d, now := s.d, s.now
	if r.Due-now.on(r.Clock) > releaseAhead {
		return 0
	}

	l, run := d.ready.inputOf(r, now), entryOf(r, now)
	l.scan = s
	if obstacle := d.ready.overtaking.obstacle(&l); obstacle != canOvertake && obstacle != quarterFull {
		return l.countAhead(&run, MaxAhead, false)
	}
	return max(l.countAhead(&run, l.startsBeforeQuarter(), false), l.countAhead(&run, MaxAhead, true))
}

// countAhead counts up to limit runs of l's queue and tenant that precede its entry in the
// regular order. If overtakes is set, it omits those that the run may overtake.
func (l *runStartCandidate) countAhead(run *queuedRun, limit int, overtakes bool) (n int) {
	own := l.lineKey()
	rank, priority := run.rank(own.class, own.within, l.elapsed), own.priorityOf(run, l.elapsed)
	for p := range l.scan.partitionsOf(l.tenant) {
		if n == limit {
			break
		}
		if p.queue != l.queue {
			continue
		}
		for w := range p.heaps() {
			key := w.lineKey()
			n += w.count(0, limit-n, func(e *queuedRun) bool {
				if e.id == run.id { // its position may differ if the wall clock has moved
					return false
				}
				if overtakes && key != own && key.priorityOf(e, l.elapsed) <= priority {
					return false
				}
				other := e.rank(key.class, key.within, l.elapsed)
				return other > rank || other == rank && e.before(run)
			})
		}
	}
	return n
}
