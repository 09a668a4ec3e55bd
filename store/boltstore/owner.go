package boltstore

import (
	"errors"

	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/disk"
)

// lockAndOpen takes the directory's lock, which it keeps while the database is replaced or
// reopened. The database is locked as well, since releases before 0.9.0 check only that.
func (s *Store) lockAndOpen() (err error) {
	if err := disk.MkdirAll(s.dir); err != nil {
		return err
	}
	if s.lock, err = dirlock.Acquire(s.dir, fileName); errors.Is(err, dirlock.ErrHeld) {
		return ErrInUse
	} else if err != nil {
		return err
	}

	if err := s.open(); err != nil {
		s.lock.Release()
		return err
	}
	s.lock.Announce()
	return nil
}

// Owner describes the process that has locked dir, such as "process 4711".
func Owner(dir string) string { return dirlock.Holder(dir) }
