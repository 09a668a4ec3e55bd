package telemetry

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Frequently called methods are split so that their nil checks can be inlined.

// Enqueued counts n newly enqueued runs of a task.
func (t *Telemetry) Enqueued(task string, n int) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.runsEnqueued(task, n)
}

func (m *measurements) runsEnqueued(task string, n int) { m.tasks.get(task).enqueued.n.Add(int64(n)) }

// OutboxDuplicate counts an outbox row that was dropped because of its unique key.
func (t *Telemetry) OutboxDuplicate(task string) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.duplicates.get(task).n.Add(1)
}

// Leased records the time from a run's due time to its lease.
func (t *Telemetry) Leased(task string, waited time.Duration) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.runLeased(task, waited)
}

func (m *measurements) runLeased(task string, waited time.Duration) {
	m.samples.put(histogramSample{runWait, int64(max(waited, 0)), m.tasks.get(task).started})
}

// Reported records the delay between an attempt's end and the commit of its result.
func (t *Telemetry) Reported(delay time.Duration) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.samples.put(histogramSample{reportDelay, int64(max(delay, 0)), nil})
}

// Started counts a started attempt and records its delay past the due time, clamped
// to zero.
func (t *Telemetry) Started(task string, lateness time.Duration) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.runStarted(task, lateness)
}

func (m *measurements) runStarted(task string, lateness time.Duration) {
	s := m.tasks.get(task).started
	s.n.Add(1)
	m.samples.put(histogramSample{startLateness, int64(max(lateness, 0)), s})
}

// Finished updates the metrics when an attempt or a run ends. It counts an attempt if
// outcome is nonzero (zero means that no attempt was running), and a finished run if
// state is final. It records duration if positive.
func (t *Telemetry) Finished(task string, outcome store.Outcome, state store.RunState, duration time.Duration) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.attemptFinished(task, outcome, state, duration)
}

func (m *measurements) attemptFinished(task string, outcome store.Outcome, state store.RunState, duration time.Duration) {
	s := m.tasks.get(task)
	if state.Final() {
		s.finished.get(state).n.Add(1)
	}
	if outcome == 0 {
		return
	}
	a := s.attempts.get(outcome)
	a.n.Add(1)
	switch outcome {
	case store.OutcomeFailed, store.OutcomePermanent, store.OutcomeRetryAfter, store.OutcomeCrashed, store.OutcomeTimedOut:
		s.failed.n.Add(1)
	default:
	}
	if duration > 0 {
		m.samples.put(histogramSample{attemptDuration, int64(duration), a})
	}
}

// LeaseEnded counts an ended lease. A zero outcome is ignored.
func (t *Telemetry) LeaseEnded(outcome store.Outcome) {
	if t == nil || t.metrics == nil || outcome == 0 {
		return
	}
	t.metrics.leaseEnded(outcome)
}

func (m *measurements) leaseEnded(outcome store.Outcome) { m.leases.get(outcome).n.Add(1) }

// Tick increments the counter of schedule ticks with the given outcome. A zero
// outcome is ignored.
func (t *Telemetry) Tick(outcome store.TickOutcome) {
	if t == nil || t.metrics == nil || outcome == 0 {
		return
	}
	t.metrics.countTick(outcome)
}

func (m *measurements) countTick(outcome store.TickOutcome) { m.ticks.get(outcome).n.Add(1) }

// Committed records the size and commit latency of a Raft log entry.
func (t *Telemetry) Committed(commands, bytes int, duration time.Duration) {
	if t == nil || t.metrics == nil {
		return
	}
	t.metrics.committed(commands, bytes, duration)
}

func (m *measurements) committed(commands, bytes int, duration time.Duration) {
	m.samples.put(
		histogramSample{commitDuration, int64(max(duration, 0)), nil},
		histogramSample{commitCommands, int64(commands), nil},
		histogramSample{commitBytes, int64(bytes), nil},
	)
}

// Flushed records the size and duration of a flush to disk. A failed flush only
// increments the error counter.
func (t *Telemetry) Flushed(rows int, duration time.Duration, err error) {
	if t == nil || t.metrics == nil {
		return
	}
	if err != nil {
		t.metrics.flushErrors.n.Add(1)
		return
	}
	t.metrics.samples.put(histogramSample{flushDuration, int64(max(duration, 0)), nil}, histogramSample{flushedRows, int64(rows), nil})
}

// Leader records whether this node is the leader. It is idempotent.
func (t *Telemetry) Leader(leading bool) {
	if t == nil || t.metrics == nil {
		return
	}
	if t.metrics.leading.Swap(leading) != leading {
		t.metrics.leaderChangeCount.n.Add(1)
	}
}

// DispatcherRebuilt counts a rebuild of the dispatcher after an internal error.
func (t *Telemetry) DispatcherRebuilt() {
	if t != nil && t.metrics != nil {
		t.metrics.rebuildCount.n.Add(1)
	}
}
