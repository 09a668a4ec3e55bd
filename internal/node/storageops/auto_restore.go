package storageops

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/store"
)

// autoRestoreMarker is the content of restoringFile during an automatic restore.
const autoRestoreMarker = "automatic\n"

func (c *Config) backupSources() (sources []backup.RestoreSource) {
	if c.Backups.Dir != "" {
		sources = append(sources, backup.DirSource{Dir: c.Backups.Dir, Keys: c.BackupKeys})
	}
	if c.Offsite != nil {
		sources = append(sources, c.Offsite)
	}
	return sources
}

// AutoRestore runs when the node is about to create a new cluster. It
// restores the latest backup instead, if there is one.
func (s *Service) AutoRestore(ctx context.Context, log cluster.LogStore) error {
	if err := s.awaitQuietBackups(ctx); err != nil {
		return err
	}
	source, err := s.newestBackups(ctx)
	if err != nil {
		return err
	}
	if source == nil { // expected on the first start, but also the result of a mistyped location
		s.log.Warn("found no backup to restore; starting empty")
		return nil
	}

	s.lifecycle.SetStep(message.RestoringBackup)
	if err := s.restoreInPlace(ctx, source, log); err != nil {
		return autoRestoreError(source, err)
	}
	return nil
}

func autoRestoreError(source backup.RestoreSource, err error) error {
	return nodeerr.WithRemedy(fmt.Errorf("automatic restore from %s: %w", source, err), source.String())
}

// awaitQuietBackups waits until no running cluster writes the backups. One does during a
// rolling deployment, or if this node was given another's location by mistake. Restoring
// then would execute runs twice and lose that cluster's last writes.
func (s *Service) awaitQuietBackups(ctx context.Context) error {
	s.lifecycle.SetStep(message.AwaitingQuietBackups)
	for _, source := range s.cfg.backupSources() {
		for logged := false; ; logged = true {
			active, err := backup.ActiveTimeline(ctx, source, s.cfg.Clock, func(*backup.RestoreTimeline) bool { return true })
			if err != nil {
				return autoRestoreError(source, err)
			}
			if active == nil {
				break
			}
			if !logged {
				s.log.Warn("another instance is still writing backups; waiting for it to stop", keyLocation, source.String())
			}
		}
	}
	return nil
}

// newestBackups returns the location whose backups include those of the other, or nil
// if both are empty. Errors: [store.ErrInvalid] if neither does; [store.ErrConflict] if
// they end with a handover.
func (s *Service) newestBackups(ctx context.Context) (newest backup.RestoreSource, err error) {
	var best *backup.RestoreTimeline
	for _, source := range s.cfg.backupSources() {
		histories, err := source.Histories(ctx)
		if err != nil {
			return nil, autoRestoreError(source, err)
		}
		histories = slices.DeleteFunc(histories, func(h backup.RestoreTimeline) bool { return !h.Current || h.To.IsZero() })
		switch {
		case len(histories) > 1:
			return source, nil // opening it fails and lists the choices
		case len(histories) == 0, best != nil && best.Supersedes(&histories[0]):
		case best == nil || histories[0].Supersedes(best):
			newest, best = source, &histories[0]
		default:
			return nil, fmt.Errorf("automatic restore: %s has backups of cluster %s, but %s has those of cluster %s; choose one with `escapement restore`: %w",
				newest, best.Cluster, source, histories[0].Cluster, store.ErrInvalid)
		}
	}
	if best != nil && best.HandedOver() {
		return nil, fmt.Errorf("automatic restore: %s; %s: %w", DescribeHandover(newest, best), rejoinRemedy, store.ErrConflict)
	}
	return newest, nil
}

// restoreInPlace restores a backup into the node's open, empty storage and log.
func (s *Service) restoreInPlace(ctx context.Context, source backup.RestoreSource, log cluster.LogStore) error {
	plan, err := source.Open(ctx, "", time.Time{})
	if err != nil {
		return err
	}
	marker := filepath.Join(s.cfg.Dir, restoringFile)
	if err := disk.WriteFile(marker, strings.NewReader(autoRestoreMarker)); err != nil {
		return errors.Join(err, plan.Snapshot.Close())
	}
	restored, err := RestoreInto(ctx, s.replica.Storage(), log, plan, s.replica.ID())
	if err != nil {
		return err
	}

	s.log.Warn("data directory was empty; restored the latest backup", keyLocation, source.String())
	warnings := restoreWarnings{Incomplete: plan.Warnings}
	if warning := backup.ErasureWarning(ctx, source, &restored); warning != "" {
		warnings.Erasure = []string{warning}
	}
	s.logRestoreWarnings(warnings)
	return errors.Join(os.Remove(marker), disk.SyncDir(s.cfg.Dir))
}

// checkUnfinishedRestore rejects a partly restored data directory. If the restore
// was automatic, it empties the directory instead, so that the node tries again.
func checkUnfinishedRestore(ctx context.Context, cfg *Config, log *slog.Logger) error {
	marker := filepath.Join(cfg.Dir, restoringFile)
	if content, _ := os.ReadFile(marker); !cfg.AutoRestore || string(content) != autoRestoreMarker {
		return CheckRestoreFinished(cfg.Dir)
	}

	// Another process may be restoring, or may finish while this one waits.
	db, err := openDatabase(ctx, cfg, log)
	if err != nil {
		return nodeerr.StorageError(err)
	}
	if _, err := os.Lstat(marker); err != nil {
		return db.Close()
	}
	err = errors.Join(os.RemoveAll(filepath.Join(cfg.Dir, SegmentLogDir)), os.RemoveAll(filepath.Join(cfg.Dir, BoltLogFile)))
	if err := errors.Join(err, db.Close(), os.Remove(filepath.Join(cfg.Dir, StateFile)), disk.SyncDir(cfg.Dir)); err != nil {
		return err
	}
	return os.Remove(marker)
}

// DescribeHandover explains why a timeline that ends with a handover must not be used.
func DescribeHandover(source backup.RestoreSource, h *backup.RestoreTimeline) string {
	return fmt.Sprintf("backup history %s in %s ends with a handover to another node, and a second cluster would execute its runs again", h.ID, source)
}

// rejoinRemedy is the advice for a node that would duplicate the cluster that it left.
const rejoinRemedy = "set --cluster-join (in Go, Join) to a current member, or give this node another backup location to create a separate cluster"

// successorCheckTimeout allows for listing the backups and watching their heartbeats.
const successorCheckTimeout = 30 * time.Second

// CheckNoSuccessor keeps a node without data from creating a cluster if its backups show
// that the previous one continues on another node. Both would fire the same schedules.
// An unreadable location does not prevent the start. Errors: [store.ErrConflict].
func (s *Service) CheckNoSuccessor(ctx context.Context, _ cluster.LogStore) error {
	ctx, cancel := context.WithTimeout(ctx, successorCheckTimeout)
	defer cancel()
	for _, source := range s.cfg.backupSources() {
		histories, _ := source.Histories(ctx) // backing up reports the error
		for _, h := range histories {
			if h.Current && slices.ContainsFunc(h.Heartbeats, func(b backup.Heartbeat) bool { return b.HandedOver }) {
				return fmt.Errorf("cluster %s, whose backups are in %s, was handed over to another node; %s: %w", h.Cluster, source, rejoinRemedy, store.ErrConflict)
			}
		}
		if len(histories) == 0 {
			continue
		}
		if h, _ := backup.ActiveTimeline(ctx, source, s.cfg.Clock, func(*backup.RestoreTimeline) bool { return true }); h != nil {
			return fmt.Errorf("cluster %s is running on another node, and writing backups to %s; %s: %w", h.Cluster, source, rejoinRemedy, store.ErrConflict)
		}
	}
	return nil
}
