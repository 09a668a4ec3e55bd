package boltstore

import (
	"bytes"
	"compress/flate"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// BreakFile makes the next commit fail with an I/O error. Reads still work.
func (s *Store) BreakFile() {
	_ = disk.Unlock(s.file.f)
	_ = s.file.f.Close()
}

// RenameLikeWindows makes Restore close both files before it renames one.
func RenameLikeWindows(tb testing.TB) {
	tb.Helper()
	before := canRenameOpenFiles
	canRenameOpenFiles = false
	tb.Cleanup(func() { canRenameOpenFiles = before })
}

// UnpackBlock decodes a block body and returns the number of runs before any error.
func UnpackBlock(body []byte) (n int, err error) {
	runs, err := unpackBlock(nil, body)
	if err != nil {
		return len(runs), corruptf("%v", err)
	}
	var d runReader
	for i := range runs {
		if _, err := d.read(runsBucket, &runs[i]); err != nil {
			return i, err
		}
	}
	return len(runs), nil
}

// UseSmallLimits makes scans switch transactions often and shrinks the tally cache.
func UseSmallLimits(tb testing.TB) {
	tb.Helper()
	blocks, groups := maxScanBlocks, maxCachedGroups
	maxScanBlocks, maxCachedGroups = 8, 100 // must exceed the number of cursors
	tb.Cleanup(func() { maxScanBlocks, maxCachedGroups = blocks, groups })
}

// MaintainNow does the maintenance that is due, except for compaction.
func (s *Store) MaintainNow(ctx context.Context) error {
	for m := newMaintainer(s); ; {
		if err := s.maintain(ctx, m.run); err != nil || !m.sealing {
			return err
		}
	}
}

// ScheduleMigration returns a function that takes one step of moving schedules to pages,
// and reports whether more may follow.
func (s *Store) ScheduleMigration() func(context.Context) (more bool, err error) {
	m := newMaintainer(s)
	return func(ctx context.Context) (bool, error) {
		err := s.maintain(ctx, m.migrateSchedules)
		return !m.schedules.finished, err
	}
}

// ScheduleForms returns the number of schedules in rows and in pages.
func (s *Store) ScheduleForms() (rows, paged int) {
	return int(s.checksumOf(schedulesBucket).rows), int(s.checksumOf(slotsBucket).runs)
}

// SealAll seals every finished run.
func (s *Store) SealAll(ctx context.Context) error {
	return s.maintain(ctx, func(ctx context.Context) error {
		s.mu.RLock()
		paths := slices.Sorted(maps.Keys(s.header.sums))
		s.mu.RUnlock()
		for _, path := range paths {
			for parent, _ := splitPath(path); parent == historyBucket && s.checksumOf(path).rows > 0; {
				if err := s.seal(ctx, path); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// ChangeTallies rewrites the stored tallies and returns their number.
func (s *Store) ChangeTallies(change func(key, row []byte) []byte) (n int, err error) {
	err = s.file.db.Update(func(tx *bbolt.Tx) error {
		n, err = changeRows(tx.Bucket([]byte(countsBucket)), change)
		return err
	})
	return n, err
}

// BreakHistory corrupts all finished runs.
func (s *Store) BreakHistory() error {
	return s.file.db.Update(func(tx *bbolt.Tx) error {
		history := tx.Bucket([]byte(historyBucket))
		return history.ForEachBucket(func(name []byte) error {
			_, err := changeRows(history.Bucket(name), func(_, row []byte) []byte { row[rowHeader] ^= 1; return row }) // in the block's filter
			return err
		})
	})
}

func changeRows(b *bbolt.Bucket, change func(key, row []byte) []byte) (n int, err error) {
	rows := make(map[string][]byte)
	err = b.ForEach(func(key, row []byte) error {
		rows[string(key)] = change(key, bytes.Clone(row))
		return nil
	})
	for key, row := range rows {
		err = errors.Join(err, b.Put([]byte(key), row))
	}
	return len(rows), err
}

// Reseal recomputes the checksum of a modified row.
func Reseal(key, row []byte) []byte {
	writeRowHeader(key, row)
	return row
}

// FilterSize is the size of an empty block filter.
const FilterSize = filterSize

// ConvertStep does one step of a migration's background work, and reports whether any was left.
func (s *Store) ConvertStep(ctx context.Context) (bool, error) {
	m := &maintainer{store: s, next: time.Now().Add(time.Hour)}
	err := s.maintain(ctx, m.convert)
	return !m.next.After(time.Now()), err
}

// RetryIntoNextPart edits a legacy database as if a finished run had been retried, and had
// finished again in a new part of its hour. It returns the run and that part.
func RetryIntoNextPart(tx *bbolt.Tx) (r *store.Run, to store.SegmentKey, _ error) {
	var h databaseHeader
	if err := h.readLegacy(tx); err != nil {
		return nil, to, err
	}
	name, _ := tx.Bucket([]byte(historyBucket)).Cursor().First()
	path := historyBucket + "/" + string(name)
	packed := legacyRuns(bucketAt(tx, path).Cursor().First())[0]
	r, err := new(runReader).read(path, &packed)
	if err != nil {
		return nil, to, err
	}

	from := runSegmentAt(path)
	r.Spec, r.More, to = nil, &store.RunMore{Home: from.Part + 1}, from
	to.Part++
	body, _ := r.MarshalMsg(nil)
	block := slices.Concat([]byte{1}, packed.spec, []byte{1, 0}, binary.AppendUvarint(nil, uint64(len(body))), body)

	w := &stateWriteTransaction{tx: tx, rows: &rowArena{pool: new(sync.Pool)}, oldSums: h.sums, next: &h, buckets: make(map[string]*checksummedBucket)}
	b, err := w.openBucket(segmentPath(to), appendFill)
	if err != nil {
		return nil, to, err
	}
	b.sum.runs++
	old, added := readRunSegment(tx, from.Time, from.Part), &store.Segment{Kind: to.Kind, Time: to.Time, Part: to.Part, Rows: 1}
	old.Rows--
	meta := tx.Bucket([]byte(metaBucket))
	state := bytes.Clone(meta.Get(stateKey))
	return r, to, errors.Join(
		b.put(r.ID[:], w.rows.newRow(r.ID[:], block)),
		w.flush(&store.Flush{Segments: map[store.SegmentKey]*store.Segment{from: old, to: added}}),
		meta.Put(stateKey, state),
	)
}

// MapsAhead reports whether the mapping is larger than the file. If not, a commit that
// grows the file waits for all read transactions.
func MapsAhead() bool { return mapSizes()[0] > 0 }

// OnStep makes the store call f between the steps of its maintenance. canCommit is false
// during the steps that block commits.
func (s *Store) OnStep(f func(canCommit bool)) {
	s.onStep = func() {
		free := s.writeMu.TryLock()
		if free {
			free = MapsAhead() || s.file.db.Stats().OpenTxN == 0
			s.writeMu.Unlock()
		}
		f(free)
	}
}

// Decompress returns the content of every compressed frame in a file, without using its index.
func Decompress(file []byte) (all []byte) {
	for r, err := bytes.NewReader(file[len(sealedMagic):]), error(nil); err == nil; { // until the index begins
		var frame []byte
		_, _ = r.Seek(rowHeader, io.SeekCurrent)
		frame, err = io.ReadAll(flate.NewReader(r))
		all = append(all, frame...)
	}
	return all
}

// OnSync makes every store call f before it syncs a file or directory.
func OnSync(tb testing.TB, f func(path string)) {
	tb.Helper()
	onSync = f
	tb.Cleanup(func() { onSync = nil })
}

// Sweep deletes the sealed files that are not listed.
func (s *Store) Sweep() error {
	_, err := s.sweep()
	return err
}

// SealBursts makes commits behave as if Maintain were running.
func (s *Store) SealBursts() { s.maintainers.Add(1) }

// ChecksPassed reports whether every bucket has been validated.
func (s *Store) ChecksPassed() bool { return s.deferredChecks().passed() }

// FinishChecks validates the buckets that Open has skipped.
func (s *Store) FinishChecks(ctx context.Context) error {
	return s.maintain(ctx, (&maintainer{store: s}).finishChecks)
}

// CountLegacyBlocks counts the blocks of runs that are in the first release's layout.
func CountLegacyBlocks(tx *bbolt.Tx) (n int) {
	count := func(key, row []byte) error {
		n += min(len(legacyRuns(key, row)), 1)
		return nil
	}
	history := tx.Bucket([]byte(historyBucket))
	_ = tx.Bucket([]byte(runsBucket)).ForEach(count)
	_ = history.ForEachBucket(func(name []byte) error { return history.Bucket(name).ForEach(count) })
	return n
}
