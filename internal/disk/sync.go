package disk

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"syscall"
)

// LostAndFound is a folder that some file systems have at the top of each disk. It is none of the application's, and mostly root alone can read it.
const LostAndFound = "lost+found"

// SyncDir returns once what has been made, renamed or removed in a folder is on disk. A file's own Sync does not do that. Where there is no
// such thing, or the folder is not ours to open, it returns nil.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}

	f, err := os.Open(dir)
	if errors.Is(err, os.ErrPermission) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open folder: %w", err)
	}

	err = f.Sync()
	if errors.Is(err, syscall.EINVAL) { // by the file system
		err = nil
	}
	return errors.Join(err, f.Close())
}
