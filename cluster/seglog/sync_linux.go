package seglog

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// syncData syncs data and size but not timestamps, so overwrites need no journal commit.
func syncData(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if err == unix.EINTR {
			continue
		}
		if err != nil {
			return fmt.Errorf("fdatasync %s: %w", f.Name(), err)
		}
		return nil
	}
}

func (f osFile) Allocate(off, n int64) error { return unix.Fallocate(int(f.Fd()), 0, off, n) }
