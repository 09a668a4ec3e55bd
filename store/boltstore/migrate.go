package boltstore

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/store"
)

// A database from the first release (0.1.0) is migrated in place. This is the first
// phase described at [store.Legacy]. One transaction on open converts the header and the small
// records. Runs and events are converted when they are read, until a [conversion] has
// rewritten them in the background.

var errLegacy = errors.New("database has the legacy layout")

// readOrMigrate reads the header of f, first migrating it if it has the legacy layout.
// It closes f after an error.
func (s *Store) readOrMigrate(f *databaseFile) (databaseHeader, error) {
	h, err := readHeader(f)
	if errors.Is(err, errLegacy) {
		if err = s.editUnshared(f, &h, (*stateWriteTransaction).migrate); err != nil {
			err = fmt.Errorf("migrate database from an earlier release: %w", err)
		}
	}
	if err != nil {
		return h, errors.Join(err, f.close(false))
	}
	return h, nil
}

// editUnshared is like [Store.edit] for a file that is not the store's, whose header is h.
func (s *Store) editUnshared(f *databaseFile, h *databaseHeader, change func(*stateWriteTransaction) error) error {
	owner := &Store{opts: s.opts, files: s.files, file: f, header: *h}
	next := databaseHeader{meta: h.meta, config: h.config, totals: h.totals}
	w, stuck, err := owner.write(&next, func(w *stateWriteTransaction) error {
		if err := change(w); err != nil {
			return err
		}
		return w.flush(new(store.Flush))
	})
	if f.stuck = stuck; err != nil {
		return err
	}
	owner.adopt(w, next)
	*h = owner.header
	return nil
}

// migrate gives a legacy database the current layout, except in its runs and events.
func (w *stateWriteTransaction) migrate() error {
	// The first release must still be able to open a file from which this one cannot start.
	for _, path := range liveBuckets {
		if err := verifyBucket(w.tx, path, w.oldSums[path], func() error { return nil }); err != nil {
			return err
		}
	}
	for _, name := range postLegacyBuckets {
		if _, err := w.tx.CreateBucket([]byte(name)); err != nil {
			return err
		}
	}

	legacy := w.next.meta.Legacy
	err := cmp.Or( // encoding also puts the fields in their new order
		reencode(w, schedulesBucket, func(sc *store.Schedule) { *sc = *legacy.ConvertSchedule(*sc) }),
		reencode(w, versionsBucket, func(v *store.ScheduleVersion) { v.Schedule = legacy.ConvertSchedule(*v.Schedule) }),
		reencode(w, queuesBucket, func(q *store.Queue) { q.Known = true }),
	)
	if err != nil {
		return err
	}

	outdated, err := w.findOutdatedRuns()
	if err != nil {
		return err
	}
	if err := w.writeRuns(&store.Flush{Runs: outdated}); err != nil {
		return err
	}
	return w.putConversion(conversion{bucket: historyBucket, lastEvent: w.next.meta.Index})
}

// reencode rewrites every record in the bucket at path.
func reencode[T any, P interface {
	msgpUnmarshaler[T]
	sizedMarshaler
}](w *stateWriteTransaction, path string, convert func(P)) error {
	b, err := w.openBucket(path, appendFill)
	if err != nil {
		return err
	}

	var rows [][2][]byte
	err = b.b.ForEach(func(key, row []byte) error {
		rec, err := decodeRow[T, P](path, key, row)
		if err != nil {
			return err
		}
		convert(rec)
		converted, err := w.rows.encode(key, P(rec))
		if !bytes.Equal(converted, row) {
			rows = append(rows, [2][]byte{key, converted})
		}
		return err
	})
	for i := 0; err == nil && i < len(rows); i++ {
		err = b.put(rows[i][0], rows[i][1])
	}
	return err
}

// findOutdatedRuns returns deletions for the history rows that the first release left behind
// when it retried a run. The newer record is live, or in a later part of the same hour. An
// hour has several parts only if it has over a million runs, and those are read only after
// a part that holds other runs than its [store.Segment] counts.
func (w *stateWriteTransaction) findOutdatedRuns() (outdated []store.ChangedRun, _ error) {
	found := make(map[store.SegmentKey]int64)
	search := func(path string, holder *store.SegmentKey) error {
		return visitRetriedRuns(w.tx, path, func(r *store.Run) {
			c := store.ChangedRun{ID: r.ID, Run: r}
			if at, ok := c.Before(); ok && (holder == nil || at.Part < holder.Part) {
				outdated = append(outdated, store.ChangedRun{ID: r.ID, Segment: at, Deleted: true})
				found[at]++
			}
		})
	}
	if err := search(runsBucket, nil); err != nil {
		return nil, err
	}

	suspect := make(map[uint32]bool) // by hour
	for _, path := range slices.Sorted(maps.Keys(w.oldSums)) {
		if parent, _ := splitPath(path); parent != historyBucket {
			continue
		}
		key := runSegmentAt(path)
		if suspect[key.Time] {
			if err := search(path, &key); err != nil {
				return nil, err
			}
		}
		if seg := readRunSegment(w.tx, key.Time, key.Part); seg == nil || seg.Rows+found[key] != int64(w.oldSums[path].runs) {
			suspect[key.Time] = true
		}
	}
	return outdated, nil
}

// visitRetriedRuns visits the runs of a legacy bucket that may have been retried after they
// finished. It skips corrupt blocks, which queries report.
func visitRetriedRuns(tx *bbolt.Tx, path string, visit func(*store.Run)) error {
	homeField := []byte{0xa1, 'o'} // the MessagePack name of RunMore.Home
	var reader runReader
	var prefetcher filePrefetcher
	defer releasePages(tx)
	return bucketAt(tx, path).ForEach(func(key, row []byte) error {
		prefetcher.visit(row)
		for _, packed := range legacyRuns(key, row) {
			if !bytes.Contains(packed.body, homeField) {
				continue
			}
			r, err := reader.read(path, &packed)
			if err != nil {
				return err
			}
			visit(r)
		}
		return nil
	})
}
