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

// Find opens the archive in a folder: that of a cluster, or one with the folders of clusters. Of clusters that began with copies of each
// other it opens the last one. all are the archives of all clusters there.
// Errors: [store.ErrNotFound]; [store.ErrInvalid] if several could be meant.
func Find(dir string) (last *Archive, all []*Archive, err error) {
	dir = filepath.Clean(dir)
	if a, err := openReadable(dir); err != nil || len(a.Pieces) > 0 {
		return a, []*Archive{a}, err
	}
	folders, err := os.ReadDir(dir)
	if err != nil {
		return nil, nil, err
	}
	began := make(map[string]bool) // others with their copies, by folder
	for _, f := range folders {
		if !f.IsDir() || f.Name() == disk.LostAndFound {
			continue
		}
		a, err := openReadable(filepath.Join(dir, f.Name()))
		if err != nil {
			return nil, nil, err
		}
		if len(a.Pieces) == 0 {
			continue
		}
		all = append(all, a)
		if o := a.Pieces[0].Meta.Origin; o != nil {
			began[Folder(o.Cluster)] = true
		}
	}

	ends := slices.DeleteFunc(slices.Clone(all), func(a *Archive) bool { return began[filepath.Base(a.Dir)] })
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
	return nil, nil, fmt.Errorf("%s has archives of several clusters, name one of them: %s: %w", dir, strings.Join(names, ", "), store.ErrInvalid)
}

// openReadable is [Open], but returns [store.ErrNewer] for an archive that would
// look empty because a newer build wrote it.
func openReadable(dir string) (*Archive, error) {
	a, err := Open(dir)
	if err != nil || len(a.Pieces) > 0 {
		return a, err
	}
	for _, f := range a.Faults {
		if errors.Is(f.Err, store.ErrNewer) {
			return nil, f.Err
		}
	}
	return a, nil
}
