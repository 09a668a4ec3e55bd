package recovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// refuse returns an error that Options.Force overrides. With that option, or in a dry
// run, it records a warning instead.
func (b *dataDirBuilder) refuse(sentinel error, problem, remedy string) error {
	if b.opts.Force || b.dryRun {
		b.report.warnf("%s", problem)
		return nil
	}
	return &explainedError{problem + "; " + remedy + ", or pass --force to proceed anyway", sentinel}
}

// checkStopped fails if a running cluster is writing one of the selected histories, or if
// one ends with a handover.
func (b *dataDirBuilder) checkStopped(ctx context.Context, source backup.RestoreSource, selected func(*backup.RestoreTimeline) bool, remedy string) error {
	if b.dryRun {
		return nil
	}
	b.opts.progress("checking that the cluster has stopped", 0, 0)
	if _, local := source.(backup.DirSource); local { // only the leader writes off-site
		histories, err := source.Histories(ctx)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(histories, func(h backup.RestoreTimeline) bool { return h.Current && h.HandedOver() && selected(&h) }); i >= 0 {
			return b.refuse(store.ErrConflict, storageops.DescribeHandover(source, &histories[i]), "use that node's data or backups")
		}
	}
	active, err := backup.ActiveTimeline(ctx, source, clock.System, selected)
	if active == nil {
		return err
	}
	return b.refuse(nodeerr.ErrInUse, describeActive(source, active)+", and a second cluster would execute its runs again", remedy)
}

func describeActive(source backup.RestoreSource, h *backup.RestoreTimeline) string {
	writer := "a running cluster"
	if nodes := h.Nodes(); len(nodes) > 0 {
		writer += " (" + strings.Join(nodes, ", ") + ")"
	}
	return fmt.Sprintf("%s is still writing backup history %s in %s", writer, h.ID, source)
}

// compareWithBackups makes sure that the state rebuilt from the data directory is not
// older than the backups that were given, or those that the directory remembers.
func (s *stateRebuilder) compareWithBackups(ctx context.Context) error {
	if s.db.Stats().Index == 0 {
		return nil
	}
	if s.from.HasAny(storageops.FencedFile) {
		err := s.refuse(store.ErrConflict, "an earlier recovery replaced this node's cluster, so its data is outdated", "join the new cluster with an empty data directory instead")
		if err != nil {
			return err
		}
	}
	if s.opts.Backups != "" {
		if err := s.compareWith(ctx, s.opts.Backups, true); err != nil {
			return err
		}
	}

	remembered, err := storageops.BackupLocations(s.source)
	if err != nil {
		s.report.warnf("cannot check whether the backups are newer than the data directory: %v", err)
	}
	for _, location := range remembered {
		if location == s.opts.Backups || isSameFile(location, s.opts.Backups) {
			continue
		}
		if s.opts.Backups == "" {
			s.report.warnf("this directory was backed up to %s; pass --backups to recover from those backups too", location)
		}
		if err := s.compareWith(ctx, location, false); err != nil {
			return err
		}
	}
	return nil
}

// compareWith compares the rebuilt state with one backup location. If the location was
// given by the caller, newer changes of the same cluster may replace that state.
func (s *stateRebuilder) compareWith(ctx context.Context, location string, given bool) error {
	img, err := s.db.Image()
	if err != nil {
		return err
	}
	meta := img.Meta
	own := backup.TimelineOf(&meta)

	source, err := s.opts.openLocation(location)
	var histories []backup.RestoreTimeline
	if err == nil {
		histories, err = s.listHistories(ctx, source)
	}
	if err != nil {
		problem := fmt.Sprintf("cannot check whether the backups in %s are newer than the data directory: %v", location, err)
		if given && ctx.Err() == nil {
			return s.refuse(nodeerr.StorageError(err), problem, "make them readable")
		}
		s.report.warnf("%s", problem)
		return ctx.Err()
	}

	histories = slices.DeleteFunc(histories, func(h backup.RestoreTimeline) bool { return !h.Related(&own) })
	if len(histories) == 0 {
		s.report.warnf("%s has no backups of cluster %s to compare the data directory with", location, own.Cluster)
		return nil
	}
	if err := s.checkStopped(ctx, source, own.Related, "stop all of its nodes"); err != nil {
		return err
	}

	restore := "run `escapement restore " + nodeerr.ShellQuote(location) + " NEW_DIR`"
	isCurrent := slices.ContainsFunc(histories, func(h backup.RestoreTimeline) bool { return h.Current && h.Cluster == own.Cluster })
	for _, h := range histories {
		name := strings.TrimSpace("backup history "+h.ID) + " in " + location
		var err error
		switch {
		case h.Held:
			s.report.warnf("%s is held, because it has changes that a later history lacks", name)
		case !h.Current || h.To.IsZero():
		case h.Cluster != own.Cluster && own.Includes(h.Cluster): // an earlier restore chose this cluster's starting point
		case h.Cluster != own.Cluster && isCurrent:
			s.report.warnf("%s belongs to another cluster with the same origin", name)
		case h.Cluster != own.Cluster:
			err = s.refuse(store.ErrConflict, fmt.Sprintf("the data directory is outdated: a restore or recovery replaced its cluster, and %s has changes up to %s",
				name, h.To.Format(time.RFC3339)), "recover the directory that the node used last, or "+restore)
		case h.Index > meta.Index && given && (len(meta.Nodes) > 1 || !s.logApplied):
			if err := s.useBackups(ctx, source, &h, meta.Index); err != nil {
				return err
			}
			meta.Index = s.db.Stats().Index
		case h.Index > meta.Index:
			remedy := "recover the directory that the node used last, or " + restore
			if len(meta.Nodes) > 1 || !s.logApplied {
				remedy = "pass --backups " + nodeerr.ShellQuote(location) + " to use them"
			}
			err = s.refuse(store.ErrConflict, fmt.Sprintf("the data directory ends at log index %d, but %s has newer changes, up to index %d at %s",
				meta.Index, name, h.Index, h.To.Format(time.RFC3339)), remedy)
		case s.hasDiverged(&h):
			err = s.refuse(store.ErrConflict, fmt.Sprintf("%s has changes up to %s that are not in this node's log", name, h.To.Format(time.RFC3339)), restore)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hasDiverged reports whether the node's log has a different entry where h ends.
func (s *stateRebuilder) hasDiverged(h *backup.RestoreTimeline) bool {
	if !s.logApplied || s.fromBackups || h.Wall == 0 {
		return false
	}
	return cluster.LogContradicts(s.log, store.Meta{Index: h.Index, Wall: h.Wall})
}

// useBackups replaces the rebuilt state, which ends at index, with a newer backup of the
// same cluster. Backups hold only committed entries, so no acknowledged write is lost.
func (s *stateRebuilder) useBackups(ctx context.Context, source backup.RestoreSource, h *backup.RestoreTimeline, index uint64) error {
	plan, err := source.Open(ctx, h.ID, time.Time{})
	if err == nil {
		s.issued, s.fromBackups = plan.Issued, true
		err = s.applyBackup(ctx, plan, s.db)
	}
	if err != nil {
		return &nodeerr.ErrorWithHint{
			Err:    fmt.Errorf("the backups are newer than the data directory, but cannot be restored: %w", err),
			Remedy: "to recover the older data directory alone, omit --backups and pass --force",
		}
	}
	s.report.warnf("the data directory ends at log index %d, so the newer backups were used instead", index)
	return nil
}

// listHistories is like source.Histories, but loads a backup file to find its position.
func (s *stateRebuilder) listHistories(ctx context.Context, source backup.RestoreSource) (_ []backup.RestoreTimeline, err error) {
	s.opts.progress("listing backups", 0, 0)
	if _, isFile := source.(backup.FileSource); !isFile {
		return source.Histories(ctx)
	}

	dir := filepath.Join(s.dir, storageops.ScratchDir, "backup")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	db, err := boltstore.Open(dir, boltstore.Options{})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()

	plan, err := source.Open(ctx, "", time.Time{})
	if err == nil {
		_, err = plan.Apply(ctx, db, s.opts.progress)
	}
	if err != nil {
		return nil, err
	}
	img, err := db.Image()
	if err != nil {
		return nil, err
	}
	return []backup.RestoreTimeline{backup.TimelineOf(&img.Meta)}, nil
}

func isSameFile(a, b string) bool {
	x, errX := os.Stat(a)
	y, errY := os.Stat(b)
	return errX == nil && errY == nil && os.SameFile(x, y)
}
