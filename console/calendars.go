package console

import (
	"encoding/json"
	"fmt"

	"github.com/escapement-go/scheduler"
)

type calendarHTTPHandler struct {
	sched *scheduler.Scheduler
}

func (h *calendarHTTPHandler) list(q *apiRequest, _ noContent) (Calendars, error) {
	names, err := h.sched.Calendars(q.ctx())
	return Calendars{Calendars: append([]string{}, names...)}, err
}

func (h *calendarHTTPHandler) get(q *apiRequest, in calendarPathParams) (out calendarDefinition, err error) {
	c, err := h.sched.Calendar(q.ctx(), in.Name)
	if err != nil {
		return out, err
	}
	data, err := json.Marshal(c)
	if err == nil {
		err = json.Unmarshal(data, &out.Except)
	}
	return out, err
}

var errCalendarScope = fmt.Errorf("%w: calendars are shared, so changing one requires access to all tenants and queues", errForbidden)

func (h *calendarHTTPHandler) set(q *apiRequest, in setCalendarInput) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, errCalendarScope
	}
	stored := func() []byte {
		old, _ := h.get(q, calendarPathParams{Name: in.Name}) // without one, the limits apply
		data, _ := encodeJSON(old)
		return data
	}
	if err := checkReplacementLimits(in.Body, stored); err != nil {
		return noContent{}, err
	}

	parts := make([]scheduler.Calendar, len(in.Body.Except))
	for i := range in.Body.Except {
		var err error
		if parts[i], err = in.Body.Except[i].calendar(); err != nil {
			return noContent{}, err
		}
	}
	return noContent{}, h.sched.SetCalendar(q.ctx(), in.Name, scheduler.Calendars(parts...))
}

func (h *calendarHTTPHandler) delete(q *apiRequest, in calendarPathParams) (noContent, error) {
	if !q.scope.unrestricted() {
		return noContent{}, errCalendarScope
	}
	return noContent{}, h.sched.DeleteCalendar(q.ctx(), in.Name)
}

func (e *calendarExclusion) calendar() (scheduler.Calendar, error) {
	switch {
	case e.ICS == "" && len(e.Match)+len(e.Skip) > 0:
		return scheduler.Calendar{}, invalid("calendar filters \"match\" and \"skip\" require an iCalendar file in \"ics\"")
	case len(e.Days) > 0:
		return scheduler.Days(e.Days...), nil
	case e.ICS != "":
		return scheduler.ICSEvents([]byte(e.ICS), scheduler.ICSFilter{Match: e.Match, Skip: e.Skip}), nil
	case e.Window != "":
		length, err := parseDuration("length", e.Length)
		if err != nil {
			return scheduler.Calendar{}, err
		}
		return scheduler.BlackoutWindow(e.Window, length), nil
	case !e.From.IsZero():
		return scheduler.Blackout(e.From, e.To), nil
	default:
		return scheduler.Calendar{}, invalid("a calendar entry requires one of: \"days\"; \"ics\"; \"window\" with \"length\"; \"from\" with \"to\"")
	}
}
