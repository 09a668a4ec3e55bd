package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/worker/remote"
)

var nightlyReport = scheduler.NewJob[time.Duration]("report")

func writeReport(ctx context.Context, takes time.Duration) error {
	clock.Sleep(ctx, takes)
	return context.Cause(ctx)
}

// simulateNight runs a batch of 24 schedules on autoscaled workers that have eight slots
// and take two minutes to start. It returns the longest delay of a run, and the size of
// the fleet for each minute from eight before the batch to seven after.
func simulateNight(t *testing.T, lead time.Duration) (late time.Duration, sizes []int) {
	const slots, startup = 8, 2 * time.Minute
	s := apitest.Start(t, scheduler.WithTasks(nightlyReport.Name()))
	network := sim.NewNetwork(1, sim.LinkConfig{})
	stopServing := remotetest.Serve(t, network.Host("node"), "node:rpc", s)
	defer stopServing()
	for i := range 24 {
		apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("report", i), scheduler.Cron("8 0 * * *"), nightlyReport.With(90*time.Second)))
	}
	due := time.Now().Add(8 * time.Minute)

	var running sync.WaitGroup
	defer running.Wait()
	all, stopAll := context.WithCancel(t.Context())
	defer stopAll()
	launch := func() context.CancelFunc {
		name := scheduler.NewRunID().String()
		config := remote.Config{Name: name, Addresses: []string{"passthrough:///node:rpc"}, Dial: remotetest.Dial(network.Host(name))}
		w, err := remote.NewWorker(config, apitest.Quiet, scheduler.WithConcurrency(slots), scheduler.WithFunc(nightlyReport, writeReport))
		apitest.NoError(t, err)
		ctx, stop := context.WithCancel(all)
		running.Go(func() {
			if clock.Sleep(ctx, startup) {
				_ = w.Run(ctx) // it ends by being canceled
			}
		})
		return stop
	}

	var workers []context.CancelFunc
	time.Sleep(10 * time.Second)
	for range 16 {
		demand, err := s.DemandAhead(t.Context(), lead)
		apitest.NoError(t, err)
		want := max((demand[0].Slots(time.Minute)+slots-1)/slots, 1)
		for len(workers) < want {
			workers = append(workers, launch())
		}
		for _, stop := range workers[want:] {
			stop()
		}
		workers = workers[:want]
		sizes = append(sizes, want)
		time.Sleep(time.Minute)
	}

	runs := apitest.Collect(t, s.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}))
	apitest.WantEqual(t, "succeeded runs", len(runs), 24)
	for _, r := range runs {
		late = max(late, r.Started.Sub(due))
	}
	t.Logf("lead %v: the last run started %v late; workers by minute: %v", lead, late, sizes)
	return late, sizes
}

func TestLongAutoscaling_NightlyBatchStartsOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if late, _ := simulateNight(t, 0); late < 2*time.Minute {
			t.Errorf("without a lead time, the batch was only %v late", late)
		}
	})
	synctest.Test(t, func(t *testing.T) {
		late, sizes := simulateNight(t, 5*time.Minute)
		if late > time.Second {
			t.Errorf("the batch was %v late", late)
		}
		apitest.WantEqual(t, "workers by minute", sizes, []int{1, 1, 1, 3, 3, 3, 3, 3, 3, 3, 1, 1, 1, 1, 1, 1})
	})
}

func TestLongDemandAhead_KeepsDurationsAcrossLeaders(t *testing.T) {
	options := func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithFunc(nightlyReport, writeReport)}
	}
	apitest.RunSimCluster(t, options, func(w *apitest.SimCluster) {
		t, old, others := w.T, w.Leader(), w.Followers()
		apitest.Wait(t, apitest.Enqueue(t, w.Nodes[old], nightlyReport, 10*time.Second))
		apitest.Enqueue(t, w.Nodes[old], nightlyReport, 0, scheduler.In(4*time.Minute))
		w.Stop(old)
		time.Sleep(5 * time.Second)

		for _, id := range others {
			got, err := w.Nodes[id].DemandAhead(t.Context(), 5*time.Minute)
			apitest.NoError(t, err)
			apitest.WantEqual(t, "upcoming work on "+id, got[0].UpcomingWork.Round(time.Second), 10*time.Second)
		}
	})
}
