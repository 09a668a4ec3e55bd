package console

import (
	"context"
	"errors"
	"iter"
	"regexp"
	"strings"

	"github.com/escapement-go/scheduler"
)

// A schedule's history continues when it moves to another tenant or queue, and when its ID is
// reused. A caller with a restricted scope sees only the part that was made in that scope.

// target authorizes access to the ticks of a deleted schedule by the version that was in force
// last. If that was erased, its tenant is unknown, and only an unrestricted caller has access.
func (p *tickHistoryParams) target(v *apiHandlers, q *apiRequest) (Target, error) {
	unknown := Target{Schedule: p.ID}
	target, err := p.load(q, v.sched)
	if err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		return target, err
	}
	owner, ownerErr := internals.Reconciler(v.sched).HistoryOwner(p.ID)
	if ownerErr != nil {
		return unknown, scheduler.ErrNotFound
	}
	if p.owner = owner; owner.Deleted.IsZero() {
		return target, err
	}

	p.schedule = scheduler.Schedule{ID: p.ID}
	inScope := q.scope.unrestricted()
	for version, err := range v.sched.ScheduleVersions(q.ctx(), p.ID) {
		if err != nil {
			return unknown, err
		}
		if uint64(version.Version) == owner.Version {
			p.schedule.Task, p.schedule.Queue, p.schedule.Tenant = version.Task, version.Queue, version.Tenant
			inScope = q.scope.contains(version.Tenant, version.Queue)
		}
	}
	if !inScope {
		return unknown, scheduler.ErrNotFound
	}
	return scheduleTarget(&p.schedule), nil
}

// visibleTicks omits the ticks of schedule id that were made outside of scope, and the IDs of
// such runs from the others.
func visibleTicks(ctx context.Context, sched *scheduler.Scheduler, scope Scope, id string, ticks iter.Seq2[scheduler.Tick, error]) iter.Seq2[scheduler.Tick, error] {
	if scope.unrestricted() {
		return ticks
	}
	return func(yield func(scheduler.Tick, error) bool) {
		history := scopedHistory{sched: sched, scope: scope, id: id}
		for t, err := range ticks {
			visible := true
			if err == nil {
				visible, err = history.restrict(ctx, &t)
			}
			if (visible || err != nil) && !yield(t, err) {
				return
			}
		}
	}
}

// A scopedHistory decides which ticks of one schedule a caller may see.
type scopedHistory struct {
	sched *scheduler.Scheduler
	scope Scope
	id    string

	versions map[int]bool // whether each retained version is in scope; nil until it is needed
}

// restrict reports whether the caller may see t, and removes other tenants' runs from it.
func (h *scopedHistory) restrict(ctx context.Context, t *scheduler.Tick) (visible bool, _ error) {
	if h.versions == nil {
		h.versions = make(map[int]bool)
		for v, err := range h.sched.ScheduleVersions(ctx, h.id) {
			if err != nil {
				return false, err
			}
			h.versions[v.Version] = h.scope.contains(v.Tenant, v.Queue)
		}
	}

	visible = h.versions[t.Version]
	if t.Outcome == scheduler.TickRan {
		// The run is better evidence: its version may be gone, or may follow a task that has moved.
		r, err := h.sched.Get(ctx, t.Run)
		if err == nil {
			visible = h.scope.contains(r.Tenant, r.Queue)
		} else if !errors.Is(err, scheduler.ErrNotFound) {
			return false, err
		}
	}
	if !visible {
		return false, nil
	}

	if t.Outcome != scheduler.TickRan && !t.Run.IsZero() && !h.scope.containsRun(ctx, h.sched, t.Run) {
		// It was skipped for a run that may be of an earlier version.
		t.Reason, t.Run = strings.ReplaceAll(t.Reason, t.Run.String(), hiddenRun), scheduler.RunID{}
	}
	t.Reason = h.scope.hideRuns(ctx, h.sched, t.Reason, t.Run)
	return true, nil
}

// containsRun reports whether a run exists and is in the scope.
func (s Scope) containsRun(ctx context.Context, sched *scheduler.Scheduler, id scheduler.RunID) bool {
	r, err := sched.Get(ctx, id)
	return err == nil && s.contains(r.Tenant, r.Queue)
}

// hiddenRun replaces the ID of a run outside the caller's scope.
const hiddenRun = "••••"

var runIDPattern = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}`)

// hideRuns masks the IDs of runs outside the scope in one of the scheduler's explanations.
// The ID own is known to be in it.
func (s Scope) hideRuns(ctx context.Context, sched *scheduler.Scheduler, text string, own scheduler.RunID) string {
	if s.unrestricted() {
		return text
	}
	return runIDPattern.ReplaceAllStringFunc(text, func(word string) string {
		var id scheduler.RunID
		if id.UnmarshalText([]byte(word)) != nil || id == own {
			return word
		}
		r, err := sched.Get(ctx, id)
		if errors.Is(err, scheduler.ErrNotFound) || err == nil && s.contains(r.Tenant, r.Queue) { // an error may quote other UUIDs
			return word
		}
		return hiddenRun
	})
}

// restrictSchedule removes the runs outside the caller's scope from a schedule's API form.
func restrictSchedule(q *apiRequest, sched *scheduler.Scheduler, row *Schedule) {
	if q.scope.unrestricted() {
		return
	}
	var live []scheduler.RunID
	for _, id := range row.Live {
		if q.scope.containsRun(q.ctx(), sched, id) {
			live = append(live, id)
		}
	}
	row.Live = live
}

// visibleFindings returns the findings of schedule id, without runs outside the caller's scope.
func (h *scheduleReadHTTPHandler) visibleFindings(q *apiRequest, all lintResults, id string) []Finding {
	found := filterFindings(all, id)
	for i := range found {
		found[i].Text = q.scope.hideRuns(q.ctx(), h.sched, found[i].Text, scheduler.RunID{})
	}
	return found
}
