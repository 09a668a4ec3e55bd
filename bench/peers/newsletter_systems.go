package main

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/hibiken/asynq"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/bench/internal/program"
)

var mailTask = scheduler.NewJob[mailJob]("mail")

func withEscapementMailer(ctx context.Context, dir string, by separation, handle func(mailJob), use func(enqueueMail) error) error {
	opts := []scheduler.Option{
		scheduler.WithConcurrency(mailSlots),
		scheduler.WithFunc(mailTask, func(_ context.Context, m mailJob) error { handle(m); return nil }),
	}
	if by == byReservedSlots {
		opts = append(opts, scheduler.WithQueue(bulkQueue, scheduler.Queue{Limit: mailSlots - reservedSlots}))
	}
	call := func(m mailJob) scheduler.Call {
		switch {
		case by != byPriority:
			return mailTask.With(m, scheduler.InQueue(m.queue()))
		case m.urgent():
			return mailTask.With(m, scheduler.Priority(scheduler.High))
		}
		return mailTask.With(m, scheduler.Priority(scheduler.Low))
	}

	return program.NodeIn(ctx, dir, func(s *scheduler.Scheduler) error {
		return use(func(jobs ...mailJob) error {
			return program.EnqueueN(ctx, s, len(jobs), func(i int) scheduler.Call { return call(jobs[i]) })
		})
	}, opts...)
}

// withRiverMailer does not support byQueue, since each of River's queues has its own workers.
func withRiverMailer(ctx context.Context, dir string, by separation, handle func(mailJob), use func(enqueueMail) error) error {
	pool, err := pgxpool.New(ctx, postgresDSN(dir))
	if err != nil {
		return err
	}
	defer pool.Close()
	driver := riverpgxv5.New(pool)
	if err := migrateRiver(ctx, driver); err != nil {
		return err
	}

	config := &river.Config{
		Logger: errorLog, Workers: river.NewWorkers(), FetchCooldown: riverCooldown, FetchPollInterval: riverPoll,
		Queues: map[string]river.QueueConfig{bulkQueue: {MaxWorkers: mailSlots - reservedSlots}, urgentQueue: {MaxWorkers: reservedSlots}},
	}
	opts := map[string]*river.InsertOpts{bulkQueue: {Queue: bulkQueue}, urgentQueue: {Queue: urgentQueue}}
	if by == byPriority {
		config.Queues = map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: mailSlots}}
		opts = map[string]*river.InsertOpts{bulkQueue: {Priority: 4}, urgentQueue: {Priority: 1}}
	}
	river.AddWorker(config.Workers, river.WorkFunc(func(_ context.Context, job *river.Job[mailJob]) error { handle(job.Args); return nil }))
	client, err := river.NewClient(driver, config)
	if err != nil {
		return err
	}
	if err := client.Start(ctx); err != nil {
		return err
	}

	err = use(func(jobs ...mailJob) error {
		params := make([]river.InsertManyParams, len(jobs))
		for i, m := range jobs {
			params[i] = river.InsertManyParams{Args: m, InsertOpts: opts[m.queue()]}
		}
		_, err := client.InsertMany(ctx, params)
		return err
	})
	return errors.Join(err, client.Stop(ctx))
}

func withAsynqMailer(ctx context.Context, dir string, by separation, handle func(mailJob), use func(enqueueMail) error) error {
	redis := asynq.RedisClientOpt{Network: "unix", Addr: redisSocket(dir), PoolSize: callers}
	configs := map[separation][]asynq.Config{
		byPriority: {{Concurrency: mailSlots, Queues: map[string]int{bulkQueue: 1, urgentQueue: 2}, StrictPriority: true}},
		byQueue:    {{Concurrency: mailSlots, Queues: map[string]int{bulkQueue: 1, urgentQueue: 1}}},
		byReservedSlots: {
			{Concurrency: mailSlots - reservedSlots, Queues: map[string]int{bulkQueue: 1}},
			{Concurrency: reservedSlots, Queues: map[string]int{urgentQueue: 1}},
		},
	}
	handler := asynq.HandlerFunc(func(_ context.Context, t *asynq.Task) error {
		var m mailJob
		err := json.Unmarshal(t.Payload(), &m)
		handle(m)
		return err
	})

	var running []*asynq.Server
	defer func() {
		for _, s := range running {
			s.Shutdown()
		}
	}()
	for _, config := range configs[by] {
		config.TaskCheckInterval, config.LogLevel = 20*time.Millisecond, asynq.ErrorLevel
		s := asynq.NewServer(redis, config)
		if err := s.Start(handler); err != nil {
			return err
		}
		running = append(running, s)
	}

	client := asynq.NewClient(redis)
	defer client.Close()
	return use(func(jobs ...mailJob) error {
		return program.ForEach(min(callers, len(jobs)), len(jobs), func(i int) error {
			payload, err := json.Marshal(jobs[i])
			if err != nil {
				return err
			}
			_, err = client.EnqueueContext(ctx, asynq.NewTask("mail", payload), asynq.Queue(jobs[i].queue()))
			return err
		})
	})
}
