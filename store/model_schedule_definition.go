package store

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// SameDefinition reports whether two schedules are equal apart from their runtime state.
func SameDefinition(a, b *Schedule) bool { return sameEncoding(a.definition(), b.definition()) }

// Sum returns a nonzero hash for detecting changes to a schedule's definition. It also
// covers canary, a new version being tried on some ticks, which may be nil. The hash
// may differ between builds, so the deterministic [State.Apply] never calls Sum.
func Sum(sc *Schedule, canary *Canary) uint64 {
	b, _ := sc.definition().MarshalMsg(nil) // encoding cannot fail
	if canary != nil {
		b, _ = canary.MarshalMsg(b)
	}
	return max(xxhash.Sum64(b), 1)
}

// SameTrigger reports whether two triggers are equal.
func SameTrigger(a, b *Trigger) bool { return sameEncoding(a, b) }

func (sc *Schedule) definition() *Schedule {
	return &Schedule{
		ID: sc.ID, Trigger: sc.Trigger, Spec: sc.Spec, Input: sc.Input, Meta: sc.Meta,
		Overlap: sc.Overlap, QueueMax: sc.QueueMax, CatchUp: sc.CatchUp, MaxAge: sc.MaxAge, MaxCount: sc.MaxCount,
		Pace: sc.Pace, MaxRuns: sc.MaxRuns,
	}
}

func (sc *Schedule) canaryDefinition() *Schedule {
	def, c := sc.definition(), sc.Canary
	def.Spec, def.Input, def.Meta = c.Spec, c.Input, c.Meta
	return def
}

// Stands reports whether the schedule already uses definition def, either as its
// current version or as its [Canary] version.
func (sc *Schedule) Stands(def *Schedule) bool {
	return SameDefinition(sc, def) || sc.Canary != nil && SameDefinition(sc.canaryDefinition(), def)
}

// Again reports whether p repeats the definition that application code last declared.
// Applications do this at every start. Manual edits made since then do not affect the
// result. old is the stored schedule, or nil if there is none.
func (p *PutSchedule) Again(old *Schedule) bool {
	return old != nil && p.Declared != 0 && p.Declared == old.Declared
}

// Idle reports whether p changes nothing and can be skipped. That is true if the same
// application (App) and release (Gen) repeats its last declaration of the schedule. old
// is the stored schedule, or nil if there is none.
func (p *PutSchedule) Idle(old *Schedule) bool {
	sameRelease := p.Again(old) && p.Schedule.App == old.App && p.Schedule.Gen == old.Gen
	return sameRelease && p.declarationAfter(old, old.Version) == old.Declaration && p.SkipsDrain == old.SkipsDrain
}

// KeepsTick reports whether updating a schedule leaves its next tick unchanged. The
// arguments are the stored schedule and its new definition.
func KeepsTick(old, updated *Schedule) bool {
	return SameDefinition(old, updated) || old.Next != 0 && SameTrigger(&old.Trigger, &updated.Trigger)
}

// retainTrigger saves the current trigger in sc.Earlier if some of its ticks are
// still queued, so that they can be processed after the trigger changes. Call it
// before replacing the trigger.
func (sc *Schedule) retainTrigger() {
	waiting, kept := slices.Clone(sc.Waiting), false
	for i := range waiting {
		if w := &waiting[i]; !w.Kind.OfRun() && w.Since == 0 {
			w.Since, kept = sc.Since, true
		}
	}
	if kept {
		sc.Waiting = waiting
		sc.Earlier = append(slices.Clip(sc.Earlier), EarlierTrigger{sc.Since, sc.Trigger})
	}
}

func (sc *Schedule) dropUnusedTriggers() {
	var kept []EarlierTrigger
	for _, t := range sc.Earlier {
		if slices.ContainsFunc(sc.Waiting, func(w Wait) bool { return w.Since == t.Since }) {
			kept = append(kept, t)
		}
	}
	sc.Earlier = kept
}

// setDeclaration records which application declared the schedule and its release number,
// gen, so that older releases cannot overwrite it. sum is the hash of the declared
// definition. An empty app or a zero sum leaves the corresponding fields unchanged.
func (sc *Schedule) setDeclaration(app string, gen, sum uint64) {
	if app != "" {
		sc.App, sc.Gen = app, gen
	}
	sc.Declared = cmp.Or(sum, sc.Declared)
}

// fixedDelay reports whether each tick is timed from the end of the previous run.
func (sc *Schedule) fixedDelay() bool { return sc.Trigger.Kind == TriggerDelay }

func (sc *Schedule) reachedMaxRuns() bool { return sc.MaxRuns > 0 && sc.Fired >= sc.MaxRuns }
