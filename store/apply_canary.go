package store

import (
	"bytes"
	"fmt"

	"github.com/escapement-go/scheduler/internal/format"
)

// Reverted marks a schedule version whose canary was rolled back. The
// [ScheduleVersion].Trial field of such a version starts with this string.
const Reverted = "reverted"

// FailsCanary reports whether an attempt with this outcome counts against a canary, of a
// schedule or of a worker release. The zero outcome stands for an attempt that is still
// running. took is its duration so far and limit the canary's, in ns; 0 means no limit.
// [OutcomeCrashed] also requires evidence that the version caused the loss.
func (o Outcome) FailsCanary(took, limit int64) bool {
	switch o {
	case OutcomeReleased, OutcomeInterrupted, OutcomeCanceled, OutcomeWaits: // not the version's doing
		return false
	case 0, OutcomeSucceeded, OutcomeSnoozed:
		return limit > 0 && took > limit
	default:
		return true
	}
}

func (c *Canary) sameConfig(other *Canary) bool {
	a, b := *c, *other
	for _, x := range []*Canary{&a, &b} {
		x.Version, x.Author, x.Note, x.At, x.Ended, x.Failures, x.Retried = 0, "", "", 0, 0, 0, 0
	}
	return sameEncoding(&a, &b)
}

// usesCanary reports whether the tick at the given time runs the canary version.
// The choice depends only on the schedule and that time.
func (sc *Schedule) usesCanary(nominal int64) bool {
	h := (uint64(nominal) ^ sc.Number<<40) * 0x9e3779b97f4a7c15
	h = (h ^ h>>32) * 0xd6e8feb86659fd93
	return sc.Canary != nil && uint32((h^h>>32)%1000) < sc.Canary.Share
}

// startCanary starts trying out a new version of a schedule on a share of its ticks;
// see [Canary]. The other ticks keep using the current definition, old. The new
// definition n may change only the run options, input and metadata.
func (h *scheduleCommandHandler) startCanary(old, n *Schedule, p *PutSchedule) Result {
	c := *p.Canary
	same := n.definition()
	same.Spec, same.Input, same.Meta = old.Spec, old.Input, old.Meta
	if !sameEncoding(same, old.definition()) {
		return Result{Code: CodeInvalid, Text: "a version on trial changes what runs, not when"}
	}

	c.Version, c.Spec, c.Input, c.Meta = old.Last+1, n.Spec, n.Input, n.Meta
	c.Ended, c.Failures, c.Retried = 0, 0, 0
	if active := old.Canary; active != nil && active.sameConfig(&c) {
		h.redeclare(old, n, p)
		return Result{N: active.Version}
	}
	if res := h.checkQuota(old, n); res.Code != OK { // the tenant may differ
		return res
	}
	h.chargeRequest(n)

	next := *old
	next.setDeclaration(n.App, n.Gen, n.Declared)
	next.Declaration, next.SkipsDrain = p.declarationAfter(old, c.Version), p.skipsDrainAfter(old)
	next.Last, next.Canary, next.ChangedAt = c.Version, &c, h.meta.Wall
	c.Author, c.Note, c.At = p.Author, p.Note, h.meta.Wall
	h.saveVersion(&ScheduleVersion{
		Number: old.Number, Version: c.Version, At: c.At, Author: c.Author, Note: c.Note, Schedule: n.definition(),
	})

	h.schedules.publish(&next)
	return Result{N: c.Version}
}

func (h *scheduleCommandHandler) endCanary(c *EndCanary) Result {
	old := h.schedules.Schedule(c.Schedule)
	switch {
	case old == nil:
		return Result{Code: CodeNotFound, Text: c.Schedule}
	case old.Canary == nil:
		return Result{Code: CodeConflict, Text: "no version is on trial"}
	}

	n := *old
	reason := Reverted
	if c.Promote {
		reason = "promoted"
	}
	if c.Author != "" {
		reason += " by " + c.Author
	}

	h.resolveCanary(&n, c.Promote, reason)
	h.correctStrandedRuns(old, &n)
	h.schedules.publish(&n)
	return Result{N: n.Version}
}

// resolveCanary promotes or discards the schedule's canary, and records the reason
// in the version history.
func (h *scheduleCommandHandler) resolveCanary(n *Schedule, promote bool, reason string) {
	c := n.Canary
	h.saveVersion(&ScheduleVersion{
		Number: n.Number, Version: c.Version, At: c.At, Author: c.Author, Note: c.Note, Trial: reason, Schedule: n.canaryDefinition(),
	})
	if promote {
		n.Version, n.Spec, n.Input, n.Meta = c.Version, c.Spec, c.Input, c.Meta
	}
	n.Canary, n.ChangedAt = nil, h.meta.Wall
}

// scoreCanary counts the finished run r for or against its schedule's [Canary], a new
// version being tried on a share of the ticks. Canceled runs and runs of other
// versions are ignored. The canary is reverted after too many failed or slow runs.
// Otherwise it becomes the active version once enough runs have finished.
func (h *scheduleCommandHandler) scoreCanary(n *Schedule, r *Run) {
	c := n.Canary
	if c == nil || r.More.Version != c.Version || r.State == Canceled {
		return
	}
	if h.excusesRun(n, r) {
		next := *c
		next.Retried = 0
		n.Canary = &next
		return
	}

	next := *c
	next.Ended++
	next.Retried = 0 // the run now counts by its result
	outcome := OutcomeFailed
	if r.State == Succeeded {
		outcome = OutcomeSucceeded
	}
	if outcome.FailsCanary(sinceStart(r, r.Finished), c.MaxTook) {
		next.Failures++
	}
	n.Canary = &next

	switch {
	case next.failed():
		h.resolveCanary(n, false, next.revertReason())
	case next.Need > 0 && next.Ended >= next.Need:
		h.resolveCanary(n, true, fmt.Sprintf("promoted after %d runs", next.Ended))
	default:
		return
	}
	h.emit(Event{Kind: EventScheduleSet, Schedule: n})
}

// scoreRetry judges an attempt that has ended without finishing its run r. It counts only
// until a run finishes, so that the errors which retries fix do not add up.
func (h *scheduleCommandHandler) scoreRetry(r *Run, outcome Outcome) {
	sc := h.canaryScheduleOf(r)
	if sc == nil || !outcome.FailsCanary(sinceStart(r, h.meta.Wall), sc.Canary.MaxTook) || h.excusesAttempt(r, outcome) {
		return
	}
	n, next := *sc, *sc.Canary
	next.Retried++
	if n.Canary = &next; next.failed() {
		h.resolveCanary(&n, false, next.revertReason())
	}
	h.schedules.publish(&n)
}

// excusesAttempt reports whether an attempt of r was lost with its worker, and crash
// isolation has not blamed its task.
func (h *scheduleCommandHandler) excusesAttempt(r *Run, outcome Outcome) bool {
	crashes, _ := h.taskCrashes(r.Spec.Task)
	return format.CanaryBlame.Open(h) && outcome.abandoned() && crashes.BlamedUntil() <= h.meta.Elapsed
}

// excusesRun reports whether the finished run r shows nothing about the canary of sc.
func (h *scheduleCommandHandler) excusesRun(sc *Schedule, r *Run) bool {
	if r.State == Succeeded || !format.CanaryBlame.Open(h) {
		return false
	}
	if r.Attempt == 0 && r.Steps() == nil { // only different options can have kept it from starting
		return bytes.Equal(sc.Spec.Encode(), sc.Canary.Spec.Encode())
	}
	last := r.lastAttempt()
	return last != nil && last.Fence == r.Fence && h.excusesAttempt(r, last.Outcome)
}

// scoreOverdue reverts a canary if it has failed once the running attempts of the given
// runs are included. Otherwise it stores nothing, since they count when they end.
func (h *scheduleCommandHandler) scoreOverdue(runs []RunID) {
	var sc *Schedule
	var next Canary
	for _, id := range runs {
		r := h.runs.LiveRun(id)
		if r == nil || r.State != Running {
			continue
		}
		of := h.canaryScheduleOf(r)
		if of == nil || sc != nil && of.ID != sc.ID {
			continue
		}
		if sc == nil {
			sc, next = of, *of.Canary
		}
		next.Ended++
		next.Failures++
	}
	if sc != nil && next.failed() {
		n := *sc
		h.resolveCanary(&n, false, next.revertReason())
		h.schedules.publish(&n)
	}
}

// canaryScheduleOf returns r's schedule if r's attempts count for its canary, or else nil.
func (h *scheduleCommandHandler) canaryScheduleOf(r *Run) *Schedule {
	if r.More == nil || r.More.Schedule == "" || !format.CanaryAttempts.Open(h) {
		return nil
	}
	if sc := h.schedules.scheduleOf(r); sc != nil && sc.Canary != nil && sc.Canary.Version == r.More.Version {
		return sc
	}
	return nil
}

// successTime returns when the successful attempt of r finished, in ns wall. Under a canary's
// latency limit it excludes even a short delay of the report, such as that of an election.
func (h *scheduleCommandHandler) successTime(r *Run, rep *Report) int64 {
	finished := h.finishTime(r, rep)
	sc := h.canaryScheduleOf(r)
	timed := sc != nil && sc.Canary.MaxTook > 0 && format.CanaryBlame.Open(h)
	if timed && rep.plausibleFor(r) {
		return min(finished, rep.Finished)
	}
	return finished
}

// sinceStart returns the time from the start of r's last attempt to end, or 0 if unknown.
func sinceStart(r *Run, end int64) int64 {
	if r.Started <= 0 {
		return 0
	}
	return end - r.Started
}

func (c *Canary) failed() bool { return c.Failures+c.Retried > c.Allowed }

func (c *Canary) revertReason() string {
	if c.Retried > 0 {
		return fmt.Sprintf(Reverted+": %d attempts failed or took too long", c.Failures+c.Retried)
	}
	return fmt.Sprintf(Reverted+": %d of %d runs failed or took too long", c.Failures, c.Ended)
}

// cancelRevertedRuns cancels the runs of a reverted canary that are in the given state and
// keep sc's ticks from starting. It reports whether there were any.
func (s *scheduledRunCreator) cancelRevertedRuns(sc *Schedule, state RunState) (canceled bool) {
	if sc.Last <= sc.Version || !sc.Contended() || !format.CanaryAttempts.Open(s) {
		return false
	}
	for _, id := range sc.Live {
		r := s.runs.LiveRun(id)
		if r != nil && r.State == state && r.More.Version > sc.Version && (sc.Canary == nil || sc.Canary.Version != r.More.Version) {
			s.finalizer.cancel(r, "its version of the schedule was reverted")
			canceled = true
		}
	}
	return canceled
}

func (h *scheduleCommandHandler) saveVersion(v *ScheduleVersion) {
	h.dirty.Versions[VersionKey{v.Number, v.Version}] = v
	if h.runs.eviction != nil {
		// Until it is flushed, a definition is held as a version and as a schedule, each
		// decoded, encoded and in database pages.
		const unflushedFactor = 8
		h.dirty.payloadBytes += unflushedFactor * v.Msgsize()
	}
	if v.Version > MaxVersions {
		h.dirty.Versions[VersionKey{v.Number, v.Version - MaxVersions}] = nil
	}
}

func (h *scheduleCommandHandler) deleteVersions(sc *Schedule) {
	for v := sc.Last; v > 0 && v+MaxVersions > sc.Last; v-- {
		h.dirty.Versions[VersionKey{sc.Number, v}] = nil
	}
}
