package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/inputlimit"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A Declaration describes the schedules and queues that a worker declares. The slices
// are sorted.
type Declaration struct {
	Worker    string
	App       string   // their owner, as named by the worker; see [scheduler.WithApp]
	Schedules []string // IDs
	Tasks     []string // tasks that the schedules run
	Queues    []string // queues whose settings it replaces
	Prune     bool     // it deletes App's other schedules and queue settings
}

// AuthorizeDeclarations calls f when a worker declares schedules or queues. An error
// rejects them all, as for [Authorize], whose function must also allow the method
// Declare. Check d.App, since a worker can replace and prune whatever its application owns.
//
// By default, declarations are rejected if Authorize is set, and otherwise allowed.
func AuthorizeDeclarations(f func(ctx context.Context, d Declaration) error) ServerOption {
	return func(s *service) { s.authorizeDeclarations = f }
}

// encodeDeclarations returns the request that declares d, or nil if d is nil.
func encodeDeclarations(d *reconcile.WorkerDeclarations) (*pb.DeclareRequest, error) {
	if d == nil {
		return nil, nil
	}
	req := &pb.DeclareRequest{Prune: d.Prune, Zone: d.Zone, ApplyChanges: d.AppliesChanges, Queues: make(map[string]string)}
	for _, f := range d.Files {
		req.Files = append(req.Files, &pb.ScheduleFile{Name: f.Name, Data: f.Data})
	}
	for _, def := range d.Schedules {
		record, err := encodeSchedule(def)
		if err != nil {
			return nil, fmt.Errorf("schedule %q: %w", def.Schedule.ID, err)
		}
		req.Schedules = append(req.Schedules, record)
	}
	for name, q := range d.Queues {
		data, err := root.EncodeQueue(q)
		if err != nil {
			return nil, fmt.Errorf("queue %q: %w", name, err)
		}
		req.Queues[name] = string(data)
	}
	return req, nil
}

// declare sends the worker's declarations, if any, until a node applies or rejects them.
func (w *workerProcess) declare(ctx context.Context) error {
	if w.declarations == nil {
		return nil
	}
	for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		res, err := w.sendDeclarations(ctx)
		switch {
		case err == nil:
			w.warnings = nil
			w.logNewWarnings(res)
			if w.pending = res.Pending; w.pending != "" {
				w.log.Info("some declarations must wait; will retry", keyWorker, w.name, keyReason, w.pending)
			}
			return nil
		case status.Code(err) == codes.Unimplemented:
			return fmt.Errorf("declare schedules and queues: the node's release does not accept them from workers; upgrade all nodes first: %w", scheduler.ErrFormatLevel)
		case errors.Is(err, scheduler.ErrNotFound): // the session has expired
			if _, err := w.open(ctx, w.session.Load()); err != nil {
				return err
			}
		case !overloaded(err):
			return fmt.Errorf("declare schedules and queues: %w", err)
		}
		if !clock.Sleep(ctx, backoff) {
			return fmt.Errorf("declare schedules and queues: %w: %w", context.Cause(ctx), err)
		}
	}
}

// repeatDeclarations sends the declarations again until none is pending or ctx is done.
func (w *workerProcess) repeatDeclarations(ctx context.Context) {
	for w.pending != "" && clock.Sleep(ctx, declareInterval) {
		res, err := w.sendDeclarations(ctx)
		switch {
		case err == nil:
			w.logNewWarnings(res)
			w.pending = res.Pending
		case ctx.Err() == nil && err.Error() != w.pending:
			w.pending = err.Error()
			w.log.Warn("cannot complete the declarations; will retry", keyWorker, w.name, keyError, err)
		}
	}
}

// logNewWarnings logs the warnings of res that the previous response lacked.
func (w *workerProcess) logNewWarnings(res *pb.DeclareResponse) {
	for _, warning := range res.Warnings {
		if !slices.Contains(w.warnings, warning) {
			w.log.Warn("node warned about a declaration", keyWorker, w.name, keyReason, warning)
		}
	}
	w.warnings = res.Warnings
}

func (w *workerProcess) sendDeclarations(ctx context.Context) (*pb.DeclareResponse, error) {
	req, res := proto.CloneOf(w.declarations), new(pb.DeclareResponse)
	req.Session, req.Cluster = w.session.Load(), w.cluster
	_, err := w.client.nodes.invokeWithRetry(ctx, longPollTimeout, pb.Declarations_Declare_FullMethodName, req, res)
	return res, err
}

func (s declarationsServer) Declare(ctx context.Context, q *pb.DeclareRequest) (*pb.DeclareResponse, error) {
	ses, err := s.sessionOfCluster(ctx, q.Session, q.Cluster)
	switch {
	case err != nil:
		return nil, statusOf(err)
	case ses.Ended:
		return nil, statusOf(scheduler.ErrNotFound)
	case s.authorize != nil && s.authorizeDeclarations == nil:
		return nil, status.Error(codes.PermissionDenied, "the node does not let workers declare schedules or queues: "+
			"it uses remote.Authorize, so it also needs remote.AuthorizeDeclarations")
	}

	ctx, cancel := context.WithTimeout(ctx, maxLongPoll)
	defer cancel()
	res, err := s.declare(ctx, &ses, q)
	if errors.Is(err, scheduler.ErrNotFound) { // such as a calendar; not_found refers to the session
		err = fmt.Errorf("%v: %w", err, scheduler.ErrInvalid)
	}
	return res, statusOf(err)
}

func (s declarationsServer) declare(ctx context.Context, ses *store.Session, q *pb.DeclareRequest) (*pb.DeclareResponse, error) {
	queues := slices.Sorted(maps.Keys(q.Queues))
	if err := s.checkNameCounts(ctx, nil, queues); err != nil {
		return nil, err
	}
	declared, err := readDeclarations(q)
	if err != nil {
		return nil, err
	}
	req, err := root.Reconciler(s.s).NewWorkerRequest(ctx, ses, declared)
	if err != nil {
		return nil, err
	}

	d := Declaration{Worker: ses.Node, App: ses.App, Queues: queues, Prune: req.Prunes()}
	d.Schedules, d.Tasks = req.Schedules()
	if err := s.admit(ctx, d.Worker, d.Tasks...); err != nil {
		return nil, err
	}
	if s.authorizeDeclarations != nil {
		if err := denial(s.authorizeDeclarations(ctx, d)); err != nil {
			return nil, err
		}
	}

	pending, err := req.Apply(ctx)
	if err != nil {
		return nil, err
	}
	return &pb.DeclareResponse{Pending: pending, Warnings: req.Warnings()}, nil
}

// readDeclarations decodes a request, and validates what a Go worker would have.
func readDeclarations(q *pb.DeclareRequest) (*reconcile.WorkerDeclarations, error) {
	d := &reconcile.WorkerDeclarations{Prune: q.Prune, Zone: q.Zone, AppliesChanges: q.ApplyChanges, Queues: make(map[string]store.Queue)}
	for _, f := range q.Files {
		d.Files = append(d.Files, reconcile.WorkerFile{Name: f.Name, Data: f.Data})
	}
	for _, record := range q.Schedules {
		def, err := readSchedule(record)
		if err != nil {
			return nil, fmt.Errorf("decode schedule: %w: %w", scheduler.ErrInvalid, err)
		}
		d.Schedules = append(d.Schedules, def)
	}
	for _, name := range slices.Sorted(maps.Keys(q.Queues)) {
		queue, err := root.DecodeQueue(name, []byte(q.Queues[name]))
		if err = errors.Join(err, runspec.CheckUnreservedName("queue name", name)); err != nil {
			return nil, fmt.Errorf("queue %q: %w", name, err)
		}
		d.Queues[name] = queue
	}
	return d, nil
}

func encodeSchedule(d *reconcile.ScheduleDefinition) (*pb.ScheduleRecord, error) {
	command, err := store.EncodeCommand(store.Command{Kind: store.KindPutSchedule, Schedule: &d.PutSchedule})
	return &pb.ScheduleRecord{Command: command, ByName: uint32(d.ByName)}, err
}

func readSchedule(record *pb.ScheduleRecord) (*reconcile.ScheduleDefinition, error) {
	entry, err := inputlimit.DecodeBatch(record.Command)
	if err != nil {
		return nil, err
	}
	if len(entry.Commands) != 1 || entry.Commands[0].Kind != store.KindPutSchedule {
		return nil, errors.New("want exactly one command that puts a schedule")
	}

	put := entry.Commands[0].Schedule
	if !json.Valid(put.Schedule.Input) {
		return nil, errors.New("the input is not JSON")
	}
	_, err = readSpecs([][]byte{put.Schedule.Spec.Encode()})
	err = errors.Join(err, checkOptionalName("key", put.Schedule.Spec.Key), runspec.CheckInputDepth(put.Schedule.Input))
	return &reconcile.ScheduleDefinition{PutSchedule: *put, ByName: store.ByName(record.ByName)}, err
}
