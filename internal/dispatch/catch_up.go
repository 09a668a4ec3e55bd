package dispatch

import (
	"math"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// missedAfter is how late a tick may be, in ns, and still run under CatchUpNone. It
// is long enough for a leader election or a restart.
const missedAfter = int64(10 * time.Second)

// decision determines what to do about a schedule's due ticks. Several ticks can be
// due at once, as after an outage. The command t runs or skips them all, and is nil
// if none is due. next is the time of the following tick, or 0 if there is none.
// queued is the part of their lateness that a [tickBurst] or [declarationHold] explains.
//
// The tick at sc.Next is ignored in two cases:
//   - A calendar excludes it, which the caller indicates by passing excluded.
//   - It was already run or skipped, before the clock was set back.
func decision(rule CompiledTrigger, sc *store.Schedule, now, queued int64, excluded bool) (t *store.TickCommand, next int64) {
	if _, done := sc.DecidedAt(sc.Next); done || excluded && !isOwedTick(sc) {
		next = nextUndecided(rule, sc, sc.Next)
		if next == 0 || next > now {
			return nil, next
		}
		from := *sc
		from.Next = next
		t = verdict(rule, &from, now, queued)
		t.Armed = sc.Next
		return t, t.Next
	}
	t = verdict(rule, sc, now, queued)
	return t, t.Next
}

// verdict builds the command that runs or skips each tick from sc.Next up to now,
// according to the schedule's catch-up policy. The caller sets the run ID. The
// overlap policy is enforced later, by State.Apply.
func verdict(rule CompiledTrigger, sc *store.Schedule, now, queued int64) *store.TickCommand {
	t := &store.TickCommand{Schedule: sc.ID, Version: sc.Version, Armed: sc.Next}
	defer blameEdit(sc, t)
	last := sc.Next
	if sc.Next <= now {
		last = lastUndecided(rule, sc, now)
	}

	t.Next = nextUndecided(rule, sc, last)
	missed := now-queued-dueSince(sc, last) > missedAfter
	first, skipped := firstToRun(rule, sc, last, now, missed)
	switch {
	case first == 0:
		t.Spans = skippedSpans(rule, sc, last, skipped)
		return t
	case first > sc.Next:
		t.Spans = skippedSpans(rule, sc, rule.Last(sc.Next, first-1), skipped)
	}

	if first == last {
		t.Nominal, t.Delay = last, sc.Jitter(last)
		if missed {
			t.Reason = notRunning
			if inPause(sc, last) {
				t.Reason = store.WasPaused
			}
		}
		return t
	}

	for _, span := range undecided(rule, sc, first, last) {
		t.Waits = append(t.Waits, store.Span{From: span.From, To: span.To})
	}
	return t
}

// Reasons for skipping a tick. They are persisted in the ledger and must not change.
const (
	notRunning = "the scheduler was not running"
	noAnswer   = "the trigger had given no answer"
	tooMany    = "more ticks were missed than the schedule makes up"
)

// firstToRun applies the schedule's catch-up policy to its due ticks, from sc.Next
// through last. first is the time of the earliest tick to run, or 0 if none should
// run. skipped holds the outcome and reason to record for the ticks that do not run.
func firstToRun(rule CompiledTrigger, sc *store.Schedule, last, now int64, lastMissed bool) (first int64, skipped store.DecidedSpan) {
	oldest, old := int64(math.MinInt64), store.TooOld
	if sc.MaxAge > 0 {
		oldest = now - sc.MaxAge
	}
	if after := sc.Spec.ExpireAfter; after > 0 && now-after-sc.Trigger.Jitter > oldest {
		oldest, old = now-after-sc.Trigger.Jitter, store.HadExpired
	}

	skipped = store.DecidedSpan{Outcome: store.TickMissed, Reason: notRunning}
	if last < oldest {
		skipped.Reason = old
		return 0, skipped
	}

	switch sc.CatchUp {
	case store.CatchUpNone:
		if lastMissed || inPause(sc, last) {
			return 0, skipped
		}
	case store.CatchUpAll:
		first = max(sc.Next, oldest)
		if skipped.Reason = old; first > sc.Next {
			first = tickAfter(rule, sc, first-1)
		}
		if n := nthBefore(rule, sc, last, first, sc.MaxCount); n > first {
			first, skipped.Reason = n, tooMany
		}
		return first, skipped
	default: // CatchUpLatest
		skipped.Outcome = store.TickMerged
	}
	return last, skipped
}

// nthBefore returns the time of the nth newest tick in [first, last]. It returns
// first if the range has fewer than n ticks, or if n is 0 (no limit).
func nthBefore(rule CompiledTrigger, sc *store.Schedule, last, first int64, n uint32) int64 {
	if n == 0 {
		return first
	}
	if w, walks := rule.(*memoizedTrigger); walks {
		return w.nthBefore(sc.Next, last, first, int(n))
	}
	at := last
	for range n - 1 {
		if at <= first {
			break
		}
		prev := rule.Last(sc.Next, at-1)
		if prev >= at { // there is none
			break
		}
		at = prev
	}
	return max(at, first)
}

func inPause(sc *store.Schedule, tick int64) bool {
	return sc.Pause.To != 0 && sc.Pause.From <= tick && tick <= sc.Pause.To
}

// skippedSpans builds the ledger records for ticks in [sc.Next, last] that will not
// run. It omits ticks that already have an outcome. Ticks that fell within a pause of
// the schedule are marked as paused. All others get like.Outcome and like.Reason.
func skippedSpans(rule CompiledTrigger, sc *store.Schedule, last int64, like store.DecidedSpan) (spans []store.DecidedSpan) {
	paused := store.DecidedSpan{Outcome: store.TickPaused, Reason: store.WasPaused}
	add := func(like store.DecidedSpan, from, to int64) {
		for _, span := range undecided(rule, sc, from, min(to, last)) {
			like.From, like.To = span.From, span.To
			spans = append(spans, like)
		}
	}

	if sc.Pause.To < sc.Next || sc.Pause.From > last {
		add(like, sc.Next, last)
		return spans
	}

	// Split the range around the pause.
	in, after := sc.Next, tickAfter(rule, sc, sc.Pause.To)
	if sc.Pause.From > sc.Next {
		in = tickAfter(rule, sc, sc.Pause.From-1)
		add(like, sc.Next, rule.Last(sc.Next, sc.Pause.From-1))
	}
	if in <= sc.Pause.To {
		add(paused, in, rule.Last(in, sc.Pause.To))
	}
	if after != 0 {
		add(like, after, last)
	}
	return spans
}

// lastUndecided returns the time of the newest due tick that has no outcome yet.
func lastUndecided(rule CompiledTrigger, sc *store.Schedule, now int64) int64 {
	last := rule.Last(sc.Next, now)
	for {
		// Step over ticks that were run or skipped before the clock was set back.
		d, inside := sc.DecidedAt(last)
		if !inside || d.From <= sc.Next {
			return last
		}
		last = rule.Last(sc.Next, d.From-1)
	}
}

// undecided returns the ranges of a schedule's ticks, from first to last, that have
// been neither run nor skipped.
func undecided(rule CompiledTrigger, sc *store.Schedule, first, last int64) []store.Span {
	var spans []store.Span
	for from := first; from != 0 && from <= last; {
		if d, inside := sc.DecidedAt(from); inside {
			from = tickAfter(rule, sc, d.To)
			continue
		}
		to := last
		for _, d := range sc.Decided {
			if d.From > from && d.From <= to {
				to = rule.Last(from, d.From-1)
			}
		}
		spans = append(spans, store.Span{From: from, To: to})
		from = rule.Next(to)
	}
	return spans
}

// tickAfter returns the schedule's first tick after t. t may be any time at or after
// sc.Next. The search starts from sc.Next so that interval triggers stay aligned.
func tickAfter(rule CompiledTrigger, sc *store.Schedule, t int64) int64 {
	return rule.Next(rule.Last(sc.Next, t))
}

// nextUndecided returns the schedule's first tick after t not yet run or skipped.
func nextUndecided(rule CompiledTrigger, sc *store.Schedule, t int64) int64 {
	next := rule.Next(t)
	for range len(sc.Decided) {
		d, inside := sc.DecidedAt(next)
		if next == 0 || !inside {
			break
		}
		next = rule.Next(d.To)
	}
	return next
}
