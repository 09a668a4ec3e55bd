package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/trailer"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// runsServer implements the Runs service. Reads are linearizable, because the
// client's previous call may have gone to another node.
type runsServer struct {
	pb.UnimplementedRunsServer
	*service
}

const traceparent = "traceparent"

func (r runsServer) Enqueue(ctx context.Context, q *pb.EnqueueRequest) (*pb.EnqueueResponse, error) {
	ctx, request := r.node.Runs.BeginEnqueue(ctx)
	res, task, err := r.enqueue(ctx, q)
	request.End(task, rejectionOf(err))
	return res, statusOf(err)
}

// rejectionOf extends [node.RejectionOf] to the errors of authentication and authorization.
func rejectionOf(err error) telemetry.Rejection {
	switch status.Code(err) {
	case codes.Unauthenticated: // as in the HTTP API, it is not an enqueue yet
		return telemetry.NotRejected
	case codes.PermissionDenied:
		return telemetry.RejectedDenied
	default:
		return node.RejectionOf(err)
	}
}

// enqueue also returns the task of the first run, if it got that far.
func (r runsServer) enqueue(ctx context.Context, q *pb.EnqueueRequest) (_ *pb.EnqueueResponse, task string, _ error) {
	if err := r.checkConn(ctx); err != nil { // MaxPayload is unknown until the node starts
		return nil, "", err
	}
	if err := inputlimit.CheckBatch("runs", len(q.Runs)); err != nil {
		return nil, "", err
	}
	if len(q.Runs) > 0 {
		res, err := r.enqueueNamed(ctx, q)
		return res, q.Runs[0].GetTask(), err
	}
	calls, tasks, err := readCalls(q.Calls, r.node.RemoteWorkers.MaxPayload())
	if err != nil {
		return nil, "", err
	}
	if err := r.admit(ctx, "", tasks...); err != nil {
		return nil, tasks[0], err
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	ctx = telemetry.WithCaller(ctx, q.Traceparent, q.TraceContext)
	for i := range calls.Runs {
		run := &calls.Runs[i]
		run.Trace = cmp.Or(run.Trace, q.TraceContext) // a run from an outbox has its own
	}
	res, err := r.node.Runs.Submit(ctx, tasks[0], calls)
	if err != nil {
		return nil, tasks[0], err
	}

	out := new(pb.EnqueueResponse)
	for i := range res.Runs {
		if id, merged := res.Existing(i); !id.IsZero() {
			out.Existing = append(out.Existing, &pb.ExistingRun{Call: uint32(i), Run: id[:], Merged: merged})
		}
	}
	return out, tasks[0], nil
}

// readCalls decodes and validates an enqueue command before it enters the Raft log.
// It also returns the task names.
func readCalls(data []byte, maxPayload int) (*store.Enqueue, []string, error) {
	entry, err := inputlimit.DecodeBatch(data)
	if err != nil {
		return nil, nil, invalidCalls(err)
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Enqueue == nil || len(entry.Commands[0].Enqueue.Runs) == 0 {
		return nil, nil, invalidCalls(errors.New("request must contain exactly one enqueue command"))
	}

	e := entry.Commands[0].Enqueue
	tasks, err := checkCalls(e, maxPayload)
	if err != nil {
		return nil, nil, err
	}
	return e, tasks, nil
}

// checkCalls validates a decoded enqueue command, and returns the task names.
func checkCalls(e *store.Enqueue, maxPayload int) ([]string, error) {
	invalid := func(err error) ([]string, error) { return nil, invalidCalls(err) }
	if e.Signal != nil {
		return invalid(errors.New("an enqueue request must not contain a signal; use the Signal method"))
	}
	tasks, err := readSpecs(e.Specs)
	if err != nil {
		return invalid(err)
	}
	for i := range e.Runs {
		run := &e.Runs[i]
		if int(run.Spec) >= len(e.Specs) || run.ID.IsZero() {
			return invalid(fmt.Errorf("run %d lacks an ID or task", i))
		}
		if err := errors.Join(checkKeys(run), runspec.CheckPayload(run.Input, run.Meta, maxPayload), runspec.CheckInputDepth(run.Input)); err != nil {
			return nil, err
		}
		if len(run.Input) > 0 && !json.Valid(run.Input) {
			return invalid(fmt.Errorf("input of run %d is not JSON", i))
		}
	}
	return tasks, nil
}

func invalidCalls(cause error) error {
	return fmt.Errorf("decode enqueue request: %w: %w", scheduler.ErrInvalid, cause)
}

// checkKeys validates a run's concurrency, unique and debounce keys. Control
// characters are rejected, because they could make a key collide with one from
// another scope, such as another tenant.
func checkKeys(run *store.NewRun) error {
	err := checkOptionalName("key", run.Key)
	if run.Unique != "" {
		err = errors.Join(err, runspec.CheckName("unique key", run.Unique))
	}
	if run.Debounce != nil {
		err = errors.Join(err, runspec.CheckName("debounce key", run.Debounce.Key))
	}
	return err
}

func checkOptionalName(what, name string) error {
	if name == "" {
		return nil
	}
	return runspec.CheckUnreservedName(what, name)
}

// readSpecs validates each encoded [store.Spec] and returns the task that each names.
func readSpecs(encoded [][]byte) ([]string, error) {
	var specs store.Specs
	tasks := make([]string, len(encoded))
	for i, raw := range encoded {
		spec, err := specs.Intern(raw)
		if err == nil {
			_, err = runspec.Resolve(spec, 0)
			err = errors.Join(err, runspec.CheckUnreservedName("task name", spec.Task), runspec.CheckUnreservedName("queue name", spec.Queue), checkOptionalName("tenant", spec.Tenant), runspec.CheckRequirements(spec))
		}
		if err != nil {
			return nil, err
		}
		tasks[i] = spec.Task
	}
	return tasks, nil
}

func (r runsServer) Get(ctx context.Context, q *pb.RunRequest) (*pb.RunResponse, error) {
	if string(q.Run) == string(probeRun[:]) {
		return nil, statusOf(r.answerProbe(ctx))
	}
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	ctx, cancel := context.WithTimeout(scheduler.Linearizable(ctx), serverTimeout)
	defer cancel()
	return runResponse(root.Get(ctx, r.s, runID(q.Run)))
}

// answerProbe returns [scheduler.ErrNotFound] if the node can serve calls. It skips
// [Authorize], whose denial would hide that. So it reads no run, and omits the cause
// of a failure, which names the peers and their addresses.
func (r runsServer) answerProbe(ctx context.Context) error {
	if err := r.checkConn(ctx); err != nil {
		return err
	}
	if err := r.probe.check(ctx, r.catchUp); err != nil {
		return scheduler.ErrNoLeader
	}
	return scheduler.ErrNotFound
}

func (r runsServer) Await(ctx context.Context, q *pb.RunRequest) (*pb.RunResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	waiting, cancel := context.WithTimeout(scheduler.Linearizable(ctx), maxLongPoll)
	defer cancel()
	waiting = timeskip.Of(r.node.Replica.Clock()).ForRemoteRun(waiting, runID(q.Waiter))
	run, stored, err := root.Await(node.WithWaiter(waiting, runID(q.Waiter), handlerWaitOf(q)), r.s, runID(q.Run))
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return new(pb.RunResponse), nil // the client polls again
	}
	return runResponse(run, stored, err)
}

// runResponse returns run as JSON, followed by the trailer of its stored result.
func runResponse(run scheduler.Run, stored *store.Run, err error) (*pb.RunResponse, error) {
	var data []byte
	if err == nil {
		data, err = json.Marshal(run)
	}
	if err != nil {
		return nil, statusOf(err)
	}

	if stored.More != nil {
		data = append(data, trailer.Of(stored.More.Result)...)
	}
	return &pb.RunResponse{Run: data}, nil
}

// Page limits for List. The byte limit is approximate.
const (
	pageRuns  = 256
	pageBytes = 1 << 20
)

func (r runsServer) List(ctx context.Context, q *pb.ListRequest) (*pb.ListResponse, error) {
	err := r.admit(ctx, "")
	if err == nil {
		err = r.catchUp(ctx)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	var f scheduler.RunFilter
	if err := json.Unmarshal(q.Filter, &f); err != nil {
		return nil, statusOf(fmt.Errorf("decode run filter: %w: %w", scheduler.ErrInvalid, err))
	}

	searchCtx, cancel := context.WithTimeoutCause(ctx, maxLongPoll, errSearch)
	defer cancel()
	return pageOf(searchCtx, r.s.Runs(searchCtx, f))
}

// catchUp waits until this node has applied every acknowledged write.
func (r runsServer) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(scheduler.Linearizable(ctx), serverTimeout)
	defer cancel()
	return r.node.Replica.Read(ctx)
}

// errSearch reports a search that timed out without a match. Retrying cannot help.
var errSearch = fmt.Errorf("search timed out after %v without finding a run; narrow the filter, for example with Tasks or From: %w", maxLongPoll, scheduler.ErrInvalid)

// pageOf returns the first page of a run search, or a partial page on timeout.
func pageOf(searchCtx context.Context, found iter.Seq2[scheduler.Run, error]) (*pb.ListResponse, error) {
	page, size := new(pb.ListResponse), 0
	for run, err := range found {
		slow := err != nil && errors.Is(context.Cause(searchCtx), errSearch)
		if len(page.Runs) == pageRuns || size > pageBytes || slow && len(page.Runs) > 0 {
			page.More = true
			break
		}

		var data []byte
		switch {
		case slow:
			err = errSearch
		case err == nil:
			data, err = json.Marshal(run)
		}
		if err != nil {
			return nil, statusOf(err)
		}
		page.Runs = append(page.Runs, data)
		size += len(data)
	}
	return page, nil
}

func (r runsServer) Cancel(ctx context.Context, q *pb.RunRequest) (*pb.CancelResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err := r.s.Cancel(r.asClient(ctx), scheduler.RunID(runID(q.Run))); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.CancelResponse), nil
}
