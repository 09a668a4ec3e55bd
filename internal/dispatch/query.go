package dispatch

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A TriggerEvalKind specifies what a [TriggerEvalRequest] should compute.
type TriggerEvalKind uint8

// Query kinds are sent between nodes and must not be renumbered.
const (
	QueryTick   TriggerEvalKind = 1 + iota // outcomes of the ticks from Schedule.Next up to Now
	QueryStarts                            // the earliest ticks of Schedule.Waiting[0]
	QueryNext                              // the first tick after Now

	lastKind = QueryNext
)

// A TriggerEvalRequest is an immutable request to evaluate a schedule's custom trigger.
type TriggerEvalRequest struct {
	Kind TriggerEvalKind
	// Schedule holds only the relevant fields, with named calendars resolved.
	Schedule *store.Schedule
	Now      int64 // ns wall
	Excluded bool  // for QueryTick: a calendar now excludes Schedule.Next
}

// A TriggerEvalResult holds the ticks computed by evaluating a schedule's custom trigger.
type TriggerEvalResult struct {
	// Tick is the command for the due ticks, without a run ID, or nil if none is due.
	Tick *store.TickCommand
	// Next is the tick after Schedule.Next, or after Now; 0 if there is none.
	Next int64
	// Ticks is the ordered result of QueryStarts. Rest reports that it was truncated.
	Ticks []int64
	Rest  bool
}

// maxListed limits the number of ticks that QueryStarts returns.
const maxListed = 256

// Evaluate computes the ticks that q requests, using rule, the schedule's trigger. It
// normally calls rule a few times, or about a hundred times after an outage. A schedule
// that catches up on a limited number of missed ticks adds one call per catch-up tick.
func (q *TriggerEvalRequest) Evaluate(rule CompiledTrigger) TriggerEvalResult {
	sc := q.Schedule
	w := &memoizedTrigger{CompiledTrigger: rule, known: make(map[int64]int64)}
	switch {
	case q.Kind == QueryStarts:
		return w.list(sc.Waiting[0])
	case q.Kind != QueryTick:
		return TriggerEvalResult{Next: nextUndecided(w, sc, q.Now)}
	case q.Now < sc.Next:
		return TriggerEvalResult{Next: nextUndecided(w, sc, sc.Next)}
	default:
		t, next := decision(w, sc, q.Now, 0, q.Excluded)
		return TriggerEvalResult{Tick: t, Next: next}
	}
}

// Valid reports whether the query is well formed.
func (q *TriggerEvalRequest) Valid() bool {
	return q.Kind >= QueryTick && q.Kind <= QueryNext && (q.Kind != QueryStarts || len(q.Schedule.Waiting) > 0)
}

// NewQuery returns a request to evaluate the schedule's custom trigger.
func NewQuery(st *store.State, sc *store.Schedule, kind TriggerEvalKind, now int64) *TriggerEvalRequest {
	q := &TriggerEvalRequest{Kind: kind, Now: now, Schedule: &store.Schedule{
		ID: sc.ID, Number: sc.Number, Version: sc.Version, Trigger: sc.Trigger, Spec: st.RunOptions(sc.Spec, 0), CatchUp: sc.CatchUp, MaxAge: sc.MaxAge,
		MaxCount: sc.MaxCount, Next: sc.Next, Decided: sc.Decided, Pause: sc.Pause,
	}}
	t := &q.Schedule.Trigger
	if kind == QueryStarts {
		q.Schedule.Waiting = sc.Waiting[:1:1]
		*t = *sc.TriggerOf(&sc.Waiting[0])
	}
	named := t.Except
	t.Except = nil
	for _, x := range named {
		if c := st.Calendar(x.Calendar); x.Calendar != "" && c != nil {
			t.Except = append(t.Except, c.Except...)
		} else {
			t.Except = append(t.Except, x)
		}
	}
	return q
}

// precomputedTrigger wraps two already computed tick times of a custom trigger as a
// [CompiledTrigger]. armed is the upcoming tick, and next is the one after it.
type precomputedTrigger struct{ armed, next int64 }

func (k precomputedTrigger) Next(after int64) int64 {
	if after < k.armed {
		return k.armed
	}
	return k.next
}

func (k precomputedTrigger) Last(armed, at int64) int64 {
	if k.next != 0 && k.next <= at {
		return k.next
	}
	return armed
}

type fixedTimesTrigger []int64

func (l fixedTimesTrigger) Next(after int64) int64 {
	if at, _ := slices.BinarySearch(l, after+1); at < len(l) {
		return l[at]
	}
	return 0
}

// Last exists only to satisfy [CompiledTrigger].
func (fixedTimesTrigger) Last(armed, _ int64) int64 { return armed }

// A memoizedTrigger caches the results of a custom trigger's Next method.
type memoizedTrigger struct {
	CompiledTrigger
	known map[int64]int64
}

// maxKnown limits the number of results that a [memoizedTrigger] caches.
const maxKnown = 1 << 16

func (w *memoizedTrigger) Next(after int64) int64 {
	next, ok := w.known[after]
	if !ok {
		if next = w.CompiledTrigger.Next(after); len(w.known) < maxKnown {
			w.known[after] = next
		}
	}
	return next
}

// Last returns the trigger's latest tick in the range [armed, at], where armed is a
// known tick. Usually the range holds few ticks, so Last tries stepping with Next first.
func (w *memoizedTrigger) Last(armed, at int64) int64 {
	for range 16 {
		next := w.Next(armed)
		if next == 0 || next > at {
			return armed
		}
		armed = next
	}
	return w.CompiledTrigger.Last(armed, at)
}

// list returns the tick times in wait, a range of ticks in a schedule's backlog.
// It stops after maxListed ticks, and sets Rest in the result if more remain.
func (w *memoizedTrigger) list(wait store.Wait) TriggerEvalResult {
	var a TriggerEvalResult
	for at := wait.From; at != 0 && at <= wait.To; at = w.Next(at) {
		if len(a.Ticks) == maxListed {
			a.Rest = true
			break
		}
		a.Ticks = append(a.Ticks, at)
	}
	return a
}

// nthBefore returns the nth newest tick in the time range [first, last]; n = 1 means
// the newest. If the range has fewer than n ticks, it returns the oldest of them.
// The armed parameter is the schedule's next unprocessed tick; older ticks are ignored.
func (w *memoizedTrigger) nthBefore(armed, last, first int64, n int) int64 {
	before := w.Last(armed, last-1)
	if before >= last {
		return last
	}

	ring := make([]int64, n) // the newest n
	for span := last - before; ; span *= 2 {
		from := first
		if d := span * int64(n); d/int64(n) == span && last-d > first {
			from = last - d
		}

		found := 0
		for at := w.Next(max(from, armed) - 1); at != 0 && at <= last; at = w.Next(at) {
			ring[found%n] = at
			found++
		}

		switch {
		case found >= n:
			return ring[found%n]
		case found > 0 && from == first:
			return ring[0]
		case from == first: // the trigger is inconsistent
			return last
		}
	}
}
