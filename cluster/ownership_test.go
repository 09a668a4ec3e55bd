package cluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dirlock"
)

// In virtual time nothing watches the directory, so only the flush can notice the takeover.
func TestNode_HaltsWhenFlushFindsAnotherOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		n, err := cluster.Open(t.Context(), cluster.Setup{ID: "one", Dir: dir, Storage: storage(t, dir)})
		noError(t, err)
		defer n.Shutdown(t.Context()) // the last flush cannot succeed
		noError(t, n.Ready(t.Context()))
		waitCluster(t, n)
		openSession(t, n)

		noError(t, os.WriteFile(filepath.Join(dir, dirlock.TokenFile), []byte("held "+strings.Repeat("A", 26)+"\n"), 0o600))
		if err := n.Flush(t.Context()); !errors.Is(err, dirlock.ErrLost) {
			t.Fatalf("flush: got %v, want %v", err, dirlock.ErrLost)
		}

		if _, err := n.Propose(t.Context(), enqueue(1, 1)); !errors.Is(err, cluster.ErrParked) {
			t.Fatalf("propose: got %v, want %v", err, cluster.ErrParked)
		}
		checkParked(t, n, cluster.ErrFolderInUse)
	})
}
