package boltstore

import (
	"bytes"
	"math"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// unfinishedRunCounts counts the unfinished runs created in one hour. It keeps the
// due times that are still in the future, because a run's state changes when it
// becomes due.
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
	due      int64   // runs that were already due
	dueTimes []int64 // sorted due times of the others
}

// tallyAt returns the run counts, grouped by the fields in baseGroupings[base]. wall
// and elapsed are the current time on the wall and monotonic clocks.
func (c *unfinishedRunCounts) tallyAt(base int, wall, elapsed int64) store.Tally {
	all := make(store.Tally)
	add := func(g unfinishedRunGroupKey, when int64, n int) {
		if n > 0 {
			brief := store.Brief{State: g.State, Clock: g.clock, When: when}
			g.State = brief.Phase(wall, elapsed)
			runs := int64(n)
			all.Of(g.Group).Merge(&store.Counted{N: runs, FailedAttempts: runs * g.failedAttempts, EverFailed: runs * min(g.failedAttempts, 1)})
		}
	}
	for g, n := range c.groups[base] {
		now := elapsed
		if g.clock == store.Wall {
			now = wall
		}
		// Runs that are due by now are counted under a different state.
		due, _ := slices.BinarySearch(n.dueTimes, now+1)
		add(g, math.MinInt64, int(n.due)+due)
		add(g, math.MaxInt64, len(n.dueTimes)-due)
	}
	return all
}

// invalidateLive invalidates the cached counts of unfinished runs for the given
// hours, which transaction tx is about to change.
func (rc *runCountsCache) invalidateLive(tx int, hours []uint32) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if rc.changes == nil {
		rc.changes = make(map[uint32]int)
	}
	for _, hour := range hours {
		rc.changes[hour] = tx
		delete(rc.live, hour)
	}
}

// getLive returns an hour's cached counts of unfinished runs, or nil if stale or absent.
func (rc *runCountsCache) getLive(tx int, hour uint32, q *store.Query) *unfinishedRunCounts {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	cached := rc.live[hour]
	if cached == nil || rc.changes[hour] > min(tx, cached.tx) || q.Wall < cached.wall || q.Elapsed < cached.elapsed {
		return nil
	}
	return cached
}

func (rc *runCountsCache) putLive(hour uint32, tally *unfinishedRunCounts) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if rc.live == nil {
		rc.live = make(map[uint32]*unfinishedRunCounts)
	}
	rc.live[hour] = tally
}

func (s *runScanner) liveTally(tx *bbolt.Tx, hour uint32) (*unfinishedRunCounts, error) {
	if t := s.tallies.getLive(tx.ID(), hour, s.q); t != nil {
		return t, nil
	}

	t := &unfinishedRunCounts{tx: tx.ID(), wall: s.q.Wall, elapsed: s.q.Elapsed}
	for i := range baseGroupings {
		t.groups[i] = make(map[unfinishedRunGroupKey]*unfinishedRunCounter)
	}

	begin, end := runKeyAt(int64(hour)*msPerHour), runKeyAt(int64(hour+1)*msPerHour)
	var block []encodedRun
	specs := make(specCache[*store.Spec, *unfinishedRunCounterCache])
	c := tx.Bucket([]byte(runsBucket)).Cursor()
	k, row := seekAtOrBefore(c, begin[:])
	if k == nil {
		k, row = c.First()
	}
	for ; k != nil && bytes.Compare(k, end[:]) < 0; k, row = c.Next() {
		s.blocks += 4 // as in bucketTally
		var err error
		if block, err = decodeBlock(block[:0], runsBucket, k, row); err != nil {
			return nil, err
		}
		s.reader.decodeSharedSpecs(block)
		for i := range block {
			if r := &block[i]; bytes.Compare(r.id, begin[:]) >= 0 && bytes.Compare(r.id, end[:]) < 0 {
				if err := t.add(s, r, specs); err != nil {
					return nil, err
				}
			}
		}
		if left := t.dropLargeGroupings(); left == 0 {
			break
		}
	}

	for _, groups := range t.groups {
		for _, n := range groups {
			slices.Sort(n.dueTimes)
		}
	}
	s.tallies.putLive(hour, t)
	return t, nil
}

// maxLiveGroups is like maxGroups. These counts are rebuilt after every change, so it stops
// short of the size at which their maps would double once more.
const maxLiveGroups = maxGroups * 3 / 4

// dropLargeGroupings abandons the groupings that have too many groups to cache, and returns
// how many others are left.
func (c *unfinishedRunCounts) dropLargeGroupings() (left int) {
	for i, groups := range c.groups {
		if len(groups) > maxLiveGroups {
			c.groups[i] = nil
		} else if groups != nil {
			left++
		}
	}
	return left
}

// An unfinishedRunCounterCache remembers which counters a run incremented, so that
// similar runs can skip the map lookups. Each cache serves runs that have the same
// [store.Spec] and were created in the same minute.
type unfinishedRunCounterCache struct {
	minute int64
	counts [2][briefStates + 1][len(baseGroupings)]*unfinishedRunCounter
}

func (c *unfinishedRunCounts) add(w *runScanner, r *encodedRun, specs specCache[*store.Spec, *unfinishedRunCounterCache]) error {
	names := w.reader.names(r)
	if names == nil || r.brief.Failed || r.brief.EverFailed {
		run, err := w.reader.read(runsBucket, r)
		if err != nil {
			return err
		}
		for _, n := range c.countersFor(r, run.Spec, run.Cause(), run.FailedAttempts()) {
			c.addTo(n, r)
		}
		return nil
	}

	if r.decodedSpec == nil || c.groups[0] == nil { // few runs share their options, so specs would not help
		for _, n := range c.countersFor(r, names, 0, 0) {
			c.addTo(n, r)
		}
		return nil
	}

	cached, minute := specs[r.decodedSpec], store.ByMinute.Time(keyTime(r.id))
	if cached == nil || cached.minute != minute {
		cached = &unfinishedRunCounterCache{minute: minute}
		specs.put(r.decodedSpec, cached)
	}
	counts := &cached.counts[r.brief.Clock&1][r.brief.State]
	if counts[0] == nil {
		*counts = c.countersFor(r, r.decodedSpec, 0, 0)
	}
	for _, n := range counts {
		c.addTo(n, r)
	}
	return nil
}

// countersFor returns the counter that run r belongs to in each way of grouping runs
// listed in [baseGroupings]. It creates missing counters. That of a dropped grouping is nil.
func (c *unfinishedRunCounts) countersFor(r *encodedRun, spec *store.Spec, cause store.Cause, failedAttempts int64) (counts [len(baseGroupings)]*unfinishedRunCounter) {
	for i, by := range baseGroupings {
		if c.groups[i] == nil {
			continue
		}
		g := unfinishedRunGroupKey{clock: r.brief.Clock, failedAttempts: failedAttempts, Group: by.Of(store.Group{
			Time: keyTime(r.id), Task: spec.Task, Queue: spec.Queue, Tenant: spec.Tenant, State: r.brief.State, Cause: cause,
		})}
		if c.groups[i][g] == nil {
			c.groups[i][g] = new(unfinishedRunCounter)
		}
		counts[i] = c.groups[i][g]
	}
	return counts
}

func (c *unfinishedRunCounts) addTo(n *unfinishedRunCounter, r *encodedRun) {
	if n == nil {
		return
	}
	now := c.elapsed
	if r.brief.Clock == store.Wall {
		now = c.wall
	}
	if r.brief.When <= now {
		n.due++
	} else {
		n.dueTimes = append(n.dueTimes, r.brief.When)
	}
}
