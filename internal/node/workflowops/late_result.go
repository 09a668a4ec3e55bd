package workflowops

import (
	"context"
	"errors"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

// RecordLateResult stores the outcome of an attempt whose lease has expired, and reports
// whether its run accepted it; see [store.Run.AcceptsLateResult]. After an error, the
// worker should send it again.
func (r *Service) RecordLateResult(ctx context.Context, rep *store.Report) (recorded bool, _ error) {
	return proposeUntilCurrent(func() error { return r.proposeLateResult(replica.Linearizable(ctx), rep) })
}

// KeepLateResult stores kept with run id without changing its state. It reports false if the
// run is gone or the cluster's format level is too low. It is idempotent.
func (r *Service) KeepLateResult(ctx context.Context, id store.RunID, kept *store.KeptResult) (stored bool, _ error) {
	return proposeUntilCurrent(func() error { return r.proposeKeptResult(replica.Linearizable(ctx), id, kept) })
}

// proposeUntilCurrent repeats propose while its reads are outdated. A rejection is no error.
func proposeUntilCurrent(propose func() error) (accepted bool, _ error) {
	for {
		switch err := propose(); {
		case errors.Is(err, nodeerr.ErrOutdated):
		case errors.Is(err, store.ErrConflict), errors.Is(err, store.ErrNotFound), errors.Is(err, store.ErrInvalid), errors.Is(err, store.ErrFormatLevel):
			return false, nil
		default:
			return err == nil, err
		}
	}
}

func (r *Service) proposeLateResult(ctx context.Context, rep *store.Report) error {
	run, err := r.runs.Get(ctx, rep.Run)
	if err != nil {
		return err
	}

	switch {
	case !run.AcceptsLateResult(rep):
		return store.ErrConflict
	case run.State.Final() && run.Step != nil:
		return r.resolveLateStep(replica.WithAuthor(ctx, run.Worker, "result delivered after its lease expired", ""), rep)
	}
	return r.proposeWithRow(ctx, run, &store.LateResult{Report: *rep})
}

func (r *Service) proposeKeptResult(ctx context.Context, id store.RunID, kept *store.KeptResult) error {
	run, err := r.runs.Get(ctx, id)
	if err != nil {
		return err
	}
	return r.proposeWithRow(ctx, run, &store.LateResult{Keep: kept})
}

// proposeWithRow completes c with the record of run, and proposes it.
func (r *Service) proposeWithRow(ctx context.Context, run *store.Run, c *store.LateResult) (err error) {
	c.Run = store.RunCommand{ID: run.ID, Row: run}
	if run.State.Final() {
		c.Run, err = r.FinishedRunCommand(ctx, run.ID)
	}
	if errors.Is(err, store.ErrNotFound) { // it may have been retried since the read
		return nodeerr.ErrOutdated
	}
	if err != nil {
		return err
	}
	return r.replica.Call(ctx, store.Command{Kind: store.KindLateResult, LateResult: c})
}

// resolveLateStep records the success of a step that has failed. Its workflow may have
// seen the failure, so the rules of [Service.Resolve] apply, and an operator decides on the retry.
func (r *Service) resolveLateStep(ctx context.Context, rep *store.Report) error {
	_, _, err := r.storeResolution(ctx, rep.Run, func(step *store.Run) ([]byte, error) {
		if rep.Outcome != store.OutcomeSucceeded || !step.AcceptsLateResult(rep) {
			return nil, store.ErrConflict
		}
		return rep.Result, nil
	})
	return err
}
