package backup

import (
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/archive"
	"github.com/escapement-go/scheduler/internal/disk"
)

// A dirSeriesStore implements [SeriesStore] for branches of a backup directory. It leaves
// unknown files in place, and the parts of backups that an operator has renamed.
type dirSeriesStore struct {
	series []*Series
	dirs   map[*Series]string // of those that were not removed
}

// add describes the files of each node in a branch's directory, and returns their series.
func (d *dirSeriesStore) add(dir string, b *Branch) ([]*Series, error) {
	backups, err := archive.List(dir, archive.BackupSuffix)
	segments, otherErr := archive.List(dir, archive.SegmentSuffix)
	if err := errors.Join(err, otherErr); err != nil {
		return nil, err
	}

	byNode := make(map[string]*Series)
	wrote := func(node string, at time.Time) *Series {
		if byNode[node] == nil {
			byNode[node] = &Series{Writer: node, Branch: b}
		}
		if at.After(byNode[node].LastWrite) {
			byNode[node].LastWrite = at
		}
		return byNode[node]
	}
	for _, f := range backups {
		taken := f.Started
		if info, err := os.Stat(f.Path); err == nil && info.ModTime().Before(taken) { // the time in the name may be in the future
			taken = info.ModTime()
		}
		s := wrote(f.Node, f.Started)
		s.Snapshots = append(s.Snapshots, Snapshot{Name: f.Path, Time: taken, Index: f.Index})
	}
	for _, f := range segments {
		wrote(f.Node, f.Started)
	}
	for _, h := range readHeartbeats(dir) {
		wrote(h.Node, h.Time)
	}
	for _, node := range nodesWithParts(dir) {
		wrote(node, time.Time{})
	}

	if d.dirs == nil {
		d.dirs = make(map[*Series]string)
	}
	first := len(d.series)
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		d.series, d.dirs[byNode[node]] = append(d.series, byNode[node]), dir
	}
	return d.series[first:], nil
}

func (*dirSeriesStore) Delete(_ context.Context, paths []string) (err error) {
	dirs := make(map[string]bool)
	for _, path := range paths {
		err, dirs[filepath.Dir(path)] = errors.Join(err, removeIfExists(path)), true
	}
	for dir := range dirs {
		if syncErr := disk.SyncDir(dir); exists(dir) { // another node may have removed it
			err = errors.Join(err, syncErr)
		}
	}
	return err
}

func (d *dirSeriesStore) LogBefore(_ context.Context, s *Series, index uint64) ([]string, error) {
	return archive.SegmentsBefore(d.dirs[s], s.Writer, index)
}

func (d *dirSeriesStore) Parts(_ context.Context, of []*Series) (PartListing, error) {
	listing := PartListing{Listed: make(map[string][]string)}
	for _, s := range of {
		own := partDirOf(d.dirs[s], s.Writer)
		files, err := own.files()
		if err != nil {
			return listing, err
		} else if len(files) == 0 {
			continue
		}
		for _, f := range files {
			listing.Stored = append(listing.Stored, StoredPart{Key: own.Path(f.Name()), Name: own.Path(f.Name()), Writer: s})
		}

		// A power loss must not bring back a backup that an operator deleted without its parts.
		indexes, err := readIndexes(d.dirs[s], s.Writer)
		if err := errors.Join(err, disk.SyncDir(d.dirs[s])); err != nil && exists(d.dirs[s]) {
			return listing, err
		}
		for path, index := range indexes {
			for _, p := range index.Parts {
				listing.Listed[path] = append(listing.Listed[path], own.Path(p.Name))
			}
		}
	}
	return listing, nil
}

// Remove also removes the branch's directory with its last series.
func (d *dirSeriesStore) Remove(_ context.Context, s *Series) error {
	dir := d.dirs[s]
	_ = os.Remove(string(partDirOf(dir, s.Writer))) // fails unless it is empty
	if err := removeIfExists(heartbeatPath(dir, s.Writer)); err != nil {
		return err
	}
	if delete(d.dirs, s); slices.Contains(slices.Collect(maps.Values(d.dirs)), dir) {
		return nil
	}

	var err error
	for _, pattern := range []string{"*" + claimSuffix, "*" + lockSuffix, "*" + unfinishedSuffix, "*" + archive.BeginningSuffix, holdFile, releasedFile, expiresFile} {
		for _, path := range disk.Glob(dir, pattern) {
			err = errors.Join(err, removeIfExists(path))
		}
	}
	_ = os.Remove(dir) // fails if it holds other files
	return err
}
