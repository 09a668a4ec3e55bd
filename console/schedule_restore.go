package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/escapement-go/scheduler"
)

type restoreScheduleInput struct {
	ID   string                 `path:"id"`
	Body restoreScheduleRequest `body:""`

	historical scheduler.Schedule // set by target
}

// restoreScheduleRequest asks to restore a schedule as it was at time At.
type restoreScheduleRequest struct {
	At time.Time `json:"at"`
}

// target loads the old version of the schedule to be restored, and returns it as
// the resource to authorize. Access to the current version is checked later, by the
// route's handler.
func (in *restoreScheduleInput) target(v *apiHandlers, q *apiRequest) (Target, error) {
	target := Target{Schedule: in.ID}
	if in.Body.At.IsZero() {
		return target, fmt.Errorf("%w: field \"at\" is required", scheduler.ErrNotFound)
	}
	if err := q.authorize(Read, Target{}); err != nil { // loading a view is expensive
		return target, err
	}
	view, err := v.history.open(q.ctx(), in.Body.At)
	if err == nil {
		in.historical, err = findSchedule(q.ctx(), view.sched, in.ID)
	}
	if err == nil && !q.scope.contains(in.historical.Tenant, in.historical.Queue) {
		err = scheduler.ErrNotFound
	}
	if err != nil {
		return target, err
	}
	return scheduleTarget(&in.historical), nil
}

// restore resets a schedule to the definition it had at an earlier time, recreating
// the schedule if it was deleted.
func (h *scheduleWriteHTTPHandler) restore(q *apiRequest, in restoreScheduleInput) (Schedule, error) {
	var fields Fields
	_ = json.Unmarshal(in.historical.Definition(), &fields) // always valid
	prev, err := findSchedule(q.ctx(), h.sched, in.ID)
	switch {
	case errors.Is(err, scheduler.ErrNotFound):
	case err != nil:
		return Schedule{}, err
	case !q.scope.contains(prev.Tenant, prev.Queue):
		return Schedule{}, fmt.Errorf("%w: a different schedule now has the ID %q", scheduler.ErrConflict, in.ID)
	default:
		if err := q.authorize(ChangeSchedule, scheduleTarget(&prev)); err != nil {
			return Schedule{}, err
		}
		fields.resetOmitted(&prev)
	}
	if err := q.authorizeWithSteps(ChangeSchedule, scheduleTarget(&in.historical), inheritedScopes(&in.historical).complete(parseSteps(fields["steps"]))); err != nil {
		return Schedule{}, err
	}

	body, err := encodeJSON(fields)
	if err != nil {
		return Schedule{}, err
	}
	return h.reload(q, in.ID, h.sched.DefineSchedule(q.ctx(), in.ID, prev.Version, body))
}
