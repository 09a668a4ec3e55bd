// Package failing decides which jobs are failing. Health problems, the console's alerts
// and notifications only present its verdicts. They follow from the replicated state, so
// every node reaches the same ones.
package failing

import (
	"iter"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

const (
	// MaxWait is the time that a run may wait for a retry or a slot before it is reported. It
	// leaves time to notify within 15 minutes.
	MaxWait = 10 * time.Minute

	// manyLongFailures is the number of runs that must keep failing if others of their
	// task succeed. Fewer are bad inputs, which most busy tasks have.
	manyLongFailures = 5

	// ManyFailures is the number of permanent failures in 15 minutes that makes an error
	// frequent, whatever its usual rate.
	ManyFailures = 20

	// MinFailures is the least number that does, at spikeFactor times the usual rate.
	MinFailures = 5
	spikeFactor = 5

	// MinSuccesses is the number of successes after the last failure that ends an [Outage].
	MinSuccesses = 5

	maxCheckedRuns = 100 // unfinished runs of one schedule
)

// A Job is a schedule, or else the runs of a task that no schedule created. One field is set.
type Job struct{ Schedule, Task string }

// A Verdict describes how a job is failing. It is zero for a healthy or paused job.
type Verdict struct {
	Retries *store.Failing // set if its retries have outlasted a brief outage
	InStep  bool           // those are the retries of a step of a scheduled workflow

	Streak uint32 // a schedule's runs that failed permanently since its last success
}

// Verdicts holds the verdict of each failing job.
type Verdicts map[Job]Verdict

// Judge returns the current verdicts on all tasks and on the given schedules. It reads no history.
func Judge(r *replica.Replica, schedules ...string) Verdicts {
	verdicts := make(Verdicts)
	wall, elapsed := r.LeaderNow()
	for f := range cluster.Walk(r.Raft(), (*store.State).FailingTasks) {
		if keepsFailing(&f, wall, elapsed) || hasStuckRuns(r, f.Task) {
			verdicts[Job{Task: f.Task}] = Verdict{Retries: &f}
		}
	}

	for _, id := range schedules {
		var v Verdict
		r.View(func(st *store.State) {
			if sc := st.Schedule(id); sc != nil {
				v = JudgeSchedule(st, sc, wall, elapsed)
			}
		})
		if v != (Verdict{}) {
			verdicts[Job{Schedule: id}] = v
		}
	}
	return verdicts
}

// IsFrequent reports whether an error of task occurs often, or far above its usual rate.
// The counts are runs in 15 minutes. Retrying runs count only if the task keeps failing.
func (v Verdicts) IsFrequent(task string, failed, retrying int, usual float64) bool {
	n := failed
	if v[Job{Task: task}].Retries != nil {
		n += retrying
	}
	return failed >= ManyFailures || n >= MinFailures && float64(n) >= spikeFactor*usual
}

// An Outage describes the permanent failures of a task with one error.
type Outage struct {
	Failures int
	Lasted   time.Duration // from the first to the last of them
	Ago      time.Duration // since the last

	Partial        bool // other runs of the task succeeded meanwhile
	SuccessesSince int
}

// Over reports whether the task has recovered. Successes alone prove nothing if it had them
// all along, so a partial outage must also have paused for far longer than it used to.
func (o Outage) Over() bool {
	paused := o.Ago*time.Duration(o.Failures) >= spikeFactor*o.Lasted
	return o.SuccessesSince >= MinSuccesses && (!o.Partial || paused)
}

// JudgeSchedule returns the verdict on sc at the given time of the leader.
func JudgeSchedule(st *store.State, sc *store.Schedule, wall, elapsed int64) Verdict {
	if sc.Paused {
		return Verdict{}
	}
	for run := range DelayedRuns(st, sc, wall) {
		if f := run.Failing(); keepsFailing(&f, wall, elapsed) {
			return Verdict{Retries: &f, InStep: run.Step != nil, Streak: sc.Failing}
		}
	}
	return Verdict{Streak: sc.Failing}
}

// keepsFailing reports whether failures have outlasted a brief outage: they lasted for
// [store.LongFailure], or the backoff has delayed the next attempt by [MaxWait].
func keepsFailing(f *store.Failing, wall, elapsed int64) bool {
	if f.LongRuns >= manyLongFailures {
		return true
	}
	waited := wall + min(f.RetryAt-elapsed, 0) - f.First
	return f.Failures >= 2 && (f.Last-f.First >= int64(store.LongFailure) || f.RetryAt != 0 && waited >= int64(MaxWait))
}

// hasStuckRuns reports whether a run of task keeps failing under a lifted attempt limit. One is
// enough even if others succeed, because it never fails, so nothing else would report it.
func hasStuckRuns(r *replica.Replica, task string) (found bool) {
	r.View(func(st *store.State) { found = storeops.Table.EndlessRetries(st).HasStuckRuns(task) })
	return found
}

// DelayedRuns yields the unfinished runs of sc that are older than [store.LongFailure],
// and the steps that they wait for. It omits paused workflows' runs.
func DelayedRuns(st *store.State, sc *store.Schedule, wall int64) iter.Seq[*store.Run] {
	return func(yield func(*store.Run) bool) {
		for _, id := range sc.Live[:min(len(sc.Live), maxCheckedRuns)] {
			run := st.LiveRun(id)
			if run == nil || wall-run.Created < int64(store.LongFailure) {
				continue
			}
			for _, r := range [...]*store.Run{run, st.BlockingStep(id)} {
				if r != nil && st.PausedBy(r) == nil && !yield(r) {
					return
				}
			}
		}
	}
}
