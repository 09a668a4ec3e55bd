package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Enqueue creates a run, or with [Debounce] may update one. If it returns nil, the
// run is durable.
//
// Errors: [ErrInvalid], [ErrPayloadTooLarge], [ErrUnknownTask], [*UniqueError],
// [ErrConflict] if the ID is in use, and the common write errors listed in the
// package documentation. [ErrOutcomeUnknown] is returned with the run's ID.
func (s *Scheduler) Enqueue(ctx context.Context, call Call) (RunID, error) {
	ids, err := s.EnqueueMany(ctx, []Call{call})
	if len(ids) == 0 {
		return RunID{}, err
	}
	return ids[0], err
}

// EnqueueMany atomically enqueues one run per call, using a single Raft log entry,
// and returns the IDs in order.
//
// A batch is limited to 4 MiB, counting inputs, keys, metadata and about 30 bytes
// per call. Errors are as for [Scheduler.Enqueue].
func (s *Scheduler) EnqueueMany(ctx context.Context, calls []Call) ([]RunID, error) {
	if id, ok, err := deliverStart(ctx, calls); ok {
		return []RunID{id}, err
	}
	if ids, ok, err := deliverEach(ctx, s, calls); ok {
		return ids, err
	}
	if owner := ownerOf(ctx, s); owner != nil {
		return forwardEnqueueMany(ctx, s, owner, calls)
	}
	runs, res, err := s.submit(ctx, calls, false)
	if runs == nil {
		return nil, err
	}

	ids := make([]RunID, len(runs))
	for i := range ids {
		existing, _ := res.Existing(i)
		ids[i] = RunID(cmp.Or(existing, runs[i].ID))
	}
	return ids, err
}

// An EnqueueResult is the result of one call in [Scheduler.EnqueueEach].
type EnqueueResult struct {
	ID      RunID          `json:"id,omitzero"` // the new run, or the existing one
	Outcome EnqueueOutcome `json:"outcome"`     // created, duplicate or merged
}

// An EnqueueOutcome is the effect of one call in [Scheduler.EnqueueEach].
type EnqueueOutcome string

// The possible outcomes of each item passed to [Scheduler.EnqueueEach].
const (
	EnqueueCreated   EnqueueOutcome = "created"   // it created a run
	EnqueueDuplicate EnqueueOutcome = "duplicate" // it was skipped because its ID or [Unique] key is in use
	EnqueueMerged    EnqueueOutcome = "merged"    // it updated a pending run; see [Debounce]
)

// EnqueueEach is like [Scheduler.EnqueueMany], but skips duplicates instead of
// rejecting the batch, and returns each call's result in order. A call is a duplicate
// if a run or an earlier call has its [Unique] key or its ID ([WithID]). Skipped calls
// do not count toward quotas. Any other error still rejects the whole batch.
// With a [Client], use the function [EnqueueEach].
//
// Every node must support format level 2; see [ErrFormatLevel].
func (s *Scheduler) EnqueueEach(ctx context.Context, calls []Call) ([]EnqueueResult, error) {
	if owner := ownerOf(ctx, s); owner != nil {
		return forwardEnqueue(ctx, s, owner, calls, true)
	}
	runs, res, err := s.submit(ctx, calls, true)
	if runs == nil || err != nil {
		return nil, err
	}

	results := make([]EnqueueResult, len(runs))
	for i := range results {
		switch existing, merged := res.Existing(i); {
		case existing.IsZero():
			results[i] = EnqueueResult{RunID(runs[i].ID), EnqueueCreated}
		case merged:
			results[i] = EnqueueResult{RunID(existing), EnqueueMerged}
		default:
			results[i] = EnqueueResult{RunID(existing), EnqueueDuplicate}
		}
	}
	return results, nil
}

// submit enqueues calls in one Raft log entry and returns the runs with their IDs.
// On error, runs is nil unless the error is [ErrOutcomeUnknown], which means that
// the runs may have been created.
func (s *Scheduler) submit(ctx context.Context, calls []Call, skipDuplicates bool) (runs []store.NewRun, res store.Result, err error) {
	defer func() {
		if err != nil {
			noteRejection(ctx, s, calls, err)
		}
	}()
	ctx = callerContext(ctx, s)
	if err := s.checkAndSync(ctx); err != nil {
		return nil, res, opError(err, "enqueue")
	}
	if len(calls) == 0 {
		return nil, res, nil
	}
	if err := reviewCalls(ctx, s, editionOf(s), calls); err != nil {
		return nil, res, err
	}
	e, err := newEnqueue(ctx, componentsOf(s).cfg.Edition, calls, componentsOf(s).cfg.MaxPayload, hosts(s, worker.Current(ctx)))
	if err != nil {
		return nil, res, err
	}
	if err := s.encodeInputs(ctx, e); err != nil {
		return nil, res, opError(err, "enqueue %q", calls[0].Task())
	}
	reviewReplay(ctx, calls, e)

	e.SkipDuplicates = skipDuplicates
	if res, err = componentsOf(s).node.Runs.Submit(ctx, calls[0].Task(), e); err != nil {
		err = opError(err, "enqueue %q", calls[0].Task())
		if duplicate, ok := errors.AsType[*UniqueError](err); ok {
			node.WarnOfOwnKey(ctx, store.RunID(duplicate.Holder))
		}
		if !errors.Is(err, ErrOutcomeUnknown) {
			return nil, res, err
		}
	}
	node.WarnOfOwnKey(ctx, res.Runs...)
	return e.Runs, res, err
}

// noteRejection updates the metric of rejected enqueues after calls have failed with err.
func noteRejection(ctx context.Context, s *Scheduler, calls []Call, err error) {
	if s != nil && len(calls) > 0 {
		componentsOf(s).node.Runs.NoteRejection(ctx, calls[0].Task(), err)
	}
}

// encodeInputs encodes the inputs of e's runs with the codec, which may select its key
// by a tenant that comes from the task's defaults.
func (s *Scheduler) encodeInputs(ctx context.Context, e *store.Enqueue) error {
	c := componentsOf(s)
	if err := c.node.Replica.ApplyDefaults(ctx, e); err != nil {
		return err
	}
	return node.EncodeInputs(ctx, c.cfg.Codec, e, c.cfg.MaxPayload)
}

// inheritTenant gives each call without a tenant the tenant of the run in ctx, if any.
func inheritTenant(ctx context.Context, calls []Call) []Call {
	x := worker.Current(ctx)
	if x == nil || x.Run().Spec.Tenant == "" {
		return calls
	}
	calls = slices.Clone(calls)
	for i, c := range calls {
		calls[i] = withHandlerTenant(c, x.Run().Spec.Tenant)
	}
	return calls
}

// withHandlerTenant gives c the tenant of the handler that enqueues it, unless c has its own.
func withHandlerTenant(c Call, tenant string) Call {
	if tenant == "" || c.settings == nil || c.tenant() != "" {
		return c
	}
	return c.with([]RunOption{ForTenant(tenant)})
}

// newEnqueue builds the command that enqueues one run per [Call], after validating each.
// Set fromLocalHandler if the caller is a handler running on this scheduler. A Call
// that reuses the ID of that handler's own run then fails with [ErrInvalid]. Otherwise
// it would fail with [ErrConflict], which looks as if an earlier enqueue had succeeded.
func newEnqueue(ctx context.Context, ed edition.Edition, calls []Call, maxPayload int, fromLocalHandler bool) (*store.Enqueue, error) {
	calls = inheritTenant(ctx, calls)
	caller := worker.Current(ctx)
	e := &store.Enqueue{Runs: make([]store.NewRun, len(calls))}
	var spec uint32                  // index of the previous call's spec
	index := make(map[uint64]uint32) // into e.Specs, by hash
	for i := range calls {
		if err := calls[i].check(maxPayload); err != nil {
			return nil, opError(err, "enqueue %q", calls[i].Task())
		}

		c, set := &calls[i], calls[i].settings
		if fromLocalHandler && caller != nil && !set.id.IsZero() && (set.id == caller.ID() || set.id == caller.First()) { // ErrConflict would look like a successful earlier enqueue
			return nil, opError(fmt.Errorf("WithID must not reuse the ID of the run whose handler is enqueuing; use NewRunID: %w", ErrInvalid), "enqueue %q", calls[i].Task())
		}
		if i == 0 || set != calls[i-1].settings || c.own.tenant != calls[i-1].own.tenant {
			raw := c.encodedSpec()
			hash := xxhash.Sum64(raw)
			var seen bool
			if spec, seen = index[hash]; !seen || !bytes.Equal(e.Specs[spec], raw) {
				spec = uint32(len(e.Specs))
				index[hash] = spec
				e.Specs = append(e.Specs, raw)
			}
		}

		n := &e.Runs[i]
		*n = store.NewRun{
			ID: set.id, Spec: spec, Input: c.input, Unique: c.unique(), Key: c.key(), Meta: c.meta(),
			Tried: set.tried, Trace: set.trace, ByName: set.inheritance(ed.Has(edition.RegisteredOptions)), Debounce: c.storedDebounce(), InputSchedule: set.inputSchedule, Tick: set.tick,
			ChosenAttempts: set.chosenAttempts(),
		}
		n.Clock, n.Due = set.due()
	}
	return e, nil
}
