package remote

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A handlerSchedulerClient gives handlers access to the scheduler and their workflow steps.
type handlerSchedulerClient struct {
	*Client
	w          *workerProcess
	maxPayload int
}

func (h handlerSchedulerClient) MaxPayload() int { return h.maxPayload }

func (h handlerSchedulerClient) AcceptedFindings() []string { return h.w.opts.AcceptedFindings }

func (h handlerSchedulerClient) StepLog(x *worker.Execution) workflow.StepLog {
	return withStepCache(workflowStepClient{h.w, x.ID(), x.Fence()}, x.Run())
}

// ForBatchMember returns a client that makes its calls on behalf of x, a run in a batch.
func (h handlerSchedulerClient) ForBatchMember(x *worker.Execution) scheduler.Client {
	h.Client = new(*h.Client)
	h.member = x
	return h
}

// BatchMember returns the run that was passed to ForBatchMember, or nil.
func (h handlerSchedulerClient) BatchMember() *worker.Execution { return h.member }

// A workflowStepClient implements [workflow.StepLog] over RPC.
type workflowStepClient struct {
	w     *workerProcess
	run   store.RunID
	fence uint64
}

// call sends an idempotent request about workflow steps, failing over between nodes.
func (l workflowStepClient) call(ctx context.Context, limit time.Duration, req *pb.StepsRequest) (*pb.StepsResponse, error) {
	req.Session, req.Run, req.Fence = l.w.session.Load(), l.run[:], l.fence
	res := new(pb.StepsResponse)
	_, err := l.w.client.nodes.invokeWithRetry(ctx, limit, pb.Workers_Steps_FullMethodName, req, res)
	if errors.Is(err, scheduler.ErrLeaseLost) {
		err = worker.ErrLeaseLost
	}
	return res, err
}

// CatchUp does nothing, because this client never reads stale workflow steps. It sends
// each read to a cluster node, which serves the read linearizably.
func (l workflowStepClient) CatchUp(context.Context) error { return nil }

func (l workflowStepClient) Level(ctx context.Context) (uint16, error) {
	session := l.w.session.Load()
	if l.w.upgradedIn.Load() == session {
		return store.FormatLevel, nil
	}
	res, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Level{Level: true}})
	if errors.Is(err, scheduler.ErrInvalid) { // the node predates this request
		return store.Level1, nil
	}
	if res.Level >= store.FormatLevel {
		l.w.upgradedIn.Store(session)
	}
	return uint16(res.Level), err
}

func (l workflowStepClient) Step(ctx context.Context, id store.RunID) (*store.Run, error) {
	res, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Get{Get: id[:]}})
	if err != nil {
		return nil, err
	}
	return stepOf(res)
}

// Dependency returns run id, which a step of this workflow depends on. If that run
// is not itself one of the workflow's steps, only its ID and State are set.
func (l workflowStepClient) Dependency(ctx context.Context, id store.RunID) (*store.Run, error) {
	if step, err := l.Step(ctx, id); !errors.Is(err, scheduler.ErrNotFound) {
		return step, err
	}

	// The lease gives access only to the workflow's own steps, so read other runs
	// through the Runs service, where [Authorize] applies. Client.Get would flush
	// the steps that the caller is flushing.
	res := new(pb.RunResponse)
	if _, err := l.w.client.nodes.invokeWithRetry(ctx, callTimeout, pb.Runs_Get_FullMethodName, &pb.RunRequest{Run: id[:]}, res); err != nil {
		return nil, err
	}
	run, err := runOf(res.Run)
	if err != nil {
		return nil, err
	}
	return &store.Run{ID: id, State: store.RunState(run.State)}, nil
}

func (l workflowStepClient) Inherited(ctx context.Context, name string) (*store.Run, error) {
	res, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Inherited{Inherited: name}})
	if err != nil {
		return nil, err
	}
	return stepOf(res)
}

func stepOf(res *pb.StepsResponse) (*store.Run, error) {
	r := new(store.Run)
	if _, err := r.UnmarshalMsg(res.Record); err != nil || r.Spec == nil {
		return nil, errors.Join(errors.New("remote: cannot decode step"), err)
	}
	return r, nil
}

func (l workflowStepClient) Add(ctx context.Context, steps *store.AddSteps) (outdated bool, err error) {
	data, err := store.EncodeCommand(store.Command{Kind: store.KindAddSteps, Steps: steps})
	if err != nil {
		return false, fmt.Errorf("remote: workflow step request: %w", err)
	}
	res, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Add{Add: data}})
	return res.Missed, err
}

var errAwaitTimeout = errors.New("remote: timed out waiting for step")

func (l workflowStepClient) Await(ctx context.Context, id store.RunID, limit time.Duration) (*store.Run, error) {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit, errAwaitTimeout)
		defer cancel()
	}
	for {
		res, err := l.call(ctx, longPollTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Await{Await: id[:]}})
		if err != nil {
			return nil, err
		}
		if len(res.Record) > 0 {
			return stepOf(res)
		}
	}
}

func (l workflowStepClient) Live(ctx context.Context, after uint32) (ids []store.RunID, last uint32, err error) {
	res, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Live{Live: after}})
	for _, id := range res.Live {
		ids = append(ids, runID(id))
	}
	return ids, res.Last, err
}

func (l workflowStepClient) PendingCleanup(ctx context.Context) (steps []*store.Run, _ error) {
	for cursor := []byte{}; ; {
		page, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Page{Page: cursor}})
		if err != nil {
			return nil, err
		}
		for _, id := range page.Unsettled {
			r, err := l.Step(ctx, runID(id))
			if err != nil {
				return nil, err
			}
			if r.Step.When != store.StepNow && !r.State.Final() {
				steps = append(steps, r)
			}
		}
		if len(page.Next) == 0 {
			return steps, nil
		}
		cursor = page.Next
	}
}

func (l workflowStepClient) Cancel(ctx context.Context, id store.RunID) error {
	_, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_Cancel{Cancel: id[:]}})
	return err
}

func (l workflowStepClient) BroadcastTargets(ctx context.Context) (targets []runspec.BroadcastTarget, err error) {
	res, err := l.call(ctx, callTimeout, &pb.StepsRequest{Ask: &pb.StepsRequest_BroadcastTargets{BroadcastTargets: true}})
	if err == nil {
		err = json.Unmarshal(res.BroadcastTargets, &targets)
	}
	return targets, err
}

// Steps reads or updates a workflow's steps on behalf of a remote worker.
func (w workersServer) Steps(ctx context.Context, q *pb.StepsRequest) (*pb.StepsResponse, error) {
	if err := w.admitHolder(ctx, q.Session, runID(q.Run), q.Fence); err != nil {
		return nil, statusOf(err)
	}
	limit := serverTimeout
	if _, long := q.Ask.(*pb.StepsRequest_Await); long {
		limit = maxLongPoll
	}
	bounded, cancel := context.WithTimeout(scheduler.Linearizable(ctx), limit)
	defer cancel()

	res, err := w.steps(bounded, q)
	if err != nil && limit == maxLongPoll && bounded.Err() != nil && ctx.Err() == nil {
		return new(pb.StepsResponse), nil // the worker polls again
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return res, nil
}

func (w workersServer) steps(ctx context.Context, q *pb.StepsRequest) (res *pb.StepsResponse, err error) {
	run := runID(q.Run)
	log := w.node.Workflows.StepLog(run)
	res = new(pb.StepsResponse)

	var step *store.Run
	switch ask := q.Ask.(type) {
	case *pb.StepsRequest_Add:
		var add *store.AddSteps
		if add, err = w.readSteps(ctx, q, ask.Add); err == nil {
			res.Missed, err = log.Add(ctx, add)
		}
		return res, err
	case *pb.StepsRequest_Level:
		level, err := log.Level(ctx)
		res.Level = uint32(level)
		return res, err
	case *pb.StepsRequest_BroadcastTargets:
		targets, err := log.BroadcastTargets(ctx)
		if err == nil {
			res.BroadcastTargets, err = json.Marshal(targets)
		}
		return res, err
	case *pb.StepsRequest_Live:
		ids, last, err := log.Live(ctx, ask.Live)
		for i := range ids {
			res.Live = append(res.Live, ids[i][:])
		}
		res.Last = last
		return res, err
	case *pb.StepsRequest_Page:
		return w.stepPage(ctx, run, ask.Page)
	case *pb.StepsRequest_Inherited:
		if step, err = log.Inherited(ctx, ask.Inherited); err == nil {
			res.Record, err = step.MarshalMsg(nil)
		}
		return res, err
	case *pb.StepsRequest_Get:
		step, err = log.Step(ctx, runID(ask.Get))
	case *pb.StepsRequest_Await:
		waiting := timeskip.Of(w.node.Replica.Clock()).ForRemoteRun(ctx, run)
		step, err = log.Await(waiting, runID(ask.Await), 0)
	case *pb.StepsRequest_Cancel:
		step, err = log.Step(ctx, runID(ask.Cancel))
	default:
		return nil, fmt.Errorf("steps of run %v: this node does not support the worker's request; upgrade the node: %w", run, scheduler.ErrInvalid)
	}

	switch {
	case err != nil:
		return nil, err
	case step.ID == run && q.GetGet() != nil: // the handler polls for held signals
		step = &store.Run{ID: run, Spec: step.Spec, More: &store.RunMore{Steps: &store.Steps{Waits: &store.Waits{Held: step.Waits().Held}}}}
	case step.Step == nil:
		return nil, scheduler.ErrNotFound
	case step.Step.Parent != run:
		// A restarted child workflow may read its earlier executions, to compare inputs.
		if earlier, err := w.node.Workflows.IsEarlierExecution(run, step.ID); !earlier || q.GetGet() == nil {
			return nil, cmp.Or(err, scheduler.ErrNotFound)
		}
	}
	if ask, ok := q.Ask.(*pb.StepsRequest_Cancel); ok {
		return res, log.Cancel(ctx, runID(ask.Cancel))
	}
	res.Record, err = step.MarshalMsg(nil)
	return res, err
}

// readSteps decodes and validates a worker's command to add workflow steps before
// it enters the Raft log.
func (w workersServer) readSteps(ctx context.Context, q *pb.StepsRequest, data []byte) (*store.AddSteps, error) {
	invalid := func(err error) (*store.AddSteps, error) {
		return nil, fmt.Errorf("steps of run %v: %w: %w", runID(q.Run), scheduler.ErrInvalid, err)
	}
	entry, err := inputlimit.DecodeBatch(data)
	if err != nil {
		return invalid(err)
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Steps == nil {
		return invalid(errors.New("request must contain exactly one command that adds workflow steps"))
	}
	add := entry.Commands[0].Steps
	if add.Run != runID(q.Run) || add.Fence != q.Fence {
		return invalid(errors.New("the workflow steps in the request belong to a different run or attempt"))
	}

	if p := add.Publish; p != nil {
		if limit := w.node.RemoteWorkers.MaxPayload(); len(p.Value) > limit {
			return nil, runspec.PayloadTooLarge("state", len(p.Value), limit)
		}
		if !json.Valid(p.Value) || len(add.Steps) > 0 {
			return invalid(errors.New("the published workflow state must be valid JSON, and the same request must not also add steps"))
		}
	}

	tasks, err := readSpecs(w.withoutShardPins(add))
	if err != nil {
		return invalid(err)
	}
	ses, err := w.node.RemoteWorkers.WorkerSession(ctx, q.Session)
	if err == nil {
		err = w.admit(ctx, ses.Node, tasks...)
	}
	if err != nil {
		return nil, err
	}

	for i := range add.Steps {
		n := &add.Steps[i]
		n.Error, n.Skipped = worker.CutError(n.Error), worker.CutError(n.Skipped)
		if err := w.admitIndependentRun(ctx, n); err != nil {
			return nil, err
		}
		result := n.Result
		if outcome := n.Step.Inherited(); outcome != nil {
			if n.Step.Kind != store.StepValue {
				result = outcome.Result
			}
			if err := typederr.Check(outcome.Typed, typederr.MaxStoredBytes); err != nil {
				return nil, err
			}
			if outcome.Error = worker.CutError(outcome.Error); outcome.Crash != nil {
				outcome.Crash.Error = worker.CutError(outcome.Crash.Error)
			}
		}
		if err := errors.Join(runspec.CheckName("step name", n.Step.Name), checkOptionalName("key", n.Run.Key), runspec.CheckPayload(n.Run.Input, n.Run.Meta, w.node.RemoteWorkers.MaxPayload())); err != nil {
			return nil, err
		}
		if err := typederr.Check(n.Typed, typederr.MaxStoredBytes); err != nil {
			return nil, err
		}
		if limit := w.node.RemoteWorkers.MaxPayload(); len(result) > limit {
			return nil, runspec.PayloadTooLarge("result", len(result), limit)
		}
		if limit := w.node.RemoteWorkers.MaxPayload(); len(n.Checkpoint) > limit {
			return nil, runspec.PayloadTooLarge("checkpoint", len(n.Checkpoint), limit)
		}
		if n.Answer != nil && len(n.Answer.Value) > 0 && !json.Valid(n.Answer.Value) {
			return invalid(fmt.Errorf("step %q has a signal that is not JSON", n.Step.Name))
		}
		for _, value := range [][]byte{n.Run.Input, result} {
			if len(value) > 0 && !json.Valid(value) {
				return invalid(fmt.Errorf("step %q has an input or a result that is not JSON", n.Step.Name))
			}
		}
	}
	if u := add.Waits; u != nil {
		for _, text := range []*string{&u.Omitted, &u.Unordered, &u.Repeated, &u.Blocked} {
			*text = worker.CutError(*text)
		}
		if u.Misuse != nil {
			u.Misuse.Error = worker.CutError(u.Misuse.Error)
		}
	}
	return add, w.checkWaits(add.Waits)
}

// withoutShardPins returns a copy of add.Specs, the steps' encoded options, for
// validation.
func (w workersServer) withoutShardPins(add *store.AddSteps) [][]byte {
	var specs store.Specs
	encoded := slices.Clone(add.Specs)
	for i, raw := range encoded {
		if !bytes.Contains(raw, []byte(store.SessionLabel)) {
			continue
		}
		var parent *store.Run
		w.node.Replica.View(func(st *store.State) { parent = st.LiveRun(add.Run) })
		// A broadcast runs one step per worker, and pins each to its worker with a
		// reserved label. Remove that label, which validation would reject.
		if spec, err := specs.Intern(raw); err == nil && parent != nil && runspec.BroadcastPolicy(parent.Spec) != "" {
			spec = spec.Copy()
			spec.Labels = runspec.ReplaceLabel(spec.Labels, store.SessionLabel)
			encoded[i] = spec.Encode()
		}
	}
	return encoded
}

// checkWaits validates the payloads in workflow update u, which may be nil. These are
// signal values, and the inputs for a cleanup step and for ContinueAsNew. Each must be
// empty or JSON, and the inputs must fit the size limit.
func (w workersServer) checkWaits(u *store.WaitUpdate) error {
	if u == nil {
		return nil
	}
	if len(u.Unread) > 0 {
		return fmt.Errorf("only a node can add the unread signals of a restarted workflow: %w", scheduler.ErrInvalid)
	}
	for i := range u.ResumeAfter {
		if err := typederr.Check(u.ResumeAfter[i].Typed, typederr.MaxStoredBytes); err != nil {
			return err
		}
	}
	var values [][]byte
	if u.Next != nil {
		if err := runspec.CheckPayload(u.Next.Input, nil, w.node.RemoteWorkers.MaxPayload()); err != nil {
			return err
		}
		values = append(values, u.Next.Input)
	}
	if u.Cleanup != nil {
		if err := runspec.CheckPayload(u.Cleanup.Input, nil, w.node.RemoteWorkers.MaxPayload()); err != nil {
			return err
		}
		values = append(values, u.Cleanup.Input)
	}
	for _, withdrawal := range u.Withdraw {
		if withdrawal.Signal != nil {
			values = append(values, withdrawal.Signal.Value)
		}
	}
	for _, value := range values {
		if len(value) > 0 && !json.Valid(value) {
			return fmt.Errorf("cleanup input, ContinueAsNew input or signal value is not JSON: %w", scheduler.ErrInvalid)
		}
	}
	return nil
}
