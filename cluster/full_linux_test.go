package cluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// On a real full file system the node rejects calls, recovers automatically and
// loses no acknowledged run.
func TestLongNode_SurvivesFullDisk(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=64m"); err != nil {
		t.Skipf("cannot mount tmpfs: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(dir, 0); err != nil {
			t.Errorf("unmount: %v", err)
		}
	})
	ballast := filepath.Join(dir, "ballast")
	noError(t, os.WriteFile(ballast, make([]byte, 48<<20), 0o600))
	cfg := cluster.Setup{Dir: filepath.Join(dir, "node")}
	n := open(t, cfg)
	openSession(t, n)

	acked := make(map[int]bool)
	var err error
	for i := 0; !errors.Is(err, cluster.ErrStorage); i++ {
		var res store.Result
		if res, err = n.Propose(deadline(t), enqueue(i, 32<<10)); err == nil && res.Code == store.OK {
			acked[i] = true
		}
		if i > 5000 {
			t.Fatalf("disk never filled up: %v", err)
		}
	}
	if fault := n.Status().Fault; !errors.Is(fault, syscall.ENOSPC) {
		t.Errorf("fault: got %v, want %v", fault, syscall.ENOSPC)
	}
	noError(t, os.Remove(ballast))
	for {
		if _, err := n.Call(deadline(t), enqueue(10_000, 10)); err == nil {
			break
		} else if !errors.Is(err, cluster.ErrStorage) && !errors.Is(err, cluster.ErrOutcomeUnknown) {
			t.Fatalf("call: %v", err)
		}
		<-tick()
	}
	check := func(n *cluster.Node) {
		t.Helper()
		n.View(func(st *store.State) {
			for i := range acked {
				if st.LiveRun(runID(i)) == nil {
					t.Fatalf("acknowledged run %d was lost", i)
				}
			}
		})
	}
	check(n)
	shutdown(t, n)
	before := digest(n) // after shutdown, since a leader adds entries
	n, got := reopen(t, cfg)
	check(n)
	if got != before {
		t.Errorf("digest after a restart: got %x, want %x", got, before)
	}
	shutdown(t, n)
}
