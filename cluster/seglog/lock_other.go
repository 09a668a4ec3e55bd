//go:build !windows && (!unix || solaris || aix)

package seglog

import (
	"fmt"
	"os"
	"runtime"
)

// lockFile always fails, since an unlocked log could be corrupted by a second writer.
func lockFile(*os.File) error { return fmt.Errorf("file locking is not supported on %s", runtime.GOOS) }
