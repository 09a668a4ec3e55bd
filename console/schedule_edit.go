package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/suggest"
)

type scheduleWriteHTTPHandler struct {
	sched     *scheduler.Scheduler
	schedules *scheduleReadHTTPHandler // renders the result
}

func (in *upsertScheduleInput) target(*apiHandlers, *apiRequest) (Target, error) {
	if err := in.resolve(); err != nil {
		return Target{}, err
	}
	return in.Body.targetAfter(&scheduler.Schedule{ID: in.id}), nil
}

// resolve replaces the aliases in the body, and sets the schedule's ID.
func (in *upsertScheduleInput) resolve() error {
	err := cmp.Or(in.Body.resolveAlias("name", "task"), in.Body.resolveAlias("payload", "input"))
	in.id = cmp.Or(in.Body.text("id"), in.Body.text("task"))
	return err
}

func (h *scheduleWriteHTTPHandler) upsert(q *apiRequest, in upsertScheduleInput) (Schedule, error) {
	prev, err := findSchedule(q.ctx(), h.sched, in.id)
	switch {
	case errors.Is(err, scheduler.ErrNotFound) && q.http.Header.Get("If-Match") == "":
		prev = scheduler.Schedule{ID: in.id}
		q.status, q.location = http.StatusCreated, "schedules/"+url.PathEscape(in.id)
	case err != nil:
		return Schedule{}, err
	case !q.scope.contains(prev.Tenant, prev.Queue) || q.http.Header.Get("If-None-Match") == "*":
		return Schedule{}, fmt.Errorf("%w: schedule %q already exists", scheduler.ErrConflict, in.id)
	default: // overwriting also requires permission on the existing schedule
		if err := q.authorize(ChangeSchedule, scheduleTarget(&prev)); err != nil {
			return Schedule{}, err
		}
	}

	out, err := h.setFields(q, &prev, in.Body)
	if prev.Version == 0 && errors.Is(err, scheduler.ErrInvalid) && in.Body.text("id") != "" && isValidName(in.id) && !in.Body.hasTrigger() {
		err = h.missingScheduleError(q, in.id)
	}
	return out, err
}

func (f Fields) hasTrigger() bool {
	return slices.ContainsFunc([]string{"cron", "every", "after", "after_all", "times", "custom"}, func(name string) bool { return f[name] != nil })
}

// missingScheduleError rejects what was probably meant as an update of another schedule.
func (h *scheduleWriteHTTPHandler) missingScheduleError(q *apiRequest, id string) error {
	near := suggest.Nearest(id, func(yield func(string) bool) {
		candidates := scheduler.ScheduleFilter{Tenants: q.scope.Tenants, Queues: q.scope.Queues, Limit: 5000} // a hint is not worth a long scan
		for s, err := range h.sched.FindSchedules(q.ctx(), candidates) {
			if err != nil || !yield(s.ID) {
				return
			}
		}
	})
	if near != "" {
		return invalid(message.NoSuchScheduleNear, id, near)
	}
	return invalid(message.NoSuchSchedule, id)
}

func (h *scheduleWriteHTTPHandler) update(q *apiRequest, in updateScheduleInput) (Schedule, error) {
	return h.setFields(q, &in.schedule, in.Fields)
}

// setFields authorizes and saves a change to the given fields of schedule prev. If
// prev.Version is 0, the schedule does not exist yet and is created.
func (h *scheduleWriteHTTPHandler) setFields(q *apiRequest, prev *scheduler.Schedule, fields Fields) (Schedule, error) {
	if fields == nil {
		fields = make(Fields) // the body was empty
	}
	stored := func() []byte {
		if prev.Version == 0 {
			return nil
		}
		return prev.Definition()
	}
	if err := checkReplacementLimits(fields, stored); err != nil {
		return Schedule{}, err
	}

	// Authorize the resulting task, queue and tenant as well as the current ones.
	target, steps := fields.targetAfter(prev), parseSteps(fields["steps"])
	if target.Task == scheduler.StepsTask && fields["input"] != nil {
		return Schedule{}, invalid("a schedule with steps cannot have an input; set it on each step")
	}
	inherited := inheritedScopes(prev)
	if err := q.authorizeWithSteps(ChangeSchedule, target, inherited.complete(steps)); err != nil {
		return Schedule{}, err
	}
	before := scheduleTarget(prev)
	if prev.Version == 0 {
		before = Target{}
	}
	if err := cmp.Or(checkNewNames(before, target), h.checkVersion(q, prev)); err != nil {
		return Schedule{}, err
	}
	if !q.scope.unrestricted() { // the task's default queue or tenant may be out of scope
		fields.pinScope(target, fields.unchangedScope(prev))
		for _, s := range steps {
			if s == nil { // the scheduler rejects null steps
				continue
			}
			unchanged := maps.Clone(inherited[s.stepKey()])
			maps.DeleteFunc(unchanged, func(name string, _ json.RawMessage) bool { return s[name] != nil })
			s.pinScope(s.stepTarget(target), unchanged)
		}
		if len(steps) > 0 {
			fields["steps"], _ = encodeJSON(steps)
		}
	}
	if err := fields.unmask(prev); err != nil {
		return Schedule{}, err
	}

	body, err := encodeJSON(fields)
	if err != nil {
		return Schedule{}, err
	}
	if prev.Version != 0 && target.Task != prev.Task {
		if err := h.authorizeNewDefaults(q, target, body); err != nil {
			return Schedule{}, err
		}
	}
	version := 0
	if q.http.Header.Get("If-Match") != "" {
		version = prev.Version
	}
	warnings := warningCollector{q: q, sched: h.sched}
	warnings.checkQueue(target.Queue)
	if fields["input"] != nil {
		warnings.checkInput(target.Task, fields["input"])
	}
	for _, s := range steps {
		step := s.stepTarget(target)
		if warnings.checkQueue(step.Queue); s["input"] != nil {
			warnings.checkInput(step.Task, s["input"])
		}
	}

	ofTrigger := internals.Reconciler(h.sched).WatchEdit(prev.ID)
	err = h.sched.DefineSchedule(q.ctx(), prev.ID, version, body)
	if errors.Is(err, scheduler.ErrConflict) && version != 0 {
		if current, findErr := findSchedule(q.ctx(), h.sched, prev.ID); findErr == nil {
			err = cmp.Or(h.checkVersion(q, &current), err) // lost a race with another update
		}
	}
	out, err := h.reload(q, prev.ID, locateFieldError(err, body))
	if err != nil {
		return Schedule{}, err
	}

	warnings.addAll(ofTrigger())
	warnings.checkCalendars(prev, fields, out.Definition)
	if prev.Version != 0 && out.Tenant != prev.Tenant {
		warnings.add("tenant_changed", fmt.Sprintf(message.ScheduleChangedTenant, prev.ID, prev.Tenant, out.Tenant))
	}
	out.Warnings = warnings.list
	return out, nil
}

// authorizeNewDefaults authorizes the queue and tenant that a schedule takes from its new
// task, unless they are those of the authorized target.
func (h *scheduleWriteHTTPHandler) authorizeNewDefaults(q *apiRequest, authorized Target, body []byte) error {
	d, _, err := internals.Reconciler(h.sched).Draft(authorized.Schedule, 0, body)
	if err != nil {
		return locateFieldError(internals.Error(err, "define schedule %q", authorized.Schedule), body)
	}

	target := authorized
	target.Queue, target.Tenant = d.Schedule.Spec.Queue, d.Schedule.Spec.Tenant
	if target == authorized {
		return nil
	}
	return q.authorizeWithSteps(ChangeSchedule, target, nil)
}

func (h *scheduleWriteHTTPHandler) pause(q *apiRequest, in schedulePathParams) (Schedule, error) {
	return h.reload(q, in.ID, h.sched.PauseSchedule(q.ctx(), in.ID))
}

func (h *scheduleWriteHTTPHandler) resume(q *apiRequest, in schedulePathParams) (Schedule, error) {
	return h.reload(q, in.ID, h.sched.ResumeSchedule(q.ctx(), in.ID))
}

func (h *scheduleWriteHTTPHandler) promote(q *apiRequest, in schedulePathParams) (Schedule, error) {
	if err := h.authorizeVersion(q, &in.schedule, in.schedule.Trial); err != nil {
		return Schedule{}, err
	}
	return h.reload(q, in.ID, h.sched.PromoteSchedule(q.ctx(), in.ID))
}

func (h *scheduleWriteHTTPHandler) revert(q *apiRequest, in schedulePathParams) (Schedule, error) {
	return h.reload(q, in.ID, h.sched.RevertSchedule(q.ctx(), in.ID))
}

// delete also reaches a deleted schedule, whose bulk deletion it makes final.
func (h *scheduleWriteHTTPHandler) delete(q *apiRequest, in scheduleHistoryParams) (noContent, error) {
	return noContent{}, h.sched.DeleteSchedule(q.ctx(), in.ID)
}

func (h *scheduleWriteHTTPHandler) backfill(q *apiRequest, in backfillInput) (Backfilled, error) {
	pace, err := parseDuration("pace", cmp.Or(in.Body.Pace, "0s"))
	if err != nil {
		return Backfilled{}, err
	}
	n, err := h.sched.Backfill(q.ctx(), in.ID, in.Body.From, in.Body.To, pace)
	return Backfilled{Ticks: n}, err
}

func (h *scheduleWriteHTTPHandler) rollback(q *apiRequest, in rollbackInput) (Schedule, error) {
	if err := h.authorizeVersion(q, &in.schedule, in.Body.Version); err != nil {
		return Schedule{}, err
	}
	ofTrigger := internals.Reconciler(h.sched).WatchEdit(in.ID)
	out, err := h.reload(q, in.ID, h.sched.RollbackSchedule(q.ctx(), in.ID, in.Body.Version))
	if err != nil {
		return Schedule{}, err
	}
	warnings := warningCollector{q: q, sched: h.sched}
	warnings.addAll(ofTrigger())
	out.Warnings = warnings.list
	return out, nil
}

func (h *scheduleWriteHTTPHandler) authorizeVersion(q *apiRequest, s *scheduler.Schedule, version int) error {
	for v, err := range h.sched.ScheduleVersions(q.ctx(), s.ID) {
		if err != nil {
			return err
		}
		if v.Version != version {
			continue
		}
		var input Fields
		if v.Task == scheduler.StepsTask {
			_ = json.Unmarshal(v.Input, &input) // validated when stored
		}
		return q.authorizeWithSteps(ChangeSchedule, Target{Schedule: s.ID, Task: v.Task, Queue: v.Queue, Tenant: v.Tenant}, parseSteps(input["steps"]))
	}
	return nil // the scheduler reports an unknown version
}

func (p *schedulePathParams) checkVersion(v *apiHandlers, q *apiRequest) error {
	return v.editor.checkVersion(q, &p.schedule)
}

// checkVersion returns an error if the If-Match header does not match s's version. The
// error is a [Problem] that lists the changes made after the client's version.
func (h *scheduleWriteHTTPHandler) checkVersion(q *apiRequest, s *scheduler.Schedule) error {
	if q.matchesVersion(strconv.Itoa(s.Version)) {
		return nil
	}

	p := toProblem(fmt.Errorf("%w: the schedule's current version is %d", errVersionMismatch, s.Version))
	p.Version = s.Version
	expected, _ := strconv.Atoi(q.ifMatch())
	history, _ := h.schedules.versions(q, scheduleHistoryParams{schedulePathParams{ID: s.ID, schedule: *s}}) // the details are optional
	for _, v := range history.Versions {
		if v.Version == s.Version {
			p.By = v.Author
		}
		if expected > 0 && v.Version > expected && v.Version <= s.Version {
			p.Changes = append(v.Changes, p.Changes...) // oldest first
		}
	}
	return p
}

// reload returns a schedule after a change, or err if the change failed.
func (h *scheduleWriteHTTPHandler) reload(q *apiRequest, id string, err error) (Schedule, error) {
	if err != nil {
		return Schedule{}, err
	}
	p := schedulePathParams{ID: id}
	if _, err := p.load(q, h.sched); err != nil {
		return Schedule{}, err
	}
	return h.schedules.get(q, p)
}
