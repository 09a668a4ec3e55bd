package cluster_test

import (
	"context"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// firewall is a network that blocks one address.
type firewall struct {
	cluster.Network
	mu    sync.Mutex // guards the fields below
	to    string
	conns []net.Conn
}

func (f *firewall) Dial(ctx context.Context, address string) (net.Conn, error) {
	f.mu.Lock()
	closed := f.to == address
	f.mu.Unlock()
	if closed {
		return nil, syscall.EHOSTUNREACH
	}
	conn, err := f.Network.Dial(ctx, address)
	if err == nil {
		f.mu.Lock()
		f.conns = append(f.conns, conn)
		f.mu.Unlock()
	}
	return conn, err
}

// block closes all connections and rejects new ones to the address.
func (f *firewall) block(to string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.to = to
	for _, conn := range f.conns {
		_ = conn.Close()
	}
}

// Heartbeats arrive on connections that the leader dials, while calls and runs use
// connections that the follower dials. A bad firewall rule can block only the latter.
func TestLongHealth_FollowerCannotDialLeader(t *testing.T) {
	apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
		t := w.T
		leader, id := w.Leader(), w.Followers()[0]
		w.Stop(id)
		network := &firewall{Network: w.Net.Host(id)}
		s := w.NewNode(id, cluster.Config{Peers: w.Peers(), Network: network})
		apitest.NoError(t, s.Start(w.Timeout(time.Minute)))
		network.block(leader + ":1")
		time.Sleep(10 * time.Second)
		if h := s.Health(t.Context()); h.OK || h.Leader != leader || !strings.Contains(strings.Join(h.Reasons, "; "), "no route to host") {
			t.Errorf("Health() = %+v, want an unreachable leader", h)
		}
		network.block("")
		time.Sleep(10 * time.Second)
		if h := s.Health(t.Context()); !h.OK {
			t.Errorf("Health() after unblocking = %+v, want OK", h)
		}
	})
}

func TestLongStart_ReportsSecretMismatch(t *testing.T) {
	apitest.RunSimCluster(t, squares, func(w *apitest.SimCluster) {
		t := w.T
		id := w.Followers()[0]
		w.Stop(id)
		s := w.NewNode(id, cluster.Config{Peers: w.Peers(), Secret: "a secret the others do not have"})
		if err := s.Start(w.Timeout(10 * time.Second)); err == nil || !strings.Contains(err.Error(), "do not have the same CLUSTER_SECRET") {
			t.Errorf("Start() = %v, want a secret mismatch", err)
		}
	})
}
