package standby

import (
	"cmp"
	"context"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// Apply implements [reconcile.Service], with the standby's time zone and declarations.
func (f *Forwarder) Apply(ctx context.Context, action reconcile.Action, edits []reconcile.Edit) ([]reconcile.EditResult, error) {
	for i := range edits {
		e := &edits[i]
		if e.Invalid == nil && f.takeover.Schedules[e.ID] != nil {
			e.Invalid = reconcile.ErrDeclared
		}
		if e.Invalid != nil || e.Definition == nil {
			continue
		}
		e.Invalid = f.reconciler.Declared().Finalize(e.Definition)
		e.Definition.ZoneResolved, e.Definition.Origin = true, f.originOf(e.Definition)
		if err := f.introduceSchedule(ctx, &e.Definition.Schedule); err != nil {
			return nil, err
		}
	}
	return f.Service.Apply(ctx, action, edits)
}

// SetSchedule is [reconcile.Reconciler.Set] for a finalized definition.
func (f *Forwarder) SetSchedule(ctx context.Context, d *reconcile.ScheduleDefinition) error {
	if err := f.awaitDeclaration(ctx, d.Schedule.ID, true); err != nil {
		return err
	}
	if err := f.introduceSchedule(ctx, &d.Schedule); err != nil {
		return err
	}
	put := command{store.Command{Kind: store.KindPutSchedule, Schedule: &d.PutSchedule}}
	return f.write(ctx, request{SetSchedule: &setSchedule{Command: put, ByName: d.ByName, Flags: d.Origin.Flags, Explicit: f.originOf(d).Explicit}})
}

// originOf adds to the origin of d which options are the defaults of the standby's handler. The
// owner has only those of earlier releases, and would take new values for the schedule's own.
func (f *Forwarder) originOf(d *reconcile.ScheduleDefinition) *runspec.Origin {
	defaults := f.cfg.Defaults[d.Schedule.Spec.Task]
	if defaults == nil || d.Origin == nil || d.ByName != 0 {
		return d.Origin
	}
	return new(d.Origin.WithHandler(runspec.RunTemplate{Spec: d.Schedule.Spec, Meta: d.Schedule.Meta}, defaults))
}

// awaitDeclaration waits for the takeover if that will create the schedule. A call that
// redefines it also waits if the takeover may change or prune it, and any other call if
// the takeover will pause or resume it. Otherwise the call would fail or be undone.
func (f *Forwarder) awaitDeclaration(ctx context.Context, id string, redefines bool) error {
	d := f.takeover.Schedules[id]
	if d == nil && !redefines {
		return nil
	}
	stored, err := f.storedSchedule(ctx, id)
	if err != nil {
		return err
	}

	creates := stored == nil && d != nil
	overwrites := stored != nil && redefines && f.reconciler.MayChange(d, stored)
	pauses := stored != nil && !redefines && f.reconciler.Declared().ChangesPause(stored, &d.Schedule)
	if creates || overwrites || pauses {
		return f.node.AwaitTakeover(ctx)
	}
	return nil
}

func (s server) setSchedule(ctx context.Context, q *setSchedule) error {
	if q.Command.Kind != store.KindPutSchedule {
		return ErrUnsupported
	}
	d := &reconcile.ScheduleDefinition{
		PutSchedule: *q.Command.Schedule, ZoneResolved: true, ByName: q.ByName, Origin: &runspec.Origin{Flags: q.Flags, Explicit: q.Explicit},
	}
	if err := d.Check(); err != nil {
		return err
	}
	return root.Reconciler(s.sched).Set(ctx, d)
}

// DefineSchedule is [scheduler.Scheduler.DefineSchedule].
func (f *Forwarder) DefineSchedule(ctx context.Context, id string, version int, fields []byte) error {
	if err := f.awaitDeclaration(ctx, id, true); err != nil {
		return err
	}

	// The owner merges the fields. This draft only finds the names that they refer to.
	var old *store.Schedule
	if page, _, _ := f.Read(ctx, reconcile.Selection{ID: id, Limit: 1}); len(page) > 0 {
		old = page[0].Record
	}
	if d, err := f.reconciler.Declared().Change(id, old, fields); err == nil {
		if err := f.introduceSchedule(ctx, &d.Schedule); err != nil {
			return err
		}
	}
	return f.write(ctx, request{DefineSchedule: &defineSchedule{id, version, fields, f.reconciler.Declared().Zone}})
}

func (s server) defineSchedule(ctx context.Context, q *defineSchedule) error {
	by := cmp.Or(cluster.AuthorOf(ctx), new(store.Author))
	return root.Reconciler(s.sched).ChangeInZone(ctx, q.Zone, q.ID, uint64(q.Version), q.Fields, *by)
}

// ChangeSchedule pauses, resumes, runs or deletes a schedule, even a declared one. run is
// the ID of a manual run, and operation is nil or the ID from [scheduler.AsOperation].
func (f *Forwarder) ChangeSchedule(ctx context.Context, action reconcile.Action, id string, run scheduler.RunID, operation *scheduler.RunID) error {
	q := request{ChangeSchedule: &changeSchedule{action, id, run, operation}}
	if action == reconcile.Delete {
		if f.takeover.Schedules[id] != nil { // the takeover could create it again
			if err := f.node.AwaitTakeover(ctx); err != nil {
				return err
			}
		}
		return f.remove(ctx, q)
	}

	if err := f.awaitDeclaration(ctx, id, false); err != nil {
		return err
	}
	if kind, ok := action.EditKind(); ok { // it may create the difference that the takeover removes
		reverted, err := f.RevertsSchedules(ctx, reconcile.PlannedEdit{Kind: kind, ID: id})
		if reverted {
			err = f.node.AwaitTakeover(ctx)
		}
		if err != nil {
			return err
		}
	}
	return f.write(ctx, q)
}

func (s server) changeSchedule(ctx context.Context, q *changeSchedule) error {
	if q.Operation != nil {
		ctx = scheduler.AsOperation(ctx, *q.Operation)
	}
	switch q.Action {
	case reconcile.Pause:
		return withoutOperation(s.sched.PauseSchedule(ctx, q.ID))
	case reconcile.Resume:
		return withoutOperation(s.sched.ResumeSchedule(ctx, q.ID))
	case reconcile.Delete:
		return withoutOperation(s.sched.DeleteSchedule(ctx, q.ID))
	case reconcile.Run:
		return s.node.Runs.RunNowOnce(ctx, q.ID, store.RunID(q.Run), nil)
	default:
		return ErrUnsupported
	}
}

// ChangeSchedules pauses, resumes or deletes the matching schedules. It is never repeated,
// which would miscount them and exceed the filter's limit.
func (f *Forwarder) ChangeSchedules(ctx context.Context, action reconcile.Action, filter scheduler.ScheduleFilter, operation *scheduler.RunID) (scheduler.ScheduleCounts, error) {
	res, uncertain, err := f.transport.call(ctx, WhileUnsent, request{ChangeSchedules: &changeSchedules{action, scheduleFilter(filter), operation}})
	return res.Counts, writeError(uncertain, err)
}

func (s server) changeSchedules(ctx context.Context, q *changeSchedules) (scheduler.ScheduleCounts, error) {
	if q.Operation != nil {
		ctx = scheduler.AsOperation(ctx, *q.Operation)
	}
	change := s.sched.PauseSchedules
	switch q.Action {
	case reconcile.Pause:
	case reconcile.Resume:
		change = s.sched.ResumeSchedules
	case reconcile.Delete:
		change = s.sched.DeleteSchedules
	default:
		return scheduler.ScheduleCounts{}, ErrUnsupported
	}

	counts, err := change(ctx, scheduler.ScheduleFilter(q.Filter))
	err = withoutOperation(err)
	if err != nil && counts.Changed > 0 {
		err = fmt.Errorf("%w: failed after %d schedules: %v", scheduler.ErrOutcomeUnknown, counts.Changed, err)
	}
	return counts, err
}
