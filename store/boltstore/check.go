package boltstore

import (
	"errors"
	"fmt"
	"os"

	"github.com/escapement-go/scheduler/internal/disk"
)

func corruptf(format string, args ...any) error {
	return &CorruptError{Reason: fmt.Sprintf(format, args...)}
}

func corruptRow(path string, key []byte, err error) error {
	return &CorruptError{Bucket: displayPath(path), Key: displayKey(key), Reason: err.Error()}
}

// lockFile takes the file's lock, without waiting. Errors: [ErrInUse].
func lockFile(f *os.File) error {
	err := disk.Lock(f)
	if errors.Is(err, disk.ErrLocked) {
		return ErrInUse
	}
	return err
}

// checkFile validates every used page of a bbolt file and summarizes the file. If one of
// the two meta pages is unreadable, bbolt may fall back to the previous commit.
// checkFile accepts such a file, because the Raft log still holds the lost changes.
// Errors: [CorruptError], I/O errors.
func checkFile(f *os.File) (disk.BoltFileSummary, error) {
	summary, err := disk.CheckBolt(f)
	return summary, checkError("", err)
}

// checkError converts an error from a check of the bucket at path, or of the file if path is "".
func checkError(path string, err error) error {
	if corruption, ok := errors.AsType[*disk.CorruptError](err); ok {
		return &CorruptError{Bucket: displayPath(path), Reason: corruption.Reason}
	}
	return err
}

func checkRowCount(path string, found, want uint64) error {
	if found != want {
		return &CorruptError{Bucket: displayPath(path), Reason: fmt.Sprintf("found %d rows, expected %d", found, want)}
	}
	return nil
}
