package store

import (
	"cmp"
	"iter"
	"time"
)

// Failing summarizes the failed attempts of an unfinished run, or of a task's
// unfinished runs. Attempts that were lost with their worker do not count.
type Failing struct {
	Task string

	// These describe the failures since the last success. Failures is 0 without any.
	First, Last int64  // ns wall
	Failures    uint32 // the most of any one run

	// These describe the latest failure.
	Run     RunID // it may have finished since
	Error   string
	RetryAt int64 // ns elapsed at which its backoff ends, or 0 without a backoff

	Runs     int // unfinished runs with a failed attempt
	LongRuns int // those with many failed attempts, which took at least [LongFailure]

	stuckRuns int // see [Run.isStuck]; while there are any, Run and Error describe one

	steps uint32 // the most steps that a run had when it failed, since the last success
}

// LongFailure is the duration of repeated failures after which they are reported.
const LongFailure = 5 * time.Minute

// manyFailures is about how many attempts the default backoff makes in a minute.
const manyFailures = 8

// stuckFailures is the number of attempts that the default backoff rarely makes within [LongFailure].
const stuckFailures = 11

// isRetrying reports whether r's handler has failed and will be called again. A
// programming error is left to [State.Misuses], and a refusal that started a hold to its breaker.
func (r *Run) isRetrying() bool {
	return r != nil && r.Failures > r.holds() && r.More != nil && !r.Becomes().Final() && r.FailurePause() == nil && r.Misuse() == ""
}

// isStuck reports whether the retrying run r keeps failing and, since its limit is lifted, will
// never end by itself, or is refused while others succeed. Like LongRuns, it uses only fields that
// eviction keeps.
func (r *Run) isStuck() bool {
	if !r.Spec.LiftedAttempts && r.holds() < maxHoldsPerRun || r.Failures < 2 || r.Started-r.Created < int64(LongFailure) {
		return false
	}
	return r.Failures >= stuckFailures || r.Spec.Retry.Delay(r.Failures-1, 0) >= int64(LongFailure)
}

// Failing summarizes the run's failed attempts. It is zero unless the run is being retried,
// and has no failures while a later attempt waits. If the first failure is no longer on record, the run's creation time is used.
func (r *Run) Failing() (f Failing) {
	if !r.isRetrying() {
		return f
	}
	if r.suspended() {
		return Failing{Task: r.Spec.Task, Runs: 1}
	}

	f = Failing{Task: r.Spec.Task, First: r.Created, Last: r.Started, Failures: r.Failures - r.holds(), Run: r.ID, Error: r.More.Error, Runs: 1}
	if st := r.Steps(); st != nil {
		f.steps = st.Added
	}
	if !r.Asked && r.Due != Never {
		f.RetryAt = r.Due
	}
	if r.Failures >= manyFailures && r.Started-r.Created >= int64(LongFailure) {
		f.LongRuns = 1
	}
	if r.isStuck() {
		f.stuckRuns = 1
	}

	seen := uint32(0)
	for i := len(r.More.Attempts) - 1; i >= 0 && seen < f.Failures; i-- {
		a := &r.More.Attempts[i]
		if a.Outcome != OutcomeFailed && a.Outcome != OutcomeRetryAfter {
			continue
		}
		if seen++; seen == 1 {
			f.Last, f.Error = a.Finished, cmp.Or(a.Error, f.Error) // eviction may have dropped it
		}
		if seen == f.Failures {
			f.First = a.Finished
		}
	}
	return f
}

// failingTaskIndex summarizes, by task, the retrying runs that no schedule created. It
// is not stored, and [State.Apply] never reads it. Loading cannot recover a task's last
// success, so all failures of its unfinished runs count until the next one.
type failingTaskIndex map[string]*Failing

func indexedFailures(r *Run) (f Failing) {
	if r.isRetrying() && r.More.Schedule == "" {
		f = r.Failing()
	}
	return f
}

// update replaces the record r of a run with n. r is nil for a run that is added.
func (x failingTaskIndex) update(r, n *Run) {
	was, is := indexedFailures(r), indexedFailures(n)
	f := x[n.Spec.Task]
	if f == nil && is.Runs > 0 {
		x[is.Task] = new(is)
		return
	}
	if f == nil {
		return
	}

	f.Runs += is.Runs - was.Runs
	f.LongRuns += is.LongRuns - was.LongRuns
	f.stuckRuns += is.stuckRuns - was.stuckRuns
	switch {
	case f.Runs <= 0:
		delete(x, f.Task)
	case is.Failures > was.Failures && (r == nil || !r.suspended()): // resuming is no failure
		if r != nil { // its earlier failures were counted, or preceded a success
			is.First = is.Last
		}
		f.add(&is)
	case n.State == Succeeded:
		f.recordSuccess()
	}
}

// waited records that an attempt of n has gone on to wait. That is a success if it got past
// the steps at which the task fails. Otherwise new runs, which wait before they reach a broken
// step, would hide it.
func (x failingTaskIndex) waited(n *Run) {
	f := x[n.Spec.Task]
	if f == nil || !n.suspended() { // an abandoned replay is due at once
		return
	}
	if steps := n.Steps().Added; steps > f.steps || steps == f.steps && n.Failures > 0 {
		f.recordSuccess()
	}
}

func (f *Failing) recordSuccess() { f.First, f.Last, f.Failures, f.steps = 0, 0, 0, 0 }

func (f *Failing) add(run *Failing) {
	if f.Failures == 0 || run.First < f.First {
		f.First = run.First
	}
	if run.stuckRuns > 0 || f.stuckRuns == 0 && run.Last >= f.Last {
		f.Run, f.Error = run.Run, run.Error
	}
	if run.Last >= f.Last {
		f.Last, f.RetryAt = run.Last, run.RetryAt
	}
	f.Failures, f.steps = max(f.Failures, run.Failures), max(f.steps, run.steps)
}

// A retryReader implements [storebridge.EndlessRetries].
type retryReader struct{ state *State }

func (x retryReader) HasStuckRuns(task string) bool {
	f := x.state.runTable.failing[task]
	return f != nil && f.stuckRuns > 0
}

func (x retryReader) OverdueKeys(queue string) int { return x.state.queueTable.peek(queue).overdueKeys }

// FailingTasks yields, in no order, a summary for each task that has retrying runs. It
// omits the runs of schedules; see [State.ActiveSchedules]. It does not scan the runs.
func (t *runTable) FailingTasks() iter.Seq[Failing] {
	return func(yield func(Failing) bool) {
		for _, f := range t.failing {
			if !yield(*f) {
				return
			}
		}
	}
}
