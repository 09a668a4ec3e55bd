package objstore

import (
	"context"
	"fmt"
	"strings"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// holdText is the contents of the marker object that protects a backup from pruning.
const holdText = "Delete this object to let the backup history of the same name expire.\n"

// holdKey returns the object key of this backup's hold marker. While that object
// exists, pruning keeps the backup's latest state. The marker sits next to the backup's
// directory, not inside it, so listing the bucket's top level finds all the markers.
func (s *leaderTermBackup) holdKey() string { return s.id + ".hold" }

// holdDivergedStreams protects a backup from pruning if it has log entries that this
// cluster lacks, as after a restore to an earlier time or a start from an outdated data
// directory. lineage lists this scheduler's backups. Only the current ones are checked.
func (u *Uploader) holdDivergedStreams(ctx context.Context, lineage backupCatalog, meta *store.Meta) error {
	for _, s := range lineage.current() {
		if o := meta.Origin; o != nil && s.Cluster == o.Cluster && s.end().Index <= o.Index {
			continue
		}
		// A log that was compacted during an upload outage is ahead of the stream.
		if found, err := u.logContains(s.head); s.Cluster == meta.Cluster && (found || err != nil) {
			continue
		}
		if err := put(ctx, u.Bucket, s.holdKey(), strings.NewReader(holdText), int64(len(holdText))); err != nil {
			return err
		}
		s.held = true
	}
	return nil
}

// describeHolds returns a warning for each backup that [Uploader.holdDivergedStreams]
// put on hold. Such a backup cannot expire until an operator releases it.
func (c backupCatalog) describeHolds(b Bucket) (problems []health.Problem) {
	for _, s := range c {
		if s.held {
			problems = append(problems, health.OffsiteHeld.New(s.id, s.id, b, s.holdKey()))
		}
	}
	return problems
}

// ReleaseHold implements [backup.HistoryEditor].
func (src RestoreSource) ReleaseHold(ctx context.Context, id string) error {
	c, err := src.catalog(ctx)
	if err != nil {
		return err
	}
	s := c.find(id)
	if s == nil || !s.held {
		return fmt.Errorf("no backup history with the ID %q is held: %w", id, store.ErrNotFound)
	}
	return src.Bucket.Delete(ctx, []string{s.holdKey()})
}
