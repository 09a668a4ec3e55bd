package console

import (
	"errors"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

func (h *tickHTTPHandler) explain(q *apiRequest, in explainTickQuery) (TickAnswer, error) {
	question, err := h.tickQuery(q, &in)
	if err != nil {
		return TickAnswer{}, err
	}
	ticks, answer, err := h.explainInScope(q, question)
	if err != nil {
		return TickAnswer{}, err
	}

	described := make([]Tick, len(ticks))
	for i, t := range ticks {
		if described[i], _, err = h.describeTick(q.ctx(), &in.schedule, t); err != nil {
			return TickAnswer{}, err
		}
	}
	out := TickAnswer{At: in.At, Tick: described[0]}
	if question.WholeDay {
		out.At, out.Ticks, out.Truncated = answer.Start, &described, answer.Truncated
	}

	if id := ticks[0].Run; !id.IsZero() {
		switch r, err := h.sched.Get(q.ctx(), id); {
		case err == nil:
			if q.scope.contains(r.Tenant, r.Queue) { // an earlier version may have had another tenant or queue
				out.Run = new(q.runSummary(r))
			}
		case !errors.Is(err, scheduler.ErrNotFound):
			return out, err
		}
	}
	return out, nil
}

func (h *tickHTTPHandler) tickQuery(q *apiRequest, in *explainTickQuery) (question reconcile.TickQuery, err error) {
	question = reconcile.TickQuery{Schedule: in.ID, WholeDay: in.Date != ""}
	switch {
	case in.At.IsZero() && !question.WholeDay:
		return question, invalid("parameter \"at\" is required, or \"date\" for a whole day")
	case !question.WholeDay:
		question.At, err = h.resolveTickTime(q, in.ID, in.At)
	case !in.At.IsZero():
		return question, invalid("set only one of the parameters \"at\" and \"date\"")
	default:
		if question.At, err = time.Parse(time.DateOnly, in.Date); err != nil {
			return question, invalid("parameter \"date\" must be a date such as 2026-01-31, got %.64q", in.Date)
		}
	}
	if err != nil {
		return question, err
	}
	return question, runspec.CheckTime(question.At)
}

// resolveTickTime returns the exact time of the schedule's tick that a user meant by
// at, which may be truncated. It searches one second ahead if at has no fractional
// seconds, and one millisecond otherwise. If it finds no tick, it returns at.
func (h *tickHTTPHandler) resolveTickTime(q *apiRequest, id string, at time.Time) (time.Time, error) {
	precision := time.Millisecond
	if at.Nanosecond() == 0 {
		precision = time.Second
	}
	for t, err := range h.history(q.ctx(), q.scope, id, at, at.Add(precision)) {
		return t.Nominal, err
	}
	return at, nil
}

// explainInScope answers a question as if the versions and ticks outside the caller's scope
// were no longer retained.
func (h *tickHTTPHandler) explainInScope(q *apiRequest, question reconcile.TickQuery) ([]scheduler.Tick, reconcile.TickExplanations, error) {
	restricted := !q.scope.unrestricted()
	history := scopedHistory{sched: h.sched, scope: q.scope, id: question.Schedule}
	if restricted {
		question.InScope = q.scope.contains
		question.TickVisible = func(row *store.Tick) (bool, error) {
			return history.restrict(q.ctx(), new(internals.Tick(row, time.UTC).(scheduler.Tick)))
		}
	}
	answer, err := internals.Reconciler(h.sched).ExplainTicks(q.ctx(), question)
	if err != nil {
		return nil, answer, internals.Error(err, "explain a tick of schedule %q", question.Schedule)
	}

	ticks := make([]scheduler.Tick, len(answer.Ticks))
	for i := range ticks {
		t := internals.Tick(&answer.Ticks[i], answer.Start.Location()).(scheduler.Tick)
		if t.Outcome == 0 {
			t.Reason = q.scope.hideRuns(q.ctx(), h.sched, t.Reason, scheduler.RunID{})
		} else if restricted {
			if _, err := history.restrict(q.ctx(), &t); err != nil { // removes other tenants' runs
				return nil, answer, err
			}
		}
		ticks[i] = t
	}
	return ticks, answer, nil
}
