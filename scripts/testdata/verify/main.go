// Verify checks that the README program executed the email.send runs in ./data:
// its own, and those that an earlier release left pending. It registers no
// handlers, so it cannot execute them itself. See install-check.sh.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"

	"github.com/escapement-go/scheduler"
)

func main() {
	ctx := context.Background()
	s, err := scheduler.New(scheduler.WithDataDir("data"))
	if err != nil {
		log.Fatal(err)
	}
	if err := s.Start(ctx); err != nil {
		log.Fatal(err)
	}
	if err := errors.Join(verify(ctx, s), s.Shutdown(ctx)); err != nil {
		log.Fatal(err)
	}
}

func verify(ctx context.Context, s *scheduler.Scheduler) error {
	var own, inherited int
	for run, err := range s.Runs(ctx, scheduler.RunFilter{}) {
		switch {
		case err != nil:
			return err
		case run.Task != "email.send", run.State == scheduler.Expired: // The fixtures contain expired runs.
		case run.State != scheduler.Succeeded:
			return fmt.Errorf("run %v is %v", run.ID, run.State)
		case string(run.Result) == `"sent to a@example.com"`:
			own++
		default:
			inherited++
		}
	}
	if own == 0 || inherited == 0 {
		return fmt.Errorf("%d new and %d inherited runs succeeded, want some of each", own, inherited)
	}
	return nil
}
