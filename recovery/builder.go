package recovery

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/s3"
	"github.com/escapement-go/scheduler/internal/disk"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// A dataDirBuilder creates a new data directory from a backup or an old data directory.
type dataDirBuilder struct {
	dir, source string
	opts        Options
	dryRun      bool // dir is temporary

	issued backup.IDHighWaterMarks
	report Report
}

func (b *dataDirBuilder) build(ctx context.Context) error {
	if b.opts.NodeID != "" {
		if err := runspec.CheckName("node ID", b.opts.NodeID); err != nil {
			return err
		}
	}
	if isURL(b.opts.Backups) { // reports repeat it, even if it is not needed
		if err := s3.CheckURL(b.opts.Backups); err != nil {
			return err
		}
	}
	if isWithin(b.dir, b.source) {
		return fmt.Errorf("the new directory %s must be outside the source: %w", b.dir, store.ErrInvalid)
	}

	build := b.buildFromBackup
	if storageops.IsDataDir(b.source) {
		build = b.buildFromDataDir
	}
	if err := build(ctx); err != nil {
		return err
	}

	if r := &b.report; b.opts.NodeID == "" && len(r.Members) > 1 && !slices.Contains(r.Members, r.Node) {
		r.warnf("the restored node has a new ID; to reuse your existing peer configuration, pass an old node's ID with --node")
	}
	b.warnOfOwner()
	return nil
}

// warnOfOwner warns if root created the directory, but the node seems to run as another user.
func (b *dataDirBuilder) warnOfOwner() {
	if b.dryRun || os.Geteuid() != 0 {
		return
	}
	for _, path := range []string{b.source, b.dir, filepath.Dir(filepath.Clean(b.dir))} {
		if owner, ok := disk.Owner(path); ok && owner != 0 {
			b.report.warnf("the new files belong to root, but %s belongs to user %d; if the node runs as that user, run `chown -R %[2]d %s`", path, owner, nodeerr.ShellQuote(b.dir))
			return
		}
	}
}

func (b *dataDirBuilder) buildFromBackup(ctx context.Context) error {
	if err := b.checkSourceStopped(ctx); err != nil {
		return err
	}
	plan, err := b.openBackup(ctx, b.source)
	if err != nil {
		return err
	}
	defer plan.Snapshot.Close() //nolint:errcheck // read-only

	b.report.Node, err = storageops.CreateDataDir(b.dir, b.opts.NodeID, func(db *boltstore.Store) (_ storageops.Provenance, err error) {
		if err = b.applyBackup(ctx, plan, db); err == nil {
			err = b.report.fillFromDB(db)
		}
		if err == nil && !b.dryRun {
			err = b.finishErasure(ctx, db)
		}
		if err == nil && b.opts.Copy {
			err = backup.PauseAll(db)
		}
		return storageops.Provenance{Issued: b.issued, Copy: b.opts.Copy}, err
	})
	if err != nil {
		return err
	}

	if b.opts.Copy {
		b.report.warnf("all queues and schedules of the copy are paused, and it writes no backups to a location that has its source's")
	} else {
		b.report.warnOfLoss()
	}
	return nil
}

// checkSourceStopped fails if the cluster that a restore would replace is still running.
func (b *dataDirBuilder) checkSourceStopped(ctx context.Context) error {
	source, err := b.opts.openLocation(b.source)
	if err != nil || b.opts.Copy || b.dryRun {
		return err
	}

	selected := func(*backup.RestoreTimeline) bool { return true }
	if b.opts.History != "" { // unrelated clusters may share the location
		histories, err := source.Histories(ctx)
		i := slices.IndexFunc(histories, func(h backup.RestoreTimeline) bool { return h.ID == b.opts.History })
		if err != nil {
			return err
		} else if i >= 0 {
			selected = histories[i].Related
		}
	}
	return b.checkStopped(ctx, source, selected, "stop all of its nodes, pass --copy for a paused copy")
}

func (b *dataDirBuilder) openBackup(ctx context.Context, location string) (*backup.RestorePlan, error) {
	source, err := b.opts.openLocation(location)
	if err != nil {
		return nil, err
	}
	b.opts.progress("listing backups", 0, 0)
	plan, err := source.Open(ctx, b.opts.History, b.opts.At)
	if err != nil {
		return nil, err
	}
	b.issued, b.report.Warnings = plan.Issued, append(b.report.Warnings, plan.Warnings...)
	return plan, nil
}

// applyBackup restores a backup into db and then verifies db, because a backup of a
// corrupt database contains the same corrupt rows.
func (b *dataDirBuilder) applyBackup(ctx context.Context, plan *backup.RestorePlan, db *boltstore.Store) (err error) {
	reported := len(plan.Warnings)
	if b.report.Replayed, err = plan.Apply(ctx, db, b.opts.progress); err != nil {
		return err
	}
	b.report.Warnings = append(b.report.Warnings, plan.Warnings[reported:]...)

	b.opts.progress("verifying the restored data", 0, 0)
	if err = db.Verify(ctx); !nodeerr.IsCorruption(err) {
		return err
	}
	b.report.Problems = append(b.report.Problems, "backup: "+err.Error())
	b.report.warnf("part of the backup's history is corrupt or missing, and queries that read the affected runs fail")
	return nil
}

// isWithin reports whether path, which need not exist, is dir or lies below it.
func isWithin(path, dir string) bool {
	outer, err := os.Stat(dir)
	if err != nil {
		return false
	}
	for path, _ = filepath.Abs(path); ; path = filepath.Dir(path) {
		if resolved, err := filepath.EvalSymlinks(path); err == nil {
			path = resolved
		}
		if info, err := os.Stat(path); err == nil && os.SameFile(info, outer) {
			return true
		}
		if path == filepath.Dir(path) {
			return false
		}
	}
}
