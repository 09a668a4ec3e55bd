package seglog

import (
	"errors"
	"fmt"
	"os"

	"github.com/escapement-go/scheduler/internal/disk"
)

// lockFile locks f exclusively until it is closed, or returns ErrInUse.
func lockFile(f *os.File) error {
	err := disk.Lock(f)
	switch {
	case errors.Is(err, disk.ErrLocked):
		return fmt.Errorf("%w: %s", ErrInUse, f.Name())
	case err != nil:
		return fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return nil
}
