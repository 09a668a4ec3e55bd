package reconcile

import (
	"context"
	"time"

	"github.com/escapement-go/scheduler/internal/schedule/ledger"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
)

// A TickQuery selects a time or day of a live or deleted schedule to explain.
type TickQuery struct {
	Schedule string
	At       time.Time
	WholeDay bool // explain the calendar date of At, in the schedule's zone

	// If set, these limit the result to the part of the history that the caller may see.
	InScope     func(tenant, queue string) bool
	TickVisible func(*store.Tick) (bool, error)
}

// TickExplanations are the result of a [TickQuery].
type TickExplanations struct {
	Ticks     []store.Tick // at least one; see [ledger.Explainer.Explain]
	Truncated bool
	Start     time.Time // of the day, or else TickQuery.At, in the schedule's zone
}

// ExplainTicks evaluates q, or returns [store.ErrNotFound].
func (r *Reconciler) ExplainTicks(ctx context.Context, q TickQuery) (out TickExplanations, _ error) {
	reader, err := r.Ledger(ctx, q.Schedule)
	if err != nil {
		return out, err
	}
	source, err := r.historySource(ctx, reader.Schedule, &q)
	if err != nil {
		return out, err
	}
	explainer := ledger.NewExplainer(reader, source)

	if q.WholeDay {
		from, to := ledger.DayBounds(q.At, reader.Zone)
		out.Start = time.Unix(0, from).In(reader.Zone)
		out.Ticks, out.Truncated, err = explainer.ExplainDay(from, to)
		return out, err
	}
	tick, err := explainer.Explain(q.At.UnixNano())
	return TickExplanations{Ticks: []store.Tick{tick}, Start: q.At.In(reader.Zone)}, err
}

func (r *Reconciler) historySource(ctx context.Context, sc *store.Schedule, q *TickQuery) (ledger.HistorySource, error) {
	versions, err := r.versionsOf(sc)
	for len(versions) > 0 && versions[len(versions)-1].Version > sc.Last { // saved after sc was read
		versions = versions[:len(versions)-1]
	}

	return ledger.HistorySource{
		Versions: versions,
		Compile: func(def *store.Schedule) *trigger.CompiledTrigger {
			var env trigger.CompileDependencies
			r.node.Replica.View(func(st *store.State) { env = r.node.Triggers.Env(st.Calendar, def, r.node.Triggers.Query(ctx)) })
			rule, _ := triggereval.Compile(&def.Trigger, env) // the explanation then omits this trigger
			return rule
		},
		Calendar: func(name string) (c *store.Calendar) {
			r.node.Replica.View(func(st *store.State) { c = st.Calendar(name) })
			return c
		},
		VersionVisible: func(v *store.ScheduleVersion) bool {
			if q.InScope == nil {
				return true
			}
			spec := r.Resolved(v.Schedule).Spec
			return q.InScope(spec.Tenant, spec.Queue)
		},
		TickVisible: func(t *store.Tick) (bool, error) {
			if q.TickVisible == nil {
				return true, nil
			}
			return q.TickVisible(t)
		},
	}, err
}

// A HistoryOwner describes the live or deleted schedule that a tick history belongs to.
type HistoryOwner struct {
	Zone    *time.Location
	Version uint64

	Deleted   time.Time // zero if it is live
	DeletedBy string
}

// HistoryOwner returns the owner of the tick history with an ID, or [store.ErrNotFound].
func (r *Reconciler) HistoryOwner(id string) (HistoryOwner, error) {
	var sc *store.Schedule
	r.node.Replica.View(func(st *store.State) { sc = findWithDeleted(st, id) })
	if sc == nil {
		return HistoryOwner{}, store.ErrNotFound
	}

	owner := HistoryOwner{Zone: time.UTC, Version: sc.Version}
	if zone, err := trigger.Location(&sc.Trigger, id); err == nil && sc.Trigger.TickClock() == store.Wall {
		owner.Zone = zone
	}
	switch wall, elapsed := r.node.Replica.Now(); {
	case sc.Deletion != nil:
		owner.Deleted, owner.DeletedBy = time.Unix(0, sc.Deletion.At).In(owner.Zone), sc.Deletion.Author
	case sc.Deleted != 0:
		owner.Deleted = time.Unix(0, sc.Deleted+wall-elapsed).In(owner.Zone).Round(time.Second)
	}
	return owner, nil
}
