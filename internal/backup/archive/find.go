package archive

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// NoLogError explains that the archives found in dir have no readable segment. It
// matches [store.ErrNotFound].
func NoLogError(dir string, found []*Archive) error {
	var backups []File
	cause := store.ErrNotFound
	for _, a := range found {
		backups = append(backups, a.Backups...)
		for _, bad := range a.BadSegments {
			cause = fmt.Errorf("%w: %w", store.ErrNotFound, bad.Err)
		}
	}
	if len(backups) == 0 {
		return fmt.Errorf("%s has no archive: %w", dir, cause)
	}
	newest := slices.MaxFunc(backups, func(a, b File) int { return a.Started.Compare(b.Started) })
	return fmt.Errorf("%s has no log archive; pass the backup %s to Restore or `escapement restore` instead: %w", dir, newest.Path, cause)
}

// OpenAll opens the nonempty archives in dir, which is a cluster's directory or
// its parent.
func OpenAll(dir string, keys crypt.Keys) (all []*Archive, err error) {
	root, err := openReadable(filepath.Clean(dir), keys)
	if err != nil {
		return nil, err
	}
	if all = append(all, root); len(root.Segments) > 0 {
		return all, nil
	}

	dirs, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, f := range dirs {
		if !f.IsDir() || f.Name() == disk.LostAndFound {
			continue
		}
		a, err := openReadable(filepath.Join(dir, f.Name()), keys)
		if err != nil {
			return nil, err
		}
		all = append(all, a)
	}
	return slices.DeleteFunc(all, (*Archive).Empty), nil
}

// Empty reports whether the archive has no files.
func (a *Archive) Empty() bool { return len(a.Backups)+len(a.Segments)+len(a.BadSegments) == 0 }

// OfNode returns the backups and readable segments that one node wrote.
func (a *Archive) OfNode(node string) *Archive {
	segments := slices.DeleteFunc(slices.Clone(a.Segments), func(s Segment) bool { return s.Node != node })
	return &Archive{Dir: a.Dir, Backups: OfNode(node, a.Backups), Segments: segments, keys: a.keys}
}

// Cluster returns the short ID of the archive's cluster.
func (a *Archive) Cluster() string {
	if len(a.Segments) == 0 || a.Segments[0].Meta.Cluster == "" {
		cluster, _ := ParseBranchName(filepath.Base(a.Dir))
		return cluster
	}
	return DirName(a.Segments[0].Meta.Cluster) // the directory may be a renamed copy
}

// LogEnd returns the index of the last archived log entry, and its timestamp in Unix ns.
func (a *Archive) LogEnd() (index uint64, wall int64) {
	a.scanEnds()
	for _, s := range a.Segments {
		if s.Last > index {
			index, wall = s.Last, s.lastWall
		}
	}
	return index, wall
}

// End is like [Archive.LogEnd], unless a backup is ahead of the log. It then returns the
// backup's index and 0.
func (a *Archive) End() (index uint64, wall int64) {
	index, wall = a.LogEnd()
	if n := len(a.Backups); n > 0 && a.Backups[n-1].Index > index {
		return a.Backups[n-1].Index, 0
	}
	return index, wall
}

// Extent returns the first and last restorable times, or zero times if the archive
// has no backup. Not every time between the two need be restorable.
func (a *Archive) Extent() (from, to time.Time) {
	if len(a.Backups) == 0 {
		return from, to
	}
	a.scanEnds()
	to = a.Backups[len(a.Backups)-1].Started
	for _, s := range a.Spans() {
		if s.To.After(to) && a.backupBefore(s.last).Path != "" {
			to = s.To
		}
	}
	if from = a.Backups[0].Started.Add(time.Second); from.After(to) { // names are truncated to seconds
		from = to
	}
	return from, to
}

// openReadable is [Open], but returns [store.ErrNewer] for an archive that would
// look empty because a newer build wrote it.
func openReadable(dir string, keys crypt.Keys) (*Archive, error) {
	a, err := Open(dir, keys)
	if err != nil || len(a.Segments) > 0 {
		return a, err
	}
	for _, f := range a.BadSegments {
		if errors.Is(f.Err, store.ErrNewer) {
			return nil, f.Err
		}
	}
	return a, nil
}
