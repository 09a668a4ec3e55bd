package console

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runchange"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/storebridge"
	"github.com/escapement-go/scheduler/store"
)

const changeAction = "change"

// changeAuthorizer returns the check of a change of options. Taking them from the task needs the right
// to retry the run. Choosing values, or moving it, also needs the right to enqueue the resulting run.
func changeAuthorizer(change *runspec.Change, scope Scope, mayRetry, mayEnqueue func(*scheduler.Run) bool) runchange.Authorizer {
	return func(stored *store.Run, to *store.Spec) bool {
		run := scheduler.Run{ID: scheduler.RunID(stored.ID), Task: stored.Spec.Task, Queue: stored.Spec.Queue, Tenant: stored.Spec.Tenant}
		if stored.More != nil {
			run.Schedule = stored.More.Schedule
		}
		if !scope.contains(run.Tenant, run.Queue) || !mayRetry(&run) {
			return false
		}
		if to.Queue == run.Queue && !change.SetsValues() {
			return true
		}
		run.Queue = to.Queue
		return scope.contains(run.Tenant, run.Queue) && mayEnqueue(&run)
	}
}

func (h *runHTTPHandler) change(q *apiRequest, in changeRunInput) (Run, error) {
	warnings := warningCollector{q: q, sched: h.sched}
	change, err := in.Body.parse("", &warnings)
	if err != nil {
		return Run{}, err
	}

	var denial error
	may := func(action Action) func(*scheduler.Run) bool {
		return func(r *scheduler.Run) bool {
			denial = q.authorize(action, runTarget(r))
			return denial == nil
		}
	}
	op, err := runchange.New(q.ctx(), internals.Node(h.sched), change, changeAuthorizer(change, q.scope, may(Retry), may(Enqueue)))
	if err != nil {
		return Run{}, err
	}

	refusal, err := op.Change(q.ctx(), store.RunID(in.run.ID))
	switch refusal {
	case "", storebridge.Unchanged:
	case runchange.NotAllowed:
		err = cmp.Or(denial, fmt.Errorf("%w: the new queue is outside your scope", errForbidden))
	default:
		err = fmt.Errorf(message.RunNotChanged+": %w", refusal, scheduler.ErrConflict)
	}
	run, err := reloadRun(q, h.sched, in.ID, err)
	run.Warnings = append(warnings.list, changeWarnings(op.Counts())...)
	return run, err
}

// A runChangePreview is the dry run of a change of one run.
type runChangePreview struct {
	options     []string            // the names of those that would differ
	differences []string            // their old and new values
	refusal     storebridge.Refusal // empty if the run has the options already
	warnings    []Warning
}

// previewRunChange is a dry run of giving a run the options in JSON. Unless config is nil, it also
// checks the caller's permissions.
func previewRunChange(q *apiRequest, sched *scheduler.Scheduler, id scheduler.RunID, options []byte, config *Config) (p runChangePreview, _ error) {
	warnings := warningCollector{q: q, sched: sched}
	change, err := parseOptionsParameter(options, &warnings)
	if err != nil {
		return p, err
	}
	anyRun := func(*scheduler.Run) bool { return true }
	allowed := changeAuthorizer(change, q.scope, anyRun, anyRun)
	if config != nil {
		allowed = changeAuthorizer(change, q.scope, config.runAuthorizer(q.http, Retry), config.runAuthorizer(q.http, Enqueue))
	}
	op, err := runchange.New(q.ctx(), internals.Node(sched), change, allowed)
	if err != nil {
		return p, err
	}

	if p.options, p.refusal, err = op.PreviewByID(store.RunID(id)); p.refusal == storebridge.Unchanged {
		p.refusal = ""
	}
	counts := op.Counts()
	p.differences, p.warnings = slices.Sorted(maps.Keys(counts.Differences)), append(warnings.list, changeWarnings(counts)...)
	return p, internals.Error(err, "preview change of run %v", id)
}

func parseOptionsParameter(data []byte, w *warningCollector) (*runspec.Change, error) {
	var options optionChanges
	if err := json.Unmarshal(data, &options); err != nil {
		return nil, invalid(`parameter options must be a JSON object such as {"from_task": ["timeout"]}`)
	}
	return options.parse("options.", w)
}

// changeWarnings returns the warnings about the effect of a change.
func changeWarnings(counts runchange.Counts) (list []Warning) {
	for _, text := range counts.Warnings {
		list = append(list, Warning{"key_moved", text})
	}
	return list
}

func (in *changeRunsInput) target(*apiHandlers, *apiRequest) (Target, error) {
	return in.asTarget(), nil
}

// newChangeOperation returns an operation with the rights of r, which is q's request or a copy of it.
func (h *bulkActionHTTPHandler) newChangeOperation(q *apiRequest, r *http.Request, change *runspec.Change) (*runchange.Operation, error) {
	allowed := changeAuthorizer(change, q.scope, h.config.runAuthorizer(r, Retry), h.config.runAuthorizer(r, Enqueue))
	return runchange.New(q.ctx(), internals.Node(h.sched), change, allowed)
}

// runsToChange yields the stored runs that match f.
func (h *bulkActionHTTPHandler) runsToChange(ctx context.Context, f *runMatcher) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		if f.matchesNothing {
			return
		}
		query := internals.Query(h.sched, &f.RunFilter)
		if len(f.States) == 0 {
			query.States = runchange.DefaultStates
		}
		for run, err := range internals.Node(h.sched).Runs.List(ctx, query) {
			if err == nil && !f.isNative() && !f.matches(new(internals.Run(h.sched, run))) {
				continue
			}
			if !yield(run, err) {
				return
			}
		}
	}
}

// previewChangeQuery is [bulkActionHTTPHandler.previewChange] for options in JSON.
func (h *bulkActionHTTPHandler) previewChangeQuery(q *apiRequest, in bulkActionQuery) (Preview, error) {
	change, err := parseOptionsParameter([]byte(in.Options), &warningCollector{q: q, sched: h.sched})
	if err != nil {
		return Preview{}, err
	}
	return h.previewChange(q, in.runsFilter, change)
}

func (h *bulkActionHTTPHandler) previewChange(q *apiRequest, filter runsFilter, change *runspec.Change) (Preview, error) {
	out := Preview{Examples: []Run{}}
	if err := checkUnambiguous(q, h.sched, filter); err != nil {
		return out, err
	}
	f, err := filter.matcher(q)
	if err != nil {
		return out, err
	}
	if _, err := store.ParseCause(f.Cause); err != nil { // the query would ignore it
		return out, err
	}
	op, err := h.newChangeOperation(q, q.http, change)
	if err != nil {
		return out, err
	}

	for run, err := range h.runsToChange(q.ctx(), &f) {
		if err != nil {
			return out, err
		}
		out.Matching++
		changes := op.Preview(run)
		if changes && len(out.Examples) < maxExamples {
			out.Examples = append(out.Examples, q.runSummary(internals.Run(h.sched, run)))
		}
	}

	counts := op.Counts()
	out.Will, out.Warnings = counts.Changed, changeWarnings(counts)
	for _, d := range sortedCounts(counts.Differences) {
		out.Differences = append(out.Differences, optionDifference{d.N, d.Reason})
	}
	out.conclude(q, Retry, filter.asTarget(), counts.Skipped)
	return out, nil
}

func (h *bulkActionHTTPHandler) change(q *apiRequest, in changeRunsInput) (Operation, error) {
	if in.isEmpty() {
		return Operation{}, invalid("a bulk action requires at least one filter")
	}
	warnings := warningCollector{q: q, sched: h.sched}
	change, err := in.Body.Options.parse("options.", &warnings)
	if err != nil {
		return Operation{}, err
	}
	id, err := h.keys.resolve(q)
	if err != nil {
		return Operation{}, err
	}

	op, err := h.findExisting(q, id, changeAction)
	if errors.Is(err, scheduler.ErrNotFound) {
		op, err = h.startChange(q, id, &in, change)
	}
	if err == nil && op.Options != change.String() {
		return Operation{}, errKeyReused
	}
	return op.withWarnings(warnings.list), err
}

func (h *bulkActionHTTPHandler) startChange(q *apiRequest, id scheduler.RunID, in *changeRunsInput, change *runspec.Change) (Operation, error) {
	preview, err := h.previewChange(q, in.runsFilter, change)
	if err != nil {
		return Operation{}, err
	}
	if err := cmp.Or(preview.authorize(q, Retry, in.asTarget()), preview.checkCount(in.Body.Count, "runs")); err != nil {
		return Operation{}, err
	}

	detached := q.http.WithContext(context.WithoutCancel(q.ctx())) // the operation outlives the request
	f, err := in.matcher(q)
	if err != nil {
		return Operation{}, err
	}
	f.payloads = q.redact.payloadReader(detached)
	changer, err := h.newChangeOperation(q, detached, change)
	if err != nil {
		return Operation{}, err
	}

	op := newOperation(q, id, changeAction, &bulkActionInput{in.runsFilter, bulkOptions{Rate: in.Body.Rate, Note: in.Body.Note}})
	op.state.Expected, op.state.Options = preview.Will, change.String()
	return h.launch(q, op, func() error {
		batches := changer.Batches(op.ctx, h.runsToChange(op.ctx, &f), node.BulkSize{Batch: op.batchSize})
		err := applyBatches(h.runner, op, batches, func(ids []store.RunID) (int, error) { return node.ChangeBatch(op.ctx, ids, changer.Apply) })

		op.mu.Lock()
		defer op.mu.Unlock()
		counts := changer.Counts()
		op.state.Left = new(append([]LeftAlone{}, sortedCounts(counts.Skipped)...))
		op.state.Warnings = op.state.withWarnings(changeWarnings(counts)).Warnings
		return err
	})
}

// authorizeChange returns an error unless the user may apply options, in JSON, to every matching run.
func (h *bulkActionHTTPHandler) authorizeChange(q *apiRequest, filter runsFilter, options json.RawMessage) error {
	preview, err := h.previewChangeQuery(q, bulkActionQuery{runsFilter: filter, Options: string(options)})
	if err != nil {
		return err
	}
	if slices.ContainsFunc(preview.Left, func(l LeftAlone) bool { return l.Reason == string(runchange.NotAllowed) }) {
		return fmt.Errorf("%w: you may not change all of the matching runs", errForbidden)
	}
	return preview.authorize(q, Retry, filter.asTarget())
}
