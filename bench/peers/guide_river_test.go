package main

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivertype"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/migration"
	"github.com/escapement-go/scheduler/internal/test/prereq"
)

// Together, these queues need more than Escapement's default slots.
var riverMaxWorkers = map[string]int{"default": 40, "mail": 3}

var portedRiver = queuePort{migration.RiverTask(25), migration.RiverOptions("app", 1, riverMaxWorkers)}

type guideArgs struct{}

func (guideArgs) Kind() string { return "job" }

// realRiver is a client with River's defaults.
type realRiver struct{ *river.Client[pgx.Tx] }

// newRiver deletes all jobs, and returns a client that is not started.
func newRiver(t *testing.T, pool *pgxpool.Pool, work func(context.Context) error) realRiver {
	_, err := pool.Exec(t.Context(), "DELETE FROM river_job")
	noError(t, err)
	config := &river.Config{Logger: slog.New(slog.DiscardHandler), Workers: river.NewWorkers(), Queues: map[string]river.QueueConfig{}}
	for queue, n := range riverMaxWorkers {
		config.Queues[queue] = river.QueueConfig{MaxWorkers: n}
	}
	river.AddWorker(config.Workers, river.WorkFunc(func(ctx context.Context, _ *river.Job[guideArgs]) error { return work(ctx) }))
	client, err := river.NewClient(riverpgxv5.New(pool), config)
	noError(t, err)
	return realRiver{client}
}

func (r realRiver) start(t *testing.T) {
	ctx := context.WithoutCancel(t.Context())
	noError(t, r.Start(ctx))
	t.Cleanup(func() { noError(t, r.StopAndCancel(ctx)) })
}

func (r realRiver) insert(t *testing.T, opts river.InsertOpts) *rivertype.JobInsertResult {
	result, err := r.Insert(t.Context(), guideArgs{}, &opts)
	noError(t, err)
	return result
}

// state returns "" for a deleted job.
func (r realRiver) state(t *testing.T, id int64) rivertype.JobState {
	job, err := r.JobGet(t.Context(), id)
	if errors.Is(err, river.ErrNotFound) {
		return ""
	}
	noError(t, err)
	return job.State
}

func TestRiverGuide_MatchesRiver(t *testing.T) {
	prereq.Program(t, postgresProgram("postgres"))
	pool, err := pgxpool.New(t.Context(), postgresDSN(serveDatabase(t, startPostgres)))
	noError(t, err)
	defer pool.Close()
	noError(t, migrateRiver(t.Context(), riverpgxv5.New(pool)))

	t.Run("retries and timeout", func(t *testing.T) { compareRiverRetries(t, pool) })
	t.Run("uniqueness", func(t *testing.T) { compareRiverUniqueness(t, pool) })
	t.Run("retention", func(t *testing.T) { compareRiverRetention(t, pool) })
	t.Run("concurrency and shutdown", func(t *testing.T) { compareRiverConcurrency(t, pool) })
}

func compareRiverRetries(t *testing.T, pool *pgxpool.Pool) {
	job := newRiver(t, pool, nil).insert(t, river.InsertOpts{}).Job
	wantEqual(t, "timeout", portedRiver.timeout(t), river.JobTimeoutDefault)
	portedRiver.wantRetries(t, job.MaxAttempts-1, func(n int) time.Duration {
		job.Errors = make([]rivertype.AttemptError, n)
		return time.Until(new(river.DefaultClientRetryPolicy).NextRetry(job))
	})
}

func compareRiverUniqueness(t *testing.T, pool *pgxpool.Pool) {
	for state, c := range map[rivertype.JobState]struct {
		result                   error
		delay                    time.Duration
		peerRejects, portRejects bool
	}{
		rivertype.JobStateScheduled: {nil, day, true, true},
		rivertype.JobStateCompleted: {nil, 0, true, true},
		rivertype.JobStateDiscarded: {errOutage, 0, false, true}, // the guide lists this difference
	} {
		t.Run(string(state), func(t *testing.T) {
			peer := newRiver(t, pool, func(context.Context) error { return c.result })
			opts := river.InsertOpts{MaxAttempts: 1, UniqueOpts: river.UniqueOpts{ByArgs: true}}
			if c.delay > 0 {
				opts.ScheduledAt = time.Now().Add(c.delay)
			}
			id := peer.insert(t, opts).Job.ID
			peer.start(t)
			eventually(t, "the job", func() bool { return peer.state(t, id) == state })

			wantEqual(t, "rejected by River", peer.insert(t, opts).UniqueSkippedAsDuplicate, c.peerRejects)
			wantEqual(t, "rejected by the port", portedRiver.rejectsDuplicate(t, c.result, scheduler.In(c.delay)), c.portRejects)
		})
	}
}

// River must keep jobs that are an hour younger than the port's limits, and delete
// those that are an hour older. Deleting a completed job releases its unique key.
func compareRiverRetention(t *testing.T, pool *pgxpool.Pool) {
	peer := newRiver(t, pool, nil)
	finished := func(state string, age time.Duration) int64 {
		id := peer.insert(t, river.InsertOpts{}).Job.ID
		_, err := pool.Exec(t.Context(), "UPDATE river_job SET state = $1, finalized_at = $2 WHERE id = $3", state, time.Now().Add(-age), id)
		noError(t, err)
		return id
	}
	younger, older := map[string]int64{}, map[string]int64{}
	for option, state := range map[string]string{"retain": "completed", "unique_for": "completed", "retain_failed": "discarded"} {
		limit := portedRiver.storedDuration(t, option)
		younger[option], older[option] = finished(state, limit-time.Hour), finished(state, limit+time.Hour)
	}

	peer.start(t)
	for option, id := range older {
		eventually(t, "a deletion after "+option, func() bool { return peer.state(t, id) == "" })
		wantEqual(t, "deleted before "+option, peer.state(t, younger[option]) == "", false)
	}
}

func compareRiverConcurrency(t *testing.T, pool *pgxpool.Pool) {
	const backlog = 50
	var started atomic.Int64
	released, release := context.WithCancel(t.Context())
	defer release()
	peer := newRiver(t, pool, func(ctx context.Context) error {
		started.Add(1)
		<-released.Done()
		return ctx.Err()
	})
	first := peer.insert(t, river.InsertOpts{}).Job.ID
	for range backlog {
		peer.insert(t, river.InsertOpts{})
		peer.insert(t, river.InsertOpts{Queue: "mail"})
	}
	peer.start(t)
	running := portedRiver.concurrency(t, backlog, "mail", "default")
	eventually(t, "full queues", func() bool { return int(started.Load()) >= running })
	wantEqual(t, "concurrency of mail", portedRiver.concurrency(t, backlog, "mail"), riverMaxWorkers["mail"])

	// Stop waits without canceling the jobs, so only their timeout limits it.
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	wantEqual(t, "Stop timed out", errors.Is(peer.Stop(ctx), context.DeadlineExceeded), true)
	wantEqual(t, "concurrency", running, int(started.Load()))
	release()
	<-peer.Stopped()
	wantEqual(t, "state after Stop", peer.state(t, first), rivertype.JobStateCompleted)
	wantEqual(t, "drain", portedRiver.drain(t), river.JobTimeoutDefault)
}
