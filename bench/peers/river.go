package main

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

// The settings of River's own benchmark, "river bench".
const (
	riverWorkers  = 2000
	riverCooldown = 2 * time.Millisecond
	riverPoll     = 20 * time.Millisecond
)

func (invoicePayload) Kind() string { return "invoice" }

type riverQueue[Tx any] struct {
	client      *river.Client[Tx]
	realistic   bool
	completions atomic.Int64
}

// riverOn returns River on the given server. An insert sends at most one NOTIFY per
// cooldown. PostgreSQL commits such transactions one at a time, so the cooldown must be
// several times as long as a commit.
func riverOn(startServer func(context.Context, string) (*databaseServer, error), cooldown time.Duration) *systemUnderTest {
	return &systemUnderTest{name: "River", startServer: startServer, withMailer: withRiverMailer, withQueue: func(ctx context.Context, c queueConfig, use func(jobQueue) error) error {
		pool, err := pgxpool.New(ctx, postgresDSN(c.dir))
		if err != nil {
			return err
		}
		defer pool.Close()
		return withRiver(ctx, riverpgxv5.New(pool), cooldown, c, use)
	}}
}

func migrateRiver[Tx any](ctx context.Context, driver riverdriver.Driver[Tx]) error {
	migrator, err := rivermigrate.New(driver, &rivermigrate.Config{Logger: errorLog})
	if err != nil {
		return err
	}
	_, err = migrator.Migrate(ctx, rivermigrate.DirectionUp, nil)
	return err
}

func withRiver[Tx any](ctx context.Context, driver riverdriver.Driver[Tx], cooldown time.Duration, c queueConfig, use func(jobQueue) error) error {
	if err := migrateRiver(ctx, driver); err != nil {
		return err
	}

	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(_ context.Context, job *river.Job[invoicePayload]) error {
		c.handle(job.Args)
		return nil
	}))
	config := &river.Config{
		Logger: errorLog, Workers: workers,
		FetchCooldown: cooldown, FetchPollInterval: riverPoll,
		Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: riverWorkers}},
	}
	if c.realistic {
		configureRealisticRiver(config, c.handle)
	}
	client, err := river.NewClient(driver, config)
	if err != nil {
		return err
	}

	// Counting rows would slow the database down. River drops events that
	// overflow the channel, and closes it on Stop.
	q := &riverQueue[Tx]{client: client, realistic: c.realistic}
	events, _ := client.SubscribeConfig(&river.SubscribeConfig{ChanSize: 10 * maxPending, Kinds: []river.EventKind{river.EventKindJobCompleted}})
	if err := client.Start(ctx); err != nil {
		return err
	}
	go func() {
		for range events {
			q.completions.Add(1)
		}
	}()
	return errors.Join(use(q), client.Stop(ctx))
}

func (q *riverQueue[Tx]) enqueue(ctx context.Context, jobs []invoicePayload, delay time.Duration) error {
	opts := new(river.InsertOpts)
	if delay > 0 {
		opts.ScheduledAt = time.Now().Add(delay)
	}
	params := make([]river.InsertManyParams, len(jobs))
	for i, job := range jobs {
		params[i] = river.InsertManyParams{Args: job, InsertOpts: opts}
		if q.realistic {
			params[i] = realisticRiverJob(job, *opts)
		}
	}

	if len(params) == 1 {
		_, err := q.client.Insert(ctx, params[0].Args, params[0].InsertOpts)
		return err
	}
	_, err := q.client.InsertManyFast(ctx, params)
	return err
}

func (q *riverQueue[Tx]) completed(context.Context) (int64, error) { return q.completions.Load(), nil }
