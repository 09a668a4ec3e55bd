package objstore

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// prune deletes expired backup objects, keeping enough to restore to any time since
// cutoff (Unix ns).
func (c backupCatalog) prune(ctx context.Context, b Bucket, cutoff int64) error {
	if err := c.checkVersion(); err != nil {
		return err
	}

	needed := c.oldestNeeded(cutoff)
	for _, s := range c {
		if base, ok := needed[s]; ok {
			if err := s.deleteBefore(ctx, b, base); err != nil {
				return err
			}
			continue
		}
		if err := s.deleteAll(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// oldestNeeded maps each backup stream that must be retained to its oldest needed
// snapshot. A zero snapshot means that the whole stream is needed.
func (c backupCatalog) oldestNeeded(cutoff int64) map[*leaderTermBackup]snapshotObject {
	needed := make(map[*leaderTermBackup]snapshotObject)
	for _, s := range c {
		if s.branch.Expired(cutoff) {
			continue
		}
		var base snapshotObject
		bases := s.baseSnapshots()
		if i := slices.IndexFunc(bases, func(b snapshotObject) bool { return b.created <= cutoff }); i >= 0 {
			base = bases[i]
		}

		for a := range s.ancestry() {
			if a.id != base.stream {
				needed[a] = snapshotObject{}
				continue
			}
			if other, ok := needed[a]; !ok || base.compare(other) < 0 {
				needed[a] = base
			}
			break
		}
	}
	return needed
}

// DeleteHistory implements [backup.HistoryEditor].
func (src RestoreSource) DeleteHistory(ctx context.Context, id string) error {
	c, err := src.catalog(ctx)
	if err != nil {
		return err
	}
	chosen := c.find(id)
	if chosen == nil {
		return fmt.Errorf("no backup history has the ID %q: %w", id, store.ErrNotFound)
	}

	neededBy := make(map[*leaderTermBackup]string)
	for _, h := range c.histories() {
		if h.ID == id {
			continue
		}
		for s := range c.find(h.ID).ancestry() {
			neededBy[s] = h.ID
		}
	}
	if other := neededBy[chosen]; other != "" {
		return fmt.Errorf("backup history %s continues this one and needs its files: %w", other, store.ErrConflict)
	}

	// Delete the oldest first and the manifests last, so that an interrupted call can be repeated with the same ID.
	var streams backupCatalog
	for s := range chosen.ancestry() {
		if neededBy[s] == "" {
			streams = append(streams, s)
		}
	}
	for _, s := range slices.Backward(streams) {
		if err := s.deleteBefore(ctx, src.Bucket, afterEverySnapshot); err != nil {
			return err
		}
	}
	stored, c, err := loadPartsAndCatalog(ctx, src.Bucket, chosen.lineage)
	if err == nil {
		_, err = stored.sweep(ctx, src.Bucket, c.ofLineage(chosen.lineage), func(s *leaderTermBackup) bool { return streams.find(s.id) != nil })
	}
	if err != nil {
		return err
	}
	for _, s := range slices.Backward(streams) {
		if err := s.deleteAll(ctx, src.Bucket); err != nil {
			return err
		}
	}
	return nil
}

var afterEverySnapshot = snapshotObject{logPosition: logPosition{Index: math.MaxUint64}}

func (s *leaderTermBackup) deleteAll(ctx context.Context, b Bucket) error {
	if err := s.deleteBefore(ctx, b, afterEverySnapshot); err != nil {
		return err
	}
	if err := b.Delete(ctx, []string{s.id + heartbeatName, holdKey(s.id)}); err != nil {
		return err
	}
	return b.Delete(ctx, []string{s.id + manifestName})
}

// deleteBefore deletes the snapshots and Raft log chunks that precede base. Snapshots
// go first, so that after an interruption every remaining one still has its log.
func (s *leaderTermBackup) deleteBefore(ctx context.Context, b Bucket, base snapshotObject) error {
	if base.Index == 0 {
		return nil
	}
	var keys []string
	for _, snap := range s.snapshots {
		if snap.compare(base) < 0 {
			keys = append(keys, snap.key())
		}
	}
	if err := b.Delete(ctx, keys); err != nil {
		return err
	}

	// The chunk that ends at base stays, because it may be the stream's head.
	keys = nil
	for c, err := range s.chunks(ctx, b, base.Index-1, maxPageSize) {
		if err != nil {
			return err
		}
		keys = append(keys, c.key())
	}
	return deleteObjects(ctx, b, keys)
}
