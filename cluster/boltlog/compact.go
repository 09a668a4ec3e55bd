package boltlog

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
)

const (
	copySuffix     = ".new"
	copyBatchBytes = 4 << 20

	stableBucket = "conf" // where raft-boltdb stores the term and vote
)

// Compact replaces the file with a copy, since bbolt leaves deleted entries in its free
// pages. Appends wait only while the entries that arrived during the copy are added.
func (l *logStore) Compact() error {
	l.deleteMu.Lock()
	defer l.deleteMu.Unlock()

	path := l.path + copySuffix
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	defer os.Remove(path) //nolint:errcheck // it exists only after a failure
	fresh, err := openStore(path, os.OpenFile)
	if err != nil {
		return err
	}
	if err := copyEntries(fresh, l.store); err != nil {
		return errors.Join(err, fresh.Close())
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if err := errors.Join(copyEntries(fresh, l.store), fresh.Close()); err != nil {
		return err
	}

	// If the store stays closed, its next write fails and the node reopens it.
	if err := l.store.Close(); err != nil {
		return err
	}
	if err = copyStableValues(path, l.path); err == nil {
		err = os.Rename(path, l.path)
	}
	if syncErr := disk.SyncDir(filepath.Dir(l.path)); syncErr != nil {
		return errors.Join(err, syncErr) // a power loss could bring back the old file
	}
	reopened, openErr := openStore(l.path, os.OpenFile)
	if openErr == nil {
		l.store = reopened
	}
	return errors.Join(err, openErr)
}

// copyEntries appends the entries of from that follow the last one of to.
func copyEntries(to, from *raftboltdb.BoltStore) error {
	copied, err1 := to.LastIndex()
	first, err2 := from.FirstIndex()
	last, err3 := from.LastIndex()
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}

	var batch []*raft.Log
	size := 0
	for index := max(first, copied+1); index <= last; index++ {
		entry := new(raft.Log)
		if err := from.GetLog(index, entry); err != nil {
			return err
		}
		if batch, size = append(batch, entry), size+len(entry.Data); size >= copyBatchBytes || index == last {
			if err := to.StoreLogs(batch); err != nil {
				return err
			}
			batch, size = nil, 0
		}
	}
	return nil
}

// copyStableValues copies the stable store between two closed files. raft-boltdb cannot
// list its keys.
func copyStableValues(toPath, fromPath string) (err error) {
	from, err := bbolt.Open(fromPath, 0o600, &bbolt.Options{Timeout: time.Millisecond, ReadOnly: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, from.Close()) }()
	to, err := bbolt.Open(toPath, 0o600, &bbolt.Options{Timeout: time.Millisecond, NoFreelistSync: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()

	return from.View(func(src *bbolt.Tx) error {
		return to.Update(func(dst *bbolt.Tx) error {
			return src.Bucket([]byte(stableBucket)).ForEach(dst.Bucket([]byte(stableBucket)).Put)
		})
	})
}
