package workflow

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A branchRace is one call of [StepTracker.WaitAny] by a branch.
type branchRace struct {
	name     string
	marker   stepLookupResult
	ids      []store.RunID // the contenders
	steps    []store.RunID // those that are steps
	branches []*branch     // the others
	winner   int           // index in ids, or -1 until it is known
}

// waitAny is [StepTracker.WaitAny] for a branch. It decides the race only in its turn.
func (s *branchSet) waitAny(ctx context.Context, name string, ids []store.RunID) (int, error) {
	s.admitWait(ctx)
	t, race := s.tracker, &branchRace{name: name, ids: ids}
	for _, id := range ids {
		if b := s.byID[id]; b != nil {
			race.branches = append(race.branches, b)
		} else {
			race.steps = append(race.steps, id)
		}
	}

	err := t.locked(ctx, func(logCtx context.Context) (err error) {
		if race.marker, err = t.reserveNameLocked(logCtx, name, sequential); race.marker.record != nil {
			race.winner, err = t.recordedWinnerLocked(race.marker.record, ids)
		} else if err == nil {
			race.winner, err = t.inheritedWinnerLocked(logCtx, name, race.marker, ids)
		}
		return err
	})
	if err != nil {
		return -1, err
	}

	for decided := false; !decided; {
		w := s.newRaceWait(ctx, race)
		if err := s.awaitSteps(ctx, w, race.steps); err != nil {
			return -1, err
		}
		s.mustWrite(func(logCtx context.Context) (err error) {
			decided, err = s.finishRaceLocked(logCtx, race, w)
			return err
		})
	}

	s.steps.received.add(ids[race.winner])
	s.awaitRepeatedNeeds(ctx, ids[race.winner])
	s.forceReplay(ctx, race.marker.id)
	return race.winner, nil
}

func (s *branchSet) newRaceWait(ctx context.Context, race *branchRace) *branchWait {
	w := s.newWait(s.wakeups.scopeOf(ctx))
	w.name, w.race = race.name, true
	if race.winner >= 0 {
		w.winner = race.ids[race.winner]
	}

	s.outcomes.add(w, s.outcomes.baseKey(race.marker.id))
	if race.marker.record != nil && s.byID[w.winner] == nil {
		s.outcomes.finish(w, race.marker.record)
	}

	for _, b := range race.branches {
		if b.returned() {
			s.outcomes.offer(w, b.id, b.after)
		} else {
			b.waiters = appendWait(b.waiters, w)
		}
	}
	return w
}

// finishRaceLocked chooses and stores the winner. It returns false if that was a signal
// wait which has to continue.
func (s *branchSet) finishRaceLocked(ctx context.Context, race *branchRace, w *branchWait) (decided bool, err error) {
	t, recorded := s.tracker, race.marker.record
	runs, err := t.readStepsLocked(ctx, race.steps)
	if err != nil {
		return false, err
	}
	winner := race.winner
	if winner < 0 {
		winner = race.first(runs)
	}
	if winner < 0 { // another branch has replaced the signal wait
		return false, nil
	}

	var won *store.Run
	if at := slices.Index(race.steps, race.ids[winner]); at < 0 {
		won, err = s.failedStepLocked(ctx, s.byID[race.ids[winner]])
	} else {
		won = runs[at]
		runs = slices.Delete(runs, at, at+1)
		if recorded == nil {
			if replaced, err := t.replaceIfUnusableLocked(ctx, won); replaced || err != nil {
				return false, err
			}
		}
		if won.State.Final() { // otherwise a retry is repeating it
			_, err = t.observeLocked(ctx, won)
		}
	}
	if err == nil {
		err = s.recordLocked(w)
	}
	if err != nil {
		return false, err
	}

	race.winner = winner
	s.steps.abandonLocked(runs)
	if recorded != nil {
		t.history.advance(recorded.Step, sequential)
		return true, nil
	}
	result, _ := json.Marshal(t.declared[race.ids[winner]]) // a string always encodes
	t.addRaceMarkerLocked(race.name, result, won)
	return true, t.flushLocked(ctx)
}

// first returns the index of the contender that finished first, or -1. runs holds the records
// of the steps. A branch counts from the last outcome before its return, so that an outage
// does not change the winner.
func (r *branchRace) first(runs []*store.Run) int {
	var best *branch
	for _, b := range r.branches {
		if b.returned() && (best == nil || b.rank < best.rank) {
			best = b
		}
	}
	switch step := earliest(runs); {
	case step >= 0 && (best == nil || finishedBefore(runs[step], best.after)):
		return slices.Index(r.ids, r.steps[step])
	case best != nil:
		return slices.Index(r.ids, best.id)
	}
	return -1
}

// failedStepLocked returns the step whose error b has returned, so that a strict retry of
// it reopens the race. Without one, it returns a successful record.
func (s *branchSet) failedStepLocked(ctx context.Context, b *branch) (*store.Run, error) {
	t := s.tracker
	if wrapped := t.outcomes.wrappedBy(b.err); len(wrapped) > 0 {
		return t.log.Step(ctx, t.outcomes.failures[wrapped[0]].steps[0].id)
	}
	return newOutcome(b.id), nil
}
