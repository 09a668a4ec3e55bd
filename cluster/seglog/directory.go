package seglog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/escapement-go/scheduler/internal/disk"
)

// logDirectory abstracts the log's directory so that tests can simulate power loss.
// Names are base names.
type logDirectory interface {
	// Lock takes an exclusive lock or returns ErrInUse.
	Lock() (io.Closer, error)
	List() ([]string, error)
	// Create creates or truncates a file.
	Create(name string) (fileHandle, error)
	// Open opens a file for reading and writing.
	Open(name string) (fileHandle, error)
	// Rename replaces the target if it exists.
	Rename(from, to string) error
	// Remove deletes a file, even an open one, whose handles keep working.
	Remove(name string) error
	// Sync makes directory entries durable.
	Sync() error
}

// fileHandle is an open file. ReadAt and WriteAt may run concurrently.
type fileHandle interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// Allocate extends the file from off by n bytes that read as zeros, reserving
	// disk space without writing it. Not all file systems support it.
	Allocate(off, n int64) error
	Size() (int64, error)
	Sync() error
}

type osDirectory struct{ dir string }

const lockName = "lock"

// openDir durably creates dir if it does not exist.
func openDir(dir string) (osDirectory, error) {
	d := osDirectory{filepath.Clean(dir)}
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return d, fmt.Errorf("create directory: %w", err)
	}
	return d, disk.SyncDir(filepath.Dir(d.dir))
}

func (d osDirectory) path(name string) string { return filepath.Join(d.dir, name) }

func (d osDirectory) Lock() (io.Closer, error) {
	f, err := os.OpenFile(d.path(lockName), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open lock file: %w", err)
	}
	if err := lockFile(f); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

func (d osDirectory) List() ([]string, error) {
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		return nil, fmt.Errorf("list directory: %w", err)
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	return names, nil
}

func (d osDirectory) open(name string, flags int) (fileHandle, error) {
	f, err := disk.OpenRemovable(d.path(name), os.O_RDWR|flags)
	if err != nil {
		return nil, fmt.Errorf("open file: %w", err)
	}
	return osFile{f}, nil
}

func (d osDirectory) Create(name string) (fileHandle, error) {
	return d.open(name, os.O_CREATE|os.O_TRUNC)
}
func (d osDirectory) Open(name string) (fileHandle, error) { return d.open(name, 0) }
func (d osDirectory) Rename(from, to string) error         { return os.Rename(d.path(from), d.path(to)) }
func (d osDirectory) Remove(name string) error             { return os.Remove(d.path(name)) }
func (d osDirectory) Sync() error                          { return disk.SyncDir(d.dir) }

type osFile struct{ *os.File }

func (f osFile) Sync() error { return syncData(f.File) }

func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}
