package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

// enqueueHandler serves the routes that create runs, all of them idempotently.
type enqueueHandler struct {
	sched *scheduler.Scheduler
	keys  *idempotencyTable
}

func (in *enqueueInput) target(v *apiHandlers, _ *apiRequest) (Target, error) {
	in.Body.applyDefaults(v.sched)
	return in.Body.asTarget(), nil
}

// applyDefaults resolves the task and fills in its default queue and tenant.
func (s *enqueueRequest) applyDefaults(sched *scheduler.Scheduler) {
	task, defaults := internals.Task(sched, cmp.Or(s.Task, s.Name))
	s.task = task.(scheduler.Task[json.RawMessage, json.RawMessage])
	if defaults != nil {
		s.Queue, s.Tenant = cmp.Or(s.Queue, defaults.Queue), cmp.Or(s.Tenant, defaults.Tenant)
	}
}

func (s *enqueueRequest) asTarget() Target {
	return Target{Task: cmp.Or(s.Task, s.Name), Queue: cmp.Or(s.Queue, scheduler.DefaultQueue), Tenant: s.Tenant}
}

// enqueue creates a run. Its ID comes from the idempotency key, so a retried
// request returns the original run.
func (h *enqueueHandler) enqueue(q *apiRequest, in enqueueInput) (Run, error) {
	if in.Body.ID.IsZero() {
		id, err := h.keys.resolve(q)
		if err != nil {
			return Run{}, err
		}
		in.Body.ID = id
	}
	call, err := in.Body.call(q.scope)
	if err != nil {
		return Run{}, err
	}
	if err := in.Body.checkNewNames(q.ctx(), h.sched, ""); err != nil {
		return Run{}, err
	}
	id, err := h.sched.Enqueue(q.ctx(), call)
	run, resultErr := h.result(q, in.Body.ID, id, in.Body.matches, err)
	if isIDConflict(err) && in.Body.wasMerged(resultErr) {
		return Run{}, fmt.Errorf("this enqueue request was already merged by Debounce into a run that has finished: %w", scheduler.ErrConflict)
	}
	return run, resultErr
}

// wasMerged reports whether an earlier attempt of this request was merged into an
// existing run by debouncing. lookupErr is the error from fetching the request's
// own run. A merged request never created that run, so the error is ErrNotFound.
func (s *enqueueRequest) wasMerged(lookupErr error) bool {
	return s.Debounce != "" && errors.Is(lookupErr, scheduler.ErrNotFound)
}

// matches reports whether run r has the same task and input as the request. If
// debouncing merged several requests into r, only the task is compared, because a
// later request may have replaced the input.
func (s *enqueueRequest) matches(r *scheduler.Run) bool {
	return r.Task == s.asTarget().Task && (r.DebouncedCalls > 1 && r.DebounceKey == s.Debounce || sameJSON(r.Input, s.input()))
}

// result converts the outcome of an enqueue, id and err, to an API response. key is
// the run ID derived from the idempotency key. If that run already exists, result
// returns it, provided that same(run) confirms it came from an identical request.
func (h *enqueueHandler) result(q *apiRequest, key, id scheduler.RunID, same func(*scheduler.Run) bool, err error) (Run, error) {
	switch {
	case errors.Is(err, scheduler.ErrOutcomeUnknown):
		p := problemOf(err)
		p.Run = &id
		return Run{}, p
	case isIDConflict(err):
		return h.repeated(q, key, same)
	case err != nil:
		return Run{}, err
	}
	if id == key { // otherwise it was merged into a debounced run
		q.status, q.location = http.StatusCreated, "runs/"+id.String()
	}
	return reloadRun(q, h.sched, id, nil)
}

// repeated returns the run that an earlier request with the same idempotency key enqueued.
func (h *enqueueHandler) repeated(q *apiRequest, key scheduler.RunID, same func(*scheduler.Run) bool) (Run, error) {
	r, err := h.sched.Get(q.ctx(), key)
	if err != nil {
		return Run{}, err
	}
	if !same(&r) || !q.scope.contains(r.Tenant, r.Queue) {
		return Run{}, errKeyUsed
	}
	return q.runDetail(r), nil
}

var errKeyUsed = &Problem{
	Type: problemType + "conflict", Title: "Idempotency key already used", Status: http.StatusUnprocessableEntity,
	Detail: "the Idempotency-Key was used for a different request; generate a new one",
}

// sameJSON compares values as the scheduler stores them: compacted, and with
// characters such as & and < escaped.
func sameJSON(a, b json.RawMessage) bool {
	x, errA := json.Marshal(a)
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && bytes.Equal(x, y)
}

func isIDConflict(err error) bool {
	return errors.Is(err, scheduler.ErrConflict) && !errors.As(err, new(*scheduler.UniqueError))
}

// again enqueues a copy of a run.
func (h *enqueueHandler) again(q *apiRequest, in runPathParams) (Run, error) {
	id, err := h.keys.resolve(q)
	if err != nil {
		return Run{}, err
	}
	made, err := h.sched.RunAgain(q.ctx(), in.ID, scheduler.WithID(id))
	return h.result(q, id, made, (&enqueueRequest{Task: in.run.Task, Input: in.run.Input}).matches, err)
}

func (s *enqueueRequest) call(scope Scope) (scheduler.Call, error) {
	on := s.asTarget()
	if !scope.contains(on.Tenant, on.Queue) {
		return scheduler.Call{}, fmt.Errorf("%w: tenant %q or queue %q is outside your scope", errForbidden, on.Tenant, on.Queue)
	}
	if on.Task == scheduler.StepsTask { // its steps may be out of scope
		return scheduler.Call{}, invalid("task %s cannot be enqueued directly; define a schedule with steps", on.Task)
	}
	opts, err := s.options()
	if err != nil {
		return scheduler.Call{}, err
	}
	return s.task.With(s.input(), opts...), nil
}

func (s *enqueueRequest) input() json.RawMessage {
	switch {
	case s.Input != nil:
		return s.Input
	case s.Payload != nil:
		return s.Payload
	}
	return json.RawMessage("null")
}

func (s *enqueueRequest) options() (opts []scheduler.RunOption, err error) {
	for _, d := range []struct {
		field, text string
		option      func(time.Duration) scheduler.RunOption
	}{
		{"in", s.In, scheduler.In},
		{"timeout", s.Timeout, scheduler.Timeout},
		{"expire_after", s.ExpireIn, scheduler.ExpireAfter},
		{"unique_for", s.UniqueFor, scheduler.UniqueFor},
		{"debounce_delay", s.DebounceDelay, func(d time.Duration) scheduler.RunOption { return scheduler.Debounce(s.Debounce, d) }},
		{"debounce_max_delay", s.DebounceMaxDelay, scheduler.DebounceMaxDelay},
	} {
		if d.text == "" {
			continue
		}
		v, err := parseDuration(d.field, d.text)
		if err != nil {
			return nil, err
		}
		opts = append(opts, d.option(v))
	}
	if s.Priority != "" {
		var class scheduler.PriorityClass
		if err := class.UnmarshalText([]byte(s.Priority)); err != nil {
			return nil, invalid("priority: %w", err)
		}
		opts = append(opts, scheduler.Priority(class))
	}

	add := func(given bool, o scheduler.RunOption) {
		if given {
			opts = append(opts, o)
		}
	}
	add(!s.At.IsZero(), scheduler.At(s.At))
	add(s.Queue != "", scheduler.InQueue(s.Queue))
	add(s.Tenant != "", scheduler.ForTenant(s.Tenant))
	add(s.Key != "", scheduler.Key(s.Key))
	add(s.Attempts > 0, scheduler.Retry(scheduler.Backoff{Attempts: uint32(s.Attempts)}))
	add(s.Unique != "", scheduler.Unique(s.Unique))
	add(s.Debounce != "" && s.DebounceDelay == "", scheduler.Debounce(s.Debounce, 0))
	add(!s.ID.IsZero(), scheduler.WithID(s.ID))
	for key, value := range s.Meta {
		opts = append(opts, scheduler.Meta(key, value))
	}

	values, err := s.parseTableOptions("")
	if len(values) > 0 {
		opts = append(opts, internals.RunOption(values).(scheduler.RunOption))
	}
	return opts, err
}

func (h *enqueueHandler) runSchedule(q *apiRequest, in schedulePathParams) (Run, error) {
	id, err := h.keys.resolve(q)
	if err != nil {
		return Run{}, err
	}
	same := func(r *scheduler.Run) bool { return r.Schedule == in.ID }
	if _, err := h.sched.Get(q.ctx(), id); err == nil {
		return h.repeated(q, id, same)
	}
	runErr := internals.Node(h.sched).Runs.RunNow(q.ctx(), in.ID, store.RunID(id))
	return h.result(q, id, id, same, internals.Error(runErr, "run schedule %q now", in.ID))
}
