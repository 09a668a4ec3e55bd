package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/cluster/seglog"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/store"
)

// LogStore persists the Raft log, term and vote. A write must be durable when it
// returns nil. A store that leaves deleted entries in its files should also implement
// Compact() error, which [Node.PurgeLog] calls to remove them.
//
// A leader replicates entries during StoreLogs, which must not modify them and
// should not block GetLog.
type LogStore interface {
	raft.LogStore
	raft.StableStore
	Bytes() int64 // approximate size of the log
	Close() error
}

// File names of the seglog and boltlog stores.
const (
	segmentsName = "log"
	boltName     = "raft.db"
)

// logStoreOpener opens a node's log and reopens it after faults.
type logStoreOpener struct {
	dir      string
	openFunc func(dir string) (LogStore, error) // Setup.OpenLog, or seglog by default
	mem      *memoryLogStore                    // used when there is no directory
	wrap     func(LogStore) LogStore            // optional test hook
	stop     <-chan struct{}                    // closed on shutdown
}

func newLogStoreOpener(cfg *Setup, stop <-chan struct{}, verifyOwner func() error) logStoreOpener {
	s := logStoreOpener{dir: cfg.Dir, openFunc: cfg.OpenLog, wrap: cfg.wrapLog, stop: stop}
	if cfg.Dir == "" && cfg.OpenLog == nil {
		s.mem = newMemoryLogStore()
	} else if cfg.OpenLog == nil {
		guard := storebridge.Lookup[storebridge.LogOperations[seglog.Option]]().Guard(verifyOwner)
		s.openFunc = func(dir string) (LogStore, error) { return openSegmentsWith(dir, guard) }
	}
	return s
}

func (s *logStoreOpener) open() (log LogStore, err error) {
	if s.mem != nil {
		log = s.mem
	} else if log, err = s.openWhenUnlocked(); err != nil {
		return nil, err
	}
	if s.wrap != nil {
		log = s.wrap(log)
	}
	return log, nil
}

// lockReleaseTimeout is how long to wait for the Raft log's file lock. A killed
// process may release that lock later than the one on its database ([Storage]).
const lockReleaseTimeout = time.Second

func (s *logStoreOpener) openWhenUnlocked() (log LogStore, err error) {
	ticker := time.NewTicker(lockReleaseTimeout / 20)
	defer ticker.Stop()
	for started := time.Now(); ; {
		log, err = openLog(s.dir, s.openFunc)
		if !errors.Is(err, ErrFolderInUse) || time.Since(started) >= lockReleaseTimeout {
			return log, err
		}

		select {
		case <-ticker.C:
		case <-s.stop:
			return nil, err
		}
	}
}

// openLog opens or creates the log in dir, using seglog if open is nil. Errors
// include ErrFolderInUse and ErrDamaged.
func openLog(dir string, open func(dir string) (LogStore, error)) (LogStore, error) {
	if dir == "" {
		return open(dir)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create directory: %w", err)
	}
	if open == nil {
		open = openSegments
	}

	log, err := open(dir)
	if err != nil {
		return nil, err
	}
	if err := cleanAndSyncDir(dir); err != nil {
		return nil, errors.Join(err, log.Close())
	}
	return log, nil
}

// segmentBytes is the size of a busy log's files. A start reads those that it must
// replay, and up to two that are mostly unused.
const segmentBytes = 16 << 20

func openSegments(dir string) (LogStore, error) { return openSegmentsWith(dir) }

func openSegmentsWith(dir string, opts ...seglog.Option) (LogStore, error) {
	if other := filepath.Join(dir, boltName); exists(other) {
		return nil, corruptf("data directory uses a different log store: %s", other)
	}

	path := filepath.Join(dir, segmentsName)
	log, err := seglog.Open(path, append(opts, seglog.WithSegmentBytes(segmentBytes), seglog.WithDeferredScan())...)
	switch {
	case errors.Is(err, seglog.ErrInUse):
		return nil, fmt.Errorf("%w: %s", ErrFolderInUse, path)
	case errors.Is(err, seglog.ErrVersion):
		return nil, fmt.Errorf("open log: %w: %w", store.ErrNewer, err)
	case errors.Is(err, seglog.ErrCorrupt):
		return nil, corruptf("open %s: %v", path, err)
	case err != nil:
		return nil, fmt.Errorf("open log %s: %w", path, err)
	}
	return log, nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// cleanAndSyncDir removes leftover temporary files and makes a new log's directory
// entry durable. The caller must hold the directory lock.
func cleanAndSyncDir(dir string) error {
	for _, path := range append(disk.Glob(dir, tempFilePattern), filepath.Join(dir, probeName)) {
		if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("remove temporary file: %w", err)
		}
	}
	return errors.Join(disk.SyncDir(dir), disk.SyncDir(filepath.Dir(filepath.Clean(dir))))
}

const (
	probeName       = "probe.tmp"
	tempFilePattern = "copy-*.tmp"
)

// probeBytes is the size of the test write that precedes reopening a failed log.
const probeBytes = 1 << 20

func probeWritable(dir string) (err error) {
	if dir == "" {
		return nil
	}
	path := filepath.Join(dir, probeName)
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("check that the directory is writable: %w", err)
	}
	_, err = f.Write(make([]byte, probeBytes))
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close(), os.Remove(path))
}

// logBounds returns the first and last index of log. Errors wrap ErrDamaged.
func logBounds(log raft.LogStore) (first, last uint64, err error) {
	if first, err = log.FirstIndex(); err != nil {
		return 0, 0, corruptf("read first index of the log: %v", err)
	}
	if last, err = log.LastIndex(); err != nil {
		return 0, 0, corruptf("read last index of the log: %v", err)
	}
	return first, last, nil
}
