package dispatch

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// Machines are lost whatever they execute, so a lost attempt counts against a release only
// with evidence: the run is blamed, the process left a record of a crash, or only workers
// of that release keep being lost. Crash isolation cannot replace the last rule, because a
// run succeeds on the stable release while the canary is down.

// significantOdds are the odds against chance at which a [lossStreak] is evidence.
const significantOdds = 1000

// A lossStreak covers the canary's workers that were lost since a stable one last left.
type lossStreak struct {
	sessions []uint64
	odds     float64 // against that many, if every worker were as likely to be lost
}

// judgeLostCanary judges the attempt of run, whose worker is lost.
func (r *leaseTracker) judgeLostCanary(st *store.State, run *store.Run, blame store.Blame) {
	c := r.canaryOf(run.Spec.Task, run.Session)
	if c == nil || c.lostFences[run.Fence] {
		return
	}
	ses, _ := st.Session(run.Session)
	blamed := blame >= store.BlameTask
	if !blamed && (ses.Stops || run.Place != store.PlaceHeld) {
		return
	}

	r.extendLossStreak(c, run)
	crashed := ses.Exit != nil && (ses.Exit.Cause == store.ExitCrash || ses.Exit.Cause == store.ExitOutOfMemory)
	if blamed || crashed || c.losses.odds >= significantOdds {
		if c.lostFences == nil {
			c.lostFences = make(map[uint64]bool)
		}
		c.lostFences[run.Fence] = true
		c.fail(1, "its process was lost")
	}
}

func (r *leaseTracker) extendLossStreak(c *canaryRolloutState, run *store.Run) {
	canaries, stable := 0, 0
	for _, w := range r.ready.index.eligible(run.Spec.Task, nil, false) {
		if c.of(w.capabilities) {
			canaries++
		} else {
			stable++
		}
	}
	if stable > 0 && !slices.Contains(c.losses.sessions, run.Session) {
		c.losses.sessions = append(c.losses.sessions, run.Session)
		c.losses.odds = max(c.losses.odds, 1) * (1 + float64(stable)/float64(max(canaries, 1)))
	}
}

// workerLeft ends the loss streaks of the rollouts in which ses has the stable release.
func (t *canaryTracker) workerLeft(ses *store.Session) {
	for task, c := range t.byTask {
		if !c.of(ses) && slices.Contains(ses.Tasks, task) {
			c.losses = lossStreak{}
		}
	}
}
