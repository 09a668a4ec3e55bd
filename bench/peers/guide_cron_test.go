package main

// These tests compare the migration guides' options with robfig/cron and gocron.
// Both sides run in virtual time.

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-co-op/gocron/v2"
	"github.com/robfig/cron/v3"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/migration"
)

const cronZone = "Europe/Berlin"

// A cronLibrary starts a scheduler with one job. stop shuts it down gracefully.
type cronLibrary func(t *testing.T, dir, expr string, job func() error) (stop func())

func cronLocation(t *testing.T) *time.Location {
	zone, err := time.LoadLocation(cronZone)
	noError(t, err)
	return zone
}

func realRobfig(wrappers ...cron.JobWrapper) cronLibrary {
	return func(t *testing.T, _, expr string, job func() error) func() {
		c := cron.New(cron.WithLocation(cronLocation(t)), cron.WithChain(wrappers...))
		_, err := c.AddFunc(expr, func() { _ = job() }) // its jobs cannot return errors
		noError(t, err)
		c.Start()
		return func() { <-c.Stop().Done() }
	}
}

// realGocron uses the cron expression if definition is nil.
func realGocron(definition gocron.JobDefinition, opts ...gocron.JobOption) cronLibrary {
	return func(t *testing.T, _, expr string, job func() error) func() {
		s, err := gocron.NewScheduler(gocron.WithLocation(cronLocation(t)))
		noError(t, err)
		when := definition
		if when == nil {
			when = gocron.CronJob(expr, false)
		}
		_, err = s.NewJob(when, gocron.NewTask(job), opts...)
		noError(t, err)
		s.Start()
		return func() { _ = s.Shutdown() } // fails if a job outlasts the timeout
	}
}

func portedCron(opts []scheduler.Option, schedule []scheduler.ScheduleOption) cronLibrary {
	return func(t *testing.T, dir, expr string, job func() error) func() {
		_, stop := runPort(t, slices.Concat(opts, []scheduler.Option{
			scheduler.WithDataDir(dir),
			scheduler.WithCron("job", expr, func(context.Context) error { return job() }, schedule...),
		})...)
		return stop
	}
}

func portedRobfig(extra ...scheduler.ScheduleOption) cronLibrary {
	return portedCron(migration.RobfigOptions("app", 1), slices.Concat(migration.RobfigSchedule, extra))
}

func portedGocron(extra ...scheduler.ScheduleOption) cronLibrary {
	return portedCron(migration.GocronOptions("app", 1), slices.Concat(migration.GocronSchedule, extra))
}

// A cronScenario runs one job for uptime. With a downtime, it then does so again.
type cronScenario struct {
	expr             string
	day              int // of the year 2000, from 0; it begins at 00:00:01 UTC
	took             time.Duration
	err              error
	uptime, downtime time.Duration
}

// The days on which the clocks change in cronZone, at 01:00 UTC.
const springDay, fallDay = 85, 302

// run returns the job's starts before each shutdown, and the last shutdown's duration.
func (c cronScenario) run(t *testing.T, library cronLibrary) (starts []string, shutdown time.Duration) {
	t.Setenv("TZ", cronZone)
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		serve := func() {
			end := time.Now().Add(c.uptime)
			stop := library(t, dir, c.expr, func() error {
				mu.Lock()
				if now := time.Now(); now.Before(end) {
					starts = append(starts, now.UTC().Format(time.Stamp))
				}
				mu.Unlock()
				time.Sleep(c.took)
				return c.err
			})
			time.Sleep(time.Until(end))
			stop()
			shutdown = time.Since(end).Round(time.Second)
		}

		time.Sleep(time.Duration(c.day)*day + time.Second)
		serve()
		if c.downtime > 0 {
			time.Sleep(c.downtime)
			serve()
		}
		time.Sleep(day) // abandoned jobs return
	})
	return starts, shutdown
}

func (c cronScenario) wantSameStarts(t *testing.T, peer, port cronLibrary) {
	want, _ := c.run(t, peer)
	got, _ := c.run(t, port)
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the port started at %q, and the original at %q", got, want)
	}
}

func TestCronGuides_StartTheSameJobs(t *testing.T) {
	for name, c := range map[string]cronScenario{
		"local time":    {expr: "0 3 * * *", uptime: 4 * time.Hour},
		"interval":      {expr: "@every 90s", uptime: 10 * time.Minute},
		"errors":        {expr: "* * * * *", err: errOutage, uptime: time.Hour},
		"fifty at once": {expr: "* * * * *", took: 50 * time.Minute, uptime: time.Hour},
		"missed ticks":  {expr: "*/10 * * * *", uptime: 15 * time.Minute, downtime: time.Hour},
		"deploy":        {expr: "*/10 * * * *", took: 25 * time.Second, uptime: 10 * time.Minute, downtime: time.Minute},
	} {
		t.Run("robfig/"+name, func(t *testing.T) { c.wantSameStarts(t, realRobfig(), portedRobfig()) })
		t.Run("gocron/"+name, func(t *testing.T) { c.wantSameStarts(t, realGocron(nil), portedGocron()) })
	}
}

func TestCronGuides_MapOtherModes(t *testing.T) {
	slow := cronScenario{expr: "* * * * *", took: 150 * time.Second, uptime: 10 * time.Minute}
	spring := cronScenario{expr: "30 2 * * *", day: springDay, uptime: 3 * time.Hour}
	gap := cronScenario{expr: "30 2,4 * * *", day: springDay, uptime: 3 * time.Hour}
	drain := cronScenario{expr: "* * * * *", took: 320 * time.Second, uptime: time.Minute, downtime: time.Second}
	fall := cronScenario{expr: "30 2 * * *", day: fallDay, uptime: 3 * time.Hour}
	skip, queue := scheduler.Overlap(scheduler.OverlapSkip), scheduler.Overlap(scheduler.OverlapQueue(1000))
	daily := gocron.DailyJob(1, gocron.NewAtTimes(gocron.NewAtTime(2, 30, 0)))

	// DelayIfStillRunning waits for a mutex, which would stop virtual time.
	for name, c := range map[string]struct {
		scenario   cronScenario
		peer, port cronLibrary
	}{
		"SkipIfStillRunning":   {slow, realRobfig(cron.SkipIfStillRunning(cron.DiscardLogger)), portedRobfig(skip)},
		"LimitModeReschedule":  {slow, realGocron(nil, gocron.WithSingletonMode(gocron.LimitModeReschedule)), portedGocron(skip)},
		"LimitModeWait":        {slow, realGocron(nil, gocron.WithSingletonMode(gocron.LimitModeWait)), portedGocron(queue)},
		"WithLimitedRuns":      {slow, realGocron(nil, gocron.WithLimitedRuns(3)), portedGocron(scheduler.MaxRuns(3))},
		"DailyJob in spring":   {spring, realGocron(daily), portedGocron(scheduler.DST(scheduler.DSTShift))},
		"robfig skipped time":  {gap, realRobfig(), portedRobfig(scheduler.DST(scheduler.DSTSkip))},
		"gocron skipped time":  {gap, realGocron(nil), portedGocron(scheduler.DST(scheduler.DSTSkip))},
		"ticks during Stop":    {drain, realRobfig(), portedRobfig()},
		"gocron repeated time": {fall, realGocron(nil), portedGocron()},
		"robfig repeated time": {fall, realRobfig(), portedRobfig(scheduler.DST(scheduler.DSTBoth))},
	} {
		t.Run(name, func(t *testing.T) { c.scenario.wantSameStarts(t, c.peer, c.port) })
	}
}

// The guide lists this difference.
func TestGocronGuide_RunsInRepeatedHour(t *testing.T) {
	hourly := cronScenario{expr: "30 * * * *", day: fallDay, uptime: 3 * time.Hour}
	peer, _ := hourly.run(t, realGocron(nil))
	port, _ := hourly.run(t, portedGocron())
	wantEqual(t, "gocron's starts", len(peer), 2)
	wantEqual(t, "the port's starts", len(port), 3)
}

// The guide lists this difference.
func TestGocronGuide_MaxRunsOutlastsRestart(t *testing.T) {
	restarted := cronScenario{expr: "* * * * *", uptime: 5 * time.Minute, downtime: time.Minute}
	peer, _ := restarted.run(t, realGocron(nil, gocron.WithLimitedRuns(1)))
	port, _ := restarted.run(t, portedGocron(scheduler.MaxRuns(1)))
	wantEqual(t, "gocron's starts", len(peer), 2)
	wantEqual(t, "the port's starts", len(port), 1)
}

func TestCronGuides_WaitAsLongAtShutdown(t *testing.T) {
	for name, c := range map[string]struct {
		took, grace time.Duration
		peer, port  cronLibrary
	}{
		"robfig":           {30 * time.Minute, 0, realRobfig(), portedRobfig()},
		"gocron":           {9 * time.Second, 0, realGocron(nil), portedGocron()},
		"gocron times out": {time.Minute, 2 * time.Second, realGocron(nil), portedGocron()},
	} {
		t.Run(name, func(t *testing.T) {
			scenario := cronScenario{expr: "* * * * *", took: c.took, uptime: time.Minute}
			_, want := scenario.run(t, c.peer)
			_, got := scenario.run(t, c.port)
			wantEqual(t, "shutdown", got, want+c.grace)
		})
	}
}
