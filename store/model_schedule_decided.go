package store

import (
	"cmp"
	"slices"
)

func (sc *Schedule) anyDecided(from, to int64) bool {
	return slices.ContainsFunc(sc.Decided, func(d Span) bool { return d.From <= to && from <= d.To })
}

// undecidedSpans returns the parts of [from, to] whose ticks are unprocessed, in order.
func (sc *Schedule) undecidedSpans(from, to int64) []Span {
	var gaps []Span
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

		gaps = append(gaps, Span{from, end})

		if end == to {
			break
		}
		from = end + 1
	}
	return gaps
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

// maxDecided limits the length of a schedule's two lists of past tick ranges.
// [Schedule].Decided lists ticks that must never fire again. [Schedule].Loose lists
// ticks that were passed over, but may still fire if the clock is set back.
const maxDecided = 16

// startDecidedSpan appends a new range, starting at now, to sc.Decided, the time ranges
// whose ticks have been processed.
//
// If the list is full, it first merges the two closest ranges, preferring ranges that
// have already begun. Ticks between the two then never run and get no recorded outcome.
// That is safer than dropping a range, which could let ticks run twice.
func (sc *Schedule) startDecidedSpan(now int64) {
	spans := slices.Clone(sc.Decided)
	if len(spans) >= maxDecided {
		slices.SortFunc(spans, compareSpanStart)
		past := 0
		for past < len(spans) && spans[past].From <= now {
			past++
		}
		if past < 2 {
			past = len(spans)
		}
		spans = mergeNearest(spans, past)
	}
	sc.Decided = append(spans, Span{now, now})
}

func compareSpanStart(a, b Span) int { return cmp.Compare(a.From, b.From) }

// mergeNearest shortens spans by one element and returns the shortened slice. Within
// spans[:n], which must be sorted, it finds the two neighbors with the smallest gap
// between them. It replaces them, in place, with one span that covers both and the gap.
func mergeNearest(spans []Span, n int) []Span {
	nearest := 0
	for i := range n - 1 {
		if spans[i+1].From-spans[i].To < spans[nearest+1].From-spans[nearest].To {
			nearest = i
		}
	}
	spans[nearest].To = max(spans[nearest].To, spans[nearest+1].To)
	return slices.Delete(spans, nearest+1, nearest+2)
}

// addProvisional records missed ticks in sc.Loose, from where they can still fire. A
// clock wrongly set a year ahead makes a year of ticks look missed. Those ticks must
// still fire once the clock is corrected.
//
// sc.Loose holds at most maxDecided ranges of ticks. On overflow, the shortest range
// moves to sc.Decided and can never fire. Choosing the shortest loses the least time.
func (sc *Schedule) addProvisional(rows []Tick) {
	loose := slices.Concat(sc.Loose, rows)
	slices.SortFunc(loose, func(a, b Tick) int { return cmp.Compare(a.From, b.From) })
	for len(loose) > maxDecided {
		shortest := 0
		for i := range loose {
			if loose[i].To-loose[i].From < loose[shortest].To-loose[shortest].From {
				shortest = i
			}
		}
		sc.markPastDecided(loose[shortest].From, loose[shortest].To)
		loose = slices.Delete(loose, shortest, shortest+1)
	}
	sc.Loose = loose
}

// markDecided marks all ticks from t.From to t.To as processed, so none fires again.
func (sc *Schedule) markDecided(t Tick) {
	if len(sc.Decided) == 0 {
		sc.Decided = []Span{{t.From, t.From}}
	}
	last := sc.Decided[len(sc.Decided)-1]
	if slices.ContainsFunc(sc.Loose, func(l Tick) bool { return last.To < l.From && l.To < t.From }) {
		sc.startDecidedSpan(t.From) // extending the last range would make a provisional outcome final
	}
	sc.Decided = extendLastSpan(sc.Decided, t.From, t.To)
}

func extendLastSpan(decided []Span, from, to int64) []Span {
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

// markPastDecided marks the past ticks in [from, to] as processed, so that they never
// fire again. If sc.Decided is full, it may also mark ticks between two older ranges.
func (sc *Schedule) markPastDecided(from, to int64) {
	last := len(sc.Decided) - 1
	if cur := sc.Decided[last]; from <= cur.To && cur.From <= to {
		sc.Decided = extendLastSpan(sc.Decided, from, to)
		return
	}

	past := extendLastSpan(append(slices.Clone(sc.Decided[:last]), Span{from, from}), from, to)
	slices.SortFunc(past, compareSpanStart)
	if len(past) >= maxDecided {
		past = mergeNearest(past, len(past))
	}
	// The current range stays last, because new ticks extend the last range.
	sc.Decided = append(past, sc.Decided[last])
}

// resumeDecidedSpan ensures that the last range in sc.Decided, the list of processed
// tick ranges, contains now. New ticks extend the last range, so one that ended
// earlier would wrongly mark the ticks in between as processed.
func (sc *Schedule) resumeDecidedSpan(now int64) {
	for i, d := range sc.Decided {
		if d.From <= now && now <= d.To {
			sc.Decided = append(slices.Delete(slices.Clone(sc.Decided), i, i+1), d)
			return
		}
	}
	sc.startDecidedSpan(now)
}
