package remote

import (
	"context"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/peer"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A call's deadline cannot tell a slow call from a vanished node. So a client
// measures a node's silence across calls, and then probes, in this order:
//
//  1. the connection in use, which responds if the calls are only slow
//  2. a new connection to the same address, which responds if the first one is
//     broken or full
//  3. all other addresses or, if there is only one, more connections to it,
//     since a name or a load balancer may lead to other nodes
//
// The first to respond gets the next calls. If none does, nothing changes.
const (
	silenceLimit   = 1500 * time.Millisecond // before step 1
	reconnectDelay = time.Second             // from step 1 to 2, if connected
	failoverDelay  = 750 * time.Millisecond  // from step 2 to 3

	// switchDelay lets the connection in use respond too, as it does when an election ends.
	switchDelay = 250 * time.Millisecond

	redials        = 8 // of a single address
	redialInterval = 200 * time.Millisecond
)

// probeRun is the zero ID, which no run has. Reading it needs no authorization.
var probeRun scheduler.RunID

func (n *failoverConn) startWatchLocked(ctx context.Context, l *nodeLink) {
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx)) // its values may hold credentials
	l.stopWatch = stop
	n.background.Go(func() {
		defer stop()
		n.watch(ctx, l)
	})
}

// watch probes l whenever it is silent, until no response is due or ctx is done.
func (n *failoverConn) watch(ctx context.Context, l *nodeLink) {
	for wait := silenceLimit; clock.Sleep(ctx, wait); {
		n.mu.Lock()
		since := l.silentSince
		if since.IsZero() || l.work != nil {
			l.stopWatch = nil
			n.mu.Unlock()
			return
		}
		n.mu.Unlock()

		wait = silenceLimit - time.Since(since)
		if wait <= 0 {
			n.probeNodes(ctx, l, since)
			wait = silenceLimit
		}
	}
}

// probeNodes runs one round of probes for a link that has been silent since the given time.
func (n *failoverConn) probeNodes(ctx context.Context, l *nodeLink, since time.Time) {
	ctx, finish := context.WithTimeout(ctx, callTimeout)
	defer finish()

	var probes sync.WaitGroup
	probes.Go(func() {
		if probeNode(ctx, l.calls) != nil {
			finish()
		}
	})
	count := len(n.addresses)
	if count == 1 {
		count += redials
	}
	for i := range count {
		index := i % len(n.addresses)
		address, delay := n.addresses[index], time.Duration(i-index)*redialInterval
		if l.calls.GetState() == connectivity.Ready {
			delay += reconnectDelay
		}
		if index != l.index {
			delay += failoverDelay
		}
		probes.Go(func() {
			if !clock.Sleep(ctx, delay) {
				return
			}
			conn, err := grpc.NewClient(address, n.options...)
			if err != nil {
				return // newFailoverConn validated the address
			}
			from := probeNode(ctx, conn)
			if from != nil && clock.Sleep(ctx, switchDelay) {
				finish()
				if n.replace(l, since, index, conn, from) {
					return
				}
			}
			_ = conn.Close()
		})
	}
	probes.Wait()

	n.mu.Lock()
	defer n.mu.Unlock()
	l.resetSilenceLocked()
}

// replace selects conn, on which from responded, unless l has responded or been
// replaced meanwhile. It reports whether it took ownership of conn.
func (n *failoverConn) replace(l *nodeLink, since time.Time, index int, conn *grpc.ClientConn, from net.Addr) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if l != n.selected || l.work != nil || !l.silentSince.Equal(since) {
		return false
	}

	sameNode := index == l.index && l.peer != nil && l.peer.String() == from.String()
	if sameNode {
		n.retireLocked(waitingTry) // a large message may be crossing a slow link
	} else {
		n.retireLocked(repeatableTry)
	}
	n.selectLocked(index, conn)
	n.selected.peer = from
	n.confirm(conn, from)
	return true
}

// probeNode returns the address of the node that responds on conn, or nil. A rejection
// is a response. The probe reads a run that does not exist, which a node
// cannot do while it is cut off from the leader.
func probeNode(ctx context.Context, conn *grpc.ClientConn) net.Addr {
	var from peer.Peer
	_, err := pb.NewRunsClient(conn).Get(ctx, &pb.RunRequest{Run: probeRun[:]}, grpc.Peer(&from))
	if err != nil && shouldFailOver(errorOf(err)) {
		return nil
	}
	return from.Addr
}
