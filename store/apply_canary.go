package store

import "fmt"

// Reverted marks a schedule version whose canary was rolled back. The
// [ScheduleVersion].Trial field of such a version starts with this string.
const Reverted = "reverted"

func (c *Canary) sameConfig(other *Canary) bool {
	a, b := *c, *other
	for _, x := range []*Canary{&a, &b} {
		x.Version, x.Author, x.Note, x.At, x.Ended, x.Failures = 0, "", "", 0, 0, 0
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
	c.Ended, c.Failures = 0, 0
	if active := old.Canary; active != nil && active.sameConfig(&c) {
		h.redeclare(old, n)
		return Result{N: active.Version}
	}
	if res := h.checkQuota(old, n); res.Code != OK { // the tenant may differ
		return res
	}
	h.chargeRequest(n)

	next := *old
	next.setDeclaration(n.App, n.Gen, n.Declared)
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

	next := *c
	next.Ended++
	if r.State != Succeeded || c.MaxTook > 0 && r.Started > 0 && r.Finished-r.Started > c.MaxTook {
		next.Failures++
	}
	n.Canary = &next

	switch {
	case next.Failures > next.Allowed:
		h.resolveCanary(n, false, fmt.Sprintf(Reverted+": %d of %d runs failed or took too long", next.Failures, next.Ended))
	case next.Need > 0 && next.Ended >= next.Need:
		h.resolveCanary(n, true, fmt.Sprintf("promoted after %d runs", next.Ended))
	default:
		return
	}
	h.emit(Event{Kind: EventScheduleSet, Schedule: n})
}

func (h *scheduleCommandHandler) saveVersion(v *ScheduleVersion) {
	h.dirty.Versions[VersionKey{v.Number, v.Version}] = v
	if v.Version > MaxVersions {
		h.dirty.Versions[VersionKey{v.Number, v.Version - MaxVersions}] = nil
	}
}

func (h *scheduleCommandHandler) deleteVersions(sc *Schedule) {
	for v := sc.Last; v > 0 && v+MaxVersions > sc.Last; v-- {
		h.dirty.Versions[VersionKey{sc.Number, v}] = nil
	}
}
