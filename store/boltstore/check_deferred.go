package boltstore

import (
	"cmp"
	"context"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/threshold"
)

var (
	// minDeferredBytes is the size of state.db below which Open validates all of it.
	minDeferredBytes = threshold.New(16<<20, 4<<10)

	// checkDelayMillis is the time for which a starting node has the disk to itself, before
	// Maintain reads the buckets that Open skipped.
	checkDelayMillis = threshold.New(10_000, 1)
)

// ampleDiskBytes is the free disk space with which a file of any size can do without its free pages.
const ampleDiskBytes = 1 << 30

// deferredChecks validates the buckets of history, ticks and events after the database was
// opened, each before its first use. Its methods treat nil as a check that has passed.
//
// Finding the free pages takes reading every bucket, so bbolt starts with none; see
// [disk.PartialBoltCheck]. Those pages stay idle until a compaction or a reopening.
type deferredChecks struct {
	pages    *disk.PartialBoltCheck
	contents foundContents // of the buckets that were not skipped
	f        *os.File
	buckets  map[string]*deferredBucket // constant

	failure  atomic.Pointer[error] // the first one
	finished atomic.Bool           // every bucket has passed
	idle     int64                 // see idleBytes; set before finished
}

type deferredBucket struct {
	want bucketChecksum
	once sync.Once
	err  error
}

// deferredByDatabase maps an open *bbolt.DB to its *deferredChecks, if it has any. The check
// belongs where a bucket is opened, and only the transaction is at hand there.
var deferredByDatabase sync.Map

// A failedCheck is the panic that ends a transaction at a corrupt bucket, like a memory
// fault at an unreadable page. [recoverFaults] returns its error.
type failedCheck struct{ err error }

// requireChecked returns only if bbolt can safely use the nested bucket at path.
func requireChecked(tx *bbolt.Tx, path string) {
	found, _ := deferredByDatabase.Load(tx.DB())
	if d, ok := found.(*deferredChecks); ok {
		if err := d.check(path); err != nil {
			panic(failedCheck{err})
		}
	}
}

// openDatabase opens state.db. Errors: those of [openFile] and [readHeader].
func (s *Store) openDatabase() (*databaseFile, error) {
	info, err := os.Stat(s.path())
	if err != nil || !s.opts.DeferChecks || info.Size() < int64(minDeferredBytes.Get()) {
		return openFile(s.path())
	}

	// A failed commit may have been caused by corruption or by a lack of free pages.
	deferring := !s.opened && Free(s.dir) >= min(info.Size(), ampleDiskBytes)
	return openWithLargestMapping(s.path(), func(path string, mapSize int) (*databaseFile, error) {
		d, err := inspect(path)
		switch {
		case err != nil:
			return nil, err
		case d.pages.Behind: // the caller may reject the file, so leave it unchanged
			return openMapped(path, mapSize)
		}
		return d.open(path, mapSize, deferring)
	})
}

// inspect validates a database, except for its nested buckets, without modifying it.
func inspect(path string) (*deferredChecks, error) {
	f, err := openLocked(path)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // bbolt may have closed it

	contents := make(foundContents)
	pages, err := disk.CheckBoltPartly(f, contents.add)
	if err != nil {
		return nil, checkError("", err)
	}
	d := &deferredChecks{pages: pages, contents: contents, buckets: make(map[string]*deferredBucket)}
	for _, path := range pages.Skipped() {
		d.buckets[path] = new(deferredBucket)
	}

	db, err := openBoltWith(f, bbolt.Options{ReadOnly: true})
	if err != nil {
		return nil, err
	}
	if _, err = readHeader(&databaseFile{db: db, rows: pages.Rows, contents: contents, deferred: d}); errors.Is(err, errLegacy) {
		err = nil
	}
	return d, errors.Join(err, db.Close())
}

// expect stores the checksums that the skipped buckets must have, and adds their row counts to found.
func (d *deferredChecks) expect(sums map[string]bucketChecksum, found map[string]uint64) {
	if d == nil {
		return
	}
	for path, b := range d.buckets {
		b.want, found[path] = sums[path], sums[path].rows
	}
}

// open opens the inspected database for writing. Unless deferring is set, it completes the
// checks first, and makes the pages that an earlier start left idle reusable.
func (d *deferredChecks) open(path string, mapSize int, deferring bool) (_ *databaseFile, err error) {
	if d.f, err = openLocked(path); err != nil {
		return nil, err
	}
	file := &databaseFile{f: d.f, rows: d.pages.Rows, contents: d.contents}

	switch {
	case !d.pages.Describes(d.f): // it was unlocked for a moment
		err = ErrInUse
	case deferring:
		file.deferred, err = d, d.pages.EmptyFreelist(d.f)
	default:
		if err = d.checkAll(func() error { return nil }); err == nil {
			err = d.pages.DropFreelist(d.f)
		}
	}
	if err == nil {
		file.db, err = openBolt(d.f, mapSize)
	}
	if err != nil {
		_ = d.f.Close()          // bbolt may have closed it
		disk.DropPageCache(path) // it may hold a meta page whose sync failed
		return nil, err
	}

	file.pageSize = file.db.Info().PageSize
	if deferring {
		file.db.NoFreelistSync = false
		deferredByDatabase.Store(file.db, d)
	}
	return file, nil
}

// check validates the bucket at path, unless that has been done. It may read all of it.
func (d *deferredChecks) check(path string) error {
	b := d.buckets[path]
	if b == nil {
		return nil
	}
	b.once.Do(func() {
		found := make(foundContents)
		rows, err := d.pages.CheckBucket(d.f, path, found.add)
		if b.err = cmp.Or(checkError(path, err), checkRowCount(path, rows, b.want.rows), found.check(path, b.want)); b.err != nil {
			d.failure.CompareAndSwap(nil, &b.err)
		}
	})
	return b.err
}

func (d *deferredChecks) checkAll(interrupted func() error) error {
	for _, path := range d.pages.Skipped() {
		if err := interrupted(); err != nil {
			return err
		}
		if err := d.check(path); err != nil {
			return err
		}
	}
	return nil
}

func (d *deferredChecks) passed() bool { return d == nil || d.finished.Load() }

// idleBytes returns the size of the free pages that bbolt does not reuse, or 0 while it is unknown.
func (d *deferredChecks) idleBytes() int64 {
	if d == nil || !d.passed() {
		return 0
	}
	return d.idle
}

func (s *Store) deferredChecks() *deferredChecks {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if s.file == nil {
		return nil
	}
	return s.file.deferred
}

// Corruption returns the first error of the checks that [Options].DeferChecks has postponed, or
// nil. It is [ErrCorrupt] or an I/O error. Calls that need the affected bucket fail with that
// error, and nothing overwrites the bucket. After a failed commit, all calls fail.
func (s *Store) Corruption() error {
	if d := s.deferredChecks(); d != nil {
		if err := d.failure.Load(); err != nil {
			return *err
		}
	}
	return nil
}

// finishChecks validates the buckets that no call has used since Open.
func (m *maintainer) finishChecks(ctx context.Context) error {
	s := m.store
	d := s.deferredChecks()
	if d.passed() {
		return nil
	}
	if time.Now().Before(m.checkAt) {
		m.runAgainBy(m.checkAt)
		return nil
	}

	err := d.checkAll(func() error { return s.checkpoint(ctx) })

	s.writeMu.Lock()
	defer s.writeMu.Unlock()
	if s.file == nil || s.file.deferred != d {
		return nil // it was closed or replaced meanwhile
	}
	if err == nil {
		s.file.db.NoFreelistSync, d.idle = true, d.pages.UnclaimedBytes()
		d.finished.Store(true)
	}
	return err
}
