package workflowops

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	nodeerr "github.com/escapement-go/scheduler/internal/node/nodeerr"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/threshold"
	"github.com/escapement-go/scheduler/internal/timeskip"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// livePageSize is how many of a workflow's unfinished steps are listed per call.
var livePageSize = threshold.New(1<<16, 1)

type workflowStepStore struct {
	*Service
	run store.RunID
}

// StepLog returns a reader and writer for the workflow steps of a run.
func (r *Service) StepLog(run store.RunID) workflow.StepLog {
	return workflowStepStore{r, run}
}

func (s workflowStepStore) CatchUp(ctx context.Context) error {
	return s.replica.Read(replica.Linearizable(ctx))
}

func (s workflowStepStore) Level(ctx context.Context) (uint16, error) {
	if s.replica.AtLevel(store.FormatLevel) {
		return store.FormatLevel, nil
	}
	err := s.replica.RequireLevel(ctx, store.FormatLevel, "")
	if levelErr, ok := errors.AsType[*store.LevelError](err); ok {
		return levelErr.Active, nil
	}
	if err != nil {
		return 0, err
	}
	return store.FormatLevel, nil
}

func (s workflowStepStore) Step(ctx context.Context, id store.RunID) (*store.Run, error) {
	return s.runs.Get(ctx, id)
}

func (s workflowStepStore) Dependency(ctx context.Context, id store.RunID) (*store.Run, error) {
	return s.runs.Resolve(ctx, id)
}

func (s workflowStepStore) Await(ctx context.Context, id store.RunID, timeout time.Duration) (*store.Run, error) {
	if timeout == 0 {
		return s.runner.Await(ctx, id)
	}
	timer := timeskip.From(ctx).NewTimer(timeout)
	defer timer.Stop()
	return s.runner.AwaitUntil(ctx, id, timer.C)
}

func (s workflowStepStore) Add(ctx context.Context, steps *store.AddSteps) (outdated bool, err error) {
	if steps.Waits != nil && len(steps.Waits.Resume) > 0 {
		if steps, err = s.withChildRecords(ctx, *steps); err != nil {
			return false, err
		}
	}
	if steps.Late != nil {
		if steps, err = s.withWorkflowRecord(ctx, *steps); err != nil {
			return false, err
		}
	}
	if steps, err = s.withInheritance(ctx, steps); err != nil {
		return false, err
	}
	if steps, err = s.replica.WithStepDefaults(ctx, steps); err != nil {
		return false, err
	}
	if steps, err = s.withIndependentRuns(ctx, steps); err != nil {
		return false, err
	}
	res, err := s.replica.Raft().Call(ctx, store.Command{Kind: store.KindAddSteps, Steps: steps})
	if err != nil {
		return false, nodeerr.CallError(err)
	}
	switch res.Code {
	case store.OK:
		return false, nil
	case store.CodeOutdated:
		return true, s.replica.Read(ctx)
	case store.CodeStale:
		return false, worker.ErrLeaseLost
	default:
		return false, fmt.Errorf("steps of run %v: %w", s.run, nodeerr.ResultError(res))
	}
}

// withWorkflowRecord returns a copy of the command that is valid without a lease. It
// lets the handler of a canceled or timed-out workflow still add cleanup steps.
func (s workflowStepStore) withWorkflowRecord(ctx context.Context, add store.AddSteps) (*store.AddSteps, error) {
	late := store.RunCommand{ID: s.run}
	run, err := s.runs.Get(replica.Linearizable(ctx), s.run)
	if err == nil && !run.AcceptsLateSteps(add.Fence) {
		return nil, worker.ErrLeaseLost
	}
	if err == nil && run.State.Final() {
		// No step ran, so there is nothing to clean up, and the cleanup could revert
		// the work of a run that has since taken this one's place.
		if run.MayBlockOthers() && !run.AwaitsHandler() {
			return nil, worker.ErrLeaseLost
		}
		// Attach the finished run's record: the state machine cannot read the disk.
		late, err = s.FinishedRunCommand(ctx, s.run)
	}
	if errors.Is(err, store.ErrNotFound) { // retried, or dropped by retention
		return nil, worker.ErrLeaseLost
	}
	add.Late = &late
	return &add, err
}

// withChildRecords returns a copy of add with the data needed to resume child workflows.
// When a workflow is retried, its unsuccessful children continue where they stopped.
// Their records are on disk, which the state machine cannot read, so the copy carries
// them. If the command is being resent, children that already resumed are omitted.
func (s workflowStepStore) withChildRecords(ctx context.Context, add store.AddSteps) (*store.AddSteps, error) {
	parent, err := s.runs.Get(replica.Linearizable(ctx), s.run)
	if err != nil {
		return nil, err
	}
	asOf := s.replica.Raft().Applied()
	if err := s.replica.Raft().Flush(ctx); err != nil {
		return nil, nodeerr.CallError(err)
	}

	update := *add.Waits
	update.Resume = nil
	for _, c := range add.Waits.Resume {
		row, segment, err := s.replica.Storage().FinalRun(c.ID)
		switch {
		case err != nil:
			return nil, nodeerr.StorageError(err)
		case row == nil && s.runs.InMemory(c.ID) == nil:
			return nil, fmt.Errorf("resume step %v: %w", c.ID, store.ErrNotFound)
		case row == nil, parent.More == nil, row.Step != nil && row.Step.More != nil && row.Step.More.Resumed == parent.More.Revived:
			continue
		}
		if row, err = retryplan.Upgrade(s.planSource(ctx), row); err != nil {
			return nil, err
		}
		if w := parent.Waits(); w.ForcedIn == parent.More.Revived {
			if row, err = s.withForcedSteps(row, w.Forced); err != nil {
				return nil, err
			}
		}
		update.Resume = append(update.Resume, store.RunCommand{ID: c.ID, Row: row, Segment: segment, AsOf: asOf})
	}
	add.Waits = &update
	return &add, nil
}

func (s workflowStepStore) Live(_ context.Context, after uint32) (ids []store.RunID, last uint32, err error) {
	for r := range s.runs.LiveSteps(s.run) {
		if r.Step.Number <= after || r.Step.Nested {
			continue
		}
		if ids = append(ids, r.ID); len(ids) == livePageSize.Get() {
			return ids, r.Step.Number, nil
		}
	}
	return ids, 0, nil
}

func (s workflowStepStore) PendingCleanup(ctx context.Context) (steps []*store.Run, _ error) {
	for r, err := range s.runs.AllSteps(ctx, s.run) {
		if err != nil {
			return nil, err
		}
		if r.Step.When != store.StepNow && !r.State.Final() {
			steps = append(steps, r)
		}
	}
	return steps, ctx.Err()
}

func (s workflowStepStore) StepsExcept(ctx context.Context, known func(store.RunID) bool) iter.Seq2[*store.Run, error] {
	return func(yield func(*store.Run, error) bool) {
		for r, err := range s.runs.AllSteps(ctx, s.run) {
			if err == nil && known(r.ID) {
				continue
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
		if err := ctx.Err(); err != nil {
			yield(nil, err)
		}
	}
}

func (s workflowStepStore) Cancel(ctx context.Context, id store.RunID) error {
	err := s.replica.Call(ctx, store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id, Dropped: true}})
	if errors.Is(err, store.ErrConflict) || errors.Is(err, store.ErrNotFound) {
		return nil
	}
	return err
}

func (s workflowStepStore) BroadcastTargets(ctx context.Context) ([]runspec.BroadcastTarget, error) {
	return s.leader.BroadcastTargets(ctx, s.run)
}
