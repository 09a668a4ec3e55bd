package storageops

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/store"
)

// CheckLogStore returns [store.ErrInvalid] if open certainly cannot continue the Raft log of dir,
// which another node has started. A nil open selects the default store. It does not call open, so
// it can check only the default store and boltlog.Open, and accepts any other function.
func CheckLogStore(dir string, open func(dir string) (cluster.LogStore, error)) error {
	bolt := storebridge.Lookup[storebridge.BoltLog[cluster.LogStore]]()
	var name, file string
	switch {
	case open == nil:
		name, file = "the default log store", SegmentLogDir
	case bolt != nil && reflect.ValueOf(open).Pointer() == reflect.ValueOf(bolt.Open).Pointer():
		name, file = "boltlog.Open", BoltLogFile
	default:
		return nil
	}

	if _, err := os.Lstat(filepath.Join(dir, file)); !errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return fmt.Errorf("this process uses %s, but the data directory has another; use the same WithLog as its owner: %w", name, store.ErrInvalid)
}
