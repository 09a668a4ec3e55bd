package scheduler

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/worker"
)

// Now returns the current time in UTC, and records it as an inline [Step] of the given
// name, so that every replay gets the same time. Outside of a handler, it just returns
// the time. For errors, see Step.
func Now(ctx context.Context, name string) (time.Time, error) {
	return Step(ctx, name, func(ctx context.Context) (time.Time, error) {
		if x := worker.Current(ctx); x != nil {
			return workerbridge.Now(x).UTC(), nil
		}
		return time.Now().UTC(), nil
	})
}

// Step sends v to a run from a workflow, as an inline [Step] of the given name. The run
// receives the signal once, although the handler is replayed, crashes after sending or is
// retried. Step returns when the signal is stored. It must be called in a handler.
//
// Unless [Signal.WithKey] sets one, the signal's idempotency key derives from the name and
// [Execution.IdempotencyKey], and the workflow stores it atomically with the delivery. A key
// of your own, a restarted child workflow (see [Finally]) and a cluster below format level 3
// rely on the recipient instead, which remembers its last 1,000 keys.
//
// If the signal is rejected, Step returns one of the errors of [Signal.Send], which is
// recorded like that of any inline step. A temporary failure, such as a lost leader or a
// full inbox, ends the attempt instead, and the next one sends again.
func (sig Signal[T]) Step(ctx context.Context, name string, run RunID, v T) error {
	return sendSignalInStep(ctx, sig.signalSpec, name, run, v)
}

func sendSignalInStep(ctx context.Context, sig signalSpec, name string, run RunID, v any) error {
	f, err := currentWorkflow(ctx)
	if err != nil {
		return opError(err, "signal %q", sig.name)
	}
	if sig.key == "" {
		sig.key = fmt.Sprintf("%v/%x", f.attempt.First(), sha256.Sum256([]byte(name))) // a name may be as long as a key
		ctx = workflow.WithSender(ctx, f.attempt.ID())
	}

	_, err = Step(ctx, name, func(ctx context.Context) (None, error) {
		resume := workerbridge.PauseHeartbeat(f.attempt)
		defer resume()
		sending, cancel := f.attempt.Lasting(ctx) // the caller's deadline must not change the outcome
		defer cancel()
		return None{}, f.Check(ctx, sendSignal(sending, f.client, &sig, run, v))
	})
	if err == nil {
		f.CheckMessage(ctx, name, func() string {
			value, _ := payload.Marshal(v) // a value that does not encode differs from the one sent
			return fmt.Sprintf("signal %q to run %v with %s", sig.name, run, value)
		})
	}
	return err
}

// WorkflowLogger returns the [Execution.Logger] of the calling handler, but omits the
// records that a replay repeats. After a crash or a failed attempt, those since the last
// stored step are logged again. Outside of a handler, it returns [slog.Default].
func WorkflowLogger(ctx context.Context) *slog.Logger {
	if f, err := currentWorkflow(ctx); err == nil {
		return f.Logger()
	}
	if x := worker.Current(ctx); x != nil { // an at-most-once run is never replayed
		return x.Logger()
	}
	return slog.Default()
}
