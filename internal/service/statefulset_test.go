package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/recovery"
)

// A fakeStatefulSet runs nodes in virtual time, in place of a kubelet and an API server.
type fakeStatefulSet struct {
	t       *testing.T
	dir     string
	network *sim.Network
	pods    map[int]*fakePod

	desired, existing atomic.Int32
	apiDown           atomic.Bool
}

type fakePod struct {
	*scheduler.Scheduler
	terminate context.CancelFunc
	wait      func() error
}

func runStatefulSet(t *testing.T, replicas int32, test func(*testing.T, *fakeStatefulSet)) {
	synctest.Test(t, func(t *testing.T) {
		set := &fakeStatefulSet{t: t, dir: t.TempDir(), pods: make(map[int]*fakePod)}
		set.network = sim.NewNetwork(1, sim.LinkConfig{Latency: apitest.LinkLatency})
		set.desired.Store(replicas)
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets the pods and the network stop
		test(t, set)
	})
}

func podEnv(id string) map[string]string {
	return map[string]string{
		"ESCAPEMENT_STATEFULSET": "node", "NODE_ID": id, "CLUSTER_ADDR": id + ":1", "CLUSTER_ADVERTISE": id + ":1",
		"CLUSTER_JOIN": "node-0:1,node-1:1", "CLUSTER_SECRET": apitest.Secret,
	}
}

func (f *fakeStatefulSet) replicas(context.Context) (replicaCount, error) {
	if f.apiDown.Load() {
		return replicaCount{}, errors.New("connection refused")
	}
	return replicaCount{int(f.desired.Load()), int(f.existing.Load())}, nil
}

func (f *fakeStatefulSet) start(ordinals ...int) {
	f.t.Helper()
	for _, ordinal := range ordinals {
		id := fmt.Sprint("node-", ordinal)
		env := podEnv(id)
		env["DATA_DIR"] = filepath.Join(f.dir, id)
		cfg, err := load(func(name string) string { return env[name] })
		apitest.NoError(f.t, err)
		cfg.cluster.Network = f.network.Host(id)
		cfg.statefulSet.replicas = f.replicas

		ctx, terminate := context.WithCancel(f.t.Context())
		opts := cfg.statefulSet.options(ctx, cfg.cluster, slog.New(slog.DiscardHandler))
		s, err := scheduler.New(append(opts, apitest.Quiet, scheduler.WithNodeID(id), scheduler.WithDataDir(cfg.dataDir))...)
		apitest.NoError(f.t, err)
		exit := make(chan error, 1)
		go func() { exit <- cfg.statefulSet.run(ctx, s) }()
		f.pods[ordinal] = &fakePod{s, terminate, sync.OnceValue(func() error { return <-exit })}
		f.existing.Add(1)
	}
	time.Sleep(6 * time.Second)
}

// stop terminates pods together, and returns their errors.
func (f *fakeStatefulSet) stop(ordinals ...int) (err error) {
	for _, ordinal := range ordinals {
		f.pods[ordinal].terminate()
	}
	for _, ordinal := range ordinals {
		err = errors.Join(err, f.pods[ordinal].wait())
		f.existing.Add(-1)
	}
	return err
}

// wantVoters checks that the cluster has a quorum, and n members that all vote.
func (f *fakeStatefulSet) wantVoters(n int) {
	f.t.Helper()
	nodes, err := f.pods[0].Nodes(scheduler.Linearizable(apitest.Context(f.t)))
	apitest.NoError(f.t, err)
	apitest.WantEqual(f.t, "members", len(nodes), n)
	for _, node := range nodes {
		apitest.WantEqual(f.t, node.ID+" votes", node.Voter, true)
	}
}

func TestLongStatefulSet_FollowsReplicas(t *testing.T) {
	runStatefulSet(t, 5, func(t *testing.T, set *fakeStatefulSet) {
		set.start(0, 1, 2, 3, 4)
		for range 2 {
			set.wantVoters(5)
			set.desired.Store(4)
			apitest.NoError(t, set.stop(4))
			set.wantVoters(4)

			set.desired.Store(1)
			apitest.NoError(t, set.stop(1, 2, 3))
			set.wantVoters(1)

			set.desired.Store(5)
			set.start(1, 2, 3, 4) // on their old volumes
		}
		set.wantVoters(5)
		copies, _ := filepath.Glob(filepath.Join(set.dir, "node-4.*"))
		apitest.WantEqual(t, "copies after two scale-downs", len(copies), 1)
	})
}

func TestLongStatefulSet_SurplusLeaderLeaves(t *testing.T) {
	runStatefulSet(t, 2, func(t *testing.T, set *fakeStatefulSet) {
		set.start(0, 1)
		apitest.NoError(t, apitest.Root.Node(set.pods[0].Scheduler).Replica.Raft().StepAside(t.Context()))
		set.wantVoters(2)
		set.desired.Store(1)
		apitest.NoError(t, set.stop(1))
		set.wantVoters(1)
	})
}

func TestLongStatefulSet_RestartRemovesNobody(t *testing.T) {
	for name, prepare := range map[string]func(*fakeStatefulSet){
		"evicted":         func(*fakeStatefulSet) {},
		"API server down": func(set *fakeStatefulSet) { set.apiDown.Store(true) },
		"scaled to zero":  func(set *fakeStatefulSet) { set.desired.Store(0) },
	} {
		t.Run(name, func(t *testing.T) {
			runStatefulSet(t, 3, func(t *testing.T, set *fakeStatefulSet) {
				set.start(0, 1, 2)
				prepare(set)
				apitest.NoError(t, set.stop(2))
				time.Sleep(3 * replicaPollInterval)
				set.wantVoters(3)

				_ = set.stop(0, 1) // the last one has no quorum
				set.start(0, 1, 2)
				set.wantVoters(3)
				moved, _ := filepath.Glob(filepath.Join(set.dir, "node-*.*"))
				apitest.WantLines(t, "moved directories", moved)
			})
		})
	}
}

func TestLongStatefulSet_LeaderRemovesDepartedNode(t *testing.T) {
	runStatefulSet(t, 4, func(t *testing.T, set *fakeStatefulSet) {
		set.start(0, 1, 2, 3)
		apitest.NoError(t, set.stop(3))
		set.desired.Store(3)
		time.Sleep(3 * replicaPollInterval)
		set.wantVoters(3)

		set.desired.Store(4)
		set.start(3)
		apitest.WantErr(t, "first start", set.stop(3), cluster.ErrNotMember)
		set.start(3)
		set.wantVoters(4)
	})
}

func TestLongStatefulSet_KeepsDataOfFencedNode(t *testing.T) {
	runStatefulSet(t, 2, func(t *testing.T, set *fakeStatefulSet) {
		set.start(0, 1)
		for range 2 {
			_ = set.stop(0, 1) // the last one has no quorum
			apitest.NoError(t, os.WriteFile(filepath.Join(set.dir, "node-1", "marker"), nil, 0o600))
			dir, old := filepath.Join(set.dir, "node-0"), filepath.Join(t.TempDir(), "old")
			apitest.NoError(t, os.Rename(dir, old))
			apitest.NoError(t, apitest.ErrOf(recovery.Recover(t.Context(), dir, old, recovery.Options{})))

			set.start(0, 1)
			apitest.WantErr(t, "fenced node", set.stop(1), cluster.ErrNotMember)
			set.start(1)
			set.wantVoters(2)
		}

		set.desired.Store(1)
		apitest.NoError(t, set.stop(1))
		copies, _ := filepath.Glob(filepath.Join(set.dir, "node-1.*", "marker"))
		apitest.WantEqual(t, "copies from before the recoveries", len(copies), 2)
	})
}

func TestLongStatefulSet_SuggestsRestoringReplicas(t *testing.T) {
	runStatefulSet(t, 3, func(t *testing.T, set *fakeStatefulSet) {
		set.start(0, 1, 2)
		set.desired.Store(0)
		_ = set.stop(0, 1, 2) // the last one has no quorum
		set.desired.Store(1)
		set.start(0)

		reasons := strings.Join(set.pods[0].Health(t.Context()).Reasons, "\n")
		firstAdvice, _, _ := strings.Cut(reasons, "escapement recover")
		if !strings.Contains(firstAdvice, "restore the replica count") {
			t.Errorf("got %q, want the replica count before any recovery", reasons)
		}

		set.desired.Store(3)
		set.start(1, 2)
		set.wantVoters(3)
	})
}

func TestLongStatefulSet_EmptyFirstPodCreatesNoSecondCluster(t *testing.T) {
	for _, desired := range []int32{0, 1, 3} {
		runStatefulSet(t, 3, func(t *testing.T, set *fakeStatefulSet) {
			set.start(0, 1, 2)
			apitest.NoError(t, set.stop(0))
			apitest.NoError(t, os.RemoveAll(filepath.Join(set.dir, "node-0")))
			set.desired.Store(desired)
			set.start(0)
			set.wantVoters(3)
		})
	}
}

func TestLongStatefulSet_FirstPodRestartsForNewSize(t *testing.T) {
	runStatefulSet(t, 5, func(t *testing.T, set *fakeStatefulSet) {
		restart := func() {
			time.Sleep(replicaPollInterval)
			apitest.WantErr(t, "waiting pod", set.stop(0), errReplicasChanged)
			set.start(0)
		}
		set.apiDown.Store(true)
		set.start(0, 1, 2)
		set.apiDown.Store(false)
		restart()
		set.desired.Store(3)
		restart()
		set.wantVoters(3)
	})
}

func TestStatefulSet_IgnoresOtherNodes(t *testing.T) {
	m := &statefulSetMember{set: "node", addressSuffix: ".peers:1"}
	for id, suffix := range map[string]string{"advisor-7": ".peers:1", "7": ".peers:1", "node-07": ".peers:1", "node-7": ".elsewhere:1"} {
		if _, ok := m.ordinalOf(cluster.Peer{ID: id, Address: id + suffix}); ok {
			t.Errorf("%s%s counts as a pod", id, suffix)
		}
	}
}

func TestLoadConfig_ChecksStatefulSet(t *testing.T) {
	for name, value := range map[string]string{"NODE_ID": "a", "CLUSTER_ADVERTISE": "127.0.0.1:1", "CLUSTER_JOIN": ""} {
		env := podEnv("node-0")
		env[name] = value
		if _, err := load(func(name string) string { return env[name] }); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s=%q: got %v", name, value, err)
		}
	}
}

func TestLoadConfig_TellsUnlistedNodeHowToJoin(t *testing.T) {
	env := map[string]string{"NODE_ID": "node-1", "CLUSTER_ADDR": "127.0.0.1:0", "CLUSTER_PEERS": "node-0=node-0:1"}
	if _, err := load(func(name string) string { return env[name] }); err == nil || !strings.Contains(err.Error(), "CLUSTER_JOIN") {
		t.Errorf("got %v", err)
	}
}
