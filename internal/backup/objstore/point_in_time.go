package objstore

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/store"
)

// basesFor returns the snapshots from which s can be restored to a time (Unix ns): the
// one closest to that time, followed by older ones.
func (s *leaderTermBackup) basesFor(until int64) []snapshotObject {
	bases := s.baseSnapshots()
	earlier := slices.DeleteFunc(slices.Clone(bases), func(b snapshotObject) bool { return b.Wall > until })
	if len(earlier) == 0 {
		return nil
	}
	closest := slices.MaxFunc(earlier, func(a, b snapshotObject) int { return cmp.Compare(a.Wall, b.Wall) })
	return bases[slices.Index(bases, closest):]
}

// cutAt searches the log of s after base for a time (Unix ns). Object keys give the
// timestamp at the end of each chunk, so it downloads only the chunks in which the log
// passes that time or the clock was set back.
func (src RestoreSource) cutAt(ctx context.Context, s *leaderTermBackup, base logPosition, until int64) (archive.Cut, error) {
	cut, previous := archive.NewCut(until, base.Index, base.Wall), base
	chunks, gap := src.chunksAfter(ctx, s, base.Index)
	if gap != nil && !errors.Is(gap, store.ErrCorrupt) {
		return cut, gap
	}

	for _, c := range chunks {
		if c.last.Wall < previous.Wall || previous.Wall <= until && until < c.last.Wall {
			entries, err := c.read(ctx, src)
			if errors.Is(err, store.ErrCorrupt) {
				gap = err
				break
			} else if err != nil {
				return cut, err
			}
			for _, e := range entries {
				if e.Index > previous.Index {
					cut.Observe(e.Index, e.Wall())
				}
			}
		} else if c.last.Wall == previous.Wall {
			cut.Observe(c.last.Index, 0)
		} else {
			cut.Observe(c.last.Index, c.last.Wall)
		}
		previous = c.last
	}

	if gap == nil || cut.Passed {
		return cut, nil
	}
	if cut.Wall == until { // only later entries are affected
		cut.Passed = true
		return cut, nil
	}
	return cut, dataLossError(cut.Wall, gap)
}

// checkReaches decides whether s, whose log ends at cut, can be restored to a later time
// (Unix ns). c is its lineage.
func (c backupCatalog) checkReaches(s *leaderTermBackup, cut *archive.Cut, until int64) (warnings []string, err error) {
	var heartbeats []backup.Heartbeat
	end := cut.Wall
	if h := s.heartbeat; h != nil {
		heartbeats = append(heartbeats, *h)
		if h.Synced.After(utc(end)) {
			end = h.Synced.UnixNano()
		}
	}

	// The cluster's next stream starts over with a snapshot after an upload outage.
	skipsEntries := func(next *leaderTermBackup) bool {
		return next.Cluster == s.Cluster && next.Parent == "" && next.Start.Index > cut.Index
	}
	if until > end && slices.ContainsFunc(c[slices.Index(c, s)+1:], skipsEntries) {
		return nil, backup.UnreachedError(utc(until), utc(end))
	}
	return backup.CheckReaches(utc(until), cut.Index, utc(cut.Wall), heartbeats)
}
