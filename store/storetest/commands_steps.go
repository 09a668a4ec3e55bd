package storetest

import (
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// addSteps generates a command that adds workflow steps to a run or signals it.
func (g *Generator) addSteps(s *store.State) store.Command {
	id, r := g.pickRunInState(s, store.Running)
	if g.oneIn(8) {
		value := store.Signal{Name: tasks[g.rng.IntN(len(tasks)-1)], Value: []byte(`"yes"`)}
		if s.AtLevel(store.Level2) && g.oneIn(2) {
			value.Key = fmt.Sprint(g.rng.IntN(2))
		}
		if format.Updates.Open(s) && g.oneIn(2) {
			value.Key, value.Request = "", 1+g.rng.Uint64N(3)
			if format.UpdateTraces.Open(s) {
				value.Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
			}
		}
		return store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id, Signal: value}}
	}

	a := &store.AddSteps{Run: id, Specs: [][]byte{g.spec().Encode(), g.spec().Encode()}}
	a.LiftAttempts = format.LiftedAttempts.Open(s) && g.index%3 > 0
	if r != nil {
		a.Fence = r.Fence
		if st := r.Steps(); st != nil && !g.oneIn(20) { // otherwise it looks like a duplicate
			a.Before = st.Added
		}
	}
	if s.AtLevel(store.Level2) && g.oneIn(3) {
		if a.Waits = g.waitUpdate(s, a); a.Waits.Verdict != nil {
			return store.Command{Kind: store.KindAddSteps, Steps: a}
		}
	}
	known := liveStepIDs(s, id)
	for range 1 + g.rng.IntN(5) {
		n := g.newStep(id, known)
		if s.AtLevel(store.Level2) && n.Step.When == store.StepNow && g.oneIn(8) {
			states := [...]store.RunState{store.Succeeded, store.Failed, store.Expired, store.Canceled, store.Skipped}
			n.Step.More = &store.StepMore{Inherited: &store.InheritedOutcome{State: states[g.rng.IntN(len(states))], Error: "declined"}}
		}
		if format.IndependentRuns.Open(s) && g.oneIn(6) {
			n = g.startedRunStep(s, n)
		}
		a.Steps = append(a.Steps, n)
		if n.Step.When == store.StepNow && n.Step.Kind != store.StepValue {
			known = append(known, n.Run.ID)
		}
	}
	if r != nil && a.Waits != nil && format.EarlyWaits.Open(s) {
		updateEarlyWaits(r, a, g.index%2 == 0)
	}
	return store.Command{Kind: store.KindAddSteps, Steps: a}
}

// updateEarlyWaits makes a start the early waits of r, or else store its own waits early.
func updateEarlyWaits(r *store.Run, a *store.AddSteps, start bool) {
	if start {
		a.Waits.StartEarly = r.Waits().Early
		return
	}
	for i := range a.Steps {
		if a.Steps[i].Step.Kind == store.StepSignal {
			a.Waits.Early = append(a.Waits.Early, a.Steps[i].Run.ID)
		}
	}
}

func (g *Generator) newStep(run store.RunID, known []store.RunID) store.NewStep {
	n := store.NewStep{
		Run:  store.NewRun{ID: g.newID(run.Time().UnixNano()), Spec: uint32(g.rng.IntN(2)), Input: fmt.Append(nil, g.rng.IntN(1000))},
		Step: store.Step{Name: fmt.Sprint("step ", g.rng.Uint32()), Optional: g.oneIn(4)},
	}
	if g.oneIn(4) {
		n.Run.Input, n.Run.Key = []byte{}, "a"
		n.Run.Meta = []store.Pair{{Key: "order", Value: "7"}}
	}
	if g.oneIn(6) {
		n.Step.Delay = g.rng.Int64N(int64(time.Minute))
	}
	for range g.rng.IntN(3) {
		if need, ok := pick(g, known); ok && !slices.Contains(n.Step.Needs, need) {
			n.Step.Needs = append(n.Step.Needs, need)
		}
	}

	switch g.rng.IntN(10) {
	case 0:
		n.Step.Kind, n.Step.Needs, n.Result = store.StepValue, nil, []byte("1")
	case 1:
		n.Step.Kind, n.Step.Needs, n.Error = store.StepValue, nil, "it broke"
	case 2:
		n.Step.Kind = store.StepSignal
	case 3:
		n.Step.Kind = store.StepSleep
	case 4:
		n.Step.When = store.StepUndo
	case 5:
		n.Step.When = store.StepFinally
	case 6:
		n.Skipped, n.Met = "a step has failed", uint32(len(n.Step.Needs))
	}
	if g.Level >= format.StrictRetry.Level() && g.oneIn(4) {
		g.continueExecution(&n)
	}
	if g.Level >= format.Updates.Level() && n.Step.Kind == store.StepValue && n.Error == "" && g.oneIn(2) {
		n.Step.More = &store.StepMore{Reply: &store.Reply{Update: "add", Request: 1 + g.rng.Uint64N(3)}}
	}
	if g.Level >= format.Updates.Level() && n.Step.Kind == store.StepSignal && g.oneIn(2) {
		n.Step.More = n.Step.More.Clone()
		n.Step.More.Update = true
	}
	return n
}

// startedRunStep returns a step with the ID and name of n that starts or watches an independent run.
func (g *Generator) startedRunStep(s *store.State, n store.NewStep) store.NewStep {
	n = store.NewStep{Run: store.NewRun{ID: n.Run.ID}, Step: store.Step{Name: n.Step.Name, More: new(store.StepMore)}}
	if g.oneIn(2) {
		e := g.enqueue().Enqueue
		e.Runs, e.Signal, e.SkipDuplicates = e.Runs[:1], nil, true
		n.Step.Kind, n.Step.More.Started, n.Enqueue = store.StepValue, &store.IndependentRun{Task: tasks[0]}, e
		return n
	}

	target, _ := g.pickRunInState(s, [...]store.RunState{store.Scheduled, store.Running}[g.rng.IntN(2)])
	n.Step.Kind, n.Step.Optional, n.Step.More.Watch = store.StepWatch, true, &store.RunWatch{Run: target}
	if g.oneIn(4) {
		state := [...]store.RunState{store.Succeeded, store.Failed}[g.rng.IntN(2)]
		n.WatchFinished(&store.Run{ID: target, Spec: g.spec(), State: state, More: &store.RunMore{Result: []byte("1"), Error: "it broke"}})
	}
	return n
}

// continueExecution gives n what a step keeps when its workflow is retried.
func (g *Generator) continueExecution(n *store.NewStep) {
	n.Step.Rerun = store.RerunRecorded
	if g.Level >= format.StepNesting.Level() && n.Step.Kind == store.StepValue {
		n.Step.Rerun |= store.RerunTopLevel
	}
	n.Step.More = &store.StepMore{AfterFailures: []uint32{1}, Due: g.rng.Int64N(int64(time.Hour)), EndBy: g.rng.Int64N(int64(time.Hour))}
	switch n.Step.Kind {
	case store.StepTask:
		n.Checkpoint = []byte("900")
	case store.StepSignal:
		n.Answer = &store.Signal{Name: "go", Value: []byte("1"), Direct: true}
	default:
	}
}

// deferToSteps sometimes rewrites rep, the report of a successful attempt, so that
// workflow r does not finish yet. Instead, r either takes its result from one of its
// unfinished steps or is suspended to wait for them.
func (g *Generator) deferToSteps(s *store.State, r *store.Run, rep *store.Report) {
	steps := liveStepIDs(s, r.ID)
	if len(steps) == 0 || rep.Outcome != store.OutcomeSucceeded || g.oneIn(3) {
		return
	}
	if g.oneIn(2) {
		rep.Follow = steps[g.rng.IntN(len(steps))]
		return
	}
	rep.Outcome, rep.Awaits = store.OutcomeWaits, steps
	rep.AwaitsAny = s.AtLevel(store.Level2) && g.oneIn(2)
}

// liveStepIDs returns a workflow's unfinished steps, excluding cleanup steps.
func liveStepIDs(s *store.State, run store.RunID) (ids []store.RunID) {
	for r := range s.LiveSteps(run) {
		ids = append(ids, r.ID)
	}
	return ids
}

// lastLiveStepID returns a workflow's latest unfinished step of any kind, or the zero ID.
func lastLiveStepID(s *store.State, run store.RunID) (id store.RunID) {
	var last uint32
	for r := range s.LiveRuns() {
		if r.Step != nil && r.Step.Parent == run && r.Step.Number > last {
			id, last = r.ID, r.Step.Number
		}
	}
	return id
}

func (g *Generator) waitUpdate(s *store.State, a *store.AddSteps) *store.WaitUpdate {
	number := func() uint32 { return g.rng.Uint32N(a.Before + 1) }
	u := &store.WaitUpdate{Inline: g.oneIn(3)}
	u.Concurrent = format.ConcurrentWorkflows.Open(s) && g.oneIn(3)
	if format.ReleaseOrder.Open(s) && g.oneIn(3) {
		u.Order = &store.ReleaseOrder{Version: g.rng.Uint32N(8), From: number(), Outcomes: []uint32{g.rng.Uint32()}}
		u.Unordered = "a goroutine was busy"
	}
	if format.RepeatedSteps.Open(s) && s.Meta().Index%5 == 0 {
		u.Repeated = "a step got the input of another"
	}
	if format.BlockedBranches.Open(s) && s.Meta().Index%7 == 0 {
		u.Blocked = "a branch blocked"
	}
	if format.UnorderedSteps.Open(s) && u.Unordered != "" {
		u.UnorderedSteps = a.Before
	}
	if format.Branches.Open(s) && u.Order != nil {
		u.Branches = &store.BranchProgress{LastStep: a.Before, Provisional: []store.ProvisionalTurn{{Outcome: 1, Cleanup: u.Order.Outcomes}}}
		u.Cleanup = &store.CleanupInput{Step: lastLiveStepID(s, a.Run), Input: []byte(`"replaced"`)}
	}
	if format.UnreceivedFailures.Open(s) && u.Branches != nil && s.Meta().Index%2 == 0 {
		u.Branches.Failed = []store.UnreceivedFailure{{Number: a.Before, Error: "a branch failed"}}
	}
	if format.BranchCancellation.Open(s) && s.Meta().Index%4 == 0 {
		u.Cancel = []store.RunID{lastLiveStepID(s, a.Run)}
	} else if format.BranchCancellation.Open(s) {
		u.Release = liveStepIDs(s, a.Run)
	}
	if format.ReplayStartsOver.Open(s) {
		u.StartedOver = uint32(s.Meta().Index % 3)
	}
	if format.WorkflowMisuse.Open(s) && g.oneIn(3) {
		u.Misuse = &store.Misuse{Fence: a.Fence, Error: "duplicate name"}
		u.Omitted = u.Misuse.Error
	}
	if r := s.LiveRun(a.Run); r != nil && len(r.Waits().Held) > 0 {
		u.Verdict = &store.SignalVerdict{Number: r.Waits().Held[0].Number, Rejected: g.oneIn(2)}
	}
	if g.oneIn(2) {
		u.Handled, u.Causes = []uint32{number()}, liveStepIDs(s, a.Run)
	}
	if g.oneIn(3) {
		u.Next = &store.Continuation{Run: g.newID(s.Meta().Wall), Fence: a.Fence, Input: []byte{}}
	}
	if g.oneIn(3) {
		signal := &store.Signal{Name: tasks[g.rng.IntN(len(tasks)-1)], Value: []byte("1")}
		u.Withdraw = append(u.Withdraw, store.Withdrawal{Number: number(), Signal: signal, Rejected: g.oneIn(2)})
	}
	for r := range s.LiveSteps(a.Run) {
		if r.IsSignalWait() && g.oneIn(2) {
			u.Withdraw = append(u.Withdraw, store.Withdrawal{Step: r.ID, Number: r.Step.Number})
		} else if r.IsSignalWait() {
			u.Guard = &store.WaitGuard{Step: r.ID, Guard: store.GuardHandler + store.SignalGuard(r.Step.Number%2)}
		}
	}
	return u
}
