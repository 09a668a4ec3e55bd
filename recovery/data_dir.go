package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/cluster/boltlog"
	"github.com/escapement-go/scheduler/cluster/seglog"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/disk"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A dataDirReader reads a stopped node's data directory. Opening a database or log
// repairs and migrates it, so only copies are ever opened.
type dataDirReader struct {
	path     string
	progress backup.ProgressFunc
}

func isDataDir(path string) bool {
	return path != "" && dataDirReader{path: path}.hasAny(storageops.StateFile, storageops.IDFile, storageops.BoltLogFile, filepath.Join(storageops.SegmentLogDir, "meta"))
}

func (d dataDirReader) hasAny(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		_, err := os.Stat(filepath.Join(d.path, name))
		return err == nil
	})
}

// lock keeps a node from opening the directory until unlock is called.
func (d dataDirReader) lock() (unlock func(), err error) {
	var files []*os.File
	unlock = func() {
		for _, f := range files {
			_ = f.Close() // read-only
		}
	}
	for _, name := range []string{storageops.StateFile, storageops.BoltLogFile, filepath.Join(storageops.SegmentLogDir, "lock")} {
		f, err := os.Open(filepath.Join(d.path, name))
		if err != nil {
			continue // reported when the file is read
		}
		files = append(files, f)
		if errors.Is(disk.Lock(f), disk.ErrLocked) {
			unlock()
			return nil, fmt.Errorf("%w: stop %s first", nodeerr.ErrInUse, boltstore.Owner(d.path))
		}
	}
	return unlock, nil
}

// nodeID returns the node's ID, or "" if it is unreadable.
func (d dataDirReader) nodeID() string {
	id, _ := os.ReadFile(filepath.Join(d.path, storageops.IDFile))
	return strings.TrimSpace(string(id))
}

// mayBeLegacy reports whether the directory may be from the first release
// (0.1.0), because it lacks the files that later releases write. Such a directory
// cannot be recovered from its Raft log alone: the first release applied entries
// under different rules, and only state.db records which rules to use.
func (d dataDirReader) mayBeLegacy() bool { return !d.hasAny("in-use-by", "starts") }

// read passes the named file to consume. It reports a missing file as corruption.
func (d dataDirReader) read(ctx context.Context, name string, consume func(io.Reader) error) error {
	f, err := os.Open(filepath.Join(d.path, name))
	if errors.Is(err, os.ErrNotExist) {
		return &store.CorruptError{Reason: "file is missing"}
	} else if err != nil {
		return err
	}
	defer f.Close() //nolint:errcheck // read-only

	info, err := f.Stat()
	if err != nil {
		return err
	}
	return consume(d.progress.Reader(ctx, "reading "+name, f, info.Size()))
}

func (d dataDirReader) copyFile(ctx context.Context, name, toDir string) error {
	to := filepath.Join(toDir, name)
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return d.read(ctx, name, func(r io.Reader) error { return disk.WriteFile(to, r) })
}

// openLog copies the Raft log to scratch and opens the copy.
func (d dataDirReader) openLog(ctx context.Context, scratch string) (cluster.LogStore, error) {
	if d.hasAny(storageops.BoltLogFile) {
		if err := d.copyFile(ctx, storageops.BoltLogFile, scratch); err != nil {
			return nil, err
		}
		return boltlog.Open(scratch)
	}

	files, err := os.ReadDir(filepath.Join(d.path, storageops.SegmentLogDir))
	if err != nil && !errors.Is(err, os.ErrNotExist) { // a missing log is an empty one
		return nil, err
	}
	for _, f := range files {
		if err := d.copyFile(ctx, filepath.Join(storageops.SegmentLogDir, f.Name()), scratch); err != nil {
			return nil, err
		}
	}

	log, err := seglog.Open(filepath.Join(scratch, storageops.SegmentLogDir))
	switch {
	case errors.Is(err, seglog.ErrVersion):
		return nil, fmt.Errorf("%w: %w", store.ErrNewer, err)
	case errors.Is(err, seglog.ErrCorrupt):
		return nil, &store.CorruptError{Reason: err.Error()}
	case err != nil:
		return nil, err
	}
	return log, nil
}
