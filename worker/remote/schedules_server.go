package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// AllowSchedules lets clients, and handlers on remote workers, manage schedules with
// [scheduler.SchedulesOf] or from Python. Without it, they get [codes.PermissionDenied].
// Set it on every node that serves them. They can never change a declared schedule.
//
// [Authorize] is first called with only the method: SetSchedule, GetSchedule,
// ListSchedules, PauseSchedule, ResumeSchedule, RunSchedule or DeleteSchedule. It is then
// called for each schedule and each of its steps, both as it is and as SetSchedule would
// make it. A listing fails at a rejected schedule, so filter by the caller's tenant.
func AllowSchedules() ServerOption { return func(s *service) { s.allowSchedules = true } }

type schedulesServer struct {
	pb.UnimplementedSchedulesServer
	*service
}

// manager authorizes a call of method, and returns a manager that authorizes its schedules.
func (s schedulesServer) manager(ctx context.Context, method string) (none reconcile.Manager, _ error) {
	if err := s.admitAs(ctx, Access{Method: method}); err != nil {
		return none, err
	}
	if !s.allowSchedules {
		return none, status.Error(codes.PermissionDenied, "the node does not let clients manage schedules; "+
			"start it with --grpc-allow-schedules (in Go, remote.AllowSchedules)")
	}
	if s.authorize == nil {
		return root.Reconciler(s.s).Manager(nil), nil
	}
	return root.Reconciler(s.s).Manager(func(on reconcile.Subject) error {
		return denial(s.authorize(ctx, Access{Method: method, Tasks: []string{on.Task}, Schedule: on.Schedule, Tenant: on.Tenant, Queue: on.Queue}))
	}), nil
}

// timePerEdit extends serverTimeout for a batch. The client's timeout grows faster.
const timePerEdit = 5 * time.Millisecond

var scheduleActions = []reconcile.Action{reconcile.Set, reconcile.Pause, reconcile.Resume, reconcile.Run, reconcile.Delete}

func (s schedulesServer) EditSchedules(ctx context.Context, q *pb.EditSchedulesRequest) (*pb.EditSchedulesResponse, error) {
	action := reconcile.Action(q.Action)
	if !slices.Contains(scheduleActions, action) {
		return nil, statusOf(fmt.Errorf("action must be one of %v, got %.40q: %w", scheduleActions, action, scheduler.ErrInvalid))
	}
	m, err := s.manager(ctx, q.Action+"Schedule")
	if err != nil {
		return nil, statusOf(err)
	}

	edits := make([]reconcile.Edit, len(q.Edits))
	for i, e := range q.Edits {
		edits[i] = readEdit(e)
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout+time.Duration(len(edits))*timePerEdit)
	defer cancel()
	results, err := m.Apply(s.asClient(ctx), action, edits)
	if err != nil {
		return nil, statusOf(err)
	}

	res := &pb.EditSchedulesResponse{ReadHandlerTenant: true}
	for _, r := range results {
		field, cause := r.Cause()
		err := statusOf(cause)
		if shouldFailOver(err) { // the client repeats the batch on another node
			if len(results) > 1 {
				err = statusOf(fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, cause))
			}
			return nil, err
		}
		st := status.Convert(err)
		out := &pb.ScheduleResult{
			Outcome: string(r.Outcome), Code: uint32(st.Code()), Message: st.Message(), Fault: faultOf(st), Field: field,
			Moved: r.Moved, PreviousTenant: r.PreviousTenant,
		}
		for _, w := range r.Warnings {
			out.Warnings = append(out.Warnings, &pb.ScheduleWarning{Kind: w.Kind, Text: w.Text})
		}
		res.Results = append(res.Results, out)
	}
	return res, nil
}

func readEdit(e *pb.ScheduleEdit) reconcile.Edit {
	edit := reconcile.Edit{ID: e.Id, Fields: e.Fields, HandlerTenant: e.HandlerTenant, Run: runID(e.Run)}
	if e.Record == nil {
		return edit
	}
	d, err := readSchedule(e.Record)
	if err != nil {
		edit.Invalid = fmt.Errorf("decode schedule: %w: %w", scheduler.ErrInvalid, err)
		return edit
	}
	edit.Definition, d.ZoneResolved = d, e.ZoneResolved
	if e.OptionFlags != 0 {
		d.Origin = &runspec.Origin{Flags: store.ByName(e.OptionFlags), Explicit: e.ExplicitOptions}
	}
	return edit
}

func faultOf(st *status.Status) *pb.Fault {
	for _, detail := range st.Details() {
		if f, ok := detail.(*pb.Fault); ok {
			return f
		}
	}
	return nil
}

func (s schedulesServer) ReadSchedules(ctx context.Context, q *pb.ReadSchedulesRequest) (*pb.ReadSchedulesResponse, error) {
	method := "ListSchedules"
	if q.Id != "" {
		method = "GetSchedule"
	}
	m, err := s.manager(ctx, method)
	if err != nil {
		return nil, statusOf(err)
	}

	query := store.ScheduleQuery{Tenants: q.Tenants, Tasks: q.Tasks, Queues: q.Queues, Prefix: q.Prefix, Text: q.Text, After: q.After}
	if q.ByPaused {
		query.Paused = &q.Paused
	}
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	page, more, err := m.Read(ctx, reconcile.Selection{ID: q.Id, Query: query, Failing: q.Failing, Limit: int(q.Limit)})
	if err != nil {
		return nil, statusOf(err)
	}

	res := &pb.ReadSchedulesResponse{More: more}
	for _, v := range page {
		sc := v.Record
		out := &pb.ScheduleInfo{
			Id: sc.ID, Version: sc.Version, Task: sc.Spec.Task, Queue: sc.Spec.Queue, Tenant: sc.Spec.Tenant,
			Paused: sc.Paused, Declared: sc.Declared != 0, Next: v.Next, Definition: v.Definition,
		}
		if v.Inherited != nil {
			out.Inherited, _ = json.Marshal(v.Inherited) // it holds only decoded JSON
		}
		if q.Records {
			if out.Record, err = sc.MarshalMsg(nil); err != nil {
				return nil, statusOf(err)
			}
		}
		res.Schedules = append(res.Schedules, out)
	}
	return res, nil
}
