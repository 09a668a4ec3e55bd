package store

import (
	"slices"
)

// Legacy marks a state that is still being migrated from the first release (version
// 0.1.0), and holds the metadata that only that release uses.
//
// An upgraded node may still have to apply log entries from the first release, and
// how many differs between nodes. To keep replicas identical, migration has two phases:
//
//  1. The backend converts the encoding of every row and sets [Meta].Legacy.
//     While it is set, [State.Apply] follows the first release's rules, so the
//     remaining entries have exactly the results that clients were given.
//  2. The first new leader appends [Legacy.FinalEntry]. Every node applies it at the
//     same index, which makes the state satisfy the rules of data format [Level1].
//
// The field tags are those of the first release's Meta row.
type Legacy struct {
	Revivals      []LegacyRevival `msg:"r,omitempty"` // most recent retries of finished runs
	RevivedBefore uint64          `msg:"b,omitempty"` // index up to which Revivals is incomplete
}

// A LegacyRevival records that a finished run was retried at a log index.
type LegacyRevival struct {
	ID    RunID  `msg:"i"`
	Index uint64 `msg:"x"`
}

// FinalEntry returns the log entry that completes migration from the first release's
// data format. It has m's timestamps and no commands. Applying it twice is harmless.
func (*Legacy) FinalEntry(m Meta) *Batch {
	return &Batch{Level: Level2, Wall: m.Wall, Elapsed: m.Elapsed}
}

// ConvertSpec converts run options written by the first release to the current
// format. It returns spec itself if it is nil or needs no change.
func (*Legacy) ConvertSpec(spec *Spec) *Spec {
	if spec == nil || spec.Within == 0 && spec.Retry.Attempts <= Unlimited {
		return spec
	}
	spec = spec.Copy()
	spec.Within = 0 // the key belonged to Weight, which had no effect
	spec.Retry.Attempts = min(spec.Retry.Attempts, Unlimited)
	return spec
}

// ConvertSchedule converts a schedule written by the first release to the current format.
func (l *Legacy) ConvertSchedule(sc Schedule) *Schedule {
	sc.Spec = l.ConvertSpec(sc.Spec)
	if sc.Canary != nil {
		canary := *sc.Canary
		canary.Spec = l.ConvertSpec(canary.Spec)
		sc.Canary = &canary
	}
	sc.Waiting = slices.Clone(sc.Waiting)
	for i, w := range sc.Waiting {
		sc.Waiting[i] = convertLegacyWait(w)
	}
	return &sc
}

// convertLegacyWait renumbers w.Kind from the first release, which had no WaitRetried.
func convertLegacyWait(w Wait) Wait {
	if w.Kind >= WaitRetried {
		w.Kind++
	}
	return w
}
