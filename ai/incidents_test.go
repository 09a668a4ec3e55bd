package ai_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/ai"
	"github.com/escapement-go/scheduler/internal/taskinfo"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/worker"
	"github.com/escapement-go/scheduler/worker/remote"
)

// An incidentApp is a new deployment with one incident of each kind.
type incidentApp struct {
	commands taskinfo.Catalog
}

var (
	resizeJob  = scheduler.NewJob[int]("resize")
	trainJob   = scheduler.NewJob[int]("train")
	shelveJob  = scheduler.NewJob[int]("shelve", scheduler.InQueue("stockroom"))
	payrollJob = scheduler.NewJob[int]("payroll")
)

func (app *incidentApp) options(node string) []scheduler.Option {
	if node == "observer" {
		return nil
	}
	succeed := func(context.Context) error { return nil }
	return []scheduler.Option{
		apitest.Root.Commands(&app.commands),
		salesCommand(),
		scheduler.WithLabel("gpu", "a10g"),
		scheduler.WithCron("dump", "* * * * *", app.dump),
		scheduler.WithCron("cleanup", "0 4 * * *", succeed),
		scheduler.WithCron("month-end", "* 9 31 * *", succeed),
		scheduler.WithFunc(payrollJob, runPayroll),
		scheduler.WithFunc(trainJob, func(context.Context, int) error { return nil }),
		scheduler.WithFunc(resizeJob, func(ctx context.Context, _ int) error {
			if node == "b" {
				return errors.New("libvips is missing")
			}
			return pause(ctx, time.Second)
		}),
	}
}

// dump logs and fails like a command, since a process cannot run in virtual time.
func (app *incidentApp) dump(ctx context.Context) error {
	x := worker.Current(ctx)
	x.Say("stdout", "connected at "+time.Now().Format(time.DateTime))
	if !strings.Contains(app.commands.All()["dump"].CommandLine, "--archive") {
		return nil
	}
	x.Say("stdout", "switching to the role of ops@example.com")
	stderr := []string{"permission denied for schema archive", "rolling back", "dump aborted"}
	for _, line := range stderr {
		x.Say("stderr", line)
	}
	return scheduler.Permanent(errors.New("exit code 1: dump aborted\n\n" + strings.Join(stderr, "\n")))
}

func runPayroll(ctx context.Context, _ int) error {
	for _, name := range []string{"collect", "compute", "transfer", "notify"} {
		_, err := scheduler.Step(ctx, name, func(context.Context) (int, error) {
			if name == "notify" {
				return 0, scheduler.Permanent(errors.New("mail relay refused"))
			}
			return 1, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// withIncidents passes f an observer of a cluster that has a few minutes of history.
func withIncidents(t *testing.T, f func(t *testing.T, observer *scheduler.Scheduler)) {
	app := new(incidentApp)
	app.commands.Set(map[string]taskinfo.Summary{"dump": {CommandLine: "dump.sh"}})
	apitest.RunSimCluster(t, app.options, func(w *apitest.SimCluster) {
		t, hub, observer := w.T, w.Nodes[w.Leader()], w.AddObserver("observer")
		defer remotetest.Serve(t, w.Net.Host("hub"), "hub:rpc", hub, remote.AcceptSites(""))()
		startSite := func(name string, result error) *scheduler.Scheduler {
			return apitest.Start(t, apitest.Quiet, scheduler.WithDataDir(t.TempDir()),
				remote.WithHub(remote.Config{Name: name, Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(w.Net.Host(name))}),
				scheduler.WithFunc(shelveJob, func(context.Context, int) error { return nil }),
				scheduler.WithCron("labels", "* * * * *", func(context.Context) error { return result }))
		}
		lisbon := startSite("lisbon", nil)
		defer apitest.Shutdown(t, lisbon)
		apitest.NoError(t, lisbon.PauseQueue(t.Context(), "stockroom"))
		defer apitest.Shutdown(t, startSite("berlin", scheduler.Permanent(errors.New("out of paper"))))

		apitest.NoError(t, hub.PauseSchedule(scheduler.By(t.Context(), "night-shift", "migration"), "cleanup"))
		apitest.Enqueue(t, hub, trainJob, 0, scheduler.Requires("gpu", "a10"))
		apitest.Enqueue(t, hub, payrollJob, 0)
		for i := range 100 {
			apitest.Enqueue(t, hub, resizeJob, i, scheduler.In(time.Duration(i/25)*20*time.Second))
		}
		time.Sleep(80 * time.Second)
		apitest.Enqueue(t, hub, shelveJob, 0, scheduler.Requires("site", "lisbon"), scheduler.ForTenant("acme"))
		app.commands.Set(map[string]taskinfo.Summary{"dump": {CommandLine: "dump.sh --archive"}})
		time.Sleep(time.Minute)
		f(t, observer)
	})
}

func TestLongIncidents_ExplainedWithoutModel(t *testing.T) {
	withIncidents(t, func(t *testing.T, observer *scheduler.Scheduler) {
		a := newAdvisor(t, observer, ai.Config{})
		found, err := a.Findings(t.Context())
		apitest.NoError(t, err)
		lint := slices.IndexFunc(found, func(f ai.Finding) bool { return f.Schedule == "month-end" })
		for rule, task := range map[string]string{"worker_failing": "", "task_unschedulable": "train", "site_schedule_failed": ""} {
			i := slices.IndexFunc(found, func(f ai.Finding) bool { return f.Rule == rule && f.Task == task })
			if i < 0 || i > lint {
				t.Errorf("got %+v, want %s above lint", found, rule)
			}
		}
		wantResult(t, a, reader, "overview", `{}`, `"kind":"worker_failing"`, `!"rule":"worker_failing"`)

		const waits = `waiting: queue \"stockroom\" is paused`
		wantResult(t, a, ai.Caller{Tenant: "acme"}, "list_runs", `{"task": "shelve"}`, waits)
		wantResult(t, a, ai.Caller{Tenant: "other"}, "list_runs", `{"task": "shelve"}`, "!stockroom")

		failed := apitest.Collect(t, observer.Runs(t.Context(), scheduler.RunFilter{Schedule: "dump"}))[0].ID
		for _, subject := range []ai.Subject{{Run: failed}, {Task: "dump"}, {Schedule: "dump"}} {
			r, err := a.Analyze(t.Context(), subject)
			if err != nil || r.SinceLastSuccess == nil || !strings.Contains(fmt.Sprint(r.Text, r.Facts), "permission denied") {
				t.Fatalf("Analyze(%v) = %+v, %v; want a comparison and the cause", subject, r, err)
			}
			apitest.WantEqual(t, "change", r.SinceLastSuccess.Changes[0].String(), "command: dump.sh → dump.sh --archive")
			apitest.WantEqual(t, "first new line", r.SinceLastSuccess.NewLines[0], "switching to the role of [hidden]")
		}

		res := httptest.NewRecorder()
		handler := a.Handler(func(*http.Request) (ai.Caller, error) { return reader, nil })
		handler.ServeHTTP(res, httptest.NewRequest(http.MethodGet, "/analyze?schedule=dump", nil))
		if got := res.Body.String(); !strings.Contains(got, "the command") || regexp.MustCompile(`dump\.sh|switching`).MatchString(got) {
			t.Errorf("got %s, want the change without the command or log", got)
		}
	})
}
