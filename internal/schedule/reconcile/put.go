package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// Put creates or replaces a schedule, computing its next tick from now.
//
// Errors include [store.ErrInvalid], [store.ErrConflict] on a version mismatch, and
// [triggereval.ErrUnavailable].
func (r *Reconciler) Put(ctx context.Context, d *ScheduleDefinition) error {
	_, err := r.put(ctx, d)
	return err
}

// put implements [Reconciler.Put], and also returns the warnings about ticks and runs that it logs.
func (r *Reconciler) put(ctx context.Context, d *ScheduleDefinition) ([]Warning, error) {
	d, err := r.cfg.forAdHoc().Complete(d)
	if err != nil {
		return nil, err
	}
	if err := r.checkStepsSupported(ctx, d); err != nil {
		return nil, err
	}
	put := d.PutSchedule
	put.Author = cmp.Or(put.Author, r.cfg.Author())
	if err := r.node.Replica.AwaitOwnWrites(ctx); err != nil { // observe recently set calendars
		return nil, err
	}
	if err := r.checkStepTasks(d); err != nil {
		return nil, err
	}
	stored := r.stored(d.Schedule.ID)
	put.Schedule = d.scheduleToStore(stored)
	put.Steps, put.Converts = r.stepChanges(stored, &put), d.converts
	put.SkipsDrain, put.Schedule.SkipsDrain = r.skipsDrain(d), false
	if put.Schedule.Trigger.Kind == store.TriggerCustom {
		if err := r.putCustom(ctx, &put, d.guard, cmp.Or(d.Timeout, triggereval.Timeout)); err != nil {
			return nil, err
		}
		return r.warnOfOlderRun(ctx, stored), nil
	}

	var env trigger.CompileDependencies
	var old *store.Schedule
	var unchanged bool
	r.node.Replica.View(func(st *store.State) {
		env, old = r.node.Triggers.Env(st.Calendar, &put.Schedule, nil), st.Schedule(put.Schedule.ID)
		unchanged = put.Idle(old) && st.KnownTask(put.Schedule.Spec.Task)
	})
	rule, err := triggereval.Compile(&put.Schedule.Trigger, env)
	if err != nil {
		return nil, err
	}
	if err := CheckFires(rule, &put.Schedule.Trigger); err != nil {
		return nil, err
	}
	if err := r.checkSyntaxSupported(ctx, &put.Schedule.Trigger, rule); err != nil {
		return nil, err
	}

	// Skipping no-op writes speeds up startup with thousands of schedules. It is
	// safe only if the state is not stale: on a single node, or for a worker's
	// declarations, before which the node has caught up.
	if unchanged && (r.node.Replica.SingleNode() || r.cfg.ofWorker) {
		return nil, nil
	}

	wall, elapsed := r.node.Replica.Now()
	put.Next = rule.Next(selectClock(put.Schedule.Trigger.TickClock(), wall, elapsed))
	err = r.propose(ctx, &put, d.guard)
	ignored := put.Again(old) || old != nil && old.App == put.Schedule.App && put.Schedule.Gen < old.Gen
	if err != nil || ignored {
		return nil, err
	}
	warnings := r.tickWarnings(old, &put.Schedule, rule)
	if put.Next == 0 && warnings != nil {
		r.log.Warn("schedule has no future ticks; all its times have passed or are excluded", keyScheduleID, put.Schedule.ID)
	} else {
		r.logWarnings(put.Schedule.ID, warnings)
	}
	if put.Declared == 0 && (old == nil || old.Trigger.Expr != put.Schedule.Trigger.Expr) { // declarations are linted
		r.logWarnings(put.Schedule.ID, r.checkCron(&put.Schedule).warnings)
	}
	return append(warnings, r.warnOfOlderRun(ctx, old)...), nil
}

// skipsDrain returns the [store.PutSchedule].SkipsDrain of d. A client sends its choice in the
// schedule instead, where older nodes ignore it.
func (r *Reconciler) skipsDrain(d *ScheduleDefinition) bool {
	wanted := d.Schedule.SkipsDrain
	if d.Declared != 0 {
		wanted = r.cfg.SkipsDrain
	}
	return wanted && format.DrainedTicks.Open(r.node.Replica)
}

// checkSyntaxSupported returns an error if some nodes could not parse t, whose rule is given.
func (r *Reconciler) checkSyntaxSupported(ctx context.Context, t *store.Trigger, rule *trigger.CompiledTrigger) error {
	if !strings.Contains(t.Expr, "L") || !trigger.UsesDayOrLast(rule.Cron()) { // the first test saves a parse
		return nil
	}
	return r.node.Replica.RequireLevel(ctx, format.DayOrLast.Level(), "a day of the month that falls back to the last day")
}

// checkStepTasks returns an error if a workflow step of d names an unknown task.
// The check is needed here because the state machine does not inspect the steps.
func (r *Reconciler) checkStepTasks(d *ScheduleDefinition) (err error) {
	if d.steps != nil {
		r.node.Replica.View(func(st *store.State) { err = d.checkTasks(st.KnownTask) })
	}
	return err
}

// checkStepsSupported returns an error if a step of d's workflow uses an option that
// some nodes do not support yet. [store.Command.RequiredLevel] normally detects such
// options. However, a schedule's workflow is encoded as its task's input, which
// RequiredLevel does not inspect.
func (r *Reconciler) checkStepsSupported(ctx context.Context, d *ScheduleDefinition) error {
	if d.steps == nil {
		return nil
	}
	declare := store.Command{Steps: new(store.AddSteps)}
	for _, s := range d.steps.All {
		if option, _ := s.options.Placement(); option != "" {
			if err := r.node.Replica.RequireLevel(ctx, format.OptionTable.Level(), "the step option "+option); err != nil {
				return err
			}
		}
		declare.Steps.Specs = append(declare.Steps.Specs, s.Spec.Copy().Encode())
	}
	level, feature := declare.RequiredLevel()
	return r.node.Replica.RequireLevel(ctx, level, feature)
}

// putCustom implements Put for a schedule with a custom trigger. It avoids calling
// the trigger if the stored next tick is still valid.
func (r *Reconciler) putCustom(ctx context.Context, put *store.PutSchedule, guard *store.ScheduleGuard, timeout time.Duration) error {
	var old *store.Schedule
	r.node.Replica.View(func(st *store.State) {
		old, put.Calendars = st.Schedule(put.Schedule.ID), st.CalendarsOf(&put.Schedule)
	})
	if put.Again(old) || put.Canary == nil && old != nil && store.KeepsTick(old, &put.Schedule) {
		keepTick := *put
		keepTick.Keep = true
		err := r.node.Replica.Call(ctx, store.Command{Kind: store.KindPutSchedule, Schedule: &keepTick, Guard: guard})
		if put.Only != 0 || !errors.Is(err, store.ErrConflict) { // after a concurrent change, recompute the tick
			return err
		}
	}

	// A canary never changes the trigger.
	if put.Canary == nil {
		next, err := r.node.Triggers.FirstTick(ctx, &put.Schedule, timeout)
		if err != nil {
			return err
		}
		put.Next = next
	}
	return r.propose(ctx, put, guard)
}

// Change updates or creates a schedule from a JSON object of schedule file fields.
// If version is nonzero, the schedule must exist ([store.ErrNotFound]) and have that
// version. Change also returns errors from parsing and from [Reconciler.Put].
func (r *Reconciler) Change(ctx context.Context, id string, version uint64, fields []byte, author, note string) error {
	return r.ChangeInZone(ctx, r.cfg.Zone, id, version, fields, store.Author{Name: author, Note: note})
}

// ChangeInZone is [Reconciler.Change] for a caller with its own default time zone.
func (r *Reconciler) ChangeInZone(ctx context.Context, zone, id string, version uint64, fields []byte, by store.Author) error {
	for {
		d, old, err := r.draft(id, version, fields, HandlerTenant(ctx), zone)
		if err != nil {
			return err
		}
		d.Author, d.Note = by.Name, cmp.Or(by.Note, d.Note)

		// Retry the read-modify-write on a conflict, unless the version is pinned.
		err = r.Put(ctx, d)
		if err == nil {
			r.logWarnings(id, r.placementWarnings(old, &d.Schedule))
		}
		if err == nil && old != nil && losesCalendars(&old.Trigger, &d.Schedule.Trigger) {
			r.log.Warn("schedule lost its calendars, which its new trigger does not support", keyScheduleID, id)
		}
		if version != 0 || !errors.Is(err, store.ErrConflict) {
			return err
		}
		if err := r.node.Replica.AwaitOwnWrites(ctx); err != nil {
			return err
		}
		if !r.changedSince(id, old) {
			return err
		}
	}
}

func losesCalendars(old, replacement *store.Trigger) bool {
	return len(old.Except) > 0 && !followsWallClock(replacement)
}

// Draft is a dry run of [Reconciler.Change], which edits a schedule. It returns the
// definition that would be stored, and the current schedule or nil.
func (r *Reconciler) Draft(id string, version uint64, fields []byte) (d *ScheduleDefinition, old *store.Schedule, err error) {
	return r.draft(id, version, fields, "", r.cfg.Zone)
}

// draft implements [Reconciler.Draft] for a caller with the given [HandlerTenant] and default zone.
func (r *Reconciler) draft(id string, version uint64, fields []byte, tenant, zone string) (d *ScheduleDefinition, old *store.Schedule, err error) {
	old = r.stored(id)
	if old == nil && version != 0 {
		return nil, nil, store.ErrNotFound
	}

	cfg := r.adHocConfig(id)
	cfg.Zone = zone
	if old == nil { // otherwise an omitted tenant is unchanged
		cfg.tenant = tenant
	}
	d, err = r.redefine(cfg, old, func(cfg *Config) (*ScheduleDefinition, error) { return cfg.Change(id, r.settled(old), fields) })
	if err != nil {
		return nil, old, err
	}
	if old != nil {
		d.Only = cmp.Or(version, old.Version)
	}
	return d, old, nil
}

func (r *Reconciler) changedSince(id string, old *store.Schedule) bool {
	current := r.stored(id)
	return (current == nil) != (old == nil) || current != nil && current.Version != old.Version
}

// Rollback restores an earlier version of a schedule by saving it as a new version.
// During a [store.Canary] rollout, the schedule keeps its old definition while some
// ticks try a new one. Rolling back to that old definition just ends the rollout.
// A deleted schedule is restored if it was declared, since it may have been pruned.
// Rollback returns [store.ErrNotFound] for an unknown schedule or version, or an error
// from [Reconciler.Put].
func (r *Reconciler) Rollback(ctx context.Context, id string, version uint64, author, note string) error {
	rows, err := r.Versions(id)
	if err != nil {
		return err
	}

	current := r.stored(id)
	var target *store.Schedule
	for _, row := range rows {
		if row.Version == version {
			target = row.Schedule
		}
	}
	if deleted := r.tombstone(id); deleted != nil && deleted.Declared != 0 {
		current = deleted
	}
	if target == nil || current == nil {
		return store.ErrNotFound
	}

	if current.Canary != nil && store.SameDefinition(current, target) {
		return r.EndCanary(ctx, id, false, author)
	}
	d := &ScheduleDefinition{PutSchedule: store.PutSchedule{
		Schedule: *target, Author: author, Note: cmp.Or(note, fmt.Sprintf("back to version %d", version)), Only: current.Version,
	}}
	d.Schedule.App, d.Schedule.Gen = current.App, current.Gen
	d.Schedule.SkipsDrain = r.cfg.SkipsDrain
	if current.Deleted != 0 {
		d.Only, d.Schedule.Paused = 0, current.Paused
	}
	return r.Put(ctx, d)
}

// EndCanary promotes or reverts a schedule's canary.
func (r *Reconciler) EndCanary(ctx context.Context, id string, promote bool, author string) error {
	end := &store.EndCanary{Schedule: id, Promote: promote, Author: cmp.Or(author, r.cfg.Author())}
	return r.node.Replica.Call(ctx, store.Command{Kind: store.KindCanary, Canary: end})
}

func selectClock(c store.Clock, wall, elapsed int64) int64 {
	if c == store.Wall {
		return wall
	}
	return elapsed
}
