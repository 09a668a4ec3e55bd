package scheduler

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// By returns a context whose calls say who changes something, and why. [Scheduler.Events] of the kinds "changed" and "refused"
// are the audit log; schedules also have [Scheduler.ScheduleVersions]. Without By, changes are the application's ([WithApp]). A call
// refuses an author that is longer than 255 bytes or has control characters, and a note of
// more than 1 KiB, with [ErrInvalid].
func By(ctx context.Context, author, note string) context.Context {
	return cluster.By(ctx, &store.Author{Name: author, Note: note})
}

type change struct{ author, note string }

// changeOf returns who makes a call, and why. An empty author is the application. Errors: [ErrInvalid].
func changeOf(ctx context.Context) (change, error) {
	by := cluster.AuthorOf(ctx)
	if by == nil {
		return change{}, nil
	}
	return change{by.Name, by.Note}, by.Check()
}

// Canary is the [ScheduleOption] that puts a change of a schedule on trial. The new version runs for a share of the
// ticks, and the version in force for the others, until the new one is reverted by itself or takes over. Which ticks
// these are depends only on the schedule and the tick.
//
// Only what runs may change: the task, its input and options. Any other change of the schedule ends the trial; the same
// one again changes nothing. A schedule that is new has no trial.
//
// A trial that is declared, in code or in a file, takes place once. After it was reverted, only a changed declaration
// begins another. Another declaration ends the trial, even if it declares the version in force.
type Canary struct {
	Share      float64       // of the ticks that the new version runs: from 0.001 to 1
	Failures   int           // runs of it that may fail for good; one more reverts it. Default 0
	MaxLatency time.Duration // a run whose last attempt takes longer has failed; 0 is no bound
	Tenants    []string      // whose runs it gets in any case; for [Scheduler.SetCanary] alone
	Runs       int           // after as many of its runs have ended it takes the schedule over; 0: it stays on trial until [Scheduler.PromoteSchedule]
}

func (c Canary) applySchedule(d *scheduleDef) {
	d.def.Canary = reconcile.Trial(c.Share, c.Failures, c.MaxLatency, c.Runs)
	if len(c.Tenants) > 0 {
		d.how = append(d.how, runOption(func(s *settings) {
			s.check(fmt.Errorf("canary of a schedule for some tenants: that is for SetCanary: %w", ErrInvalid))
		}))
	}
}

// A ScheduleVersion is what a schedule was, or is, or tries to be.
type ScheduleVersion struct {
	Version int       `json:"version"`
	At      time.Time `json:"at,omitzero"`
	Author  string    `json:"author,omitzero"`
	Note    string    `json:"note,omitzero"`
	Trial   string    `json:"trial,omitzero"` // how its trial ended, if it had one

	Trigger Trigger         `json:"trigger"`
	Task    string          `json:"task"`
	Queue   string          `json:"queue,omitzero"`    // of its runs
	Tenant  string          `json:"tenant,omitzero"`   // of its runs
	Input   json.RawMessage `json:"input,omitempty"`   // read-only
	Changes []Change        `json:"changes,omitempty"` // against the version kept before it; nil for the first
}

// A Change is a field of a schedule that differs from the version before.
type Change struct {
	Field string `json:"field"`
	From  string `json:"from"`
	To    string `json:"to"`
}

// String returns "field: from → to".
func (c Change) String() string { return fmt.Sprintf("%s: %s → %s", c.Field, c.From, c.To) }

// ScheduleVersions yields the last fifty versions of a schedule, the oldest first, also
// of one that was deleted. Errors: [ErrNotFound].
func (s *Scheduler) ScheduleVersions(ctx context.Context, id string) iter.Seq2[ScheduleVersion, error] {
	return func(yield func(ScheduleVersion, error) bool) {
		err := s.reading(ctx)
		var rows []*store.ScheduleVersion
		if err == nil {
			rows, err = in(s).keeper.Versions(id)
		}
		if err != nil {
			yield(ScheduleVersion{}, failure(err, "versions of schedule %q", id))
			return
		}
		for i, row := range rows {
			v := ScheduleVersion{
				Version: int(row.Version), At: instant(row.At), Author: row.Author, Note: row.Note, Trial: row.Trial,
				Trigger: triggerOf(row.Schedule), Input: row.Schedule.Input,
				Task: row.Schedule.Spec.Task, Queue: row.Schedule.Spec.Queue, Tenant: row.Schedule.Spec.Tenant,
			}
			if i > 0 {
				v.Changes = changes(rows[i-1].Schedule, row.Schedule)
			}
			if !yield(v, nil) {
				return
			}
		}
	}
}

// changes compares two definitions.
func changes(a, b *store.Schedule) (list []Change) {
	from, to := fields(a), fields(b)
	for _, name := range slices.Sorted(maps.Keys(to)) {
		if from[name] != to[name] {
			list = append(list, Change{name, from[name], to[name]})
		}
	}
	return list
}

// fields are a definition's fields, readable.
func fields(sc *store.Schedule) map[string]string {
	t := triggerOf(sc)
	spec, err := json.Marshal(sc.Spec)
	if err != nil {
		spec = []byte(err.Error())
	}

	meta := make([]string, len(sc.Meta))
	for i, p := range sc.Meta {
		meta[i] = p.Key + "=" + p.Value
	}

	except, err := json.Marshal(sc.Trigger.Except)
	if err != nil {
		except = []byte(err.Error())
	}

	return map[string]string{
		"trigger": t.Describe() + between(sc.Trigger.From, sc.Trigger.Until), "exclusions": string(except),
		"expression": strings.TrimSpace(sc.Trigger.Zone + " " + sc.Trigger.Expr), "dialect": dialectText(sc.Trigger.Dialect),
		"parameters": string(sc.Trigger.Params),
		"dst":        cron.DSTPolicy(sc.Trigger.DST).String(), "hash key": sc.Trigger.HashKey,
		"task": sc.Spec.Task, "options": string(spec), "input": string(sc.Input), "meta": strings.Join(meta, " "),
		"overlap":  reconcile.OverlapText(sc.Overlap, sc.QueueMax),
		"catch-up": fmt.Sprintf("%v, age %v, count %d, pace %v", sc.CatchUp, time.Duration(sc.MaxAge), sc.MaxCount, time.Duration(sc.Pace)),
		"max runs": fmt.Sprint(sc.MaxRuns), "times": timesText(sc.Trigger.Times),
	}
}

func dialectText(d uint32) string {
	if d == 0 {
		return "" // not a cron expression
	}
	return cron.Dialect(d).String()
}

func timesText(list []int64) string {
	text := make([]string, len(list))
	for i, t := range list {
		text[i] = instant(t).Format(time.RFC3339Nano)
	}
	return strings.Join(text, " ")
}

func between(from, until int64) (text string) {
	if from != 0 {
		text += " from " + instant(from).Format(time.RFC3339Nano)
	}
	if until != 0 {
		text += " until " + instant(until).Format(time.RFC3339Nano)
	}
	return text
}

// RollbackSchedule makes a kept version's definition the schedule's newest version. As
// with every change of a trigger, the next tick is counted from now. A schedule that is
// declared, in code or in a file, stays rolled back until its declaration changes; see
// [WithSchedule]. A version on trial ([Canary]) is reverted, also if the version to go back
// to is the one in force.
// Errors: [ErrNotFound]; [ErrConflict] if the schedule is changed at the same time.
func (s *Scheduler) RollbackSchedule(ctx context.Context, id string, version int) error {
	by, err := changeOf(ctx)
	if err == nil {
		err = s.reading(Linearizable(ctx))
	}
	if err == nil {
		err = in(s).keeper.Rollback(ctx, id, uint64(max(version, 0)), by.author, by.note)
	}
	during(&err, "roll schedule %q back to version %d", id, version)
	return err
}

// PromoteSchedule ends the trial of a version ([Canary]): it takes the schedule over.
// Errors: [ErrNotFound]; [ErrConflict] if no version is on trial.
func (s *Scheduler) PromoteSchedule(ctx context.Context, id string) error {
	return endTrial(ctx, s, id, true)
}

// RevertSchedule ends the trial of a version: it runs no more ticks. Errors:
// [ErrNotFound]; [ErrConflict] if no version is on trial.
func (s *Scheduler) RevertSchedule(ctx context.Context, id string) error {
	return endTrial(ctx, s, id, false)
}

func endTrial(ctx context.Context, s *Scheduler, id string, promote bool) (err error) {
	defer during(&err, "end the trial of schedule %q", id)
	if err := s.check(); err != nil {
		return err
	}
	by, err := changeOf(ctx)
	if err != nil {
		return err
	}
	return in(s).keeper.EndTrial(ctx, id, promote, by.author)
}
