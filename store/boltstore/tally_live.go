package boltstore

import (
	"bytes"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// An unfinishedRunCounts counts the unfinished runs created in one hour. It keeps their
// future due times, because a run's state changes when it becomes due.
type unfinishedRunCounts struct {
	tx            int                                                                 // transaction that built it
	wall, elapsed int64                                                               // clocks when it was built
	groups        [len(baseGroupings)]map[unfinishedRunGroupKey]*unfinishedRunCounter // nil if there are too many groups
}

type unfinishedRunGroupKey struct {
	store.Group                // State is Brief.State
	clock          store.Clock // clock of the due times
	failedAttempts int64       // per run
}

type unfinishedRunCounter struct {
	due   int64   // runs that were already due
	later []int64 // sorted due times of the others
}

// at returns the run counts, grouped by the fields in baseGroupings[base]. A run's
// state depends on whether it is due, so the caller passes the current time on both
// the wall and the monotonic (elapsed) clock.
func (t *unfinishedRunCounts) at(base int, wall, elapsed int64) store.Tally {
	all := make(store.Tally)
	add := func(g unfinishedRunGroupKey, when int64, n int) {
		if n > 0 {
			brief := store.Brief{State: g.State, Clock: g.clock, When: when}
			g.State = brief.Phase(wall, elapsed)
			runs := int64(n)
			all.Of(g.Group).Merge(&store.Counted{N: runs, FailedAttempts: runs * g.failedAttempts, EverFailed: runs * min(g.failedAttempts, 1)})
		}
	}
	for g, n := range t.groups[base] {
		now := elapsed
		if g.clock == store.Wall {
			now = wall
		}
		due, _ := slices.BinarySearch(n.later, now+1)
		add(g, math.MinInt64, int(n.due)+due)
		add(g, math.MaxInt64, len(n.later)-due)
	}
	return all
}

// invalidateLive invalidates the cached counts of unfinished runs for the given
// hours, which transaction tx is about to change.
func (t *runCountsCache) invalidateLive(tx int, hours []uint32) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changes == nil {
		t.changes = make(map[uint32]int)
	}
	for _, hour := range hours {
		t.changes[hour] = tx
		delete(t.live, hour)
	}
}

// getLive returns an hour's cached counts of unfinished runs, or nil if stale or absent.
func (t *runCountsCache) getLive(tx int, hour uint32, q *store.Query) *unfinishedRunCounts {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.live[hour]
	if known == nil || t.changes[hour] > min(tx, known.tx) || q.Wall < known.wall || q.Elapsed < known.elapsed {
		return nil
	}
	return known
}

func (t *runCountsCache) putLive(hour uint32, tally *unfinishedRunCounts) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.live == nil {
		t.live = make(map[uint32]*unfinishedRunCounts)
	}
	t.live[hour] = tally
}

// liveTally returns the counts of an hour's unfinished runs, computing them if not cached.
func (w *runScanner) liveTally(tx *bbolt.Tx, hour uint32) (*unfinishedRunCounts, error) {
	if t := w.tallies.getLive(tx.ID(), hour, w.q); t != nil {
		return t, nil
	}

	t := &unfinishedRunCounts{tx: tx.ID(), wall: w.q.Wall, elapsed: w.q.Elapsed}
	for i := range baseGroupings {
		t.groups[i] = make(map[unfinishedRunGroupKey]*unfinishedRunCounter)
	}

	begin, end := runKeyAt(int64(hour)*msPerHour), runKeyAt(int64(hour+1)*msPerHour)
	var block []encodedRun
	specs := make(map[*store.Spec]*unfinishedRunCounterCache)
	c := tx.Bucket([]byte(runsBucket)).Cursor()
	k, row := floor(c, begin[:])
	if k == nil {
		k, row = c.First()
	}
	for ; k != nil && bytes.Compare(k, end[:]) < 0; k, row = c.Next() {
		w.blocks += 4 // as in tally
		var err error
		if block, err = openBlock(block[:0], runsBucket, k, row); err != nil {
			return nil, err
		}
		w.read.shareSpecs(block)
		for i := range block {
			if r := &block[i]; bytes.Compare(r.id, begin[:]) >= 0 && bytes.Compare(r.id, end[:]) < 0 {
				if err := t.add(w, r, specs); err != nil {
					return nil, err
				}
			}
		}
	}

	for i, groups := range t.groups {
		if len(groups) > maxGroups {
			t.groups[i] = nil
		}
		for _, n := range groups {
			slices.Sort(n.later)
		}
	}
	w.tallies.putLive(hour, t)
	return t, nil
}

// unfinishedRunCounterCache caches the counters of unfinished runs that have the same options.
type unfinishedRunCounterCache struct {
	minute int64
	counts [2][briefStates + 1][len(baseGroupings)]*unfinishedRunCounter
}

func (t *unfinishedRunCounts) add(w *runScanner, r *encodedRun, specs map[*store.Spec]*unfinishedRunCounterCache) error {
	if r.shared == nil || r.brief.Failed || r.brief.EverFailed {
		run, err := w.read.read(runsBucket, r)
		if err != nil {
			return err
		}
		for _, n := range t.counts(r, run.Spec, run.Cause(), run.FailedAttempts()) {
			t.addTo(n, r)
		}
		return nil
	}

	of, minute := specs[r.shared], store.ByMinute.Time(keyTime(r.id))
	if of == nil || of.minute != minute {
		of = &unfinishedRunCounterCache{minute: minute}
		specs[r.shared] = of
	}
	counts := &of.counts[r.brief.Clock&1][r.brief.State]
	if counts[0] == nil {
		*counts = t.counts(r, r.shared, 0, 0)
	}
	for _, n := range counts {
		t.addTo(n, r)
	}
	return nil
}

// counts returns the counters that include the run, one for each of baseGroupings.
func (t *unfinishedRunCounts) counts(r *encodedRun, spec *store.Spec, cause store.Cause, failedAttempts int64) (counts [len(baseGroupings)]*unfinishedRunCounter) {
	for i, by := range baseGroupings {
		g := unfinishedRunGroupKey{clock: r.brief.Clock, failedAttempts: failedAttempts, Group: by.Of(store.Group{
			Time: keyTime(r.id), Task: spec.Task, Queue: spec.Queue, Tenant: spec.Tenant, State: r.brief.State, Cause: cause,
		})}
		if t.groups[i][g] == nil {
			t.groups[i][g] = new(unfinishedRunCounter)
		}
		counts[i] = t.groups[i][g]
	}
	return counts
}

func (t *unfinishedRunCounts) addTo(n *unfinishedRunCounter, r *encodedRun) {
	now := t.elapsed
	if r.brief.Clock == store.Wall {
		now = t.wall
	}
	if r.brief.When <= now {
		n.due++
	} else {
		n.later = append(n.later, r.brief.When)
	}
}
