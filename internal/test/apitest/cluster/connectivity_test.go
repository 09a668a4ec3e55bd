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

// wall is a network that lets nobody through to one address.
type wall struct {
	cluster.Network
	mu    sync.Mutex // guards all below
	to    string
	conns []net.Conn // that were made
}

func (w *wall) Dial(ctx context.Context, address string) (net.Conn, error) {
	w.mu.Lock()
	closed := w.to == address
	w.mu.Unlock()
	if closed {
		return nil, syscall.EHOSTUNREACH
	}
	conn, err := w.Network.Dial(ctx, address)
	if err == nil {
		w.mu.Lock()
		w.conns = append(w.conns, conn)
		w.mu.Unlock()
	}
	return conn, err
}

// close ends all connections that were made, and lets none be made to the address.
func (w *wall) close(to string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.to = to
	for _, conn := range w.conns {
		_ = conn.Close()
	}
}

// The leader's heartbeats come by connections that the leader makes, calls and runs go by
// those that the follower makes: behind a faulty rule of a firewall it has the one alone.
func TestSeveral_a_follower_that_cannot_reach_the_leader_is_not_well(t *testing.T) {
	apitest.InBubble(t, squares, func(w *apitest.World) {
		t := w.T
		leader, id := w.Leader(), w.Followers()[0]
		w.Stop(id)
		way := &wall{Network: w.Net.Host(id)}
		s := w.Make(id, cluster.Config{Peers: w.Peers(), Network: way})
		if err := s.Start(w.Soon(time.Minute)); err != nil {
			t.Fatal(err)
		}
		way.close(leader + ":1")
		time.Sleep(10 * time.Second)
		if h := s.Health(t.Context()); h.OK || h.Leader != leader || !strings.Contains(strings.Join(h.Reasons, "; "), "no route to host") {
			t.Errorf("health: got %+v, want one that says that the leader cannot be reached", h)
		}
		way.close("")
		time.Sleep(10 * time.Second)
		if h := s.Health(t.Context()); !h.OK {
			t.Errorf("health once the way is free: got %+v", h)
		}
	})
}

func TestSeveral_a_member_with_another_secret_says_so(t *testing.T) {
	apitest.InBubble(t, squares, func(w *apitest.World) {
		t := w.T
		id := w.Followers()[0]
		w.Stop(id)
		s := w.Make(id, cluster.Config{Peers: w.Peers(), Secret: "another one than the others have"})
		if err := s.Start(w.Soon(10 * time.Second)); err == nil || !strings.Contains(err.Error(), "do not have the same Secret") {
			t.Errorf("start: got %v, want one that tells why", err)
		}
	})
}
