package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// A node may wait for hours, so operators must be able to see which peers it needs.
func TestStart_ReportsMissingQuorum(t *testing.T) {
	const want = "waiting for quorum: 1 of 3 nodes reachable; b at b:1: "
	var log apitest.LogBuffer
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{log.Capture(slog.LevelWarn)} }, func(w *apitest.SimCluster) {
		t := w.T
		for _, id := range w.IDs {
			w.Stop(id)
		}
		log.Reset()
		s := w.NewNode("a", cluster.Config{Peers: w.Peers()})
		started := make(chan error, 1)
		go func() { started <- s.Start(w.Timeout(70 * time.Second)) }()

		time.Sleep(5 * time.Second)
		if h := s.Health(t.Context()); h.OK || h.Role != "starting" || h.Node != "a" || len(h.Reasons) != 1 || !strings.Contains(h.Reasons[0], want) {
			t.Errorf("Health() during start = %+v, want %q", h, want)
		}
		if n := log.CountLines(want); n != 1 {
			t.Errorf("logged %d times in 5 s, want 1", n)
		}
		if err := <-started; !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), want) {
			t.Errorf("Start() = %v, want %q", err, want)
		}
		if n := log.CountLines(want); n != 3 {
			t.Errorf("logged %d times in 70 s, want every 30 s", n)
		}
	})
}

func TestLongRun_ReturnsWhenNodeIsRemoved(t *testing.T) {
	apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
		t := w.T
		id := w.Followers()[0]
		w.Stop(id)
		s := w.NewNode(id, cluster.Config{Peers: w.Peers()})
		ended := make(chan error, 1)
		go func() { ended <- s.Run(t.Context()) }()
		<-s.Ready()
		time.Sleep(3 * time.Second) // let all nodes connect
		apitest.NoError(t, w.Nodes[w.Leader()].RemoveNode(t.Context(), id))
		apitest.WantErr(t, "Run", <-ended, scheduler.ErrParked)
	})
}

// The cluster works with one of three nodes down, but operators need to know that
// another failure would stop it.
func TestLongHealth_NamesUnreachableNode(t *testing.T) {
	apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
		t, lost := w.T, w.Followers()[0]
		leader := w.Nodes[w.Leader()]
		time.Sleep(time.Minute)
		if h := leader.Health(t.Context()); len(h.Reasons) != 0 {
			t.Errorf("reasons with all nodes up = %q, want none", h.Reasons)
		}

		w.Kill(lost)
		time.Sleep(15 * time.Second)
		h := leader.Health(t.Context())
		if !h.OK || len(h.Reasons) != 1 || !strings.HasPrefix(h.Reasons[0], `node "`+lost+`" has been unreachable since`) || !strings.HasSuffix(h.Reasons[0], "will lose quorum") {
			t.Errorf("Health() = %+v, want OK with a reason naming node %s", h, lost)
		}
	})
}

// Disaster recovery must not require reconfiguring every node.
func TestLongRestore_WorksWithOriginalConfig(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, squares)
		ctx := apitest.Context(t)
		f, err := square.Enqueue(ctx, c.Nodes["a"], 3)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.Wait(ctx); err != nil {
			t.Fatal(err)
		}
		var backup bytes.Buffer
		apitest.NoError(t, c.Nodes["a"].Backup(ctx, &backup))

		// Only the backup survives.
		for _, p := range c.Peers {
			c.Stop(p.ID)
			c.Dirs[p.ID] = t.TempDir()
		}
		c.Dirs["a"] = restoreToTempDir(t, backup.Bytes(), "a")
		for _, p := range c.Peers {
			c.Nodes[p.ID] = c.Start(p.ID)
		}
		if run, err := c.Nodes["c"].Get(scheduler.Linearizable(ctx), f.ID()); err != nil || run.State != scheduler.Succeeded {
			t.Errorf("earlier run: %+v, %v; want succeeded", run, err)
		}
		if f, err = square.Enqueue(ctx, c.Nodes["b"], 4); err != nil {
			t.Fatal(err)
		}
		if got, err := f.Wait(ctx); got != 16 || err != nil {
			t.Errorf("new run: %d, %v; want 16", got, err)
		}
		if nodes, err := c.Nodes["b"].Nodes(ctx); err != nil || len(nodes) != 3 {
			t.Errorf("nodes: %+v, %v; want all three", nodes, err)
		}
	})
}
