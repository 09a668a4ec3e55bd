package console

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/store"
)

// enqueueHTTPHandler serves the routes that create runs, all of them idempotently.
type enqueueHTTPHandler struct {
	sched *scheduler.Scheduler
	keys  *idempotencyTable
}

func (in *enqueueInput) target(v *apiHandlers, q *apiRequest) (Target, error) {
	err := in.Body.applyDefaults(q.ctx(), v.sched)
	return in.Body.asTarget(), err
}

// applyDefaults reads the task's defaults once, so that the run gets the queue and tenant
// that the request is authorized for.
func (req *enqueueRequest) applyDefaults(ctx context.Context, sched *scheduler.Scheduler) error {
	return make(taskCache).applyDefaults(ctx, sched, req)
}

// A taskCache lets the runs of a batch share the settings of their tasks, by name.
type taskCache map[string]cachedTask

type cachedTask struct {
	task          scheduler.Task[json.RawMessage, json.RawMessage]
	queue, tenant string // its defaults
}

func (c taskCache) applyDefaults(ctx context.Context, sched *scheduler.Scheduler, req *enqueueRequest) error {
	name := cmp.Or(req.Task, req.Name)
	t, ok := c[name]
	if !ok {
		defaults, err := internals.Node(sched).Replica.CurrentTaskDefaults(ctx, name)
		if err != nil {
			return internals.Error(err, "enqueue %q", name)
		}
		t.task = internals.Task(name, defaults).(scheduler.Task[json.RawMessage, json.RawMessage])
		if defaults != nil {
			spec := runspec.TemplateOf(defaults)
			t.queue, t.tenant = spec.Queue, spec.Tenant
		}
		c[name] = t
	}
	req.task, req.Queue, req.Tenant = t.task, cmp.Or(req.Queue, t.queue), cmp.Or(req.Tenant, t.tenant)
	return nil
}

func (req *enqueueRequest) asTarget() Target {
	return Target{Task: cmp.Or(req.Task, req.Name), Queue: cmp.Or(req.Queue, scheduler.DefaultQueue), Tenant: req.Tenant}
}

// enqueue creates a run. Its ID comes from the idempotency key, so a retried
// request returns the original run.
func (h *enqueueHTTPHandler) enqueue(q *apiRequest, in enqueueInput) (Run, error) {
	if in.Body.ID.IsZero() {
		id, err := h.keys.resolve(q)
		if err != nil {
			return Run{}, err
		}
		in.Body.ID = id
	}
	call, err := in.Body.toCall(q.scope)
	if err != nil {
		return Run{}, err
	}
	if err := in.Body.checkNewNames(q.ctx(), h.sched, ""); err != nil {
		return Run{}, err
	}
	warnings := warningCollector{q: q, sched: h.sched}
	warnings.checkEnqueue(&in.Body)

	id, err := h.sched.Enqueue(q.ctx(), call)
	run, resultErr := h.buildResponse(q, in.Body.ID, id, in.Body.matches, err)
	if isIDConflict(err) && in.Body.wasMerged(resultErr) {
		return Run{}, fmt.Errorf("this enqueue request was already merged by Debounce into a run that has finished: %w", scheduler.ErrConflict)
	}
	run.Warnings = warnings.list
	return run, resultErr
}

// wasMerged reports whether debouncing merged an earlier attempt of this request into
// another run. lookupErr comes from fetching the run that the request would have
// created; a merged request creates none, so the lookup returns ErrNotFound.
func (req *enqueueRequest) wasMerged(lookupErr error) bool {
	return req.Debounce != "" && errors.Is(lookupErr, scheduler.ErrNotFound)
}

// matches reports whether run r has the same task and input as the request. If
// debouncing merged several requests into r, only the task is compared, because a
// later request may have replaced the input.
func (req *enqueueRequest) matches(r *scheduler.Run) bool {
	return r.Task == req.asTarget().Task && (r.DebouncedCalls > 1 && r.DebounceKey == req.Debounce || sameJSON(r.Input, req.input()))
}

// buildResponse builds the API response to an enqueue request. key is the run ID that
// the request asked for. id and err are what the scheduler returned. A retried request
// asks for the same run ID again, which causes a conflict. The response is then the
// existing run, if matchesRequest confirms that it came from the same request.
func (h *enqueueHTTPHandler) buildResponse(q *apiRequest, key, id scheduler.RunID, matchesRequest func(*scheduler.Run) bool, err error) (Run, error) {
	switch {
	case errors.Is(err, scheduler.ErrOutcomeUnknown):
		p := toProblem(err)
		p.Run = &id
		return Run{}, p
	case isIDConflict(err):
		return h.findOriginalRun(q, key, matchesRequest)
	case err != nil:
		return Run{}, err
	}
	if id == key { // otherwise it was merged into a debounced run
		q.status, q.location = http.StatusCreated, "runs/"+id.String()
	}
	return reloadRun(q, h.sched, id, nil)
}

// findOriginalRun returns the run that an earlier request with the same idempotency key enqueued.
func (h *enqueueHTTPHandler) findOriginalRun(q *apiRequest, key scheduler.RunID, matchesRequest func(*scheduler.Run) bool) (Run, error) {
	r, err := h.sched.Get(q.ctx(), key)
	if err != nil {
		return Run{}, err
	}
	if !matchesRequest(&r) || !q.scope.contains(r.Tenant, r.Queue) {
		return Run{}, errKeyReused
	}
	return q.runDetail(r), nil
}

var errKeyReused = &Problem{
	Type: problemTypePrefix + "conflict", Title: "Idempotency key already used", Status: http.StatusUnprocessableEntity,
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

func (h *enqueueHTTPHandler) runAgain(q *apiRequest, in runPathParams) (Run, error) {
	id, err := h.keys.resolve(q)
	if err != nil {
		return Run{}, err
	}
	createdID, err := h.sched.RunAgain(q.ctx(), in.ID, scheduler.WithID(id))
	run, err := h.buildResponse(q, id, createdID, (&enqueueRequest{Task: in.run.Task, Input: in.run.Input}).matches, err)
	if err != nil {
		return Run{}, err
	}
	if o := findOutdated(q.ctx(), h.sched, q.scope, in.run.ID, ""); o != nil { // the copy has them too
		run.Warnings = []Warning{{outdatedWarning, maskText(o.ForTask().English)}}
	}
	return run, nil
}

func (req *enqueueRequest) toCall(scope Scope) (scheduler.Call, error) {
	target := req.asTarget()
	if !scope.contains(target.Tenant, target.Queue) {
		return scheduler.Call{}, fmt.Errorf("%w: tenant %q or queue %q is outside your scope", errForbidden, target.Tenant, target.Queue)
	}
	if target.Task == scheduler.StepsTask { // its steps may be out of scope
		return scheduler.Call{}, invalid("task %s is reserved for schedules that list workflow steps and cannot be enqueued directly; define such a schedule instead", target.Task)
	}
	opts, err := req.options()
	if err != nil {
		return scheduler.Call{}, err
	}
	return req.task.With(req.input(), opts...), nil
}

func (req *enqueueRequest) input() json.RawMessage {
	switch {
	case req.Input != nil:
		return req.Input
	case req.Payload != nil:
		return req.Payload
	}
	return json.RawMessage("null")
}

func (h *enqueueHTTPHandler) runSchedule(q *apiRequest, in schedulePathParams) (Run, error) {
	id, err := h.keys.resolve(q)
	if err != nil {
		return Run{}, err
	}
	matchesRequest := func(r *scheduler.Run) bool { return r.Schedule == in.ID }
	if _, err := h.sched.Get(q.ctx(), id); err == nil {
		return h.findOriginalRun(q, id, matchesRequest)
	} else if !errors.Is(err, scheduler.ErrNotFound) {
		return Run{}, err
	}
	runErr := internals.Node(h.sched).Runs.RunNow(q.ctx(), in.ID, store.RunID(id))
	return h.buildResponse(q, id, id, matchesRequest, internals.Error(runErr, "run schedule %q now", in.ID))
}
