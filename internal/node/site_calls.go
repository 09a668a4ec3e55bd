package node

import (
	"context"
	"sync"
	"sync/atomic"

	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/store"
)

// SiteCalls joins the routers of a hub's nodes, so that each can forward requests to every
// site. At a site, it holds the grant.
type SiteCalls struct {
	Router forward.Router
	Grant  atomic.Pointer[forward.Grant]

	peers *PeerClient
}

// Do forwards c to the named site. Errors include [store.ErrNotFound] and those of
// [forward.Router.Do].
func (s *SiteCalls) Do(ctx context.Context, site string, c *forward.Call) error {
	r := s.peers.replica
	if err := r.Check(); err != nil {
		return err
	}
	var ses store.Session
	known, err := r.CheckCaughtUp(ctx, func(st *store.State) (ok bool) {
		ses, ok = st.Site(site)
		return ok
	})
	if err != nil {
		return err
	}
	if !known {
		return store.ErrNotFound
	}
	return s.Router.Do(ctx, forward.Ticket{Session: ses.ID, Node: r.ID()}, c, s.announce)
}

// announce offers t to every node, because only the one with the site's stream records it.
func (s *SiteCalls) announce(ctx context.Context, t forward.Ticket) forward.LinkState {
	state := s.Router.Announce(t)
	if state == forward.Online {
		return state
	}

	var requests sync.WaitGroup
	defer requests.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	others := s.peers.replica.OtherNodes()
	states := make(chan forward.LinkState, len(others)) // so that no request blocks
	for _, node := range others {
		requests.Go(func() {
			res, _ := s.peers.requestBriefly(ctx, node, peerRequest{SiteTicket: &t}) // an unreachable node offers no link
			states <- res.SiteLink
		})
	}
	for i := 0; i < len(others) && state != forward.Online; i++ {
		state = max(state, <-states)
	}
	return state
}

// Deliver passes a site's message to the node that holds its request.
func (s *SiteCalls) Deliver(ctx context.Context, m *forward.Message) (forward.Reply, error) {
	res, err := s.peers.request(ctx, m.Ticket.Node, peerRequest{SiteMessage: m})
	return res.SiteReply, err
}

// Access returns what this site grants its hub.
func (s *SiteCalls) Access() string {
	if grant := s.Grant.Load(); grant != nil {
		return grant.Access
	}
	return "none"
}
