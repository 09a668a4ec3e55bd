package store

import (
	"cmp"
	"iter"
	"slices"
)

// families knows which live runs are steps of which others, and who waits for whose end. It follows from the live runs and is
// not stored.
//
// That is asked several times in the short life of a step. So a step has it at hand, and nothing is looked up but the runs that have steps.
type families struct {
	runs *runs

	byParent map[RunID]*family // of the live runs that have had steps
	cuts     []RunID           // runs with [Steps.Cut], by ID

	revoked          map[uint64]revocation    // index of [Steps].Revoked, by fence
	revokedBySession map[uint64]int           // number of entries in revoked
	bequeathed       map[RunID][]RevokedLease // left by finished steps for their owners; empty between commands
}

// A tie is what a live run has to do with the steps that it waits for, and with those who wait for it. Records are immutable, and this
// changes: it hangs on the step, for as long as that is live, and is the state's alone.
type tie struct {
	run     RunID
	family  *family // that it is a step of; nil: it is none
	needers []*tie  // who waits for its end, in the order of their numbers, its parent last
	open    int     // for how many live steps it waits itself
}

// A family is the live steps of a run.
type family struct {
	parent *tie

	steps []RunID // with StepNow, by number; those that have ended go when they are half of it
	late  []RunID // the others, by number; likewise
	live  int     // of steps

	lateLive  int
	unsettled int // finished steps that [ends.followUp] has yet to process
	signals   int // of the live steps, those that wait for a message
	blocked   int // no more of them than that need others which have not ended; see [steps.mostWait]
}

// ended counts a step out.
func (f *family) ended(step *Step) {
	f.unsettled++
	if step.When == StepNow {
		f.live--
	} else {
		f.lateLive--
	}
	if step.Kind == StepSignal {
		f.signals--
	}
}

// join adds a live step.
func (f *family) join(r *Run) {
	r.Step.tie.family = f
	if r.Step.When == StepNow {
		f.steps = append(f.steps, r.ID)
		f.live++
	} else {
		f.late = append(f.late, r.ID)
		f.lateLive++
	}
	if r.Step.Kind == StepSignal {
		f.signals++
	}
	if r.Step.tie.open > 0 {
		f.blocked++
	}
}

func newFamilies(r *runs) *families {
	return &families{
		runs: r, byParent: make(map[RunID]*family),
		revoked: make(map[uint64]revocation), revokedBySession: make(map[uint64]int), bequeathed: make(map[RunID][]RevokedLease),
	}
}

// use returns the family of a run, and makes it if the run has had no steps yet.
func (s *families) use(parent RunID) *family {
	f := s.byParent[parent]
	if f == nil {
		f = &family{parent: &tie{run: parent}}
		if r := s.runs.live[parent]; r != nil && r.Step != nil { // it is a step itself
			f.parent = r.Step.tie
		}
		s.byParent[parent] = f
	}
	return f
}

// waitFor notes for which steps a run waits, and returns how many of them are live.
func (s *families) waitFor(t *tie, steps []RunID) (n int) {
	for _, id := range steps {
		if step := s.runs.live[id]; step != nil && step.Step != nil {
			step.Step.tie.needers = append(step.Step.tie.needers, t)
			n++
		}
	}
	if n > 0 {
		t.open = n
	}
	return n
}

// load finds the families of the live runs, in the order in which they came about.
func (s *families) load() {
	var steps, parents []*Run
	for _, r := range s.runs.live {
		if r.Step != nil {
			r.Step.tie = &tie{run: r.ID}
			steps = append(steps, r)
		}
		if r.Steps() != nil {
			parents = append(parents, r)
		}
	}

	// Runs come in no order. Replicas that have loaded them and others that have applied every entry must decide alike.
	slices.SortFunc(steps, func(a, b *Run) int {
		return cmp.Or(a.Step.Owner().Compare(b.Step.Owner()), slices.Compare(a.Step.path(), b.Step.path()))
	})
	for _, r := range steps {
		if !r.released() {
			s.waitFor(r.Step.tie, r.Step.Needs)
		}
		s.use(r.Step.Owner()).join(r)
	}

	for _, r := range parents { // order is not seen: each waits for steps of its own
		s.awaitSteps(r)
		s.indexRevoked(r.ID, r.Steps().Revoked...)
		if r.Steps().Cut {
			s.cuts = append(s.cuts, r.ID)
		}
	}

	slices.SortFunc(s.cuts, RunID.Compare)
}

// weed returns the list of a family's steps without the ended ones, once these are half of it.
func (s *families) weed(list []RunID, live int) []RunID {
	if len(list) < 2*live+16 {
		return list
	}
	return slices.DeleteFunc(list, func(id RunID) bool { return s.runs.live[id] == nil })
}

// neededBy reports whether a live cleanup step of the given kind needs this one.
func (s *families) neededBy(step *Run, when StepWhen) bool {
	return slices.ContainsFunc(step.Step.tie.needers, func(other *tie) bool {
		r := s.runs.live[other.run]
		return r != nil && r.Step != nil && r.Step.When == when && (r.ID != step.Step.Parent || !s.runs.AtLevel(Level2))
	})
}

// needed reports whether a live step waits for this one, and is to run. Their run has succeeded, so what would undo something is not.
func (s *families) needed(step *Run) bool {
	return slices.ContainsFunc(step.Step.tie.needers, func(other *tie) bool {
		r := s.runs.live[other.run]
		return r != nil && r.ID != step.Step.Parent && r.Step.When != StepUndo
	})
}

// undoesAnything reports whether a run that has ended badly has a step that undoes something and needs no other, or is itself a step of such a
// run. Nobody knows what is undone, so nothing may be done any more when that step starts.
func (s *families) undoesAnything(f *family) bool {
	for ; f != nil; f = f.parent.family {
		if r := s.runs.live[f.parent.run]; r == nil || r.Steps().Ending <= Succeeded {
			return false
		}
		if f.lateLive > 0 && slices.ContainsFunc(f.late, func(id RunID) bool {
			r := s.runs.live[id]
			return r != nil && r.Step.When == StepUndo && len(r.Step.Needs) == 0 && r.Step.Adoption == nil
		}) {
			return true
		}
	}
	return false
}

// workflows returns the live runs of an hour that have steps in the history, and how many these are. Steps have the hour of
// their run. Cost: O(live runs that have steps, and their cleanup steps).
func (s *families) workflows(hour uint32) (parents map[RunID]struct{}, steps int64) {
	retain := func(parent RunID, n int) {
		if n <= 0 {
			return
		}
		if parents == nil {
			parents = make(map[RunID]struct{})
		}
		parents[parent] = struct{}{}
		steps += int64(n)
	}

	for id, f := range s.byParent { // order is not seen: they are counted
		if id.hour() != hour {
			continue
		}

		// Adopted and retried cleanup steps outlive their parents, and still
		// read the results of their siblings.
		r, own := s.runs.live[id], f.live+f.lateLive
		for _, late := range f.late {
			if step := s.runs.live[late]; step != nil && (r == nil || step.Step.Adoption != nil) {
				retain(step.Step.Parent, len(step.Step.Needs))
				own--
			}
		}
		if r != nil && r.Steps() != nil {
			retain(id, int(r.Steps().Added)-own)
		}
	}
	return parents, steps
}

// Cutting reports whether steps wait to be canceled. Each entry cancels some, so there has to be a next one.
func (s *families) Cutting() bool { return len(s.cuts) > 0 }

// Asks reports whether live steps of a run wait for messages.
func (s *families) Asks(id RunID) bool {
	f := s.byParent[id]
	return f != nil && f.signals > 0
}

// LiveSteps yields the steps of a run that have not ended, except for those that run at its end.
func (s *families) LiveSteps(id RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		f := s.byParent[id]
		if f == nil {
			return
		}
		for _, step := range f.steps {
			if r := s.runs.live[step]; r != nil && !yield(r) {
				return
			}
		}
	}
}

// OpenSteps returns the first live step for which a run waits, and how many more there are; of one whose handler runs, all
// live steps. Those that run at the end stand last, in the order in which they will. Cost: O(steps that it needs).
func (s *families) OpenSteps(r *Run) (first *Run, more int) {
	var ids []RunID
	switch st, f := r.Steps(), s.byParent[r.ID]; {
	case st != nil && f != nil && (st.Ending != 0 || r.State == Running):
		ids, more = slices.Concat(f.steps, f.late), f.live+f.lateLive-1
		slices.Reverse(ids[len(f.steps):])
	case st != nil && f != nil && len(st.Awaits) > 0:
		ids, more = st.Awaits, f.parent.open-1
	case r.Step != nil && r.Step.tie != nil:
		ids, more = r.Step.Needs, r.Step.tie.open-1
	}

	for _, id := range ids {
		if other := s.runs.live[id]; other != nil && other.Step != nil {
			return other, max(more, 0)
		}
	}
	return nil, 0
}

// LateSteps returns how many live steps a run has that run at its end.
func (s *families) LateSteps(id RunID) int {
	if f := s.byParent[id]; f != nil {
		return f.lateLive
	}
	return 0
}

// Tree yields a live run with all its live steps, and their steps. Cost: O(runs that are yielded).
func (s *families) Tree(id RunID) iter.Seq[*Run] {
	return func(yield func(*Run) bool) {
		for left := []RunID{id}; len(left) > 0; {
			last := left[len(left)-1]
			left = left[:len(left)-1]
			r := s.runs.live[last]
			if r == nil {
				continue
			}
			if !yield(r) {
				return
			}

			if f := s.byParent[last]; f != nil {
				left = append(append(left, f.steps...), f.late...)
			}
		}
	}
}
