package cli_test

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/cli/exit"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/worker/remote"
)

// A renderRelease has a task that takes a second, and a workflow with it as a step.
type renderRelease struct {
	task, flow scheduler.Task[int, int]
	options    []scheduler.Option
	rendered   atomic.Int64
}

func newRenderRelease(timeout time.Duration) *renderRelease {
	r := &renderRelease{task: scheduler.NewTask[int, int]("report.render", scheduler.Timeout(timeout)), flow: scheduler.NewTask[int, int]("report")}
	r.options = []scheduler.Option{
		scheduler.WithConcurrency(32),
		scheduler.WithHandler(r.task, func(ctx context.Context, in int) (int, error) {
			if clock.Sleep(ctx, time.Second) {
				r.rendered.Add(1)
			}
			return in, ctx.Err()
		}),
		scheduler.WithHandler(r.flow, func(ctx context.Context, in int) (int, error) {
			return r.task.Step(ctx, "render", in, apitest.ExactBackoff(time.Hour, 9)).Wait(ctx)
		}),
	}
	return r
}

func operatorOf(t *testing.T, s *scheduler.Scheduler) *operator {
	o := &operator{shell: newShell(t)}
	o.env["ESCAPEMENT_URL"], o.env["ESCAPEMENT_TOKEN"] = "http://localhost/", "token"
	o.connect(s)
	return o
}

func outdatedTimeout(o *operator) {
	bad := newRenderRelease(time.Millisecond)
	o.start(append(bad.options, scheduler.WithDataDir("data"))...)
	id := apitest.Enqueue(o.T, o.sched, bad.task, 1, scheduler.Retry(scheduler.Backoff{Max: time.Minute, Attempts: 99})).ID()
	time.Sleep(20 * time.Minute)
	o.start(append(newRenderRelease(time.Minute).options, scheduler.WithDataDir("data"))...)

	o.wantAlert()
	o.run("health", 0, "--from-task timeout")
	o.run("runs retry "+id.String(), 0, "runs change "+id.String()+" --from-task timeout")
	time.Sleep(time.Second)
	o.follow("runs change --task report.render --from-task timeout", "-y")
	o.wantNoAlerts(20 * time.Minute)
}

func TestLongRunsChange_RunbookRecoversEveryRunThroughFollower(t *testing.T) {
	page, err := os.ReadFile("../../docs/runbook.md")
	apitest.NoError(t, err)
	_, section, _ := strings.Cut(string(page), "## A release had a wrong option")
	commands := regexp.MustCompile(`(?m)^escapement (.*)`).FindAllStringSubmatch(section, 2)

	each := thorough.Rounds(t, 30, 1000) // jobs that have failed, and steps and scheduled runs that are in backoff
	allDone := fmt.Sprintf(`done +%d +%[1]d`, 3*each)
	release := newRenderRelease(100 * time.Millisecond)
	apitest.RunSimCluster(t, func(string) []scheduler.Option { return release.options }, func(w *apitest.SimCluster) {
		t, s := w.T, w.Nodes[w.Leader()]
		var calls []scheduler.Call
		for i := range each {
			calls = append(calls, release.task.With(i, apitest.ExactBackoff(time.Hour, 1)), release.flow.With(i))
			apitest.NoError(t, s.Schedule(t.Context(), fmt.Sprint("daily-", i), scheduler.Cron("2 0 * * *"), release.task.With(i), apitest.ExactBackoff(time.Hour, 9)))
		}
		apitest.NoError(t, apitest.ErrOf(s.EnqueueMany(t.Context(), calls)))
		time.Sleep(3 * time.Minute)

		release = newRenderRelease(time.Minute)
		for _, id := range w.IDs {
			w.Stop(id)
			apitest.NoError(t, w.NewNode(id, cluster.Config{Peers: w.Peers()}).Start(t.Context()))
		}
		time.Sleep(time.Minute)

		o := operatorOf(t, w.Nodes[w.Followers()[0]])
		o.run("status", 0, "runs change --task report.render --from-task timeout")
		o.run(commands[1][1]+" --dry-run", 0, "timeout=100ms")
		o.run(commands[0][1]+" --dry-run", 0, fmt.Sprint(3*each, " +timeout: 100ms -> 1m0s"))
		o.run(commands[0][1]+" -y", 0, allDone)
		time.Sleep(5 * time.Second)
		apitest.WantEqual(t, "rendered before the retry", release.rendered.Load(), 0)

		o.run(commands[1][1]+" -y", 0, allDone)
		time.Sleep(2 * time.Minute)
		succeeded := apitest.Collect(t, o.sched.Runs(t.Context(), scheduler.RunFilter{States: []scheduler.RunState{scheduler.Succeeded}}))
		apitest.WantEqual(t, "successful runs and steps", len(succeeded), 4*each)
		apitest.WantEqual(t, "rendered", int(release.rendered.Load()), 3*each)
		apitest.WantEqual(t, "audit entries", strings.Count(o.run("audit", 0, "from_task=timeout"), "change run"), 1)
	})
}

// The owner has the old definition, so a change by filter must not be served before the takeover.
func TestLongRunsChange_ThroughStandby(t *testing.T) {
	dir, bad := scheduler.WithDataDir(t.TempDir()), newRenderRelease(time.Second)
	owner := operatorOf(t, apitest.StartRealTime(t, append(bad.options, dir, remote.WithStandby())...)).sched
	id := apitest.Enqueue(t, owner, bad.task, 1, scheduler.In(time.Hour)).ID()

	o := operatorOf(t, apitest.StartRealTime(t, append(newRenderRelease(time.Minute).options, dir, remote.WithStandby())...))
	changed := make(chan error, 1)
	go func() {
		changed <- apitest.ErrOf(o.sched.ChangeRuns(t.Context(), scheduler.RunFilter{Tasks: []string{bad.task.Name()}}, scheduler.FromTask("timeout")))
	}()
	o.run("runs change "+id.String()+" --attempts 2", 0)
	o.run("runs change --task report.render --timeout 1h -y", exit.Unavailable, "deploy is under way")

	apitest.Shutdown(t, owner)
	apitest.NoError(t, <-changed)
	apitest.WantEqual(t, "options", apitest.Get(t, o.sched, id).Options, map[string]any{"timeout": "1m0s", "attempts": 2.0})
}

func TestRunsChange_Flags(t *testing.T) {
	asOperator(t, "", func(o *operator) {
		release := newRenderRelease(time.Minute)
		o.start(release.options...)
		id := apitest.Enqueue(o.T, o.sched, release.task, 1, scheduler.In(time.Hour)).ID()

		o.run("runs change "+id.String()+" --queue slow", exit.Usage, "--to-queue")
		o.run("runs change --timeout 1h", exit.Usage, "filter")
		o.run("runs change "+id.String()+" --timeout 1h --dry-run", exit.Usage)
		o.run("runs change --queue default --timeout 1h", exit.Usage, `timeout: 1m0s -> 1h0m0s \(1\)`)
		o.run("runs change --queue default --to-queue slow --requires zone=eu --uses gpu=2 --attempts unlimited --timeout none -y", 0, "did not exist")
		apitest.WantEqual(o.T, "options", apitest.Get(o.T, o.sched, id).Options, map[string]any{
			"timeout": "none", "attempts": "unlimited", "requires": map[string]any{"zone": []any{"eu"}}, "uses": map[string]any{"gpu": 2.0},
		})

		o.run("runs change --queue slow --from-task timeout,retry --from-task requires,uses -y", 0)
		apitest.WantEqual(o.T, "options", apitest.Get(o.T, o.sched, id).Options, map[string]any{"timeout": "1m0s"})
		o.run("runs change --queue slow --from-task timeout", 0, `1 +unchanged`)
	})
}
