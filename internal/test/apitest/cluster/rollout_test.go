package cluster_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

func wantProbes(t *testing.T, when string, s *scheduler.Scheduler, ready, live int) {
	t.Helper()
	var got [2]int
	for i, h := range []http.Handler{s.ReadinessHandler(), s.LivenessHandler()} {
		res := httptest.NewRecorder()
		h.ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/", nil))
		got[i] = res.Code
	}
	if want := [2]int{ready, live}; got != want {
		t.Errorf("%s: readiness and liveness = %v, want %v: %v", when, got, want, s.Health(t.Context()).Reasons)
	}
}

func TestProbes_FollowLifecycle(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		s := w.Nodes["a"]
		wantProbes(w.T, "running", s, 200, 200)
		w.Isolate("a")
		time.Sleep(5 * time.Second)
		wantProbes(w.T, "without a quorum", s, 503, 200)
		w.Stop("a")
		wantProbes(w.T, "after Shutdown", s, 503, 503)
		wantProbes(w.T, "before Start", w.NewNode("a", cluster.Config{Peers: w.Peers()}), 503, 200)
	})
}

func TestLongAcceptSecrets_RotatesWithRollingRestarts(t *testing.T) {
	const old, next = apitest.Secret, "the replacement secret"
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return nil }, func(w *apitest.SimCluster) {
		restart := func(id string, cfg cluster.Config) error {
			w.Stop(id)
			cfg.Peers = w.Peers()
			return w.NewNode(id, cfg).Start(w.Timeout(20 * time.Second))
		}
		for step, cfg := range []cluster.Config{
			{Secret: old, AcceptSecrets: []string{next}},
			{Secret: next, AcceptSecrets: []string{old}},
			{Secret: next},
		} {
			for _, id := range w.IDs {
				if err := restart(id, cfg); err != nil {
					w.T.Fatalf("step %d, node %s: %v", step+1, id, err)
				}
				for _, s := range w.Nodes {
					wantProbes(w.T, "after restarting "+id, s, 200, 200)
				}
			}
		}
		if restart("a", cluster.Config{Secret: old}) == nil {
			w.T.Error("a node with the retired secret started")
		}
	})
}

func TestLongHandover_LeavesOneWorkingNode(t *testing.T) {
	for name, stopped := range map[string]int{"deploy": 0, "roll back": 1} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { testHandover(t, stopped) }) })
	}
}

func testHandover(t *testing.T, stopped int) {
	defer time.Sleep(time.Hour) // Raft leaves timers behind
	var attempts atomic.Int32
	task := scheduler.NewTask[int, scheduler.None]("slow")
	network := sim.NewNetwork(1, sim.LinkConfig{Latency: time.Millisecond})
	start := func(id, dir string, join ...string) *scheduler.Scheduler {
		return apitest.Start(t, scheduler.WithDataDir(dir),
			scheduler.WithCluster(cluster.Config{ID: id, Bind: id + ":1", Join: join, Secret: apitest.Secret, Network: network.Host(id), Handover: true}),
			scheduler.WithFunc(task, func(context.Context, int) error {
				attempts.Add(1)
				time.Sleep(20 * time.Second)
				return nil
			}))
	}
	stop := func(s *scheduler.Scheduler) {
		if err := s.Shutdown(apitest.Context(t)); err != nil {
			t.Errorf("Shutdown: %v", err)
		}
	}

	dir := t.TempDir()
	stop(start("a", dir)) // the only voter must stay a member
	nodes := []*scheduler.Scheduler{start("a", dir)}
	inFlight := apitest.Enqueue(t, nodes[0], task, 1)
	nodes = append(nodes, start("b", t.TempDir(), "a:1"))
	for !nodes[1].Health(t.Context()).OK {
		time.Sleep(10 * time.Millisecond)
	}

	stop(nodes[stopped])
	survivor := nodes[1-stopped]
	defer stop(survivor)
	wantProbes(t, "after the handover", survivor, 200, 200)
	if _, err := apitest.Enqueue(t, survivor, task, 2).Wait(apitest.Context(t)); err != nil {
		t.Error(err)
	}
	if run := apitest.Get(t, survivor, inFlight.ID()); run.State != scheduler.Succeeded || attempts.Load() != 2 {
		t.Errorf("in-flight run is %v after %d attempts in total, want succeeded and 2", run.State, attempts.Load())
	}
	if members, err := survivor.Nodes(t.Context()); len(members) != 1 {
		t.Errorf("Nodes() = %v, %v, want one member", members, err)
	}
}
