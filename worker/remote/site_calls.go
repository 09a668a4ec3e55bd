package remote

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/site/forward"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// An announcingStream is a Work stream that also carries the tickets of forwarded requests.
type announcingStream struct {
	pb.Workers_WorkServer
	sending chansync.Locker
}

func (s *announcingStream) Send(m *pb.FromLeader) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	return s.Workers_WorkServer.Send(m)
}

// attach makes the stream the link to a site until ctx is done.
func (s *announcingStream) attach(ctx context.Context, router *forward.Router, session uint64, acceptsCalls bool) {
	context.AfterFunc(ctx, router.Attach(session, func(t forward.Ticket) forward.LinkState {
		if !acceptsCalls {
			return forward.Outdated
		}
		if t.ID == "" {
			return forward.Online
		}
		if err := s.Send(&pb.FromLeader{Frame: &pb.FromLeader_SiteCall{SiteCall: siteCallOf(t)}}); err != nil {
			return forward.Offline
		}
		return forward.Online
	}))
}

type siteCallsServer struct {
	pb.UnimplementedSiteCallsServer
	*service
}

func (s siteCallsServer) Exchange(ctx context.Context, q *pb.ExchangeRequest) (*pb.ExchangeResponse, error) {
	ses, err := s.workerSession(ctx, q.Call.GetSession())
	if err == nil {
		err = s.admitAs(ctx, Access{Method: "Work", Worker: ses.Node, Tasks: ses.Tasks})
	}
	if err != nil {
		return nil, statusOf(err)
	}

	var m forward.Message
	if err := json.Unmarshal(q.Control, &m); err != nil {
		return nil, statusOf(fmt.Errorf("decode control: %v: %w", err, scheduler.ErrInvalid))
	}
	m.Ticket, m.Data = toTicket(q.Call), q.Data
	reply, err := s.node.SiteCalls.Deliver(ctx, &m)
	if err != nil {
		return nil, statusOf(err)
	}
	encoded, err := json.Marshal(reply)
	return &pb.ExchangeResponse{Reply: encoded}, err
}

// exchange sends a site's message to its hub. Unlike invoke, it never fails over, which
// would interrupt the delivery of outcomes.
func (n *failoverConn) exchange(ctx context.Context, m *forward.Message) (reply forward.Reply, _ error) {
	conn, err := n.current()
	if err != nil {
		return reply, err
	}
	control := *m
	control.Ticket, control.Data = forward.Ticket{}, nil
	encoded, err := json.Marshal(control)
	if err != nil {
		return reply, err
	}

	res, err := pb.NewSiteCallsClient(conn).Exchange(ctx, &pb.ExchangeRequest{Call: siteCallOf(m.Ticket), Control: encoded, Data: m.Data})
	if err == nil {
		err = json.Unmarshal(res.Reply, &reply)
	}
	return reply, err
}

func siteCallOf(t forward.Ticket) *pb.SiteCall {
	return &pb.SiteCall{Session: t.Session, Node: t.Node, Id: t.ID}
}

func toTicket(c *pb.SiteCall) forward.Ticket {
	return forward.Ticket{Session: c.GetSession(), Node: c.GetNode(), ID: c.GetId()}
}
