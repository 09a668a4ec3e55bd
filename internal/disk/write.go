package disk

import (
	"errors"
	"io"
	"os"
	"path/filepath"
)

// WriteFile durably creates or replaces a file, readable only by its owner. It
// is not atomic.
func WriteFile(path string, r io.Reader) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	return errors.Join(err, f.Sync(), f.Close(), SyncDir(filepath.Dir(path)))
}
