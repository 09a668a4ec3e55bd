package store

// tickOutcomeRecorder records exactly one outcome per schedule tick, both in the
// tick history and in [Schedule].Decided. Its methods modify a schedule copy that
// the caller stores.
type tickOutcomeRecorder struct {
	*stateMachineContext
	history *historySegmentTable
}

// record adds the outcome t to the tick history of schedule n, and marks its ticks
// as processed so that they cannot fire again. Missed ticks are marked only
// provisionally, since they may still fire if the clock is set back; see [Tick.LetGo].
func (s *tickOutcomeRecorder) record(n *Schedule, t Tick) {
	s.announce(n, &t)

	rows := s.splitLoose(n, t)
	for _, row := range rows {
		s.writeTick(row)
	}

	if t.LetGo() {
		n.addLoose(rows)
		return
	}
	n.decide(t)
}

// write adds to the tick history the outcome of ticks already marked as processed.
func (s *tickOutcomeRecorder) write(n *Schedule, t Tick) {
	s.announce(n, &t)
	s.writeTick(t)
}

// reserve marks the ticks in [from, to] as processed, so that they cannot fire
// again while they are queued. Their outcome is recorded later.
func (s *tickOutcomeRecorder) reserve(n *Schedule, from, to int64) {
	s.splitLoose(n, Tick{From: from, To: to})
	n.decide(Tick{From: from, To: to})
}

// announce emits an event for the tick outcome t, filling in its schedule and timestamps.
func (s *tickOutcomeRecorder) announce(n *Schedule, t *Tick) {
	if t.Schedule == 0 {
		t.Schedule, _ = n.Ledgers()
	}
	t.Decided, t.Index = s.meta.Wall, s.meta.Index
	if t.Version == 0 {
		t.Version = n.Version
	}
	s.emit(Event{Kind: EventTick, Schedule: n, Tick: t})
}

func (s *tickOutcomeRecorder) writeTick(t Tick) {
	seg := s.history.addRow(TickSegment, uint32(max(t.To, 0)/tickDay), int64(64+len(t.Reason)))
	s.dirty.Ticks = append(s.dirty.Ticks, TickRow{seg, t})
}

// splitLoose prepares the tick outcome t to replace earlier, provisional outcomes
// of the same ticks, such as "missed". It removes t's time range from n.Loose,
// which lists those outcomes, and returns the history rows to write for t.
//
// A row's key is the end of its time range. To overwrite the old rows, t is
// therefore split wherever one of them ends.
func (s *tickOutcomeRecorder) splitLoose(n *Schedule, t Tick) (rows []Tick) {
	var loose []Tick
	for _, l := range n.Loose {
		if l.To < t.From || t.To < l.From {
			loose = append(loose, l)
			continue
		}
		// If l directly follows the last decided tick, it has no tick before t.
		if follows := len(n.Decided) > 0 && n.Decided[len(n.Decided)-1].To+1 == l.From; l.From < t.From && !follows {
			left := l
			left.To = t.From - 1
			s.writeTick(left)
			loose = append(loose, left)
		}

		// The remainder after t stays provisional.
		switch {
		case t.To < l.To:
			l.From = t.To + 1
			s.writeTick(l)
			loose = append(loose, l)
		case l.To < t.To:
			part := t
			part.To = l.To
			rows = append(rows, part)
			t.From = l.To + 1
		}
	}

	n.Loose = loose
	return append(rows, t)
}
