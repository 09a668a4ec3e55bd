// Command generate writes one fixture into the current directory. See generate.sh.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
)

var (
	ctx, _  = context.WithTimeout(context.Background(), time.Minute)
	kind    = os.Args[1]
	holding atomic.Int32 // hold handlers that have checkpointed
)

func main() {
	var s, lagging *scheduler.Scheduler
	switch kind {
	case "cluster":
		s, lagging = startCluster()
	case "killed-bolt":
		s = start("data", append(handlers(), boltLog)...)
	default:
		s = start("data", handlers()...)
	}
	check(s.Schedule(ctx, "edited", scheduler.Cron("0 9 2 * *"), echo.With("edited manually")))

	// After a kill, the second phase is only in the log.
	workload(s, "first")
	if lagging != nil {
		check(lagging.Shutdown(ctx))
	}
	if kind == "killed-early" { // leaves both phases in the log; RetryNow would force a flush
		check(s.PauseQueue(ctx, "limited"))
		must(flaky.EnqueueMany(ctx, s, []string{"revived", "revived"}, scheduler.InQueue("limited")))
	} else {
		must(s.Await(ctx, must(s.Enqueue(ctx, email.With(nil, scheduler.ExpireAfter(time.Millisecond))))))
		reviveAroundFlush(s)
	}
	workload(s, "second")
	check(os.WriteFile("snapshot.json", must(json.Marshal(must(takeSnapshot(ctx, s)))), 0o600))

	switch kind {
	case "clean":
		check(s.Shutdown(ctx))
	case "backup":
		check(s.Backup(ctx, must(os.Create("backup"))))
		check(s.Shutdown(ctx))
		check(os.RemoveAll("data"))
	case "encrypted": // leaves only the periodic backups
		check(s.Shutdown(ctx))
		check(os.RemoveAll("data"))
	case "cluster":
		check(s.Backup(ctx, io.Discard)) // the members' databases are now at different indexes
		fallthrough
	default:
		check(syscall.Kill(os.Getpid(), syscall.SIGKILL))
		time.Sleep(time.Minute)
	}
}

// reviveAroundFlush retries one failed run before a flush to disk and one after.
func reviveAroundFlush(s *scheduler.Scheduler) {
	runs := must(flaky.EnqueueMany(ctx, s, []string{"revived", "revived"}, scheduler.InQueue("limited"), scheduler.Retry(scheduler.Backoff{Attempts: 1})))
	for _, r := range runs {
		must(s.Await(ctx, r.ID()))
	}
	check(s.PauseQueue(ctx, "limited"))
	check(s.RetryNow(ctx, runs[0].ID()))
	check(s.Backup(ctx, io.Discard))
	check(s.RetryNow(ctx, runs[1].ID()))
}

func handlers() []scheduler.Option {
	return slices.Concat(declarations(), releaseOptions(), []scheduler.Option{
		scheduler.WithConcurrency(32), scheduler.WithTasks(email.Name()),
		scheduler.WithHandler(echo, func(_ context.Context, in string) (string, error) { return in, nil }),
		scheduler.WithHandler(flaky, func(context.Context, string) (string, error) { return "", errors.New("service unavailable") }),
		scheduler.WithHandler(hold, func(ctx context.Context, _ string) (string, error) {
			check(scheduler.Current(ctx).Checkpoint("halfway"))
			holding.Add(1)
			<-ctx.Done()
			return "", ctx.Err()
		}),
	})
}

func start(dir string, opts ...scheduler.Option) *scheduler.Scheduler {
	s := must(scheduler.New(append(opts,
		scheduler.WithDataDir(dir), scheduler.WithDrainTimeout(100*time.Millisecond), scheduler.WithLogger(slog.New(slog.DiscardHandler)))...))
	check(s.Start(ctx))
	return s
}

// startCluster starts the nodes a, b and c. Only a has handlers.
func startCluster() (a, c *scheduler.Scheduler) {
	var peers []cluster.Peer
	for _, id := range []string{"a", "b", "c"} {
		l := must(net.Listen("tcp", "127.0.0.1:0"))
		peers = append(peers, cluster.Peer{ID: id, Address: l.Addr().String()})
		check(l.Close())
	}

	var nodes [3]*scheduler.Scheduler
	var wg sync.WaitGroup
	for i, p := range peers {
		opts := []scheduler.Option{withCluster(cluster.Config{ID: p.ID, Bind: p.Address, Peers: peers})}
		if i == 0 {
			opts = append(opts, handlers()...)
		}
		wg.Go(func() { nodes[i] = start(p.ID, opts...) })
	}
	wg.Wait()
	return nodes[0], nodes[2]
}

// workload leaves runs and schedules in every state, and returns once idle.
func workload(s *scheduler.Scheduler, phase string) {
	enqueue := func(call scheduler.Call) scheduler.RunID { return must(s.Enqueue(ctx, call)) }
	once := scheduler.Retry(scheduler.Backoff{Attempts: 1})
	held := holding.Load()

	// Finished runs.
	must(s.Await(ctx, enqueue(echo.With("succeeded", scheduler.Meta("phase", phase), scheduler.ForTenant("acme"), scheduler.Priority(scheduler.High)))))
	must(s.Await(ctx, enqueue(echo.With("unique", scheduler.Unique(phase), scheduler.UniqueFor(24*time.Hour)))))
	must(s.Await(ctx, enqueue(flaky.With("failed", once))))
	check(s.Cancel(ctx, enqueue(echo.With("canceled", scheduler.In(time.Hour)))))

	// Pending runs. The retrying one started in time, so it must not expire.
	enqueue(email.With(map[string]string{"To": phase + "@example.com"}))
	enqueue(echo.With("delayed", scheduler.In(time.Minute)))
	enqueue(hold.With("running"))
	retrying := enqueue(flaky.With("retrying", scheduler.ExpireAfter(5*time.Second),
		scheduler.Retry(scheduler.Backoff{Initial: time.Minute, Jitter: 0.01, Attempts: scheduler.Unlimited})))
	await(func() bool { return must(s.Get(ctx, retrying)).Failures == 1 })

	// Schedules with ledger rows and versions.
	check(s.SetCalendar(ctx, phase, scheduler.Days("2020-01-01")))
	monthly := scheduler.Cron("0 3 1 * *", scheduler.Zone("Europe/Berlin"), scheduler.Except(scheduler.NamedCalendar(phase)))
	check(s.Schedule(ctx, phase+"-interval", scheduler.Every(10*time.Millisecond), echo.With("tick"), scheduler.MaxRuns(1)))
	check(s.Schedule(ctx, phase+"-paused", monthly, echo.With("v1"), scheduler.Paused()))
	check(s.Schedule(ctx, phase+"-paused", monthly, echo.With("v2"), scheduler.Paused()))
	check(s.Schedule(ctx, phase+"-deleted", monthly, echo.With("deleted")))
	check(s.DeleteSchedule(ctx, phase+"-deleted"))

	// One backfilled tick is running. Two more and a manual start wait behind it.
	id := phase + "-backfill"
	check(s.Schedule(ctx, id, monthly, hold.With("backfill"), scheduler.Overlap(scheduler.OverlapQueue(5))))
	year, month, _ := time.Now().Date()
	must(s.Backfill(ctx, id, time.Date(year, month-2, 0, 0, 0, 0, 0, time.UTC), time.Now(), 0))
	await(func() bool { return holding.Load() == held+2 })
	must(runNow(s, ctx, id))

	await(func() bool {
		for r := range s.Runs(ctx, scheduler.RunFilter{}) {
			if r.Schedule == phase+"-interval" && r.State == scheduler.Succeeded {
				return true
			}
		}
		return false
	})
	startWorkflows(s, phase)
}

func await(done func() bool) {
	for !done() {
		check(ctx.Err())
		time.Sleep(time.Millisecond)
	}
}

func must[T any](v T, err error) T {
	check(err)
	return v
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
