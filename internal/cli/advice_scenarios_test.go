package cli_test

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/console"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/internal/reload"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/recovery"
	"github.com/escapement-go/scheduler/worker/remote"
)

// serve restarts the node with these files, as "escapement serve" would.
func (o *operator) serve(commandsFile, scheduleFile string) {
	o.Helper()
	o.stop()
	o.write("schedules.yaml", scheduleFile)
	read := func() ([]byte, error) { return []byte(commandsFile), nil }
	commands, err := reload.Load(o.ctx, reload.Config{Path: "commands.conf", Read: read, Logger: slog.New(slog.DiscardHandler)})
	apitest.NoError(o.T, err)
	o.start(commands.Option(), scheduler.WithApp("serve", 1), scheduler.WithScheduleFile("schedules.yaml"), scheduler.WithDataDir("data"))
}

func undeclaredSchedule(o *operator) {
	const kept = "owner: shop\nschedules:\n  - {id: kept, task: a, cron: '0 0 1 6 *'}\n"
	o.serve(requestsFile("a"), kept+"  - {id: old, task: a, cron: '0 0 1 6 *'}\n")
	o.serve(requestsFile("a"), kept)
	alert := o.wantAlert()
	o.follow("schedules delete", alert.Schedule+" -y")
	o.wantNoAlerts(time.Minute)
}

func undeclaredLimits(o *operator, limits, command, args string) {
	o.serve(requestsFile("a")+limits+"\n", "schedules: []\n")
	o.serve(requestsFile("a"), "schedules: []\n")
	o.wantAlert()
	o.follow(command, args)
	o.wantNoAlerts(time.Minute)
}

// backupReview is long enough for a node to look at its backup location again.
const backupReview = 11 * time.Minute

// startWithBackups restarts the node on a data directory, and changes its data.
func (o *operator) startWithBackups(dir string) {
	o.Helper()
	o.start(scheduler.WithDataDir(dir), scheduler.WithBackups("backups", 10*time.Minute, 100), scheduler.WithHandler(echo, apitest.Echoes))
	o.enqueuePending(1)
	time.Sleep(time.Minute)
}

func ignoredBackups(o *operator) {
	o.startWithBackups("lost")
	histories, err := recovery.ListBackups(o.ctx, "backups", recovery.Options{})
	apitest.NoError(o.T, err)
	o.startWithBackups("empty")
	o.wantAlert()
	o.stop()
	o.follow("restore", "backups restored --history "+histories[0].ID)
	o.startWithBackups("restored")

	o.advice = message.BackupShared // about the backups of the empty cluster
	alert := o.wantAlert()
	o.follow("backups delete", "backups -y "+alert.Subject)
	o.wantNoAlerts(backupReview)
}

func heldBackups(o *operator) {
	o.startWithBackups("data")
	at := time.Now().Format(time.RFC3339)
	o.startWithBackups("data")
	o.stop()
	o.run("restore backups earlier --at "+at, 0)
	o.startWithBackups("earlier")

	alert := o.wantAlert()
	o.follow("restore", "backups copy --copy --history "+alert.Subject)
	o.follow("backups release", "backups -y "+alert.Subject)
	o.wantNoAlerts(backupReview)
}

func sharedBackups(o *operator) {
	o.startWithBackups("data")
	other := apitest.Start(o.T, scheduler.WithDataDir("other"), scheduler.WithBackups("backups", 10*time.Minute, 100))
	time.Sleep(backupReview)
	alert := o.wantAlert()
	apitest.Shutdown(o.T, other)
	time.Sleep(backupReview)
	o.follow("backups list", "backups")
	o.follow("backups delete", "backups -y "+alert.Subject)
	o.wantNoAlerts(backupReview)
}

// The suggestion only shows the damage. Its alert ends when the file expires.
func corruptArchive(o *operator) {
	o.startWithBackups("data")
	o.startWithBackups("data")
	o.stop()
	o.write(disk.Glob(disk.Glob("backups", "*")[0], "*.log")[0], strings.Repeat("garbage", 100))
	o.startWithBackups("data")
	o.wantAlert()
	o.run("verify backups", 8, `\.log`)
	o.start(scheduler.WithDataDir("data"), scheduler.WithBackups("backups", 10*time.Minute, 1), scheduler.WithHandler(echo, apitest.Echoes))
	for range 3 {
		o.enqueuePending(1)
		time.Sleep(backupReview)
	}
	o.wantNoAlerts(0)
}

// lostQuorum stops two of three nodes. If wiped is set, they return without their data.
func lostQuorum(o *operator, wiped bool) {
	c := apitest.StartDiskCluster(o.T, func(string) []scheduler.Option { return nil })
	ctx, abort := context.WithCancel(o.ctx)
	var starting sync.WaitGroup
	defer starting.Wait()
	defer abort()
	c.Stop("b")
	c.Stop("c")
	for _, id := range []string{"b", "c"} {
		if wiped || id == "b" { // two silent nodes could still be a quorum
			apitest.NoError(o.T, os.RemoveAll(c.Dirs[id]))
			s := c.NewNode(id)
			c.Nodes[id] = s
			starting.Go(func() { _ = s.Start(ctx) }) // it waits for a leader
		}
	}
	time.Sleep(time.Minute)

	o.connect(c.Nodes["a"])
	o.wantAlert()
	abort()
	o.stop()
	o.follow("recover", c.Dirs["a"]+" recovered -y")
	o.start(scheduler.WithDataDir("recovered"))
	o.wantNoAlerts(time.Minute)
}

// repairable fails permanently unless its input is true or the task was repaired.
var repairable = scheduler.NewJob[bool]("repairable")

func repairableHandler(repaired *atomic.Bool) scheduler.Option {
	return scheduler.WithFunc(repairable, func(_ context.Context, works bool) error {
		if works || repaired.Load() {
			return nil
		}
		return scheduler.Permanent(errors.New("out of paper"))
	})
}

// pausedWorkflow pauses a workflow on failure. If held is set, an operator extends the pause.
func pausedWorkflow(o *operator, held bool) {
	var repaired atomic.Bool
	order := scheduler.NewJob[bool]("order", scheduler.PauseOnFailure(time.Hour))
	o.start(repairableHandler(&repaired), scheduler.WithFunc(order, func(ctx context.Context, works bool) error {
		repairable.Step(ctx, "tidy", true, scheduler.Finally())
		return apitest.ErrOf(repairable.Step(ctx, "print", works).Wait(ctx))
	}))
	id := o.run("runs enqueue order false", 0)
	time.Sleep(time.Minute)
	if held {
		o.run("runs pause "+id, 0)
	}
	o.wantAlert()
	repaired.Store(true)
	o.run("runs retry "+id, 0)
	o.wantNoAlerts(time.Minute)
}

// A lateResult is a scenario in which a worker is cut off until its lease has ended.
type lateResult struct {
	late   string        // whether its handler succeeds, fails, or outlasts the outage
	before []string      // subcommands of "runs" during the outage
	heir   time.Duration // how long a retry takes on another worker; 0 for no such worker
	remedy []string
}

func (l lateResult) run(o *operator) {
	pay := scheduler.NewTask[string, int]("pay", scheduler.AtMostOnce())
	var repeated atomic.Bool
	handler := scheduler.WithHandler(pay, func(ctx context.Context, late string) (int, error) {
		switch {
		case repeated.Swap(true):
			clock.Sleep(ctx, l.heir)
			return 2, ctx.Err()
		case late == "outlasts":
			<-ctx.Done()
			return 1, nil
		}
		time.Sleep(20 * time.Second)
		if late == "fails" {
			return 0, errors.New("declined")
		}
		return 1, nil
	})
	o.start()
	partition := remotetest.StartWorker(o.T, o.sched, handler)
	id := apitest.Enqueue(o.T, o.sched, pay, l.late).ID()
	time.Sleep(time.Second)

	partition(true)
	for _, action := range l.before {
		if action == "cancel" {
			apitest.NoError(o.T, o.sched.Cancel(o.ctx, id))
		}
	}
	time.Sleep(3 * time.Minute)
	for _, action := range l.before {
		switch action {
		case "resolve":
			apitest.NoError(o.T, apitest.ErrOf(o.sched.Resolve(o.ctx, id, 9)))
		case "retry":
			apitest.NoError(o.T, o.sched.RetryNow(o.ctx, id))
			remotetest.StartWorker(o.T, o.sched, handler)
		}
	}
	time.Sleep(10 * time.Second)
	partition(false)
	time.Sleep(2 * time.Minute)

	o.wantAlert()
	for _, action := range l.remedy {
		args := map[string]string{"resolve": " 1 -y", "cancel": " -y", "delete": " -y"}[action]
		o.run("runs "+action+" "+id.String()+args, 0)
	}
	o.wantNoAlerts(time.Minute)
}

func TestLongStatus_SuggestsOnlyWhatASitePermits(t *testing.T) {
	for access, suggestions := range map[console.HubAccess]int{console.HubNone: 0, console.HubRead: 1, console.HubOperate: 1} {
		t.Run(string(access), func(t *testing.T) {
			asOperator(t, "", func(o *operator) {
				o.start()
				network := sim.NewNetwork(1, sim.LinkConfig{})
				o.Cleanup(remotetest.Serve(o.T, network.Host("hub"), "hub:rpc", o.sched, remote.AcceptSites("")))
				hub := remote.Config{Name: "berlin", Addresses: []string{"passthrough:///hub:rpc"}, Dial: remotetest.Dial(network.Host("site"))}
				site := apitest.Start(o.T, remote.WithHub(hub), scheduler.WithDataDir("site"), repairableHandler(new(atomic.Bool)))
				apitest.NoError(o.T, console.GrantHub(site, access, console.Config{}))
				for range 20 {
					apitest.Enqueue(o.T, site, repairable, false)
				}
				time.Sleep(2 * time.Minute)

				apitest.WantEqual(o.T, "suggestions", o.runSuggestions(), suggestions)
				for _, command := range []string{"status", "overview"} {
					out := o.run(command, 0, `repairable keeps failing`)
					apitest.WantEqual(o.T, "names the flag", strings.Contains(out, "--hub-access"), access == console.HubNone)
				}

				apitest.Shutdown(o.T, site)
				time.Sleep(time.Minute)
				apitest.WantEqual(o.T, "suggestions while it is offline", o.runSuggestions(), 0)
			})
		})
	}
}

func TestLongStatus_RepairedTaskNoLongerKeepsFailing(t *testing.T) {
	asOperator(t, "", func(o *operator) {
		o.start(repairableHandler(new(atomic.Bool)))
		enqueue := func(n int, works bool) {
			for range n {
				apitest.Enqueue(o.T, o.sched, repairable, works)
				time.Sleep(time.Second)
			}
		}
		wantFailing := func() {
			o.Helper()
			time.Sleep(40 * time.Second)
			o.run("status --strict", 6, `repairable keeps failing`)
		}

		enqueue(20, false)
		wantFailing()
		apitest.WantEqual(o.T, "suggestions", o.runSuggestions(), 1)
		enqueue(1, true)
		wantFailing()
		enqueue(19, true)
		o.wantNoAlerts(40 * time.Second)

		// Successes between the failures of some inputs are no repair.
		time.Sleep(time.Hour)
		for range 20 {
			enqueue(1, false)
			enqueue(19, true)
		}
		wantFailing()
		o.wantNoAlerts(2 * time.Minute)
	})
}
