package remote

import (
	"context"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

var _ scheduler.SignalSender = (*Client)(nil)

// SendSignal sends a signal; see [scheduler.Scheduler.SendSignal]. If a failed try may
// have taken effect, SendSignal retries only if req.Key is set and req.Start is nil.
// Otherwise it returns [scheduler.ErrOutcomeUnknown].
func (c *Client) SendSignal(ctx context.Context, req scheduler.SignalRequest) (scheduler.RunID, error) {
	ctx = c.member.BatchContext(ctx)
	q, err := c.signalRequest(ctx, &req)
	if err != nil {
		return scheduler.RunID{}, callError(err, "signal %q", req.Name)
	}

	var unknown bool
	res := new(pb.SignalResponse)
	for again := true; again; again = err == nil && res.Again {
		if req.Key != "" && req.Start == nil {
			unknown, err = c.nodes.invokeWithRetry(ctx, callTimeout, pb.Runs_Signal_FullMethodName, q, res)
		} else {
			unknown, err = c.invokeAtMostOnce(ctx, pb.Runs_Signal_FullMethodName, q, res)
		}
	}
	switch {
	case err != nil && req.Start != nil:
		return scheduler.RunID{}, mutationError(unknown, err, "signal %q to task %q", req.Name, req.Start.Task())
	case err != nil:
		return scheduler.RunID{}, mutationError(unknown, err, "signal %q to run %v", req.Name, req.Run)
	case len(res.Run) == 0: // an older node
		return req.Run, nil
	}
	return scheduler.RunID(runID(res.Run)), nil
}

func (c *Client) signalRequest(ctx context.Context, req *scheduler.SignalRequest) (*pb.SignalRequest, error) {
	q := &pb.SignalRequest{Run: req.Run[:], Value: req.Value}
	if req.Key == "" && req.Start == nil {
		q.Name = req.Name
	} else {
		q.Extended = &pb.ExtendedSignal{Name: req.Name, Key: req.Key}
		if sender := workflow.SenderOf(ctx); !sender.IsZero() {
			q.Extended.Sender = sender[:]
		}
	}
	if err := checkOptionalName("idempotency key", req.Key); err != nil {
		return nil, err
	}
	if req.Start == nil {
		return q, workflow.Sync(ctx)
	}

	e, err := root.Calls(ctx, c, c.edition, []scheduler.Call{*req.Start}, maxPayload, false)
	if err == nil {
		err = node.EncodeInputs(ctx, c.recordCodec, e, maxPayload)
	}
	if err != nil {
		return nil, err
	}
	e.Runs[0].Trace = callerTrace(ctx, e)
	if run := &e.Runs[0]; run.ID.IsZero() {
		if run.Unique == "" {
			return nil, fmt.Errorf("the Unique or WithID option is required to identify the run that receives the signal: %w", scheduler.ErrInvalid)
		}
		run.ID = store.RunID(scheduler.NewRunID())
	}
	if q.Extended.Start, err = store.EncodeCommand(store.Command{Kind: store.KindEnqueue, Enqueue: e}); err != nil {
		return nil, err
	}
	return q, workflow.Sync(ctx)
}

func (r runsServer) Signal(ctx context.Context, q *pb.SignalRequest) (*pb.SignalResponse, error) {
	req, err := r.readSignal(ctx, q)
	if err != nil {
		return nil, statusOf(err)
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if q.Extended.GetKey() != "" {
		ctx = workflow.WithSender(ctx, runID(q.Extended.Sender))
	}
	id, err := r.s.SendSignal(r.asClient(ctx), req)
	if errors.Is(err, workflowops.ErrStillFinishing) && ctx.Err() != nil {
		return &pb.SignalResponse{Again: true}, nil
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.SignalResponse{Run: id[:]}, nil
}

// readSignal decodes a signal or an update's request. It authorizes both as Signal, so
// that existing policies cover updates.
func (r runsServer) readSignal(ctx context.Context, q *pb.SignalRequest) (scheduler.SignalRequest, error) {
	req := scheduler.SignalRequest{Run: scheduler.RunID(runID(q.Run)), Name: q.Name, Value: q.Value}
	if q.Extended != nil {
		req.Name, req.Key = q.Extended.Name, q.Extended.Key
	}
	if err := r.admitAs(ctx, Access{Method: "Signal"}); err != nil || len(q.Extended.GetStart()) == 0 {
		return req, err
	}

	e, tasks, err := readCalls(q.Extended.Start, r.node.RemoteWorkers.MaxPayload())
	if err != nil {
		return req, err
	}
	if len(e.Runs) != 1 {
		return req, fmt.Errorf("a signal request that also starts a run must specify exactly one run, got %d: %w", len(e.Runs), scheduler.ErrInvalid)
	}
	spec, err := new(store.Specs).Intern(e.Specs[e.Runs[0].Spec])
	if err != nil {
		return req, err
	}
	req.Start = new(root.Call(spec, &e.Runs[0]))
	return req, r.admitAs(ctx, Access{Method: "Signal", Tasks: tasks})
}
