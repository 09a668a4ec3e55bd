package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A host is what handlers reach the scheduler by: the worker's client, and the steps of their runs.
type host struct {
	*Client
	w          *Worker
	maxPayload int
}

func (h host) MaxPayload() int { return h.maxPayload }

func (h host) StepLog(x *worker.Execution) workflow.StepLog { return stepLog{h.w, x.ID(), x.Fence()} }

// A stepLog is the log of an attempt's steps, as a node has it that is asked for each of them.
type stepLog struct {
	w     *Worker
	run   store.RunID
	fence uint64
}

// ask asks node after node. What is repeated counts once: the log knows steps that it has already.
func (l stepLog) ask(ctx context.Context, limit time.Duration, req *pb.StepsRequest) (*pb.StepsResponse, error) {
	req.Session, req.Run, req.Fence = l.w.session.Load(), l.run[:], l.fence
	res := new(pb.StepsResponse)
	_, err := l.w.client.nodes.insist(ctx, limit, pb.Workers_Steps_FullMethodName, req, res)
	if errors.Is(err, scheduler.ErrLeaseLost) {
		err = worker.ErrLeaseLost
	}
	return res, err
}

// CatchUp has nothing to do: a node answers only once it has the lease.
func (l stepLog) CatchUp(context.Context) error { return nil }

func (l stepLog) Step(ctx context.Context, id store.RunID) (*store.Run, error) {
	res, err := l.ask(ctx, patience, &pb.StepsRequest{Ask: &pb.StepsRequest_Get{Get: id[:]}})
	if err != nil {
		return nil, err
	}
	return stepOf(res)
}

// stepOf returns the step that a node has answered with.
func stepOf(res *pb.StepsResponse) (*store.Run, error) {
	r := new(store.Run)
	if _, err := r.UnmarshalMsg(res.Record); err != nil || r.Spec == nil || r.Step == nil {
		return nil, errors.Join(errors.New("remote: a step cannot be read"), err)
	}
	return r, nil
}

func (l stepLog) Add(ctx context.Context, steps *store.AddSteps) (missed bool, err error) {
	data, err := store.EncodeCommand(store.Command{Kind: store.KindAddSteps, Steps: steps})
	if err != nil {
		return false, fmt.Errorf("remote: steps: %w", err)
	}
	res, err := l.ask(ctx, patience, &pb.StepsRequest{Ask: &pb.StepsRequest_Add{Add: data}})
	return res.Missed, err
}

// errLong ends a wait that was to be short.
var errLong = errors.New("remote: the step takes long")

func (l stepLog) Await(ctx context.Context, id store.RunID, most time.Duration) (*store.Run, error) {
	if most > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, most, errLong)
		defer cancel()
	}
	for {
		res, err := l.ask(ctx, longer, &pb.StepsRequest{Ask: &pb.StepsRequest_Await{Await: id[:]}})
		if err != nil {
			return nil, err
		}
		if len(res.Record) > 0 {
			return stepOf(res)
		}
	}
}

func (l stepLog) Live(ctx context.Context, after uint32) (ids []store.RunID, last uint32, err error) {
	res, err := l.ask(ctx, patience, &pb.StepsRequest{Ask: &pb.StepsRequest_Live{Live: after}})
	for _, id := range res.Live {
		ids = append(ids, runID(id))
	}
	return ids, res.Last, err
}

func (l stepLog) Cancel(ctx context.Context, id store.RunID) error {
	_, err := l.ask(ctx, patience, &pb.StepsRequest{Ask: &pb.StepsRequest_Cancel{Cancel: id[:]}})
	return err
}

// Steps is a node's side of a stepLog.
func (w workers) Steps(ctx context.Context, q *pb.StepsRequest) (*pb.StepsResponse, error) {
	if err := w.admitHolder(ctx, q.Session, runID(q.Run), q.Fence); err != nil {
		return nil, statusOf(err)
	}
	limit := answerTime
	if _, long := q.Ask.(*pb.StepsRequest_Await); long {
		limit = longest
	}
	answering, cancel := context.WithTimeout(scheduler.Linearizable(ctx), limit)
	defer cancel()

	res, err := w.steps(answering, q)
	if err != nil && limit == longest && answering.Err() != nil && ctx.Err() == nil {
		return new(pb.StepsResponse), nil // it is asked again
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return res, nil
}

func (w workers) steps(ctx context.Context, q *pb.StepsRequest) (res *pb.StepsResponse, err error) {
	run := runID(q.Run)
	log := w.node.StepLog(run)
	res = new(pb.StepsResponse)

	var step *store.Run
	switch ask := q.Ask.(type) {
	case *pb.StepsRequest_Add:
		var add *store.AddSteps
		if add, err = w.readSteps(ctx, q, ask.Add); err == nil {
			res.Missed, err = log.Add(ctx, add)
		}
		return res, err
	case *pb.StepsRequest_Live:
		ids, last, err := log.Live(ctx, ask.Live)
		for i := range ids {
			res.Live = append(res.Live, ids[i][:])
		}
		res.Last = last
		return res, err
	case *pb.StepsRequest_Get:
		step, err = log.Step(ctx, runID(ask.Get))
	case *pb.StepsRequest_Await:
		step, err = log.Await(ctx, runID(ask.Await), 0)
	case *pb.StepsRequest_Cancel:
		step, err = log.Step(ctx, runID(ask.Cancel))
	default:
		return nil, fmt.Errorf("steps of run %v: nothing that this node knows was asked: %w", run, scheduler.ErrInvalid)
	}

	switch {
	case err != nil:
		return nil, err
	case step.Step == nil || step.Step.Parent != run: // whose handler has nothing to do with it
		return nil, scheduler.ErrNotFound
	}
	if ask, ok := q.Ask.(*pb.StepsRequest_Cancel); ok {
		return res, log.Cancel(ctx, runID(ask.Cancel))
	}
	res.Record, err = step.MarshalMsg(nil)
	return res, err
}

// readSteps returns steps as the log takes them. What is wrong with them must be found here: the log carries out what it has.
func (w workers) readSteps(ctx context.Context, q *pb.StepsRequest, data []byte) (*store.AddSteps, error) {
	wrong := func(err error) (*store.AddSteps, error) {
		return nil, fmt.Errorf("steps of run %v: %w: %w", runID(q.Run), scheduler.ErrInvalid, err)
	}
	entry, err := store.DecodeBatch(data)
	if err != nil {
		return wrong(err)
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Steps == nil {
		return wrong(errors.New("there are none"))
	}
	add := entry.Commands[0].Steps
	if add.Run != runID(q.Run) || add.Fence != q.Fence {
		return wrong(errors.New("they are another run's"))
	}

	tasks, err := readSpecs(add.Specs)
	if err != nil {
		return wrong(err)
	}
	ses, err := w.node.WorkerSession(ctx, q.Session)
	if err == nil {
		err = w.admit(ctx, ses.Node, tasks...)
	}
	if err != nil {
		return nil, err
	}

	for i := range add.Steps {
		n := &add.Steps[i]
		n.Error, n.Skipped = worker.CutError(n.Error), worker.CutError(n.Skipped)
		if err := errors.Join(reconcile.Name("step name", n.Step.Name), optional("key", n.Run.Key), reconcile.Payload(n.Run.Input, n.Run.Meta, w.node.MaxPayload())); err != nil {
			return nil, err
		}
		if most := w.node.MaxPayload(); len(n.Result) > most {
			return nil, reconcile.TooLarge("result", len(n.Result), most)
		}
		for _, value := range [][]byte{n.Run.Input, n.Result} {
			if len(value) > 0 && !json.Valid(value) {
				return wrong(fmt.Errorf("step %q has an input or a result that is not JSON", n.Step.Name))
			}
		}
	}
	return add, nil
}
