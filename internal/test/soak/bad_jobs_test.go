//go:build unix

package soak_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/harness"
)

const (
	// faultyWorker is a remote worker that only the bad jobs and their neighbors reach.
	faultyWorker = "faulty"
	faultyQueue  = "faulty"

	countEpisodes = "episodes of bad jobs without harm to others"
)

var (
	inFaultyQueue = scheduler.InQueue(faultyQueue)

	fatalJob    = scheduler.NewJob[int]("fatal", untimed, quickRetry, inFaultyQueue)
	hungJob     = scheduler.NewJob[int]("hung", quickRetry, inFaultyQueue, scheduler.TotalTimeout(20*time.Second))
	neighborJob = scheduler.NewJob[int]("neighbor", untimed, quickRetry, inFaultyQueue)

	// The faulty worker fails this job. A retry goes elsewhere only if another worker has room,
	// so the retries must outlast a backlog.
	routedJob = scheduler.NewJob[int]("routed", untimed, inFaultyQueue, scheduler.Retry(scheduler.Backoff{Initial: 2 * time.Second, Jitter: 0.1, Attempts: 4}))
)

// badJobHandlers returns the handlers that a process has for the bad jobs.
func badJobHandlers(id string) []scheduler.Option {
	if id != faultyWorker {
		return []scheduler.Option{scheduler.WithFunc(routedJob, func(context.Context, int) error { return nil })}
	}
	return []scheduler.Option{
		scheduler.WithFunc(routedJob, func(context.Context, int) error { return errPlanned }),
		scheduler.WithFunc(neighborJob, func(ctx context.Context, _ int) error { return harness.Sleep(ctx, 2*time.Second) }),
		scheduler.WithFunc(hungJob, func(ctx context.Context, _ int) error { return harness.Sleep(ctx, time.Hour) }),
		scheduler.WithFunc(fatalJob, func(ctx context.Context, _ int) error {
			if harness.Sleep(ctx, 500*time.Millisecond) == nil {
				os.Exit(3)
			}
			return ctx.Err()
		}),
	}
}

// advanceEpisode checks the last episode of bad jobs once it has ended, and begins the
// next if begin is set. It reports whether an episode is in progress.
func (p *process) advanceEpisode(ctx context.Context, begin bool) (active bool, err error) {
	for len(p.episode) > 0 {
		r, err := p.node.Get(ctx, p.episode[0])
		if err != nil || !r.State.Final() {
			return true, ignoreOutage(err)
		}
		if healthy := r.Task == neighborJob.Name() || r.Task == routedJob.Name(); healthy != (r.State == scheduler.Succeeded) {
			p.episode = p.episode[1:] // repeating the error would use up the limit on reported problems
			return true, fmt.Errorf("run %v of task %s is %v after %d crashes and %d failures", r.ID, r.Task, r.State, r.Crashes, r.Failures)
		}
		if p.episode = p.episode[1:]; len(p.episode) == 0 {
			p.count(countEpisodes)
		}
	}
	if !begin {
		return false, nil
	}

	// The task would otherwise be held for its second fatal run.
	if err := insist(ctx, func(ctx context.Context) error { return p.node.ResumeQueue(ctx, faultyQueue) }); err != nil {
		return false, err
	}
	p.episode, err = p.node.EnqueueMany(ctx, slices.Concat(
		slices.Repeat([]scheduler.Call{routedJob.With(0)}, 10), slices.Repeat([]scheduler.Call{neighborJob.With(0)}, 6),
		[]scheduler.Call{hungJob.With(0), hungJob.With(0), fatalJob.With(0)},
	))
	return true, ignoreOutage(err)
}

func ignoreOutage(err error) error {
	if isAny(err, outages) {
		return nil
	}
	return err
}

// superviseBadJobs restarts the faulty worker if it has exited, and has a node execute c,
// which is continueBadJobs or finishBadJobs. It reports whether an episode is in progress.
func (d *deployment) superviseBadJobs(c command) bool {
	d.t.Helper()
	if p := d.processes[faultyWorker]; p == nil || exited(p) {
		d.spawn(faultyWorker) // it may crash before it is ready
	}
	return d.do(c, nodeIDs[0])[0].Active
}

// finishBadJobs waits for the last episode to end.
func (d *deployment) finishBadJobs() {
	d.t.Helper()
	for end := time.Now().Add(patience); d.superviseBadJobs(finishBadJobs); time.Sleep(time.Second) {
		if time.Now().After(end) {
			d.t.Fatalf("the bad jobs are unfinished after %v", patience)
		}
	}
}

func exited(p *child) bool {
	select {
	case <-p.Done():
		return true
	default:
		return false
	}
}
