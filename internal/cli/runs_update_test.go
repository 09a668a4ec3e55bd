package cli_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
)

func TestRuns_UpdateWaitsForReply(t *testing.T) {
	counter, add := scheduler.NewJob[int]("counter"), scheduler.NewUpdate[int, int]("add")
	withServer(t, func(sh *shell) {
		id := sh.run("runs enqueue counter 0", 0)
		for range 2 {
			if got := sh.run("runs update "+id+" add 2 --idempotency-key k", 0); got != "2" {
				sh.Errorf("got reply %q, want 2", got)
			}
		}
		sh.run("runs update "+id+" add 100", 0, `Waiting for its reply`, `102`)
		sh.run("runs update "+id+" add 1 --json", 0, `"value": 103`)
		sh.run("runs update "+id+" add 0", 2, `rejected: nothing to add`)
		sh.run("runs update "+id+" add {", 2, `invalid value`)
		time.Sleep(2 * time.Minute)
		sh.run("runs explain "+id, 0, `waiting for update "add"`)
		sh.run("runs cancel --yes "+id, 0)
		sh.run("runs update "+id+" add 1", 4, `run ended without a reply`)

		start := "runs update-or-start counter add "
		for range 2 {
			sh.run(start+"2 --unique c --input 1000 --idempotency-key k", 0, `^1002\b`)
		}
		sh.run(start+"100 --unique c --input 0", 0, `Waiting for its reply`, `1102`)
		sh.run(start+"1", 2, `unique`)
		sh.run(start+"{ --unique c", 2, `invalid value`)
	}, scheduler.WithFunc(counter, func(ctx context.Context, total int) error {
		for i := 0; ; i++ {
			req, err := add.Receive(ctx, fmt.Sprint("add ", i)).Wait(ctx)
			if err == nil {
				err = scheduler.Sleep(ctx, fmt.Sprint("sleep ", i), time.Duration(req.Value)*time.Second)
			}
			if err != nil {
				return err
			}
			if total += req.Value; req.Value == 0 {
				err = errors.New("nothing to add")
			}
			if err := req.Reply(ctx, total, err); err != nil {
				return err
			}
		}
	}))
}
