package remote

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/status"

	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A nodeLink holds the connections to one address, and the tries in flight on them.
// After a failover it stays open until those have ended.
type nodeLink struct {
	index int // in failoverConn.addresses
	calls *grpc.ClientConn

	// The rest is guarded by failoverConn.mu.
	work        *grpc.ClientConn // created lazily
	tries       map[*callTry]struct{}
	peer        net.Addr           // sender of the last response, or nil
	silentSince time.Time          // zero unless a try has awaited a response since the last one
	stopWatch   context.CancelFunc // nil unless failoverConn.watch is running
}

// A callTry is one try of a call.
type callTry struct {
	link   *nodeLink
	kind   tryKind
	cancel context.CancelFunc
}

// A tryKind determines which failovers interrupt a try, so that it is repeated on
// the next node.
type tryKind uint8

const (
	pinnedTry     tryKind = iota // none, once it may have been sent
	repeatableTry                // those from a node that stopped responding
	waitingTry                   // all, because it only waits for an event
)

// kindOf returns the kind of a repeatable call's first try.
func kindOf(method string) tryKind {
	switch method {
	case pb.Runs_Await_FullMethodName, pb.RunLookup_Watch_FullMethodName, pb.Streams_ReadStream_FullMethodName, pb.WorkflowUpdates_AwaitReply_FullMethodName:
		return waitingTry
	}
	return repeatableTry
}

// after returns the kind of the try that follows err. Each interruption makes the next
// less likely, because the call's own transfer may be what delays the probes.
func (k tryKind) after(err error) tryKind {
	if k > pinnedTry && status.Code(err) == codes.Canceled {
		return k - 1
	}
	return k
}

// beginTry registers a try on the selected node. The caller must call endTry.
func (n *failoverConn) beginTry(ctx context.Context, kind tryKind, cancel context.CancelFunc) (*callTry, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l, err := n.selectedLocked()
	if err != nil {
		return nil, err
	}

	try := &callTry{l, kind, cancel}
	l.tries[try] = struct{}{}
	if l.silentSince.IsZero() {
		l.silentSince = time.Now()
	}
	if l.stopWatch == nil && l.work == nil { // a Work stream has its own heartbeats
		n.startWatchLocked(ctx, l)
	}
	return try, nil
}

// recordProgress notes that a streaming try received a message.
func (n *failoverConn) recordProgress(try *callTry) {
	n.mu.Lock()
	defer n.mu.Unlock()
	try.link.resetSilenceLocked()
}

// setKind changes the kind of a streaming try in progress.
func (n *failoverConn) setKind(try *callTry, kind tryKind) {
	n.mu.Lock()
	defer n.mu.Unlock()
	try.kind = kind
}

// endTry unregisters a try. from is the sender of its response, or nil.
func (n *failoverConn) endTry(try *callTry, from net.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := try.link
	delete(l.tries, try)
	if from != nil {
		if l.peer == nil {
			n.confirm(l.calls, from)
		}
		l.peer = from
		delete(n.failures, l.index)
		l.resetSilenceLocked()
	}
	if l != n.selected && len(l.tries) == 0 {
		n.closeLinkLocked(l)
	}
}

func (l *nodeLink) resetSilenceLocked() {
	l.silentSince = time.Time{}
	if len(l.tries) > 0 {
		l.silentSince = time.Now()
	}
}

// selectedLocked returns the link for new calls, and creates it if necessary.
func (n *failoverConn) selectedLocked() (*nodeLink, error) {
	if n.closed {
		return nil, errClosed
	}
	if n.selected == nil {
		conn, err := grpc.NewClient(n.addresses[n.next], n.options...)
		if err != nil {
			return nil, err
		}
		n.selectLocked(n.next, conn)
	}
	return n.selected, nil
}

func (n *failoverConn) selectLocked(index int, conn *grpc.ClientConn) {
	n.selected = &nodeLink{index: index, calls: conn, tries: make(map[*callTry]struct{})}
	n.links[n.selected] = struct{}{}
	n.next = (index + 1) % len(n.addresses)
}

// retireLocked deselects the link, and interrupts its tries of at least the given kind.
// A worker's link is closed at once, because its results must follow its stream.
func (n *failoverConn) retireLocked(interrupt tryKind) {
	l := n.selected
	n.selected = nil
	if l.stopWatch != nil {
		l.stopWatch()
	}

	neverConnected := l.peer == nil && l.calls.GetState() != connectivity.Ready
	if len(l.tries) == 0 || l.work != nil || neverConnected {
		n.closeLinkLocked(l)
		return
	}
	for try := range l.tries {
		if try.kind >= interrupt {
			try.cancel()
		}
	}
}

// closeLinkLocked closes l in the background, since gRPC waits for a lookup in
// progress and for a full socket.
func (n *failoverConn) closeLinkLocked(l *nodeLink) {
	if _, open := n.links[l]; !open {
		return
	}
	delete(n.links, l)
	for try := range l.tries {
		try.cancel()
	}
	for _, conn := range []*grpc.ClientConn{l.calls, l.work} {
		if conn != nil {
			n.background.Go(func() { _ = conn.Close() }) // fails only if already closed
		}
	}
}
