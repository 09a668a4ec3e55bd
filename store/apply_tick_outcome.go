package store

import (
	"slices"

	"github.com/escapement-go/scheduler/internal/attention"
)

// tickOutcomeRecorder records what happened at each of a schedule's ticks, exactly once.
// It adds the outcome to the history and marks the tick as processed in
// [Schedule].Decided. Its methods modify a copy of the schedule, which the caller stores.
type tickOutcomeRecorder struct {
	*stateMachineContext
	history   *historySegmentTable
	attention *attention.Index
}

// record writes t, the outcome of one or more ticks, to the history of schedule n.
// Normally it also marks those ticks so that they never fire again. Missed ticks are not
// marked, because a wrong clock may have jumped over them. They can still fire if the
// clock is set back. [Tick.LetGo] defines exactly which outcomes are left unmarked.
// It returns the rows that it wrote for t.
func (r *tickOutcomeRecorder) record(n *Schedule, t Tick) []Tick {
	r.emitTick(n, &t)

	rows := r.splitProvisional(n, t)
	for _, row := range rows {
		r.writeRow(row)
	}

	if t.LetGo() {
		n.addProvisional(rows)
	} else {
		n.markDecided(t)
	}
	return rows
}

// withdraw replaces the row of schedule n that covers ticks with one that has no outcome.
func (r *tickOutcomeRecorder) withdraw(n *Schedule, ticks Span) {
	ledger, _ := n.Ledgers()
	r.writeRow(Tick{Schedule: ledger, Version: n.Version, From: ticks.From, To: ticks.To, Decided: r.meta.Wall, Index: r.meta.Index})
}

// write adds the outcome of the tick range t to schedule n's history. The ticks must
// already be marked as processed, for example by [tickOutcomeRecorder.reserve].
func (r *tickOutcomeRecorder) write(n *Schedule, t Tick) {
	r.emitTick(n, &t)
	r.writeRow(t)
}

// reserve marks the ticks in [from, to] as processed, so that they cannot fire
// again while they are queued. Their outcome is recorded later.
func (r *tickOutcomeRecorder) reserve(n *Schedule, from, to int64) {
	r.splitProvisional(n, Tick{From: from, To: to})
	n.markDecided(Tick{From: from, To: to})
}

func (r *tickOutcomeRecorder) emitTick(n *Schedule, t *Tick) {
	if t.Schedule == 0 {
		t.Schedule, _ = n.Ledgers()
	}
	t.Decided, t.Index = r.meta.Wall, r.meta.Index
	if t.Version == 0 {
		t.Version = n.Version
	}
	if t.Lapsed() {
		r.attention.Lapse(n.Number, t.To)
	}
	r.emit(Event{Kind: EventTick, Schedule: n, Tick: t})
}

func (r *tickOutcomeRecorder) writeRow(t Tick) {
	seg := r.history.addRow(TickSegment, uint32(max(t.To, 0)/tickDay), segmentRetention{}, int64(64+len(t.Reason))).Key()
	if rows := r.dirty.Ticks; len(rows) == cap(rows) { // append grows a large slice by only a quarter
		r.dirty.Ticks = slices.Grow(rows, len(rows))
	}
	r.dirty.Ticks = append(r.dirty.Ticks, TickRow{seg, t})
}

// splitProvisional returns the history rows to write for outcome t. If any of t's
// ticks were recorded earlier as missed or merged, t replaces that provisional
// outcome, and those ticks are removed from n.Loose.
func (r *tickOutcomeRecorder) splitProvisional(n *Schedule, t Tick) (rows []Tick) {
	var loose []Tick
	for _, l := range n.Loose {
		if l.To < t.From || t.To < l.From {
			loose = append(loose, l)
			continue
		}
		// If l directly follows the last decided tick, it has no tick before t.
		if follows := len(n.Decided) > 0 && n.Decided[len(n.Decided)-1].To+1 == l.From; l.From < t.From && !follows {
			prefix := l
			prefix.To = t.From - 1
			r.writeRow(prefix)
			loose = append(loose, prefix)
		}

		// The remainder after t stays provisional.
		switch {
		case t.To < l.To:
			l.From = t.To + 1
			r.writeRow(l)
			loose = append(loose, l)
		case l.To < t.To:
			// Rows are keyed by end time, so split t here to overwrite l's row.
			part := t
			part.To = l.To
			rows = append(rows, part)
			t.From = l.To + 1
		}
	}

	n.Loose = loose
	return append(rows, t)
}
