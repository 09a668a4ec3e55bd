package boltstore

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// A Store persists the scheduler's state in a directory. It is safe for concurrent use.
type Store struct {
	dir   string
	opts  Options
	files *sealedDir
	lock  *dirlock.Lock

	scansSchedules bool // see [storebridge.BoltOperations]

	// Lock order: maintenance, scheduleMoves, writeMu, mu.
	maintenance chansync.Mutex // serializes background work
	wakeup      chan struct{}  // wakes Maintain
	maintainers atomic.Int32   // running calls of Maintain
	onStep      func()         // called between the steps of maintenance; for tests

	scheduleMoves sync.RWMutex // read-locked while an image yields schedules

	writeMu      sync.Mutex // serializes modifying and replacing the file
	chunks       sync.Pool  // arena chunks, garbage collected while idle
	commits      uint       // commits attempted
	opened       bool       // the file has been opened before
	commitFailed bool       // the last call of Commit that wrote did not succeed
	needsReopen  bool       // reopen the file before the next write
	changes      *changeLog // nil unless a compaction is in progress

	closed    chan struct{} // closed first by Close, to abort backups and maintenance
	closeOnce sync.Once
	backups   runningBackups
	tallies   runCountsCache

	mu     sync.RWMutex  // guards the fields below; read-locked during read transactions
	file   *databaseFile // nil once closed, and after a failed reopen
	err    error         // why file is nil
	header databaseHeader

	listChanges uint64 // commits that changed the list of sealed files
}

// Open opens and locks the database in dir, creating both if necessary. It reads no
// sealed file, and all of state.db once unless [Options].DeferChecks is set.
//
// A database from the first release (0.1.0) is migrated in place. Open converts
// its schedules and queues in one transaction; if that fails, the content is unchanged. Runs and
// events are converted on read, until [Store.Maintain] has rewritten them.
//
// Errors: [ErrInUse], [ErrCorrupt] as a *[CorruptError], [ErrNewer], I/O errors.
func Open(dir string, opts Options) (*Store, error) {
	s := &Store{dir: dir, opts: opts.withDefaults(), maintenance: chansync.NewMutex(), wakeup: make(chan struct{}, 1), closed: make(chan struct{})}
	s.files = newSealedDir(dir, func() { chansync.Notify(s.wakeup) })
	if err := s.lockAndOpen(); err != nil {
		return nil, fmt.Errorf("open %s: %w", dir, err)
	}
	return s, nil
}

func (s *Store) path() string { return filepath.Join(s.dir, fileName) }

func (s *Store) open() error {
	if err := s.lock.Verify(); err != nil {
		return err
	}

	f, err := s.openDatabase()
	if errors.Is(err, fs.ErrNotExist) {
		f, err = createFile(s.path())
	}
	if err != nil {
		return err
	}

	head, err := s.readOrMigrate(f)
	if err != nil {
		return err
	}

	// The rename that put this file in place may not be durable yet.
	if err := syncDir(s.dir); err != nil {
		return errors.Join(err, f.close(false))
	}

	removeTempFiles(s.dir)
	s.file, s.header, s.err, s.opened = f, head, nil, true
	return nil
}

// reopen recovers from a failed commit by discarding cached pages and reopening the
// file. Set stuck if the failed transaction could not be rolled back and still holds
// bbolt's locks. bbolt's own Close is then bypassed. The caller holds s.writeMu.
func (s *Store) reopen(stuck bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.close(stuck) // it failed already
		s.file = nil
	}
	s.tallies = runCountsCache{} // transaction IDs may have changed
	disk.DropPageCache(s.path())
	if err := s.open(); err != nil {
		s.err = fmt.Errorf("reopen %s after a failed commit: %w", s.dir, err)
		return s.err
	}
	s.needsReopen = false
	return nil
}

// Close aborts backups and maintenance, waits for other calls and unlocks the directory.
// Later calls return [ErrClosed]. Close is idempotent.
func (s *Store) Close() error {
	s.closeOnce.Do(func() { close(s.closed) })
	s.maintenance <- struct{}{}
	defer s.maintenance.Unlock()
	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.lock.Release()
	f := s.file
	s.file, s.err, s.needsReopen = nil, ErrClosed, false
	if f == nil {
		return nil
	}
	return f.close(false)
}

// checkOpen returns [ErrClosed] once Close has been called, and an error if another
// process has taken over the directory.
func (s *Store) checkOpen() error {
	if chansync.IsClosed(s.closed) {
		return ErrClosed
	}
	return s.lock.Verify()
}

// Configuration returns the cluster configuration of the last commit, nil if there
// was none. The caller must not change it.
func (s *Store) Configuration() []byte {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.header.config
}

// Stats returns sizes and counts as of the last commit.
func (s *Store) Stats() store.Stats {
	s.mu.RLock()
	defer s.mu.RUnlock()

	st := store.Stats{Index: s.header.meta.Index}
	for path, sum := range s.header.sums {
		switch parent, _ := splitPath(path); parent {
		case runsBucket:
			st.LiveRuns += int64(sum.runs)
		case historyBucket, sealedBucket:
			st.FinalRuns += int64(sum.runs)
		case ticksBucket:
			st.Ticks += int64(sum.rows)
		case journalBucket:
			st.JournalBytes += int64(sum.bytes)
		}
	}

	if s.file == nil {
		return st
	}

	if info, err := s.file.f.Stat(); err == nil {
		st.Bytes = info.Size()
	}
	st.Free = int64(s.file.db.Stats().FreeAlloc)
	_ = s.viewLocked(func(tx *bbolt.Tx) error {
		st.JournalFirst, st.JournalLast = journalBounds(tx)
		for f, err := range sealedFiles(tx, nil) {
			if err == nil {
				st.Bytes += int64(f.size)
			}
		}
		return nil
	})
	return st
}

func (s *Store) view(fn func(*bbolt.Tx) error) error {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.viewLocked(fn)
}

func (s *Store) viewLocked(fn func(*bbolt.Tx) error) error {
	if s.file == nil {
		return s.err
	}
	return recoverFaults(func() error {
		tx, err := s.file.db.Begin(false)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		return fn(tx)
	})
}

// longView is like view, but does not hold s.mu, for which every commit waits. fn also
// receives the header as of its transaction. It must take none of the store's locks, because
// their holders may be waiting for the transaction to end.
func (s *Store) longView(fn func(*bbolt.Tx, *databaseHeader) error) error {
	return recoverFaults(func() error {
		tx, err := s.begin()
		if err != nil {
			return err
		}
		defer tx.Rollback()

		var h databaseHeader
		if h.meta, err = readMetaRow(tx); err != nil {
			return err
		}
		if err := h.readChecksums(tx); err != nil {
			return err
		}
		return fn(tx, &h)
	})
}

func (s *Store) begin() (*bbolt.Tx, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.file == nil {
		return nil, s.err
	}
	return s.file.db.Begin(false)
}
