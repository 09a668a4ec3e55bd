package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// workers is a node's side of the processes that execute runs.
type workers struct {
	pb.UnimplementedWorkersServer
	*service
}

func (w workers) Open(ctx context.Context, q *pb.OpenRequest) (*pb.OpenResponse, error) {
	if err := w.admit(ctx, q.Name, q.Tasks...); err != nil {
		return nil, statusOf(err)
	}
	err := errors.Join(reconcile.Name("name of the worker", q.Name), checkPatience(time.Duration(q.Patience)))
	for _, task := range q.Tasks {
		err = errors.Join(err, reconcile.Own("task name", task))
	}
	for _, queue := range q.Queues {
		err = errors.Join(err, reconcile.Name("queue name", queue))
	}
	labels, resources, wrong := gearOf(q)
	err = errors.Join(err, wrong)
	if q.Level > store.FormatLevel {
		err = errors.Join(err, fmt.Errorf("the worker speaks format level %d, and this node up to %d: bring the nodes to the new release first: %w",
			q.Level, store.FormatLevel, scheduler.ErrInvalid))
	}
	if q.Process == 0 {
		err = errors.Join(err, fmt.Errorf("process is 0, where a random number is wanted: %w", scheduler.ErrInvalid))
	}
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	id, err := w.node.RemoteWorkers.OpenWorker(ctx, store.OpenSession{
		Node: q.Name, Process: q.Process, Tasks: q.Tasks, Slots: q.Slots, Packs: q.Packs, Uses: q.Queues, App: q.App, Gen: q.Generation,
		Patience: q.Patience, Labels: labels, Resources: resources,
	}, q.Last)
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.OpenResponse{Session: id, MaxPayload: uint32(w.node.RemoteWorkers.MaxPayload())}, nil
}

// gearOf returns the labels and the resources of a worker, sorted.
func gearOf(q *pb.OpenRequest) (labels []store.Pair, resources []store.Use, err error) {
	for _, key := range slices.Sorted(maps.Keys(q.Labels)) {
		err = errors.Join(err, reconcile.Own("label", key), reconcile.Name("value of label "+key, q.Labels[key]))
		labels = append(labels, store.Pair{Key: key, Value: q.Labels[key]})
	}
	for _, name := range slices.Sorted(maps.Keys(q.Resources)) {
		err = errors.Join(err, reconcile.Name("resource", name))
		resources = append(resources, store.Use{Name: name, N: min(q.Resources[name], math.MaxInt32)})
	}
	return labels, resources, err
}

// Work serves one contact of a worker. Only the end of this function ends the stream, and only that has a Recv return which nobody
// answers: so whoever wants the contact to end has it return.
func (w workers) Work(stream grpc.BidiStreamingServer[pb.FromWorker, pb.FromLeader]) error {
	if err := w.reached(stream.Context()); err != nil { // a worker with a session may come before the node has started
		return statusOf(err)
	}
	ctx, end := context.WithCancelCause(stream.Context())
	records := new(atomic.Bool)
	l := &line[pb.FromWorker, pb.FromLeader]{
		stream: stream,
		pack:   func(f session.Frame) *pb.FromLeader { return toWorker(f, records.Load()) },
		unpack: func(m *pb.FromWorker) (session.Frame, error) {
			f := fromWorker(m)
			hello, ok := f.(*session.Attach)
			if !ok {
				return f, nil
			}

			// What the worker executes is what it was let in for.
			ses, err := w.admitWorker(ctx, hello.Session)
			if errors.Is(err, scheduler.ErrNotFound) {
				hello.Session = 0 // which is nobody's: the leader tells the worker to open another
			} else if err != nil {
				end(err)
				return nil, err
			}
			hello.Tasks, hello.Slots = ses.Tasks, int(ses.Slots)
			records.Store(m.GetAttach().Records)
			return f, nil
		},
		end: func() { end(nil) },
	}

	go func() { // ends with the stream
		_ = w.node.RemoteWorkers.ServeWorker(ctx, l) // the worker comes again, whatever it was
		end(nil)
	}()
	<-ctx.Done()
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return statusOf(err)
	}
	return nil
}

func (w workers) Report(ctx context.Context, q *pb.ReportRequest) (*pb.ReportResponse, error) {
	_, err := w.admitWorker(ctx, q.Session)
	unknown := errors.Is(err, scheduler.ErrNotFound)
	if err != nil && !unknown {
		return nil, statusOf(err)
	}
	reports, err := w.reports(q)
	if err != nil {
		return nil, statusOf(err)
	}
	if unknown { // all come too late
		answer := new(pb.ReportResponse)
		for i := range reports {
			answer.Late = append(answer.Late, uint32(i))
		}
		return answer, nil
	}

	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	late, err := w.node.Replica.Report(ctx, q.Session, reports)
	if err != nil {
		return nil, statusOf(err)
	}
	answer := new(pb.ReportResponse)
	for i := range late {
		if late[i] && !w.counted(ctx, q.Session, &reports[i]) {
			answer.Late = append(answer.Late, uint32(i))
		}
	}
	return answer, nil
}

// counted reports whether a report that the log refuses is in it already: its answer was lost, and it has come again.
func (w workers) counted(ctx context.Context, session uint64, r *store.Report) bool {
	run, err := w.node.Runs.Get(ctx, r.Run)
	if err != nil || r.Started == 0 {
		return false
	}
	if run.Session == session && run.Fence == r.Fence {
		return run.Started == r.Started
	}
	return run.More != nil && slices.ContainsFunc(run.More.Attempts, func(a store.Attempt) bool {
		return a.Session == session && a.Fence == r.Fence && a.Started == r.Started
	})
}

// reports returns the reports of a worker, which may be of any make, as the log takes them.
func (w workers) reports(q *pb.ReportRequest) ([]store.Report, error) {
	var reports []store.Report
	if len(q.Records) > 0 {
		all, err := decode(q.Records)
		if err != nil {
			return nil, fmt.Errorf("reports: %w: %w", scheduler.ErrInvalid, err)
		}
		reports = all.Reports
	}
	for _, r := range q.Reports {
		reports = append(reports, reportOf(r))
	}
	for i := range reports {
		if err := w.check(&reports[i]); err != nil {
			return nil, fmt.Errorf("report of run %v: %w", reports[i].Run, err)
		}
	}
	return reports, nil
}

func reportOf(r *pb.Report) store.Report {
	return store.Report{
		Run: runID(r.Run), Fence: r.Fence, Outcome: store.Outcome(min(max(r.Outcome, 0), math.MaxUint8)), Started: r.Started, Finished: r.Finished,
		Result: r.Result, Error: r.Error, Panicked: r.Panicked, Delay: r.Delay,
	}
}

// check finds what is wrong with a report, and leaves nothing in it that the log does not expect.
func (w workers) check(r *store.Report) error {
	if _, ok := pb.Report_Outcome_name[int32(r.Outcome)]; !ok || r.Outcome == 0 {
		return fmt.Errorf("outcome %d: %w", r.Outcome, scheduler.ErrInvalid)
	}
	if most := w.node.RemoteWorkers.MaxPayload(); len(r.Result) > most {
		return reconcile.TooLarge("result", len(r.Result), most)
	}
	if len(r.Result) > 0 && !json.Valid(r.Result) {
		return fmt.Errorf("the result is not JSON: %w", scheduler.ErrInvalid)
	}

	// After a cancel a report comes too late, whatever it says. So where this one counts, nobody has canceled the run: the attempt failed.
	if r.Outcome == store.OutcomeCanceled {
		r.Outcome, r.Error = store.OutcomeFailed, cmp.Or(r.Error, "its worker says that it was canceled, and nobody has canceled it")
	}
	r.Error, r.Delay, r.Backoff = worker.CutError(r.Error), max(r.Delay, 0), 0
	return nil
}

func (w workers) Checkpoint(ctx context.Context, q *pb.CheckpointRequest) (*pb.CheckpointResponse, error) {
	err := w.admitHolder(ctx, q.Session, runID(q.Run), q.Fence)
	if most := w.node.RemoteWorkers.MaxPayload(); err == nil && len(q.Data) > most {
		err = reconcile.TooLarge("state", len(q.Data), most)
	}
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	if err := w.node.Replica.Checkpoint(ctx, store.Checkpoint{Run: runID(q.Run), Fence: q.Fence, Data: q.Data}); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.CheckpointResponse), nil
}

// longest is how long a call may wait at a node for something to happen.
const longest = 30 * time.Second

func (w workers) Wait(ctx context.Context, q *pb.WaitRequest) (*pb.WaitResponse, error) {
	if err := w.admitHolder(ctx, q.Session, runID(q.Run), q.Fence); err != nil {
		return nil, statusOf(err)
	}

	waiting, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	run := &store.Run{ID: runID(q.Run), Fence: q.Fence, Spec: &store.Spec{Queue: q.Queue}}
	err := w.node.RemoteWorkers.YieldPermit(waiting, run, q.Back)
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return &pb.WaitResponse{Again: true}, nil
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return new(pb.WaitResponse), nil
}

func (w workers) Close(ctx context.Context, q *pb.CloseRequest) (*pb.CloseResponse, error) {
	_, err := w.admitWorker(ctx, q.Session)
	if errors.Is(err, scheduler.ErrNotFound) {
		return new(pb.CloseResponse), nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	if err == nil {
		err = w.node.RemoteWorkers.CloseWorker(ctx, q.Session)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return new(pb.CloseResponse), nil
}
