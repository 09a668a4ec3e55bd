package cluster_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

func TestLongBootClock_HoldsDelayedRunsUntilSynchronized(t *testing.T) {
	t.Run("single node", func(t *testing.T) { testBootClock(t, apitest.Start) })
	t.Run("cluster of one", func(t *testing.T) {
		testBootClock(t, func(t *testing.T, opts ...scheduler.Option) *scheduler.Scheduler {
			return apitest.Start(t, append(opts, scheduler.WithCluster(cluster.Config{
				ID: "a", Bind: "a:1", Peers: []cluster.Peer{{ID: "a", Address: "a:1"}},
				Secret: apitest.Secret, Network: sim.NewNetwork(1, sim.LinkConfig{}).Host("a"),
			}))...)
		})
	})
}

func testBootClock(t *testing.T, start func(*testing.T, ...scheduler.Option) *scheduler.Scheduler) {
	const day = 24 * time.Hour
	for name, tt := range map[string]struct {
		syncedBefore, syncsAfter bool
		correction, wait         time.Duration // a minute after the restart
		want                     scheduler.RunState
	}{
		"clock was wrong":        {true, true, -3 * day, 5 * time.Minute, scheduler.Scheduled},
		"clock was right":        {true, true, 0, 2 * time.Second, scheduler.Succeeded},
		"never synchronizes":     {true, false, 0, 61 * time.Second, scheduler.Succeeded},
		"was never synchronized": {false, false, 0, 0, scheduler.Succeeded},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := apitest.ClockAt(apitest.Epoch)
				c.SetSynchronised(tt.syncedBefore)
				opts := []scheduler.Option{scheduler.WithDataDir(t.TempDir()), apitest.WithClock(c), scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
				s := start(t, opts...)
				delayed := []scheduler.RunID{
					apitest.Enqueue(t, s, apitest.Echo, "", scheduler.In(day)).ID(),
					apitest.Enqueue(t, s, apitest.Echo, "", scheduler.At(c.Now().Add(day))).ID(),
				}
				apitest.Shutdown(t, s)

				c.Step(3 * day)
				c.SetSynchronised(false)
				s = start(t, opts...)
				fresh := apitest.Enqueue(t, s, apitest.Echo, "")
				time.Sleep(time.Minute)
				apitest.WantState(t, s, fresh.ID(), scheduler.Succeeded)
				for _, id := range delayed {
					if e, err := s.Explain(t.Context(), id); err != nil || (e.Reason == message.AwaitingClockSync) != tt.syncedBefore {
						t.Errorf("Explain = %q, %v, want held = %v", e.Reason, err, tt.syncedBefore)
					}
				}

				c.Step(tt.correction)
				c.SetSynchronised(tt.syncsAfter)
				time.Sleep(tt.wait)
				for _, id := range delayed {
					apitest.WantState(t, s, id, tt.want)
				}
			})
		})
	}
}
