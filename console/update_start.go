package console

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/store"
)

type updateOrStartInput struct {
	Name string               `path:"name"`
	Body updateOrStartRequest `body:""`
}

// updateOrStartRequest is a request of an update for a run that may not exist yet.
type updateOrStartRequest struct {
	Start enqueueRequest  `json:"start"`           // the run to enqueue unless one has its unique key or id; one of them is required
	Value json.RawMessage `json:"value,omitempty"` // the update's input
}

func (in *updateOrStartInput) validate() error {
	return cmp.Or(in.Body.Start.validate("start."), checkUnmasked("value", in.Body.Value))
}

func (in *updateOrStartInput) target(v *apiHandlers, q *apiRequest) (Target, error) {
	err := in.Body.Start.applyDefaults(q.ctx(), v.sched)
	return in.Body.Start.asTarget(), err
}

// updateOrStart is [scheduler.Update.CallOrStart]. It requires Enqueue and Approve for the
// run that it may start, and Approve for an existing run that gets the request instead.
func (h *enqueueHTTPHandler) updateOrStart(q *apiRequest, in updateOrStartInput) (UpdateReply, error) {
	if err := q.authorize(Approve, q.target); err != nil {
		return UpdateReply{}, err
	}
	req, err := h.updateRequest(q, &in)
	if err != nil {
		return UpdateReply{}, err
	}

	ctx := workflowops.WithRecipientCheck(q.ctx(), func(id store.RunID) error { return h.authorizeRecipient(q, scheduler.RunID(id)) })
	recipient, step, err := internals.SendUpdate(ctx, h.sched, req)
	if errors.Is(err, scheduler.ErrOutcomeUnknown) && !recipient.IsZero() {
		p := toProblem(err)
		p.Run = new(scheduler.RunID(recipient))
		return UpdateReply{}, p
	}
	if err != nil {
		return UpdateReply{}, err
	}
	workflow, err := h.sched.Get(q.ctx(), step.Parent)
	if err != nil {
		p := toProblem(fmt.Errorf("%w: read the run that replied: %w", scheduler.ErrOutcomeUnknown, err))
		p.Run = &step.Parent
		return UpdateReply{}, p
	}
	return q.updateReply(workflow, step)
}

// updateRequest builds the request of updateOrStart. If an earlier request with the same
// idempotency key started a run, it addresses that run, which may have released its unique key.
func (h *enqueueHTTPHandler) updateRequest(q *apiRequest, in *updateOrStartInput) (req scheduler.SignalRequest, err error) {
	start := &in.Body.Start
	if start.Unique == "" && start.ID.IsZero() {
		return req, invalidField("start.unique", "is required unless start.id is set")
	}
	if _, err := start.toCall(q.scope); err != nil {
		return req, err
	}
	if err := start.checkNewNames(q.ctx(), h.sched, "start."); err != nil {
		return req, err
	}
	req = scheduler.SignalRequest{Name: in.Name, Value: withApprover(in.Body.Value, q.user), Key: q.signalKey()}
	if req.Value == nil {
		req.Value = json.RawMessage("null")
	}

	if start.ID.IsZero() && req.Key != "" {
		// An update's key is unique only within one update of one workflow.
		key := fmt.Sprintf("update %q", []string{q.target.Task, q.target.Tenant, start.Unique, req.Name, req.Key})
		if start.ID, err = h.keys.reserve(q.ctx(), q.user, key); err != nil {
			return req, err
		}
		if err := h.authorizeRecipient(q, start.ID); !errors.Is(err, scheduler.ErrNotFound) {
			req.Run = start.ID
			return req, err
		}
	}
	call, err := start.toCall(q.scope)
	req.Start = &call
	return req, err
}

// authorizeRecipient checks that the caller may send an update to an existing run.
func (h *enqueueHTTPHandler) authorizeRecipient(q *apiRequest, id scheduler.RunID) error {
	run, err := h.sched.Get(q.ctx(), id)
	if err != nil {
		return err
	}
	if !q.scope.contains(run.Tenant, run.Queue) {
		return fmt.Errorf("%w: the run with that unique key or ID is outside your scope", errForbidden)
	}
	return q.authorize(Approve, runTarget(&run))
}
