package retryplan_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/internal/test/thorough"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// The golden file holds, one seed per line, the decisions that the code of release
// a098e0ee made. It must not be regenerated, so the simulator must keep drawing the same
// programs for these features.
func TestPlanner_DecidesLikeReleasedCode(t *testing.T) {
	golden := string(must(os.ReadFile("testdata/a098e0ee.golden")))
	for seed, want := range strings.Split(strings.TrimSpace(golden), "\n") {
		if got := strings.Join(newWorld(uint64(seed), features{edits: true}, planned).play().log, " "); got != want {
			t.Errorf("seed %d:\ngot  %s\nwant %s", seed, got, want)
		}
	}
}

func TestLongMake_PredictsDecisions(t *testing.T) {
	for seed := range thorough.Rounds(t, 1500, 100_000) {
		w := newWorld(uint64(seed), features{atMostOnce: true}, planned)
		if w.legacy { // such records lack the policies
			continue
		}
		var plan []retryplan.Step
		w.onRetry = func(named []store.RunID) { plan = must(retryplan.Make(w.source(), w.root, named)) }
		w.onDeclare = func(s *statement, v verdict) {
			i := slices.IndexFunc(plan, func(step retryplan.Step) bool { return step.Record.Step.Name == s.name })
			if i < 0 {
				return
			}
			step, kept := plan[i], v.kept != nil || v.inherit != nil
			inPlace := step.Action == retryplan.Resume && retryplan.IsWorkflow(step.Record)
			if (step.Action == retryplan.Keep) != kept || inPlace != (v.resumed != nil) || !kept && !inPlace && s.kind == store.StepTask && step.Key != v.key {
				t.Fatalf("seed %d: planned %+v, but got %s after %v", seed, step.Decision, w.describe(s, v), w.log)
			}
		}
		w.play()
	}
}

// This holds even if the policies change after the plan was made.
func TestLongMake_ObjectsBeforeAtMostOnceStepRepeats(t *testing.T) {
	for seed := range thorough.Rounds(t, 1500, 100_000) {
		w := newWorld(uint64(seed), features{atMostOnce: true, edits: true}, planned)
		var refused bool
		var named []store.RunID
		w.onRetry = func(steps []store.RunID) {
			plan := must(retryplan.Make(w.source(), w.root, steps))
			objects := slices.ContainsFunc(plan, func(s retryplan.Step) bool { return s.Objection != 0 })
			if objects && !retryplan.MayObject(w.root) {
				t.Fatalf("seed %d: MayObject is false after %v", seed, w.log)
			}
			refused, named = refused || objects, append(named, steps...)
		}
		w.onDeclare = func(s *statement, v verdict) {
			if refused || !s.atMostOnce || v.kept != nil || v.inherit != nil {
				return
			}
			if w.legacy && s.depth > 1 { // below level 3, the node cannot overrule RepeatWithNeeds on a nested child
				return
			}
			var last *store.Run
			for _, r := range w.runs {
				if r.Spec.Task == s.name && r.Attempt > 0 && (last == nil || w.labels[r.ID] > w.labels[last.ID]) {
					last = r
				}
			}
			if last != nil && len(named) == 0 && (last.State == store.Succeeded || last.OutcomeUnknown()) {
				t.Fatalf("seed %d: %s runs again after %v", seed, s.name, w.log)
			}
		}
		w.play()
	}
}
