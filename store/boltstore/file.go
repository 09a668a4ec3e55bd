package boltstore

import (
	"cmp"
	"errors"
	"io/fs"
	"math/bits"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"github.com/escapement-go/scheduler/internal/disk"
)

// The names of the database and of temporary files in the data directory.
const (
	fileName    = "state.db"
	tempPattern = "state.new-*"
)

// mapSizes returns the initial mmap sizes to try, largest first. A large mapping
// costs only address space, and avoids remaps, which wait for readers.
func mapSizes() []int {
	if bits.UintSize < 64 || runtime.GOOS == "windows" { // Windows grows the file to the mapping
		return []int{0}
	}
	gib := 1 << 30 // not a constant, which would overflow on 32 bits
	return []int{16 * gib, gib, 0}
}

type databaseFile struct {
	db       *bbolt.DB
	f        *os.File // owned by db
	pageSize int
	// rows holds the row count of each bucket when the file was opened.
	rows map[string]uint64
	// contents describes the buckets that were validated when the file was opened.
	contents foundContents
	// deferred is nil if every bucket was validated when the file was opened.
	deferred *deferredChecks
	// stuck is set if [Store.editUnshared] left bbolt's locks held.
	stuck bool
}

// openFile locks, validates and opens a database. Errors: [ErrInUse],
// [CorruptError], I/O errors.
func openFile(path string) (*databaseFile, error) { return openWithLargestMapping(path, openMapped) }

func openWithLargestMapping(path string, open func(path string, mapSize int) (*databaseFile, error)) (f *databaseFile, err error) {
	for _, size := range mapSizes() {
		if f, err = open(path, size); err == nil || !outOfAddressSpace(err) {
			break
		}
	}
	return f, err
}

// openEmpty makes a database without buckets of an empty file.
func openEmpty(path string, mapSize int) (*databaseFile, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	db, err := openBolt(f, mapSize)
	if err != nil {
		_ = f.Close() // bbolt may have closed it
		return nil, err
	}
	return &databaseFile{db: db, f: f, pageSize: db.Info().PageSize}, nil
}

// openLocked opens and locks a file. Errors: [ErrInUse], I/O errors.
func openLocked(path string) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	if err := lockFile(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}

	// The owner may have replaced the file, and unlocked the old one, since it was opened.
	locked, lockedErr := f.Stat()
	current, err := os.Stat(path)
	if lockedErr != nil || err != nil || !os.SameFile(locked, current) {
		return nil, errors.Join(cmp.Or(lockedErr, err, ErrInUse), f.Close())
	}
	return f, nil
}

func openMapped(path string, mapSize int) (*databaseFile, error) {
	f, err := openLocked(path)
	if err != nil {
		return nil, err
	}

	contents := make(foundContents)
	summary, err := checkFile(f, contents.add)
	if err != nil {
		_ = f.Close()
		return nil, err
	}

	db, err := openBolt(f, mapSize)
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return &databaseFile{db: db, f: f, pageSize: db.Info().PageSize, rows: summary.Rows, contents: contents}, nil
}

// openBolt opens f as a bbolt database. The database takes ownership of f.
func openBolt(f *os.File, mapSize int) (*bbolt.DB, error) {
	return openBoltWith(f, bbolt.Options{InitialMmapSize: mapSize})
}

func openBoltWith(f *os.File, opts bbolt.Options) (*bbolt.DB, error) {
	opts.Timeout = time.Millisecond // one try
	opts.NoFreelistSync, opts.FreelistType = true, bbolt.FreelistMapType
	opts.OpenFile = func(string, int, os.FileMode) (*os.File, error) { return f, nil }

	var db *bbolt.DB
	err := recoverFaults(func() (err error) {
		db, err = bbolt.Open(f.Name(), 0o600, &opts)
		return err
	})
	if errors.Is(err, berrors.ErrTimeout) {
		err = ErrInUse
	}
	if err == nil {
		db.AllocSize = minGrowth
	}
	return db, err
}

// The bounds of the steps in which a database file grows. Each step costs an fsync.
const (
	minGrowth = 1 << 20
	maxGrowth = 16 << 20
)

// limitGrowth keeps the write transaction tx from extending a small file by a large step.
func (f *databaseFile) limitGrowth(tx *bbolt.Tx) {
	f.db.AllocSize = int(min(max(tx.Size()/8, minGrowth), maxGrowth))
}

// createFile atomically creates an empty database, unless one exists, and opens it.
func createFile(path string) (*databaseFile, error) {
	dir := filepath.Dir(path)
	temp, err := createTempFile(dir)
	if err != nil {
		return nil, err
	}
	defer os.Remove(temp.Name()) //nolint:errcheck // the next Open removes leftovers

	db, err := openBolt(temp, 0)
	if err != nil {
		return nil, errors.Join(err, temp.Close())
	}
	if err := errors.Join(db.Update(initLayout), db.Close()); err != nil {
		return nil, err
	}

	// Unlike a rename, a link cannot overwrite a concurrently created file.
	err = os.Link(temp.Name(), path)
	if errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) {
		err = os.Rename(temp.Name(), path)
	}
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}

	// Windows cannot remove the second name once the file is open, and it would keep
	// deleted data on the disk after a compaction.
	_ = os.Remove(temp.Name())

	if err := disk.SyncDir(dir); err != nil {
		return nil, err
	}
	return openFile(path)
}

func createTempFile(dir string) (*os.File, error) {
	f, err := os.CreateTemp(dir, tempPattern)
	if err != nil {
		return nil, err
	}
	return f, f.Chmod(0o600)
}

// removeTempFiles deletes leftover temporary files. The directory must be locked.
func removeTempFiles(dir string) {
	for _, name := range disk.Glob(dir, tempPattern) {
		_ = os.Remove(name)
	}
}

// close closes the database. If a memory fault left bbolt's locks stuck, it only
// unlocks and closes the file.
func (f *databaseFile) close(stuck bool) error {
	defer deferredByDatabase.Delete(f.db) // once its last transaction has ended
	if stuck || f.stuck {
		return errors.Join(disk.Unlock(f.f), f.f.Close()) // leaks the mapping
	}
	return f.db.Close()
}
