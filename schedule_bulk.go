package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// ScheduleFilter selects schedules. Zero fields match everything, and a list matches
// any of its names. In a call that changes schedules, a list that is empty but not nil
// matches nothing.
type ScheduleFilter struct {
	Tenants []string // "" selects schedules without a tenant
	Tasks   []string
	Queues  []string
	Prefix  string // of the ID
	Text    string // substring of the ID or task, ignoring case
	Paused  *bool  // new(true) for paused schedules, new(false) for the others

	// Failing selects unpaused schedules that have failed since their last success, or
	// whose retries have outlasted a brief outage.
	Failing bool

	After string // pagination cursor: only schedules with greater IDs
	Limit int    // maximum number of schedules; 0 means no limit
}

func (f *ScheduleFilter) check() error {
	if f.Limit < 0 {
		return fmt.Errorf("limit must not be negative, got %d: %w", f.Limit, ErrInvalid)
	}
	return nil
}

func (f *ScheduleFilter) hasCondition() bool {
	return len(f.Tenants)+len(f.Tasks)+len(f.Queues) > 0 || f.Prefix != "" || f.Text != "" || f.Paused != nil || f.Failing
}

// hasEmptyList reports whether f has a list that is present but names nothing.
func (f *ScheduleFilter) hasEmptyList() bool {
	return isEmptyList(f.Tenants) || isEmptyList(f.Tasks) || isEmptyList(f.Queues)
}

func (f *ScheduleFilter) query() store.ScheduleQuery {
	return store.ScheduleQuery{
		Tenants: f.Tenants, Tasks: f.Tasks, Queues: f.Queues,
		Prefix: f.Prefix, Text: f.Text, Paused: f.Paused, After: f.After,
	}
}

// auditParams describes f for the audit log, with the parameter names of the HTTP API.
func (f *ScheduleFilter) auditParams() map[string][]string {
	params := map[string][]string{"tenant": f.Tenants, "task": f.Tasks, "queue": f.Queues, "prefix": {f.Prefix}, "text": {f.Text}, "after": {f.After}}
	if f.Paused != nil {
		params["paused"] = []string{strconv.FormatBool(*f.Paused)}
	}
	if f.Failing {
		params["failing"] = []string{"true"}
	}
	if f.Limit > 0 {
		params["limit"] = []string{strconv.Itoa(f.Limit)}
	}
	return params
}

// FindSchedules yields the matching schedules, sorted by ID. For the next page, set
// f.After to the last ID. A schedule that matches throughout the iteration is yielded
// exactly once; one that starts or stops matching may be missed.
//
// Results are read lazily from an index, so listing a tenant examines only that tenant's
// schedules. Text scans those that match the other fields.
//
// Errors: [ErrInvalid] if f.Limit is negative, or the context's error.
func (s *Scheduler) FindSchedules(ctx context.Context, f ScheduleFilter) iter.Seq2[Schedule, error] {
	return func(yield func(Schedule, error) bool) {
		if ownerOf(ctx, s) != nil {
			SchedulesOf(s).List(ctx, f)(yield)
			return
		}
		if err := cmp.Or(f.check(), s.awaitReadable(ctx)); err != nil {
			yield(Schedule{}, opError(err, "schedules"))
			return
		}

		wall, elapsed := componentsOf(s).node.Replica.Now()
		count := 0
		for sc, err := range componentsOf(s).reconciler.Find(ctx, f.query(), f.Failing) {
			if err != nil {
				yield(Schedule{}, opError(err, "schedules"))
				return
			}
			count++
			if !yield(publicSchedule(s, sc, wall, elapsed), nil) || count == f.Limit {
				return
			}
		}
	}
}

// outlineSchedules is like [Scheduler.FindSchedules] for a bulk action. It ignores f.Limit,
// except that the order is by ID only if there is one.
func outlineSchedules(ctx context.Context, s *Scheduler, f ScheduleFilter) iter.Seq2[reconcile.Outline, error] {
	return func(yield func(reconcile.Outline, error) bool) {
		if f.Limit > 0 {
			outlineByID(ctx, s, f)(yield)
			return
		}
		if err := s.awaitReadable(ctx); err != nil {
			yield(reconcile.Outline{}, opError(err, "schedules"))
			return
		}
		for o, err := range componentsOf(s).reconciler.Outlines(ctx, f.query(), f.Failing) {
			if err != nil {
				err = opError(err, "schedules")
			}
			if !yield(o, err) {
				return
			}
		}
	}
}

func outlineByID(ctx context.Context, s *Scheduler, f ScheduleFilter) iter.Seq2[reconcile.Outline, error] {
	f.Limit = 0
	return func(yield func(reconcile.Outline, error) bool) {
		for sc, err := range s.FindSchedules(ctx, f) {
			subject := reconcile.Subject{Schedule: sc.ID, Task: sc.Task, Queue: sc.Queue, Tenant: sc.Tenant}
			if !yield(reconcile.Outline{Subject: subject, Paused: sc.Paused, Declared: sc.Declared}, err) {
				return
			}
		}
	}
}

// ScheduleCounts is the result of changing schedules by filter.
type ScheduleCounts struct {
	Changed  int
	Declared int // skipped; see [Schedule].Declared

	// Skipped counts the schedules that [Scheduler.UndoSchedules] left alone because they were
	// edited since the pause, or deleted too long ago.
	Skipped int `json:",omitempty"`
}

// PauseSchedules calls [Scheduler.PauseSchedule] for the first f.Limit matching schedules
// that are not paused. An empty filter matches all. Declared schedules are skipped and
// counted; change those by ID. The changes share one audit log entry, but are not
// atomic: after an error, the counts cover the work done, and the call is safe to repeat.
// [Scheduler.UndoSchedules] reverts them.
//
// Errors: those of [Scheduler.FindSchedules], and the common write errors listed in the
// package documentation.
func (s *Scheduler) PauseSchedules(ctx context.Context, f ScheduleFilter) (_ ScheduleCounts, err error) {
	defer annotate(&err, "pause schedules")
	return changeSchedules(ctx, s, f, reconcile.Pause, func(paused bool) bool { return !paused })
}

// ResumeSchedules is like [Scheduler.PauseSchedules], but calls
// [Scheduler.ResumeSchedule] for paused schedules, whoever paused them. To end a bulk pause,
// prefer [Scheduler.UndoSchedules].
func (s *Scheduler) ResumeSchedules(ctx context.Context, f ScheduleFilter) (_ ScheduleCounts, err error) {
	defer annotate(&err, "resume schedules")
	return changeSchedules(ctx, s, f, reconcile.Resume, func(paused bool) bool { return paused })
}

// DeleteSchedules is like [Scheduler.PauseSchedules], but calls [Scheduler.DeleteSchedule].
// It returns [ErrInvalid] if f has no condition besides After and Limit, or if f.Tenants
// contains "", so that an unset variable cannot delete every schedule without a tenant.
func (s *Scheduler) DeleteSchedules(ctx context.Context, f ScheduleFilter) (_ ScheduleCounts, err error) {
	defer annotate(&err, "delete schedules")
	if !f.hasCondition() {
		return ScheduleCounts{}, fmt.Errorf("filter must have at least one condition: %w", ErrInvalid)
	}
	if slices.Contains(f.Tenants, "") {
		return ScheduleCounts{}, fmt.Errorf("tenant must not be empty: %w", ErrInvalid)
	}
	return changeSchedules(ctx, s, f, reconcile.Delete, func(bool) bool { return true })
}

// changeSchedules applies action to each undeclared schedule that matches f and needs it.
func changeSchedules(
	ctx context.Context, s *Scheduler, f ScheduleFilter, action reconcile.Action, needsChange func(paused bool) bool,
) (counts ScheduleCounts, err error) {
	if owner := ownerOf(ctx, s); owner != nil {
		return owner.ChangeSchedules(ctx, action, f, givenOperation(ctx))
	}
	if err = cmp.Or(s.checkAsOwner(ctx), f.check()); err == nil {
		ctx, err = s.catchUp(ctx)
	}
	if err != nil || f.hasEmptyList() {
		return counts, err
	}
	operation, err := operationID(ctx, s, action)
	if err != nil {
		return counts, err
	}
	ctx = componentsOf(s).node.Replica.BulkOperation(ctx, f.auditParams())
	if action == reconcile.Delete && f.Limit == 0 {
		if err := deleteAgain(ctx, s, &f, operation); err != nil {
			return counts, err
		}
	}

	size := node.BulkSize{Total: f.Limit}
	selected := func(yield func(reconcile.Subject, error) bool) {
		for sc, err := range outlineSchedules(ctx, s, f) {
			if err == nil && !needsChange(sc.Paused) {
				continue
			}
			if sc.Declared {
				counts.Declared++
			} else if !yield(sc.Subject, err) {
				return
			}
		}
	}
	change := func(ctx context.Context, sc reconcile.Subject) error {
		return componentsOf(s).reconciler.ChangeSelected(ctx, action, sc, operation)
	}
	counts.Changed, err = node.ChangeMany(ctx, node.Batches(selected, size), change)
	return counts, err
}

type operationKey struct{}

// AsOperation returns a context that gives [Scheduler.PauseSchedules] and
// [Scheduler.DeleteSchedules] an ID from [NewRunID], for [Scheduler.UndoSchedules]. Since the
// caller has the ID in advance, it can undo a call that was interrupted. Calls that share an
// ID are undone together. They return [ErrFormatLevel] below format level 7.
//
// Without it, each call gets a new ID, which the audit log reports as [Event].Operation.
//
// For a selection that no filter expresses, pass the context to [Scheduler.PauseSchedule] for
// each schedule. Those pauses share one audit log entry, as do calls of
// [Scheduler.ResumeSchedule]. A resume, or the pause of a declared schedule, cannot be undone.
func AsOperation(ctx context.Context, id RunID) context.Context {
	return context.WithValue(ctx, operationKey{}, id)
}

// operationID returns the ID under which a bulk change is recorded, or zero if it cannot be.
func operationID(ctx context.Context, s *Scheduler, action reconcile.Action) (store.RunID, error) {
	r := componentsOf(s).reconciler
	id, given := ctx.Value(operationKey{}).(RunID)
	switch {
	case action == reconcile.Resume || !given && !r.RecordsOperations():
		return store.RunID{}, nil
	case !given:
		return store.RunID(NewRunID()), nil
	case id.IsZero():
		return store.RunID{}, fmt.Errorf("operation ID must not be zero: %w", ErrInvalid)
	}
	return store.RunID(id), r.RequireUndo(ctx)
}

// joinOperation makes c, which pauses or resumes one schedule, part of the operation
// of [AsOperation], if ctx has one.
func joinOperation(ctx context.Context, s *Scheduler, c *store.Command) (_ context.Context, err error) {
	id, given := ctx.Value(operationKey{}).(RunID)
	if !given {
		return ctx, nil
	}
	if c.Pause.Paused {
		c.Operation, err = operationID(ctx, s, reconcile.Pause)
	}
	return componentsOf(s).node.Replica.PartOfOperation(ctx, store.RunID(id)), err
}

// deleteAgain keeps the undo of an earlier deletion from restoring the schedules that match f.
func deleteAgain(ctx context.Context, s *Scheduler, f *ScheduleFilter, operation store.RunID) error {
	r := componentsOf(s).reconciler
	deleted, err := r.AlreadyDeleted(ctx, f.query(), f.Failing)
	if err != nil {
		return err
	}
	return r.DeleteAgain(ctx, deleted, operation)
}

// UndoSchedules reverts a bulk pause or deletion of schedules, made through any node and any
// interface; see [AsOperation]. It changes only what the operation changed and nobody has
// changed since. So a schedule stays paused if it was paused before the operation, or was
// paused by ID or edited after it. It stays deleted if it was also deleted by ID, or if a later
// [Scheduler.DeleteSchedules] without After or Limit selected a part of the operation's schedules
// by tenant, prefix or text. To restore those too, undo the later operation first.
//
// A deleted schedule returns with its version, its pause, and the ticks that were postponed or
// queued. That is possible for a day, unless [Scheduler.PurgeSchedules] or a shorter retention
// has erased it. Queued runs that the deletion canceled stay canceled. [CatchUp] applies to the
// ticks that were missed in the meantime.
//
// The changes are not atomic: after an error, the counts cover the work done, and calling again
// continues it. A schedule that cannot return, as when its tenant's quota is full, does not
// stop the others; the error then has their number and one cause.
//
// Errors: [ErrNotFound] if nothing is left to undo; [ErrFormatLevel]; the common write errors
// listed in the package documentation.
func (s *Scheduler) UndoSchedules(ctx context.Context, operation RunID) (counts ScheduleCounts, err error) {
	defer annotate(&err, "undo operation %v", operation)
	if err := s.checkAsOwner(ctx); err != nil {
		return counts, err
	}
	if ctx, err = s.catchUp(ctx); err != nil {
		return counts, err
	}
	r := componentsOf(s).reconciler
	if err := r.RequireUndo(ctx); err != nil {
		return counts, err
	}
	ctx = componentsOf(s).node.Replica.BulkOperation(ctx, map[string][]string{"operation": {operation.String()}})

	undo, found := r.Undo(store.RunID(operation)), false
	selected := func(yield func(reconcile.UndoTarget, error) bool) {
		for t, err := range undo.Targets(ctx) {
			found = true
			if err == nil && !t.Undoable {
				counts.Skipped++
			} else if !yield(t, err) {
				return
			}
		}
	}
	counts.Changed, err = node.ChangeMany(ctx, node.Batches(selected, node.BulkSize{}), undo.Revert)
	if err == nil && !found {
		err = reconcile.ErrNothingToUndo
	}
	return counts, cmp.Or(err, undo.Err())
}
