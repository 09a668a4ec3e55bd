package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/cluster"
)

const (
	// peerTimeout limits a request whose response is optional.
	peerTimeout = time.Second

	// slowLeaderTimeout limits the second request to a leader that is still in contact.
	slowLeaderTimeout = 4 * time.Second
)

// ErrLeaderSilent means that there is a leader, but it did not respond to a query in time.
var ErrLeaderSilent = fmt.Errorf("%w: the leader did not respond within %v", cluster.ErrNotLeader, peerTimeout+slowLeaderTimeout)

// errPeerResponse marks a response that this node cannot decode, which is a bug.
var errPeerResponse = errors.New("decode peer response")

// request sends q to a node, or to the leader if node is empty. It logs a response that
// it cannot decode, since some callers treat every error as an unreachable node.
func (p *PeerClient) request(ctx context.Context, node string, q peerRequest) (peerResponse, error) {
	encoded, err := json.Marshal(q)
	if err != nil {
		return peerResponse{}, err
	}
	var received []byte
	if node == "" {
		received, err = p.replica.Raft().Ask(ctx, encoded)
	} else {
		received, err = p.replica.Raft().AskNode(ctx, node, encoded)
	}
	if err != nil {
		return peerResponse{}, err
	}

	var res peerResponse
	if err := json.Unmarshal(received, &res); err != nil {
		p.log.WarnContext(ctx, "cannot decode the response of another node", keyReason, err)
		return peerResponse{}, fmt.Errorf("%w: %w", errPeerResponse, err)
	}
	return res, nil
}

// requestBriefly is like request, but gives up after peerTimeout.
func (p *PeerClient) requestBriefly(ctx context.Context, node string, q peerRequest) (peerResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	return p.request(ctx, node, q)
}

// requestLeader sends a query that has a documented result while there is no leader. In
// that case, hasLeader is false and err is nil. A leader that is merely slow must not look
// the same, so it gets more time, and then the error is [ErrLeaderSilent]. Other errors
// come from the context or from decoding the response.
func (p *PeerClient) requestLeader(ctx context.Context, q peerRequest) (res peerResponse, hasLeader bool, err error) {
	for _, timeout := range []time.Duration{peerTimeout, slowLeaderTimeout} {
		bounded, cancel := context.WithTimeout(ctx, timeout)
		res, err = p.request(bounded, "", q)
		cancel()

		switch {
		case err == nil || errors.Is(err, errPeerResponse):
			return res, true, err
		case !errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil: // this node has stopped
			return res, false, nil
		case p.replica.Historical() || p.replica.Raft().Status().LeaderID == "":
			return res, false, nil
		case ctx.Err() != nil:
			return res, true, fmt.Errorf("%w: %w", cluster.ErrNotLeader, ctx.Err())
		}
	}
	return res, true, ErrLeaderSilent
}
