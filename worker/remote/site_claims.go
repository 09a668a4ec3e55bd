package remote

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler/internal/site"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

type siteClaimsServer struct {
	pb.UnimplementedSiteClaimsServer
	*service
}

func (s siteClaimsServer) ClaimRuns(ctx context.Context, q *pb.ClaimRunsRequest) (*pb.ClaimRunsResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	ses, err := s.admitSite(ctx, q.Session, q.Cluster)
	if err != nil {
		return nil, statusOf(err)
	}

	req := &site.ClaimRequest{Session: site.Session{ID: ses.ID}, Leases: decodeHubLeases(q.Leases), List: q.List, After: runID(q.After)}
	for _, id := range q.Copies {
		req.Copies = append(req.Copies, runID(id))
	}
	res, err := s.hub.Claim(ctx, ses.Node, req)
	if err != nil {
		return nil, statusOf(err)
	}

	out := &pb.ClaimRunsResponse{Ended: encodeHubLeases(res.Ended)}
	for _, r := range res.Held {
		out.Held = append(out.Held, &pb.HeldRun{Run: r.ID[:], Created: r.Created, Retries: r.More.Revived})
	}
	return out, nil
}

// Claim implements [site.Transport].
func (t hubTransport) Claim(ctx context.Context, q *site.ClaimRequest) (site.ClaimResponse, error) {
	req := &pb.ClaimRunsRequest{Session: q.Session.ID, Cluster: q.Session.Hub, Leases: encodeHubLeases(q.Leases), List: q.List, After: q.After[:]}
	for _, id := range q.Copies {
		req.Copies = append(req.Copies, id[:])
	}
	res := new(pb.ClaimRunsResponse)
	const timeout = 2 * time.Minute // the response may queue behind assignments; a broken link cancels ctx sooner
	_, err := t.worker.client.nodes.invoke(ctx, timeout, pb.SiteClaims_ClaimRuns_FullMethodName, req, res)
	if status.Code(err) == codes.Unimplemented { // a hub of an older release
		return site.ClaimResponse{}, nil
	}

	out := site.ClaimResponse{Ended: decodeHubLeases(res.Ended)}
	for _, r := range res.Held {
		out.Held = append(out.Held, &store.Run{ID: runID(r.Run), Created: r.Created, More: &store.RunMore{Revived: r.Retries}})
	}
	return out, err
}

func encodeHubLeases(leases []store.HubLease) (out []*pb.Lease) {
	for _, l := range leases {
		out = append(out, &pb.Lease{Run: l.Run[:], Fence: l.Fence})
	}
	return out
}

func decodeHubLeases(leases []*pb.Lease) (out []store.HubLease) {
	out = slices.Grow(out, len(leases))
	for _, l := range leases {
		out = append(out, store.HubLease{Run: runID(l.Run), Fence: l.Fence})
	}
	return out
}
