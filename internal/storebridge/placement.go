package storebridge

// Presence is the state of a session's process, as far as the leader can tell.
type Presence uint8

// The values of [Presence], in ascending order.
const (
	Gone      Presence = iota
	Expected           // it may still connect
	Connected          // it is attached to the leader
)

// A PlacementVerdict has the leader's fields of a store.SettleVarying command.
type PlacementVerdict struct {
	Task                 string
	Confirmed, Withdrawn []string
}

// A PlacementReview has the signature of [ReviewPlacements].
type PlacementReview func(st any, presence func(session uint64) Presence) (verdicts []PlacementVerdict, unsettled bool)

var reviewPlacements PlacementReview

// RegisterPlacements is like [Register] for [ReviewPlacements].
func RegisterPlacements(review PlacementReview) struct{} {
	reviewPlacements = review
	return struct{}{}
}

// ReviewPlacements decides, in order of task, which disagreements on a tenant or label are
// between live processes. unsettled reports whether the state has any that are unconfirmed.
func ReviewPlacements(st any, presence func(session uint64) Presence) (verdicts []PlacementVerdict, unsettled bool) {
	return reviewPlacements(st, presence)
}

// MarkFuncs implements [Pinned] and [DisputedOptions].
type MarkFuncs struct {
	Pinned   func(defaults, own any) any
	Disputed func(st any, task string) []string
}

var marks MarkFuncs

// RegisterMarks is like [Register] for [MarkFuncs].
func RegisterMarks(f MarkFuncs) struct{} {
	marks = f
	return struct{}{}
}

// Pinned returns a schedule's own *store.Spec as if it had recorded the tenant and labels that it
// keeps under the *store.TaskDefaults; see store.PlacementMark. The result must not be modified.
func Pinned(defaults, own any) any { return marks.Pinned(defaults, own) }

// DisputedOptions lists the varying options of task on which its processes still disagree.
func DisputedOptions(st any, task string) []string { return marks.Disputed(st, task) }
