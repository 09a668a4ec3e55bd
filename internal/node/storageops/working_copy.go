package storageops

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A CopySource locates data that [CopySource.Copy] reads without modifying it.
type CopySource struct {
	Path     string // a backup file or directory, or the data directory of a stopped node
	Keys     crypt.Keys
	OpenLog  func(dir string) (cluster.LogStore, error) // of a node that has a bbolt log; may be nil
	Progress backup.ProgressFunc
}

// Copy writes the latest state of the source to the empty directory dir, and loads it. The
// caller must close its Storage. warnings describes any data that a backup lacks.
func (s CopySource) Copy(ctx context.Context, dir string) (past *Past, warnings []string, err error) {
	db, err := boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		return nil, nil, err
	}
	if IsDataDir(s.Path) {
		err = s.copyDataDir(ctx, db, dir)
	} else {
		warnings, err = s.copyBackup(ctx, db)
	}
	if err == nil && db.Stats().Index == 0 {
		err = fmt.Errorf("it holds no data: %w", store.ErrNotFound)
	}

	past = &Past{Storage: db}
	if err == nil {
		s.Progress.Report("loading the state", 0, 0)
		past.State, past.Eviction, err = backup.LoadState(db)
	}
	if err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	return past, warnings, nil
}

func (s CopySource) copyBackup(ctx context.Context, db *boltstore.Store) (warnings []string, err error) {
	var source backup.RestoreSource = backup.FileSource{Path: s.Path, Keys: s.Keys}
	switch info, err := os.Stat(s.Path); {
	case err != nil && strings.Contains(s.Path, "://"):
		return nil, fmt.Errorf("the source must be local; run `escapement restore URL DIR --copy` first, and pass DIR: %w", store.ErrInvalid)
	case errors.Is(err, os.ErrNotExist):
		return nil, fmt.Errorf("no such file or directory: %w", store.ErrNotFound)
	case err != nil:
		return nil, err
	case info.Name() == StateFile:
		return nil, fmt.Errorf("pass the data directory, not its state file: %w", store.ErrInvalid)
	case info.IsDir():
		source = backup.DirSource{Dir: s.Path, Keys: s.Keys}
	}

	plan, err := source.Open(ctx, "", time.Time{})
	if err != nil {
		return nil, err
	}
	_, err = plan.Apply(ctx, db, s.Progress)
	return plan.Warnings, err
}

// copyDataDir copies state.db, and applies the rest of the Raft log to it.
func (s CopySource) copyDataDir(ctx context.Context, db *boltstore.Store, dir string) error {
	from := DataDirReader{s.Path, s.Progress}
	unlock, err := from.Lock()
	if err != nil {
		return fmt.Errorf("%w, or pass a backup", err)
	}
	defer unlock()
	if err := CheckRestoreFinished(s.Path); err != nil {
		return err
	}

	log, err := from.OpenLog(ctx, filepath.Join(dir, ScratchDir), func(dir string) (cluster.LogStore, error) {
		if s.OpenLog == nil {
			return nil, fmt.Errorf("the node uses package boltlog; pass its WithLog option, or a backup: %w", store.ErrInvalid)
		}
		return s.OpenLog(dir)
	})
	if err != nil {
		return err
	}
	defer log.Close() //nolint:errcheck // a temporary copy

	if err := from.CopyHistory(ctx, dir); err != nil {
		return err
	}
	if err := from.Read(ctx, StateFile, db.Import); err != nil {
		return err
	}
	if last, err := log.LastIndex(); err != nil || last <= db.Stats().Index { // avoid loading the state twice
		return err
	}
	_, err = backup.Replay(ctx, db, func(after store.Meta) iter.Seq2[store.Entry, error] { return cluster.ReadLog(log, after) }, s.Progress)
	return err
}
