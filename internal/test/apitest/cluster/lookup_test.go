package cluster_test

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	gauge    = scheduler.NewJob[int]("gauge")
	setGauge = scheduler.NewSignal[int]("set")
)

// gaugeOptions registers a workflow that publishes each signal until it receives zero.
func gaugeOptions(string) []scheduler.Option {
	return []scheduler.Option{echoHandler, apitest.Root.Override(bridge.TestOverrides{TrailingBytes: 1}), scheduler.WithFunc(gauge, func(ctx context.Context, _ int) error {
		for {
			n, err := setGauge.Next(ctx).Wait(ctx)
			if err != nil || n == 0 {
				return err
			}
			if err := scheduler.Publish(ctx, n); err != nil {
				return err
			}
		}
	})}
}

func watchGauge(t *testing.T, c scheduler.Client, id scheduler.RunID) *apitest.LineRecorder {
	seen := new(apitest.LineRecorder)
	go func() {
		for n, err := range scheduler.Watch[int](t.Context(), c, id) {
			if err != nil {
				seen.Add("%v", err)
				return
			}
			seen.Add("%d", n)
		}
		seen.Add("ended")
	}()
	return seen
}

func TestLongFind_OnLaggingFollowerSeesNewRun(t *testing.T) {
	apitest.RunSimCluster(t, gaugeOptions, func(w *apitest.SimCluster) {
		t, leader, id := w.T, w.Nodes[w.Leader()], w.Followers()[0]
		earlier := apitest.Enqueue(t, leader, gauge, 0, scheduler.Unique("k"))
		apitest.NoError(t, earlier.Cancel(t.Context()))
		time.Sleep(5 * time.Second)

		w.Isolate(id)
		current := apitest.Enqueue(t, leader, gauge, 0, scheduler.Unique("k"))
		seen := watchGauge(t, w.Nodes[id], current.ID())
		stale, err := gauge.Find(scheduler.Relaxed(t.Context()), w.Nodes[id], "k")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "run found by a relaxed query", stale.ID(), earlier.ID())

		time.AfterFunc(100*time.Millisecond, w.Net.Heal)
		found, err := gauge.Find(t.Context(), w.Nodes[id], "k")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "run", found.ID(), current.ID())

		apitest.NoError(t, setGauge.Send(t.Context(), leader, current.ID(), 1))
		time.Sleep(30 * time.Second)
		apitest.WantLines(t, "values", seen.Take(), "1")
	})
}

func TestLongWatch_SurvivesFailover(t *testing.T) {
	apitest.RunSimCluster(t, gaugeOptions, func(w *apitest.SimCluster) {
		t, first, survivor := w.T, w.Leader(), w.Nodes[w.Followers()[0]]

		// The client's only address moves to another node, as behind a load balancer.
		stop := remotetest.Serve(t, w.Net.Host("proxy"), "proxy:rpc", w.Nodes[first])
		client, err := remote.NewClient(remote.Config{Addresses: []string{"passthrough:///proxy:rpc"}, Dial: remotetest.Dial(w.Net.Host("client"))})
		apitest.NoError(t, err)
		defer client.Close()

		id := apitest.Enqueue(t, survivor, gauge, 0, scheduler.Unique("k")).ID()
		local, far := watchGauge(t, survivor, id), watchGauge(t, client, id)
		set := func(n int) {
			apitest.NoError(t, setGauge.WithKey(strconv.Itoa(n)).Send(t.Context(), survivor, id, n))
			time.Sleep(30 * time.Second)
		}
		set(1)
		stop()
		w.Kill(first)
		time.Sleep(30 * time.Second)
		set(2)
		stop = remotetest.Serve(t, w.Net.Host("proxy"), "proxy:rpc", survivor)
		defer stop()
		time.Sleep(5 * time.Second)
		set(3)
		set(0)

		apitest.WantLines(t, "values on a node", local.Take(), "1", "2", "3", "ended")
		apitest.WantLines(t, "values on a remote client", far.Take(), "1", "2", "3", "ended")
		found, err := gauge.Find(t.Context(), client, "k")
		apitest.NoError(t, err)
		apitest.WantEqual(t, "run", found.ID(), id)
	})
}

func TestLongWatch_WakesAfterSnapshotInstall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := apitest.StartDiskCluster(t, gaugeOptions)
		leaderID, followerID := c.Leader(), "a"
		if leaderID == followerID {
			followerID = "b"
		}
		leader := c.Nodes[leaderID]
		id := apitest.Enqueue(t, leader, gauge, 0).ID()
		seen := watchGauge(t, c.Nodes[followerID], id)
		time.Sleep(time.Second)

		for _, other := range c.Peers {
			c.Net.SetCut(followerID, other.ID, true)
			c.Net.SetCut(other.ID, followerID, true)
		}
		time.Sleep(30 * time.Second)
		apitest.NoError(t, setGauge.Send(t.Context(), leader, id, 1))
		for range 20 { // the log is truncated past the follower's position
			apitest.Wait(t, apitest.Enqueue(t, leader, apitest.Echo, strings.Repeat("x", 20_000)))
			time.Sleep(10 * time.Second)
		}
		apitest.WantLines(t, "values during the partition", seen.Take())

		c.Net.Heal()
		time.Sleep(time.Minute)
		apitest.WantLines(t, "values", seen.Take(), "1")
	})
}

func TestFind_SearchesSealedHistoryAfterRestart(t *testing.T) {
	restore := threshold.Shrink(func(n int) int { return n - 1 })
	defer restore()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, echoHandler, scheduler.WithDataDir(dir))
		for _, in := range []string{"earlier", "later"} {
			apitest.Wait(t, apitest.Enqueue(t, s, apitest.Echo, in, scheduler.Unique("k")))
		}
		finishAndSeal(t, s, 5*time.Second)
		if len(historyFiles(dir)) == 0 {
			t.Fatal("no run was sealed")
		}
		apitest.Shutdown(t, s)

		s = apitest.Start(t, echoHandler, scheduler.WithDataDir(dir))
		run, err := apitest.Echo.Find(t.Context(), s, "k")
		apitest.NoError(t, err)
		if out, err := run.Wait(t.Context()); out != "later" || err != nil {
			t.Errorf("got %q and error %v, want the later run's result", out, err)
		}
		if _, err := apitest.Echo.Find(t.Context(), s, "unused"); !errors.Is(err, scheduler.ErrNotFound) {
			t.Errorf("unused key: got error %v, want ErrNotFound", err)
		}
	})
}
