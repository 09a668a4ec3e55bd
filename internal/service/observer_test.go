package service

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/sim"
)

func TestLongObserver_ReportsThatItVotes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Hour) }) // lets the network stop
		network := sim.NewNetwork(1, sim.LinkConfig{Latency: apitest.LinkLatency})
		start := func(id, dir string, c cluster.Config, log *strings.Builder) *scheduler.Scheduler {
			c.Bind = id + ":1"
			c.Secret = apitest.Secret
			c.Network = network.Host(id)
			app := &App{Logger: slog.New(slog.NewTextHandler(log, nil))}
			return apitest.Start(t, app.nodeOptions(&Config{nodeID: id, dataDir: dir, cluster: c})...)
		}
		start("a", t.TempDir(), cluster.Config{}, new(strings.Builder))

		dir := t.TempDir()
		for _, step := range []struct{ observer, reported bool }{{true, false}, {false, false}, {true, true}} {
			var log strings.Builder
			s := start("b", dir, cluster.Config{Join: []string{"a:1"}, Observer: step.observer}, &log)
			time.Sleep(time.Second)
			apitest.NoError(t, s.Shutdown(t.Context()))
			apitest.WantEqual(t, "error logged", strings.Contains(log.String(), "level=ERROR"), step.reported)
		}
	})
}
