package workflowops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/internal/message"
	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Signal sends a signal to a run, or to a workflow step that waits for one, and
// returns the recipient's ID. If the run has continued as a new run, the latest run
// in that chain receives the signal.
//
// Errors: [store.ErrNotFound]; [store.ErrConflict] if the run has finished or the
// step has already received its signal.
func (r *Service) Signal(ctx context.Context, id store.RunID, signal store.Signal) (store.RunID, error) {
	sender, err := r.signalSender(ctx)
	if err != nil {
		return id, err
	}
	for {
		if next := r.runs.LiveSuccessor(id); next != nil {
			id = next.ID
		}
		if replied, err := r.hasForgottenReply(ctx, id, &signal); replied || err != nil {
			return id, err
		}
		if err := r.checkEncodedSignal(ctx, id, &signal); err != nil {
			return id, err
		}
		err := r.replica.Call(ctx, store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id, Signal: signal, Sender: sender}})
		if !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrConflict) {
			return id, err
		}

		run, lookupErr := r.runs.Latest(replica.Linearizable(ctx), id)
		if errors.Is(lookupErr, store.ErrNotFound) {
			return id, err
		}
		if lookupErr != nil {
			return id, lookupErr
		}
		if next, err := r.continuationOf(ctx, run); err != nil {
			return id, err
		} else if next != nil {
			id = next.ID
			continue
		}
		owner := run
		if run.IsSignalWait() {
			switch parent, err := r.runs.Latest(ctx, run.Step.Parent); {
			case err == nil:
				owner, run = parent, r.currentSignalWait(parent, run)
			case !errors.Is(err, store.ErrNotFound):
				return id, err
			}
		}

		switch answer := run.Answer(); {
		case owner.HasReceived(&signal):
			return run.ID, nil
		case run.ID != id:
			id = run.ID
			continue
		case answer != nil:
			at := time.Unix(0, answer.At).UTC().Format(time.RFC3339)
			return id, fmt.Errorf("this signal was already received from %s at %s: %w", cmp.Or(answer.By, "somebody"), at, store.ErrConflict)
		case run.State.Final():
			return id, fmt.Errorf(message.AlreadyFinished+": %w", run.State, store.ErrConflict)
		}
		return id, err
	}
}

// signalSender returns the workflow on whose behalf ctx sends a signal. It is zero if there
// is none, or if the cluster can only deduplicate signals at their recipient.
func (r *Service) signalSender(ctx context.Context) (store.RunID, error) {
	sender := workflow.SenderOf(ctx)
	if sender.IsZero() {
		return sender, nil
	}
	err := r.replica.RequireLevel(ctx, format.SignalSender.Level(), "recording the sender of a signal")
	if errors.Is(err, store.ErrFormatLevel) {
		return store.RunID{}, nil
	}
	return sender, err
}

// checkEncodedSignal checks that a signal's value has the type that the run expects.
// It acts only if a payload codec is configured, because the state machine then cannot
// read the value. If decoding fails here, the check is left to the handler.
func (r *Service) checkEncodedSignal(ctx context.Context, id store.RunID, signal *store.Signal) error {
	if r.codec == nil {
		return nil
	}
	ctx, err := r.replica.CatchUp(ctx)
	if err != nil {
		return err
	}
	var res store.Result
	if run := r.runs.InMemory(id); run != nil && !run.HasReceived(signal) {
		if value, err := worker.Open(ctx, r.codec, run, signal.Value); err == nil {
			plain := *signal
			plain.Value = value
			r.replica.View(func(st *store.State) { res = st.CheckMessage(id, &plain) })
		}
	}
	if res.Code != store.OK {
		return nodeerr.ResultError(res)
	}
	signal.CheckedFor = res.Run
	return nil
}

// currentSignalWait redirects a signal that is addressed to an abandoned step. A workflow
// waits for a signal in a step, which it may abandon and later replace. Given a workflow
// and such a step, the result is the replacement, or the same step if there is none.
func (r *Service) currentSignalWait(parent, wait *store.Run) *store.Run {
	if parent.Waits().Withdrawn.Has(wait.Step.Number) {
		for step := range r.runs.LiveSteps(parent.ID) {
			if step.OriginalWait() == wait.OriginalWait() {
				return step
			}
		}
	}
	return wait
}

// ErrStillFinishing means that SignalOrStart had no effect. A run that is finishing
// accepts no signals, yet its unique key or ID keeps a new run from starting.
// SignalOrStart waits for such a run to finish, and returns this error if waiting fails.
var ErrStillFinishing = errors.New("a run with the same unique key or ID is still finishing")

type recipientCheckKey struct{}

// WithRecipientCheck returns a context with which [Service.SignalOrStart] calls check
// before it signals an existing run, and fails with its error. The holder of a unique key
// may belong to another tenant or queue than the run that the caller asked to start.
func WithRecipientCheck(ctx context.Context, check func(store.RunID) error) context.Context {
	return context.WithValue(ctx, recipientCheckKey{}, check)
}

// signalExisting is [Service.Signal], subject to the context's [WithRecipientCheck].
func (r *Service) signalExisting(ctx context.Context, id store.RunID, signal store.Signal) (store.RunID, error) {
	if check, ok := ctx.Value(recipientCheckKey{}).(func(store.RunID) error); ok {
		if err := check(id); err != nil {
			return id, err
		}
	}
	return r.Signal(ctx, id, signal)
}

// SignalOrStart sends e.Signal to the existing run with the same unique key or ID
// as e.Runs[0]. If there is none, it enqueues e.Runs[0] with the signal.
func (r *Service) SignalOrStart(ctx context.Context, task string, e *store.Enqueue) (store.RunID, error) {
	if err := r.replica.RequireLevel(ctx, store.Level2, "SendOrStart"); err != nil {
		return store.RunID{}, err
	}
	if err := r.replica.ApplyDefaults(ctx, e); err != nil { // they can scope the unique key
		return store.RunID{}, err
	}
	specs, err := e.ReadSpecs()
	if err != nil {
		return store.RunID{}, err
	}

	var finished store.RunID
	for lookup := ctx; ; lookup = replica.Linearizable(ctx) {
		id, err := r.findExisting(lookup, specs[e.Runs[0].Spec], &e.Runs[0], e.Signal)
		if errors.Is(err, store.ErrNotFound) {
			start := *e // the log may still read the previous command
			start.Runs = slices.Clone(e.Runs)
			if err = r.runner.Enqueue(ctx, task, &start); errors.Is(err, store.ErrConflict) {
				continue // another caller was faster
			}
			if err != nil {
				r.runner.NoteRejection(ctx, task, err)
			}
			return start.Runs[0].ID, err
		}
		if err != nil {
			return id, err
		}

		recipient, err := r.signalExisting(ctx, id, *e.Signal)
		if errors.Is(err, store.ErrNotFound) && id != finished { // deleted since the lookup
			finished = id
			continue
		}
		if errors.Is(err, store.ErrNotFound) {
			return id, fmt.Errorf("run %v has finished, but its unique key or ID is still in use: %w", id, store.ErrConflict)
		}
		if !errors.Is(err, store.ErrConflict) || id == finished {
			return recipient, err
		}
		// A run whose handler has returned reads no more signals, but holds its
		// key until its remaining steps have finished.
		if run, lookupErr := r.runs.Find(recipient); lookupErr != nil && !errors.Is(lookupErr, store.ErrNotFound) {
			return recipient, lookupErr
		} else if lookupErr != nil || !run.Becomes().Final() {
			return recipient, err
		}
		if _, err := r.runner.Await(ctx, recipient); err != nil {
			return recipient, fmt.Errorf("%w: %w", ErrStillFinishing, err)
		}
		finished = id
	}
}

// findExisting returns the ID of the run that n duplicates, by unique key or by run ID.
func (r *Service) findExisting(ctx context.Context, spec *store.Spec, n *store.NewRun, signal *store.Signal) (id store.RunID, err error) {
	if err := r.replica.Read(ctx); err != nil {
		return id, err
	}
	held := false
	_, now := r.replica.Now()
	if r.replica.View(func(st *store.State) { id, held = st.UniqueHolder(spec.Task, spec.ScopeUnique(n.Unique), now) }); held {
		return id, nil
	}
	if n.ID.IsZero() {
		return id, store.ErrNotFound
	}
	run, err := r.runs.Resolve(ctx, n.ID)
	if err != nil || run.ID == n.ID || !run.State.Final() {
		return n.ID, err
	}

	// As in an enqueue, the ID of a finished chain's deleted run is free. A repeated call
	// must still not take effect twice.
	if run.HasReceived(signal) && (signal.Request == 0 || !leftUnread(run, signal.Request)) {
		return n.ID, nil
	}
	return n.ID, store.ErrNotFound
}
