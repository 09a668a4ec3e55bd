package telemetry

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Frequently called methods are split so that their nil checks can be inlined.

// Enqueued counts n newly enqueued runs of a task.
func (t *Telemetry) Enqueued(task string, n int) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.runsEnqueued(task, n)
}

func (m *metricRegistry) runsEnqueued(task string, n int) { m.tasks.get(task).enqueued.n.Add(int64(n)) }

// OutboxDuplicate counts an outbox row that was dropped because of its unique key.
func (t *Telemetry) OutboxDuplicate(task string) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.duplicates.get(task).n.Add(1)
}

// Leased records the time from a run's due time to its lease.
func (t *Telemetry) Leased(task string, waited time.Duration) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.runLeased(task, waited)
}

func (m *metricRegistry) runLeased(task string, waited time.Duration) {
	m.samples.put(histogramSample{runWait, int64(max(waited, 0)), m.tasks.get(task).started})
}

// Reported records the time from the end of an attempt to its commit.
func (t *Telemetry) Reported(delay time.Duration) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.samples.put(histogramSample{reportDelay, int64(max(delay, 0)), nil})
}

// Started counts a started attempt and records its delay past the due time, clamped
// to zero.
func (t *Telemetry) Started(task string, lateness time.Duration) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.runStarted(task, lateness)
}

func (m *metricRegistry) runStarted(task string, lateness time.Duration) {
	s := m.tasks.get(task).started
	s.n.Add(1)
	m.samples.put(histogramSample{startLateness, int64(max(lateness, 0)), s})
}

// Finished updates the metrics when an attempt or a run ends. It counts an attempt
// unless outcome is zero, which means that none was running. It counts a finished
// run if state is final. The duration is recorded if positive.
func (t *Telemetry) Finished(task string, outcome store.Outcome, state store.RunState, took time.Duration) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.attemptFinished(task, outcome, state, took)
}

func (m *metricRegistry) attemptFinished(task string, outcome store.Outcome, state store.RunState, took time.Duration) {
	s := m.tasks.get(task)
	if state.Final() {
		s.finished.at(state).n.Add(1)
	}
	if outcome == 0 {
		return
	}
	a := s.attempts.at(outcome)
	a.n.Add(1)
	switch outcome {
	case store.OutcomeFailed, store.OutcomePermanent, store.OutcomeRetryAfter, store.OutcomeCrashed, store.OutcomeTimedOut:
		s.failed.n.Add(1)
	default:
	}
	if took > 0 {
		m.samples.put(histogramSample{attemptDuration, int64(took), a})
	}
}

// LeaseEnded counts an ended lease. A zero outcome is ignored.
func (t *Telemetry) LeaseEnded(outcome store.Outcome) {
	if t == nil || t.meters == nil || outcome == 0 {
		return
	}
	t.meters.leaseEnded(outcome)
}

func (m *metricRegistry) leaseEnded(outcome store.Outcome) { m.leases.at(outcome).n.Add(1) }

// Tick increments the counter of schedule ticks with the given outcome. A zero
// outcome is ignored.
func (t *Telemetry) Tick(outcome store.TickOutcome) {
	if t == nil || t.meters == nil || outcome == 0 {
		return
	}
	t.meters.ticked(outcome)
}

func (m *metricRegistry) ticked(outcome store.TickOutcome) { m.ticks.at(outcome).n.Add(1) }

// Committed records the size and commit latency of a Raft log entry.
func (t *Telemetry) Committed(commands, bytes int, took time.Duration) {
	if t == nil || t.meters == nil {
		return
	}
	t.meters.committed(commands, bytes, took)
}

func (m *metricRegistry) committed(commands, bytes int, took time.Duration) {
	m.samples.put(
		histogramSample{commitDuration, int64(max(took, 0)), nil},
		histogramSample{commitCommands, int64(commands), nil},
		histogramSample{commitBytes, int64(bytes), nil},
	)
}

// Flushed records the size and duration of a flush to disk. A failed flush only
// increments the error counter.
func (t *Telemetry) Flushed(rows int, took time.Duration, err error) {
	if t == nil || t.meters == nil {
		return
	}
	if err != nil {
		t.meters.flushErrors.n.Add(1)
		return
	}
	t.meters.samples.put(histogramSample{flushDuration, int64(max(took, 0)), nil}, histogramSample{flushedRows, int64(rows), nil})
}

// Leader records whether this node is the leader. It is idempotent.
func (t *Telemetry) Leader(leading bool) {
	if t == nil || t.meters == nil {
		return
	}
	if t.meters.leading.Swap(leading) != leading {
		t.meters.leadChanges.n.Add(1)
	}
}
