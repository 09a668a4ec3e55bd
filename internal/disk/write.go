package disk

import (
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
)

// WriteFile durably creates or replaces a file, readable only by its owner. It
// is not atomic; see [Replace].
func WriteFile(path string, r io.Reader) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Sync(), f.Close(), SyncDir(filepath.Dir(path)))
}

// TempSuffix is what [Replace] appends to a path to name its temporary file.
const TempSuffix = ".new"

// Replace atomically and durably creates or replaces a file, readable only by its owner.
// Calls for one path must not overlap, because they share a temporary file.
func Replace(path string, data []byte) error {
	return ReplaceVia(path, path+TempSuffix, Contents(data))
}

// ReplaceVia is like [Replace], but write fills the temporary file temp, which must be in
// the same directory. A crash can leave temp behind, and the next call overwrites it.
//
// After an error, path is unchanged unless only the sync of its directory failed.
func ReplaceVia(path, temp string, write func(*os.File) error) error {
	f, err := os.OpenFile(temp, os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}

	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	err = cmp.Or(err, f.Close()) // Windows cannot rename an open file
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		_ = os.Remove(temp) // keep the original error
		return err
	}
	return SyncDir(filepath.Dir(path))
}

// Contents returns a function for [ReplaceVia] that writes data.
func Contents(data []byte) func(*os.File) error {
	return func(f *os.File) error {
		_, err := f.Write(data)
		return err
	}
}

// MkdirAll durably creates dir and its missing parents, accessible only to their owner.
func MkdirAll(dir string) error {
	var changed []string // directories that get a new entry
	for path := filepath.Clean(dir); path != filepath.Dir(path); path = filepath.Dir(path) {
		if _, err := os.Stat(path); err == nil {
			break
		}
		changed = append(changed, filepath.Dir(path))
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for _, parent := range changed {
		if err := SyncDir(parent); err != nil {
			return err
		}
	}
	return nil
}
