package sim

import (
	"bytes"
	"fmt"
	"io"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/memstore"
)

// Storage is a state store that shares the faults of its [Disk]. Commits are atomic.
type Storage struct {
	*memstore.Store
	DiskHandle
	seen func(index, digest uint64, installed bool) // see OpenStorage
}

// OpenStorage opens the state store. The optional callback seen receives the state's
// [Digest] after each commit or snapshot restore. Only a restore sets installed.
func (m DiskHandle) OpenStorage(seen func(index, digest uint64, installed bool)) *Storage {
	return &Storage{Store: m.disk.state, DiskHandle: m, seen: seen}
}

// guard performs a write with the disk's latency and faults.
func (s *Storage) guard(what string, do func() error) error {
	err := s.disk.wait(s.generation)
	s.disk.mu.Lock()
	defer s.disk.mu.Unlock()
	switch {
	case err != nil:
	case s.disk.generation != s.generation:
		err = errDead
	case s.disk.fault != nil:
		err = s.disk.fault
	default:
		err = do()
	}
	if err != nil {
		return fmt.Errorf("sim: %s: %w", what, err)
	}
	return nil
}

// Commit writes state changes, subject to the disk's latency and faults.
func (s *Storage) Commit(f *store.Flush, configuration []byte) error {
	err := s.guard("commit", func() error {
		err := s.Store.Commit(f, configuration)
		if err == nil {
			s.disk.committed = max(s.disk.committed, f.Meta.Index)
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.notify(false)
}

func (s *Storage) notify(installed bool) error {
	if s.seen == nil {
		return nil
	}
	index, digest, err := Digest(s.Store)
	if err == nil {
		s.seen(index, digest, installed)
	}
	return err
}

// Restore installs a snapshot.
func (s *Storage) Restore(r io.Reader) error {
	whole, err := io.ReadAll(r) // may block, so read before locking
	if err != nil {
		return fmt.Errorf("sim: restore: %w", err)
	}
	err = s.guard("restore", func() error {
		if err := s.Store.Restore(bytes.NewReader(whole)); err != nil {
			return err
		}
		img, err := s.Image()
		if err == nil {
			s.disk.installLocked(img.Meta.Index)
		}
		return err
	})
	if err != nil {
		return err
	}
	return s.notify(true)
}

// Close does nothing; the data stays on the Disk.
func (s *Storage) Close() error { return nil }

// Digest returns the index and digest of a stored state.
func Digest(s interface{ Image() (*store.Image, error) }) (index, digest uint64, err error) {
	img, err := s.Image()
	if err != nil {
		return 0, 0, fmt.Errorf("sim: read stored state: %w", err)
	}
	st := store.NewState()
	if err := st.Load(img); err != nil {
		return 0, 0, fmt.Errorf("sim: load stored state: %w", err)
	}
	return st.Meta().Index, st.Digest(), nil
}
