package backup

import (
	"iter"
	"math"
	"slices"
	"time"
)

// A Series is the snapshots and the log that one writer stored in a [Branch]: a node's files in
// a directory, or a stream in a bucket. Both kinds of location only describe their series.
// [Retention.Plan] selects the expired files, and [Collect] deletes them.
type Series struct {
	Writer    string // the node or stream
	Branch    *Branch
	Snapshots []Snapshot // oldest first

	// Pinned names the snapshots that may have the only copy of a history file.
	Pinned map[string]bool

	// Parent is an earlier series whose log this one continues after the index Start, or nil.
	Parent *Series
	Start  uint64

	Own     bool // the node that collects garbage writes it
	Settled bool // its writer has stored no part for a snapshot that is still to come

	// Departed means that its node left the cluster, after a last write at LastWrite.
	Departed  bool
	LastWrite time.Time
}

// ancestry yields s and the series that it continues, each with the last log index that s uses.
func (s *Series) ancestry() iter.Seq2[*Series, uint64] {
	return func(yield func(*Series, uint64) bool) {
		for a, last := s, uint64(math.MaxUint64); a != nil && yield(a, last); {
			a, last = a.Parent, a.Start
		}
	}
}

// Retention is a location's retention policy.
type Retention struct {
	// Window is the maximum age of a restore point.
	Window time.Duration

	// Keep, if positive, limits each series to a number of snapshots instead, which are
	// taken Every so often. Only its own writer applies that limit, since nodes may differ
	// in it. Window then only delays the expiry of whole series.
	Keep  int
	Every time.Duration
}

// A Plan lists what to delete of each series, apart from parts.
type Plan map[*Series]deletion

type deletion struct {
	snapshots []Snapshot
	logBefore uint64 // index of the oldest remaining snapshot; 0 keeps the whole log
	whole     bool   // nothing remains
}

// Discard adds all of a series to the plan.
func (p Plan) Discard(s *Series) {
	p[s] = deletion{snapshots: s.Snapshots, logBefore: math.MaxUint64, whole: true}
}

// Plan selects the expired files in the series of one lineage. It retains the latest state of
// each, unless its branch or its departed node has expired, and all that such a state builds on.
// Unless r.Keep is set, it also retains the pinned snapshots.
func (r Retention) Plan(all []*Series, now time.Time) Plan {
	plan, cutoff := make(Plan), now.Add(-r.Window)
	if r.Keep > 0 {
		i := slices.IndexFunc(all, func(s *Series) bool { return s.Own })
		if i < 0 || len(all[i].Snapshots) == 0 { // the others may be all that is left
			return plan
		}
		kept, excess := r.limit(all[i].Snapshots)
		plan[all[i]] = deletion{snapshots: excess, logBefore: kept[0].Index}
		if kept[0].Time.Before(cutoff) {
			cutoff = kept[0].Time
		}
	}

	oldestNeeded := make(map[*Series]int) // position in Snapshots; -1 includes the log before them
	for _, s := range all {
		if !s.Own && (s.Branch.Expired(cutoff.UnixNano()) || s.Departed && s.LastWrite.Before(cutoff)) {
			continue
		}
		for a, last := range s.ancestry() {
			base := r.baseFor(a, last, cutoff)
			if other, found := oldestNeeded[a]; !found || base < other {
				oldestNeeded[a] = base
			}
			if base >= 0 {
				break
			}
		}
	}

	for _, s := range all {
		base, found := oldestNeeded[s]
		pinned := slices.IndexFunc(s.Snapshots, func(snapshot Snapshot) bool { return s.Pinned[snapshot.Name] })
		if pinned >= 0 && (!found || pinned < base) {
			base, found = pinned, true
		}

		if !found {
			plan.Discard(s)
		} else if base >= 0 {
			plan[s] = deletion{snapshots: s.Snapshots[:base], logBefore: s.Snapshots[base].Index}
		}
	}
	return plan
}

// baseFor returns the position of the snapshot from which a restore to cutoff starts, among
// those up to the log index last. It returns -1 if there is none, or if r.Keep decides.
func (r Retention) baseFor(s *Series, last uint64, cutoff time.Time) int {
	for i, snapshot := range slices.Backward(s.Snapshots) {
		if r.Keep == 0 && snapshot.Index <= last && !snapshot.Time.After(cutoff) {
			return i
		}
	}
	return -1
}

// limit reduces snapshots to r.Keep. It prefers to drop one whose removal leaves a gap of at
// most r.Every, and otherwise drops the oldest. This keeps a burst of extra backups, as after
// archiving failures, from pushing out all the old ones.
func (r Retention) limit(snapshots []Snapshot) (kept, excess []Snapshot) {
	for kept = slices.Clone(snapshots); len(kept) > r.Keep; {
		drop := 0
		for i := 1; drop == 0 && i < len(kept)-1; i++ {
			if gap := kept[i+1].Time.Sub(kept[i-1].Time); gap >= 0 && gap <= r.Every { // negative if the clock was set back
				drop = i
			}
		}
		excess = append(excess, kept[drop])
		kept = slices.Delete(kept, drop, drop+1)
	}
	return kept, excess
}
