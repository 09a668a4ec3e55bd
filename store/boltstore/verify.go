package boltstore

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"

	"go.etcd.io/bbolt"
)

// Verify compares every stored value, including the history, with its bucket's
// checksum, and every sealed file with its hash. It blocks commits while it runs.
// Errors: [ErrCorrupt], which names every corrupt file; [ErrClosed]; the context's error.
func (s *Store) Verify(ctx context.Context) error {
	s.writeMu.Lock()
	defer s.writeMu.Unlock()

	return s.view(func(tx *bbolt.Tx) error {
		for _, path := range slices.Sorted(maps.Keys(s.header.sums)) {
			if err := verifyBucket(tx, path, s.header.sums[path], ctx.Err); err != nil {
				return err
			}
		}

		files, failures := allSealed(tx, &s.header)
		for _, f := range files {
			if err := ctx.Err(); err != nil {
				return err
			}
			failures = errors.Join(failures, s.files.verify(f))
		}
		return failures
	})
}

// scanResidentBytes is how much a scan of a bucket reads before it releases the
// memory-mapped database pages from RAM.
const scanResidentBytes = 16 << 20

func verifyBucket(tx *bbolt.Tx, path string, want bucketChecksum, interrupted func() error) error {
	b := bucketAt(tx, path)
	if b == nil { // Open has checked that no rows are expected
		return nil
	}

	name, got, resident := displayPath(path), bucketChecksum{runs: want.runs}, 0
	err := b.ForEach(func(key, row []byte) error {
		if _, err := verifyRow(name, key, row); err != nil {
			return err
		}
		got.add(key, row)
		if resident += len(row); resident >= scanResidentBytes {
			releasePages(tx)
			resident = 0
		}
		return interrupted()
	})
	if err == nil && got != want {
		return &CorruptError{Bucket: name, Reason: "rows do not match the bucket's checksum"}
	}
	return err
}

// Import is like [Store.Restore], but r holds the state.db file of a closed
// store instead of a backup. Copy that store's history directory into this one's data
// directory first.
func (s *Store) Import(r io.Reader) error {
	backup, w := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { w.CloseWithError(writeDatabaseOnly(w, r)) })
	defer writer.Wait()
	defer backup.Close() //nolint:errcheck // never fails
	return s.Restore(backup)
}
