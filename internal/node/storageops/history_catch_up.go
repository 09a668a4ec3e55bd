package storageops

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store/boltstore"
)

// catchUpFile exists in a data directory while a [historyCatchUp] is pending.
const catchUpFile = "history-incomplete"

// A historyCatchUp tracks whether a node has taken from its peers all the history that
// its snapshots lacked. Until then it is not ready, even after a restart, or an operator
// might replace the node with the last copy.
type historyCatchUp struct {
	log    *slog.Logger
	wakeup chan struct{}

	mu               sync.Mutex // orders changes to the counters and the file
	path             string     // of catchUpFile; empty without a data directory
	begun, completed atomic.Uint64
}

// open resumes a catch-up that a restart interrupted. A node without data begins one before its
// first snapshot arrives, so that a crash during the installation cannot skip it.
func (c *historyCatchUp) open(dir string, db *boltstore.Store) {
	c.path = filepath.Join(dir, catchUpFile)
	if _, err := os.Lstat(c.path); !errors.Is(err, fs.ErrNotExist) || db.Configuration() == nil {
		db.CheckFiles()
		c.begin()
	}
}

func (c *historyCatchUp) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if wasPending := c.begun.Add(1)-1 != c.completed.Load(); !wasPending && c.path != "" {
		if err := disk.WriteFile(c.path, strings.NewReader("")); err != nil {
			c.log.Warn("cannot record that the history may be incomplete", keyFile, c.path, keyError, err)
		}
	}
	chansync.Notify(c.wakeup)
}

// complete ends the catch-ups up to a value of c.begun.
func (c *historyCatchUp) complete(begun uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.completed.Store(begun); !c.pending() && c.path != "" {
		_ = os.Remove(c.path) // otherwise the next start checks again
	}
}

func (c *historyCatchUp) pending() bool { return c.completed.Load() != c.begun.Load() }
