package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/telemetry"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// sendUpdate is the client's [bridge.Extensions].SendRequest. It retries on other nodes
// without delivering the request twice. With req.Start, it returns
// [scheduler.ErrOutcomeUnknown] rather than repeat a try that may have taken effect.
func (c *Client) sendUpdate(ctx context.Context, req scheduler.SignalRequest) (recipient scheduler.RunID, _ error) {
	q, err := c.signalRequest(ctx, &req)
	if err != nil {
		return recipient, callError(err, "update %q", req.Name)
	}
	q.Extended.TraceContext = telemetry.CaptureSpan(ctx)
	res, err := c.sendRequest(ctx, q)
	if err != nil {
		return recipient, callError(err, "update %q", req.Name)
	}
	return scheduler.RunID(runID(res.Run)), nil
}

// awaitReply is the client's [bridge.Extensions].AwaitReply.
func (c *Client) awaitReply(ctx context.Context, recipient scheduler.RunID, req scheduler.SignalRequest) (reply scheduler.Run, _ error) {
	poll := &pb.AwaitReplyRequest{Run: recipient[:], Name: req.Name, Key: req.Key}
	polled := new(pb.AwaitReplyResponse)
	for len(polled.Reply) == 0 {
		if _, err := c.nodes.invokeWithRetry(ctx, longPollTimeout, pb.WorkflowUpdates_AwaitReply_FullMethodName, poll, polled); err != nil {
			if !errors.Is(err, scheduler.ErrRunEnded) && !errors.Is(err, scheduler.ErrInvalid) && !errors.Is(err, scheduler.ErrNotFound) {
				err = fmt.Errorf("%w: %w", workflowops.ErrNoReplyYet, cmp.Or(context.Cause(ctx), err))
			}
			return reply, callError(err, "update %q of run %v", req.Name, recipient)
		}
	}
	return runOf(polled.Reply)
}

// sendRequest repeats the Update call until a run has accepted the request.
func (c *Client) sendRequest(ctx context.Context, q *pb.SignalRequest) (*pb.UpdateResponse, error) {
	for {
		var uncertain bool
		var err error
		res := new(pb.UpdateResponse)
		if len(q.Extended.Start) == 0 {
			uncertain, err = c.nodes.invokeWithRetry(ctx, uploadTimeout(q), pb.WorkflowUpdates_Update_FullMethodName, q, res)
		} else {
			uncertain, err = c.invokeAtMostOnce(ctx, pb.WorkflowUpdates_Update_FullMethodName, q, res)
		}

		switch {
		case status.Code(err) == codes.Unimplemented:
			return nil, fmt.Errorf("the node's release does not support updates: %w", scheduler.ErrFormatLevel)
		case err != nil && uncertain && (inconclusive(err) || ctx.Err() != nil):
			return nil, fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, cmp.Or(context.Cause(ctx), err))
		case err != nil || len(res.Run) > 0:
			return res, err
		}
	}
}

type updateServer struct {
	pb.UnimplementedWorkflowUpdatesServer
	*service
}

// Update does not wait for the reply. Once the client has the recipient's ID, it can
// lose any node without having to send the request again.
func (u updateServer) Update(ctx context.Context, q *pb.SignalRequest) (*pb.UpdateResponse, error) {
	req, err := runsServer{service: u.service}.readSignal(ctx, q)
	if err == nil && req.Key == "" {
		err = fmt.Errorf("an update needs an idempotency key, which identifies its reply: %w", scheduler.ErrInvalid)
	}
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(telemetry.WithCaptured(ctx, q.Extended.GetTraceContext()), serverTimeout)
	defer cancel()
	id, err := root.SendRequest(u.asClient(ctx), u.s, req)
	if errors.Is(err, workflowops.ErrStillFinishing) && ctx.Err() != nil {
		return new(pb.UpdateResponse), nil
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.UpdateResponse{Run: id[:]}, nil
}

func (u updateServer) AwaitReply(ctx context.Context, q *pb.AwaitReplyRequest) (*pb.AwaitReplyResponse, error) {
	if err := u.admitAs(ctx, Access{Method: "Await"}); err != nil {
		return nil, statusOf(err)
	}
	waiting, cancel := context.WithTimeout(scheduler.Linearizable(ctx), maxLongPoll)
	defer cancel()
	step, err := u.node.Workflows.AwaitReply(waiting, runID(q.Run), q.Name, workflowops.RequestID(q.Name, q.Key))
	if errors.Is(err, workflowops.ErrNoReplyYet) && waiting.Err() != nil && ctx.Err() == nil {
		return new(pb.AwaitReplyResponse), nil // the client polls again
	}
	if err != nil {
		return nil, statusOf(root.Error(err, "update %q of run %v", q.Name, runID(q.Run)))
	}
	reply, err := json.Marshal(root.Run(u.s, step))
	return &pb.AwaitReplyResponse{Reply: reply}, statusOf(err)
}
