package from_test

// These tests check the guides' options with duplicates, hung handlers and outages.

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
	"github.com/escapement-go/scheduler/internal/test/migration"
	"github.com/escapement-go/scheduler/internal/test/sim"
	"github.com/escapement-go/scheduler/schedulertest"
	"github.com/escapement-go/scheduler/worker/remote"
)

// Each job outlasts two ticks, which are skipped. The third must enqueue it again.
func TestRiver_PeriodicRepeatsUniqueJob(t *testing.T) {
	setLocalZone(t, "UTC")
	task := scheduler.NewJob[int]("poll", migration.RiverTask(25)...)
	runGuide(t, riverOptions(databaseUp), func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(3*time.Minute + 15*time.Second)
		s.WantRuns(t, "poll", 3)
		s.WantRuns(t, "poll.tick", 9)
	}, scheduler.WithEdition(2027), migration.Periodic("poll.tick", "@every 20s", task.With(0, scheduler.Unique("feeds"))),
		scheduler.WithFunc(task, func(context.Context, int) error { time.Sleep(50 * time.Second); return nil }))
}

func TestRiver_PeriodicUsesLocalTime(t *testing.T) {
	setLocalZone(t, "Asia/Shanghai")
	task := scheduler.NewJob[int]("report", migration.RiverTask(25)...)
	runGuide(t, riverOptions(databaseUp), func(t *testing.T, s *schedulertest.Scheduler) {
		s.Advance(time.Hour + time.Second)
		s.WantRuns(t, "report", 1)
	}, scheduler.WithEdition(2027), migration.Periodic("report.tick", "0 9 * * *", task.With(0)),
		scheduler.WithFunc(task, func(context.Context, int) error { return nil }))
}

func TestLongRiver_DatabaseOutageUsesNoAttempt(t *testing.T) {
	const outage = 40 * time.Minute
	setLocalZone(t, "UTC")
	for name, fail := range map[string]func(context.Context) error{
		"refused": func(context.Context) error { return errOutage },
		"silent":  func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() },
	} {
		t.Run(name, func(t *testing.T) {
			query := func(ctx context.Context) error {
				if time.Since(apitest.Epoch) < outage {
					return fail(ctx)
				}
				return nil
			}
			task := scheduler.NewJob[int]("mail", migration.RiverTask(1)...)
			runGuide(t, riverOptions(query), func(t *testing.T, s *schedulertest.Scheduler) {
				apitest.Enqueue(t, s.Scheduler, task, 0)
				s.Advance(outage + 20*time.Second)
				s.WantRuns(t, "mail", 1)
			}, scheduler.WithEdition(2027), scheduler.WithFunc(task, func(ctx context.Context, _ int) error { return query(ctx) }))
		})
	}
}

func TestLongGuides_RetryHandlerThatIgnoresItsContext(t *testing.T) {
	for name, c := range map[string]struct {
		task  []scheduler.RunOption
		after time.Duration
	}{
		"River":    {migration.RiverTask(25), time.Hour},
		"Temporal": {TemporalActivity("orders", time.Minute), time.Minute},
		"asynq":    {append(AsynqTask(25), scheduler.HeartbeatTimeout(30*time.Minute)), 30 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			var release chan struct{}
			task := scheduler.NewJob[int]("fetch", c.task...)
			runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
				release = make(chan struct{})
				defer close(release)
				apitest.Enqueue(t, s.Scheduler, task, 0)
				s.Advance(c.after)
				s.WantRuns(t, "fetch", 0)
				s.Advance(time.Minute + time.Second)
				s.WantRuns(t, "fetch", 1)
			}, scheduler.WithEdition(2027), scheduler.WithFunc(task, func(ctx context.Context, _ int) error {
				if scheduler.Current(ctx).Attempt() == 1 {
					<-release
				}
				return nil
			}))
		})
	}
}

func TestAsynq_RemoteHandlerEnqueuesAfterItsTimeout(t *testing.T) {
	probe := scheduler.NewJob[int]("probe", append(AsynqTask(0), scheduler.Timeout(time.Second))...)
	runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
		remotetest.StartWorker(t, s.Scheduler, scheduler.WithEdition(2027), scheduler.WithFunc(probe, func(ctx context.Context, _ int) error {
			<-ctx.Done()
			return apitest.ErrOf(AsynqEnqueue(ctx, scheduler.Current(ctx).Client(), SendEmail.With(Email{User: 1})))
		}))
		apitest.Enqueue(t, s.Scheduler, probe, 0)
		s.Advance(2 * time.Second)
		s.WantRuns(t, SendEmail.Name(), 1)
	}, scheduler.WithEdition(2027), scheduler.WithFunc(SendEmail, sendEmail))
}

func TestLongAsynq_PatienceReleasesKeyOfLostWorker(t *testing.T) {
	probe := scheduler.NewJob[int]("probe", slices.Concat(AsynqTask(0), []scheduler.RunOption{scheduler.Unique("site")})...)
	for patience, held := range map[time.Duration]time.Duration{0: 2 * time.Minute, 10 * time.Second: 10 * time.Second} {
		runGuide(t, nil, func(t *testing.T, s *schedulertest.Scheduler) {
			network := sim.NewNetwork(1, sim.LinkConfig{})
			disconnect := remotetest.Serve(t, network.Host("node"), "node:rpc", s.Scheduler)
			var started atomic.Bool
			w, err := remote.NewWorker(remote.Config{Addresses: []string{"passthrough:///node:rpc"}, Dial: remotetest.Dial(network.Host("worker")), Patience: patience},
				apitest.Quiet, scheduler.WithEdition(2027),
				scheduler.WithFunc(probe, func(ctx context.Context, _ int) error { started.Store(true); <-ctx.Done(); return ctx.Err() }))
			apitest.NoError(t, err)
			ctx, stop := context.WithCancel(t.Context())
			var running sync.WaitGroup
			running.Go(func() { _ = w.Run(ctx) }) // it cannot report its result
			defer running.Wait()
			defer stop()

			apitest.Enqueue(t, s.Scheduler, probe, 0)
			s.Advance(time.Second)
			apitest.WantEqual(t, "started", started.Load(), true)
			disconnect()
			s.Advance(held - time.Second)
			apitest.WantErr(t, "Enqueue during the lease", apitest.ErrOf(probe.Enqueue(ctx, s, 0)), scheduler.ErrConflict)
			s.Advance(11 * time.Second)
			apitest.Enqueue(t, s.Scheduler, probe, 0)
		}, scheduler.WithEdition(2027), scheduler.WithTasks("probe"))
	}
}
