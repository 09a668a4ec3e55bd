// Package boltlog stores the Raft log in a bbolt file using hashicorp/raft-boltdb.
// Use it if you rely on that format's tooling; the default log is faster. Only
// programs that import this package link raft-boltdb.
//
//	scheduler.New(scheduler.WithEdition(2027), scheduler.WithDataDir("data"), scheduler.WithLog(boltlog.Open))
package boltlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/storebridge"
)

var _ = storebridge.Register(&storebridge.BoltLog[cluster.LogStore]{Open: Open})

// Paths in the data directory of this bbolt log and of the default log, seglog.
const (
	fileName    = "raft.db"
	segmentsDir = "log"
)

// Open opens or creates the log in a data directory. It returns
// [cluster.ErrFolderInUse] if the log is locked, and [cluster.ErrDamaged] if it is
// corrupt or the directory uses another log store.
func Open(dir string) (cluster.LogStore, error) {
	if other := filepath.Join(dir, segmentsDir); exists(other) {
		return nil, fmt.Errorf("%w: data directory uses a different log store: %s", cluster.ErrDamaged, other)
	}

	path := filepath.Join(dir, fileName)
	s, err := openStore(path, openChecked)
	corruption, isCorrupt := errors.AsType[*disk.CorruptError](err)
	switch {
	case isCorrupt:
		return nil, fmt.Errorf("%w: open %s: %s", cluster.ErrDamaged, path, corruption.Reason)
	case errors.Is(err, bolterrors.ErrTimeout), errors.Is(err, disk.ErrLocked):
		return nil, fmt.Errorf("%w: %s", cluster.ErrFolderInUse, path)
	case errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum), errors.Is(err, bolterrors.ErrVersionMismatch):
		return nil, fmt.Errorf("%w: open %s: %w", cluster.ErrDamaged, path, err)
	case err != nil:
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	_ = os.Remove(path + copySuffix) // left by an interrupted compaction; the next one replaces it too
	return &logStore{store: s, path: path}, nil
}

func openStore(path string, openFile func(string, int, os.FileMode) (*os.File, error)) (*raftboltdb.BoltStore, error) {
	// The defaults are unsafe or slow.
	options := &bbolt.Options{
		Timeout:        time.Millisecond, // the node retries
		NoFreelistSync: true,
		FreelistType:   bbolt.FreelistMapType,
		OpenFile:       openFile,
	}
	if strconv.IntSize == 64 {
		options.InitialMmapSize = 1 << 30 // only reserves address space; remapping stalls the writer
	}
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: options, MsgpackUseNewTimeFormat: true})
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// openChecked opens, locks and validates a bbolt file. If bbolt would discard the
// last transaction, which may have been acknowledged, the file is rejected as corrupt.
func openChecked(path string, flag int, perm os.FileMode) (*os.File, error) {
	f, err := os.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	if err := lockAndCheck(f); err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

func lockAndCheck(f *os.File) error {
	if err := disk.Lock(f); err != nil {
		return err
	}
	info, err := f.Stat()
	if err != nil || info.Size() == 0 {
		return err // bbolt initializes an empty file
	}
	content, err := disk.CheckBolt(f, nil)
	if err == nil && content.Behind {
		err = &disk.CorruptError{Reason: "a bbolt metadata page is unreadable, so the latest Raft log entries may be lost"}
	}
	return err
}
