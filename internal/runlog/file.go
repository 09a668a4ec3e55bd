package runlog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/escapement-go/scheduler/internal/disk"
)

// A file is a bbolt file with one bucket.
type file struct {
	db *bbolt.DB
	f  *os.File // owned by db
}

var linesBucket = []byte("lines")

// bucket is rows on disk.
type bucket struct{ *bbolt.Bucket }

func (b bucket) cursor() cursor { return b.Cursor() }

// ErrClosed means that the store was closed.
var ErrClosed = errors.New("the log of runs is closed")

// update changes rows. It tells f how many bytes are in use.
func (s *Store) update(f func(r rows, used int64) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	if s.memory != nil {
		return f(s.memory, s.memory.bytes)
	}
	if err := s.openLocked(); err != nil {
		return err
	}

	err := guard(func() error {
		return s.file.db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists(linesBucket)
			if err != nil {
				return err
			}
			b.FillPercent = 0.9 // most lines come in the order of their keys
			stats := s.file.db.Stats()
			free := int64(stats.FreePageN+stats.PendingPageN) * int64(s.file.db.Info().PageSize)
			return f(bucket{b}, tx.Size()-free)
		})
	})
	return s.judgeLocked(err)
}

// view reads rows.
func (s *Store) view(f func(r rows) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	if s.memory != nil {
		return f(s.memory)
	}
	if _, err := os.Stat(s.path); errors.Is(err, fs.ErrNotExist) {
		return f(new(memory)) // nobody has said anything yet
	}
	if err := s.openLocked(); err != nil {
		return err
	}

	err := guard(func() error {
		return s.file.db.View(func(tx *bbolt.Tx) error {
			if b := tx.Bucket(linesBucket); b != nil {
				return f(bucket{b})
			}
			return f(new(memory))
		})
	})
	return s.judgeLocked(err)
}

// openLocked opens the file unless it is open.
func (s *Store) openLocked() error {
	if s.file != nil {
		return nil
	}
	opened := new(file)
	err := guard(func() (err error) {
		opened.db, err = bbolt.Open(s.path, 0o600, &bbolt.Options{
			Timeout:      time.Millisecond, // one try: nobody else has a file in this folder
			FreelistType: bbolt.FreelistMapType,
			OpenFile: func(path string, flag int, mode os.FileMode) (*os.File, error) {
				f, err := os.OpenFile(path, flag, mode)
				opened.f = f
				return f, err
			},
		})
		return err
	})

	if err == nil {
		s.file = opened
		return nil
	}

	if errors.Is(err, berrors.ErrInvalid) || errors.Is(err, berrors.ErrChecksum) || errors.Is(err, berrors.ErrVersionMismatch) {
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return s.putAside(err)
}

// errDamaged means that the file cannot be read.
var errDamaged = errors.New("the file is damaged")

// guard calls f, and makes an error of a panic: bbolt panics over a damaged file, and so does the reading of one whose disk fails.
func guard(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", errDamaged, p)
		}
	}()
	return f()
}

// judgeLocked gives the file up after an error: the next call opens it again. A damaged one is not closed as usual, for bbolt may have left
// its locks taken.
func (s *Store) judgeLocked(err error) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, errDamaged) {
		_ = disk.Unlock(s.file.f)
		_ = s.file.f.Close()
	} else {
		_ = s.file.db.Close()
	}
	s.file = nil
	return s.putAside(err)
}

// putAside makes room for a new file if the error says that the present one is damaged.
func (s *Store) putAside(err error) error {
	if !errors.Is(err, errDamaged) {
		return err
	}
	aside := s.path + ".damaged"
	if wrong := os.Rename(s.path, aside); wrong != nil {
		return errors.Join(err, wrong)
	}
	s.log.Warn("the logs of earlier runs are lost: their file is damaged", keyFile, aside, keyError, err)
	return err
}

// Close gives the file back. Later calls return [ErrClosed].
func (s *Store) Close() error {
	defer s.wake()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	if s.file == nil {
		return nil
	}
	f := s.file
	s.file = nil
	return f.db.Close()
}
