package backup

import (
	"context"
	"errors"
	"slices"
)

// A SeriesStore lists and deletes the files of a location for [Collect]. Keys are paths or
// object keys, like the names of snapshots.
type SeriesStore interface {
	// Delete durably deletes files, and ignores missing ones.
	Delete(ctx context.Context, keys []string) error
	// LogBefore returns the log files of s that a restore from the snapshot at index does not need.
	LogBefore(ctx context.Context, s *Series, index uint64) (keys []string, _ error)
	// Parts lists at least the parts of the given series.
	Parts(ctx context.Context, of []*Series) (PartListing, error)
	// Remove deletes the remaining files of a series without snapshots and log, such as its heartbeat.
	Remove(ctx context.Context, s *Series) error
}

// A PartListing describes stored parts, and every snapshot that may use them.
type PartListing struct {
	Stored []StoredPart
	Listed map[string][]string // the names of each snapshot's parts, by its key
}

// A StoredPart is one copy of a part.
type StoredPart struct {
	Key, Name string
	Writer    *Series // nil if that series is gone
}

// Collect deletes what plan lists, and the parts that no remaining snapshot uses. In all, a
// series follows its parent. A nil plan deletes only such parts.
//
// Snapshots go first and a series' identity last. After an interruption, every remaining
// snapshot thus has its parts and log, and the next call finds the rest. A failure affects only
// its series and those that continue it.
func Collect(ctx context.Context, files SeriesStore, all []*Series, plan Plan) (failures error) {
	failed := make(map[*Series]bool)
	forEachPlanned := func(step func(*Series, deletion) error) {
		for _, s := range all {
			d, planned := plan[s]
			if failed[s] = failed[s] || failed[s.Parent]; planned && !failed[s] {
				err := step(s, d)
				failed[s], failures = err != nil, errors.Join(failures, err)
			}
		}
	}

	deleted := make(map[string]bool)
	forEachPlanned(func(_ *Series, d deletion) error {
		var keys []string
		for _, snapshot := range d.snapshots {
			keys = append(keys, snapshot.Name)
		}
		err := files.Delete(ctx, keys)
		for _, key := range keys {
			deleted[key] = err == nil
		}
		return err
	})

	settled := slices.DeleteFunc(slices.Clone(all), func(s *Series) bool { return !s.Settled && !plan[s].whole })
	sweepErr := sweepParts(ctx, files, settled, deleted)

	forEachPlanned(func(s *Series, d deletion) error {
		if d.logBefore == 0 {
			return nil
		}
		keys, err := files.LogBefore(ctx, s, d.logBefore)
		if err == nil {
			err = files.Delete(ctx, keys)
		}
		if err == nil && d.whole && sweepErr == nil {
			err = files.Remove(ctx, s)
		}
		return err
	})
	return errors.Join(failures, sweepErr)
}

// sweepParts deletes the parts that only deleted snapshots list, unless their writer may still
// complete a snapshot with them.
func sweepParts(ctx context.Context, files SeriesStore, settled []*Series, deleted map[string]bool) error {
	listing, err := files.Parts(ctx, settled)
	if err != nil {
		return err
	}
	used := make(map[string]bool)
	for snapshot, names := range listing.Listed {
		for _, name := range names {
			used[name] = used[name] || !deleted[snapshot]
		}
	}

	var keys []string
	for _, p := range listing.Stored {
		if !used[p.Name] && (p.Writer == nil || slices.Contains(settled, p.Writer)) {
			keys = append(keys, p.Key)
		}
	}
	return files.Delete(ctx, keys)
}
