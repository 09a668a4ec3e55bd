package remote_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

func TestSite_ReceivesOnlyRunsThatRequireIt(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		f.site("paris")
		plain := apitest.Enqueue(f.T, f.hub, ship, 0).ID()
		apitest.WantEqual(f.T, "result", string(f.want(f.ship(0), scheduler.Succeeded).Result), `"berlin"`)

		f.cut("berlin")
		time.Sleep(reconnectTime)
		apitest.WantEqual(f.T, "any site", f.want(f.ship(0, scheduler.Requires("site")), scheduler.Succeeded).Worker, "paris")
		f.want(plain, scheduler.Ready)

		e, err := f.hub.Explain(f.Context(), f.ship(0))
		f.ok(err)
		apitest.WantEqual(f.T, "reason", e.Reason, "every matching site is disconnected: berlin")

		e, err = f.hub.Explain(f.Context(), plain)
		f.ok(err)
		apitest.WantEqual(f.T, "reason", e.Reason, "only sites have a handler for this task, but the run does not require a site")

		labeled, err := f.hub.Explain(f.Context(), apitest.Enqueue(f.T, f.hub, ship, 0, scheduler.Requires("role")).ID())
		f.ok(err)
		apitest.WantEqual(f.T, "reason with another label", labeled.Reason, e.Reason)

		f.cut("paris")
		time.Sleep(time.Minute)
		if got := fmt.Sprint(f.hub.Health(f.Context()).Problems); !strings.Contains(got, e.Reason) {
			f.Errorf("got problems %s, want one with the reason %q", got, e.Reason)
		}
	})
}

func TestLongSite_KeepsRunsThroughOutageAndRestarts(t *testing.T) {
	hubDir, dir := scheduler.WithDataDir(t.TempDir()), t.TempDir()
	withHub(t, func(f *hubFixture) {
		skewed := apitest.WithClock(apitest.ClockAt(time.Now().Add(time.Hour)))
		berlin := f.siteOn("berlin", "berlin", dir, skewed)
		end := time.Now().Add(time.Minute)
		id := f.ship(time.Minute, scheduler.Requires("site"), scheduler.AtMostOnce(), scheduler.TotalTimeout(2*time.Minute))
		f.cut("berlin")
		f.site("paris")

		time.Sleep(15 * time.Minute)
		f.startHub(hubDir)
		apitest.Shutdown(f.T, berlin)
		f.siteOn("berlin", "berlin", dir, skewed)
		time.Sleep(15 * time.Minute)
		f.want(id, scheduler.Running)

		f.heal("berlin")
		if run := f.want(id, scheduler.Succeeded); run.Finished.Sub(end).Abs() > time.Second {
			f.Errorf("finished at %v, want %v", run.Finished, end)
		}
		f.wantStarts(id, 1)
	}, hubDir)
}

func TestSite_DecidesCanceledRuns(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		connected := f.ship(time.Hour)
		f.ok(f.hub.Cancel(f.Context(), connected))
		f.want(connected, scheduler.Canceled)

		running, finished := f.ship(time.Hour, scheduler.Unique("k")), f.ship(5*time.Second)
		f.cut("berlin")
		undelivered := f.ship(0, scheduler.AtMostOnce())
		for _, id := range []scheduler.RunID{running, finished, undelivered} {
			f.ok(f.hub.Cancel(f.Context(), id))
			f.want(id, scheduler.Running)
		}
		_, err := ship.Enqueue(f.Context(), f.hub, 0, scheduler.Unique("k"))
		apitest.WantErr(f.T, "unique key", err, scheduler.ErrConflict)

		time.Sleep(reconnectTime)
		f.heal("berlin")
		f.want(running, scheduler.Canceled)
		f.want(finished, scheduler.Succeeded)
		apitest.WantEqual(f.T, "unknown", f.want(undelivered, scheduler.Canceled).OutcomeUnknown, false)
		f.wantStarts(undelivered, 0)

		f.ok(f.hub.RetryNow(f.Context(), undelivered))
		time.Sleep(time.Second)
		f.want(undelivered, scheduler.Succeeded)
	})
}

func TestLongSite_CleanupWaitsForCanceledHandler(t *testing.T) {
	flow, undo, slow := scheduler.NewJob[int]("flow"), scheduler.NewJob[int]("undo"), scheduler.NewJob[int]("slow")
	var events apitest.LineRecorder
	withHub(t, func(f *hubFixture) {
		f.site("berlin", scheduler.WithFunc(slow, func(ctx context.Context, _ int) error {
			<-ctx.Done()
			time.Sleep(time.Minute)
			events.Add("stopped")
			return ctx.Err()
		}))
		id := apitest.Enqueue(f.T, f.hub, flow, 0).ID()
		time.Sleep(time.Second)
		f.cut("berlin")
		f.ok(f.hub.Cancel(f.Context(), id))
		time.Sleep(2*store.StopTimeout + time.Minute)

		f.heal("berlin")
		time.Sleep(time.Minute)
		f.want(id, scheduler.Canceled)
		apitest.WantLines(f.T, "events", events.Take(), "stopped", "undo")
	}, scheduler.WithFunc(flow, func(ctx context.Context, _ int) error {
		undo.Step(ctx, "undo", 0, scheduler.Undo())
		return apitest.ErrOf(slow.Step(ctx, "slow", 0, atBerlin).Wait(ctx))
	}), scheduler.WithFunc(undo, func(context.Context, int) error {
		events.Add("undo")
		return nil
	}))
}

func TestSite_RetryKeepsWorkflowProgress(t *testing.T) {
	parent, child := scheduler.NewJob[int]("parent"), scheduler.NewJob[int]("child", atBerlin)
	for _, task := range []scheduler.Task[int, scheduler.None]{child, parent} {
		withHub(t, func(f *hubFixture) {
			var charges, tries atomic.Int32
			berlin := f.site("berlin", scheduler.WithFunc(child, func(ctx context.Context, _ int) error {
				_, err := scheduler.Step(ctx, "charge", func(context.Context) (int32, error) { return charges.Add(1), nil })
				if err == nil && tries.Add(1) < 3 {
					return scheduler.Permanent(errors.New("closed"))
				}
				return err
			}))

			id := apitest.Enqueue(f.T, f.hub, task, 0).ID()
			for range 2 {
				time.Sleep(time.Second)
				f.want(id, scheduler.Failed)
				if task.Name() == "child" {
					apitest.WantErr(f.T, "retry at the site", berlin.RetryNow(f.Context(), id), scheduler.ErrConflict)
				}
				f.ok(f.hub.RetryNow(f.Context(), id))
			}
			time.Sleep(time.Second)
			f.want(id, scheduler.Succeeded)
			apitest.WantEqual(f.T, "charges", charges.Load(), 1)
		}, scheduler.WithFunc(parent, func(ctx context.Context, _ int) error {
			return apitest.ErrOf(child.Step(ctx, "child", 0).Wait(ctx))
		}))
	}
}

func TestSite_PassesResultsBetweenStepsAndFollowsChains(t *testing.T) {
	flow, grow := scheduler.NewTask[int, string]("flow"), scheduler.NewTask[string, string]("grow")
	codec := scheduler.WithCodec(reverseCodec{})
	withHub(t, func(f *hubFixture) {
		f.site("berlin", codec, scheduler.WithHandler(grow, func(ctx context.Context, in string) (string, error) {
			if !strings.HasSuffix(in, "!!") {
				return "", grow.ContinueAsNew(ctx, in+"!")
			}
			return in, nil
		}))
		got, err := apitest.Enqueue(f.T, f.hub, flow, 0).Wait(apitest.Context(f.T))
		f.ok(err)
		apitest.WantEqual(f.T, "result", got, "berlin!!")
	}, codec, scheduler.WithGraph(flow, func(ctx context.Context, _ int) (scheduler.Future[string], error) {
		return grow.From(ctx, "second", ship.Step(ctx, "first", 0, atBerlin), atBerlin), nil
	}))
}

func TestSite_ReportsTypedErrorAndLogTail(t *testing.T) {
	pay, declined := scheduler.NewJob[int]("pay"), scheduler.NewError[int]("declined")
	withHub(t, func(f *hubFixture) {
		f.site("berlin", scheduler.WithFunc(pay, func(ctx context.Context, _ int) error {
			x := scheduler.Current(ctx)
			for i := range 50 {
				_, _ = fmt.Fprintf(x.Output(), "%d.%02d %01019d\n", x.Attempt(), i, 0)
			}
			return declined.With(x.Attempt())
		}))
		run := apitest.Enqueue(f.T, f.hub, pay, 0, atBerlin, apitest.ExactBackoff(time.Second, 2))
		attempt, _ := declined.Match(apitest.ErrOf(run.Wait(apitest.Context(f.T))))
		apitest.WantEqual(f.T, "attempts at the site", attempt, 2)
		apitest.WantEqual(f.T, "attempts at the hub", f.want(run.ID(), scheduler.Failed).Attempt, 1)

		lines := apitest.Collect(f.T, f.hub.Logs(f.Context(), run.ID(), scheduler.LogFilter{}))
		apitest.WantEqual(f.T, "log", []any{len(lines), lines[0].Source, lines[1].Text[:4], lines[len(lines)-1].Text[:4]}, []any{65, "gap", "1.36", "2.49"})
	})
}

func TestSite_RunsTicksOfHubSchedule(t *testing.T) {
	export := scheduler.NewJob[int]("export")
	withHub(t, func(f *hubFixture) {
		var events apitest.LineRecorder
		f.site("berlin", scheduler.WithFunc(export, func(ctx context.Context, _ int) error {
			x := scheduler.Current(ctx)
			events.Add("%s %s-%s", x.Schedule(), x.Since().Format("04:05"), x.ScheduledAt().Format("04:05"))
			<-ctx.Done()
			time.Sleep(time.Second)
			events.Add("stopped")
			return ctx.Err()
		}))
		f.ok(f.hub.Schedule(f.Context(), "s", scheduler.Cron("* * * * *"), export.With(0, atBerlin), scheduler.Overlap(scheduler.OverlapReplace)))
		time.Sleep(130 * time.Second)
		apitest.WantLines(f.T, "events", events.Take(), "s 00:00-01:00", "stopped", "s 00:00-02:00")
	})
}

func TestSite_UnknownOutcomes(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin")
		deleted, held := f.ship(5*time.Second), f.ship(time.Hour)
		f.cut("berlin")
		time.Sleep(reconnectTime)
		f.ok(berlin.DeleteRun(f.Context(), deleted))
		f.heal("berlin")
		apitest.WantEqual(f.T, "deleted copy", f.want(deleted, scheduler.Failed).OutcomeUnknown, true)
		f.wantStarts(deleted, 1)

		f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		apitest.WantErr(f.T, "second removal", f.hub.RemoveSite(f.Context(), "berlin"), scheduler.ErrNotFound)
		apitest.WantEqual(f.T, "removed site", f.want(held, scheduler.Failed).OutcomeUnknown, true)
		time.Sleep(reconnectTime)
		apitest.WantState(f.T, berlin, held, scheduler.Canceled)
		f.want(f.ship(0), scheduler.Ready)

		f.ok(apitest.ErrOf(f.hub.Resolve(f.Context(), held, "by hand")))
		apitest.WantEqual(f.T, "resolved", f.want(held, scheduler.Succeeded).OutcomeUnknown, false)
	})
}

func TestLongSite_RefusesCloneAndWipedDisk(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		dir := f.TempDir()
		f.siteOn("original", "berlin", dir)
		time.Sleep(reconnectTime)
		f.siteOn("clone", "berlin", apitest.CrashCopy(f.T, dir))
		f.siteOn("wiped", "berlin", f.TempDir())
		time.Sleep(reconnectTime)

		f.cut("original")
		time.Sleep(time.Minute)
		id := f.ship(0)
		f.want(id, scheduler.Ready)
		f.heal("original")
		apitest.WantEqual(f.T, "host", string(f.want(id, scheduler.Succeeded).Result), `"original"`)

		f.ok(f.hub.RemoveSite(f.Context(), "berlin"))
		time.Sleep(reconnectTime)
		apitest.WantEqual(f.T, "host", string(f.want(f.ship(0), scheduler.Succeeded).Result), `"wiped"`)
	})
}

func TestLongSite_SurvivesWipeAndRestoreOfHub(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		berlin := f.site("berlin")
		leased, pending := f.ship(5*time.Second), f.ship(0, scheduler.In(5*time.Second))
		var backup bytes.Buffer
		f.ok(f.hub.Backup(f.Context(), &backup))
		later := f.ship(time.Minute)
		time.Sleep(10 * time.Second)

		f.startHub()
		time.Sleep(reconnectTime)
		f.want(f.ship(0), scheduler.Succeeded)

		dir := f.TempDir()
		f.ok(scheduler.Restore(dir, &backup, ""))
		f.startHub(scheduler.WithDataDir(dir))
		time.Sleep(time.Minute)
		for _, id := range []scheduler.RunID{leased, pending} {
			f.want(id, scheduler.Succeeded)
			f.wantStarts(id, 1)
		}
		apitest.WantState(f.T, berlin, later, scheduler.Succeeded)
	}, scheduler.WithDataDir(t.TempDir()))
}

func TestSite_OffersTasksOfItsRemoteWorkers(t *testing.T) {
	echo := scheduler.NewTask[string, string]("echo", scheduler.Requires("gpu"), scheduler.InQueue("render"))
	withHub(t, func(f *hubFixture) {
		remotetest.StartWorker(f.T, f.site("berlin"), scheduler.WithLabel("gpu", "yes"), scheduler.WithHandler(echo, apitest.Echoes))
		time.Sleep(reconnectTime)
		got, err := apitest.Enqueue(f.T, f.hub, scheduler.NewTask[string, string]("echo"), "hi", atBerlin).Wait(apitest.Context(f.T))
		f.ok(err)
		apitest.WantEqual(f.T, "result", got, "hi")
	})
}

// Programs used the label before there were sites.
func TestSite_LabelStaysOrdinaryForOtherWorkers(t *testing.T) {
	echo := scheduler.NewTask[string, string]("echo")
	withHub(t, func(f *hubFixture) {
		f.site("berlin")
		run := apitest.Enqueue(f.T, f.hub, echo, "hi", scheduler.Requires("site", "here"), scheduler.Preemptible(), scheduler.In(time.Second))
		f.ok(f.hub.PauseRun(f.Context(), run.ID()))
		f.ok(f.hub.ResumeRun(f.Context(), run.ID()))
		apitest.Wait(f.T, run)
	}, scheduler.WithLabel("site", "here"), scheduler.WithHandler(echo, apitest.Echoes))
}

func TestSite_NeedsUpgradedHub(t *testing.T) {
	withHub(t, func(f *hubFixture) {
		var log apitest.LogBuffer
		f.site("berlin", log.Capture(0))
		time.Sleep(reconnectTime)
		f.want(f.ship(0), scheduler.Ready)
		apitest.WantEqual(f.T, "warnings", log.CountLines("requires format level 5"), 1)
	}, apitest.WithMaxLevel(store.Level4), scheduler.WithTasks("ship"))
}

func TestWithHub_RejectsInvalidSettings(t *testing.T) {
	addresses := []string{"passthrough:///unused"}
	valid, dir := remote.Config{Addresses: addresses, Name: "berlin"}, scheduler.WithDataDir(t.TempDir())
	for want, opts := range map[string][]scheduler.Option{
		"WithDataDir":     {remote.WithHub(valid)},
		"only one hub":    {dir, remote.WithHub(valid), remote.WithHub(valid)},
		"Config.Name":     {dir, remote.WithHub(remote.Config{Addresses: addresses})},
		"Addresses":       {dir, remote.WithHub(remote.Config{Name: "berlin"})},
		"Config.Patience": {dir, remote.WithHub(remote.Config{Addresses: addresses, Name: "berlin", Patience: time.Hour})},
		"Config.Dir":      {dir, remote.WithHub(remote.Config{Addresses: addresses, Name: "berlin", Dir: "spool"})},
		"only WithLabel":  {dir, remote.WithHub(valid, scheduler.WithTasks("ship"))},
		`label "site"`:    {dir, remote.WithHub(valid, scheduler.WithLabel("site", "paris"))},
	} {
		if _, err := scheduler.New(opts...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error that names %s", err, want)
		}
	}
}
