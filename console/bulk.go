package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

// bulkActionHTTPHandler previews, authorizes and starts bulk actions on runs and schedules.
type bulkActionHTTPHandler struct {
	sched  *scheduler.Scheduler
	config *Config
	runner *bulkOperationRunner
	keys   *idempotencyTable
}

// target returns the [Target] against which the caller's permission is checked. If
// the bulk action's filter names exactly one task, the Target names that task. With no
// task or several, the field is empty. Queue, tenant and schedule work the same way.
func (in *bulkActionInput) target(*apiHandlers, *apiRequest) (Target, error) {
	return in.asTarget(), nil
}

func (in *bulkActionQuery) target(*apiHandlers, *apiRequest) (Target, error) {
	return in.asTarget(), nil
}

func (f *runsFilter) asTarget() Target {
	onlyValue := func(values []string) string {
		if len(values) == 1 {
			return values[0]
		}
		return ""
	}
	return Target{Task: onlyValue(f.Task), Queue: onlyValue(f.Queue), Tenant: onlyValue(f.Tenant), Schedule: f.Schedule}
}

// bulkActions defines the permission, effect and exclusions of each bulk action.
var bulkActions = map[string]struct {
	action     Action
	order      node.BulkOrder
	apply      func(*scheduler.Scheduler, context.Context, scheduler.RunID) error // nil if whole batches are applied
	skipReason func(r *scheduler.Run, filterStates []string) string               // "" if the action applies to the run
}{
	"retry": {
		Retry,
		(*node.RunService).RetryBatches,
		(*scheduler.Scheduler).RetryNow,
		func(r *scheduler.Run, filterStates []string) string {
			switch {
			case r.State.Final() && r.State != scheduler.Succeeded && r.Step != "":
				return skipFollowsParent
			case r.OutcomeUnknown:
				return "outcome unknown"
			case r.Undone:
				return "undone" // the scheduler would reject it, which would look like a new failure
			case internals.RetriedByDefault(r):
				return ""
			case (r.State == scheduler.Canceled || r.State == scheduler.Scheduled) && slices.Contains(filterStates, r.State.String()):
				return "" // retried only when the filter names the state explicitly
			}
			return r.State.String()
		},
	},
	"cancel": {
		Cancel,
		(*node.RunService).CancelBatches,
		(*scheduler.Scheduler).Cancel,
		func(r *scheduler.Run, _ []string) string {
			if r.State.Final() || r.Undo || r.Finally { // cleanup steps must still run
				return r.State.String()
			}
			return ""
		},
	},
	"delete": {
		Delete,
		(*node.RunService).DeleteBatches,
		nil,
		func(r *scheduler.Run, _ []string) string {
			if !r.State.Final() {
				return r.State.String()
			}
			return ""
		},
	},
}

// skipFollowsParent is the reason reported when a bulk action skips a workflow step
// because the step is retried, canceled or deleted through its parent run.
const skipFollowsParent = "step"

// skipReason returns why a bulk action must skip run r, or "" if it applies to r.
//
// Like [scheduler.Scheduler.CancelMany], a bulk cancellation skips a workflow step
// whose parent also matches the filter. Canceling the parent already cancels the
// step and runs its compensation.
func skipReason(action string, sched *scheduler.Scheduler, r *scheduler.Run, f *runMatcher, filterStates []string) string {
	reason := bulkActions[action].skipReason(r, filterStates)
	selected := func(run *store.Run) bool {
		return internals.Query(sched, &f.RunFilter).Matches(run) && f.matches(new(internals.Run(sched, run)))
	}
	if reason == "" && action == "cancel" && r.Step != "" && internals.Node(sched).Runs.EndsWithAncestor(store.RunID(r.Parent), selected) {
		reason = skipFollowsParent
	}
	if reason == "" && action == "delete" && r.Step != "" && internals.Node(sched).Runs.DeletedWithWorkflow(store.RunID(r.ID)) {
		reason = skipFollowsParent
	}
	if reason == "" && !f.allowed(r) { // a broad filter may match runs the caller cannot change
		reason = errForbidden.Error()
	}
	return reason
}

func (h *bulkActionHTTPHandler) preview(q *apiRequest, in bulkActionQuery) (Preview, error) {
	if in.Action == changeAction {
		return h.previewChangeQuery(q, in)
	}
	out := Preview{Examples: []Run{}}
	spec, ok := bulkActions[in.Action]
	if !ok {
		return out, invalid("parameter action must be retry, cancel, delete or change")
	}
	if in.Options != "" {
		return out, invalid("parameter options requires the action change")
	}

	if err := checkUnambiguous(q, h.sched, in.runsFilter); err != nil {
		return out, err
	}
	f, err := in.matcher(q)
	if err != nil || f.matchesNothing { // omit the Go snippet, whose filter would match out-of-scope runs
		return out, err
	}
	out.Go = goSnippet(in.Action, in.State, &f)
	if f.allowed = in.allowed; f.allowed == nil {
		f.allowed = h.config.runAuthorizer(q.http, spec.action)
	}

	skipped, debounced := make(map[string]int), internals.Node(h.sched).Runs.DebounceHistory()
	outdated := outdatedSampler{sched: h.sched, scope: q.scope, seen: make(map[string]int)}
	var corruption error
	listing := selectionContext(q.ctx(), in.Action, func(err error) { corruption = err })
	for r, err := range h.sched.Runs(listing, f.RunFilter) {
		if err != nil {
			return out, err
		}
		if !f.matches(&r) {
			continue
		}
		out.Matching++
		reason := skipReason(in.Action, h.sched, &r, &f, in.State)
		if reason == "" && in.Action == "retry" && r.DebounceKey != "" {
			if superseded, err := debounced.Superseded(q.ctx(), store.RunID(r.ID)); err != nil {
				return out, err
			} else if superseded {
				reason = "superseded"
			}
		}
		if reason == skipFollowsParent {
			in.steps.Add(store.RunID(r.ID), store.RunState(r.State))
		}
		if reason != "" {
			skipped[reason]++
			continue
		}

		if in.Action == "retry" {
			outdated.add(q.ctx(), &r)
		}
		if r.Steps > 0 {
			out.Workflows++
		}
		if out.Will++; len(out.Examples) < maxExamples {
			out.Examples = append(out.Examples, q.runSummary(r))
		}
	}

	if out.Will == 0 && corruption != nil { // no operation will report it
		return out, node.IncompleteDeletion(corruption)
	}
	out.Outdated = outdated.found
	out.conclude(q, spec.action, in.asTarget(), skipped)
	return out, nil
}

const maxExamples = 5

// conclude adds the counts of skipped items by reason, and the caller's permission.
func (p *Preview) conclude(q *apiRequest, action Action, target Target, skipped map[string]int) {
	p.Left = sortedCounts(skipped)
	if err := p.authorize(q, action, target); err != nil {
		p.Refused = err.Error()
	}
}

// sortedCounts lists counts, the largest first.
func sortedCounts(counts map[string]int) (list []LeftAlone) {
	for reason, n := range counts {
		list = append(list, LeftAlone{N: n, Reason: reason})
	}
	slices.SortFunc(list, func(a, b LeftAlone) int { return cmp.Or(b.N-a.N, cmp.Compare(a.Reason, b.Reason)) })
	return list
}

// checkCount rejects an action on many more items than the caller confirmed, if any.
func (p *Preview) checkCount(expected int, noun string) error {
	if expected > 0 && p.Will > expected+expected/10+10 {
		return fmt.Errorf("%w: %d %s now match, expected %d", scheduler.ErrConflict, p.Will, noun, expected)
	}
	return nil
}

func (p *Preview) authorize(q *apiRequest, action Action, target Target) error {
	target.Count = p.Will
	if err := q.authorize(Bulk, target); err != nil {
		return err
	}
	return q.authorize(action, target)
}

func (h *bulkActionHTTPHandler) retry(q *apiRequest, in bulkActionInput) (Operation, error) {
	return h.start(q, "retry", in)
}

func (h *bulkActionHTTPHandler) cancel(q *apiRequest, in bulkActionInput) (Operation, error) {
	return h.start(q, "cancel", in)
}

// confirmThreshold is the most runs that a bulk request may cancel or delete without
// stating how many it expects.
const confirmThreshold = 100

func (h *bulkActionHTTPHandler) start(q *apiRequest, action string, in bulkActionInput) (Operation, error) {
	if in.isEmpty() {
		return Operation{}, invalid("a bulk action requires at least one filter")
	}
	if action != "retry" && in.Body.First > 0 {
		return Operation{}, invalid("field \"first\" (the number of runs to retry before the rest) is not allowed in a bulk %s", action)
	}
	id, err := h.keys.resolve(q)
	if err != nil {
		return Operation{}, err
	}
	if op, err := h.findExisting(q, id, action); !errors.Is(err, scheduler.ErrNotFound) {
		return op, err
	}

	detached := q.http.WithContext(context.WithoutCancel(q.ctx())) // the operation outlives the request
	allowed := h.config.runAuthorizer(detached, bulkActions[action].action)
	var steps usage.SkippedSteps
	preview, err := h.preview(q, bulkActionQuery{runsFilter: in.runsFilter, Action: action, allowed: allowed, steps: &steps})
	if err != nil {
		return Operation{}, err
	}
	if err := cmp.Or(preview.authorize(q, bulkActions[action].action, in.asTarget()), preview.checkCount(in.Body.Count, "runs")); err != nil {
		return Operation{}, err
	}
	switch expected := in.Body.Count; {
	case expected == 0 && action == "cancel" && preview.Will > confirmThreshold:
		return Operation{}, invalid("set field \"count\" to confirm canceling %d runs", preview.Will)
	case expected == 0 && action == "delete" && preview.Will > confirmThreshold:
		return Operation{}, invalid("set field \"count\" to confirm deleting %d runs", preview.Will)
	}

	f, err := in.matcher(q)
	if err != nil {
		return Operation{}, err
	}
	warnings := preview.warnings()
	if action == "retry" && preview.Will == 0 {
		warnings = append(warnings, h.reportSteps(&steps, &f.RunFilter)...)
	}

	op := newOperation(q, id, action, &in)
	op.state.Expected = preview.Will
	f.payloads, f.allowed = q.redact.payloadReader(detached), allowed
	started, err := h.launch(q, op, func() error { return h.runner.applyAll(op, f) })
	return started.withWarnings(warnings), err
}

// reportSteps logs and returns a warning if a bulk retry selects steps instead of their workflows.
func (h *bulkActionHTTPHandler) reportSteps(steps *usage.SkippedSteps, f *scheduler.RunFilter) []Warning {
	text := steps.Report(internals.Usage(h.sched), internals.Query(h.sched, f), internals.Node(h.sched).Runs.Find)
	if text == "" {
		return nil
	}
	return []Warning{{"only_steps", text}}
}

// launch registers op and calls apply in the background, unless a duplicate request came first.
func (h *bulkActionHTTPHandler) launch(q *apiRequest, op *bulkOperation, apply func() error) (Operation, error) {
	if err := (&store.Author{Note: op.state.Note}).Check(); err != nil { // every change would fail
		return Operation{}, err
	}

	id, action := op.state.ID, op.state.Action
	filter, _ := url.ParseQuery(op.state.Filter) // like URL.Query, skips malformed pairs
	op.ctx = internals.Node(h.sched).Replica.BulkOperation(op.ctx, filter)
	h.runner.prune(q.ctx())
	if registered, err := h.runner.register(q.ctx(), op); err != nil {
		return Operation{}, err
	} else if !registered {
		return h.findExisting(q, id, action)
	}
	go h.runner.run(op, apply) // exits at the latest on shutdown, when scheduler calls fail
	q.status, q.location = http.StatusAccepted, "operations/"+id.String()
	return op.snapshot(), nil
}

// findExisting returns the bulk operation that an earlier request started with the same
// idempotency key.
func (h *bulkActionHTTPHandler) findExisting(q *apiRequest, id scheduler.RunID, action string) (Operation, error) {
	op, err := h.runner.status(q, bulkOperationPathParams{ID: id})
	if err == nil && (op.Action != action || op.Filter != recordedFilter(q, action) && op.Filter != storedFilter(q.http.URL.RawQuery)) {
		return Operation{}, errKeyReused
	}
	return op, err
}

// selectionContext returns the context for listing the runs of a bulk action. A deletion
// continues past unreadable runs, and passes their errors to unreadable.
func selectionContext(ctx context.Context, action string, unreadable func(error)) context.Context {
	if action != "delete" {
		return ctx
	}
	return replica.SkipCorrupt(ctx, unreadable)
}
