package reconcile

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/node"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/schedule/ledger"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// Schedules yields the existing schedules among ids, by ID.
func (r *Reconciler) Schedules(ids ...string) iter.Seq[*store.Schedule] {
	return func(yield func(*store.Schedule) bool) {
		for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
			sc := r.stored(id)
			if sc != nil && !yield(sc) {
				return
			}
		}
	}
}

func (r *Reconciler) stored(id string) *store.Schedule { return r.node.Replica.Schedule(id) }

func findWithDeleted(st *store.State, id string) *store.Schedule {
	if sc := st.Schedule(id); sc != nil {
		return sc
	}
	return st.DeletedSchedule(id)
}

// Versions returns the retained versions of a live or deleted schedule in order, or
// [store.ErrNotFound].
func (r *Reconciler) Versions(id string) ([]*store.ScheduleVersion, error) {
	var sc *store.Schedule
	r.node.Replica.View(func(st *store.State) { sc = findWithDeleted(st, id) })
	if sc == nil {
		return nil, store.ErrNotFound
	}
	return r.versionsOf(sc)
}

func (r *Reconciler) versionsOf(sc *store.Schedule) ([]*store.ScheduleVersion, error) {
	// Unflushed versions override stored ones; nil marks a deletion.
	recent := make(map[uint64]*store.ScheduleVersion)
	for v := range node.Walk(r.node, (*store.State).UnflushedVersions) {
		if v.Key.Number == sc.Number {
			recent[v.Key.Version] = v.Version
		}
	}

	var rows []*store.ScheduleVersion
	for row, err := range r.node.Replica.Storage().Versions(sc.Number) {
		if err != nil {
			return nil, nodeerr.StorageError(err)
		}
		if _, newer := recent[row.Version]; !newer {
			rows = append(rows, row)
		}
	}

	for _, row := range recent {
		if row != nil {
			rows = append(rows, row)
		}
	}

	slices.SortFunc(rows, func(a, reader *store.ScheduleVersion) int { return cmp.Compare(a.Version, reader.Version) })
	return rows, nil
}

// Ledger returns a reader of a schedule's tick history, or [store.ErrNotFound].
func (r *Reconciler) Ledger(ctx context.Context, id string) (*ledger.TickReader, error) {
	reader := &ledger.TickReader{
		Zone: time.UTC, Unflushed: make(ledger.UnflushedTicks), TriggerFailure: func() string { return r.node.Peers.StallReason(ctx, id) },
		Stored: func(number uint64, from, to int64) iter.Seq2[*store.Tick, error] {
			return withContext(ctx, r.node.Replica.Storage().Ticks(number, from, to, false))
		},
	}
	var env trigger.CompileDependencies
	read := func(st *store.State) {
		if reader.Schedule = findWithDeleted(st, id); reader.Schedule != nil {
			env = r.node.Triggers.Env(st.Calendar, reader.Schedule, r.node.Triggers.Query(ctx))
			_, reader.OverQuota = st.BlockingQuota(reader.Schedule, store.Moment{Wall: st.Meta().Wall, Elapsed: st.Meta().Elapsed})
			reader.Stopping = store.RunID{}
			if handlers := storeops.Table.Stopping(st).BlockingSchedule(reader.Schedule); len(handlers) > 0 {
				reader.Stopping = handlers[0].ID
			}
		}
	}

	// Read the schedule twice: first to identify its history rows, and again after
	// collecting them, in case its next tick has fired in the meantime.
	if r.node.Replica.View(read); reader.Schedule != nil {
		current, other := reader.Schedule.Ledgers()
		for t := range node.Walk(r.node, (*store.State).UnflushedTicks) {
			if t.Schedule == current || t.Schedule == other && other != 0 {
				reader.Unflushed.Add(t)
			}
		}
		r.node.Replica.View(read)
	}
	if reader.Schedule == nil {
		return nil, store.ErrNotFound
	}

	reader.Wall, reader.Elapsed = r.node.Replica.Now()
	if reader.Rule, reader.RuleErr = triggereval.Compile(&reader.Schedule.Trigger, env); reader.Rule != nil {
		reader.Zone = reader.Rule.Location()
	}
	reader.AddUndecided()
	if reader.Rule != nil && reader.Rule.Err() != nil { // the trigger failed in AddUndecided
		reader.Rule, reader.RuleErr = nil, reader.Rule.Err()
	}

	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return reader, nil
}

func withContext(ctx context.Context, rows iter.Seq2[*store.Tick, error]) iter.Seq2[*store.Tick, error] {
	return func(yield func(*store.Tick, error) bool) {
		for row, err := range rows {
			if err == nil {
				err = ctx.Err()
			}
			if !yield(row, nodeerr.StorageError(err)) {
				return
			}
		}
	}
}

// Missing finds a schedule's past ticks in [from, to) that did not run. It returns a
// command to backfill them, and their count. The caller must first wait for this node
// to apply all acknowledged writes.
func (r *Reconciler) Missing(ctx context.Context, id string, from, to int64) (*store.Backfill, int, error) {
	sc := r.stored(id)
	if sc == nil {
		return nil, 0, store.ErrNotFound
	}
	wall, elapsed := r.node.Replica.LeaderNow()

	reader, err := r.Ledger(ctx, id)
	if err != nil {
		return nil, 0, err
	}
	return reader.Missing(sc, from, min(to, selectClock(sc.Trigger.TickClock(), wall, elapsed)+1), func() (pruned int64) {
		r.node.Replica.View(func(st *store.State) { pruned = st.Meta().Pruned })
		return pruned
	})
}
