package store

import (
	"cmp"
	"slices"
)

// decided reports whether the schedule has processed ticks anywhere in [from, to].
func (sc *Schedule) decided(from, to int64) bool {
	for _, d := range sc.Decided {
		if d.From <= to && from <= d.To {
			return true
		}
	}
	return false
}

// undecided returns the parts of [from, to] whose ticks are unprocessed, in order.
func (sc *Schedule) undecided(from, to int64) []Span {
	var left []Span
	for from <= to {
		next, inside := sc.DecidedAt(from)
		if inside {
			if next.To >= to {
				break
			}
			from = next.To + 1
			continue
		}

		// The gap ends at the next decided span.
		end := to
		for _, d := range sc.Decided {
			if d.From > from && d.From <= end {
				end = d.From - 1
			}
		}

		left = append(left, Span{from, end})

		if end == to {
			break
		}
		from = end + 1
	}
	return left
}

// DecidedAt returns the range of already processed ticks that contains t, if any.
func (sc *Schedule) DecidedAt(t int64) (Span, bool) {
	for _, d := range sc.Decided {
		if d.From <= t && t <= d.To {
			return d, true
		}
	}
	return Span{}, false
}

// maxDecided limits the lengths of [Schedule].Decided and [Schedule].Loose.
const maxDecided = 16

// decideFrom starts a new range of processed ticks in sc.Decided at time now. If
// there are too many ranges it merges the two closest, preferring past ones. A tick
// between the two then never gets an outcome, but no tick gets two.
func (sc *Schedule) decideFrom(now int64) {
	spans := slices.Clone(sc.Decided)
	if len(spans) >= maxDecided {
		slices.SortFunc(spans, byFrom)
		past := 0
		for past < len(spans) && spans[past].From <= now {
			past++
		}
		if past < 2 {
			past = len(spans)
		}
		spans = joinNearest(spans, past)
	}
	sc.Decided = append(spans, Span{now, now})
}

func byFrom(a, b Span) int { return cmp.Compare(a.From, b.From) }

// joinNearest merges the closest two of the first n time ranges, which are sorted.
func joinNearest(spans []Span, n int) []Span {
	nearest := 0
	for i := range n - 1 {
		if spans[i+1].From-spans[i].To < spans[nearest+1].From-spans[nearest].To {
			nearest = i
		}
	}
	spans[nearest].To = max(spans[nearest].To, spans[nearest+1].To)
	return slices.Delete(spans, nearest+1, nearest+2)
}

// addLoose records provisional outcomes for ticks that may still fire if the clock
// is set back. If there are too many, the shortest range becomes final. Finalizing
// a long one could stall the schedule: after a clock error, it may extend years ahead.
func (sc *Schedule) addLoose(rows []Tick) {
	loose := slices.Concat(sc.Loose, rows)
	slices.SortFunc(loose, func(a, b Tick) int { return cmp.Compare(a.From, b.From) })
	for len(loose) > maxDecided {
		least := 0
		for i := range loose {
			if loose[i].To-loose[i].From < loose[least].To-loose[least].From {
				least = i
			}
		}
		sc.cover(loose[least].From, loose[least].To)
		loose = slices.Delete(loose, least, least+1)
	}
	sc.Loose = loose
}

// decide marks the schedule ticks that t covers as processed, so they cannot fire again.
func (sc *Schedule) decide(t Tick) {
	if len(sc.Decided) == 0 {
		sc.Decided = []Span{{t.From, t.From}}
	}
	last := sc.Decided[len(sc.Decided)-1]
	for _, l := range sc.Loose {
		if last.To < l.From && l.To < t.From { // keep the loose row out of the span
			sc.decideFrom(t.From)
			break
		}
	}
	sc.Decided = grow(sc.Decided, t.From, t.To)
}

// grow extends the last time range to include [from, to], and merges overlapping ranges.
func grow(decided []Span, from, to int64) []Span {
	spans := slices.Clone(decided)
	cur := &spans[len(spans)-1]
	cur.From, cur.To = min(cur.From, from), max(cur.To, to)
	for i := 0; i < len(spans)-1; {
		if o := spans[i]; o.From <= cur.To && cur.From <= o.To {
			cur.From, cur.To = min(cur.From, o.From), max(cur.To, o.To)
			spans = slices.Delete(spans, i, i+1)
			cur = &spans[len(spans)-1]
			continue
		}
		i++
	}
	return spans
}

// cover marks the past ticks in [from, to] as processed. If sc.Decided then has too
// many ranges, it merges the two closest past ones.
func (sc *Schedule) cover(from, to int64) {
	last := len(sc.Decided) - 1
	if cur := sc.Decided[last]; from <= cur.To && cur.From <= to {
		sc.Decided = grow(sc.Decided, from, to)
		return
	}

	past := grow(append(slices.Clone(sc.Decided[:last]), Span{from, from}), from, to)
	slices.SortFunc(past, byFrom)
	if len(past) >= maxDecided {
		past = joinNearest(past, len(past))
	}
	sc.Decided = append(past, sc.Decided[last])
}

// growFrom selects the range of processed ticks that contains now, or a new one, as
// the one that later ticks extend. Extending another could mark unprocessed ticks as done.
func (sc *Schedule) growFrom(now int64) {
	for i, d := range sc.Decided {
		if d.From <= now && now <= d.To {
			sc.Decided = append(slices.Delete(slices.Clone(sc.Decided), i, i+1), d)
			return
		}
	}
	sc.decideFrom(now)
}
