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
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/site"
	"github.com/escapement-go/scheduler/internal/typederr"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

type workersServer struct {
	pb.UnimplementedWorkersServer
	*service
}

func (w workersServer) Open(ctx context.Context, q *pb.OpenRequest) (*pb.OpenResponse, error) {
	if err := w.admit(ctx, q.Name, q.Tasks...); err != nil {
		return nil, statusOf(err)
	}
	open, err := w.readOpen(ctx, q)
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	open.Exit, err = w.previousExit(ctx, q)
	if err != nil {
		return nil, statusOf(err)
	}
	id, stored, err := w.node.RemoteWorkers.OpenWorker(ctx, open, q.Last)
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.OpenResponse{
		Session: id, MaxPayload: uint32(w.node.RemoteWorkers.MaxPayload()), Cluster: w.node.RemoteWorkers.ClusterID(), DefaultsStored: stored,
	}, nil
}

// readOpen validates a worker's description of itself.
func (s *service) readOpen(ctx context.Context, q *pb.OpenRequest) (store.OpenSession, error) {
	err := errors.Join(runspec.CheckName("worker name", q.Name), checkPatience(time.Duration(q.Patience)))
	for _, task := range q.Tasks {
		err = cmp.Or(err, runspec.CheckUnreservedName("task name", task))
	}
	for _, queue := range q.Queues {
		err = cmp.Or(err, runspec.CheckName("queue name", queue))
	}
	labels, resources, capErr := capabilitiesOf(q)
	err = errors.Join(err, capErr)
	if q.Level > store.FormatLevel {
		err = errors.Join(err, fmt.Errorf("worker uses data format level %d but this node supports only up to level %d; upgrade the nodes first: %w",
			q.Level, store.FormatLevel, scheduler.ErrInvalid))
	}
	if q.Process == 0 {
		err = errors.Join(err, fmt.Errorf("worker process identifier must be a nonzero random number: %w", scheduler.ErrInvalid))
	}
	if err != nil {
		return store.OpenSession{}, err
	}
	if err := s.checkNameCounts(ctx, q.Tasks, q.Queues); err != nil {
		return store.OpenSession{}, err
	}
	defaults, err := s.readDefaults(q.Defaults, q.DefaultRecords, q.Edition, q.Tasks)
	if err != nil {
		return store.OpenSession{}, err
	}
	if defaults != nil {
		defaults.Started = q.Last == 0
	}

	return store.OpenSession{
		Node: q.Name, Process: q.Process, Tasks: q.Tasks, Slots: q.Slots, Packs: q.Packs, Uses: q.Queues, App: q.App, Gen: q.Generation,
		Patience: q.Patience, Labels: labels, Resources: resources, Defaults: defaults,
	}, nil
}

func capabilitiesOf(q *pb.OpenRequest) (labels []store.Pair, resources []store.Use, err error) {
	for _, key := range slices.Sorted(maps.Keys(q.Labels)) {
		err = cmp.Or(err, runspec.CheckUnreservedName("label", key), runspec.CheckName("value of label "+key, q.Labels[key]))
		labels = append(labels, store.Pair{Key: key, Value: q.Labels[key]})
	}
	for _, name := range slices.Sorted(maps.Keys(q.Resources)) {
		err = cmp.Or(err, runspec.CheckName("resource", name))
		resources = append(resources, store.Use{Name: name, N: min(q.Resources[name], math.MaxInt32)})
	}
	return labels, resources, err
}

// Work serves one worker stream. Only returning from this handler unblocks Recv, so
// the session runs in a goroutine while Work waits for cancellation.
func (w workersServer) Work(stream grpc.BidiStreamingServer[pb.FromWorker, pb.FromLeader]) error {
	if err := w.checkConn(stream.Context()); err != nil { // a worker may reconnect before the node has started
		return statusOf(err)
	}
	ctx, end := context.WithCancelCause(stream.Context())
	records := new(atomic.Bool)
	heartbeats := &heartbeatWarner{log: w.node.Logger()}
	tickets := &announcingStream{Workers_WorkServer: stream}
	out := &fragmentingStream{Workers_WorkServer: tickets}
	l := &grpcStreamConn[pb.FromWorker, pb.FromLeader]{
		stream:    out,
		sendGrace: out.sendGrace,
		pack: func(f session.Frame) *pb.FromLeader {
			heartbeats.check(f)
			m := toWorker(f, records.Load())
			for _, a := range m.GetAssign().GetRuns() {
				a.SharedTrace = a.SharedTrace || w.node.Telemetry().ContinuesTraces()
			}
			return m
		},
		unpack: func(m *pb.FromWorker) (session.Frame, error) {
			f := fromWorker(m)
			hello, ok := f.(*session.WorkerHandshakeRequest)
			if !ok {
				return f, nil
			}

			// Use the tasks that were authorized when the session opened.
			ses, err := w.sessionOfCluster(ctx, hello.Session, m.GetAttach().Cluster)
			if err == nil && m.GetAttach().Site != (ses.Site != nil) {
				err = scheduler.ErrNotFound
			}
			if err == nil {
				err = w.admit(ctx, ses.Node, ses.Tasks...)
			}
			if errors.Is(err, scheduler.ErrNotFound) {
				// Session 0 is never valid, so the leader makes the worker open a new one.
				// A term from another cluster would make it answer that it is not the leader.
				hello.Session, hello.Term = 0, 0
			} else if err != nil {
				end(err)
				return nil, err
			}
			hello.Tasks, hello.Slots = ses.Tasks, int(ses.Slots)
			if a := m.GetAttach(); !a.HeartbeatTimeouts && !a.AssignedHeartbeatTimeouts {
				heartbeats.worker.Store(&ses.Node)
			}
			if err == nil && ses.Site != nil {
				tickets.attach(ctx, &w.node.SiteCalls.Router, ses.ID, m.GetAttach().SiteCalls)
			}
			records.Store(m.GetAttach().Records)
			out.enabled.Store(m.GetAttach().Fragments)
			return f, nil
		},
		cancel: func() { end(nil) },
	}

	go func() { // exits with the stream
		_ = w.node.RemoteWorkers.ServeWorker(ctx, site.HubConn(ctx, w.node, l)) // the worker reconnects after any error
		end(nil)
	}()
	<-ctx.Done()
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return statusOf(err)
	}
	return nil
}

func (w workersServer) Report(ctx context.Context, q *pb.ReportRequest) (*pb.ReportResponse, error) {
	ses, err := w.admitWorker(ctx, q.Session)
	unknown := errors.Is(err, scheduler.ErrNotFound)
	if err != nil && !unknown {
		return nil, statusOf(err)
	}
	if err := inputlimit.CheckBatch("reports", len(q.Reports)); err != nil && !unknown { // late reports share no entry
		return nil, statusOf(err)
	}
	reports, err := w.reports(q)
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	var late []bool
	if unknown {
		late = slices.Repeat([]bool{true}, len(reports))
	} else if late, err = w.node.Replica.Report(ctx, q.Session, forLiveLeases(reports)); err != nil {
		return nil, statusOf(err)
	}

	discarded, err := w.recordLateResults(ctx, ses.Node, reports, late)
	if err != nil {
		return nil, statusOf(err)
	}
	return &pb.ReportResponse{Late: discarded}, nil
}

// forLiveLeases returns a copy of reports in which cancellations are failures, because a
// run whose lease is live was not canceled. That does not hold for a late report, whose
// handler was stopped by the loss of its lease. If such a lease has yet to be revoked, the
// state machine rejects the report, which makes it late too.
func forLiveLeases(reports []store.Report) []store.Report {
	reports = slices.Clone(reports)
	for i := range reports {
		if r := &reports[i]; r.Outcome == store.OutcomeCanceled && r.Site == nil && !returnedAfterLoss(r) {
			r.Outcome = store.OutcomeFailed
			r.Error = cmp.Or(r.Error, "worker reported a cancellation, but the run was not canceled")
		}
	}
	return reports
}

func (w workersServer) reports(q *pb.ReportRequest) ([]store.Report, error) {
	var reports []store.Report
	if len(q.Records) > 0 {
		all, err := decodeReports(q.Records)
		if err != nil {
			return nil, fmt.Errorf("decode attempt reports: %w: %w", scheduler.ErrInvalid, err)
		}
		reports = all.Reports
	}
	reports = slices.Grow(reports, len(q.Reports))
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
	report := store.Report{
		Run: runID(r.Run), Fence: r.Fence, Outcome: store.Outcome(min(max(r.Outcome, 0), math.MaxUint8)), Started: r.Started, Finished: r.Finished,
		Result: r.Result, Error: r.Error, Panicked: r.Panicked, Delay: r.Delay,
	}
	if r.HeartbeatTimedOut && r.Outcome == pb.Report_FAILED {
		report.Typed = &store.TypedErrors{Names: []string{store.HeartbeatTimeoutType}}
	}
	return report
}

// check validates and sanitizes an attempt result before it enters the Raft log.
func (w workersServer) check(r *store.Report) error {
	if _, ok := pb.Report_Outcome_name[int32(r.Outcome)]; !ok || r.Outcome == 0 {
		return fmt.Errorf("unknown attempt outcome %d: %w", r.Outcome, scheduler.ErrInvalid)
	}
	if limit := w.node.RemoteWorkers.MaxPayload(); len(r.Result) > limit {
		return runspec.PayloadTooLarge("result", len(r.Result), limit)
	}
	if len(r.Result) > 0 && !json.Valid(r.Result) {
		return fmt.Errorf("the result is not JSON: %w", scheduler.ErrInvalid)
	}

	if err := typederr.Check(r.Typed, w.node.RemoteWorkers.MaxPayload()); err != nil { // the failure itself is valid
		r.Typed, r.Error = nil, typederr.Drop(errors.New(r.Error), err).Error()
	}

	r.Error, r.Delay, r.Backoff = worker.CutError(r.Error), max(r.Delay, 0), 0
	r.ServerDelay = min(max(r.ServerDelay, 0), r.Delay)
	return nil
}

func (w workersServer) Checkpoint(ctx context.Context, q *pb.CheckpointRequest) (*pb.CheckpointResponse, error) {
	err := w.admitHolder(ctx, q.Session, runID(q.Run), q.Fence)
	if limit := w.node.RemoteWorkers.MaxPayload(); err == nil && len(q.Data) > limit {
		err = runspec.PayloadTooLarge("state", len(q.Data), limit)
	}
	if err != nil {
		return nil, statusOf(err)
	}

	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err := w.node.Replica.Checkpoint(ctx, store.Checkpoint{Run: runID(q.Run), Fence: q.Fence, Data: q.Data}); err != nil {
		return nil, statusOf(err)
	}
	return new(pb.CheckpointResponse), nil
}

// maxLongPoll limits how long a request blocks on the node.
const maxLongPoll = 30 * time.Second

func (w workersServer) Wait(ctx context.Context, q *pb.WaitRequest) (*pb.WaitResponse, error) {
	if err := w.admitHolder(ctx, q.Session, runID(q.Run), q.Fence); err != nil {
		return nil, statusOf(err)
	}

	waiting, cancel := context.WithTimeout(ctx, maxLongPoll)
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

func (w workersServer) Close(ctx context.Context, q *pb.CloseRequest) (*pb.CloseResponse, error) {
	_, err := w.admitWorker(ctx, q.Session)
	if errors.Is(err, scheduler.ErrNotFound) {
		return new(pb.CloseResponse), nil
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err == nil {
		err = w.node.RemoteWorkers.CloseWorker(ctx, q.Session)
	}
	if err != nil {
		return nil, statusOf(err)
	}
	return new(pb.CloseResponse), nil
}
