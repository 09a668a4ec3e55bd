package archive

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/backup/crypt"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// Find opens the archives in dir, which is a cluster's directory or its parent.
// There may be several, because each restore creates a new cluster with its own
// archive. last is the archive of the final cluster in that chain of restores.
//
// Errors: [store.ErrNotFound]; [store.ErrInvalid] if last is ambiguous.
func Find(dir string, keys crypt.Keys) (last *Archive, all []*Archive, err error) {
	found, err := OpenAll(dir, keys)
	if err != nil {
		return nil, nil, err
	}
	all = slices.DeleteFunc(slices.Clone(found), func(a *Archive) bool { return len(a.Segments) == 0 })
	current := slices.DeleteFunc(slices.Clone(all), func(a *Archive) bool { return a.SupersededBy(all) })

	switch len(current) {
	case 0:
		return nil, nil, noArchiveError(dir, found)
	case 1:
		return current[0], all, nil
	}
	var choices []string
	for _, a := range current {
		choices = append(choices, fmt.Sprintf("%s (%s)", a.Dir, describeExtent(a.Extent())))
	}
	return nil, nil, fmt.Errorf("%s has archives of several clusters, specify one of %s: %w", dir, strings.Join(choices, ", "), store.ErrInvalid)
}

func describeExtent(from, to time.Time) string {
	if to.IsZero() {
		return "no backup"
	}
	return describeTime(from) + " to " + describeTime(to)
}

func noArchiveError(dir string, found []*Archive) error {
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
	return slices.DeleteFunc(all, func(a *Archive) bool { return len(a.Backups)+len(a.Segments)+len(a.BadSegments) == 0 }), nil
}

// SupersededBy reports whether a newer archive has taken over from this one. Restoring
// a backup creates a new cluster, which writes its own archive. The result is true if
// any of the given archives belongs to a cluster that was restored from this archive.
func (a *Archive) SupersededBy(others []*Archive) bool {
	return slices.ContainsFunc(others, func(o *Archive) bool { return o.RestoredFrom() == a.Cluster() })
}

// Cluster returns the short ID of the archive's cluster.
func (a *Archive) Cluster() string {
	if len(a.Segments) == 0 || a.Segments[0].Meta.Cluster == "" {
		return filepath.Base(a.Dir)
	}
	return DirName(a.Segments[0].Meta.Cluster) // the directory may be a renamed copy
}

// End returns the last log index in the archive, and its timestamp in Unix ns or 0 if
// only a backup has that entry.
func (a *Archive) End() (index uint64, wall int64) {
	a.scanEnds()
	for _, s := range a.Segments {
		if s.Last > index {
			index, wall = s.Last, s.lastWall
		}
	}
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
