package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// Put creates a schedule, or changes the one of this ID to the definition. Its next tick is counted from now. Its Go trigger is
// waited for as long as the definition's patience lasts.
//
// Errors: [store.ErrInvalid]; [store.ErrConflict] if the schedule is not of the wanted version; [triggereval.ErrUnavailable]; those of
// every call.
func (k *Keeper) Put(ctx context.Context, d *Definition) error {
	put := d.PutSchedule
	put.Author = cmp.Or(put.Author, k.cfg.Author())
	if err := k.node.Replica.AwaitOwnWrites(ctx); err != nil { // a calendar that was just set must be found
		return err
	}
	if err := k.knowsSteps(d); err != nil {
		return err
	}
	if put.Schedule.Trigger.Kind == store.TriggerCustom {
		return k.putCustom(ctx, &put, cmp.Or(d.Patience, triggereval.Patience))
	}

	var env trigger.Env
	var old *store.Schedule
	var idle bool
	k.node.Replica.View(func(st *store.State) {
		env, old = k.node.Triggers.Env(st.Calendar, &put.Schedule, nil), st.Schedule(put.Schedule.ID)
		idle = put.Idle(old) && st.KnownTask(put.Schedule.Spec.Task)
	})
	rule, err := triggereval.Compile(&put.Schedule.Trigger, env)
	if err != nil {
		return err
	}
	if err := Fires(rule, &put.Schedule.Trigger); err != nil {
		return err
	}

	// With thousands of schedules, an entry for each would make every start slow. A lone node knows that it can do without; one
	// of several may not have seen yet what others have changed.
	if idle && k.node.Replica.SingleNode() {
		return nil
	}

	wall, elapsed := k.node.Replica.Now()
	put.Next = rule.Next(clockTime(put.Schedule.Trigger.TickClock(), wall, elapsed))
	err = k.node.Replica.Call(ctx, store.Command{Kind: store.KindPutSchedule, Schedule: &put})
	if err == nil && put.Next == 0 && !put.Again(old) { // no error: code may keep a schedule that is over
		k.log.Warn("schedule has no tick: all its times have passed, or are excluded", keyScheduleID, put.Schedule.ID)
	}
	return err
}

// knowsSteps refuses steps of unknown tasks. The state looks only at the task of the schedule.
func (k *Keeper) knowsSteps(d *Definition) (err error) {
	if d.steps != nil {
		k.node.Replica.View(func(st *store.State) { err = d.knowsTasks(st.KnownTask) })
	}
	return err
}

// putCustom is Put of a schedule with a Go trigger, which is not asked if the schedule keeps its next tick.
func (k *Keeper) putCustom(ctx context.Context, put *store.PutSchedule, patience time.Duration) error {
	var old *store.Schedule
	k.node.Replica.View(func(st *store.State) {
		old, put.Calendars = st.Schedule(put.Schedule.ID), st.CalendarsOf(&put.Schedule)
	})
	if put.Again(old) || put.Canary == nil && old != nil && store.KeepsTick(old, &put.Schedule) {
		same := *put
		same.Keep = true
		err := k.node.Replica.Call(ctx, store.Command{Kind: store.KindPutSchedule, Schedule: &same})
		if put.Only != 0 || !errors.Is(err, store.ErrConflict) { // otherwise it has changed meanwhile
			return err
		}
	}

	// A trial changes only what runs, so its schedule keeps the ticks.
	if put.Canary == nil {
		next, err := k.node.Triggers.FirstTick(ctx, &put.Schedule, patience)
		if err != nil {
			return err
		}
		put.Next = next
	}
	return k.node.Replica.Call(ctx, store.Command{Kind: store.KindPutSchedule, Schedule: put})
}

// Change changes some fields of a schedule, which are named as in schedule files, and makes a schedule that is missing. version
// is the version to change; 0 is any.
//
// Errors: those of [Keeper.Put]; [store.ErrNotFound] if a version is wanted of a schedule that is not there.
func (k *Keeper) Change(ctx context.Context, id string, version uint64, fields []byte, author, note string) error {
	for {
		d, was, err := k.Draft(id, version, fields)
		if err != nil {
			return err
		}
		d.Author, d.Note = author, cmp.Or(note, d.Note)

		// The fields that are not named are those that the schedule had when it was read. If somebody has changed it since, and
		// any version will do, it is read again.
		err = k.Put(ctx, d)
		if version != 0 || !errors.Is(err, store.ErrConflict) || ctx.Err() != nil || !k.moved(id, was) {
			return err
		}
	}
}

// Draft returns what [Keeper.Change] would put in the place of a schedule, and that schedule, nil if there is none.
func (k *Keeper) Draft(id string, version uint64, fields []byte) (d *Definition, was *store.Schedule, err error) {
	k.node.Replica.View(func(st *store.State) { was = st.Schedule(id) })
	if was == nil && version != 0 {
		return nil, nil, store.ErrNotFound
	}

	if d, err = k.cfg.Change(id, was, fields); err != nil {
		return nil, was, err
	}
	if was != nil {
		d.Only = cmp.Or(version, was.Version)
	}
	return d, was, nil
}

// moved reports whether a schedule is of another version than it was.
func (k *Keeper) moved(id string, was *store.Schedule) (moved bool) {
	k.node.Replica.View(func(st *store.State) {
		is := st.Schedule(id)
		moved = (is == nil) != (was == nil) || is != nil && is.Version != was.Version
	})
	return moved
}

// Rollback makes a kept version's definition the schedule's newest version. One that is on trial is reverted if the version to
// go back to is the one in force.
//
// Errors: [store.ErrNotFound]; those of [Keeper.Put].
func (k *Keeper) Rollback(ctx context.Context, id string, version uint64, author, note string) error {
	rows, err := k.Versions(id)
	if err != nil {
		return err
	}

	var now, to *store.Schedule
	k.node.Replica.View(func(st *store.State) { now = st.Schedule(id) })

	for _, row := range rows {
		if row.Version == version {
			to = row.Schedule
		}
	}
	if to == nil || now == nil {
		return store.ErrNotFound
	}

	if now.Canary != nil && store.SameDefinition(now, to) {
		return k.EndTrial(ctx, id, false, author)
	}
	d := &Definition{PutSchedule: store.PutSchedule{
		Schedule: *to, Author: author, Note: cmp.Or(note, fmt.Sprintf("back to version %d", version)), Only: now.Version,
	}}
	d.Schedule.App, d.Schedule.Gen = now.App, now.Gen
	return k.Put(ctx, d)
}

// EndTrial ends the trial of a schedule's version, which takes the schedule over or runs no more ticks.
func (k *Keeper) EndTrial(ctx context.Context, id string, promote bool, author string) error {
	end := &store.EndCanary{Schedule: id, Promote: promote, Author: cmp.Or(author, k.cfg.Author())}
	return k.node.Replica.Call(ctx, store.Command{Kind: store.KindCanary, Canary: end})
}

func clockTime(c store.Clock, wall, elapsed int64) int64 {
	if c == store.Wall {
		return wall
	}
	return elapsed
}
