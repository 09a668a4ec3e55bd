package releasedata_test

import (
	"context"
	"maps"
	"path/filepath"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestHub_GetsOutcomesOfUpgradedSiteAndWorker(t *testing.T) {
	for release, level := range releases {
		if level >= store.Level5 {
			withFixture(t, release, "hub", "hub", upgradeHub)
		}
	}
}

func upgradeHub(t *testing.T, dir string, a *app) {
	clock := apitest.WithClock(apitest.ClockAt(a.written.Taken.Add(time.Second)))
	hub := apitest.Start(t, clock, apitest.Quiet, scheduler.WithDataDir(filepath.Join(dir, "data")),
		scheduler.WithTasks(stocktake.Name(), remit.Name()), scheduler.WithApp("shops", 3), returningSchedule())
	a.written.Fields = maps.Clone(a.written.Fields)
	for _, r := range apitest.Collect(t, hub.Runs(t.Context(), scheduler.RunFilter{Tasks: []string{stocktake.Name()}})) {
		a.written.Fields["run/"+r.ID.String()+"/Options"] = "map[requires:map[site:[]]]" // 0.6.0 stored it, but did not show it
	}
	a.checkSnapshot(t, hub)
	apitest.WantEqual(t, "pause of the restored schedule", apitest.Collect(t, hub.Schedules(t.Context()))[0].Paused, true)
	_, err := remit.Enqueue(t.Context(), hub, "large", scheduler.ForTenant("acme"), scheduler.Uses("gpu", 3))
	apitest.WantErr(t, "run above the resource quota", err, scheduler.ErrInvalid)

	network := sim.NewNetwork(1, sim.LinkConfig{})
	t.Cleanup(remotetest.Serve(t, network.Host("hub"), "hub:rpc", hub, remote.AcceptSites("")))
	config := func(name, dir string) remote.Config {
		return remote.Config{Name: name, Dir: dir, Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(network.Host(name))}
	}
	handle := func(ctx context.Context, in string) (string, error) {
		var checkpoint string
		scheduler.Current(ctx).Resume(&checkpoint)
		return in + " from " + checkpoint, nil
	}
	apitest.Start(t, clock, apitest.Quiet, scheduler.WithDataDir(filepath.Join(dir, "site")),
		remote.WithHub(config("berlin", "")), scheduler.WithHandler(stocktake, handle))

	w, err := remote.NewWorker(config("bank", filepath.Join(dir, "worker")), apitest.Quiet, scheduler.WithHandler(remit, handle))
	noError(t, err)
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	noError(t, w.Run(ctx))

	var results []string
	for _, r := range apitest.Collect(t, hub.Runs(t.Context(), scheduler.RunFilter{})) {
		results = append(results, string(r.Result))
	}
	apitest.WantLines(t, "results", results, `"late before the upgrade"`, `"unreported before the upgrade"`, `"running from halfway"`)
}
