package boltstore

import (
	"context"
	"io"
	"maps"
	"slices"
	"sync"

	"go.etcd.io/bbolt"
)

// Verify compares every stored row, including the history, with its bucket's
// checksum. It blocks commits while it runs. Errors: [ErrCorrupt], [ErrClosed],
// the context's error.
func (s *Store) Verify(ctx context.Context) error {
	s.writing.Lock()
	defer s.writing.Unlock()

	return s.view(func(tx *bbolt.Tx) error {
		for _, path := range slices.Sorted(maps.Keys(s.header.sums)) {
			if err := verifyBucket(ctx, tx, path, s.header.sums[path]); err != nil {
				return err
			}
		}
		return nil
	})
}

func verifyBucket(ctx context.Context, tx *bbolt.Tx, path string, want bucketChecksum) error {
	parent, child := split(path)
	b := tx.Bucket([]byte(parent))
	if b != nil && child != "" {
		b = b.Bucket([]byte(child))
	}
	if b == nil { // Open has checked that no rows are expected
		return nil
	}

	name, got := pathText(path), bucketChecksum{runs: want.runs}
	err := b.ForEach(func(key, row []byte) error {
		if _, err := open(name, key, row); err != nil {
			return err
		}
		got.add(key, row)
		return ctx.Err()
	})
	if err == nil && got != want {
		return &CorruptError{Bucket: name, Reason: "rows do not match the bucket's checksum"}
	}
	return err
}

// Import is like [Store.Restore], but r holds the state.db file of a closed
// store instead of a backup.
func (s *Store) Import(r io.Reader) error {
	backup, w := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() { w.CloseWithError(writeBackup(w, r)) })
	defer writer.Wait()
	defer backup.Close() //nolint:errcheck // never fails
	return s.Restore(backup)
}
