// Package boltlog keeps the Raft log of a node with hashicorp/raft-boltdb, in one bbolt file. It is for those who know
// that log and its tools: the default is faster. Only programs that import this package link raft-boltdb.
//
//	scheduler.New(scheduler.WithDataDir("data"), scheduler.WithLog(boltlog.Open))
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
)

// The names of the logs in a data folder: this one, and the default one.
const (
	name     = "raft.db"
	segments = "log"
)

type log struct {
	*raftboltdb.BoltStore
	path string
}

// Open opens the log in a data folder, or makes one.
//
// Errors: [cluster.ErrFolderInUse]; [cluster.ErrDamaged], also of a folder whose log is of another kind.
func Open(dir string) (cluster.LogStore, error) {
	if other := filepath.Join(dir, segments); exists(other) {
		return nil, fmt.Errorf("%w: the folder has a log of another kind, %s", cluster.ErrDamaged, other)
	}

	// The defaults are unsafe or slow.
	options := &bbolt.Options{
		Timeout:        time.Millisecond, // one try: the node tries again
		NoFreelistSync: true,
		FreelistType:   bbolt.FreelistMapType,
		OpenFile:       openChecked,
	}
	if strconv.IntSize == 64 {
		options.InitialMmapSize = 1 << 30 // address space alone; growing the map stalls the writer
	}

	path := filepath.Join(dir, name)
	s, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: options, MsgpackUseNewTimeFormat: true})
	damage, is := errors.AsType[*disk.CorruptError](err)
	switch {
	case is:
		return nil, fmt.Errorf("%w: open %s: %s", cluster.ErrDamaged, path, damage.Reason)
	case errors.Is(err, bolterrors.ErrTimeout), errors.Is(err, disk.ErrLocked):
		return nil, fmt.Errorf("%w: %s", cluster.ErrFolderInUse, path)
	case errors.Is(err, bolterrors.ErrInvalid), errors.Is(err, bolterrors.ErrChecksum), errors.Is(err, bolterrors.ErrVersionMismatch):
		return nil, fmt.Errorf("%w: open %s: %w", cluster.ErrDamaged, path, err)
	case err != nil:
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	return &log{s, path}, nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// openChecked opens, locks and checks a bbolt file for bbolt. A log that is at the
// transaction before its last is damaged too: what it lacks may have been
// acknowledged, and nobody else has it.
func openChecked(path string, flag int, perm os.FileMode) (*os.File, error) {
	f, err := os.OpenFile(path, flag, perm)
	if err != nil {
		return nil, err
	}
	if err := lockAndCheck(f); err != nil {
		_ = f.Close() // the error says more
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
		return err // bbolt turns it into a new file
	}
	content, err := disk.CheckBolt(f)
	if err == nil && content.Behind {
		err = &disk.CorruptError{Reason: "one of its two meta pages is unreadable, and the last entries may be lost with it"}
	}
	return err
}

// Bytes returns the size of the file.
func (l *log) Bytes() int64 {
	info, err := os.Stat(l.path)
	if err != nil {
		return 0 // only the pace of truncation depends on it
	}
	return info.Size()
}
