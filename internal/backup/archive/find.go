package archive

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// Find opens the archives in dir, which is a cluster's directory or its parent.
// last is the archive from which no other cluster was restored.
//
// Errors: [store.ErrNotFound]; [store.ErrInvalid] if last is ambiguous.
func Find(dir string) (last *Archive, all []*Archive, err error) {
	dir = filepath.Clean(dir)
	if a, err := openReadable(dir); err != nil || len(a.Segments) > 0 {
		return a, []*Archive{a}, err
	}
	dirs, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	superseded := make(map[string]bool) // directories of clusters that have a successor
	for _, f := range dirs {
		if !f.IsDir() || f.Name() == disk.LostAndFound {
			continue
		}
		a, err := openReadable(filepath.Join(dir, f.Name()))
		if err != nil {
			return nil, nil, err
		}
		if len(a.Segments) == 0 {
			continue
		}
		all = append(all, a)
		if o := a.Segments[0].Meta.Origin; o != nil {
			superseded[DirName(o.Cluster)] = true
		}
	}

	ends := slices.DeleteFunc(slices.Clone(all), func(a *Archive) bool { return superseded[filepath.Base(a.Dir)] })
	switch len(ends) {
	case 0:
		return nil, nil, fmt.Errorf("%s has no archive: %w", dir, store.ErrNotFound)
	case 1:
		return ends[0], all, nil
	}
	var names []string
	for _, a := range ends {
		names = append(names, a.Dir)
	}
	return nil, nil, fmt.Errorf("%s has archives of several clusters, specify one of %s: %w", dir, strings.Join(names, ", "), store.ErrInvalid)
}

// openReadable is [Open], but returns [store.ErrNewer] for an archive that would
// look empty because a newer build wrote it.
func openReadable(dir string) (*Archive, error) {
	a, err := Open(dir)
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
