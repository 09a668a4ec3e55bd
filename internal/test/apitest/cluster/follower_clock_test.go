package cluster_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

// hourly is a custom trigger.
type hourly struct{}

func (hourly) Next(t time.Time) time.Time { return t.Truncate(time.Hour).Add(time.Hour) }

// A follower's clock may be wrong, so calls must not depend on it.
func TestLongFollower_ComputesTicksWithLeaderClock(t *testing.T) {
	for _, off := range []time.Duration{3 * time.Hour, -3 * time.Hour} {
		clocks := make(map[string]*sim.Clock)
		apitest.RunSimCluster(t, func(id string) []scheduler.Option {
			clocks[id] = sim.NewClock()
			return append(squares(id), apitest.WithClock(clocks[id]),
				scheduler.WithTrigger("hourly", func(json.RawMessage) (cron.Schedule, error) { return hourly{}, nil }))
		}, func(w *apitest.SimCluster) {
			t := w.T
			id := w.Followers()[0]
			clocks[id].Step(off)
			time.Sleep(10 * time.Second) // let the follower measure its offset
			apitest.NoError(t, w.Nodes[id].Schedule(t.Context(), "hourly", scheduler.Custom("hourly", nil), square.With(2)))
			for sc, err := range w.Nodes[w.Leader()].Schedules(scheduler.Linearizable(t.Context())) {
				if want := apitest.Epoch.Add(time.Hour); err != nil || !sc.Next.Equal(want) {
					t.Errorf("clock off by %v: first tick = %v, %v, want %v", off, sc.Next, err, want)
				}
			}
			n, err := w.Nodes[id].Backfill(t.Context(), "hourly", apitest.Epoch.Add(-2*time.Hour), apitest.Epoch.Add(5*time.Hour), 0)
			if n != 3 || err != nil {
				t.Errorf("clock off by %v: backfilled %d ticks, %v, want 3", off, n, err)
			}
		})
	}
}
