package workflowcheck

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
)

// Unchanged code also declares a new step before recorded ones if it ranges over a map and waits
// for each entry. A replay cannot continue past that step without inventing its result, so it is
// repeated instead: a change of the code shows every time, whereas a map starts anywhere.

const (
	// sameReplays is the number of equal replays that prove a fixed order. A map of two entries
	// has the same order seven times out of eight, so the chance of a mistake is 2e-9.
	sameReplays = 150

	// A handler whose order varies has shown all its steps once it has declared no further one
	// in replaysPerStep replays for each of them, and for spareSteps more.
	replaysPerStep = 50
	spareSteps     = 10

	maxReplays = 5000 // of one workflow
)

// An orderSurvey accumulates the replays of one workflow.
type orderSurvey struct {
	always    []workflow.Divergence          // the new steps that every replay has declared
	seen      map[string]bool                // the names of all new steps
	reached   map[string]bool                // the recorded steps that any replay has declared
	displaced map[string]workflow.Divergence // by recorded step, unless it is in reached
	varied    bool
	stale     int // replays since one showed another new step
}

// confirm returns the divergences of a replay that the order of a map does not explain. The
// repetitions for one task share timeLimit.
func (c *checker) confirm(ctx context.Context, run *store.Run, steps []*store.Run, first *workflow.Probe) ([]workflow.Divergence, error) {
	found := first.Divergences()
	if !slices.ContainsFunc(found, func(d workflow.Divergence) bool { return d.Doubt == "" }) {
		return found, nil
	}
	s := orderSurvey{always: slices.Clone(found), seen: make(map[string]bool), reached: make(map[string]bool), displaced: make(map[string]workflow.Divergence)}
	s.add(first)

	task := c.stateOf(run.Spec.Task)
	for i := 0; i < maxReplays && task.repeating < timeLimit && !s.conclusive(); i++ {
		start := time.Now()
		result, err := c.replay(ctx, run, steps)
		if err != nil {
			return nil, err
		}
		task.repeating += time.Since(start)
		if !result.timedOut && result.err == nil || len(result.probe.Divergences()) > 0 { // an early failure is no evidence
			s.add(result.probe)
		}
	}
	task.varies = task.varies || s.varied

	found = s.always
	if len(found) == 0 && len(s.displaced) > 0 {
		found = append(found, s.displaced[slices.Min(slices.Collect(maps.Keys(s.displaced)))])
	}
	if task.varies && !s.conclusive() {
		for i := range found {
			found[i].Doubt = "only the order of its steps varies, as in a loop over a map"
		}
	}
	return found, nil
}

func (s *orderSurvey) add(p *workflow.Probe) {
	for _, name := range p.Reached() {
		s.reached[name] = true
		delete(s.displaced, name)
	}

	s.stale++
	added := make(map[string]bool)
	for _, d := range p.Divergences() {
		if added[d.Added] = true; !s.seen[d.Added] {
			s.seen[d.Added], s.stale = true, 0
		}
		// Take the first name, so that the finding is the same in every check.
		if old, ok := s.displaced[d.Recorded]; !s.reached[d.Recorded] && (!ok || d.Added < old.Added) {
			s.displaced[d.Recorded] = d
		}
	}
	s.always = slices.DeleteFunc(s.always, func(d workflow.Divergence) bool { return !added[d.Added] })
	s.varied = len(s.always) < len(s.seen)
}

func (s *orderSurvey) conclusive() bool {
	if !s.varied {
		return s.stale >= sameReplays
	}
	return len(s.always)+len(s.displaced) == 0 || s.stale >= replaysPerStep*(len(s.seen)+spareSteps)
}
