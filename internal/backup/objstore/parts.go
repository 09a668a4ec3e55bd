package objstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"

	"github.com/escapement-go/scheduler/internal/backup"
	"github.com/escapement-go/scheduler/internal/backup/parts"
	"github.com/escapement-go/scheduler/store"
)

// A lineage's streams share one directory of parts. Each object's key also names the stream
// that uploaded it, so no two processes write the same one. Several may prune at once, as during
// a change of leader, and two rules keep them from deleting a part that an upload counts on:
//
//   - A part that no snapshot lists is deleted only by its uploader, or once the uploader's
//     stream is superseded or gone.
//   - An upload reuses only its own stream's parts, and the parts of snapshots that stay
//     retained while it runs.
//
// If a part of the newest snapshot disappears anyway, the leader takes another snapshot.

// storedParts is a listing of a directory of parts. It implements [backup.PartStore].
type storedParts struct {
	bucket  Bucket
	dir     string
	objects []partObject
	byName  map[string]partObject // the copy of the latest stream, preferably not archived
}

type partObject struct {
	Object
	name, stream string
}

var partKeyPattern = regexp.MustCompile(`/([0-9a-f]{32})-([0-9a-f]{8}-\d{1,19}-[0-9a-f]{8})$`)

func listParts(ctx context.Context, b Bucket, dir string) (*storedParts, error) {
	stored := &storedParts{bucket: b, dir: dir, byName: make(map[string]partObject)}
	for o, err := range listObjects(ctx, b, dir+"/", "", maxPageSize) {
		if err != nil {
			return nil, err
		}
		if m := partKeyPattern.FindStringSubmatch(o.Key); m != nil {
			p := partObject{o, m[1], m[2]}
			stored.objects = append(stored.objects, p)
			if other, found := stored.byName[p.name]; !found || other.Archived || !p.Archived {
				stored.byName[p.name] = p
			}
		}
	}
	return stored, nil
}

// loadPartsAndCatalog lists the parts first. A stream's manifest precedes its parts, so a
// part's stream is then absent from the catalog only if it was deleted.
func loadPartsAndCatalog(ctx context.Context, b Bucket, lineage string, known backupCatalog) (*storedParts, backupCatalog, error) {
	stored, err := listParts(ctx, b, lineage+parts.DirSuffix)
	if err != nil {
		return nil, nil, err
	}
	c, err := loadCatalog(ctx, b, known)
	return stored, c, err
}

func (s *storedParts) Path(name string) string {
	if p, found := s.byName[name]; found {
		return p.Key
	}
	return s.dir + "/" + name
}

func (s *storedParts) List(context.Context) (map[string]int64, error) {
	sizes := make(map[string]int64)
	for name, p := range s.byName {
		sizes[name] = p.Size
	}
	return sizes, nil
}

// readable returns the sizes of the parts that need no thawing, by name.
func (s *storedParts) readable() map[string]int64 {
	sizes := make(map[string]int64)
	for name, p := range s.byName {
		if !p.Archived {
			sizes[name] = p.Size
		}
	}
	return sizes
}

func (s *storedParts) Get(ctx context.Context, name string) ([]byte, error) {
	p, found := s.byName[name]
	if !found {
		return nil, fs.ErrNotExist
	}
	r := newObjectReader(ctx, s.bucket, p.Key)
	data, err := io.ReadAll(io.LimitReader(r, 4*maxChunkBytes)) // a history file may end with a very large run
	return data, errors.Join(err, r.Close())
}

// snapshots returns the snapshots of all streams, newest first.
func (c backupCatalog) snapshots() (list []snapshotObject) {
	for _, s := range c {
		list = append(list, s.snapshots...)
	}
	slices.Reverse(list)
	return list
}

func (s snapshotObject) readIndex(ctx context.Context, b Bucket) (*parts.Index, error) {
	data, err := download(ctx, b, s.key())
	if err != nil {
		return nil, err
	}
	index, err := parts.DecodeIndex(data)
	return index, objectError(s.key(), err)
}

type snapshotIndexes map[snapshotObject]*parts.Index

// readIndexes downloads the indexes of the incremental snapshots. It skips those that are
// corrupt, and those archived or deleted since they were listed, which outdated reports.
func readIndexes(ctx context.Context, b Bucket, snapshots []snapshotObject) (indexes snapshotIndexes, outdated bool, _ error) {
	snapshots = slices.DeleteFunc(slices.Clone(snapshots), func(s snapshotObject) bool { return !s.incremental })
	read := func(ctx context.Context, s snapshotObject) (*parts.Index, error) { return s.readIndex(ctx, b) }

	indexes, next := make(snapshotIndexes), 0
	for index, err := range backup.Prefetch(ctx, snapshots, maxDownloads, read) {
		switch {
		case err == nil:
			indexes[snapshots[next]] = index
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrArchived):
			outdated = true
		case !errors.Is(err, store.ErrCorrupt):
			return nil, false, err
		}
		next++
	}
	return indexes, outdated, nil
}

func partNames(indexes snapshotIndexes) map[string]bool {
	names := make(map[string]bool)
	for _, index := range indexes {
		for _, p := range index.Parts {
			names[p.Name] = true
		}
	}
	return names
}

// Measure implements [backup.RestoreSource]. It counts archived parts as missing.
func (src RestoreSource) Measure(ctx context.Context, histories []backup.RestoreTimeline) error {
	c, err := src.catalog(ctx)
	if err != nil {
		return err
	}
	indexes, _, err := readIndexes(ctx, src.Bucket, c.snapshots())
	if err != nil {
		return err
	}

	byKey, dirs := make(map[string]*parts.Index), make(map[string]map[string]int64)
	for s, index := range indexes {
		if byKey[s.key()] = index; dirs[index.Dir] != nil {
			continue
		}
		stored, err := listParts(ctx, src.Bucket, index.Dir)
		if err != nil {
			return err
		}
		dirs[index.Dir] = stored.readable()
	}
	for _, h := range histories {
		for i := range h.Snapshots {
			if s, index := &h.Snapshots[i], byKey[h.Snapshots[i].Name]; index != nil {
				s.Bytes = 0
				s.AddParts(index, dirs[index.Dir])
			}
		}
	}
	return nil
}

// partChecks returns the checks of every part that a snapshot lists.
func (src RestoreSource) partChecks(ctx context.Context, c backupCatalog) (checks []func() error, _ error) {
	snapshots := c.snapshots()
	indexes, _, err := readIndexes(ctx, src.Bucket, snapshots)
	if err != nil {
		return nil, err
	}

	dirs, seen := make(map[string]*storedParts), make(map[string]bool)
	for _, s := range snapshots {
		index := indexes[s]
		if index == nil {
			continue
		}
		if dirs[index.Dir] == nil {
			if dirs[index.Dir], err = listParts(ctx, src.Bucket, index.Dir); err != nil {
				return nil, err
			}
		}
		checks = append(checks, backup.PartChecks(ctx, dirs[index.Dir], src.Keys, "object "+s.key(), index, seen, func() error {
			_, err := s.readIndex(ctx, src.Bucket)
			return err
		})...)
	}
	return checks, nil
}

// OpenHistoryFiles implements [backup.HistoryFileSource]. Their names are unique across lineages,
// except in a copy of a cluster, so it searches the first lineage that has any.
func (src RestoreSource) OpenHistoryFiles(ctx context.Context, names []string) (io.ReadCloser, error) {
	c, err := src.catalog(ctx)
	if err != nil {
		return nil, err
	}
	searched := make(map[string]bool)
	for _, s := range slices.Backward(c) {
		if searched[s.lineage] {
			continue
		}
		searched[s.lineage] = true

		indexes, _, err := readIndexes(ctx, src.Bucket, c.ofLineage(s.lineage).snapshots())
		if err != nil {
			return nil, err
		}
		if found := backup.HistoryFilesOf(names, slices.Collect(maps.Values(indexes))...); len(found.Parts) > 0 {
			stored, err := listParts(ctx, src.Bucket, s.lineage+parts.DirSuffix)
			if err != nil {
				return nil, err
			}
			return (&backup.Opener{Keys: src.Keys}).OpenReadable(ctx, stored, found)
		}
	}
	return nil, fmt.Errorf("no snapshot in %s has the history file %s: %w", src, names[0], store.ErrNotFound)
}
