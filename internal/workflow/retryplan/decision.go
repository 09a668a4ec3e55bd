package retryplan

import "github.com/escapement-go/scheduler/store"

// An Action is a retry's treatment of a step.
type Action string

// The actions. Their values are part of the public API.
const (
	Keep   Action = "keep"   // the step's outcome is kept
	Resume Action = "resume" // it continues with its key, and its checkpoint or steps
	Repeat Action = "repeat" // it runs from the start
)

// A Reason explains an [Action].
type Reason string

// The reasons for [Keep]. Their values are part of the public API.
const (
	Succeeded  Reason = "succeeded"
	Resolved   Reason = "resolved"     // an operator recorded its result
	Handled    Reason = "handled"      // the handler recovered from its failure, or canceled it
	Abandoned  Reason = "abandoned"    // a signal wait that the handler gave up
	AtMostOnce Reason = "at_most_once" // any other step would repeat in its place
	Unfinished Reason = "unfinished"   // it is live, or belongs to the retry itself
)

// The reasons for [Resume] and [Repeat]. Their values are part of the public API.
const (
	Failed              Reason = "failed"
	Interrupted         Reason = "interrupted" // canceled with its workflow or branch
	Skipped             Reason = "skipped"
	Requested           Reason = "requested"
	Cleanup             Reason = "cleanup" // an Undo or Finally step
	CleanedUp           Reason = "cleaned_up"
	DependencyCleanedUp Reason = "dependency_cleaned_up"
	Compensated         Reason = "compensated"
	ParentRestarted     Reason = "parent_restarted"
)

// A Decision is the planner's result for one step.
type Decision struct {
	Action Action
	Reason Reason
	Key    store.RunID // the idempotency key to reuse; zero for a new one, and for Keep
}

func keep(why Reason) Decision { return Decision{Action: Keep, Reason: why} }

// A Policy holds the step options that control how much work a retry redoes after a
// Finally step has cleaned up.
//
// The graph does not show whether the effects of a cleaned-up step's dependents are gone
// too (an installation on a deleted machine) or not (a payment under a released lock). By
// default they are therefore repeated with their original idempotency keys, which suits both.
type Policy struct {
	KeepDependents bool // repeating this step does not repeat its dependents
	WithNeeds      bool // start over with a new idempotency key if a dependency was cleaned up
}

// PolicyOf returns the policy that is stored with a step.
func PolicyOf(step *store.Step) Policy {
	return Policy{KeepDependents: step.Rerun&store.RerunKeepDependents != 0, WithNeeds: step.Rerun&store.RerunWithNeeds != 0}
}

// Flags returns the stored form of p.
func (p Policy) Flags() store.RerunFlags {
	flags := store.RerunRecorded
	if p.KeepDependents {
		flags |= store.RerunKeepDependents
	}
	if p.WithNeeds {
		flags |= store.RerunWithNeeds
	}
	return flags
}

// The handler passes the policies of the current code, whereas [Make] has only the stored
// ones. A code change must not repeat at-most-once work that the plan showed as safe.
// Around such work, a policy can therefore change only toward repeating less.

// guardWithNeeds returns whether the declared policy starts step r over.
func guardWithNeeds(declared Policy, r *store.Run, atMostOnce bool) bool {
	return declared.WithNeeds && (!atMostOnce || PolicyOf(r.Step).WithNeeds)
}

// guardKeepDependents returns whether the dependents of owner's step r are kept.
func guardKeepDependents(declared Policy, owner, r *store.Run) bool {
	return declared.KeepDependents || containsAtMostOnce(owner) && PolicyOf(r.Step).KeepDependents
}
