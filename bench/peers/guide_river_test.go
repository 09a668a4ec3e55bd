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

var portedRiver = queuePort{migration.RiverTask(25), migration.RiverOptions("app", 1, riverMaxWorkers, func(context.Context) error { return nil })}

type guideArgs struct{}

func (guideArgs) Kind() string { return "job" }

// realRiver is a client with River's defaults.
type realRiver struct{ *river.Client[pgx.Tx] }

// newRiver deletes all jobs, and returns a client that is not started.
func newRiver(t *testing.T, pool *pgxpool.Pool, work func(context.Context) error, changes ...func(*river.Config)) realRiver {
	_, err := pool.Exec(t.Context(), "DELETE FROM river_job")
	noError(t, err)
	config := &river.Config{Logger: slog.New(slog.DiscardHandler), Workers: river.NewWorkers(), Queues: map[string]river.QueueConfig{}}
	for queue, n := range riverMaxWorkers {
		config.Queues[queue] = river.QueueConfig{MaxWorkers: n}
	}
	river.AddWorker(config.Workers, river.WorkFunc(func(ctx context.Context, _ *river.Job[guideArgs]) error { return work(ctx) }))
	for _, change := range changes {
		change(config)
	}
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
	t.Setenv("TZ", cronZone)
	pool, err := pgxpool.New(t.Context(), postgresDSN(serveDatabase(t, startPostgres)))
	noError(t, err)
	defer pool.Close()
	noError(t, migrateRiver(t.Context(), riverpgxv5.New(pool)))

	t.Run("retries and timeout", func(t *testing.T) { compareRiverRetries(t, pool) })
	t.Run("uniqueness", func(t *testing.T) { compareRiverUniqueness(t, pool) })
	t.Run("duplicates in a batch", func(t *testing.T) { compareRiverBatch(t, pool) })
	t.Run("periodic jobs", func(t *testing.T) { compareRiverPeriodicJobs(t, pool) })
	t.Run("stuck jobs", func(t *testing.T) { compareRiverRescue(t, pool) })
	t.Run("database outage", func(t *testing.T) { compareRiverOutage(t, pool) })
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

// unfinished is the ByState of a job that may repeat once it has finished.
var unfinished = []rivertype.JobState{
	rivertype.JobStateAvailable, rivertype.JobStatePending, rivertype.JobStateRetryable, rivertype.JobStateRunning, rivertype.JobStateScheduled,
}

func compareRiverUniqueness(t *testing.T, pool *pgxpool.Pool) {
	for name, c := range map[string]struct {
		byState                  []rivertype.JobState
		state                    rivertype.JobState
		result                   error
		delay                    time.Duration
		peerRejects, portRejects bool
	}{
		"scheduled":         {nil, rivertype.JobStateScheduled, nil, day, true, true},
		"completed":         {nil, rivertype.JobStateCompleted, nil, 0, true, true},
		"discarded":         {nil, rivertype.JobStateDiscarded, errOutage, 0, false, true}, // the guide lists this difference
		"ByState scheduled": {unfinished, rivertype.JobStateScheduled, nil, day, true, true},
		"ByState completed": {unfinished, rivertype.JobStateCompleted, nil, 0, false, false},
		"ByState discarded": {unfinished, rivertype.JobStateDiscarded, errOutage, 0, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			peer := newRiver(t, pool, func(context.Context) error { return c.result })
			opts := river.InsertOpts{MaxAttempts: 1, UniqueOpts: river.UniqueOpts{ByArgs: true, ByState: c.byState}}
			if c.delay > 0 {
				opts.ScheduledAt = time.Now().Add(c.delay)
			}
			id := peer.insert(t, opts).Job.ID
			peer.start(t)
			eventually(t, "the job", func() bool { return peer.state(t, id) == c.state })

			port := []scheduler.RunOption{scheduler.In(c.delay)}
			if c.byState == nil {
				port = append(port, scheduler.UniqueFor(day))
			}
			wantEqual(t, "rejected by River", peer.insert(t, opts).UniqueSkippedAsDuplicate, c.peerRejects)
			wantEqual(t, "rejected by the port", portedRiver.rejectsDuplicate(t, c.result, port...), c.portRejects)
		})
	}
}

func compareRiverBatch(t *testing.T, pool *pgxpool.Pool) {
	keys := []string{"first", "taken", "last"}
	byKey := func(key string) *river.InsertOpts {
		return &river.InsertOpts{Queue: key, UniqueOpts: river.UniqueOpts{ByQueue: true}}
	}
	peer := newRiver(t, pool, nil)
	peer.insert(t, *byKey("taken"))
	var batch []river.InsertManyParams
	for _, key := range keys {
		batch = append(batch, river.InsertManyParams{Args: guideArgs{}, InsertOpts: byKey(key)})
	}
	want, err := peer.InsertMany(t.Context(), batch)
	noError(t, err)

	portedRiver.run(t, hang, func(t *testing.T, s runningPort) {
		s.enqueue(t, 0, scheduler.Unique("taken"))
		var calls []scheduler.Call
		for _, key := range keys {
			calls = append(calls, s.task.With(0, scheduler.Unique(key)))
		}
		got, err := scheduler.EnqueueEach(t.Context(), s.Scheduler, calls)
		noError(t, err)
		for i, key := range keys {
			wantEqual(t, key+" skipped by River", want[i].UniqueSkippedAsDuplicate, key == "taken")
			wantEqual(t, key+" skipped by the port", got[i].Outcome == scheduler.EnqueueDuplicate, key == "taken")
		}
	})
}

// A lineCounter counts the records of a log.
type lineCounter struct{ atomic.Int64 }

func (c *lineCounter) Write(p []byte) (int, error) {
	c.Add(1)
	return len(p), nil
}

// A scheduleFunc is a river.PeriodicSchedule.
type scheduleFunc func(time.Time) time.Time

func (f scheduleFunc) Next(after time.Time) time.Time { return f(after) }

// River passes local time to a schedule, runs RunOnStart at once, and skips a tick's
// duplicate without an error. docs/from checks the same of the port.
func compareRiverPeriodicJobs(t *testing.T, pool *pgxpool.Pool) {
	var errorLog lineCounter
	var zone atomic.Pointer[time.Location]
	var ticks, started atomic.Int64
	often := river.NewPeriodicJob(river.PeriodicInterval(200*time.Millisecond), func() (river.JobArgs, *river.InsertOpts) {
		ticks.Add(1)
		return guideArgs{}, &river.InsertOpts{Queue: "unserved", UniqueOpts: river.UniqueOpts{ByQueue: true}}
	}, nil)
	daily := river.NewPeriodicJob(scheduleFunc(func(after time.Time) time.Time {
		zone.Store(after.Location())
		return after.Add(day)
	}), func() (river.JobArgs, *river.InsertOpts) { return guideArgs{}, nil }, &river.PeriodicJobOpts{RunOnStart: true})

	newRiver(t, pool, func(context.Context) error { started.Add(1); return nil }, func(c *river.Config) {
		c.PeriodicJobs = []*river.PeriodicJob{often, daily}
		c.Logger = slog.New(slog.NewTextHandler(&errorLog, &slog.HandlerOptions{Level: slog.LevelError}))
	}).start(t)
	eventually(t, "the ticks", func() bool { return ticks.Load() > 3 && started.Load() == 1 })

	var inserted int
	noError(t, pool.QueryRow(t.Context(), "SELECT count(*) FROM river_job WHERE queue = 'unserved'").Scan(&inserted))
	wantEqual(t, "unique jobs", inserted, 1)
	wantEqual(t, "logged errors", errorLog.Load(), 0)
	wantEqual(t, "zone", zone.Load(), time.Local)
}

// River must rescue a job that has run for longer than the port's heartbeat timeout, and no other.
func compareRiverRescue(t *testing.T, pool *pgxpool.Pool) {
	peer := newRiver(t, pool, func(context.Context) error { return nil })
	stuck := func(age time.Duration) int64 {
		id := peer.insert(t, river.InsertOpts{}).Job.ID
		_, err := pool.Exec(t.Context(), "UPDATE river_job SET state = 'running', attempt = 1, attempted_at = $1 WHERE id = $2", time.Now().Add(-age), id)
		noError(t, err)
		return id
	}
	limit := portedRiver.storedDuration(t, "heartbeat_timeout")
	younger, older := stuck(limit-5*time.Minute), stuck(limit+time.Minute)

	peer.start(t)
	eventually(t, "a rescue", func() bool { return peer.state(t, older) != rivertype.JobStateRunning })
	wantEqual(t, "state of the younger job", peer.state(t, younger), rivertype.JobStateRunning)
}

// A job with one attempt comes due while the database refuses the client, and must still succeed.
func compareRiverOutage(t *testing.T, pool *pgxpool.Pool) {
	var down atomic.Bool
	var refusals atomic.Int64
	query := func(context.Context) error {
		if down.Load() {
			refusals.Add(1)
			return errOutage
		}
		return nil
	}
	config := pool.Config()
	config.PrepareConn = func(ctx context.Context, _ *pgx.Conn) (bool, error) { return true, query(ctx) }
	failing, err := pgxpool.NewWithConfig(t.Context(), config)
	noError(t, err)
	t.Cleanup(failing.Close)

	producer := newRiver(t, pool, nil)
	newRiver(t, failing, query).start(t)
	down.Store(true)
	eventually(t, "the end of earlier queries", func() bool { return failing.Stat().AcquiredConns() == 0 })
	id := producer.insert(t, river.InsertOpts{MaxAttempts: 1}).Job.ID
	refusals.Store(0)
	eventually(t, "failed polls", func() bool { return refusals.Load() >= 10 })
	wantEqual(t, "state during the outage", producer.state(t, id), rivertype.JobStateAvailable)
	down.Store(false)
	eventually(t, "the job", func() bool { return producer.state(t, id) == rivertype.JobStateCompleted })

	port := queuePort{migration.RiverTask(1), migration.RiverOptions("app", 1, riverMaxWorkers, query)}
	port.run(t, func(ctx context.Context, _ int) error { return query(ctx) }, func(t *testing.T, s runningPort) {
		down.Store(true)
		run := s.enqueue(t, 0)
		time.Sleep(5 * time.Minute)
		down.Store(false)
		_, err := run.Wait(t.Context())
		noError(t, err)
	})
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
	for option, state := range map[string]string{"retain": "completed", "retain_failed": "discarded"} {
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
