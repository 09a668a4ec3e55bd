package workflows_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestStream_FollowsContinueAsNew(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		s, c := start(scheduler.WithHandler(flow, func(ctx context.Context, in string) (string, error) {
			words, rest, more := strings.Cut(in, "|")
			if err := say(ctx, strings.Fields(words)...); err != nil || !more {
				return "", err
			}
			return "", flow.ContinueAsNew(ctx, rest)
		}))
		follow := func(run scheduler.RunID, offset int64) []scheduler.FollowedItem[string] {
			return apitest.Collect(t, tokens.Follow(apitest.Context(t), c, run, offset))
		}
		id := apitest.Enqueue(t, s, flow, "a b||c d|e").ID()

		items := follow(id, 1)
		apitest.WantEqual(t, "items", joinValues(items), "b c d e")
		apitest.WantEqual(t, "resumed items", joinValues(follow(items[1].Owner, items[1].Offset+1)), "d e")
		wantValues(t, read(t, c, id, 0), []string{"a", "b"})
	})
}

func TestStream_LimitDoesNotFailCleanup(t *testing.T) {
	localAndRemote(t, func(t *testing.T, start starter) {
		s, _ := start(speaks, handle(child, func(ctx context.Context) error {
			return apitest.ErrOf(speak.Step(ctx, "nested", "releasing").Wait(ctx))
		}), handle(flow, func(ctx context.Context) error {
			child.Step(ctx, "release", "", scheduler.Finally())
			speak.Step(ctx, "revert", "reverting", scheduler.Undo())
			for i := range 32 { // leaves no room for the stream of the cleanup step
				if err := scheduler.NewStream[int](strings.Repeat("s", i+1)).Append(ctx, i); err != nil {
					return err
				}
			}
			return scheduler.Permanent(errors.New("broken"))
		}))
		run := apitest.Enqueue(t, s, flow, "")
		_, _ = run.Wait(apitest.Context(t))

		apitest.WantState(t, s, run.ID(), scheduler.Failed)
		apitest.WantEqual(t, "cleanup step", apitest.Steps(t, s, run.ID())["revert"].State, scheduler.Succeeded)
		apitest.WantEqual(t, "cleanup workflow", apitest.Steps(t, s, run.ID())["release"].State, scheduler.Succeeded)
		wantValues(t, read(t, s, run.ID(), 0), nil)
	})
}
