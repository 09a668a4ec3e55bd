package console_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
)

func TestRun_ProtectsPublishedStateLikeAResult(t *testing.T) {
	handler := scheduler.WithFunc(scheduler.NewJob[int]("publisher"), func(ctx context.Context, _ int) error {
		return scheduler.Publish(ctx, map[string]string{"stage": "packing", "password": "hunter2"})
	})
	for _, mayRead := range []bool{true, false} {
		cfg := console.Config{Authorize: func(_ *http.Request, action console.Action, _ console.Target) error {
			if action == console.ReadInput && !mayRead {
				return errors.New("forbidden")
			}
			return nil
		}}
		withConsole(t, cfg, func(w *fixture) {
			var run console.Run
			w.mustDo(&run, "POST runs", `{"task": "publisher", "input": 1}`)
			time.Sleep(time.Second) // virtual
			w.mustDo(&run, "GET runs/"+run.ID.String(), "")
			if got := string(run.Published); strings.Contains(got, "packing") != mayRead || strings.Contains(got, "hunter2") {
				t.Errorf("read_input is %v: published = %s", mayRead, got)
			}
		}, handler)
	}
}
