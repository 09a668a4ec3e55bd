package node

import (
	"context"
	"strings"
	"time"

	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/objective"
	"github.com/escapement-go/scheduler/store"
)

// violation returns the problem that follows old, or nil if the task meets its objective. It
// keeps the earlier cause if no run shows it any longer.
func (m *objectiveMonitor) violation(ctx context.Context, task string, old *objectiveViolation, facts *objective.Facts, f *objective.Finding) *objectiveViolation {
	if !f.Violated() {
		return nil
	}
	wall, _ := m.replica.LeaderNow()
	v := objectiveViolation{Since: time.Unix(0, wall).UTC(), Silent: !f.Missing, TenantID: f.Tenant, Cause: health.Plain(message.MissedRunsGone)}
	continues := old != nil && old.Silent == v.Silent && old.TenantID == v.TenantID
	switch {
	case continues && facts.Now-m.described[task] < int64(describeInterval):
		return old
	case continues:
		v = *old
	case old != nil:
		v.Since = old.Since
	}
	m.described[task] = facts.Now

	ctx, cancel := context.WithTimeout(ctx, objectiveInterval)
	defer cancel()
	example := store.RunID(f.Example)
	if example.IsZero() && f.Unfinished && !continues {
		example = m.findUnfinished(ctx, task, f)
	}

	run := v.Problem.Run
	switch e := m.explain(ctx, example); {
	case e != nil:
		v.Cause, run = causeOf(e), example.String()
		if f.Tenant != 0 && objective.TenantOf(e.Run.Spec.Tenant) == f.Tenant {
			v.Tenant = e.Run.Spec.Tenant
		}
	case v.Silent && example.IsZero() && !f.Unfinished:
		v.Cause, run = m.causeOfSilence(task), ""
	}

	switch {
	case v.Silent:
		v.Problem = health.ObjectiveSilent.New(task, task, time.Duration(facts.Summary.Target.Every), v.Cause)
	case v.Tenant != "":
		v.Problem = health.ObjectiveMissedForTenant.New(task, task, v.Tenant, f.Missed, f.Runs, v.Cause)
	default:
		v.Problem = health.ObjectiveMissed.New(task, task, f.Missed, f.Runs, v.Cause)
	}
	v.Problem.Run = run
	return &v
}

// explain returns nil if id is zero, or the run cannot be read.
func (m *objectiveMonitor) explain(ctx context.Context, id store.RunID) *RunStateExplanation {
	if id.IsZero() {
		return nil
	}
	e, err := m.runs.Explain(ctx, id)
	if err != nil {
		return nil
	}
	return e
}

func causeOf(e *RunStateExplanation) health.Text {
	if e.Run.State == store.Succeeded {
		return health.Detail(message.MissedRunSucceeded, e.Run.ID)
	}
	reason := errorExcerpt(e.Reason)
	if failure := errorExcerpt(lastError(e.Run)); !strings.Contains(reason, failure) {
		return health.Detail(message.MissedRunAndError, e.Run.ID, reason, failure)
	}
	return health.Detail(message.MissedRun, e.Run.ID, reason)
}

// findUnfinished searches for an unfinished run to cite when a problem opens without an example, as
// when a few runs of a large batch hang. It returns the zero ID if it finds no such run.
func (m *objectiveMonitor) findUnfinished(ctx context.Context, task string, f *objective.Finding) (found store.RunID) {
	wall, elapsed := m.replica.LeaderNow()
	dueBy := wall - elapsed + f.DueBy
	q := &store.Query{Wall: wall, Elapsed: elapsed, Tasks: []string{task}, States: ^store.Final, To: dueBy/int64(time.Millisecond) + 1}
	for r, err := range m.runs.List(ctx, q) {
		if err != nil {
			break
		}
		wasDue := r.Started != 0 || r.Crashes > 0 || r.Phase(dueBy, f.DueBy) == store.Ready || r.Phase(dueBy, f.DueBy) == store.Running
		if wasDue && (f.Tenant == 0 || objective.TenantOf(r.Spec.Tenant) == f.Tenant) {
			return r.ID
		}
	}
	return found
}

// causeOfSilence explains why a task has no run that is due.
func (m *objectiveMonitor) causeOfSilence(task string) health.Text {
	var paused []store.ScheduleRef
	m.replica.View(func(st *store.State) {
		paused, _ = st.SchedulePage(&store.ScheduleQuery{Tasks: []string{task}, Paused: new(true)})
	})
	if len(paused) > 0 {
		return health.Detail(message.NoRunDueWhilePaused, paused[0].Schedule().ID)
	}
	return health.Plain(message.NoRunDue)
}
