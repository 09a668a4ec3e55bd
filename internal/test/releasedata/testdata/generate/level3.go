package main

// This file is compiled into the generators from ce73d4f1 on.

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"
	"go.opentelemetry.io/otel/baggage"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/encryption"
	"github.com/escapement-go/scheduler/internal/bridge"
)

var (
	stall   = scheduler.NewTask[string, string]("stall")
	chain   = scheduler.NewTask[string, string]("chain")
	misuser = scheduler.NewTask[string, string]("misuser")

	tracing     = sdktrace.NewTracerProvider()
	oneAttempt  = scheduler.Retry(scheduler.Backoff{Attempts: 1})
	deletedLast scheduler.RunID // in the second phase, from a history file
)

func level3Options() []scheduler.Option {
	echoes := func(_ context.Context, in string) (string, error) { return in, nil }
	opts := append(level3Workflows(func(string) {}),
		scheduler.WithTracerProvider(tracing),
		scheduler.WithHandler(erased, echoes),
		scheduler.WithHandler(scheduler.NewTask[string, string](payroll.Name(),
			scheduler.InQueue("bank"), scheduler.AtMostOnce(), scheduler.Meta("team", "finance")), echoes),
		scheduler.WithHandler(stall, func(ctx context.Context, _ string) (string, error) {
			<-ctx.Done()
			return "", context.Cause(ctx)
		}),
		scheduler.WithGraph(chain, func(ctx context.Context, id string) (scheduler.Future[string], error) {
			return action.From(ctx, "third", action.From(ctx, "second", transfer.Step(ctx, "first", id))), nil
		}),
		scheduler.WithHandler(misuser, func(ctx context.Context, id string) (string, error) {
			must(action.Step(ctx, "twice", id).Wait(ctx))
			return action.Step(ctx, "twice", id).Wait(ctx)
		}),
	)
	if kind == "encrypted" {
		key := must(age.GenerateX25519Identity()).String()
		check(os.WriteFile("backup.key", []byte(key), 0o600))
		opts = append(opts, scheduler.WithBackups("backups", 4*time.Second, 1), encryption.WithBackupKeys(key))
	}
	return opts
}

// useLevel3 leaves data that uses the features of format level 3.
func useLevel3(s *scheduler.Scheduler, phase string) {
	startFanout(s, phase, openAccount(s, phase))
	pausePayout(s, phase)
	finishRuns(s, phase)

	check(s.SetQueue(ctx, "deleted", scheduler.Queue{Limit: 1}))
	root := bridge.Of[*scheduler.Scheduler, scheduler.Option, scheduler.Call, scheduler.RunFilter, scheduler.Run]()
	check(root.Node(s).DeleteQueue(ctx, "deleted"))

	switch {
	case kind == "killed-early": // the rest needs flushes
	case phase == "first":
		sealHistory(s)
	default:
		check(s.DeleteRun(ctx, deletedLast))
	}
}

// openAccount leaves an account with a balance of 40, after one reply and one rejection.
func openAccount(s *scheduler.Scheduler, phase string) scheduler.RunID {
	traced, span := tracing.Tracer("generate").Start(baggage.ContextWithBaggage(ctx, must(baggage.Parse("phase="+phase))), "open")
	defer span.End()
	_, id, err := debit.WithKey("rent").CallOrStart(traced, s, account.With(phase, scheduler.Unique(phase)), 60)
	check(err)
	if _, err := debit.WithKey("car").Call(ctx, s, id, 500); !errors.Is(err, scheduler.ErrRejected) {
		panic(err)
	}
	awaitSteps(s, id, "debit 3")
	return id
}

func startFanout(s *scheduler.Scheduler, phase string, account scheduler.RunID) {
	awaitSteps(s, must(fanout.Enqueue(ctx, s, fanoutInput{phase, account})).ID(), "left signal", "right signal")
}

func pausePayout(s *scheduler.Scheduler, name string) scheduler.RunID {
	id := must(payout.Enqueue(ctx, s, name)).ID()
	await(func() bool { return !must(s.Get(ctx, id)).PausedUntil.IsZero() })
	return id
}

// finishRuns leaves finished runs of each retention class, and each new kind of failure.
func finishRuns(s *scheduler.Scheduler, phase string) {
	finish(s, transcript.With(phase))
	finish(s, echo.With("retained", scheduler.Retain(1000*time.Hour)))
	finish(s, chain.With(phase, scheduler.RetainFailed(1000*time.Hour)))
	finish(s, misuser.With(phase, oneAttempt))
	finish(s, stall.With("timed out", scheduler.AtMostOnce(), scheduler.Timeout(time.Millisecond)))
	finish(s, stall.With("no heartbeat", oneAttempt, scheduler.HeartbeatTimeout(5*time.Millisecond)))
}

// sealHistory retries a workflow, purges a deleted run and waits for history files. It
// then deletes one run from them and retries another, which leaves tombstones.
func sealHistory(s *scheduler.Scheduler) {
	retried := pausePayout(s, "retried")
	check(s.RetryNow(ctx, retried))
	must(payout.Future(s, retried).Wait(ctx))

	check(s.DeleteRun(ctx, finish(s, erased.With("purged"))))
	check(s.Purge(ctx))

	deleted, failed := finish(s, erased.With("sealed")), finish(s, flaky.With("sealed", oneAttempt))
	deletedLast = finish(s, erased.With("sealed"))
	time.Sleep(1100 * time.Millisecond)
	check(s.PauseQueue(ctx, "ordered")) // advances the stored clock
	check(s.Backup(ctx, io.Discard))    // flushes
	await(func() bool { return len(must(filepath.Glob("*/history/*"))) > 0 })
	time.Sleep(1500 * time.Millisecond) // for the other segments and nodes

	check(s.DeleteRun(ctx, deleted))
	check(s.RetryNow(ctx, failed))
	must(s.Await(ctx, failed))

	// The last backup has the history files, and the second phase is in the log archive.
	for since := time.Now(); kind == "encrypted" && !s.Health(ctx).Backup.Time.After(since); time.Sleep(time.Millisecond) {
		check(ctx.Err())
	}
}

func finish(s *scheduler.Scheduler, call scheduler.Call) scheduler.RunID {
	return must(s.Await(ctx, must(s.Enqueue(ctx, call)))).ID
}

func awaitSteps(s *scheduler.Scheduler, parent scheduler.RunID, names ...string) {
	for _, name := range names {
		await(func() bool {
			for r := range s.Runs(ctx, scheduler.RunFilter{Parent: parent}) {
				if r.Step == name {
					return true
				}
			}
			return false
		})
	}
}
