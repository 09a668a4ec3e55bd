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
	if corruption, ok := errors.AsType[*disk.CorruptError](err); ok {
		return summary, &CorruptError{Reason: corruption.Reason}
	}
	return summary, err
}
