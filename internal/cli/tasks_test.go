package cli_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

func TestTasks_ListsObjectives(t *testing.T) {
	refund := scheduler.NewJob[int]("refund", scheduler.Expect(scheduler.Objective{Within: time.Hour}))
	withServer(t, func(sh *shell) {
		sh.run("tasks", 0, `OBJECTIVE +STATE`, `refund +met +1h`)
		apitest.Enqueue(sh.T, sh.sched, refund, 1)
		time.Sleep(time.Minute)
		sh.run("tasks", 0, `refund +missed +1h\w* +0 +- +1 +1 `)
		sh.run("tasks --json", 0, `"tasks": \[`, `"state": "missed"`)
		sh.run("status", 0, `refund misses its objective`, `card expired`, `See: escapement runs explain`)

		// An older node lacks the route.
		server := sh.handler
		sh.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.URL.Path = strings.Replace(r.URL.Path, "objectives", "unknown", 1)
			server.ServeHTTP(w, r)
		})
		if got := sh.run("tasks", 0, `refund +1 +1`); strings.Contains(strings.ToLower(got), "objective") {
			sh.Errorf("got %q from an older node, want only the tasks", got)
		}
	}, scheduler.WithFunc(refund, func(context.Context, int) error { return scheduler.Permanent(errors.New("card expired")) }))
}
