package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
)

// autoRestoreMarker is the content of restoringFile during an automatic restore.
const autoRestoreMarker = "automatic\n"

// backupQuietPeriod is how long the backups must stay unchanged before an automatic
// restore begins. A change means that another instance is still running. By default a
// running node updates its backups every second, so this period is long enough to notice.
const backupQuietPeriod = 3 * time.Second

func (c *Config) backupSources() (sources []backup.RestoreSource) {
	if c.Backups.Dir != "" {
		sources = append(sources, backup.DirSource(c.Backups.Dir))
	}
	if c.Offsite != nil {
		sources = append(sources, c.Offsite)
	}
	return sources
}

// beforeBootstrap runs when the node is about to create a new cluster. It
// restores the latest backup instead, if there is one.
func (n *Node) beforeBootstrap(ctx context.Context, log cluster.LogStore) error {
	source, err := n.awaitQuietBackups(ctx)
	if err != nil {
		return err
	}
	if source == nil { // expected on the first start, but also the result of a mistyped location
		n.log.Warn("found no backup to restore; starting empty")
		return nil
	}

	n.lifecycle.setStep(message.RestoringBackup)
	if err := n.restoreInPlace(ctx, source, log); err != nil {
		return WithRemedy(fmt.Errorf("automatic restore from %s: %w", source, err), source.String())
	}
	return nil
}

// awaitQuietBackups waits until the backups stop changing. It returns the location
// that changed last, or nil if all are empty.
//
// Changing backups mean that the old instance is still running, as in a rolling
// deployment. Restoring then would execute runs twice and lose its last writes.
func (n *Node) awaitQuietBackups(ctx context.Context) (backup.RestoreSource, error) {
	for previous := (time.Time{}); ; {
		var newest backup.RestoreSource
		var latest time.Time
		for _, source := range n.cfg.backupSources() {
			last, err := backup.LastChange(ctx, source)
			if err != nil {
				return nil, WithRemedy(fmt.Errorf("automatic restore from %s: %w", source, err), source.String())
			}
			if last.After(latest) {
				newest, latest = source, last
			}
		}
		if latest.Equal(previous) || n.cfg.Clock.Now().Sub(latest) > time.Minute {
			return newest, nil
		}

		if !previous.IsZero() {
			n.log.Warn("another instance is still writing backups; waiting for it to stop", keyLocation, newest.String())
		}
		previous = latest
		n.lifecycle.setStep(message.AwaitingQuietBackups)
		if !clock.Sleep(ctx, backupQuietPeriod) {
			return nil, ctx.Err()
		}
	}
}

// restoreInPlace restores a backup into the node's open, empty storage and log.
func (n *Node) restoreInPlace(ctx context.Context, source backup.RestoreSource, log cluster.LogStore) error {
	plan, err := source.Open(ctx, "", time.Time{})
	if err != nil {
		return err
	}
	marker := filepath.Join(n.cfg.Dir, restoringFile)
	if err := disk.WriteFile(marker, strings.NewReader(autoRestoreMarker)); err != nil {
		return errors.Join(err, plan.Snapshot.Close())
	}
	if err := RestoreInto(ctx, n.Replica.storage, log, plan, n.Replica.id); err != nil {
		return err
	}

	n.log.Warn("data directory was empty; restored the latest backup", keyLocation, source.String())
	for _, warning := range plan.Warnings {
		n.log.Error("restored backup is incomplete", keyReason, warning)
	}
	return errors.Join(os.Remove(marker), disk.SyncDir(n.cfg.Dir))
}

// checkUnfinishedRestore rejects a partly restored data directory. If the restore
// was automatic, it empties the directory instead, so that the node tries again.
func checkUnfinishedRestore(ctx context.Context, cfg *Config) error {
	marker := filepath.Join(cfg.Dir, restoringFile)
	if content, _ := os.ReadFile(marker); !cfg.AutoRestore || string(content) != autoRestoreMarker {
		return CheckRestoreFinished(cfg.Dir)
	}

	// Another process may be restoring, or may finish while this one waits.
	db, err := openDatabase(ctx, cfg.Dir)
	if err != nil {
		return StorageError(err)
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

// warnOfIgnoredBackups warns if the cluster started empty although this node's
// backup directory holds another cluster's backups, which usually means that
// disks were lost. Every new node checks, because the directories may differ.
func (n *Node) warnOfIgnoredBackups(ctx context.Context) {
	meta := n.Replica.meta()
	if meta.Origin != nil { // it was restored
		return
	}

	histories, _ := backup.DirSource(n.cfg.Backups.Dir).Histories(ctx) // the backup service reports I/O errors
	for _, h := range histories {
		if h.Current && !h.To.IsZero() && !strings.HasPrefix(meta.Cluster, h.ID) {
			problem := health.BackupsIgnored.New(h.ID, n.cfg.Backups.Dir, h.ID, h.To.Format(time.RFC3339))
			n.log.Error("node started with an empty data directory although backups exist", keyReason, problem.Reason)
			n.AddHealthCheck(func() []health.Problem { return []health.Problem{problem} })
		}
	}
}
