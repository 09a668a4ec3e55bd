package boltstore

import (
	"bytes"
	"compress/flate"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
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

// Migrate migrates a legacy database in transactions of batchBytes, and calls
// progress after each step that writes.
func Migrate(path string, batchBytes int, progress func()) error {
	f, err := openFile(path)
	if err != nil {
		return err
	}
	return (&migration{batchBytes: batchBytes, progress: progress}).replace(f, path)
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
