package console

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/queuespec"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/store"
)

// A standby applies its declarations when it takes over, which may overwrite edits that the current
// owner has stored. If the takeover would undo a request's edit, the standby holds the request
// until its declarations have been applied. It relays all other requests at once, including those
// with an invalid body.

// A takeoverForecast predicts which edits the takeover would undo. The standby's link to the owner
// implements it.
type takeoverForecast interface {
	RevertsSchedules(context.Context, ...reconcile.PlannedEdit) (bool, error)
	RevertsQueue(ctx context.Context, name string, changes func(store.Queue) bool) (bool, error)
}

// heldEditInterval is the time between checks of a held edit. The prediction can change, because
// another standby may take over.
const heldEditInterval = 100 * time.Millisecond

var scheduleEditKinds = map[string]reconcile.EditKind{
	"PUT schedules/{id}":          reconcile.EditFields,
	"DELETE schedules/{id}":       reconcile.EditDelete,
	"POST schedules/{id}/pause":   reconcile.EditPause,
	"POST schedules/{id}/resume":  reconcile.EditResume,
	"POST schedules/{id}/promote": reconcile.EditPromote,
	"POST schedules/{id}/revert":  reconcile.EditDiscardCanary,
}

// holdWhile blocks while this process is a standby and reverts returns true. held reports whether
// it had to wait. ok is false if ctx is done first, or if reverts returns an error.
func (r *relayedRequest) holdWhile(ctx context.Context, reverts func(context.Context) (bool, error)) (held, ok bool) {
	for ; internals.Node(r.rt.live.sched).StandingBy(); held = true {
		reverted, err := reverts(ctx)
		if err != nil || !reverted {
			return held, err == nil
		}
		if !clock.Sleep(ctx, heldEditInterval) {
			return true, false
		}
	}
	return held, true
}

// wouldBeReverted reports whether the takeover would undo the request.
func (r *relayedRequest) wouldBeReverted(ctx context.Context) (bool, error) {
	forecast, name := r.owner.(takeoverForecast), r.q.http.PathValue("name")
	switch r.q.route.pattern() {
	case "PATCH queues/{name}":
		return forecast.RevertsQueue(ctx, name, changedBy(r.body, func(patch queueLimitsPatch, q *scheduler.Queue) error {
			return mergeSettings(queuespec.Queue, q, patch)
		}))
	case "DELETE queues/{name}":
		return forecast.RevertsQueue(ctx, name, func(q store.Queue) bool { return q.SettingsHash() != new(store.Queue).SettingsHash() })
	case "PATCH tenants/{name}":
		return forecast.RevertsQueue(ctx, store.TenantQueue(name), changedBy(r.body, tenantLimitsPatch.applyTo))
	case "PUT tenants/{name}":
		return forecast.RevertsQueue(ctx, store.TenantQueue(name), changedBy(r.body, tenantLimits.applyTo))
	}
	return forecast.RevertsSchedules(ctx, r.scheduleEdits()...)
}

// changedBy returns a function that reports whether a valid body changes the given settings.
func changedBy[Body, Settings any](body []byte, apply func(Body, *Settings) error) func(store.Queue) bool {
	return func(q store.Queue) bool {
		var edit Body
		var before, after Settings
		data, err := internals.EncodeQueue(q)
		if err != nil || json.Unmarshal(data, &before) != nil || json.Unmarshal(data, &after) != nil {
			return true
		}
		valid := (len(body) == 0 || json.Unmarshal(body, &edit) == nil) && apply(edit, &after) == nil
		return valid && !reflect.DeepEqual(before, after)
	}
}

func (r *relayedRequest) scheduleEdits() (edits []reconcile.PlannedEdit) {
	add := func(kind reconcile.EditKind, id string, fields Fields) {
		if data, err := encodeJSON(fields); err == nil {
			edits = append(edits, reconcile.PlannedEdit{Kind: kind, ID: id, Fields: data})
		}
	}

	pattern := r.q.route.pattern()
	if kind, ok := scheduleEditKinds[pattern]; ok {
		return []reconcile.PlannedEdit{{Kind: kind, ID: r.q.http.PathValue("id"), Fields: r.body}}
	}
	switch pattern {
	case "POST schedules":
		var in upsertScheduleInput
		if json.Unmarshal(r.body, &in.Body) == nil && in.resolve() == nil {
			add(reconcile.EditUpsert, in.id, in.Body)
		}
	case "POST schedules/batch":
		var batch scheduleBatchRequest
		if json.Unmarshal(r.body, &batch) == nil {
			for _, fields := range batch.Schedules {
				add(reconcile.EditManaged, fields.text("id"), fields)
			}
		}
	}
	return edits
}

// preserve keeps the takeover from undoing an edit that the owner has just applied. It handles the
// routes whose effect cannot be checked before the request is relayed.
func (r *relayedRequest) preserve(ctx context.Context) error {
	if r.response.head.Status >= http.StatusBadRequest {
		return nil
	}
	switch r.q.route.pattern() {
	case "PUT calendars/{name}":
		internals.Reconciler(r.rt.live.sched).NoteCalendarSet(r.q.http.PathValue("name"))
	case "POST schedules/{id}/rollback", "POST schedules/{id}/bring-back":
		return r.repeatIfReverted(ctx)
	}
	return nil
}

// repeatIfReverted handles a request that restored an earlier definition of a schedule. Only the
// owner can read that definition, so the check follows the request. If the takeover would undo the
// result, repeatIfReverted waits for the takeover and sends the request again.
func (r *relayedRequest) repeatIfReverted(ctx context.Context) error {
	applied := reconcile.PlannedEdit{Kind: reconcile.EditApplied, ID: r.q.http.PathValue("id")}
	held, ok := r.holdWhile(ctx, func(ctx context.Context) (bool, error) {
		return r.owner.(takeoverForecast).RevertsSchedules(ctx, applied)
	})
	if !ok {
		return fmt.Errorf("%w: the schedule was changed, but the deploy that is under way may replace it; repeat the request afterward", scheduler.ErrOutcomeUnknown)
	}
	if tookOver := !internals.Node(r.rt.live.sched).StandingBy(); !held && !tookOver {
		return nil
	}
	r.q.http.Header.Del("If-Match") // the first request has already passed this check
	return r.send(ctx)
}
