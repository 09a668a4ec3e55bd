package remote_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// worksFor handles block by working for the requested seconds, unless it is canceled.
var worksFor = scheduler.WithHandler(block, func(ctx context.Context, seconds int) (int, error) {
	select {
	case <-time.After(time.Duration(seconds) * time.Second):
		return seconds, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
})

// wantProblems checks the subjects of the health problems of one kind.
func (w *fixture) wantProblems(kind string, subjects ...string) {
	w.t.Helper()
	var got []string
	for _, p := range w.s.Health(w.t.Context()).Problems {
		if p.Kind == kind {
			got = append(got, p.Subject)
		}
	}
	apitest.WantLines(w.t, kind, got, subjects...)
}

// wantEdgeNamed checks whether the explanation of a run names the worker "edge".
func (w *fixture) wantEdgeNamed(id scheduler.RunID, want bool) {
	w.t.Helper()
	e, err := w.s.Explain(w.t.Context(), id)
	apitest.NoError(w.t, err)
	apitest.WantEqual(w.t, "worker is named in: "+e.Reason, strings.Contains(e.Reason, `"edge"`), want)
}

// silence disconnects the worker "edge" after a second, until the test ends.
func (w *fixture) silence(node string) {
	time.Sleep(time.Second)
	w.partition("edge", node, true)
	w.t.Cleanup(func() { w.partition("edge", node, false) })
}

func TestLongSilentWorker_LeaseTimeouts(t *testing.T) {
	type options = []scheduler.RunOption
	once := scheduler.AtMostOnce()
	for name, tt := range map[string]struct {
		opts           options
		level          uint16
		patience, want time.Duration
	}{
		"at most once":    {options{once}, store.FormatLevel, 0, 2 * time.Minute},
		"one attempt":     {options{apitest.ExactBackoff(0, 1)}, store.FormatLevel, 0, 2 * time.Minute},
		"retries":         {nil, store.FormatLevel, 0, 10 * time.Second},
		"exclusive":       {options{once, scheduler.Exclusive()}, store.FormatLevel, 0, 10 * time.Second},
		"least patience":  {options{once}, store.FormatLevel, 10 * time.Second, 10 * time.Second},
		"longer patience": {options{once}, store.FormatLevel, 5 * time.Minute, 5 * time.Minute},
		"earlier level":   {options{once}, store.Level5, 0, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := serveWith(t, apitest.WithMaxLevel(tt.level))
				cfg := w.config("edge")
				cfg.Patience = tt.patience
				w.startWorker(cfg, worksFor)
				f := apitest.Enqueue(t, w.s, block, 3600, tt.opts...)
				w.silence("a")

				time.Sleep(tt.want - time.Second)
				apitest.WantState(t, w.s, f.ID(), scheduler.Running)
				time.Sleep(5 * time.Second)
				apitest.WantEqual(t, "lost attempts", apitest.Get(t, w.s, f.ID()).Crashes, 1)
				w.wantProblems("worker_silent")
			})
		})
	}
}

func TestLongSilentWorker_ContinuesAfterEachOutage(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("edge"), worksFor)
		f := apitest.Enqueue(t, w.s, block, 600, scheduler.AtMostOnce())
		w.outage(8*time.Second, func() {
			w.wantProblems("worker_silent")
			w.wantEdgeNamed(f.ID(), false)
		})
		for _, d := range []time.Duration{15 * time.Second, 100 * time.Second, 100 * time.Second} {
			w.outage(d, func() {
				w.wantProblems("worker_silent", "edge")
				w.wantEdgeNamed(f.ID(), true)
			})
			w.wantProblems("worker_silent")
			w.wantEdgeNamed(f.ID(), false)
		}
		time.Sleep(3 * time.Minute)
		apitest.WantEqual(t, "result", result(w, f), 600)
	})
}

func TestSilentWorker_RestartEndsTheWait(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		w.startWorker(w.config("edge"), worksFor)
		f := apitest.Enqueue(t, w.s, block, 3600, scheduler.AtMostOnce())
		w.silence("a")
		time.Sleep(20 * time.Second)

		successor := w.config("successor")
		successor.Name = "edge"
		w.startWorker(successor, worksFor)
		apitest.WantState(t, w.s, f.ID(), scheduler.Failed)
		w.wantProblems("worker_silent")
	})
}

func TestSilentWorker_CrashReportEndsTheWait(t *testing.T) {
	withNode(t, func(t *testing.T, w *fixture) {
		cfg := w.config("successor")
		conn, err := grpc.NewClient(cfg.Addresses[0], append(cfg.Dial, grpc.WithTransportCredentials(insecure.NewCredentials()))...)
		apitest.NoError(t, err)
		defer conn.Close()
		workers := remotepb.NewWorkersClient(conn)
		earlier, err := workers.Open(t.Context(), &remotepb.OpenRequest{Name: "earlier", Process: 1})
		apitest.NoError(t, err)

		w.startWorker(w.config("edge"), worksFor) // it gets the next session
		f := apitest.Enqueue(t, w.s, block, 3600, scheduler.AtMostOnce())
		w.silence("a")
		time.Sleep(20 * time.Second)
		w.startWorker(w.config("unrelated"), worksFor)
		apitest.WantState(t, w.s, f.ID(), scheduler.Running)

		exit := &remotepb.ProcessExit{Cluster: earlier.Cluster, Session: earlier.Session + 1, Cause: uint32(store.ExitOutOfMemory)}
		_, err = workers.Open(t.Context(), &remotepb.OpenRequest{Name: "successor", Process: 2, PreviousExit: exit})
		apitest.NoError(t, err)
		time.Sleep(100 * time.Millisecond)
		apitest.WantState(t, w.s, f.ID(), scheduler.Failed)
	})
}

func TestLongSilentWorker_IsNamedOnEveryNodeAfterFailover(t *testing.T) {
	withCluster(t, func(t *testing.T, w *clusterFixture) {
		via := w.Followers()[0]
		w.s = w.Nodes[via]
		w.startWorker(w.config("edge", via), worksFor)
		f := apitest.Enqueue(t, w.s, block, 60, scheduler.AtMostOnce())
		time.Sleep(time.Second)
		w.partition("edge", via, true)
		time.Sleep(15 * time.Second)
		w.Stop(w.Leader())
		time.Sleep(30 * time.Second)

		for _, w.s = range w.Nodes {
			w.wantProblems("worker_silent", "edge")
			w.wantEdgeNamed(f.ID(), true)
		}
		w.partition("edge", via, false)
		apitest.WantEqual(t, "result", result(w.fixture, f), 60)
	})
}

func TestLongSilentWorker_IsBlamedForSkippedTicks(t *testing.T) {
	for name, patience := range map[string]time.Duration{"extended lease": 0, "patience": 10 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *clusterFixture) {
				via := w.Leader()
				wantAdvice := func(want ...string) {
					t.Helper()
					for id, s := range w.Nodes {
						var got []string
						for _, p := range apitest.Root.Node(s).Health().Problems {
							if p.Is(health.SkippedInARow) {
								got = append(got, p.Text.ID)
							}
						}
						apitest.WantLines(t, "advice of node "+id, got, want...)
					}
				}
				cfg := w.config("edge", via)
				cfg.Patience = patience
				w.startWorker(cfg, worksFor)
				apitest.NoError(t, w.Nodes[via].Schedule(t.Context(), "sync", scheduler.Every(2*time.Second), block.With(3600, scheduler.AtMostOnce())))
				time.Sleep(time.Minute)
				wantAdvice("schedule_skipping")

				w.partition("edge", via, true)
				defer w.partition("edge", via, false)
				time.Sleep(90 * time.Second)
				wantAdvice("schedule_skipping/worker")

				successor := w.config("successor", via)
				successor.Name = "edge"
				w.startWorker(successor, scheduler.WithHandler(block, func(context.Context, int) (int, error) { return 0, nil }))
				time.Sleep(90 * time.Second)
				wantAdvice()
			})
		})
	}
}
