package objstore

import (
	"context"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/store"
)

// A seriesStore implements [backup.SeriesStore] for the streams of one lineage.
type seriesStore struct {
	bucket  Bucket
	catalog backupCatalog
	series  []*backup.Series // in the order of catalog
	parts   backup.PartListing
}

// newSeriesStore describes the lineage c without its parts. Errors: [store.ErrNewer].
func newSeriesStore(b Bucket, c backupCatalog) (*seriesStore, error) {
	files := &seriesStore{bucket: b, catalog: c}
	for _, s := range c {
		series := &backup.Series{Writer: s.id, Branch: &s.branch, Start: s.Start.Index, Settled: s.branch.Superseded}
		if s.parent != nil {
			series.Parent = files.find(s.parent.id)
		}
		for _, snapshot := range s.snapshots {
			series.Snapshots = append(series.Snapshots, backup.Snapshot{Name: snapshot.key(), Time: utc(snapshot.created), Index: snapshot.Index})
		}
		files.series = append(files.series, series)
	}
	return files, c.checkVersion()
}

func (f *seriesStore) find(stream string) *backup.Series {
	if i := slices.IndexFunc(f.series, func(s *backup.Series) bool { return s.Writer == stream }); i >= 0 {
		return f.series[i]
	}
	return nil
}

// addParts describes the stored parts, which were listed before the catalog. It returns the
// indexes that it read.
func (f *seriesStore) addParts(ctx context.Context, stored *storedParts) (snapshotIndexes, error) {
	indexes, outdated, err := readIndexes(ctx, f.bucket, f.catalog.snapshots())
	if err != nil || outdated { // a snapshot that the catalog lacks may have taken over the deleted one's parts
		return indexes, err
	}

	f.parts.Listed = make(map[string][]string)
	for s, index := range indexes {
		names := make([]string, len(index.Parts))
		for i, p := range index.Parts {
			names[i] = p.Name
		}
		f.parts.Listed[s.key()] = names
	}
	for _, p := range stored.objects {
		f.parts.Stored = append(f.parts.Stored, backup.StoredPart{Key: p.Key, Name: p.name, Writer: f.find(p.stream)})
	}
	return indexes, nil
}

// pinCopiesOf pins the newest snapshot that lists each copy of the named history files. It also
// pins the snapshots whose index is archived, since they may list one.
func (f *seriesStore) pinCopiesOf(ctx context.Context, files []string) error {
	if len(files) == 0 {
		return nil
	}
	snapshots := f.catalog.snapshots()
	indexes, outdated, err := readIndexes(ctx, f.bucket, snapshots)
	if err != nil {
		return err
	}

	pinned, seen := make(map[string]bool), make(map[string]bool)
	for _, s := range snapshots {
		if indexes[s] == nil {
			pinned[s.key()] = s.incremental && outdated
			continue
		}
		for _, p := range backup.HistoryFilesOf(files, indexes[s]).Parts {
			if !seen[p.Name] {
				seen[p.Name] = true
				pinned[s.key()] = true
			}
		}
	}
	for _, s := range f.series {
		s.Pinned = pinned
	}
	return nil
}

func (f *seriesStore) Delete(ctx context.Context, keys []string) error {
	return deleteObjects(ctx, f.bucket, keys)
}

// LogBefore omits the chunk that ends at index, because it may be the stream's head.
func (f *seriesStore) LogBefore(ctx context.Context, s *backup.Series, index uint64) (keys []string, _ error) {
	for c, err := range f.catalog.find(s.Writer).chunks(ctx, f.bucket, index-1, maxPageSize) {
		if err != nil {
			return nil, err
		}
		keys = append(keys, c.key())
	}
	return keys, nil
}

func (f *seriesStore) Parts(context.Context, []*backup.Series) (backup.PartListing, error) {
	return f.parts, nil
}

func (f *seriesStore) Remove(ctx context.Context, s *backup.Series) error {
	if err := f.bucket.Delete(ctx, []string{s.Writer + heartbeatName, holdKey(s.Writer)}); err != nil {
		return err
	}
	return f.bucket.Delete(ctx, []string{s.Writer + manifestName})
}

// DeleteHistory implements [backup.HistoryEditor]. An interrupted call can be repeated.
func (src RestoreSource) DeleteHistory(ctx context.Context, id string) error {
	c, err := src.catalog(ctx)
	if err != nil {
		return err
	}
	var stored *storedParts
	if s := c.find(id); s != nil {
		if stored, c, err = loadPartsAndCatalog(ctx, src.Bucket, s.lineage, nil); err != nil {
			return err
		}
	}
	chosen := c.find(id)
	if chosen == nil {
		return fmt.Errorf("no backup history has the ID %q: %w", id, store.ErrNotFound)
	}

	neededBy := make(map[*leaderTermBackup]string)
	for _, h := range c.histories() {
		if h.ID == id {
			continue
		}
		for s := range c.find(h.ID).ancestry() {
			neededBy[s] = h.ID
		}
	}
	if other := neededBy[chosen]; other != "" {
		return fmt.Errorf("backup history %s continues this one and needs its files: %w", other, store.ErrConflict)
	}

	files, err := newSeriesStore(src.Bucket, c.ofLineage(chosen.lineage))
	if err == nil {
		_, err = files.addParts(ctx, stored)
	}
	if err != nil {
		return err
	}
	plan := make(backup.Plan)
	for s := range chosen.ancestry() {
		if neededBy[s] == "" {
			plan.Discard(files.find(s.id))
		}
	}
	return backup.Collect(ctx, files, files.series, plan)
}
