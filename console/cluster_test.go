package console_test

import (
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestNodes_ReportDiskUsage(t *testing.T) {
	dir := t.TempDir()
	withConsole(t, console.Config{}, func(w *fixture) {
		var c console.Cluster
		if w.mustDo(&c, "GET nodes", ""); c.DiskUsed == 0 || c.DiskFree == 0 {
			t.Errorf("got %d bytes on disk and %d free", c.DiskUsed, c.DiskFree)
		}
	}, scheduler.WithDataDir(dir))
}

// The new leader has had no contact with the old one during its term.
func TestLongNodes_ReportDeadFormerLeader(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(c *apitest.SimCluster) {
		dead := c.Leader()
		c.Kill(dead)
		time.Sleep(time.Minute)

		w := &fixture{T: c.T, s: c.Nodes[c.Leader()]}
		w.h = console.New(w.s, console.Config{})
		var got console.Cluster
		w.mustDo(&got, "GET nodes", "")
		for _, n := range got.Nodes {
			contact, _ := time.ParseDuration(n.Contact)
			if silent := contact > 30*time.Second; silent != (n.ID == dead) {
				t.Errorf("%s was killed a minute ago; %s has contact = %q", dead, n.ID, n.Contact)
			}
		}
	})
}
