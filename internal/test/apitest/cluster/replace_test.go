package cluster_test

import (
	"slices"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// startEmpty starts a stopped node with an empty disk, in the background.
func startEmpty(w *apitest.SimCluster, id string) *scheduler.Scheduler {
	w.Disk(id).Wipe()
	s := w.NewNode(id, cluster.Config{Peers: w.Peers()})
	ctx := w.Timeout(time.Minute)
	go func() {
		if err := s.Start(ctx); err != nil {
			w.T.Errorf("start %s: %v", id, err)
		}
	}()
	return s
}

// awaitHealthy polls Health.OK, as a readiness probe would.
func awaitHealthy(w *apitest.SimCluster, s *scheduler.Scheduler) {
	w.T.Helper()
	for ctx := w.Timeout(time.Minute); !s.Health(ctx).OK; time.Sleep(time.Millisecond) {
		if ctx.Err() != nil {
			w.T.Fatalf("node is not ready: %+v", s.Health(ctx))
		}
	}
}

func TestLongReplace_EveryNodeTwiceGatedOnReadiness(t *testing.T) {
	for name, stop := range map[string]func(*apitest.SimCluster, string){
		"shutdown": (*apitest.SimCluster).Stop,
		"kill":     (*apitest.SimCluster).Kill,
	} {
		t.Run(name, func(t *testing.T) {
			apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
				var runs []scheduler.RunID
				for i, id := range slices.Repeat(w.IDs, 2) {
					f, err := square.Enqueue(w.Timeout(time.Minute), w.Nodes[id], i, scheduler.In(10*time.Second))
					if err != nil {
						w.T.Fatal(err)
					}
					runs = append(runs, f.ID())

					stop(w, id)
					awaitHealthy(w, startEmpty(w, id))
				}

				for i, id := range runs {
					if got, err := square.Future(w.Nodes["a"], id).Wait(w.Timeout(time.Minute)); err != nil || got != i*i {
						w.T.Errorf("run %d: got %d, %v, want %d", i, got, err, i*i)
					}
				}
			})
		})
	}
}

// The leader and the new node commit the promotion on their own. The third node
// must then vote for a node that its own log lists as a non-voter.
func TestLongReplace_LeaderBeforePromotionReachesFollower(t *testing.T) {
	apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
		leader, followers := w.Leader(), w.Followers()
		replaced, lagging := followers[0], followers[1]

		w.Stop(replaced)
		s := startEmpty(w, replaced)
		for s.Health(w.T.Context()).Applied == 0 {
			time.Sleep(time.Millisecond)
		}

		// The promotion is the leader's next entry. Kill the follower while it is
		// still on the network.
		raft := apitest.Root.Node(w.Nodes[leader]).Replica.Raft()
		for last := raft.Status().Last; raft.Status().Last == last; {
			time.Sleep(100 * time.Microsecond)
		}
		w.Kill(lagging)
		awaitHealthy(w, s)

		w.Kill(leader)
		apitest.NoError(w.T, w.NewNode(lagging, cluster.Config{Peers: w.Peers()}).Start(w.Timeout(time.Minute)))
		awaitHealthy(w, startEmpty(w, leader))
	})
}
