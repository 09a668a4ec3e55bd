package runlog

import (
	"errors"
	"io/fs"
	"os"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
)

const (
	damagedSuffix  = ".damaged"
	copySuffix     = ".new"
	copyBatchBytes = 4 << 20
)

// Compact removes deleted logs from the disk. It replaces the file with a copy, since
// bbolt leaves them in its free pages, and deletes a file that was found corrupt.
// Reads and writes wait meanwhile.
func (s *Store) Compact() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.closed:
		return ErrClosed
	case s.memory != nil:
		return nil
	}

	if err := errors.Join(removeIfExists(s.path+copySuffix), removeIfExists(s.path+damagedSuffix)); err != nil {
		return err
	}
	if _, err := os.Stat(s.path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := s.openLocked(); err != nil {
		return err
	}

	return disk.ReplaceVia(s.path, s.path+copySuffix, func(f *os.File) error {
		err := recoverCorrupt(func() error { return copyDatabase(f.Name(), s.file.db) })
		if err != nil {
			return s.closeOnErrorLocked(err)
		}
		old := s.file
		s.file = nil // the next access reopens it
		return old.db.Close()
	})
}

func copyDatabase(path string, from *bbolt.DB) (err error) {
	to, err := bbolt.Open(path, 0o600, &bbolt.Options{Timeout: time.Millisecond})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, to.Close()) }()
	return bbolt.Compact(to, from, copyBatchBytes)
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
