package schedules_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

func TestSchedule_VanishedWorkerIsNoRegion(t *testing.T) {
	for _, downtime := range []time.Duration{9 * time.Second, time.Minute} { // before and after it counts as lost
		t.Run(fmt.Sprint(downtime), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t)
				partition := remotetest.StartWorker(t, s, idleIn("old"))
				setOutcome(t, s, "a", invoiceIn("old").With(nil))
				run, err := s.RunNow(t.Context(), "a")
				apitest.NoError(t, err)

				partition(true)
				time.Sleep(downtime)
				remotetest.StartWorker(t, s, idleIn("new"), scheduler.WithLabel("region", "new"))
				time.Sleep(time.Minute)
				apitest.WantState(t, s, run, scheduler.Succeeded)
				wantRegion(t, s, "a", "new")
				apitest.WantLines(t, "findings", taskOptionFindings(t, s))

				partition(false) // it was alive after all
				time.Sleep(time.Minute)
				wantRegion(t, s, "a", "old")
			})
		})
	}
}

func TestLongSchedule_FollowsAClusterRestartWithNewLabels(t *testing.T) {
	region := "old"
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return []scheduler.Option{idleIn(region)} }, func(w *apitest.SimCluster) {
		setOutcome(w.T, w.Nodes[w.Leader()], "a", invoiceIn(region).With(nil))
		for _, id := range w.IDs {
			w.Kill(id)
		}

		region = "new"
		started := make(chan error)
		for _, id := range w.IDs {
			s, ctx := w.NewNode(id, cluster.Config{Peers: w.Peers()}), w.Timeout(time.Minute)
			go func() { started <- s.Start(ctx) }()
		}
		for range w.IDs {
			apitest.NoError(w.T, <-started)
		}
		time.Sleep(time.Second)
		wantRegion(w.T, w.Nodes[w.Leader()], "a", region)
	})
}
