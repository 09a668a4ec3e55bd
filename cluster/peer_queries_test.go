package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store/memstore"
)

func TestLongNode_AskNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &simCluster{testCluster: newTestCluster(t)}
		ids := []string{"a", "b", "c"}
		var queried atomic.Int32
		c.peers = simPeers(ids...)
		for _, id := range ids {
			cfg := cluster.Config{Peers: c.peers, Bind: id + ":1", Network: c.net.Host(id)}
			c.nodes[id] = start(t, cluster.Setup{
				ID: id, Storage: memstore.New(memstore.Options{}), Cluster: &cfg,
				OnAsk: func(query []byte) ([]byte, error) {
					queried.Add(1)
					switch string(query) {
					case "slow":
						time.Sleep(3 * time.Second)
					case "too much":
						return nil, &cluster.OverloadedError{What: "questions"}
					}
					return fmt.Appendf(nil, "%s to %s", id, query), nil
				},
			})
		}
		c.ready(ids...)
		ask := func(from, to, query string) {
			t.Helper()
			got, err := c.nodes[from].AskNode(t.Context(), to, []byte(query))
			if want := to + " to " + query; err != nil || string(got) != want {
				t.Errorf("query from %s to %s: got %q, %v; want %q", from, to, got, err, want)
			}
		}
		for _, from := range ids {
			for _, to := range ids {
				ask(from, to, "x")
			}
		}
		time.Sleep(time.Minute) // idle connections close
		ask("a", "b", "y")

		var slow sync.WaitGroup // slow queries must not block others
		for range 20 {
			slow.Go(func() { ask("a", "b", "slow") })
		}
		started := time.Now()
		ask("a", "b", "z")
		if took := time.Since(started); took > time.Second {
			t.Errorf("query behind slow ones took %v", took)
		}
		slow.Wait()

		ask("a", "b", "w")
		time.Sleep(9 * time.Second) // just before the idle timeout
		queried.Store(0)
		ask("a", "b", "slow")
		if _, err := c.nodes["a"].AskNode(t.Context(), "b", []byte("too much")); !errors.Is(err, cluster.ErrOverloaded) {
			t.Errorf("overloaded peer: %v", err)
		}
		if n := queried.Load(); n != 2 {
			t.Errorf("OnAsk calls = %d, want 2", n)
		}

		c.partition("b", true)
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		if _, err := c.nodes["a"].AskNode(ctx, "b", []byte("x")); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("partitioned peer: %v", err)
		}
		cancel()
		if _, err := c.nodes["a"].AskNode(t.Context(), "d", []byte("x")); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("unknown peer: %v", err)
		}
		c.net.Heal()
		ask("a", "b", "after the cut")
		c.stop("b")
		if _, err := c.nodes["a"].AskNode(t.Context(), "b", []byte("x")); err == nil {
			t.Error("query to a stopped node succeeded")
		}
		for id := range c.nodes {
			c.stop(id)
		}
		time.Sleep(time.Minute) // let Raft's goroutines exit
	})
}
