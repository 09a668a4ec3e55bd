package retryplan_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
)

// This file generates workflows and writes the records that running and retrying them
// would leave, without a scheduler. Outcomes are random, so it reaches more combinations
// of records than handlers do.

// A statement declares one step.
type statement struct {
	name       string
	depth      int // enclosing child workflows
	kind       store.StepKind
	when       store.StepWhen
	marker     bool
	atMostOnce bool
	policy     retryplan.Policy
	needs      []int        // earlier statements of the same workflow
	body       []*statement // of a child workflow
	replaced   bool         // the next statement takes over this signal wait
}

// A verdict is the result of declaring a step.
type verdict struct {
	kept    *store.Run // the record that the handler gets
	resumed *store.Run // the child workflow that continues in place
	key     store.RunID
	inherit *store.Run // the outcome that the new record takes
}

// A decider returns the function that decides each step of one execution of a workflow.
type decider func(w *world, run *store.Run) func(*statement) verdict

// features selects the optional contents of a world.
type features struct {
	atMostOnce bool
	edits      bool // policies change between retries
}

// A world holds the records of one generated workflow.
type world struct {
	features
	rng     *rand.Rand
	decider decider
	legacy  bool // the records have format level 2
	all     []*statement
	body    []*statement
	root    *store.Run
	runs    map[store.RunID]*store.Run
	steps   map[store.RunID][]*store.Run
	labels  map[store.RunID]int // short names for IDs

	log       []string
	onRetry   func(named []store.RunID)
	onDeclare func(*statement, verdict)
}

func newWorld(seed uint64, f features, d decider) *world {
	w := &world{
		features: f, rng: rand.New(rand.NewPCG(seed, 0)), decider: d, legacy: seed%3 == 0,
		runs: map[store.RunID]*store.Run{}, steps: map[store.RunID][]*store.Run{}, labels: map[store.RunID]int{},
		onRetry: func([]store.RunID) {}, onDeclare: func(*statement, verdict) {},
	}
	w.body = w.generate(0)
	w.root = &store.Run{ID: store.NewRunID(time.Unix(1, 0), [10]byte{1}), Spec: new(store.Spec), More: new(store.RunMore)}
	w.runs[w.root.ID] = w.root
	return w
}

func (w *world) chance(n int) bool { return w.rng.IntN(n) == 0 }

func (w *world) find(id store.RunID) (*store.Run, error) {
	if r := w.runs[id]; r != nil {
		return r, nil
	}
	return nil, store.ErrNotFound
}

func (w *world) source() retryplan.Source {
	return retryplan.Source{Run: w.find, Steps: func(id store.RunID) ([]*store.Run, error) { return w.steps[id], nil }}
}

func (w *world) generate(depth int) (body []*statement) {
	var needable []int
	for range 2 + w.rng.IntN(6-2*depth) {
		s := &statement{name: fmt.Sprint("s", len(w.all)), depth: depth}
		w.all = append(w.all, s)
		switch n := w.rng.IntN(20); {
		case n < 4:
			s.when = store.StepFinally
		case n < 5 && depth > 0:
			s.when = store.StepUndo
		case n < 9 && depth < 2:
			s.body = w.generate(depth + 1)
		case n < 11:
			s.kind, s.marker = store.StepValue, w.chance(2)
		case n < 13:
			s.kind, s.replaced = store.StepSignal, w.chance(3)
		case n < 14:
			s.kind = store.StepSleep
		}
		if s.kind != store.StepValue {
			for _, i := range needable {
				if w.chance(2) {
					s.needs = append(s.needs, i)
				}
			}
			s.policy = retryplan.Policy{KeepDependents: w.chance(5), WithNeeds: w.chance(6)}
			if s.when == store.StepNow {
				needable = append(needable, len(body))
			}
		}
		s.atMostOnce = w.chance(4) && w.atMostOnce && s.kind == store.StepTask && s.body == nil
		if body = append(body, s); s.replaced {
			body = append(body, &statement{name: retryplan.ReplacementName(retryplan.AfterAbandonment, s.name, 1), kind: s.kind})
		}
	}
	return body
}

// play runs the workflow and retries it three times.
func (w *world) play() *world {
	w.execute(w.root, w.body)
	for range 3 {
		var named []store.RunID
		if w.chance(4) {
			named = w.pickStep()
		}
		w.log = append(w.log, "retry")
		w.onRetry(named)
		if s := w.all[w.rng.IntN(len(w.all))]; w.edits && s.kind != store.StepValue {
			s.policy = retryplan.Policy{KeepDependents: w.chance(2), WithNeeds: w.chance(2)}
		}
		w.revive(w.root, named)
		w.execute(w.root, w.body)
	}
	return w
}

// pickStep returns an unsuccessful step for RetrySteps, with the children that contain it.
func (w *world) pickStep() (named []store.RunID) {
	for id := w.root.ID; len(w.steps[id]) > 0; named = append(named, id) {
		r := w.steps[id][w.rng.IntN(len(w.steps[id]))]
		if r.State == store.Succeeded || r.Step.When != store.StepNow {
			break
		}
		id = r.ID
	}
	return named
}

func (w *world) revive(run *store.Run, named []store.RunID) {
	run.State = store.Running
	run.More.Revived++
	run.More.Error, run.More.EndedWithParent = "", false
	waits := run.More.Steps.Waits
	if len(named) > 0 {
		waits.Forced, waits.ForcedIn = named, run.More.Revived
	}
	for _, id := range named {
		if w.runs[id].Step.Parent == run.ID {
			waits.Causes = append(waits.Causes, id)
		}
	}
	waits.Repeat, waits.Causes = append(waits.Repeat, waits.Causes...), nil
}

// execute runs a random prefix of a workflow, and then its cleanup.
func (w *world) execute(run *store.Run, body []*statement) {
	if run.More.Steps == nil {
		run.More.Steps = &store.Steps{Waits: new(store.Waits)}
	}
	decide := w.decider(w, run)
	if w.chance(4) {
		body = body[:1+w.rng.IntN(len(body))]
	}
	var declared, cleanup []*store.Run
	for _, s := range body {
		var needs []store.RunID
		for _, i := range s.needs {
			needs = append(needs, declared[i].ID)
		}
		v := decide(s)
		w.onDeclare(s, v)
		w.log = append(w.log, w.describe(s, v))

		r := cmp.Or(v.kept, v.resumed)
		switch {
		case v.resumed != nil:
			w.resume(run, r, s, needs)
		case r == nil:
			r = w.add(run, s, v, needs)
		}
		if declared = append(declared, r); !r.State.Final() {
			cleanup = append(cleanup, r)
		}
	}
	w.finish(run, declared, cleanup)
}

func (w *world) describe(s *statement, v verdict) string {
	switch {
	case v.kept != nil:
		return fmt.Sprint(s.name, ":keep")
	case v.resumed != nil:
		return fmt.Sprint(s.name, ":resume")
	}
	text := s.name + ":run"
	if !v.key.IsZero() {
		text += fmt.Sprint(",key=", w.labels[v.key])
	}
	if v.inherit != nil {
		text += fmt.Sprint(",inherit=", w.labels[v.inherit.ID])
	}
	return text
}

func (w *world) needsMet(r *store.Run) bool {
	return !slices.ContainsFunc(r.Step.Needs, func(id store.RunID) bool { return w.runs[id].State != store.Succeeded })
}

func (w *world) resume(parent, child *store.Run, s *statement, needs []store.RunID) {
	waits := parent.Waits()
	var named []store.RunID
	if waits.ForcedIn == parent.More.Revived {
		named = waits.Forced
	}
	w.revive(child, named)
	child.Step.More = child.Step.More.Clone()
	child.Step.More.Resumed, child.Step.Needs = parent.More.Revived, needs
	waits.Repeat = slices.DeleteFunc(waits.Repeat, func(id store.RunID) bool { return id == child.ID })
	if n := child.Step.Number; waits.Handled.Has(n) {
		waits.Handled[n/64] &^= 1 << (n % 64)
	}
	if child.State = store.Skipped; w.needsMet(child) {
		w.execute(child, s.body)
	}
}

func (w *world) add(parent *store.Run, s *statement, v verdict, needs []store.RunID) *store.Run {
	st := parent.Steps()
	st.Added++
	r := &store.Run{
		ID: retryplan.StepID(parent.ID, s.name, parent.More.Revived), Spec: &store.Spec{Task: s.name, AtMostOnce: s.atMostOnce}, More: new(store.RunMore),
		Step: &store.Step{Parent: parent.ID, Name: s.name, Number: st.Added, Kind: s.kind, When: s.when, Marker: s.marker, Needs: needs, First: v.key},
	}
	if !w.legacy {
		r.Step.Rerun = s.policy.Flags()
	}
	w.runs[r.ID], w.steps[parent.ID], w.labels[r.ID] = r, append(w.steps[parent.ID], r), len(w.runs)
	if v.inherit != nil {
		r.Step.More = &store.StepMore{Inherited: new(store.InheritedOutcome)}
		if s.kind != store.StepValue {
			*r.Step.More.Inherited = store.InheritedOutcome{State: v.inherit.State, Error: v.inherit.More.Error}
		}
	}

	switch {
	case s.when != store.StepNow:
	case !w.needsMet(r):
		r.State = store.Skipped
	case v.inherit != nil:
		r.State, r.More.Error = v.inherit.State, v.inherit.More.Error
	case s.body != nil:
		w.execute(r, s.body)
	case s.replaced:
		r.State, st.Waits.Withdrawn = store.Canceled, st.Waits.Withdrawn.With(r.Step.Number)
	default:
		w.perform(r)
	}
	if r.State == store.Succeeded && s.kind == store.StepSignal {
		r.More.Steps = &store.Steps{Signals: []store.Signal{{Name: s.name}}}
	}
	return r
}

func (w *world) perform(r *store.Run) {
	switch n := w.rng.IntN(10); {
	case n < 7 || r.Step.Marker:
		r.State = store.Succeeded
	case n < 9 || r.Step.Kind == store.StepValue || r.Step.When != store.StepNow:
		r.State, r.More.Error = store.Failed, "broken"
	default:
		r.State, r.More.Error, r.More.EndedWithParent = store.Canceled, "canceled: its run has ended", !w.legacy
	}
	if r.Step.Kind == store.StepTask {
		r.Attempt, r.More.Effects = 1, [...]store.Effects{store.EffectsKnown, store.EffectsUnknown}[w.rng.IntN(2)]
	}
}

func (w *world) finish(run *store.Run, declared, cleanup []*store.Run) {
	st, waits := run.Steps(), run.Waits()
	if run.State = store.Failed; run != w.root && w.chance(2) {
		run.State = store.Succeeded
	}
	for _, r := range cleanup {
		undo := r.Step.When == store.StepUndo
		if r.State = store.Skipped; !w.needsMet(r) || undo && run.State == store.Succeeded {
			continue
		}
		if w.perform(r); undo {
			st.Undone = true
		} else {
			st.Tidied = append(st.Tidied, r.Step.Needs...)
		}
	}

	for _, r := range declared {
		handled := r.State != store.Succeeded && r.Step.When == store.StepNow && (r.Step.Kind == store.StepValue || !w.chance(3))
		if handled {
			waits.Handled = waits.Handled.With(r.Step.Number)
		}
		if (handled || r.Step.Marker) && run.State == store.Failed && w.chance(4) {
			waits.Causes = append(waits.Causes, r.ID)
		}
		st.AtMostOnce = st.AtMostOnce || r.Spec.AtMostOnce && r.State != store.Skipped || r.Steps() != nil && r.Steps().AtMostOnce
	}
}

// inheritable reports whether a handler takes the outcome r for the step that s declares.
func (s *statement) inheritable(r *store.Run) bool {
	return r != nil && s.when == store.StepNow && (s.kind != store.StepValue || (r.State == store.Succeeded) == s.marker)
}

// planned decides steps as the handler and the node do together.
func planned(w *world, run *store.Run) func(*statement) verdict {
	planner := retryplan.NewPlanner(run)
	restart := must(retryplan.NewRestart(w.source(), run))
	policies := make(map[string]retryplan.Policy)
	return func(s *statement) (v verdict) {
		policies[s.name] = s.policy
		var previous *store.Run
		if records := must(retryplan.AppendRecords(nil, w.find, run, s.name)); len(records) > 0 {
			previous = records[len(records)-1]
			d := planner.Decide(records, s.policy)
			switch {
			case d.Action == retryplan.Keep:
				return verdict{kept: previous}
			case d.Action == retryplan.Resume && retryplan.IsWorkflow(previous):
				return verdict{resumed: previous}
			case s.kind != store.StepValue:
				v.key = d.Key
			}
		} else if s.kind == store.StepTask && s.when == store.StepNow && !(w.legacy && s.policy.WithNeeds) {
			v.key = must(restart.Key(s.name, s.policy))
		}

		if previous == nil || retryplan.MissedInheritance(previous) {
			outcome := must(restart.Outcome(s.name))
			var cleanedUp []retryplan.Policy
			for _, r := range outcome.CleanedUp {
				cleanedUp = append(cleanedUp, policies[r.Step.Name])
			}
			if s.inheritable(outcome.Record) && retryplan.Inherits(outcome.Record, s.policy, cleanedUp) {
				v.inherit = outcome.Record
			}
		}
		return v
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
