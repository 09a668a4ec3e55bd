package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/memstore"
)

// Files in the data directory.
const (
	StateFile     = "state.db"
	HistoryDir    = "history" // finished runs that StateFile lists
	SegmentLogDir = "log"
	BoltLogFile   = "raft.db"          // replaces SegmentLogDir
	ScratchDir    = "recovery-scratch" // exists during a recovery
	IDFile        = "node-id"
	journalFile   = "starts"  // see StartedAttemptJournal
	RunLogsFile   = "logs.db" // run logs; created lazily

	// restoringFile exists during a restore. It keeps a partly restored directory
	// from being opened as an empty scheduler.
	restoringFile = "restoring"
)

// A dataDir is an opened data directory, or its in-memory equivalent.
type dataDir struct {
	id      string // node ID
	storage Storage
	journal *StartedAttemptJournal // nil in memory and on systems without a boot ID
	prior   *PreviousProcessAttempts
}

// Disk returns the data directory's used and free bytes, or 0 where unknown. It
// blocks on disk I/O.
func (n *Node) Disk() (used, free int64) {
	if n.cfg.Dir == "" {
		return 0, 0
	}
	_ = filepath.WalkDir(n.cfg.Dir, func(_ string, f fs.DirEntry, err error) error {
		if err != nil || f.IsDir() {
			return nil //nolint:nilerr // files may be deleted concurrently
		}
		if info, err := f.Info(); err == nil {
			used += info.Size()
		}
		return nil
	})
	if free = boltstore.Free(n.cfg.Dir); free >= 1<<60 {
		free = 0 // not reported on this platform
	}
	return used, free
}

func (c *Config) logsPath() string {
	if c.Dir == "" {
		return ""
	}
	return filepath.Join(c.Dir, RunLogsFile)
}

// openDataDir opens the data directory and resolves the node ID. Errors:
// [ErrInUse], [ErrCorrupt], [ErrNewer]; [store.ErrInvalid] if it belongs to another node.
func openDataDir(ctx context.Context, cfg *Config, log *slog.Logger) (*dataDir, error) {
	if cfg.Dir == "" {
		return openMemory(cfg)
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("data directory: %w", err)
	}
	if err := checkUnfinishedRestore(ctx, cfg, log); err != nil {
		return nil, err
	}

	db, err := openDatabase(ctx, cfg, log)
	if err != nil {
		return nil, StorageError(err)
	}
	f := &dataDir{storage: db}
	if f.id, err = resolveNodeID(cfg, db.Configuration() != nil); err == nil {
		f.journal, f.prior, err = OpenAttemptJournal(filepath.Join(cfg.Dir, journalFile))
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return f, nil
}

func openMemory(cfg *Config) (f *dataDir, err error) {
	f = &dataDir{id: cmp.Or(cfg.ID, newNodeID())}
	if cfg.Storage == nil {
		f.storage = memstore.New(memstore.Options{})
		return f, nil
	}
	f.storage, err = cfg.Storage()
	return f, err
}

// openDatabase opens the database. It waits for the lock for as long as a previous
// process with the same settings can take to shut down. Errors: [ErrInUse], which also
// wraps ctx's error if that ended the wait.
func openDatabase(ctx context.Context, cfg *Config, log *slog.Logger) (*boltstore.Store, error) {
	limit := cfg.longestShutdown()
	waitCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for first := true; ; first = false {
		db, err := boltstore.Open(cfg.Dir, boltstore.Options{DeferChecks: true})
		if !errors.Is(err, boltstore.ErrInUse) {
			return db, err
		}
		if first {
			log.Warn("waiting for the data directory to be unlocked", keyLocation, cfg.Dir, keyHolder, boltstore.Owner(cfg.Dir), keyWithin, limit)
		}
		if !clock.Sleep(waitCtx, 50*time.Millisecond) {
			break
		}
	}

	err := fmt.Errorf("%w: %s has locked %s; stop it first or use another directory", ErrInUse, boltstore.Owner(cfg.Dir), cfg.Dir)
	if ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", ctx.Err(), err)
	}
	return nil, err
}

func newNodeID() string { return "node-" + uuid.NewString()[:8] }

// resolveNodeID returns the node ID stored in the data directory, storing one if needed.
func resolveNodeID(cfg *Config, hasData bool) (string, error) {
	path := filepath.Join(cfg.Dir, IDFile)
	stored, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("data directory: %w", err)
	}
	if id := strings.TrimSpace(string(stored)); id != "" {
		if cfg.ID != "" && cfg.ID != id {
			return "", fmt.Errorf("data directory belongs to node %q, not %q: use that ID or omit it: %w", id, cfg.ID, store.ErrInvalid)
		}
		return id, nil
	}

	if cfg.ID == "" && hasData {
		return "", fmt.Errorf("%w: file %s is missing", ErrCorrupt, path)
	}
	id := cmp.Or(cfg.ID, newNodeID())
	if err := writeNodeID(path, id); err != nil {
		return "", fmt.Errorf("data directory: %w", err)
	}
	return id, nil
}

// writeNodeID writes the node ID atomically. Opening the log later syncs the directory.
func writeNodeID(path, id string) error {
	f, err := os.OpenFile(path+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(id + "\n")
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}
