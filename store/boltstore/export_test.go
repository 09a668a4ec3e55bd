package boltstore

import (
	"bytes"
	"errors"
	"testing"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
)

// BreakFile makes what is written to the file fail, once, as a disk does that
// reports an error: reading mapped pages goes on.
func (s *Store) BreakFile() {
	_ = disk.Unlock(s.file.f)
	_ = s.file.f.Close()
}

// UnpackBlock decodes the runs in the body of a block and returns how many there
// are, before an error too.
func UnpackBlock(body []byte) (n int, err error) {
	runs, err := unpack(nil, body)
	if err != nil {
		return len(runs), damaged("%v", err)
	}
	var d runReader
	for i := range runs {
		if _, err := d.read(runsBucket, &runs[i]); err != nil {
			return i, err
		}
	}
	return len(runs), nil
}

// ReadLittle has listings and counts look at so few blocks in one transaction that there is an end of it at every place, and
// remember the counts of few hours; those of the others are kept in the database at once.
func ReadLittle(tb testing.TB) {
	tb.Helper()
	blocks, groups, quiet := walkBlocks, maxAllGroups, settled
	walkBlocks, maxAllGroups, settled = 8, 100, 0 // blocks: more than there are piles
	tb.Cleanup(func() { walkBlocks, maxAllGroups, settled = blocks, groups, quiet })
}

// ChangeTallies changes the tallies that are kept in the file, and returns how many there are.
func (s *Store) ChangeTallies(change func(key, row []byte) []byte) (n int, err error) {
	err = s.file.db.Update(func(tx *bbolt.Tx) error {
		n, err = changeRows(tx.Bucket([]byte(talliesBucket)), change)
		return err
	})
	return n, err
}

// BreakHistory makes all runs that have ended unreadable.
func (s *Store) BreakHistory() error {
	return s.file.db.Update(func(tx *bbolt.Tx) error {
		history := tx.Bucket([]byte(historyBucket))
		return history.ForEachBucket(func(name []byte) error {
			_, err := changeRows(history.Bucket(name), func(_, row []byte) []byte { row[rowHeader] ^= 1; return row }) // a block's mask is there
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

// Reseal makes a row valid again that a test has changed.
func Reseal(key, row []byte) []byte {
	seal(key, row)
	return row
}

// MaskSize is the size of an empty mask.
const MaskSize = maskSize

// Migrate migrates a legacy database in transactions of batchBytes, and calls
// progress after each step that writes.
func Migrate(path string, batchBytes int, progress func()) error {
	f, err := openFile(path)
	if err != nil {
		return err
	}
	return (&migration{batchBytes: batchBytes, progress: progress}).replace(f, path)
}
