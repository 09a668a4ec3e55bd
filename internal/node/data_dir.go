package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
	"github.com/escapement-go/scheduler/store/memstore"
)

// Files of a data folder, besides the log and the database.
const (
	nodeIDFile = "node-id" // the ID of its node
	startsFile = "starts"  // which attempts the process has begun
	logsFile   = "logs.db" // what they have said; there is none before they say something

	// restoringFile is there from the beginning of a restore to its end. A folder that has it is not opened: what there is would
	// be taken for a new and empty scheduler.
	restoringFile = "restoring"
)

// A folder is what a node finds when it opens its data folder. One without a folder has everything in memory.
type folder struct {
	id      string // of the node
	storage Storage
	starts  *attemptJournal // nil without a folder, and where it could tell nothing
	past    *priorAttempts
}

// Disk returns how many bytes the data folder takes, and how many can still be written there. It returns 0 for what is not known, and waits
// for the disk.
func (n *Node) Disk() (used, free int64) {
	if n.cfg.Dir == "" {
		return 0, 0
	}
	_ = filepath.WalkDir(n.cfg.Dir, func(_ string, f fs.DirEntry, err error) error {
		if err != nil || f.IsDir() {
			return nil //nolint:nilerr // files come and go, and a file that is gone takes nothing
		}
		if info, err := f.Info(); err == nil {
			used += info.Size()
		}
		return nil
	})
	if free = boltstore.Free(n.cfg.Dir); free >= 1<<60 {
		free = 0 // this system does not tell
	}
	return used, free
}

// logsPath returns where the logs of runs are, "" if they are in memory.
func (c *Config) logsPath() string {
	if c.Dir == "" {
		return ""
	}
	return filepath.Join(c.Dir, logsFile)
}

// openFolder opens the folder and settles the node's ID. Errors: [ErrInUse], [ErrCorrupt], [ErrNewer], [store.ErrInvalid] if the
// folder belongs to another node.
func openFolder(ctx context.Context, cfg *Config) (*folder, error) {
	if cfg.Dir == "" {
		return openMemory(cfg)
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("data folder: %w", err)
	}
	if _, err := os.Lstat(filepath.Join(cfg.Dir, restoringFile)); err == nil {
		return nil, fmt.Errorf("%w: a restore into %s has failed, or was cut short: restore again", ErrCorrupt, cfg.Dir)
	}

	db, err := openDatabase(ctx, cfg.Dir)
	if err != nil {
		return nil, StorageError(err)
	}
	f := &folder{storage: db}
	if f.id, err = settleID(cfg, db.Configuration() != nil); err == nil {
		f.starts, f.past, err = openAttemptJournal(filepath.Join(cfg.Dir, startsFile))
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return f, nil
}

func openMemory(cfg *Config) (f *folder, err error) {
	f = &folder{id: cfg.ID}
	if f.id == "" {
		f.id = newID()
	}
	if cfg.Storage == nil {
		f.storage = memstore.New(memstore.Options{})
		return f, nil
	}
	f.storage, err = cfg.Storage()
	return f, err
}

// letGoWithin is how long a start waits for another process to let go of the folder: one that was killed has it until its last
// write has ended.
const letGoWithin = 5 * time.Second

// openDatabase opens the database of a folder, once nobody else has it. Errors: [ErrInUse].
func openDatabase(ctx context.Context, dir string) (*boltstore.Store, error) {
	ctx, cancel := context.WithTimeout(ctx, letGoWithin)
	defer cancel()
	again := time.NewTicker(50 * time.Millisecond)
	defer again.Stop()
	for {
		db, err := boltstore.Open(dir, boltstore.Options{})
		if !errors.Is(err, boltstore.ErrInUse) {
			return db, err
		}
		select {
		case <-again.C:
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %s has %s; stop it first, or give this one a folder of its own", ErrInUse, boltstore.Owner(dir), dir)
		}
	}
}

func newID() string { return "node-" + uuid.NewString()[:8] }

// settleID reads the folder's node ID, or writes it if there is none yet. A folder that is in use already has one.
func settleID(cfg *Config, used bool) (string, error) {
	path := filepath.Join(cfg.Dir, nodeIDFile)
	kept, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", fmt.Errorf("data folder: %w", err)
	}
	if id := strings.TrimSpace(string(kept)); id != "" {
		if cfg.ID != "" && cfg.ID != id {
			return "", fmt.Errorf("data folder belongs to node %q, not %q: use that ID, or name none: %w", id, cfg.ID, store.ErrInvalid)
		}
		return id, nil
	}

	id := cfg.ID
	if id == "" && used {
		return "", fmt.Errorf("%w: file %s is missing", ErrCorrupt, path)
	}
	if id == "" {
		id = newID()
	}
	if err := writeID(path, id); err != nil {
		return "", fmt.Errorf("data folder: %w", err)
	}
	return id, nil
}

// writeID writes the file whole or not at all. Opening the log makes its name durable.
func writeID(path, id string) error {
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
