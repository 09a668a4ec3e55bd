package store_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/escapement-go/scheduler/store"
)

// workflowChecker checks workflow invariants against the event stream.
type workflowChecker struct {
	t     *testing.T
	runs  map[store.RunID]*store.Run // latest records
	order []store.RunID              // cleanup steps in start order
	ends  map[store.RunState]int

	paused   map[store.RunID]bool
	timedOut int
}

func (wc *workflowChecker) checkEvent(e store.Event) {
	r := e.Run
	if r == nil {
		return
	}
	if before := wc.runs[r.ID]; before != nil && before.State.Final() {
		wc.t.Errorf("run %v: event %v after its end", r.ID, e.Kind)
	}
	wc.runs[r.ID] = r
	switch e.Kind {
	case store.EventRunPaused, store.EventRunResumed:
		wc.paused[r.ID] = e.Kind == store.EventRunPaused
	case store.EventLeased:
		wc.checkNotPaused(r)
	}
	if r.Step != nil && e.Kind == store.EventLeased {
		wc.started(r)
	}
	if e.Kind != store.EventFinished {
		return
	}
	wc.ends[r.State]++
	if r.Answer() != nil && r.State == store.Succeeded && wc.needFailed(r, true) {
		wc.t.Errorf("signal wait %q completed before its needs succeeded", r.Step.Name)
	}
	if delete(wc.paused, r.ID); r.More != nil && r.More.TimedOut {
		wc.timedOut++
	}
	if r.Step != nil && r.State == store.Skipped && r.Step.When != store.StepUndo && !wc.needFailed(r, false) {
		wc.t.Errorf("step %q was skipped although no need failed", r.Step.Name)
	}
	if r.Steps() != nil {
		wc.parentFinished(r)
	}
}

// checkNotPaused checks that neither a starting run nor an ancestor is paused.
func (wc *workflowChecker) checkNotPaused(r *store.Run) {
	for at := r; at != nil; {
		if wc.paused[at.ID] {
			wc.t.Errorf("run %v started while run %v was paused", r.ID, at.ID)
		}
		if at.Step == nil {
			return
		}
		at = wc.runs[at.Step.Parent]
	}
}

// needFailed reports whether a need finished unsuccessfully or, with orLive, is unfinished.
func (wc *workflowChecker) needFailed(r *store.Run, orLive bool) bool {
	return slices.ContainsFunc(r.Step.Needs, func(id store.RunID) bool {
		return (orLive || wc.runs[id].State.Final()) && wc.runs[id].State != store.Succeeded
	})
}

// started checks that a step starts only after its needs.
func (wc *workflowChecker) started(r *store.Run) {
	for _, need := range r.Step.Needs {
		if wc.runs[need].State != store.Succeeded {
			wc.t.Errorf("step %q started while step %q was %v", r.Step.Name, wc.runs[need].Step.Name, wc.runs[need].State)
		}
	}
	if r.Step.When == store.StepNow {
		return
	}
	if r.Attempt == 1 {
		wc.order = append(wc.order, r.ID)
	}
	for _, o := range wc.runs {
		if o.Step != nil && o.Step.Parent == r.Step.Parent && o.ID != r.ID && o.Step.When == store.StepNow && !o.State.Final() {
			wc.t.Errorf("cleanup step %q started while step %q was %v", r.Step.Name, o.Step.Name, o.State)
		}
	}
}

// parentFinished checks that a run finishes after its steps, and that compensation
// ran in reverse order.
func (wc *workflowChecker) parentFinished(parent *store.Run) {
	for _, r := range wc.runs {
		if r.Step == nil || r.Step.Parent != parent.ID {
			continue
		}
		if !r.State.Final() {
			wc.t.Errorf("a run is %v, and its step %q is %v", parent.State, r.Step.Name, r.State)
		}
	}
	for _, r := range wc.runs {
		if r.Step == nil || r.Step.Parent != parent.ID || r.Step.When != store.StepUndo || r.State == store.Canceled {
			continue // it may have been canceled directly
		}
		ran := r.Attempt > 0
		if due := parent.State != store.Succeeded && !wc.needFailed(r, false); ran != due {
			wc.t.Errorf("run is %v: undo step %q ran = %v, want %v", parent.State, r.Step.Name, ran, due)
		}
	}
	last := uint32(1 << 31)
	for _, id := range wc.order {
		if r := wc.runs[id]; r.Step.Parent == parent.ID {
			if r.Step.Number > last {
				wc.t.Errorf("cleanup step %q ran out of order", r.Step.Name)
			}
			last = r.Step.Number
		}
	}
}

// workflowDriver generates random commands for a few workflows.
type workflowDriver struct {
	rng      *rand.Rand
	s        *store.State
	live     []store.RunID
	next     uint64
	draining bool // add no more work or permanent failures
	specs    [][]byte
}

func (d *workflowDriver) oneIn(n int) bool { return d.rng.IntN(n) == 0 }

func (d *workflowDriver) newID() store.RunID { d.next++; return id(d.next) }

// command returns a random command for a live run.
func (d *workflowDriver) command() store.Command {
	d.live = slices.DeleteFunc(d.live, func(id store.RunID) bool { return d.s.LiveRun(id) == nil })
	if len(d.live) < 3 && !d.draining {
		n := store.NewRun{ID: d.newID(), Spec: uint32(d.rng.IntN(2)) * 2}
		d.live = append(d.live, n.ID)
		return store.Command{Kind: store.KindEnqueue, Enqueue: &store.Enqueue{Specs: d.specs, Runs: []store.NewRun{n}}}
	}
	if len(d.live) == 0 {
		return store.Command{Kind: store.KindExpire, Expire: new(store.Expire)}
	}
	r := d.s.LiveRun(d.live[d.rng.IntN(len(d.live))])
	switch {
	case !d.draining && d.oneIn(60):
		return store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: r.ID}}
	case !d.draining && d.oneIn(30):
		return store.Command{Kind: store.KindPauseRun, Run: &store.RunCommand{ID: r.ID}}
	case d.draining && r.Steps() != nil && r.Steps().Paused, d.oneIn(30):
		return store.Command{Kind: store.KindResumeRun, Run: &store.RunCommand{ID: r.ID}}
	case r.More != nil && r.More.EndBy != 0 && r.More.EndBy <= d.s.Meta().Elapsed:
		return store.Command{Kind: store.KindExpire, Expire: &store.Expire{Runs: []store.RunID{r.ID}}}
	case !d.draining && d.oneIn(60) || d.draining && r.Step != nil && r.Step.Kind == store.StepSignal:
		return store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: r.ID, Signal: store.Signal{Name: "job", Value: []byte("1")}}}
	case r.State != store.Running && r.Due == store.Never:
		return store.Command{Kind: store.KindExpire, Expire: &store.Expire{Runs: []store.RunID{r.ID}}}
	case r.State != store.Running:
		return store.Command{Kind: store.KindLease, Lease: &store.Lease{Session: 1, Runs: []store.RunID{r.ID}}}
	case !d.draining && (r.Step == nil && d.oneIn(2) || d.oneIn(20)): // a step may have steps too
		return d.addSteps(r)
	}
	return store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{d.report(r)}}}
}

func (d *workflowDriver) stepsOf(r *store.Run) (ids []store.RunID) {
	for _, id := range d.live {
		if s := d.s.LiveRun(id); s != nil && s.Step != nil && s.Step.Parent == r.ID {
			ids = append(ids, id)
		}
	}
	return ids
}

func (d *workflowDriver) addSteps(r *store.Run) store.Command {
	add := &store.AddSteps{Run: r.ID, Fence: r.Fence, Specs: d.specs}
	if st := r.Steps(); st != nil {
		add.Before = st.Added
	}
	needs := slices.DeleteFunc(d.stepsOf(r), func(id store.RunID) bool { return d.s.LiveRun(id).Step.When != store.StepNow })
	for range 1 + d.rng.IntN(4) {
		n := store.NewStep{Run: store.NewRun{ID: d.newID()}, Step: store.Step{Name: fmt.Sprint("step ", d.next), Optional: d.oneIn(4)}}
		for len(needs) > 0 && len(n.Step.Needs) < 3 && d.oneIn(2) {
			n.Step.Needs = append(n.Step.Needs, needs[d.rng.IntN(len(needs))])
		}
		switch d.rng.IntN(8) {
		case 0:
			n.Step.When = store.StepUndo
		case 1:
			n.Step.When = store.StepFinally
		case 2:
			n.Step.Kind = store.StepSignal
		case 3:
			n.Step.Kind, n.Step.Needs, n.Result = store.StepValue, nil, []byte("1")
		case 4:
			n.Step.Kind, n.Run.Spec = store.StepSleep, 1
		case 5:
			n.Run.Spec = 2
		}
		if d.live = append(d.live, n.Run.ID); n.Step.Kind != store.StepValue && n.Step.When == store.StepNow {
			needs = append(needs, n.Run.ID)
		}
		add.Steps = append(add.Steps, n)
	}
	return store.Command{Kind: store.KindAddSteps, Steps: add}
}

func (d *workflowDriver) report(r *store.Run) store.Report {
	rep := store.Report{Run: r.ID, Fence: r.Fence, Outcome: store.OutcomeSucceeded, Result: []byte("1")}
	steps := d.stepsOf(r)
	switch d.rng.IntN(10) {
	case 0:
		if !d.draining {
			rep.Outcome = store.OutcomePermanent
		}
	case 1:
		rep.Outcome, rep.Backoff = store.OutcomeFailed, 1
	case 2, 3:
		if d.oneIn(3) { // the step has already finished
			rep.Outcome, rep.Awaits = store.OutcomeWaits, []store.RunID{d.newID()}
		} else if len(steps) > 0 {
			rep.Outcome, rep.Awaits = store.OutcomeWaits, steps[:1+d.rng.IntN(len(steps))]
		}
	case 4:
		if len(steps) > 0 {
			if id := steps[d.rng.IntN(len(steps))]; d.s.LiveRun(id).Step.When == store.StepNow {
				rep.Follow = id
			}
		}
	}
	return rep
}

// Canceling a large workflow must not stall the log.
func TestLongSteps_AreCanceledInBatches(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(0)}))
	m.mustApply(lease(id(0)))
	add := &store.AddSteps{Run: id(0), Fence: m.s.LiveRun(id(0)).Fence, Specs: [][]byte{mail.Encode()}}
	for n := range uint64(10_000) {
		add.Steps = append(add.Steps, store.NewStep{Run: store.NewRun{ID: id(n + 1)}, Step: store.Step{Name: fmt.Sprint(n)}})
	}
	m.mustApply(store.Command{Kind: store.KindAddSteps, Steps: add})
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(0)}})
	for entries := 1; m.s.Cutting(); entries++ {
		if ended := len(m.events); ended > 5000 || entries > 10 {
			t.Fatalf("entry %d finished %d steps", entries, ended)
		}
		m.mustApply(store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
	}
	if m.s.Live() != 0 {
		t.Errorf("%d runs are unfinished, want 0", m.s.Live())
	}
}

// The children have lower IDs than their parent.
func TestLongSteps_NestedAreCanceledInBatches(t *testing.T) {
	m := newMachine(t)
	const run, inner = 50_000, 3
	many := func(from, n uint64) (steps []store.NewStep) {
		for i := from; i < from+n; i++ {
			steps = append(steps, step(i, fmt.Sprint(i)))
		}
		return steps
	}
	m.mustApply(enqueue(mail, store.NewRun{ID: id(run)}))
	m.mustApply(lease(id(run)))
	m.mustApply(m.addSteps(run, append(many(10_000, 5000), many(1, inner)...)...))
	for n := uint64(1); n <= inner; n++ {
		m.mustApply(lease(id(n)))
		m.mustApply(m.addSteps(n, many(10_000+10_000*n, 3000)...))
	}

	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(run)}})
	for entries := 1; m.s.Cutting(); entries++ {
		if ended := len(m.events); ended > 9000 || entries > 10 {
			t.Fatalf("entry %d finished %d steps", entries, ended)
		}
		m.mustApply(store.Command{Kind: store.KindExpire, Expire: new(store.Expire)})
	}
	if m.s.Live() != 0 {
		t.Errorf("%d runs are unfinished, want 0", m.s.Live())
	}
}

func TestLongSteps_Invariants(t *testing.T) {
	total, late := make(map[store.RunState]int), 0
	for seed := range uint64(30) {
		spec := store.Spec{Task: "job", Queue: "q", Retry: store.Retry{Attempts: 2}}
		sleep := spec
		sleep.ExpireAfter = 5
		timed := spec
		timed.EndAfter = 150
		f := &workflowChecker{t: t, runs: make(map[store.RunID]*store.Run), ends: total, paused: make(map[store.RunID]bool)}
		kept, restarted := newReplica(0), newReplica(7)
		p := &workflowDriver{rng: rand.New(rand.NewPCG(seed, 0)), s: kept.s, next: 1000 * seed, specs: [][]byte{spec.Encode(), sleep.Encode(), timed.Encode()}}
		var log [][]byte
		apply := func(cmds ...store.Command) {
			index := uint64(len(log) + 1)
			b := &store.Batch{Level: 1, Wall: int64(index), Elapsed: int64(index), Commands: cmds}
			data, err := store.EncodeBatch(nil, b)
			if err != nil {
				t.Fatal(err)
			}
			log = append(log, data)
			_, events := kept.s.Apply(index, 1, decode(t, data))
			for _, e := range events {
				f.checkEvent(e)
			}
			restarted.apply(t, index, data)
			if index%50 != 0 {
				return
			}
			if restarted.restart(t, log); kept.s.Digest() != restarted.s.Digest() {
				t.Errorf("seed %d: restarted replica diverged by entry %d", seed, index)
			}
		}
		apply(store.Command{Kind: store.KindOpenSession, Open: &store.OpenSession{Node: "a", Tasks: []string{"job"}}})
		for range 600 {
			apply(p.command())
		}
		for p.draining = true; kept.s.Live() > 0 && len(log) < 20_000; {
			apply(p.command())
		}
		if kept.s.Live() > 0 {
			t.Errorf("seed %d: %d runs never finish", seed, kept.s.Live())
			for r := range kept.s.LiveRuns() {
				t.Logf("%v %v due %d %+v %+v", r.ID, r.State, r.Due, r.Step, r.Steps())
			}
		}
		late += f.timedOut
		if kept.s.Digest() != restarted.s.Digest() {
			t.Errorf("seed %d: restarted replica diverged", seed)
		}
		if t.Failed() {
			return
		}
	}
	t.Logf("final states: %v, %d timed out", total, late)
	if late < 20 {
		t.Errorf("only %d runs timed out", late)
	}
	for _, state := range []store.RunState{store.Succeeded, store.Failed, store.Canceled, store.Skipped, store.Expired} {
		if total[state] < 20 && state != store.Expired {
			t.Errorf("only %d runs finished as %v", total[state], state)
		}
	}
}

func step(n uint64, name string) store.NewStep {
	return store.NewStep{Run: store.NewRun{ID: id(n)}, Step: store.Step{Name: name}}
}

// addSteps returns a command that adds steps to a run.
func (m *machine) addSteps(run uint64, steps ...store.NewStep) store.Command {
	r := m.s.LiveRun(id(run))
	add := &store.AddSteps{Run: r.ID, Fence: r.Fence, Specs: [][]byte{mail.Encode()}, Steps: steps}
	if had := r.Steps(); had != nil {
		add.Before = had.Added
	}
	return store.Command{Kind: store.KindAddSteps, Steps: add}
}

// False claims about steps must not crash the state or make replicas diverge.
func TestSteps_ValidatesWorkerClaims(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}, store.NewRun{ID: id(2)}))
	m.mustApply(lease(id(1), id(2)))
	m.mustApply(m.addSteps(1, step(3, "theirs")))

	undo := step(4, "undo")
	undo.Step.When, undo.Step.Needs, undo.Met = store.StepUndo, []store.RunID{id(3)}, 1
	if res := m.do(m.addSteps(1, undo)); res.Code != store.CodeInvalid {
		t.Errorf("live need marked as met: got %+v, want CodeInvalid", res)
	}

	m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
		{Run: id(2), Fence: m.s.LiveRun(id(2)).Fence, Outcome: store.OutcomeWaits, Awaits: []store.RunID{id(3)}},
	}}})
	if r := m.s.LiveRun(id(2)); r.Due == store.Never {
		t.Error("run waits for another run's step")
	}
	m.mustApply(lease(id(3)))
	m.complete(id(3))
	if r := m.s.LiveRun(id(2)); r == nil || r.State != store.Scheduled {
		t.Errorf("finishing the step changed an unrelated run: %+v", r)
	}
}

// A Finally step that waits for its own steps is not released again when a sibling
// finishes.
func TestSteps_FinallyWorkflowRunsOnce(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	first, last := step(2, "first"), step(3, "last")
	first.Step.When, last.Step.When = store.StepFinally, store.StepFinally
	m.mustApply(m.addSteps(1, first, last))
	m.complete(id(1))

	m.mustApply(lease(id(3))) // declared last, so it runs first
	m.mustApply(m.addSteps(3, step(4, "inner")))
	m.complete(id(3))
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(2)}})
	if r := m.s.LiveRun(id(3)); r == nil || r.Due != store.Never {
		t.Fatalf("step was released again: %+v", r)
	}

	m.mustApply(lease(id(4)))
	m.complete(id(4))
	if n := m.s.Live(); n != 0 {
		t.Errorf("%d runs are unfinished, want 0", n)
	}
}

func TestSteps_ChildCleanupSurvivesParentFailure(t *testing.T) {
	m := newMachine(t)
	fail := func(run uint64) {
		t.Helper()
		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{
			Session: 1, Reports: []store.Report{{Run: id(run), Fence: m.s.LiveRun(id(run)).Fence, Outcome: store.OutcomePermanent}},
		}})
	}
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	m.mustApply(m.addSteps(1, step(2, "inner")))
	m.mustApply(lease(id(2)))
	undo := step(3, "undo")
	undo.Step.When = store.StepUndo
	m.mustApply(m.addSteps(2, undo))

	fail(2)
	fail(1)
	if m.s.LiveRun(id(3)) == nil {
		t.Fatal("undo step was canceled")
	}
	m.mustApply(lease(id(3)))
	m.complete(id(3))
	if r := m.s.LiveRun(id(1)); r != nil {
		t.Errorf("the run is still %v", r.State)
	}
}

// After the handler returns, an unneeded signal wait would block the run forever.
func TestSteps_CancelsUnusedSignalWaits(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	approval := func(n uint64, needs ...store.RunID) store.NewStep {
		s := step(n, fmt.Sprint("approval ", n))
		s.Step.Kind, s.Step.Needs = store.StepSignal, needs
		return s
	}
	deployStep := step(4, "deploy")
	deployStep.Step.Needs = []store.RunID{id(3)}
	undo := step(6, "revoke")
	undo.Step.When, undo.Step.Needs = store.StepUndo, []store.RunID{id(2)}
	m.mustApply(m.addSteps(1, approval(2), approval(3), deployStep, approval(5, id(4)), undo))

	m.complete(id(1))
	for n, want := range map[uint64]store.RunState{
		2: store.Canceled, 3: store.Scheduled, 4: store.Scheduled, 5: store.Canceled, 6: store.Skipped,
	} {
		if r := m.s.Run(id(n)); r.State != want {
			t.Errorf("step %q is %v, want %v", r.Step.Name, r.State, want)
		}
	}
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(4)}}) // the last dependent of wait 3
	if r := m.s.Run(id(1)); r.State != store.Succeeded {
		t.Errorf("the run is %v: %+v", r.State, r.Steps())
	}
}

// The error lists failed cleanup steps, but snapshots limit the record size.
func TestSteps_BoundsCleanupErrors(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	const first, last = 2, 31
	var late []store.NewStep
	for n := uint64(first); n <= last; n++ {
		undo := step(n, fmt.Sprint("undo ", n))
		undo.Step.When = store.StepUndo
		late = append(late, undo)
	}
	m.mustApply(m.addSteps(1, late...))
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})
	for n := uint64(last); n >= first; n-- {
		m.mustApply(lease(id(n)))
		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
			{Run: id(n), Fence: m.s.LiveRun(id(n)).Fence, Outcome: store.OutcomePermanent, Error: strings.Repeat("no", 4<<10)},
		}}})
	}
	r := m.s.Run(id(1))
	if text := r.More.Error; r.State != store.Canceled || len(text) > 80<<10 || !strings.Contains(text, `"undo 30"`) || !strings.HasSuffix(text, "more") {
		t.Errorf("the run is %v, with an error of %d bytes", r.State, len(text))
	}
}

func TestUndoWithoutNeeds_WaitsForExecutingSteps(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	undo := step(2, "restore")
	undo.Step.When = store.StepUndo
	m.mustApply(m.addSteps(1, undo, step(3, "deploy"), step(4, "deploy more")))
	m.mustApply(lease(id(3)))
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})

	if r := m.s.LiveRun(id(3)); r == nil || m.s.LiveRun(id(2)).Due != store.Never {
		t.Fatalf("undo did not wait for the executing step: %+v", r)
	}
	if m.s.LiveRun(id(4)) != nil {
		t.Error("unstarted step was not canceled")
	}
	m.complete(id(3))
	m.mustApply(lease(id(2)))
	m.complete(id(2))
	if r := m.s.Run(id(1)); r.State != store.Canceled {
		t.Errorf("the run is %v", r.State)
	}
}

// A restarted step could delay compensation indefinitely.
func TestUndoWithoutNeeds_DoesNotRestartSteps(t *testing.T) {
	for _, outcome := range []store.Outcome{store.OutcomeSnoozed, store.OutcomeReleased, store.OutcomeInterrupted} {
		m := newMachine(t)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.mustApply(lease(id(1)))
		undo := step(2, "restore")
		undo.Step.When = store.StepUndo
		m.mustApply(m.addSteps(1, undo, step(3, "deploy")))
		m.mustApply(lease(id(3)))
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})

		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
			{Run: id(3), Fence: m.s.LiveRun(id(3)).Fence, Outcome: outcome},
		}}})
		if r := m.s.Run(id(3)); r.State != store.Canceled {
			t.Errorf("%v: the step is %v, want it canceled", outcome, r.State)
		}
		if r := m.s.LiveRun(id(2)); r == nil || r.Due == store.Never {
			t.Errorf("%v: undo was not released: %+v", outcome, r)
		}
	}
}

// A suspended child is canceled, and only its executing steps may finish.
func TestUndoWithoutNeeds_DoesNotWaitForSignals(t *testing.T) {
	for _, leaves := range []string{"before", "after"} { // when the child suspends, relative to the cancellation
		m := newMachine(t)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.mustApply(lease(id(1)))
		undo, approval := step(2, "restore"), step(4, "question")
		undo.Step.When, approval.Step.Kind = store.StepUndo, store.StepSignal
		m.mustApply(m.addSteps(1, undo, step(3, "deploy")))
		m.mustApply(lease(id(3)))
		m.mustApply(m.addSteps(3, approval, step(5, "copy"), step(6, "copy more")))
		m.mustApply(lease(id(5)))

		cancel := store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}}
		leave := store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
			{Run: id(3), Fence: m.s.LiveRun(id(3)).Fence, Outcome: store.OutcomeWaits, Awaits: []store.RunID{id(4)}},
		}}}
		if leaves == "after" {
			leave, cancel = cancel, leave
		}
		m.mustApply(leave)
		m.mustApply(cancel)
		if m.s.LiveRun(id(4)) != nil || m.s.LiveRun(id(6)) != nil {
			t.Errorf("%s: signal wait or unstarted step was not canceled", leaves)
		}
		if m.s.LiveRun(id(5)) == nil || m.s.LiveRun(id(2)).Due != store.Never {
			t.Fatalf("%s: undo did not wait for the nested step", leaves)
		}
		m.complete(id(5))
		m.mustApply(lease(id(2)))
		m.complete(id(2))
		if n := m.s.Live(); n != 0 {
			t.Errorf("%s: %d runs are left", leaves, n)
		}
	}
}

// A child that an undo step needs must finish, even if it is suspended or waiting
// to be replayed.
func TestUndo_WaitsForSuspendedChild(t *testing.T) {
	for _, charged := range []bool{false, true} { // when the run is canceled
		m := newMachine(t)
		m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
		m.mustApply(lease(id(1)))
		refund := step(3, "refund")
		refund.Step.When, refund.Step.Needs = store.StepUndo, []store.RunID{id(2)}
		m.mustApply(m.addSteps(1, step(2, "pay"), refund))
		m.mustApply(lease(id(2)))
		m.mustApply(m.addSteps(2, step(4, "charge")))
		m.mustApply(lease(id(4)))
		m.mustApply(m.suspend(2, 4))
		if charged {
			m.complete(id(4))
		}
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})

		if m.s.LiveRun(id(2)) == nil || !charged && m.s.LiveRun(id(4)) == nil {
			t.Fatalf("charged %v: payment was canceled without a refund", charged)
		}
		if !charged {
			m.complete(id(4))
		}
		for _, n := range []uint64{2, 3} {
			m.mustApply(lease(id(n)))
			m.complete(id(n))
		}
		if r := m.s.Run(id(1)); r.State != store.Canceled || m.s.Live() != 0 {
			t.Errorf("charged %v: the run is %v, and %d are left", charged, r.State, m.s.Live())
		}
	}
}

// suspend returns the report of a handler that waits for a step.
func (m *machine) suspend(run, awaits uint64) store.Command {
	return store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
		{Run: id(run), Fence: m.s.LiveRun(id(run)).Fence, Outcome: store.OutcomeWaits, Awaits: []store.RunID{id(awaits)}},
	}}}
}

func TestRetryNow_KeepsWorkflowDeadline(t *testing.T) {
	m, hour := newMachine(t), mail
	hour.EndAfter = 3600 * second
	m.mustApply(enqueue(hour, store.NewRun{ID: id(1)}))
	end := m.s.LiveRun(id(1)).More.EndBy
	m.mustApply(lease(id(1)))
	m.mustApply(m.addSteps(1, step(2, "charge")))
	m.mustApply(m.suspend(1, 2))
	m.mustApply(lease(id(2)))
	m.complete(id(2))

	m.sleep(60 * second)
	m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id(1)}})
	if got := m.s.LiveRun(id(1)).More.EndBy; got != end {
		t.Errorf("EndBy = %d, want %d", got, end)
	}
}

// Misfit attempts are not counted, so these runs have Attempt 0.
func TestRetryNow_ExpeditesMisfitWorkflows(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	m.mustApply(m.addSteps(1, step(2, "pay")))
	m.mustApply(lease(id(2)))
	m.mustApply(m.addSteps(2, step(3, "charge")))
	for _, n := range []uint64{1, 2} {
		m.mustApply(store.Command{Kind: store.KindComplete, Complete: &store.Complete{Session: 1, Reports: []store.Report{
			{Run: id(n), Fence: m.s.LiveRun(id(n)).Fence, Outcome: store.OutcomeMisfit},
		}}})
	}

	m.mustApply(store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: id(1)}})
	for _, n := range []uint64{1, 2} {
		if wait := m.s.LiveRun(id(n)).Due - m.elapsed; wait > 0 {
			t.Errorf("run %d still waits for %d ns", n, wait)
		}
	}
}

// One entry processes all dependents of a step, so their number is limited.
func TestLongSteps_LimitsBlockedSteps(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(0)}))
	m.mustApply(lease(id(0)))
	m.mustApply(m.addSteps(0, step(1, "first")))
	const limit = 40_000
	add := func(from, to uint64) store.Command {
		var steps []store.NewStep
		for n := from; n < to; n++ {
			s := step(n+2, fmt.Sprint(n))
			s.Step.Needs = []store.RunID{id(1)}
			steps = append(steps, s)
		}
		return m.addSteps(0, steps...)
	}
	m.mustApply(add(0, limit-1))
	if res := m.do(add(limit-1, limit+1)); res.Code != store.CodeFull || m.s.Live() != limit+1 {
		t.Errorf("one step over the limit: got %+v and %d runs, want CodeFull", res, m.s.Live())
	}
	m.mustApply(add(limit-1, limit))

	m.mustApply(lease(id(1)))
	m.complete(id(1))
	m.mustApply(m.addSteps(0, step(limit+2, "next")))
	after := step(limit+3, "after it")
	after.Step.Needs = []store.RunID{id(limit + 2)}
	m.mustApply(m.addSteps(0, after)) // the others are no longer blocked
}

func TestSteps_InheritMeta(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1), Meta: []store.Pair{{Key: "customer", Value: "ann"}, {Key: "order", Value: "7"}}}))
	m.mustApply(lease(id(1)))
	own := step(3, "own")
	own.Run.Meta = []store.Pair{{Key: "city", Value: "Berlin"}, {Key: "order", Value: "8"}}
	m.mustApply(m.addSteps(1, step(2, "plain"), own))
	for n, want := range map[uint64]string{2: "[{customer ann} {order 7}]", 3: "[{city Berlin} {customer ann} {order 8}]"} {
		if got := fmt.Sprint(m.s.LiveRun(id(n)).More.Meta); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSteps_CompensateAfterCrashBudget(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	undo := step(3, "refund")
	undo.Step.When, undo.Step.Needs = store.StepUndo, []store.RunID{id(2)}
	m.mustApply(m.addSteps(1, step(2, "charge"), undo))
	m.mustApply(lease(id(2)))
	m.complete(id(2))

	for lost := 1; ; lost++ {
		m.mustApply(store.Command{Kind: store.KindEndLease, EndLease: &store.EndLease{Run: id(1), Fence: m.s.LiveRun(id(1)).Fence, Reason: "worker lost"}})
		if m.s.LiveRun(id(3)).Due != store.Never {
			break
		}
		if lost == 100 {
			t.Fatal("run never failed")
		}
		m.mustApply(lease(id(1)))
	}
	m.mustApply(lease(id(3)))
	m.complete(id(3))
	if r := m.s.Run(id(1)); r.State != store.Failed || m.s.Live() != 0 {
		t.Errorf("the run is %v, and %d are left", r.State, m.s.Live())
	}
}

func TestSteps_IgnoreRunThatReusesStepID(t *testing.T) {
	m := newMachine(t)
	m.mustApply(enqueue(mail, store.NewRun{ID: id(1)}))
	m.mustApply(lease(id(1)))
	wait, undo := step(4, "wait"), step(3, "undo")
	wait.Step.Kind, undo.Step.When = store.StepSignal, store.StepUndo
	m.mustApply(m.addSteps(1, step(2, "work"), undo, wait))
	for _, reused := range []store.RunID{id(2), id(3)} {
		m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: reused}})
		m.mustApply(enqueue(mail, store.NewRun{ID: reused}))
	}

	m.mustApply(store.Command{Kind: store.KindSignal, Signal: &store.SendSignal{Run: id(1), Signal: store.Signal{Name: "other"}}})
	m.mustApply(store.Command{Kind: store.KindCancel, Run: &store.RunCommand{ID: id(1)}})
	for n, want := range map[uint64]bool{1: false, 2: true, 3: true, 4: false} {
		if got := m.s.LiveRun(id(n)) != nil; got != want {
			t.Errorf("run %d: live = %v, want %v", n, got, want)
		}
	}
}
