package storageops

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
	"github.com/escapement-go/scheduler/internal/dirlock"
	"github.com/escapement-go/scheduler/internal/disk"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/storebridge"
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
	JournalFile   = "starts"  // see node.StartedAttemptJournal
	RunLogsFile   = "logs.db" // run logs; created lazily

	// restoringFile exists during a restore. It keeps a partly restored directory
	// from being opened as an empty scheduler.
	restoringFile = "restoring"
)

// Disk returns the data directory's used and free bytes, or 0 where unknown. It
// blocks on disk I/O.
func (s *Service) Disk() (used, free int64) {
	if s.cfg.Dir == "" {
		return 0, 0
	}
	_ = filepath.WalkDir(s.cfg.Dir, func(_ string, f fs.DirEntry, err error) error {
		if err != nil || f.IsDir() {
			return nil //nolint:nilerr // files may be deleted concurrently
		}
		if info, err := f.Info(); err == nil {
			used += info.Size()
		}
		return nil
	})
	if free = boltstore.Free(s.cfg.Dir); free >= 1<<60 {
		free = 0 // not reported on this platform
	}
	return used, free
}

// Open opens the data directory, or its in-memory equivalent, and resolves the node ID.
// Once a directory is locked, it calls opened. On success, the replica owns the storage.
//
// Errors: [nodeerr.ErrInUse], [nodeerr.ErrCorrupt], [nodeerr.ErrNewer]; [store.ErrInvalid]
// if the directory belongs to another node.
func (s *Service) Open(ctx context.Context, opened func() error) error {
	id, db, err := openDataDir(ctx, &s.cfg, s.log, opened)
	if err != nil {
		return withOwnerHint(err, s.cfg.Dir)
	}
	if s.cfg.Offsite != nil {
		s.cfg.Offsite.UseKeys(s.cfg.BackupKeys)
	}
	if err := s.cfg.recordBackupLocations(); err != nil {
		s.log.Warn("failed to record the backup locations in the data directory", keyError, err)
	}
	if onDisk, ok := db.(*boltstore.Store); ok && s.cfg.Dir != "" && !s.replica.SingleNode() {
		s.catchUp.open(s.cfg.Dir, onDisk)
	}
	if bolt := storebridge.Bolt[dirlock.Lock](db); bolt != nil {
		s.lock.Store(bolt.DirLock)
	}
	s.replica.SetStorage(id, db)
	return nil
}

// VerifyOwner returns [dirlock.ErrLost] if another process has taken over the data directory.
func (s *Service) VerifyOwner() error { return s.lock.Load().Verify() }

// LockWeakness returns [dirlock.Lock.Weakness] for the data directory.
func (s *Service) LockWeakness() string { return s.lock.Load().Weakness() }

func openDataDir(ctx context.Context, cfg *Config, log *slog.Logger, opened func() error) (id string, _ replica.Storage, _ error) {
	if cfg.Dir == "" {
		if id = cmp.Or(cfg.ID, newNodeID()); cfg.Storage == nil {
			return id, memstore.New(memstore.Options{}), nil
		}
		db, err := cfg.Storage()
		return id, db, err
	}
	if err := disk.MkdirAll(cfg.Dir); err != nil {
		return "", nil, fmt.Errorf("data directory: %w", err)
	}
	if err := checkUnfinishedRestore(ctx, cfg, log); err != nil {
		return "", nil, err
	}

	db, err := openDatabase(ctx, cfg, log)
	if err != nil {
		return "", nil, nodeerr.StorageError(err)
	}
	if id, err = resolveNodeID(cfg, db.Configuration() != nil); err == nil {
		err = opened()
	}
	if err != nil {
		return "", nil, errors.Join(err, db.Close())
	}
	return id, db, nil
}

// openDatabase opens the database. It waits for the lock for as long as a previous
// process with the same settings can take to shut down. Errors: [nodeerr.ErrInUse], which also
// wraps ctx's error if that ended the wait.
func openDatabase(ctx context.Context, cfg *Config, log *slog.Logger) (*boltstore.Store, error) {
	waitCtx, cancel := context.WithTimeout(ctx, cfg.LockTimeout)
	defer cancel()
	if cfg.OnLocked != nil {
		waitCtx = ctx
	}

	for first := true; ; first = false {
		db, err := boltstore.Open(cfg.Dir, boltstore.Options{DeferChecks: true})
		if err == nil {
			storebridge.Bolt[dirlock.Lock](db).EnableScheduleScan()
		}
		if !errors.Is(err, boltstore.ErrInUse) {
			return db, err
		}
		if first && cfg.OnLocked != nil {
			if err := cfg.OnLocked(ctx); err != nil {
				return nil, err
			}
		} else if first {
			log.Warn("waiting for the data directory to be unlocked", keyLocation, cfg.Dir, keyHolder, boltstore.Owner(cfg.Dir), keyWithin, cfg.LockTimeout)
		}
		if !clock.Sleep(waitCtx, 50*time.Millisecond) {
			break
		}
	}

	err := fmt.Errorf("%w: %s has locked %s; stop it first or use another directory", nodeerr.ErrInUse, boltstore.Owner(cfg.Dir), cfg.Dir)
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
		return "", fmt.Errorf("%w: file %s is missing", nodeerr.ErrCorrupt, path)
	}
	id := cmp.Or(cfg.ID, newNodeID())
	if err := writeNodeID(path, id); err != nil {
		return "", fmt.Errorf("data directory: %w", err)
	}
	return id, nil
}

func writeNodeID(path, id string) error { return disk.Replace(path, []byte(id+"\n")) }

// withOwnerHint explains a permission error in a data directory that another user owns,
// as after running a restore as root.
func withOwnerHint(err error, dir string) error {
	owner, known := disk.Owner(dir)
	if !errors.Is(err, fs.ErrPermission) || !known || owner == os.Geteuid() {
		return err
	}
	return &nodeerr.ErrorWithHint{Err: err, Remedy: fmt.Sprintf("the data directory belongs to user %d, but this process runs as user %d; run `chown -R %[2]d %s`", owner, os.Geteuid(), nodeerr.ShellQuote(dir))}
}
