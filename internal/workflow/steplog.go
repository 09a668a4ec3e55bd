package workflow

import (
	"context"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/store"
)

// A StepLog reads and writes the steps of one run, on the local node or over
// the network.
type StepLog interface {
	// CatchUp blocks until reads reflect the attempt's own lease, and therefore
	// everything that earlier attempts wrote.
	CatchUp(ctx context.Context) error
	// Level returns the cluster's active data format version.
	Level(ctx context.Context) (uint16, error)
	// Step returns the latest record of a step or of an earlier execution of the
	// restarted run, or [store.ErrNotFound].
	Step(ctx context.Context, id store.RunID) (*store.Run, error)
	// Dependency is like Step, but also finds runs outside the workflow. Their
	// records may hold only the ID and state.
	Dependency(ctx context.Context, id store.RunID) (*store.Run, error)
	// Inherited returns the record of the named step from before the run restarted,
	// or [store.ErrNotFound]; see [retryplan.Restart] and [UnreadSignalsName]. It requires format level 2.
	Inherited(ctx context.Context, name string) (*store.Run, error)
	// Add applies the command atomically. If outdated is true, it had no effect
	// because a step that it refers to has changed. A lost lease is reported as
	// worker.ErrLeaseLost.
	Add(ctx context.Context, steps *store.AddSteps) (outdated bool, err error)
	// Await returns a step once it has finished, or an error after the timeout.
	// Zero means no timeout.
	Await(ctx context.Context, id store.RunID, timeout time.Duration) (*store.Run, error)
	// Live returns a page of the unfinished steps numbered above after, except
	// for nested and cleanup steps. last is the next cursor, or 0 at the end.
	Live(ctx context.Context, after uint32) (ids []store.RunID, last uint32, err error)
	// PendingCleanup returns the unfinished Undo and Finally steps. It reads all of
	// the run's steps.
	PendingCleanup(ctx context.Context) ([]*store.Run, error)
	// StepsExcept yields the run's steps in any order, apart from those for whose ID known
	// returns true. It reads all of them, and ends after an error.
	StepsExcept(ctx context.Context, known func(store.RunID) bool) iter.Seq2[*store.Run, error]
	// Cancel cancels a step that the run no longer needs in order to succeed.
	// It does nothing if the step has finished.
	Cancel(ctx context.Context, id store.RunID) error
	// BroadcastTargets returns the workers that currently match the run, sorted by
	// name, if it is a broadcast.
	BroadcastTargets(ctx context.Context) ([]runspec.BroadcastTarget, error)
}

// A PublicAPIAdapter connects a [StepTracker] to the types and settings of the public API.
type PublicAPIAdapter interface {
	// Result returns the result of a finished step, decoded by the codec.
	Result(ctx context.Context, step *store.Run) ([]byte, error)
	// EncodeResult applies the codec, even if the run was canceled.
	EncodeResult(ctx context.Context, value []byte) ([]byte, error)
	// Failure returns a new error that describes an unsuccessful step and
	// unwraps to the reason. err is set if its typed errors cannot be decoded.
	Failure(ctx context.Context, step *store.Run) (stepErr, err error)
	// FailureWithCause is Failure with the given reason.
	FailureWithCause(step *store.Run, cause error) error
	// SameInput reports whether an earlier execution of the restarted child workflow
	// had the same input as this one.
	SameInput(ctx context.Context, execution *store.Run) (bool, error)
	// Input returns the input of a step, decoded by the codec.
	Input(ctx context.Context, step *store.Run) ([]byte, error)
	// HadInput reports whether a finished step had the given input, which is encoded.
	HadInput(ctx context.Context, step *store.Run, input []byte) (bool, error)
	// AttemptError converts err to the attempt's result; overload becomes a snooze.
	AttemptError(err error) error
	// ValueSpec returns the run options of steps that only store a value, such as inline
	// steps.
	ValueSpec() *store.Spec
	// MaxPayload returns the size limit of a result, in bytes.
	MaxPayload() int
	// Usage returns the reporter of the process that executes the attempt.
	Usage() *usage.Reporter
	// AcceptedFindings returns the names that the process has passed to WithAcceptedFindings.
	AcceptedFindings() []string
}
