package cluster_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/records"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	holding       = scheduler.NewJob[string]("holding") // reports progress, and blocks until the test ends
	holdingRemote = scheduler.NewJob[string]("holding.remote")
	holdingAtSite = scheduler.NewJob[string]("holding.site")
	failingOnAsk  = scheduler.NewJob[string]("failing") // unless its input is empty
	waitingFlow   = scheduler.NewJob[string]("waiting") // for a signal, or else a timer
	notes         = scheduler.NewStream[string]("notes")
)

// A waitingCluster has each kind of waiting work, and does not change while it is queried.
type waitingCluster struct {
	*apitest.SimCluster
	leader    *scheduler.Scheduler
	runs      map[string]scheduler.RunID // by what they wait for
	operation scheduler.RunID
	started   time.Time
}

func waitingHandlers(hold func(context.Context, string) error) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithFunc(holding, hold),
		scheduler.WithFunc(failingOnAsk, func(_ context.Context, text string) error {
			if text == "" {
				return nil
			}
			return errors.New(text)
		}),
		scheduler.WithFunc(waitingFlow, func(ctx context.Context, kind string) error {
			switch kind {
			case "signal":
				if err := errors.Join(scheduler.Publish(ctx, "waiting"), notes.Append(ctx, "first")); err != nil {
					return err
				}
				return apitest.ErrOf(proceed.Receive(ctx, "approval").Wait(ctx))
			case "timer":
				return scheduler.Sleep(ctx, "nap", 24*time.Hour)
			default:
				once := scheduler.Retry(scheduler.Backoff{Attempts: 1})
				return scheduler.Permanent(apitest.ErrOf(failingOnAsk.Step(ctx, "step", "no", once).Wait(ctx)))
			}
		}),
	}
}

// withWaitingCluster runs test on three voters and the observer "o", which has no handlers.
func withWaitingCluster(t *testing.T, test func(c *waitingCluster)) {
	t.Helper()
	var release chan struct{}
	hold := func(ctx context.Context, _ string) error {
		scheduler.Current(ctx).Progress(0.5, "halfway")
		scheduler.Current(ctx).Logger().InfoContext(ctx, "holding")
		select {
		case <-release:
		case <-ctx.Done():
		}
		return nil
	}

	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		opts := []scheduler.Option{scheduler.WithBackups(t.TempDir(), time.Hour, 1), scheduler.WithConcurrency(8)}
		if id == "o" {
			return opts
		}
		return append(opts, waitingHandlers(hold)...)
	}, func(w *apitest.SimCluster) {
		release = make(chan struct{})
		defer close(release)
		time.Sleep(10 * time.Second) // the format level rises
		w.AddObserver("o")
		c := &waitingCluster{SimCluster: w, leader: w.Nodes[w.Leader()], runs: make(map[string]scheduler.RunID), started: time.Now()}

		remotetest.StartWorker(w.T, c.leader, scheduler.WithFunc(holdingRemote, hold))
		defer c.addSiteWork(hold)()
		c.addLimitedWork()
		c.addOtherWork()

		// Without latency, all nodes answer at the same virtual time.
		for from := range w.Nodes {
			for to := range w.Nodes {
				w.Net.SetPath(from, to, sim.LinkConfig{Latency: time.Microsecond})
			}
		}
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(12*time.Minute + 10*time.Second + time.Second/3))) // alerts are raised
		test(c)
	})
}

func (c *waitingCluster) must(err error) {
	c.T.Helper()
	apitest.NoError(c.T, err)
}

func (c *waitingCluster) add(name string, task scheduler.Task[string, scheduler.None], in string, opts ...scheduler.RunOption) {
	c.T.Helper()
	c.runs[name] = apitest.Enqueue(c.T, c.leader, task, in, opts...).ID()
	time.Sleep(time.Second)
}

// addSiteWork adds a run at a connected site, one at an offline site, and one that waits for that.
func (c *waitingCluster) addSiteWork(hold func(context.Context, string) error) (stop func()) {
	network := sim.NewNetwork(1, sim.LinkConfig{})
	stopServer := remotetest.Serve(c.T, network.Host("hub"), "hub:rpc", c.leader, remote.AcceptSites(""))
	var sites []*scheduler.Scheduler
	for _, name := range []string{"online", "offline"} {
		cfg := remote.Config{Name: name, Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(network.Host(name))}
		site, err := scheduler.New(apitest.Quiet, scheduler.WithDataDir(c.T.TempDir()), remote.WithHub(cfg), scheduler.WithFunc(holdingAtSite, hold), scheduler.WithDrainTimeout(0))
		c.must(err)
		c.must(site.Start(c.T.Context()))
		sites = append(sites, site)
		time.Sleep(time.Second)
		c.add(name+" site", holdingAtSite, "", scheduler.Requires("site", name), scheduler.InQueue(name))
	}

	apitest.Shutdown(c.T, sites[1])
	time.Sleep(time.Minute)
	c.add("site to return", holdingAtSite, "", scheduler.Requires("site", "offline"), scheduler.InQueue("offline"))
	return func() {
		apitest.Shutdown(c.T, sites[0])
		stopServer()
	}
}

// addLimitedWork adds, for each limit, a run that reaches it and one that waits.
func (c *waitingCluster) addLimitedWork() {
	daily := scheduler.Rate{N: 1, Per: 24 * time.Hour}
	for name, q := range map[string]scheduler.Queue{
		"order": {Ordered: true}, "limit": {Limit: 1}, "key-limit": {KeyLimit: 1}, "rate": {Rate: daily}, "key-rate": {KeyRate: daily}, "active": {MaxActive: 1},
	} {
		c.must(c.leader.SetQueue(c.T.Context(), name, q))
		c.add("holder of "+name, holding, "", scheduler.InQueue(name), scheduler.Key("customer"))
		c.add(name, holding, "", scheduler.InQueue(name), scheduler.Key("customer"))
	}

	c.must(c.leader.SetTenant(c.T.Context(), "acme", scheduler.Tenant{Limit: 1}))
	c.add("holder of tenant", holding, "", scheduler.ForTenant("acme"))
	c.add("tenant", holding, "", scheduler.ForTenant("acme"))

	c.must(errors.Join(c.leader.SetQueue(c.T.Context(), "paused", scheduler.Queue{Limit: 9}), c.leader.SetTenant(c.T.Context(), "paused", scheduler.Tenant{Limit: 9})))
	c.must(errors.Join(c.leader.PauseQueue(c.T.Context(), "paused"), c.leader.PauseTenant(c.T.Context(), "paused")))
	c.add("paused queue", holding, "", scheduler.InQueue("paused"))
	c.add("paused tenant", holding, "", scheduler.ForTenant("paused"))
}

func (c *waitingCluster) addOtherWork() {
	ctx := c.T.Context()
	c.add("remote worker", holdingRemote, "")
	c.add("label", holding, "", scheduler.Requires("gpu"))
	c.add("resource", holding, "", scheduler.Uses("gpu", 1))
	c.add("delay", holding, "", scheduler.In(time.Hour), scheduler.Unique("delayed"))
	c.add("debounce", holding, "", scheduler.Debounce("burst", time.Hour))
	c.add("pause", holding, "", scheduler.In(time.Minute))
	c.must(c.leader.PauseRun(ctx, c.runs["pause"]))
	c.add("success", failingOnAsk, "")
	c.add("backoff", failingOnAsk, "later", apitest.ExactBackoff(time.Hour, 5))
	c.add("signal", waitingFlow, "signal")
	c.add("timer", waitingFlow, "timer")
	c.add("retry", waitingFlow, "failure")

	c.must(c.leader.SetCalendar(ctx, "holidays", scheduler.Days("2000-12-25")))
	c.must(c.leader.Schedule(ctx, "skipping", scheduler.Cron("*/5 * * * *"), holding.With("", scheduler.InQueue("paused"))))
	c.must(c.leader.Schedule(ctx, "hourly", scheduler.Cron("0 * * * *"), failingOnAsk.With("")))

	c.operation = scheduler.NewRunID()
	operations := records.Open[console.Operation](c.leader, "console.operations")
	c.must(apitest.ErrOf(operations.Put(ctx, c.operation.String(), console.Operation{ID: c.operation, State: "done", Ended: time.Now()}, 0)))
}
