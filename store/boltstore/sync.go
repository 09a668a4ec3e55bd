package boltstore

import (
	"os"

	"github.com/escapement-go/scheduler/internal/disk"
)

// onSync, if not nil, is called before a file or directory is synced. Tests use it to
// determine what a power loss would leave. bbolt syncs its own files.
var onSync func(path string)

func syncFile(f *os.File) error {
	if onSync != nil {
		onSync(f.Name())
	}
	return f.Sync()
}

func syncDir(dir string) error {
	if onSync != nil {
		onSync(dir)
	}
	return disk.SyncDir(dir)
}
