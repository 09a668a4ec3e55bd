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

// A standby's declarations apply at its takeover, and may overwrite what the owner has stored. A
// request whose edit they would undo is therefore held until they have applied. All others,
// including those with an invalid body, are relayed at once.

// A takeoverForecast is the part of a standby's link that predicts its takeover.
type takeoverForecast interface {
	RevertsSchedules(context.Context, ...reconcile.PlannedEdit) (bool, error)
	RevertsQueue(ctx context.Context, name string, changes func(store.Queue) bool) (bool, error)
}

// heldEditInterval is how often a held edit is judged again, since any standby may take over.
const heldEditInterval = 100 * time.Millisecond

var scheduleEditKinds = map[string]reconcile.EditKind{
	"PUT schedules/{id}":          reconcile.EditFields,
	"DELETE schedules/{id}":       reconcile.EditDelete,
	"POST schedules/{id}/pause":   reconcile.EditPause,
	"POST schedules/{id}/resume":  reconcile.EditResume,
	"POST schedules/{id}/promote": reconcile.EditPromote,
	"POST schedules/{id}/revert":  reconcile.EditDiscardCanary,
}

// holdWhile waits while this process is a standby and reverts is true. It reports false if ctx ends
// first, or if there is no answer.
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

// preserve keeps the takeover from undoing the edits that are judged only once they have succeeded.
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

// repeatIfReverted is for a request that restores a definition, which only the owner can read.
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
	r.q.http.Header.Del("If-Match") // it has matched
	return r.send(ctx)
}
