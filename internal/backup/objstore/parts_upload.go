package objstore

import (
	"context"
	"fmt"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/parts"
)

// reusableParts returns the sizes of the stored parts that the next snapshot may list.
func (w *leaderTermBackupWriter) reusableParts(ctx context.Context) (map[string]int64, error) {
	stored, c, err := loadPartsAndCatalog(ctx, w.Bucket, w.lineage, nil)
	if err != nil {
		return nil, err
	}

	// Nodes have different history files, so a returning leader needs its own earlier snapshots.
	var retained []snapshotObject
	if own := c.find(w.id); own != nil {
		recent := w.node.Clock.Now().Add(-w.policy.Retention / 2).UnixNano()
		for _, s := range own.baseSnapshots() {
			if n := len(retained); n == 0 || s.stream != retained[n-1].stream && s.created > recent {
				retained = append(retained, s)
			}
		}
	}
	indexes, _, err := readIndexes(ctx, w.Bucket, retained)
	if err != nil {
		return nil, err
	}

	listed, sizes := partNames(indexes), make(map[string]int64)
	for _, p := range stored.objects {
		if !p.Archived && (listed[p.name] || p.stream == w.id) {
			sizes[p.name] = p.Size
		}
	}
	return sizes, nil
}

func (w *leaderTermBackupWriter) putPart(ctx context.Context, name string, data []byte) error {
	if !w.leadsIn(w.term) {
		return cluster.ErrNotLeader
	}
	return putBytes(ctx, w.Bucket, fmt.Sprintf("%s%s/%s-%s", w.lineage, parts.DirSuffix, name, w.id), data)
}

// putIndex completes an incremental snapshot. Earlier releases would overlook it, so the
// manifest first gets a version that they reject.
func (w *leaderTermBackupWriter) putIndex(ctx context.Context, s snapshotObject, index *parts.Index) error {
	if m := w.manifest; m.Version < incrementalVersion {
		m.Version = incrementalVersion
		if err := w.putManifest(ctx, m); err != nil {
			return err
		}
	}
	return putBytes(ctx, w.Bucket, s.key(), index.Encode())
}

// countMissing updates w.incomplete for the snapshots of the lineage c.
func (w *leaderTermBackupWriter) countMissing(c backupCatalog, indexes snapshotIndexes, stored *storedParts) {
	w.incomplete = make(map[string]int)
	readable := stored.readable()
	for _, s := range c.snapshots() {
		var measured backup.Snapshot
		if index := indexes[s]; index != nil {
			measured.AddParts(index, readable)
		} else if s.incremental {
			measured.MissingParts = 1
		}
		w.incomplete[s.key()] = measured.MissingParts
	}
}
