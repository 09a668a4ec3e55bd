package remote

import (
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A lookupClient implements [bridge.RunLookup] over RPC.
type lookupClient struct{ nodes *failoverConn }

func (c lookupClient) FindByKey(ctx context.Context, q node.KeyQuery) (store.RunID, error) {
	if err := q.Validate(); err != nil { // a request cannot carry invalid UTF-8
		return store.RunID{}, err
	}
	res := new(pb.FindResponse)
	err := c.invoke(ctx, pb.RunLookup_Find_FullMethodName, &pb.FindRequest{Task: q.Task, Key: q.Key, Tenant: q.Tenant}, res)
	return runID(res.Run), err
}

func (c lookupClient) NextState(ctx context.Context, after workflowops.WatchCursor) (change workflowops.StateChange[scheduler.Run], _ error) {
	res := new(pb.WatchResponse)
	if err := c.invoke(ctx, pb.RunLookup_Watch_FullMethodName, encodeCursor(after), res); err != nil {
		return change, err
	}
	change.Cursor, change.Finished = decodeCursor(res.Next), res.Finished
	if len(res.Publisher) == 0 {
		return change, nil
	}
	run, err := runOf(res.Publisher)
	change.Publisher = &run
	return change, err
}

func (c lookupClient) invoke(ctx context.Context, method string, req, res proto.Message) error {
	_, err := c.nodes.invokeWithRetry(ctx, longPollTimeout, method, req, res)
	if status.Code(err) == codes.Unimplemented {
		return fmt.Errorf("the node's release does not support Find and Watch; upgrade it: %w", scheduler.ErrFormatLevel)
	}
	return err
}

func encodeCursor(c workflowops.WatchCursor) *pb.WatchRequest {
	return &pb.WatchRequest{Run: c.Run[:], Fence: c.Fence, Seq: c.Seq}
}

func decodeCursor(q *pb.WatchRequest) workflowops.WatchCursor {
	return workflowops.WatchCursor{Run: runID(q.GetRun()), Fence: q.GetFence(), Seq: q.GetSeq()}
}

// lookupServer implements the RunLookup service. Like [runsServer], it catches up before
// it reads, so a watcher that fails over never receives an older value.
type lookupServer struct {
	pb.UnimplementedRunLookupServer
	*service
}

// admitQuery authorizes a request as a method of the Runs service that reveals the same
// data, so that existing policies cover it, and catches up.
func (l lookupServer) admitQuery(ctx context.Context, method string) error {
	if err := l.admitAs(ctx, Access{Method: method}); err != nil {
		return err
	}
	return runsServer{service: l.service}.catchUp(ctx)
}

func (l lookupServer) Find(ctx context.Context, q *pb.FindRequest) (*pb.FindResponse, error) {
	if err := l.admitQuery(ctx, "List"); err != nil {
		return nil, statusOf(err)
	}
	ctx, cancel := context.WithTimeout(ctx, maxLongPoll)
	defer cancel()
	id, err := l.node.Runs.FindByKey(ctx, node.KeyQuery{Task: q.Task, Key: q.Key, Tenant: q.Tenant})
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.FindResponse{Run: id[:]}, nil
}

func (l lookupServer) Watch(ctx context.Context, q *pb.WatchRequest) (*pb.WatchResponse, error) {
	if err := l.admitQuery(ctx, "Get"); err != nil {
		return nil, statusOf(err)
	}
	waiting, cancel := context.WithTimeout(ctx, maxLongPoll)
	defer cancel()
	change, err := root.Lookup(l.s).NextState(waiting, decodeCursor(q))
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return &pb.WatchResponse{Next: q}, nil
	}

	res := &pb.WatchResponse{Next: encodeCursor(change.Cursor), Finished: change.Finished}
	if err == nil && change.Publisher != nil {
		res.Publisher, err = json.Marshal(change.Publisher)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return res, nil
}
