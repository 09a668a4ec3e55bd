package boltstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strings"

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
func checkFile(f *os.File, visit disk.RowVisitor) (disk.BoltFileSummary, error) {
	summary, err := disk.CheckBolt(f, visit)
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

// foundContents holds, by path, what a check of the pages found in the buckets whose rows are
// verified on read. A corrupt pointer can lead to a free page with as many rows, each of them
// valid, so that no read would notice.
type foundContents map[string]*foundContent

type foundContent struct {
	sum     bucketChecksum
	corrupt bool // a row fails its own checksum
}

func (found foundContents) add(path string, key, row []byte) {
	if !strings.Contains(path, "/") && path != versionsBucket {
		return
	}
	c := found[path]
	if c == nil {
		c = new(foundContent)
		found[path] = c
	}
	c.sum.add(key, row)
	c.corrupt = c.corrupt || len(row) < rowHeader || binary.LittleEndian.Uint32(row) != rowChecksum(key, row)
}

// check reports a difference from want that no corrupt row explains. Such a row fails only
// the reads that need it.
func (found foundContents) check(path string, want bucketChecksum) error {
	c := found[path]
	if c == nil || c.corrupt {
		return nil
	}

	// Only blocks of runs are verified before they are replaced. Replacing another
	// corrupt row leaves a wrong digest, but loses nothing.
	if parent, _ := splitPath(path); c.sum.bytes != want.bytes || parent == historyBucket && c.sum.digest != want.digest {
		return checksumMismatch(path)
	}
	return nil
}
