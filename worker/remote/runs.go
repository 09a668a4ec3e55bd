package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"go.opentelemetry.io/otel/propagation"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// runs is a node's side of the processes that ask for runs. What they get is as new as what any node has acknowledged: their call before
// may have been to another one.
type runs struct {
	pb.UnimplementedRunsServer
	*service
}

// traceparent is the key under which a span travels.
const traceparent = "traceparent"

func (r runs) Enqueue(ctx context.Context, q *pb.EnqueueRequest) (*pb.EnqueueResponse, error) {
	if err := r.reached(ctx); err != nil { // before that, the node does not know how large a call may be
		return nil, statusOf(err)
	}
	calls, tasks, err := readCalls(q.Calls, r.node.RemoteWorkers.MaxPayload())
	if err == nil {
		err = r.admit(ctx, "", tasks...)
	}
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{traceparent: q.Traceparent})
	if err := r.node.Runs.Enqueue(ctx, tasks[0], calls); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.EnqueueResponse), nil
}

// readCalls returns calls as the log takes them, and the names of their tasks. What is wrong with them must be found here: the log
// carries out what it has.
func readCalls(data []byte, maxPayload int) (*store.Enqueue, []string, error) {
	wrong := func(err error) (*store.Enqueue, []string, error) {
		return nil, nil, fmt.Errorf("calls: %w: %w", scheduler.ErrInvalid, err)
	}
	entry, err := store.DecodeBatch(data)
	if err != nil {
		return wrong(err)
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Enqueue == nil || len(entry.Commands[0].Enqueue.Runs) == 0 {
		return wrong(errors.New("there are none"))
	}

	e := entry.Commands[0].Enqueue
	if e.Signal != nil {
		return wrong(errors.New("a signal must be sent with the Signal method"))
	}
	tasks, err := readSpecs(e.Specs)
	if err != nil {
		return wrong(err)
	}
	for i := range e.Runs {
		run := &e.Runs[i]
		if int(run.Spec) >= len(e.Specs) || run.ID.IsZero() {
			return wrong(fmt.Errorf("run %d has no ID, or no task", i))
		}
		if err := errors.Join(optional("key", run.Key), reconcile.Payload(run.Input, run.Meta, maxPayload)); err != nil {
			return nil, nil, err
		}
		if len(run.Input) > 0 && !json.Valid(run.Input) {
			return wrong(fmt.Errorf("input of run %d is not JSON", i))
		}
	}
	return e, tasks, nil
}

// optional is [reconcile.Name] for what a run need not have.
func optional(what, name string) error {
	if name == "" {
		return nil
	}
	return reconcile.Own(what, name)
}

// readSpecs returns the names of the tasks that are asked for.
func readSpecs(encoded [][]byte) ([]string, error) {
	var specs store.Specs
	tasks := make([]string, len(encoded))
	for i, raw := range encoded {
		spec, err := specs.Intern(raw)
		if err == nil {
			err = errors.Join(reconcile.Own("task name", spec.Task), reconcile.Own("queue name", spec.Queue), optional("tenant", spec.Tenant), reconcile.Wants(spec))
		}
		if err != nil {
			return nil, err
		}
		tasks[i] = spec.Task
	}
	return tasks, nil
}

func (r runs) Get(ctx context.Context, q *pb.RunRequest) (*pb.RunResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	ctx, cancel := context.WithTimeout(scheduler.Linearizable(ctx), answerTime)
	defer cancel()
	return runResponse(r.s.Get(ctx, scheduler.RunID(runID(q.Run))))
}

func (r runs) Await(ctx context.Context, q *pb.RunRequest) (*pb.RunResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	waiting, cancel := context.WithTimeout(scheduler.Linearizable(ctx), longest)
	defer cancel()
	run, err := r.s.Await(waiting, scheduler.RunID(runID(q.Run)))
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return new(pb.RunResponse), nil // it is asked again
	}
	return runResponse(run, err)
}

func runResponse(run scheduler.Run, err error) (*pb.RunResponse, error) {
	var data []byte
	if err == nil {
		data, err = json.Marshal(run)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.RunResponse{Run: data}, nil
}

// A page of a list has so many runs at most, and about so many bytes.
const (
	pageRuns  = 256
	pageBytes = 1 << 20
)

func (r runs) List(ctx context.Context, q *pb.ListRequest) (*pb.ListResponse, error) {
	err := r.admit(ctx, "")
	if err == nil {
		err = r.catchUp(ctx)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	var f scheduler.RunFilter
	if err := json.Unmarshal(q.Filter, &f); err != nil {
		return nil, statusOf(fmt.Errorf("filter: %w: %w", scheduler.ErrInvalid, err))
	}

	searching, cancel := context.WithTimeoutCause(ctx, longest, errSearch)
	defer cancel()
	return pageOf(searching, r.s.Runs(searching, f))
}

// catchUp returns once this node knows what any node has acknowledged.
func (r runs) catchUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(scheduler.Linearizable(ctx), answerTime)
	defer cancel()
	return r.node.Replica.Read(ctx)
}

// errSearch ends a search that has found nothing in its time. It would take as long the next time, and at another node.
var errSearch = fmt.Errorf("no run was found within %v: let the filter say more, such as Tasks or From: %w", longest, scheduler.ErrInvalid)

// pageOf returns the first runs of a search. If its time is over, it returns those that were found by then.
func pageOf(searching context.Context, found iter.Seq2[scheduler.Run, error]) (*pb.ListResponse, error) {
	page, size := new(pb.ListResponse), 0
	for run, err := range found {
		slow := err != nil && errors.Is(context.Cause(searching), errSearch)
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

func (r runs) Cancel(ctx context.Context, q *pb.RunRequest) (*pb.CancelResponse, error) {
	if err := r.admit(ctx, ""); err != nil {
		return nil, statusOf(err)
	}
	ctx, cancel := context.WithTimeout(scheduler.Linearizable(ctx), answerTime)
	defer cancel()
	if err := r.s.Cancel(ctx, scheduler.RunID(runID(q.Run))); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.CancelResponse), nil
}
