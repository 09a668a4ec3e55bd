package main

import (
	"context"
	"encoding/json"
	"time"

	"github.com/hibiken/asynq"
	"golang.org/x/sync/errgroup"
)

type asynqQueue struct {
	client    *asynq.Client
	inspector *asynq.Inspector
}

func withAsynq(_ context.Context, dir string, handle jobHandler, use func(jobQueue) error) error {
	redis := asynq.RedisClientOpt{Network: "unix", Addr: redisSocket(dir), PoolSize: callers}

	// A server fetches one task at a time and each fetch waits for an fsync, so
	// it takes several servers to keep Redis busy.
	const servers = 64
	var running []*asynq.Server
	defer func() {
		for _, s := range running {
			s.Shutdown()
		}
	}()
	for range servers {
		s := asynq.NewServer(redis, asynq.Config{Concurrency: 8, TaskCheckInterval: 20 * time.Millisecond, LogLevel: asynq.ErrorLevel})
		err := s.Start(asynq.HandlerFunc(func(_ context.Context, t *asynq.Task) error {
			var job invoicePayload
			err := json.Unmarshal(t.Payload(), &job)
			handle(job)
			return err
		}))
		if err != nil {
			return err
		}
		running = append(running, s)
	}

	q := asynqQueue{asynq.NewClient(redis), asynq.NewInspector(redis)}
	defer q.client.Close()
	defer q.inspector.Close()
	return use(q)
}

// enqueue uses concurrent calls, which share fsyncs, because asynq has no batch API.
func (q asynqQueue) enqueue(ctx context.Context, jobs []invoicePayload, delay time.Duration) error {
	var opts []asynq.Option
	if delay > 0 {
		opts = append(opts, asynq.ProcessIn(delay))
	}
	var g errgroup.Group
	g.SetLimit(callers)
	for _, job := range jobs {
		g.Go(func() error {
			payload, err := json.Marshal(job)
			if err != nil {
				return err
			}
			_, err = q.client.EnqueueContext(ctx, asynq.NewTask("invoice", payload), opts...)
			return err
		})
	}
	return g.Wait()
}

func (q asynqQueue) completed(context.Context) (int64, error) {
	info, err := q.inspector.GetQueueInfo("default")
	if err != nil {
		return 0, err
	}
	return int64(info.ProcessedTotal), nil
}
