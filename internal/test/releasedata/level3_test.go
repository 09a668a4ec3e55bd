package releasedata_test

// This file is also compiled into the fixture generators from ce73d4f1 on. The
// fixtures contain half-done runs of these workflows, so do not change the steps.

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/baggage"

	"github.com/escapement-go/scheduler"
)

const century = 100 * 365 * 24 * time.Hour

var (
	account    = scheduler.NewTask[string, string]("account", scheduler.SharedTrace(), scheduler.HeartbeatTimeout(time.Hour))
	payout     = scheduler.NewTask[string, string]("payout", scheduler.StrictRetry(), scheduler.PauseOnFailure(century))
	transfer   = scheduler.NewTask[string, string]("transfer")
	fanout     = scheduler.NewTask[fanoutInput, string]("fanout")
	transcript = scheduler.NewTask[string, string]("transcript")

	// These tasks have handlers only in the generator.
	erased  = scheduler.NewTask[string, string]("erased")  // all its runs were deleted
	payroll = scheduler.NewTask[string, string]("payroll") // was registered with defaults

	debit   = scheduler.NewUpdate[int, int]("debit")
	proceed = scheduler.NewSignal[string]("proceed")
	entries = scheduler.NewStream[string]("entries")
	refused = scheduler.NewError[int]("refused")
)

type fanoutInput struct {
	Phase   string
	Account scheduler.RunID
}

// transcriptLines is enough for a transcript to fill one stream page and begin another.
const transcriptLines = 20

func transcriptLine(i int) string { return fmt.Sprint(i, strings.Repeat(" word", 200)) }

// level3Workflows returns handlers that use the workflow features of format level 3,
// and report each side effect to did. The handler of action is that of [workflows].
func level3Workflows(did func(effect string)) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(account, runAccount),
		scheduler.WithHandler(fanout, runFanout),
		scheduler.WithHandler(payout, runPayout),

		// A transfer fails unless it resumes from its checkpoint.
		scheduler.WithHandler(transfer, func(ctx context.Context, id string) (string, error) {
			var checkpoint string
			if x := scheduler.Current(ctx); !x.Resume(&checkpoint) {
				return "", scheduler.Permanent(errors.Join(x.Checkpoint("halfway"), refused.With(503)))
			}
			did(id + " transfer from " + checkpoint)
			return id, nil
		}),
		scheduler.WithHandler(transcript, func(ctx context.Context, _ string) (string, error) {
			for i := range transcriptLines {
				if err := entries.Append(ctx, transcriptLine(i)); err != nil {
					return "", err
				}
			}
			return "", nil
		}),
	}
}

// runAccount replies to debits until its balance of 100 is spent. It rejects a larger
// amount with the balance, and returns the phase in its caller's baggage.
func runAccount(ctx context.Context, _ string) (string, error) {
	if _, err := scheduler.Now(ctx, "opened"); err != nil {
		return "", err
	}
	scheduler.WorkflowLogger(ctx).Info("account opened")

	for i, balance := 1, 100; balance > 0; i++ {
		req, err := debit.Receive(ctx, fmt.Sprint("debit ", i)).Wait(ctx)
		if err != nil {
			return "", err
		}
		var refusal error
		if req.Value > balance {
			refusal = refused.With(balance)
		} else {
			balance -= req.Value
		}
		if err := entries.Append(ctx, fmt.Sprint("debit ", req.Value, " leaves ", balance)); err != nil {
			return "", err
		}
		if err := req.Reply(ctx, balance, refusal); err != nil {
			return "", err
		}
	}
	return baggage.FromContext(ctx).Member("phase").Value(), nil
}

// runFanout sends a note to an account. Two goroutines then each wait for a signal.
func runFanout(ctx context.Context, in fanoutInput) (string, error) {
	if err := note.Step(ctx, "notify", in.Account, "sent once"); err != nil {
		return "", err
	}

	var errs [2]error
	var wg sync.WaitGroup
	for i, side := range []string{"left", "right"} {
		wg.Go(func() {
			_, begun := action.Step(ctx, side+" begin", in.Phase+" "+side+" begun").Wait(ctx)
			_, signaled := proceed.Receive(ctx, side+" signal").Wait(ctx)
			if errs[i] = errors.Join(begun, signaled); errs[i] == nil {
				_, errs[i] = action.Step(ctx, side+" end", in.Phase+" "+side+" done").Wait(ctx)
			}
		})
	}
	wg.Wait()
	return in.Phase, errors.Join(errs[:]...)
}

// runPayout pauses when its transfer fails, before the hold is released.
func runPayout(ctx context.Context, id string) (string, error) {
	held := scheduler.Needs(action.Step(ctx, "hold", id+" hold"))
	action.Step(ctx, "release", id+" hold released", held, scheduler.Undo())
	if _, err := transfer.Step(ctx, "transfer", id, held).Wait(ctx); err != nil {
		return "", err
	}
	return action.Step(ctx, "receipt", id+" receipt").Wait(ctx)
}
