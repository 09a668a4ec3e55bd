package disk

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"syscall"
)

// LostAndFound is the directory that some file systems create at their root. It is
// usually unreadable and must be ignored.
const LostAndFound = "lost+found"

// SyncDir makes the creation, renaming and removal of files in dir durable. It
// returns nil if that is unsupported or dir is not readable.
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}

	f, err := os.Open(dir)
	if errors.Is(err, os.ErrPermission) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("open directory: %w", err)
	}

	err = f.Sync()
	if errors.Is(err, syscall.EINVAL) { // unsupported by the file system
		err = nil
	}
	return errors.Join(err, f.Close())
}
