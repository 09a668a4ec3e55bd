package effects_test

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker/remote"
)

var (
	ping    = scheduler.NewJob[string]("ping", scheduler.Timeout(time.Minute))
	longJob = scheduler.NewJob[time.Duration]("long", scheduler.Timeout(time.Hour))

	everyTwoMinutes = scheduler.Cron("*/2 * * * *")
	overlapping     = scheduler.Overlap(scheduler.OverlapAllow)
	noCatchUp       = scheduler.CatchUp{Policy: scheduler.CatchUpNone}
	fullCatchUp     = scheduler.CatchUp{Policy: scheduler.CatchUpAll}
)

// An installation is a node and its remote worker, whose data outlasts their releases.
type installation struct {
	*scheduler.Scheduler
	t     *testing.T
	dir   string
	ticks apitest.LineRecorder

	stopWorker func()
}

func newInstallation(t *testing.T) *installation {
	return &installation{t: t, dir: t.TempDir(), stopWorker: func() {}}
}

func (in *installation) pings() scheduler.Option {
	return scheduler.WithFunc(ping, func(ctx context.Context, name string) error {
		in.ticks.Add("%s%s", name, scheduler.Current(ctx).ScheduledAt().Format("15:04"))
		return nil
	})
}

func (in *installation) start(named bool, opts ...scheduler.Option) {
	in.t.Helper()
	in.Scheduler = startIn(in.t, in.dir, named, append(opts, scheduler.WithFunc(longJob, func(ctx context.Context, d time.Duration) error {
		clock.Sleep(ctx, d)
		return nil
	}))...)
}

func (in *installation) startWorker(opts ...scheduler.Option) {
	in.t.Helper()
	network := sim.NewNetwork(1, sim.LinkConfig{})
	stopServer := remotetest.Serve(in.t, network.Host("node"), "node:rpc", in.Scheduler)
	w, err := remote.NewWorker(remote.Config{
		Name: scheduler.NewRunID().String(), Addresses: []string{"passthrough:///node:rpc"}, Dial: remotetest.Dial(network.Host("worker")),
	}, append(opts, apitest.Quiet)...)
	apitest.NoError(in.t, err)

	ctx, cancel := context.WithCancel(context.WithoutCancel(in.t.Context()))
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) }) // it returns the cancellation
	in.stopWorker = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		stopServer()
	})
	in.t.Cleanup(in.stopWorker)
	time.Sleep(time.Second)
}

// drainUntil shuts the node down, which takes until d after the start of the test.
func (in *installation) drainUntil(d time.Duration) {
	in.t.Helper()
	apitest.Enqueue(in.t, in.Scheduler, longJob, time.Until(apitest.Epoch.Add(d)))
	time.Sleep(time.Second)
	ctx, cancel := context.WithTimeout(in.t.Context(), time.Hour)
	defer cancel()
	apitest.NoError(in.t, in.Shutdown(ctx))
}

// stopUntil stops the worker and the node until d after the start of the test.
func (in *installation) stopUntil(d time.Duration) {
	in.t.Helper()
	in.stopWorker()
	apitest.Shutdown(in.t, in.Scheduler)
	time.Sleep(time.Until(apitest.Epoch.Add(d)))
}

func (in *installation) wantTicks(want ...string) {
	in.t.Helper()
	time.Sleep(2 * time.Second)
	apitest.WantLines(in.t, "ticks", in.ticks.Take(), want...)
}

func TestLongDrain_CatchUpNoneFollowsEdition(t *testing.T) {
	declared := scheduler.WithSchedule("ping", everyTwoMinutes, ping.With(""), noCatchUp)
	for name, define := range map[string]func(in *installation, named bool){
		"declared": func(in *installation, named bool) { in.start(named, in.pings(), declared) },
		"declared before the edition changed": func(in *installation, named bool) {
			in.start(!named, in.pings(), declared)
			in.stopUntil(time.Second)
			in.start(named, in.pings(), declared)
		},
		"declared by a worker": func(in *installation, named bool) {
			in.start(!named)
			in.startWorker(withEdition(named, scheduler.WithApp("shop", 1), declared, in.pings())...)
			in.stopWorker()
		},
		"set": func(in *installation, named bool) {
			in.start(named, in.pings())
			apitest.NoError(in.t, in.Schedule(in.t.Context(), "ping", everyTwoMinutes, ping.With(""), noCatchUp))
		},
		"set again after the edition changed": func(in *installation, named bool) {
			for i, outcome := range []string{"created", "unchanged"} {
				if i > 0 {
					in.stopUntil(time.Second)
				}
				in.start(named == (i > 0), in.pings())
				results, err := scheduler.SchedulesOf(in.Scheduler).SetEach(in.t.Context(), []scheduler.ScheduleSpec{
					{ID: "ping", When: everyTwoMinutes, Call: ping.With(""), Options: []scheduler.ScheduleOption{noCatchUp}},
				})
				apitest.NoError(in.t, err)
				apitest.WantEqual(in.t, "outcome", results[0].Outcome, outcome)
			}
		},
		"set by a remote client": func(in *installation, named bool) {
			in.start(!named, in.pings())
			network := sim.NewNetwork(1, sim.LinkConfig{})
			defer remotetest.Serve(in.t, network.Host("node"), "node:rpc", in.Scheduler, remote.AllowSchedules())()
			cfg := remote.Config{Addresses: []string{"passthrough:///node:rpc"}, Dial: remotetest.Dial(network.Host("client"))}
			if named {
				cfg.Edition = 2027
			}
			client, err := remote.NewClient(cfg)
			apitest.NoError(in.t, err)
			defer client.Close()
			apitest.NoError(in.t, scheduler.SchedulesOf(client).Set(in.t.Context(), "ping", everyTwoMinutes, ping.With(""), noCatchUp))
		},
		"defined by fields": func(in *installation, named bool) {
			in.start(named, in.pings())
			apitest.NoError(in.t, in.DefineSchedule(in.t.Context(), "ping", 0, []byte(`{"cron": "*/2 * * * *", "task": "ping", "input": "", "catch_up": "none"}`)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inEditions(t, func(t *testing.T, named bool) {
				in := newInstallation(t)
				define(in, named)
				in.drainUntil(5 * time.Minute)
				in.start(false, in.pings())
				if named {
					in.wantTicks()
				} else {
					in.wantTicks("00:02")
				}
				time.Sleep(time.Minute)
				in.wantTicks("00:06")
			})
		})
	}
}

func TestDrain_EditionKeepsOtherTicks(t *testing.T) {
	run := func(name string, f func(in *installation)) {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { f(newInstallation(t)) }) })
	}
	declared := scheduler.WithSchedule("ping", everyTwoMinutes, ping.With(""), noCatchUp, overlapping)

	run("just before the restart", func(in *installation) {
		in.start(true, in.pings(), declared)
		in.drainUntil(4*time.Minute + 5*time.Second)
		in.start(true, in.pings(), declared)
		in.wantTicks("00:04")
	})
	run("another policy", func(in *installation) {
		in.start(true, in.pings(), scheduler.WithSchedule("ping", everyTwoMinutes, ping.With(""), scheduler.Overlap(scheduler.OverlapQueue(5))))
		in.drainUntil(5 * time.Minute)
		in.start(true, in.pings())
		in.wantTicks("00:02", "00:04")
	})
	run("format level 9", func(in *installation) {
		in.start(true, in.pings(), declared, apitest.WithMaxLevel(store.Level9))
		in.drainUntil(3 * time.Minute)
		in.start(true, in.pings())
		in.wantTicks("00:02")
	})
}

// deployWorker starts a release of the worker, which executes one run at a time.
func (in *installation) deployWorker(generation uint64, schedules ...scheduler.Option) {
	in.t.Helper()
	in.startWorker(append(schedules, scheduler.WithApp("shop", generation), scheduler.WithConcurrency(1), in.pings())...)
}

func TestLongWorkersSchedule_DeployedCatchUpPolicyDecides(t *testing.T) {
	allTicks := []string{"01:00", "02:00", "03:00"}
	for name, c := range map[string]struct {
		before, after scheduler.CatchUp
		trigger       scheduler.Trigger
		delay         time.Duration
		level         uint16
		want          []string
	}{
		"all to none":       {before: fullCatchUp, after: noCatchUp, trigger: hourly, delay: 20 * time.Second, level: store.Level10},
		"latest to all":     {after: fullCatchUp, trigger: hourly, delay: 20 * time.Second, level: store.Level10, want: allTicks},
		"and a new trigger": {after: fullCatchUp, trigger: scheduler.Cron("45 * * * *"), delay: time.Second, level: store.Level10, want: allTicks},
		"too late":          {after: fullCatchUp, trigger: hourly, delay: 40 * time.Second, level: store.Level10, want: allTicks[2:]},
		"format level 9":    {after: fullCatchUp, trigger: hourly, delay: time.Second, level: store.Level9, want: allTicks[2:]},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				in := newInstallation(t)
				in.start(false, apitest.WithMaxLevel(c.level))
				in.deployWorker(1, scheduler.WithSchedule("ping", hourly, ping.With(""), c.before))
				in.stopUntil(210 * time.Minute)

				in.start(false, apitest.WithMaxLevel(c.level))
				time.Sleep(c.delay)
				in.deployWorker(2, scheduler.WithSchedule("ping", c.trigger, ping.With(""), c.after))
				in.wantTicks(c.want...)
			})
		})
	}
}

// The node is back at 03:59:45, and the worker 25 seconds later.
func TestLongWorkersSchedule_HoldChangesNoOutcome(t *testing.T) {
	at := func(id, expr string, opts ...scheduler.RunOption) scheduler.Option {
		return scheduler.WithSchedule(id, scheduler.Cron(expr), ping.With(id, opts...), overlapping)
	}
	for name, c := range map[string]struct {
		declared scheduler.Option
		set      string // the cron expression of a schedule that is set at run time
		want     []string
	}{
		"next tick":           {declared: at("a", "0 * * * *"), want: []string{"a03:00", "a04:00"}},
		"later missed tick":   {at("a", "0 1 * * *"), "0 2 * * *", []string{"a01:00", "b02:00"}},
		"earlier missed tick": {at("a", "0 3 * * *"), "0 2 * * *", []string{"b02:00", "a03:00"}},
		"later tick on time":  {at("a", "0 1 * * *"), "0 4 * * *", []string{"a01:00", "b04:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				in := newInstallation(t)
				in.start(false)
				in.deployWorker(1, c.declared)
				if c.set != "" {
					apitest.NoError(t, in.Schedule(t.Context(), "b", scheduler.Cron(c.set), ping.With("b")))
				}
				in.stopUntil(4*time.Hour - 15*time.Second)

				in.start(false)
				time.Sleep(25 * time.Second)
				in.deployWorker(1, c.declared)
				in.wantTicks(c.want...)
			})
		})
	}

	for name, opt := range map[string]scheduler.RunOption{"expiry": scheduler.ExpireAfter(24 * time.Hour), "ordered queue": scheduler.InQueue("ordered")} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				in := newInstallation(t)
				in.start(false, ordered)
				in.deployWorker(1, at("a", "0 1 * * *", opt))
				in.stopUntil(2 * time.Hour)

				in.start(false, ordered)
				time.Sleep(time.Second)
				apitest.WantEqual(t, "pending runs", apitest.Live(t, in.Scheduler), 1)
			})
		})
	}
}
