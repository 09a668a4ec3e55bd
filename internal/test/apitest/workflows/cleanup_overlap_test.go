package workflows_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/store"
)

func TestOverlapReplace_WaitsForCleanup(t *testing.T) {
	scenario{
		options: []scheduler.Option{
			scheduler.WithSchedule("deploy", scheduler.Cron("0 * * * *"), order.With(""), scheduler.Overlap(scheduler.OverlapReplace)),
		},
		order: func(ctx context.Context, _ *fixture, _ string) error {
			declare(ctx, slow, "unlock", scheduler.Needs(declare(ctx, quick, "lock")), scheduler.Finally())
			return wait(ctx, proceed.Next(ctx))
		},
	}.runLocal(t, func(f *fixture) {
		f.want(2*time.Hour+time.Minute, "lock", "unlock", "lock")

		for range 3 { // each replaces the one that is still waiting
			if _, err := f.RunNow(f.t.Context(), "deploy"); err != nil {
				f.t.Fatal(err)
			}
		}
		f.want(time.Minute, "unlock", "lock")
		f.want(time.Hour, "unlock", "lock")
	})
}

var (
	serialQueue = []scheduler.Option{scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{KeyLimit: 1})}
	accountKey  = scheduler.Key("account")
)

func TestKeyLimit_WaitsForCleanup(t *testing.T) {
	scenario{options: serialQueue, order: func(ctx context.Context, f *fixture, in string) error {
		declare(ctx, slow, "unlock "+in, scheduler.Finally())
		return f.inline(ctx, 7*time.Second, "work "+in)
	}}.run(t, func(f *fixture) {
		first := f.start("a", accountKey)
		f.start("b", accountKey)
		f.start("c", accountKey)
		f.do(f.Cancel, first)
		f.want(time.Minute, "work a", "unlock a", "work b", "unlock b", "work c", "unlock c")
	})
}

func TestKeyLimit_CleanupMayUseTheKey(t *testing.T) {
	for name, cleanup := range map[string]workflow{
		"in a step": func(ctx context.Context, _ *fixture, _ string) error {
			return wait(ctx, declare(ctx, quick, "done", accountKey))
		},
		"in another run": func(ctx context.Context, _ *fixture, _ string) error {
			other, err := quick.Enqueue(ctx, scheduler.Current(ctx).Client(), "done", accountKey)
			if err != nil {
				return err
			}
			return wait(ctx, other)
		},
		"through the client": func(ctx context.Context, _ *fixture, _ string) error {
			c := scheduler.Current(ctx).Client()
			id, err := c.Enqueue(ctx, quick.With("done", accountKey))
			if err == nil {
				_, err = c.Await(ctx, id)
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			scenario{options: serialQueue, payment: cleanup, order: func(ctx context.Context, _ *fixture, _ string) error {
				declare(ctx, payment, "cleanup", scheduler.Finally())
				return nil
			}}.runLocal(t, func(f *fixture) {
				id := f.start("", accountKey)
				if name == "through the client" { // a wait that the scheduler cannot see
					f.Advance(store.StopTimeout)
				}
				f.want(time.Minute, "done")
				f.wantState(id, scheduler.Succeeded)
			})
		})
	}
}

func TestHealth_NamesStepThatBlocksSchedule(t *testing.T) {
	scenario{
		options: []scheduler.Option{scheduler.WithSchedule("import", scheduler.Cron("* * * * *"), order.With(""))},
		payment: func(ctx context.Context, _ *fixture, _ string) error { <-ctx.Done(); return ctx.Err() },
		order: func(ctx context.Context, _ *fixture, _ string) error {
			return wait(ctx, declare(ctx, payment, "download"))
		},
	}.runLocal(t, func(f *fixture) {
		f.Advance(time.Hour)
		findings, err := f.Lint(f.t.Context())
		if err != nil {
			f.t.Fatal(err)
		}
		for _, got := range []string{fmt.Sprint(f.Health(f.t.Context()).Reasons), fmt.Sprint(findings)} {
			if !strings.Contains(got, `"download"`) || !strings.Contains(got, "total timeout") {
				f.t.Errorf("got %s, want the step and the remedy", got)
			}
		}
	})
}
