//go:build unix

package harness_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/internal/test/harness"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/store"
)

// The format level rises only after all nodes run a build that supports it. The old
// build is then rejected.
func TestLongUpgrade_ToNextFormatLevel(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	next := filepath.Join(t.TempDir(), "next.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags", "nextformat", "-o", next, ".")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build with the next format level: %v\n%s", err, out)
	}
	c := newTestCluster(t, 1)
	c.send(command{Do: "load"}, c.ids...)
	c.Use(next)
	for i, id := range c.ids {
		c.stop(id)
		c.start(id)
		if i == len(c.ids)-1 {
			break
		}
		if level := c.level(id); level != store.FormatLevel {
			t.Fatalf("format level = %d with only %d of 3 nodes upgraded", level, i+1)
		}
	}
	for end := time.Now().Add(testTimeout); c.level("a") != store.FormatLevel+1; {
		if time.Now().After(end) {
			t.Fatal("format level did not rise after all nodes were upgraded")
		}
		if err := harness.Sleep(t.Context(), 50*time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	c.verify()
	c.send(command{Do: "rest"}, c.ids...)

	c.stop("b")
	c.Use("")
	c.launch("b")
	old := c.Process("b")
	<-old.Done()
	if log := old.Log(); old.Err() == nil || !strings.Contains(log, "format level") || old.Panicked() {
		t.Errorf("old build exited with %v, want a format level error:\n%s", old.Err(), log)
	}
}

// level returns the format level that a node reports.
func (c *testCluster) level(id string) int {
	c.t.Helper()
	o := command{Do: "dump", Path: filepath.Join(c.dir, id+".level"), Ticks: c.last}
	c.send(o, id)
	return c.readDump(o.Path).Level
}

func TestLongUpgrade_SingleNode(t *testing.T) {
	thorough.Only(t)
	t.Parallel()
	test := exec.CommandContext(t.Context(), "go", "test", "-tags", "nextformat", "-run", "TestLevel", "-v", "../../../cluster")
	out, err := test.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "--- PASS: TestLevel_SingleNodeFollowsBuild") {
		t.Errorf("%v\n%s", err, out)
	}
}
