package cli_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestRunsFindAndWatch_FollowContinueAsNew(t *testing.T) {
	countdown := scheduler.NewJob[int]("countdown")
	withServer(t, func(sh *shell) {
		sh.run("runs find countdown launch", 3, `not found`)
		first := strings.TrimSpace(sh.run("runs enqueue countdown 2 --unique launch", 0))
		sh.run("runs find countdown launch", 0, first)

		sh.run("runs watch "+first, 0, `^\{"left":2\}\n\{"left":1\}\n\{"left":0\}\n$`)
		sh.run("runs watch --json "+first, 0, `"state":\{"left":0\}`)
		if last := sh.run("runs find countdown launch", 0, `succeeded`, `left`); strings.Contains(last, first) {
			t.Errorf("found the first run of the chain:\n%s", last)
		}
		sh.run("runs find countdown launch --tenant acme", 3)
	}, scheduler.WithFunc(countdown, func(ctx context.Context, n int) error {
		if err := scheduler.Publish(ctx, map[string]int{"left": n}); err != nil || n == 0 {
			return err
		}
		if err := scheduler.Sleep(ctx, "pause", time.Minute); err != nil {
			return err
		}
		return countdown.ContinueAsNew(ctx, n-1)
	}))
}
