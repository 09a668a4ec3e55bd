package notify

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/records"
)

// refreshInterval is the pause between calls of [IncidentTracker.Refresh].
const refreshInterval = time.Minute

// refresh passes the open incidents that were announced to t.Refresh, if that is due.
//
// It is always due before a resolution. A receiver that has lost the other incidents
// would otherwise report their whole group as resolved.
func (t *IncidentTracker[T]) refresh(ctx context.Context, pending []records.Record[Incident[T]]) error {
	if t.Refresh == nil {
		return nil
	}
	now := timeskip.From(ctx).Now()
	resolving := slices.ContainsFunc(pending, func(r records.Record[Incident[T]]) bool { return !r.Value.Resolved.IsZero() })
	// Abs tolerates a clock that was set back.
	if !resolving && now.Sub(t.refreshed).Abs() < refreshInterval {
		return nil
	}

	var open []Incident[T]
	for r, err := range t.Store.All(ctx) {
		if err != nil {
			return err
		}
		if i := r.Value; i.Resolved.IsZero() && (i.Announced || i.Repeats > 0) {
			open = append(open, i)
		}
	}

	t.refreshFailures = nil
	if err := t.Refresh(ctx, open); err != nil {
		t.refreshed = time.Time{}
		for _, i := range open {
			t.refreshFailures = append(t.refreshFailures, Failure[T]{i.Problem, now, err})
		}
		return err
	}
	t.refreshed = now
	return nil
}
