package storageops

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// restoreWarningsFile holds the [restoreWarnings] of [Restore], which has no logger, until
// the node first starts.
const restoreWarningsFile = "restore-warnings"

// restoreWarnings describes how a restored state differs from the last one of its source.
type restoreWarnings struct {
	Incomplete []string `json:"incomplete,omitempty"` // changes that it lacks
	Erasure    []string `json:"erasure,omitempty"`    // deleted data that it may hold
}

// FinishErasure removes what the restored cluster had purged from the files of db, which may
// come from an older snapshot, and describes the later deletions that the restore undoes.
func FinishErasure(ctx context.Context, db *boltstore.Store, source backup.RestoreSource, progress backup.ProgressFunc) (warnings []string, _ error) {
	img, err := db.Image()
	if err != nil {
		return nil, err
	}
	meta := img.Meta
	if meta.Purge != 0 {
		progress.Report("purging deleted data", 0, 0)
		if err := db.Purge(ctx); err != nil {
			warnings = append(warnings, fmt.Sprintf("the new directory holds purged data until its node starts: %v", err))
		}
	}
	if warning := backup.ErasureWarning(ctx, source, &meta); warning != "" {
		warnings = append(warnings, warning)
	}
	return warnings, nil
}

func (w restoreWarnings) save(dir string) error {
	if len(w.Incomplete)+len(w.Erasure) == 0 {
		return nil
	}
	data, _ := json.Marshal(w) // encoding cannot fail
	return disk.WriteFile(filepath.Join(dir, restoreWarningsFile), bytes.NewReader(data))
}

func (s *Service) logRestoreWarnings(w restoreWarnings) {
	for _, warning := range w.Incomplete {
		s.log.Error("restored backup is incomplete", keyReason, warning)
	}
	for _, warning := range w.Erasure {
		s.log.Error("restored backup may hold deleted data", keyReason, warning)
	}
}

// reportRestore logs and deletes the warnings that [Restore] left in the data directory.
func (s *Service) reportRestore() {
	path := filepath.Join(s.cfg.Dir, restoreWarningsFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}

	var w restoreWarnings
	if err == nil {
		err = errors.Join(json.Unmarshal(data, &w), os.Remove(path))
	}
	if s.logRestoreWarnings(w); err != nil {
		s.log.Warn("cannot process the warnings of a restore", keyFile, path, keyError, err)
	}
}
