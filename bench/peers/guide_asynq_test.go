package main

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hibiken/asynq"
	"github.com/redis/go-redis/v9"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/migration"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

func portedAsynq(maxRetry uint32) queuePort {
	return queuePort{migration.AsynqTask(maxRetry), migration.AsynqOptions("app", 1)}
}

// realAsynq is asynq on its own Redis, with its defaults except for faster polling.
type realAsynq struct {
	*asynq.Inspector
	redis  *redis.Client
	client *asynq.Client
	server *asynq.Server
}

func startAsynq(t *testing.T, delay asynq.RetryDelayFunc, handle asynq.HandlerFunc) realAsynq {
	prereq.Program(t, "redis-server")
	db := redis.NewClient(&redis.Options{Network: "unix", Addr: redisSocket(serveDatabase(t, startRedis)), ReadTimeout: time.Minute})
	t.Cleanup(func() { db.Close() })
	server := asynq.NewServerFromRedisClient(db, asynq.Config{
		RetryDelayFunc: delay, LogLevel: asynq.FatalLevel,
		TaskCheckInterval: 10 * time.Millisecond, DelayedTaskCheckInterval: 10 * time.Millisecond,
	})
	noError(t, server.Start(handle))
	t.Cleanup(server.Shutdown)
	return realAsynq{asynq.NewInspectorFromRedisClient(db), db, asynq.NewClientFromRedisClient(db), server}
}

func (a realAsynq) enqueue(t *testing.T, in byte, opts ...asynq.Option) *asynq.TaskInfo {
	info, err := a.client.Enqueue(asynq.NewTask("job", []byte{in}), opts...)
	noError(t, err)
	return info
}

// waitUntilIdle waits until no task is pending, active or being retried.
func (a realAsynq) waitUntilIdle(t *testing.T) {
	eventually(t, "an idle queue", func() bool {
		q, err := a.GetQueueInfo("default")
		return err == nil && q.Pending+q.Active+q.Retry == 0
	})
}

func TestAsynqGuide_RetriesAndTimeout(t *testing.T) {
	var calls atomic.Int64
	peer := startAsynq(t, func(int, error, *asynq.Task) time.Duration { return 0 }, func(context.Context, *asynq.Task) error {
		calls.Add(1)
		return errOutage
	})
	task := peer.enqueue(t, 0)
	peer.waitUntilIdle(t)

	port := portedAsynq(25)
	wantEqual(t, "timeout", port.timeout(t), task.Timeout)
	port.wantRetries(t, int(calls.Load())-1, func(n int) time.Duration { return asynq.DefaultRetryDelayFunc(n, errOutage, nil) })
}

// Five transfers have five retries each, and fail until the account is funded.
func TestAsynqGuide_Transfers(t *testing.T) {
	for funded, want := range map[time.Duration]int64{time.Minute: 5, 7 * time.Minute: 5, 15 * time.Minute: 0} {
		t.Run(funded.String(), func(t *testing.T) {
			var applied atomic.Int64
			transfer := func(age time.Duration) error {
				if age < funded {
					return errors.New("insufficient funds")
				}
				applied.Add(1)
				return nil
			}

			// asynq's delays are added to each transfer's age instead of being waited for.
			var ages [5]atomic.Int64
			peer := startAsynq(t, func(n int, err error, task *asynq.Task) time.Duration {
				ages[task.Payload()[0]].Add(int64(asynq.DefaultRetryDelayFunc(n, err, task)))
				return 0
			}, func(_ context.Context, task *asynq.Task) error {
				return transfer(time.Duration(ages[task.Payload()[0]].Load()))
			})
			for i := range byte(5) {
				peer.enqueue(t, i, asynq.MaxRetry(5))
			}
			peer.waitUntilIdle(t)
			wantEqual(t, "transfers applied by asynq", applied.Swap(0), want)

			portedAsynq(5).run(t, func(ctx context.Context, _ int) error {
				return transfer(time.Since(scheduler.Current(ctx).Run().Created))
			}, func(t *testing.T, s runningPort) {
				for i := range 5 {
					s.enqueue(t, i)
				}
				time.Sleep(time.Hour)
			})
			wantEqual(t, "transfers applied by the port", applied.Load(), want)
		})
	}
}

func TestAsynqGuide_Uniqueness(t *testing.T) {
	type peerOpts = []asynq.Option
	type portOpts = []scheduler.RunOption
	id, ttl := asynq.TaskID("key"), asynq.Unique(time.Hour)
	for name, c := range map[string]struct {
		result                   error
		peer                     peerOpts
		port                     portOpts
		peerRejects, portRejects bool
	}{
		"pending":       {nil, peerOpts{id, asynq.ProcessIn(day)}, portOpts{scheduler.In(day)}, true, true},
		"succeeded":     {nil, peerOpts{id}, nil, false, false},
		"TTL succeeded": {nil, peerOpts{ttl}, nil, false, false},
		"retained":      {nil, peerOpts{id, asynq.Retention(day)}, portOpts{scheduler.UniqueFor(day)}, true, true},
		// The guide lists these differences.
		"failed":     {asynq.SkipRetry, peerOpts{id}, nil, true, false},
		"TTL failed": {asynq.SkipRetry, peerOpts{ttl}, nil, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			peer := startAsynq(t, nil, func(context.Context, *asynq.Task) error { return c.result })
			peer.enqueue(t, 0, c.peer...)
			peer.waitUntilIdle(t)
			_, err := peer.client.Enqueue(asynq.NewTask("job", []byte{0}), c.peer...)
			rejected := errors.Is(err, asynq.ErrTaskIDConflict) || errors.Is(err, asynq.ErrDuplicateTask)
			if !rejected {
				noError(t, err)
			}
			wantEqual(t, "rejected by asynq", rejected, c.peerRejects)
			wantEqual(t, "rejected by the port", portedAsynq(25).rejectsDuplicate(t, c.result, c.port...), c.portRejects)
		})
	}
}

func TestAsynqGuide_EnqueuesAfterTimeout(t *testing.T) {
	var peer realAsynq
	ready, enqueued := make(chan struct{}), make(chan error, 1)
	peer = startAsynq(t, nil, func(ctx context.Context, _ *asynq.Task) error {
		<-ready
		<-ctx.Done()
		_, err := peer.client.Enqueue(asynq.NewTask("verdict", nil), asynq.Queue("verdicts"))
		enqueued <- err
		return nil
	})
	close(ready)
	peer.enqueue(t, 0, asynq.Timeout(2*time.Second), asynq.MaxRetry(0))
	noError(t, <-enqueued)

	verdict := scheduler.NewJob[int]("verdict")
	port := portedAsynq(0)
	port.opts = append(port.opts, scheduler.WithTasks(verdict.Name()))
	port.run(t, func(ctx context.Context, _ int) error {
		<-ctx.Done()
		_, err := migration.AsynqEnqueue(ctx, scheduler.Current(ctx).Client(), verdict.With(0))
		enqueued <- err
		return nil
	}, func(t *testing.T, s runningPort) {
		s.enqueue(t, 0, scheduler.Timeout(2*time.Second))
		time.Sleep(time.Minute)
	})
	wantEqual(t, "enqueues of the port", len(enqueued), 1)
	noError(t, <-enqueued)
}

// asynq stores a task that no server handles. The port needs WithTasks for that.
func TestAsynqGuide_EnqueuesBeforeFirstConsumer(t *testing.T) {
	startAsynq(t, nil, func(context.Context, *asynq.Task) error { return nil }).enqueue(t, 0, asynq.Queue("unserved"))

	port := portedAsynq(25)
	port.opts = append(port.opts, scheduler.WithTasks("listed"))
	port.run(t, hang, func(t *testing.T, s runningPort) {
		for task, want := range map[string]error{"listed": nil, "unlisted": scheduler.ErrUnknownTask} {
			_, err := scheduler.NewJob[int](task).Enqueue(t.Context(), s.Scheduler, 0)
			if !errors.Is(err, want) {
				t.Errorf("enqueue of task %s: got %v, want %v", task, err, want)
			}
		}
	})
}

func TestAsynqGuide_Retention(t *testing.T) {
	retained := portedAsynq(25).storedDuration(t, "retain_failed")
	peer := startAsynq(t, nil, func(context.Context, *asynq.Task) error { return asynq.SkipRetry })
	for age, wantKept := range map[time.Duration]bool{retained - 2*time.Hour: true, retained + 2*time.Hour: false} {
		id := peer.enqueue(t, 0).ID
		peer.waitUntilIdle(t)
		backdated := redis.Z{Member: id, Score: float64(time.Now().Add(-age).Unix())}
		noError(t, peer.redis.ZAdd(t.Context(), "asynq:{default}:archived", backdated).Err())

		peer.enqueue(t, 1) // each failure trims the archive
		peer.waitUntilIdle(t)
		_, err := peer.GetTaskInfo("default", id)
		wantEqual(t, "kept for "+age.String(), err == nil, wantKept)
	}
}

func TestAsynqGuide_ConcurrencyAndShutdown(t *testing.T) {
	var started atomic.Int64
	peer := startAsynq(t, nil, func(ctx context.Context, _ *asynq.Task) error {
		started.Add(1)
		return hang(ctx, 0)
	})
	backlog, port := 2*runtime.NumCPU(), portedAsynq(25)
	for range backlog {
		peer.enqueue(t, 0)
	}
	eventually(t, "a heartbeat", func() bool {
		servers, err := peer.Servers()
		return err == nil && len(servers) == 1 && int(started.Load()) == servers[0].Concurrency
	})
	wantEqual(t, "concurrency", port.concurrency(t, backlog, "default", "other"), int(started.Load()))

	// A busy machine can only lengthen asynq's shutdown, so it has no upper bound here.
	drain := port.drain(t)
	wantEqual(t, "drain", drain, 8*time.Second)
	start := time.Now()
	peer.server.Shutdown()
	if took := time.Since(start); took < drain {
		t.Errorf("asynq waited %v, want at least %v", took, drain)
	}
}
