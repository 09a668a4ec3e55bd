package objstore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/store"
)

// holdText is the contents of the marker object that protects a backup from pruning.
const holdText = "Delete this object to let the backup history of the same name expire.\n"

// holdKey returns the key of the marker object that protects s from pruning. It is
// outside the directory of s, so that one listing finds both backups and markers.
func (s *leaderTermBackup) holdKey() string { return s.id + ".hold" }

// holdDivergedStreams protects backups from pruning if they contain changes that
// this node lacks, as when the node starts from an outdated data directory. It checks
// the backups in lineage, which are this scheduler's, except superseded ones.
func (u *Uploader) holdDivergedStreams(ctx context.Context, lineage backupCatalog, meta *store.Meta) error {
	if meta.Origin != nil { // a restore discards the changes of earlier clusters deliberately
		first := slices.IndexFunc(lineage, func(s *leaderTermBackup) bool { return s.Cluster == meta.Cluster })
		if first < 0 {
			return nil
		}
		lineage = lineage[first:]
	}

	for _, s := range lineage.current() {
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

// describeHolds returns a warning for each backup stream protected from pruning.
func (c backupCatalog) describeHolds(b Bucket) (messages []string) {
	for _, s := range c {
		if s.held {
			messages = append(messages, fmt.Sprintf(message.OffsiteHeld, s.id, b, s.holdKey()))
		}
	}
	return messages
}
