package cluster_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func wantHealthReason(t *testing.T, s *scheduler.Scheduler, part string, want bool) {
	t.Helper()
	if reasons := s.Health(t.Context()).Reasons; strings.Contains(strings.Join(reasons, "\n"), part) != want {
		t.Errorf("Health reasons = %q, want contains %q = %v", reasons, part, want)
	}
}

func TestLongHealth_ReportsUndeliveredResults(t *testing.T) {
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		if id != "a" {
			return nil
		}
		return []scheduler.Option{scheduler.WithHandler(apitest.Echo, func(context.Context, string) (string, error) {
			time.Sleep(2 * time.Second)
			return "", nil
		})}
	}, func(w *apitest.SimCluster) {
		s := w.Nodes["a"]
		apitest.Enqueue(w.T, s, apitest.Echo, "")
		time.Sleep(time.Second)
		w.Isolate("a")
		time.Sleep(5 * time.Second)
		wantHealthReason(w.T, s, "stalled", false)
		time.Sleep(10 * time.Second)
		wantHealthReason(w.T, s, "worker is stalled: reporting results", true)

		w.Net.Heal()
		time.Sleep(20 * time.Second)
		wantHealthReason(w.T, s, "stalled", false)
	})
}

func TestHealth_ReportsUnstoredRunLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := apitest.Start(t, scheduler.WithDataDir(dir), scheduler.WithHandler(apitest.Echo, func(ctx context.Context, _ string) (string, error) {
			scheduler.Current(ctx).Logger().Info("hello")
			return "", nil
		}))
		obstacle := filepath.Join(dir, "logs.db") // created on first use
		apitest.NoError(t, os.Mkdir(obstacle, 0o700))
		apitest.Enqueue(t, s, apitest.Echo, "")
		time.Sleep(15 * time.Second)
		wantHealthReason(t, s, "worker is stalled: storing run logs", true)

		apitest.NoError(t, os.Remove(obstacle))
		time.Sleep(time.Minute)
		wantHealthReason(t, s, "stalled", false)
	})
}

// An egressFirewall can reject a node's outgoing connections.
type egressFirewall struct {
	cluster.Network
	blocking atomic.Bool
}

func (f *egressFirewall) Dial(ctx context.Context, address string) (net.Conn, error) {
	if f.blocking.Load() {
		return nil, os.ErrPermission
	}
	return f.Network.Dial(ctx, address)
}

// The leader opens the replication connection, so the follower otherwise looks healthy.
func TestLongHealth_ReportsWorkerWithoutSession(t *testing.T) {
	apitest.RunSimCluster(t, func(string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(apitest.Echo, apitest.Echoes)}
	}, func(w *apitest.SimCluster) {
		id := w.Followers()[0]
		w.Stop(id)
		firewall := &egressFirewall{Network: w.Net.Host(id)}
		s := w.NewNode(id, cluster.Config{Peers: w.Peers(), Network: firewall})
		apitest.NoError(w.T, s.Start(w.T.Context()))

		time.Sleep(time.Second) // virtual time; a dial in flight would escape both firewall and reset
		firewall.blocking.Store(true)
		w.Net.Reset(id, w.Leader())
		time.Sleep(5 * time.Second)
		wantHealthReason(w.T, s, "stalled", false)
		time.Sleep(10 * time.Second)
		wantHealthReason(w.T, s, "worker is stalled: no session with the leader", true)

		firewall.blocking.Store(false)
		time.Sleep(20 * time.Second)
		wantHealthReason(w.T, s, "stalled", false)
	})
}
