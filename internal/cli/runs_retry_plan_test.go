package cli_test

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// withLockedWorkflow runs f with a workflow that fails while it holds a lock, which a
// retry takes again. steps lists the records of its steps.
func withLockedWorkflow(t *testing.T, flags string, f func(sh *shell, id string, steps func() []scheduler.Run)) {
	handler := scheduler.WithFunc(scheduler.NewJob[string]("locked"), func(ctx context.Context, _ string) error {
		locked := scheduler.Needs(echo.Step(ctx, "lock", "x"))
		echo.Step(ctx, "unlock", "x", locked, scheduler.Finally())
		_, err := fail.Step(ctx, "pay", "boom", locked).Wait(ctx)
		return err
	})
	withServer(t, func(sh *shell) {
		id := sh.run(`runs enqueue locked "" `+flags, 0)
		sh.run("runs wait "+id, 1)
		parsed, err := scheduler.ParseRunID(id)
		apitest.NoError(sh.T, err)
		f(sh, id, func() []scheduler.Run {
			return apitest.Collect(sh.T, sh.sched.Runs(sh.ctx, scheduler.RunFilter{Parent: parsed}))
		})
	}, handler)
}

func TestRetry_DryRunShowsPlan(t *testing.T) {
	withLockedWorkflow(t, "", func(sh *shell, id string, _ func() []scheduler.Run) {
		sh.run("runs retry --dry-run "+id, 0, `retry: +repeats a step`, `lock +succeeded +repeat +cleaned_up +new idempotency key`, `pay +failed`)
		sh.run("runs retry --dry-run --json "+id, 0, `"plans": \[`, `"needs_confirmation": true`)
		sh.run("runs show "+id, 0, `state: +failed`)
		sh.run("runs cancel --dry-run "+id, 2)
		sh.run("runs retry --dry-run "+scheduler.NewRunID().String(), 3)
		sh.run("runs retry --task locked", 2, `include workflows \(1\)`)
	})
}

func TestRetry_DryRunFailsIfRefused(t *testing.T) {
	withLockedWorkflow(t, "--strict-retry", func(sh *shell, id string, steps func() []scheduler.Run) {
		sh.run("runs retry --dry-run "+id, 4, `retry: +rejected`, `unlock .* prevents the retry`, `Error: .*"unlock"`)
		all := steps()
		pay := all[slices.IndexFunc(all, func(r scheduler.Run) bool { return r.Step == "pay" })]
		forced := "runs retry-steps " + id + " --steps " + pay.ID.String()
		sh.run(forced+" --dry-run", 0, `unlock .* ran because of the failure`)
		sh.terminal, sh.stdin = true, "n\n"
		sh.run(forced, 1, `Retry anyway\?`, `aborted`)
		sh.run("runs show "+id, 0, `state: +failed`)
	})
}

func TestLongRetry_AsksOnlyAtTerminal(t *testing.T) {
	withLockedWorkflow(t, "", func(sh *shell, id string, steps func() []scheduler.Run) {
		retried := func(args string, code int, patterns ...string) bool {
			before := len(steps())
			sh.run("runs retry "+id+args, code, patterns...)
			sh.run("runs wait "+id, 1)
			return len(steps()) > before
		}
		want := func(what string, got, want bool) { apitest.WantEqual(sh.T, "retried "+what, got, want) }

		want("without a terminal", retried("", 0), true)
		sh.terminal, sh.stdin = true, "n\n"
		want("after no", retried("", 1, `lock +succeeded +repeat`, `Retry anyway\? \[y/N\]`), false)
		want("with --yes", retried(" --yes", 0), true)
		want("with --json", retried(" --json", 0), true)
		sh.stdin = "y\n"
		want("after yes", retried("", 0, `Retry anyway`), true)

		current := sh.handler
		sh.stdin, sh.handler = "", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.URL.Path = strings.Replace(r.URL.Path, "retry-plan", "unknown", 1)
			current.ServeHTTP(w, r)
		})
		want("on a server without the route", retried("", 0), true)
	})
}
