package schedulertest_test

import (
	"io/fs"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/sandbox"
	"github.com/escapement-go/scheduler/internal/standby/socket"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// confinementTests has, for each option that a test does not keep, the test that fails if
// the option takes effect. A row of sandbox.Policies alone confines nothing.
var confinementTests = map[string]func(*testing.T){
	"scheduler.WithDataDir":     TestSandbox_DataDir,
	"scheduler.WithBackups":     TestLongSandbox_Backups,
	"scheduler.WithAutoRestore": TestLongSandbox_Backups,
	"scheduler.WithCluster":     TestSandbox_Cluster,
	"console.WithWebhook":       TestLongSandbox_HTTPDestinations,
	"offsite.WithBackups":       TestLongSandbox_HTTPDestinations,
	"remote.WithStandby":        TestSandbox_Standby,
	"remote.WithHub":            TestLongSandbox_Hub,
}

func TestSandbox_EveryPolicyIsTested(t *testing.T) {
	for option, policy := range sandbox.Policies {
		if tested := confinementTests[option] != nil; tested == (policy == sandbox.Kept) {
			t.Errorf("%s is %s, but confinementTests must list exactly the options that are not kept", option, policy)
		}
	}
}

func TestSandbox_DataDir(t *testing.T) {
	dir := t.TempDir()
	schedulertest.Run(t, enqueueAndWait, withSubject(succeed), scheduler.WithDataDir(dir))
	if files := listFiles(t, dir)[1:]; len(files) > 0 {
		t.Errorf("the test wrote %q", files)
	}
}

func TestSandbox_Cluster(t *testing.T) {
	// A real member could not start, because its address is taken.
	production := valueOf(net.Listen("tcp", "127.0.0.1:0"))
	defer production.Close()
	address := production.Addr().String()

	schedulertest.Run(t, enqueueAndWait, withSubject(succeed), scheduler.WithDataDir(t.TempDir()),
		scheduler.WithCluster(cluster.Config{ID: "a", Bind: address, Join: []string{address}, Secret: strings.Repeat("s", 32)}))
}

func TestSandbox_Standby(t *testing.T) {
	root := t.TempDir()
	setTempRoot(t, root)
	t.Run("opens no socket", func(t *testing.T) {
		schedulertest.Run(t, func(t *testing.T, s *schedulertest.Scheduler) {
			enqueueAndWait(t, s)

			names := make(map[string]bool)
			err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
				names[filepath.Base(path)] = true
				return err
			})
			if err != nil || !names["state.db"] || names[socket.Dir] {
				t.Errorf("got the files %v and the error %v, want a data directory without %q", names, err, socket.Dir)
			}
		}, schedulertest.RealIO(), withSubject(succeed), scheduler.WithDataDir("data"), remote.WithStandby())
	})
}
