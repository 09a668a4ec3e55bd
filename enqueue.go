package scheduler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Enqueue creates a run. If it returns nil, the run is durable.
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
	if err := s.checkAndSync(ctx); err != nil {
		return nil, opError(err, "enqueue")
	}
	if len(calls) == 0 {
		return nil, nil
	}
	x := worker.Current(ctx)
	e, err := newEnqueue(ctx, calls, componentsOf(s).cfg.MaxPayload, x != nil && x.Host() == any(s))
	if err != nil {
		return nil, err
	}
	if err := node.EncodeInputs(ctx, componentsOf(s).cfg.Codec, e, componentsOf(s).cfg.MaxPayload); err != nil {
		return nil, opError(err, "enqueue %q", calls[0].Task())
	}
	if err = componentsOf(s).node.Runs.Enqueue(ctx, calls[0].Task(), e); err != nil {
		err = opError(err, "enqueue %q", calls[0].Task())
		if !errors.Is(err, ErrOutcomeUnknown) {
			return nil, err
		}
	}

	ids := make([]RunID, len(e.Runs))
	for i := range ids {
		ids[i] = RunID(e.Runs[i].ID)
	}
	return ids, err
}

// inheritTenant makes calls from a handler inherit its tenant unless they set one.
func inheritTenant(ctx context.Context, calls []Call) []Call {
	x := worker.Current(ctx)
	if x == nil || x.Run().Spec.Tenant == "" {
		return calls
	}
	calls = slices.Clone(calls)
	for i, c := range calls {
		if c.settings != nil && c.settings.spec.Tenant == "" {
			calls[i] = c.with([]RunOption{ForTenant(x.Run().Spec.Tenant)})
		}
	}
	return calls
}

// newEnqueue validates calls and builds their command. Calls with equal options
// share a spec. own indicates that a handler is calling its own scheduler, where
// the current run's ID is already taken.
func newEnqueue(ctx context.Context, calls []Call, maxPayload int, own bool) (*store.Enqueue, error) {
	calls = inheritTenant(ctx, calls)
	caller := worker.Current(ctx)
	e := &store.Enqueue{Runs: make([]store.NewRun, len(calls))}
	var last *runSettings
	var spec uint32 // of last
	index := make(map[string]uint32)
	for i := range calls {
		if err := calls[i].check(maxPayload); err != nil {
			return nil, opError(err, "enqueue %q", calls[i].Task())
		}

		set := calls[i].settings
		if own && caller != nil && !set.id.IsZero() && (set.id == caller.ID() || set.id == caller.First()) { // ErrConflict would look like a successful earlier enqueue
			return nil, opError(fmt.Errorf("WithID must not reuse the calling run's ID; use NewRunID: %w", ErrInvalid), "enqueue %q", calls[i].Task())
		}
		if set != last {
			var seen bool
			if spec, seen = index[string(set.raw)]; !seen {
				spec = uint32(len(e.Specs))
				index[string(set.raw)] = spec
				e.Specs = append(e.Specs, set.raw)
			}
			last = set
		}

		n := &e.Runs[i]
		*n = store.NewRun{
			ID: set.id, Spec: spec, Input: calls[i].input, Unique: set.unique, Key: cmp.Or(calls[i].key, set.spec.Key), Meta: set.meta, Due: int64(set.delay),
			Tried: set.tried,
		}
		if !set.at.IsZero() {
			n.Clock, n.Due = store.Wall, set.at.UnixNano()
		}
	}
	return e, nil
}
