package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/test/apitest"
	"github.com/escapement-go/scheduler/internal/test/apitest/remotetest"
)

// shardWork sleeps for its input and returns its shard as "index/count".
var shardWork = scheduler.NewTask[time.Duration, string]("work")

type shardResults = []scheduler.ShardResult[string]

func doWork(ctx context.Context, d time.Duration) (string, error) {
	select {
	case <-time.After(d):
		index, count := scheduler.Current(ctx).Shard()
		return fmt.Sprintf("%d/%d", index, count), nil
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}

func workerOptions(id string) []scheduler.Option {
	return []scheduler.Option{
		scheduler.WithHandler(shardWork, doWork), scheduler.WithConcurrency(2), apitest.TinyRunCache,
		scheduler.WithLabel("name", id), scheduler.WithResource("gpu", 1),
	}
}

// wantValues waits for a broadcast and checks its values, with "lost" for a lost shard.
func wantValues(t *testing.T, f scheduler.Future[shardResults], want ...string) (workers []string) {
	t.Helper()
	results, err := f.Wait(apitest.Context(t))
	if err != nil {
		t.Errorf("Wait: %v", err)
	}
	var got []string
	for _, r := range results {
		if r.Lost {
			r.Value += "lost"
		}
		got, workers = append(got, r.Value), append(workers, r.Worker)
	}
	apitest.WantLines(t, "values", got, want...)
	return workers
}

func wantReason(t *testing.T, s *scheduler.Scheduler, id scheduler.RunID, want string) {
	t.Helper()
	if e, err := s.Explain(t.Context(), id); err != nil || !strings.HasSuffix(e.Reason, want) {
		t.Errorf("Explain = %q, %v, want suffix %q", e.Reason, err, want)
	}
}

func TestLongBroadcast_RunsOnEveryMatchingWorker(t *testing.T) {
	apitest.RunSimCluster(t, workerOptions, func(c *apitest.SimCluster) {
		t, s, all := c.T, c.Nodes[c.Followers()[0]], scheduler.Broadcast(shardWork, scheduler.FailIfLost)

		// The coordinating run must not hold the only GPU while its shard needs it.
		f := apitest.Enqueue(t, s, all, time.Second, scheduler.Uses("gpu", 1), scheduler.TotalTimeout(5*time.Second))
		apitest.WantLines(t, "workers", wantValues(t, f, "0/3", "1/3", "2/3"), "a", "b", "c")

		f = apitest.Enqueue(t, s, all, time.Second, scheduler.Requires("name", "a", "c"))
		time.Sleep(time.Second / 2)
		wantReason(t, s, f.ID(), `"shard 0 on a" and 1 more`)
		apitest.WantLines(t, "workers", wantValues(t, f, "0/2", "1/2"), "a", "c")

		wantReason(t, s, apitest.Enqueue(t, s, all, 0, scheduler.Requires("name", "z")).ID(), "the run requires: name = z")
		if got, err := apitest.Enqueue(t, s, shardWork, 0).Wait(t.Context()); got != "0/1" {
			t.Errorf("shard of an ordinary run = %q, %v, want 0/1", got, err)
		}
	})
}

// waitForRunning blocks until n runs that match f are running. Shards start after no
// fixed delay, because a broadcast first waits for workers that are still connecting.
func waitForRunning(t *testing.T, s *scheduler.Scheduler, f scheduler.RunFilter, n int) {
	t.Helper()
	for ctx := apitest.Context(t); ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
		running := 0
		for r, err := range s.Runs(t.Context(), f) {
			apitest.NoError(t, err)
			if r.State == scheduler.Running {
				running++
			}
		}
		if running == n {
			return
		}
	}
	t.Fatalf("timed out waiting for %d running runs", n)
}

func TestLongBroadcast_AppliesPolicyWhenLeaderIsKilled(t *testing.T) {
	slotPerBroadcast := func(id string) []scheduler.Option {
		return append(workerOptions(id), scheduler.WithConcurrency(4))
	}
	apitest.RunSimCluster(t, slotPerBroadcast, func(c *apitest.SimCluster) {
		t, victim, s := c.T, c.Leader(), c.Nodes[c.Followers()[0]]
		start := func(policy scheduler.BroadcastPolicy, opts ...scheduler.RunOption) scheduler.Future[shardResults] {
			return apitest.Enqueue(t, s, scheduler.Broadcast(shardWork, policy), 3*time.Second, opts...)
		}
		running := func(f scheduler.Future[shardResults]) scheduler.Future[shardResults] {
			waitForRunning(t, s, scheduler.RunFilter{Parent: f.ID()}, 3)
			return f
		}
		once := running(start(scheduler.ReassignIfLost, apitest.ExactBackoff(time.Second, 1)))
		failing := running(start(scheduler.FailIfLost))
		skipping := running(start(scheduler.SkipIfLost))
		reassigning := running(start(scheduler.ReassignIfLost))
		c.Kill(victim)

		// A broadcast that starts during the failover includes exactly the survivors.
		wantValues(t, start(scheduler.FailIfLost), "0/2", "1/2")

		want := []string{"0/3", "1/3", "2/3"}
		if workers := wantValues(t, reassigning, want...); slices.Contains(workers, victim) {
			t.Errorf("workers = %v, want none to be %s", workers, victim)
		}
		skipped := slices.Clone(want)
		skipped[slices.Index(c.IDs, victim)] = "lost"
		apitest.WantLines(t, "workers", wantValues(t, skipping, skipped...), c.IDs...)
		for name, f := range map[string]scheduler.Future[shardResults]{"FailIfLost": failing, "single attempt": once} {
			if _, err := f.Wait(apitest.Context(t)); !strings.Contains(fmt.Sprint(err), "on "+victim+`": worker lost`) {
				t.Errorf("%s: Wait = %v, want the lost worker's name", name, err)
			}
		}

		apitest.NoError(t, c.NewNode(victim, cluster.Config{Peers: c.Peers()}).Start(t.Context()))
		if err := s.RetryNow(t.Context(), failing.ID()); err != nil {
			t.Error(err)
		}
		apitest.WantLines(t, "workers after the retry", wantValues(t, failing, want...), c.IDs...)
		if got := apitest.Get(t, s, failing.ID()).Steps; got != 5 {
			t.Errorf("steps = %d, want 5: the selection, three shards and one repetition", got)
		}
	})
}

// A shard that has not started is safe to reassign, even if it has a single attempt.
func TestLongBroadcast_AppliesPolicyToPendingShards(t *testing.T) {
	for _, policy := range []scheduler.BroadcastPolicy{scheduler.FailIfLost, scheduler.SkipIfLost, scheduler.ReassignIfLost} {
		t.Run(string(policy), func(t *testing.T) {
			var calls atomic.Int32
			hold := scheduler.NewTask[time.Duration, string]("hold")
			apitest.RunSimCluster(t, func(id string) []scheduler.Option {
				return []scheduler.Option{
					scheduler.WithConcurrency(1), scheduler.WithLabel("name", id), scheduler.WithHandler(hold, doWork),
					scheduler.WithHandler(shardWork, func(ctx context.Context, d time.Duration) (string, error) {
						calls.Add(1)
						return doWork(ctx, d)
					}),
				}
			}, func(c *apitest.SimCluster) {
				t, victim, s := c.T, c.Leader(), c.Nodes[c.Followers()[0]]
				apitest.Enqueue(t, s, hold, time.Hour, scheduler.Requires("name", victim))
				waitForRunning(t, s, scheduler.RunFilter{}, 1)
				f := apitest.Enqueue(t, s, scheduler.Broadcast(shardWork, policy), 3*time.Second, apitest.ExactBackoff(time.Second, 1))
				waitForRunning(t, s, scheduler.RunFilter{Parent: f.ID()}, 2)
				c.Kill(victim)

				want, wantCalls := []string{"0/3", "1/3", "2/3"}, int32(2)
				switch policy {
				case scheduler.FailIfLost:
					_, err := f.Wait(apitest.Context(t))
					if !strings.Contains(fmt.Sprint(err), "on "+victim+`": worker lost`) {
						t.Errorf("Wait = %v, want the lost worker's name", err)
					}
				case scheduler.SkipIfLost:
					want[slices.Index(c.IDs, victim)] = "lost"
					wantValues(t, f, want...)
				case scheduler.ReassignIfLost:
					wantValues(t, f, want...)
					wantCalls = 3
				}
				apitest.WantEqual(t, "handler calls", calls.Load(), wantCalls)
			})
		})
	}
}

func TestBroadcast_WorksAsStepWithOnlyRemoteWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithConcurrency(scheduler.NoWorkers))
		flow := scheduler.NewTask[time.Duration, shardResults]("flow")
		delay := scheduler.NewTask[time.Duration, time.Duration]("delay")
		remotetest.StartWorker(t, s, scheduler.WithHandler(shardWork, doWork),
			scheduler.WithHandler(delay, func(_ context.Context, d time.Duration) (time.Duration, error) { return d, nil }),
			scheduler.WithWorkflow(flow, func(ctx context.Context, d time.Duration) (scheduler.Future[shardResults], error) {
				return scheduler.Broadcast(shardWork, scheduler.SkipIfLost).From(ctx, "all", delay.Step(ctx, "delay", d)), nil
			}))
		partition := remotetest.StartWorker(t, s, scheduler.WithHandler(shardWork, doWork))

		for _, tc := range []struct {
			outage time.Duration
			want   string
		}{{3 * time.Second, "1/2"}, {time.Minute, "lost"}} {
			f := apitest.Enqueue(t, s, flow, 2*time.Second)
			time.Sleep(time.Second)
			partition(true)
			time.Sleep(tc.outage)
			partition(false)
			wantValues(t, f, "0/2", tc.want)
		}
		time.Sleep(time.Minute) // the worker reconnects, so that it can stop cleanly
	})
}

func TestBroadcast_DetectsLossDuringBackoff(t *testing.T) {
	var calls atomic.Int32
	apitest.RunSimCluster(t, func(id string) []scheduler.Option {
		return []scheduler.Option{scheduler.WithHandler(shardWork, func(ctx context.Context, d time.Duration) (string, error) {
			if calls.Add(1); id == "b" {
				return "", errors.New("disk full")
			}
			return doWork(ctx, d)
		})}
	}, func(c *apitest.SimCluster) {
		t, s, all := c.T, c.Nodes["a"], scheduler.Broadcast(shardWork, scheduler.SkipIfLost)
		_, err := apitest.Enqueue(t, s, all, 0, apitest.ExactBackoff(time.Second, 2)).Wait(t.Context())
		if !strings.Contains(fmt.Sprint(err), `"shard 1 on b": disk full`) || calls.Load() != 4 {
			t.Errorf("got %v after %d calls, want b's error after 4", err, calls.Load())
		}

		f := apitest.Enqueue(t, s, all, 0, apitest.ExactBackoff(time.Hour, 2))
		time.Sleep(time.Second)
		c.Stop("b")
		wantValues(t, f, "0/3", "lost", "2/3")
	})
}

func TestBroadcast_IsAvailableInScheduleDefinitions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(shardWork, doWork), scheduler.WithNodeID("a"))
		const joined = `[{"worker":"a","value":"0/1"}]`
		for _, tc := range []struct{ patch, want string }{
			{`{"cron": "0 3 * * *", "task": "work", "broadcast": "skip_if_lost"}`, joined},
			{`{"priority": "high"}`, joined},
			{`{"broadcast": null}`, `"0/1"`},
			{`{"steps": [{"name": "all", "task": "work", "broadcast": "fail_if_lost"}]}`, joined},
		} {
			apitest.NoError(t, s.DefineSchedule(t.Context(), "nightly", 0, []byte(tc.patch)))
			id, err := s.RunNow(t.Context(), "nightly")
			if err != nil {
				t.Fatal(err)
			}
			if r, err := s.Await(apitest.Context(t), id); string(r.Result) != tc.want {
				t.Errorf("after %s: result = %s, %v (%s), want %s", tc.patch, r.Result, err, r.Error, tc.want)
			}
		}
		wantConflict(t, s.DefineSchedule(t.Context(), "nightly", 0, []byte(`{"broadcast": "skip_if_lost"}`)))
	})
}

func TestBroadcast_CombinesWithQueueLimitsAndMiddleware(t *testing.T) {
	onNewGoroutine := func(ctx context.Context, next func(context.Context) error) error {
		done := make(chan error)
		go func() { done <- next(ctx) }()
		return <-done
	}
	for name, opt := range map[string]scheduler.Option{
		"limits":     scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Limit: 1, KeyLimit: 1, MaxActive: 1}),
		"ordered":    scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Ordered: true}),
		"middleware": scheduler.WithMiddleware(onNewGoroutine),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := apitest.Start(t, scheduler.WithHandler(shardWork, doWork), scheduler.WithConcurrency(1), opt)
				all := scheduler.Broadcast(shardWork, scheduler.FailIfLost)
				first := apitest.Enqueue(t, s, all, time.Second, scheduler.Key("k"))
				second := apitest.Enqueue(t, s, all, time.Second, scheduler.Key("k"))
				wantValues(t, first, "0/1")
				wantValues(t, second, "0/1")
			})
		})
	}
}

func wantConflict(t *testing.T, err error) {
	t.Helper()
	if !errors.As(err, new(*scheduler.OptionConflictError)) {
		t.Errorf("got %v, want an OptionConflictError", err)
	}
}

func TestBroadcast_RejectsInvalidUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(shardWork, doWork), apitest.WithMaxLevel(1))
		all := scheduler.Broadcast(shardWork, scheduler.SkipIfLost)

		_, err := scheduler.Broadcast(shardWork, "").Enqueue(t.Context(), s, 0)
		apitest.WantErr(t, "empty policy", err, scheduler.ErrInvalid)
		_, err = shardWork.Enqueue(t.Context(), s, 0, scheduler.Requires("scheduler.broadcast", "1"))
		apitest.WantErr(t, "reserved label", err, scheduler.ErrInvalid)
		_, err = scheduler.Broadcast(all, scheduler.FailIfLost).Enqueue(t.Context(), s, 0)
		wantConflict(t, err)
		_, err = scheduler.New(scheduler.WithHandler(all, func(context.Context, time.Duration) (shardResults, error) { return nil, nil }))
		wantConflict(t, err)

		client, _ := remotetest.NewClient(t, s)
		for name, c := range map[string]scheduler.Client{"local": s, "remote": client} {
			_, err = all.Enqueue(t.Context(), c, 0)
			apitest.WantErr(t, name+" enqueue at level 1", err, scheduler.ErrFormatLevel)
		}
		err = s.DefineSchedule(t.Context(), "daily", 0, []byte(`{"every": "24h", "task": "work", "broadcast": "skip_if_lost"}`))
		apitest.WantErr(t, "schedule at level 1", err, scheduler.ErrFormatLevel)
	})
}

func TestBroadcast_CombinesWithDebounceRescheduleAndCancel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := apitest.Start(t, scheduler.WithHandler(shardWork, doWork), apitest.TinyRunCache,
			scheduler.WithQueue(scheduler.DefaultQueue, scheduler.Queue{Ordered: true, MaxActive: 1}))
		all := scheduler.Broadcast(shardWork, scheduler.SkipIfLost)
		opts := []scheduler.RunOption{scheduler.Key("k"), scheduler.Debounce("d", 24*time.Hour)}
		startNow := func(d time.Duration) scheduler.Future[shardResults] {
			apitest.Enqueue(t, s, shardWork, time.Hour, opts...) // replaced by the next call
			f := apitest.Enqueue(t, s, all, d, opts...)
			apitest.NoError(t, s.Reschedule(t.Context(), f.ID(), scheduler.In(0)))
			time.Sleep(time.Second)
			return f
		}

		first, followUp := startNow(time.Hour), startNow(0)
		if r := apitest.Get(t, s, followUp.ID()); r.Steps != 0 {
			t.Errorf("follow-up has %d steps before its predecessor finished", r.Steps)
		}
		apitest.NoError(t, first.Cancel(t.Context()))
		wantValues(t, followUp, "0/1")
	})
}
