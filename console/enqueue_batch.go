package console

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/escapement-go/scheduler"
)

func (h *enqueueHTTPHandler) enqueueMany(q *apiRequest, in enqueueManyInput) (out Runs, err error) {
	warnings := warningCollector{q: q, sched: h.sched}
	defer func() { out.Warnings = warnings.list }()

	hasKey := q.idempotencyKey() != ""
	key, err := h.batchKey(q)
	if err != nil {
		return Runs{}, err
	}

	calls := make([]scheduler.Call, len(in.Body.Runs))
	tasks := make(taskCache)
	for i := range in.Body.Runs {
		req := &in.Body.Runs[i]
		if err := tasks.applyDefaults(q.ctx(), h.sched, req); err != nil {
			return Runs{}, err
		}
		if hasKey && req.ID.IsZero() {
			req.ID = batchRunID(key, i)
		}

		if err := q.authorize(Enqueue, req.asTarget()); err != nil {
			return Runs{}, err
		}
		call, err := req.toCall(q.scope)
		if err != nil {
			return Runs{}, fmt.Errorf("run %d: %w", i, err)
		}
		if err := req.checkNewNames(q.ctx(), h.sched, fmt.Sprintf("runs[%d].", i)); err != nil {
			return Runs{}, err
		}
		calls[i] = call
		warnings.checkEnqueue(req)
	}

	if in.Body.SkipDuplicates {
		return h.enqueueEach(q, key, in.Body.Runs, calls)
	}
	ids, err := h.sched.EnqueueMany(q.ctx(), calls)
	if hasKey && isIDConflict(err) {
		if slices.ContainsFunc(in.Body.Runs, func(req enqueueRequest) bool { return req.Debounce != "" }) {
			return h.enqueueEach(q, key, in.Body.Runs, calls) // merged requests have no runs to look up
		}
		return h.findOriginalBatch(q, key, in.Body.Runs)
	}
	if err != nil {
		return Runs{}, err
	}

	q.status = http.StatusCreated
	out = Runs{Runs: make([]Run, 0, len(ids))}
	for _, id := range ids {
		r, err := reloadRun(q, h.sched, id, nil)
		if err != nil {
			return Runs{}, err
		}
		out.Runs = append(out.Runs, r)
	}
	return out, nil
}

// batchKey turns the request's idempotency key into a base ID for [batchRunID].
// For compatibility, it accepts even a UUIDv7 key older than [keyLifetime].
func (h *enqueueHTTPHandler) batchKey(q *apiRequest) (scheduler.RunID, error) {
	key, err := scheduler.ParseRunID(q.idempotencyKey())
	if err != nil || !keyExpired(key) {
		return h.keys.resolve(q)
	}
	// The key is too old for resolve. Use it as is if it already created runs.
	// Otherwise map it to a new ID, like a key that is not a UUID.
	if _, err := h.sched.Get(scheduler.Linearizable(q.ctx()), batchRunID(key, 0)); !errors.Is(err, scheduler.ErrNotFound) {
		return key, err
	}
	return h.keys.reserve(q.ctx(), q.user, q.idempotencyKey())
}

// batchRunID derives the ID of a batch's i-th run from its idempotency key. The
// IDs keep the key's timestamp and sort in batch order.
func batchRunID(key scheduler.RunID, i int) scheduler.RunID {
	id, sum := key, sha256.Sum256(key[:])
	binary.BigEndian.PutUint64(id[8:], binary.BigEndian.Uint64(sum[:])>>3+uint64(i))
	id[8] |= 0x80 // UUID variant
	return id
}

// findOriginalBatch returns the runs that an earlier, identical request enqueued.
func (h *enqueueHTTPHandler) findOriginalBatch(q *apiRequest, key scheduler.RunID, batch []enqueueRequest) (out Runs, err error) {
	if _, err := h.sched.Get(q.ctx(), batchRunID(key, len(batch))); err == nil {
		return Runs{}, errKeyReused // the original batch was longer
	}
	for i := range batch {
		r, err := h.findOriginalRun(q, batch[i].ID, batch[i].matches)
		if errors.Is(err, scheduler.ErrNotFound) {
			err = errKeyReused
		}
		if err != nil {
			return Runs{}, err
		}
		out.Runs = append(out.Runs, r)
	}
	return out, nil
}

// enqueueEach enqueues a batch of runs and reports an outcome for each. A run whose
// ID or unique key is in use is skipped without failing the rest. key is the base ID
// from which [batchRunID] computes each run's ID. If a matching run with that ID
// exists, the request is a retry, and that run is reported as created.
func (h *enqueueHTTPHandler) enqueueEach(q *apiRequest, key scheduler.RunID, batch []enqueueRequest, calls []scheduler.Call) (Runs, error) {
	results, err := h.sched.EnqueueEach(q.ctx(), calls)
	if err != nil {
		return Runs{}, err
	}

	out := Runs{Runs: make([]Run, 0, len(results)), Results: results}
	for i, res := range results {
		var run Run
		switch {
		case res.Outcome != scheduler.EnqueueDuplicate:
			run, err = reloadRun(q, h.sched, res.ID, nil)
		case res.ID == batchRunID(key, i): // the request is a repeat
			if run, err = h.findOriginalRun(q, res.ID, batch[i].matches); batch[i].wasMerged(err) {
				results[i] = scheduler.EnqueueResult{Outcome: scheduler.EnqueueMerged} // merged into a run that has finished
				continue
			}
			results[i].Outcome = scheduler.EnqueueCreated
		case batch[i].Debounce != "" && res.ID != batch[i].ID: // the original was merged
			results[i].Outcome = scheduler.EnqueueMerged
			if run, err = reloadRun(q, h.sched, res.ID, nil); errors.Is(err, scheduler.ErrNotFound) || err == nil && !canSeeRun(q, h.sched, res.ID) {
				results[i].ID = scheduler.RunID{} // deleted by retention, or outside the caller's scope
				continue
			}
		default:
			if !canSeeRun(q, h.sched, res.ID) {
				results[i].ID = scheduler.RunID{}
			}
			continue
		}
		if err != nil {
			return Runs{}, err
		}
		if out.Runs = append(out.Runs, run); res.Outcome == scheduler.EnqueueCreated {
			q.status = http.StatusCreated
		}
	}
	return out, nil
}
