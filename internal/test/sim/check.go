package sim

import (
	"fmt"
	"math"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// An InvariantChecker verifies one invariant. Check must be a pure function.
type InvariantChecker struct {
	Name  string
	Check func(s *Trace) Violations
}

// Checkers returns all invariant checkers.
func Checkers() []InvariantChecker {
	return []InvariantChecker{
		{"acknowledged calls", checkAcknowledged},
		{"results", checkResults},
		{"leases", checkLeases},
		{"crashes", checkCrashes},
		{"neighbors", checkNeighbors},
		{"sessions", checkSessions},
		{"unique keys", checkUniques},
		{"debounce", checkDebounce},
		{"reschedules", checkReschedules},
		{"queues", checkQueues},
		{"prefetch limit", checkPrefetchLimit},
		{"order", checkOrder},
		{"max active", checkMaxActive},
		{"permits", checkPermits},
		{"rates", checkRates},
		{"resources", checkResources},
		{"locks", checkLocks},
		{"quotas", checkQuotas},
		{"calls", checkCalls},
		{"shares", checkShares},
		{"preempted", checkPreempted},
		{"gates", checkGates},
		{"breakers", checkBreakers},
		{"counts", checkCounts},
		{"overlap", checkOverlap},
		{"catch-up", checkCatchUp},
		{"pauses", checkPauses},
		{"calendars", checkCalendars},
		{"manual starts", checkStarts},
		{"versions", checkVersions},
		{"cancels", checkCancels},
		{"timeouts", checkTimeouts},
		{"ledger", checkLedger},
		{"windows", checkWindows},
		{"early starts", checkEarly},
		{"safety under clock errors", checkTrueTime},
		{"handlers", checkHandlers},
		{"digests", checkDigests},
		{"historical views", checkHistoricalViews},
		{"steps", checkSteps},
		{"step lifetimes", checkStepLifetimes},
		{"workflow outcomes", checkWorkflowOutcomes},
		{"compensation", checkCompensation},
		{"signals", checkSignals},
		{"storage", checkStorage},
		{"health", checkHealth},
		{"linearizability", checkLinearizable},
	}
}

// maxViolations limits the violations reported per checker.
const maxViolations = 20

// Check replays a history and returns its invariant violations.
func Check(h *History) []string {
	s, err := Replay(h)
	if err != nil {
		return []string{err.Error()}
	}
	var all []string
	for _, c := range Checkers() {
		failing := c.Check(s)
		for i, text := range failing {
			if i == maxViolations {
				all = append(all, fmt.Sprintf("%s: and %d more", c.Name, len(failing)-i))
				break
			}
			all = append(all, c.Name+": "+text)
		}
	}
	return all
}

// Violations lists descriptions of broken invariants.
type Violations []string

func (b *Violations) add(format string, args ...any) { *b = append(*b, fmt.Sprintf(format, args...)) }

// checkAcknowledged verifies that each acknowledged call took effect exactly once.
func checkAcknowledged(s *Trace) (b Violations) {
	enqueued := make(map[store.RunID]int)
	ended := make(map[store.RunID]store.RunState)
	made := make(map[store.RunID]*store.Run)
	for _, e := range s.events() {
		switch e.Kind {
		case store.EventEnqueued:
			enqueued[e.Run.ID]++
			made[e.Run.ID] = e.Run
		case store.EventFinished:
			ended[e.Run.ID] = e.Run.State
		case store.EventRescheduled:
			delete(ended, e.Run.ID)
		default:
		}
	}

	revived := make(map[store.RunID]bool)
	for i := range s.Calls {
		if c := &s.Calls[i]; c.Op == OpRetry && c.Outcome != Conflict && c.Outcome != Missing && c.Outcome != Rejected {
			revived[c.Runs[0]] = true
		}
	}

	for i := range s.Calls {
		c := &s.Calls[i]
		switch {
		case (c.Op == OpEnqueue || c.Op == OpRepeat) && c.Outcome == Done:
			for _, id := range c.Runs {
				if enqueued[id] == 0 {
					b.add("run %v is lost: %s acknowledged it at %v", id, c.Node, c.End.Format(clockFormat))
				} else if want := c.Work.encode(); string(made[id].Input) != want {
					b.add("run %v has input %s, want %s", id, made[id].Input, want)
				}
			}
		case c.Op == OpEnqueue && c.Outcome == Rejected:
			for _, id := range c.Runs {
				if enqueued[id] > 0 {
					b.add("run %v exists although %s rejected it", id, c.Node)
				}
			}
		case c.Op == OpEnqueue && c.Outcome == Unknown:
			there := 0
			for _, id := range c.Runs {
				there += min(enqueued[id], 1)
			}
			if there != 0 && there != len(c.Runs) {
				b.add("batch of %d runs from %s was not atomic: %d exist", len(c.Runs), c.Node, there)
			}
		case c.Op == OpCancel && c.Outcome == Done && !revived[c.Runs[0]] && ended[c.Runs[0]] != store.Canceled:
			b.add("run %v is %v, but its cancel was acknowledged at %v", c.Runs[0], ended[c.Runs[0]], c.End.Format(clockFormat))
		}
	}

	for id, n := range enqueued {
		if n > 1 {
			b.add("run %v was enqueued %d times", id, n)
		}
	}
	return b
}

const clockFormat = "15:04:05.000000"

// crashBudget is the number of lost leases that fails a run, not counting shared ones.
const crashBudget = 3

// checkResults verifies that every run finished as its HandlerBehavior dictates, unless
// the trace shows why it was canceled or that it crashed too often. A simulation lasts
// under an hour, which is too short for a run to expire.
func checkResults(s *Trace) (b Violations) {
	canceled := make(map[store.RunID]bool)
	for i := range s.Calls {
		if c := &s.Calls[i]; c.Op == OpCancel {
			canceled[c.Runs[0]] = true
		}
	}
	displaced := s.overlaps(new(Violations)).displaced
	for id, r := range s.last {
		w, err := decodeWork(r.Input)
		switch {
		case !r.State.Final():
			b.add("run %v of kind %s is unfinished: %v, due %v", id, w.Kind, r.State, time.Unix(0, r.Due).UTC())
		case r.Step != nil || w.isWorkflow(): // checked separately
		case r.State == store.Canceled && r.DebounceState() != nil: // checked separately
		case r.Spec != nil && r.Spec.Task == store.Locks: // checked separately
		case err != nil:
			b.add("run %v has invalid input: %v", id, err)
		case r.State == store.Succeeded && w.Kind != AlwaysFails && w.Kind != Fatal,
			r.State == store.Failed && (w.Kind == AlwaysFails || r.Crashes-r.Suspicion().Shared >= crashBudget),
			r.State == store.Canceled && (canceled[id] || displaced[id]):
		default:
			b.add("run %v of kind %s has unexpected state %v after %d failures and %d crashes", id, w.Kind, r.State, r.Failures, r.Crashes)
		}
	}
	return b
}

type attemptKey struct {
	run   store.RunID
	fence uint64
}

// checkHandlers verifies that each attempt started only once, under a committed lease,
// and that a run succeeded only if its handler did. Runs that succeed without a handler
// are exempt: distributed locks, non-task steps, and workflows completed by their steps.
func checkHandlers(s *Trace) (b Violations) {
	began := make(map[attemptKey]string)
	ended := make(map[attemptKey]bool)
	for i := range s.HandlerEvents {
		f := &s.HandlerEvents[i]
		at := attemptKey{f.Run, f.Fence}
		if f.Kind != Began {
			ended[at] = ended[at] || f.Kind == Ended && f.Error == ""
			continue
		}
		if by, twice := began[at]; twice {
			b.add("run %v was started twice under fence %d, by %s and by %s", f.Run, f.Fence, by, f.Node)
		}
		began[at] = f.Node
		a, r := s.leaseOf(f.Fence)
		switch {
		case r == nil || r.ID != f.Run:
			b.add("run %v was started by %s under fence %d without a matching lease", f.Run, f.Node, f.Fence)
		case f.At.Before(a.At):
			b.add("run %v was started at %v, before its lease was written", f.Run, f.At.Format(clockFormat))
		}
	}
	for _, e := range s.events() {
		if e.Kind != store.EventFinished || e.Run.State != store.Succeeded {
			continue
		}
		if e.Run.Spec.Task == store.Locks { // a client holds the lock
			continue
		}
		byLog := e.Fence == 0 && (e.Run.Steps() != nil || e.Run.Step != nil && e.Run.Step.Kind != store.StepTask)
		if !byLog && !ended[attemptKey{e.Run.ID, e.Fence}] {
			b.add("run %v succeeded under fence %d, but no handler returned success", e.Run.ID, e.Fence)
		}
	}
	return b
}

// checkEarly verifies that no run starts before it is due. Clocks may disagree, so
// it is enough that the run was due according to the leader that granted the lease
// or any later leader.
func checkEarly(s *Trace) (b Violations) {
	const rounding = time.Microsecond // allows for clock drift
	leads := s.leaderTerms()
	for i := range s.HandlerEvents {
		f := &s.HandlerEvents[i]
		a, r := s.leaseOf(f.Fence)
		if f.Kind != Began || r == nil || r.ID != f.Run {
			continue
		}
		now := int64(math.MinInt64)
		for _, l := range leads {
			switch {
			case l.term < a.Term || l.since.After(f.At):
			case r.Clock == store.Wall:
				now = max(now, f.At.Add(Ahead(s.Clocks[l.leader], a.At, f.At)).UnixNano())
			default:
				now = max(now, s.elapsedAt(l.term, f.At))
			}
		}
		if early := time.Duration(r.Due - now); early > rounding {
			b.add("run %v was started by %s %v early by the clock of %s", f.Run, f.Node, early, a.Leader)
		}
	}
	return b
}

// leaderTerm records a Raft term, its leader and the time of its first log write.
type leaderTerm struct {
	term   uint64
	leader string
	since  time.Time
}

// leaderTerms returns the Raft terms in the log, oldest first. It omits terms with no
// scheduler commands, only Raft's own entries such as no-ops and membership changes.
func (s *Trace) leaderTerms() (all []leaderTerm) {
	for i := range s.Log {
		e := &s.Log[i]
		if n := len(all); n > 0 && all[n-1].term == e.Term {
			continue
		}
		if _, stamped := s.offsets[e.Term]; stamped {
			all = append(all, leaderTerm{e.Term, e.Leader, e.At})
		}
	}
	return all
}

// checkDigests verifies that every sampled state, in memory or on disk, equals a
// replay of the log to its index.
func checkDigests(s *Trace) (b Violations) {
	for _, v := range s.Samples {
		want, known := s.Digests[v.Index]
		what := "state"
		if v.Stored {
			what = "stored state"
		}
		switch {
		case v.Index == 0:
		case !known:
			b.add("%s of %s was at index %d, which is not in the log", what, v.Node, v.Index)
		case want != v.Digest:
			b.add("%s of %s at index %d differs from a replay of the log", what, v.Node, v.Index)
		}
	}
	return b
}
