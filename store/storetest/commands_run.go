package storetest

import (
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// Task and queue names for generated commands. No worker registers the last task.
var (
	tasks  = []string{"mail.send", "report.build", "image.scale", "unheard.of"}
	queues = []string{"default", "slow", "limited"}
)

func (g *Generator) newID(ns int64) store.RunID {
	var entropy [10]byte
	binary.BigEndian.PutUint64(entropy[:], g.rng.Uint64())
	id := store.NewRunID(time.Unix(0, ns), entropy)
	if g.ids = append(g.ids, id); len(g.ids) > maxRecentIDs {
		delete(g.rows, g.ids[0])
		g.ids = g.ids[1:]
	}
	return id
}

func (g *Generator) pickRun() store.RunID {
	if id, ok := pick(g, g.ids); ok && !g.oneIn(40) {
		return id
	}
	return store.NewRunID(time.Unix(0, g.wall), [10]byte{1})
}

func (g *Generator) pickRunInState(s *store.State, in store.RunState) (store.RunID, *store.Run) {
	for range 30 {
		id := g.pickRun()
		if r := s.LiveRun(id); r != nil && r.State == in {
			return id, r
		}
	}
	id := g.pickRun()
	return id, s.LiveRun(id)
}

func (g *Generator) spec() *store.Spec {
	spec := &store.Spec{
		Task: tasks[g.rng.IntN(len(tasks)-1)], Queue: pickOf(g.rng, queues...), Tenant: "acme",
		Priority: store.Priority(g.rng.IntN(store.NumPriorities)),
		Retry:    store.Retry{Initial: 1e9, Max: 1e10, Factor: 2, Attempts: uint32(1 + g.rng.IntN(4))},
	}
	if g.oneIn(8) {
		spec.ExpireAfter = g.rng.Int64N(int64(time.Minute))
	}
	if g.oneIn(12) {
		spec.EndAfter = g.rng.Int64N(int64(time.Minute))
	}
	if g.oneIn(3) {
		spec.UniqueFor = g.rng.Int64N(int64(time.Minute))
	}
	if g.oneIn(20) {
		spec.Task = tasks[len(tasks)-1]
	}
	if g.Level >= format.PauseOnFailure.Level() && g.oneIn(4) {
		spec.PauseOnFailure = g.rng.Int64N(int64(time.Minute))
	}
	spec.StrictRetry = g.Level >= format.StrictRetry.Level() && g.oneIn(4)
	spec.SharedTrace = g.Level >= format.SharedTrace.Level() && g.oneIn(4)
	if g.Level >= format.LiftedAttempts.Level() && spec.Retry.Attempts == 4 {
		spec.Retry.Attempts = 25 // the default, which can be lifted
	}
	return spec
}

func (g *Generator) enqueue() store.Command {
	e := &store.Enqueue{Specs: [][]byte{g.spec().Encode(), g.spec().Encode()}}
	if g.oneIn(100) {
		e.Specs[0] = []byte("no spec at all")
	}
	for range 1 + g.rng.IntN(5) {
		e.Runs = append(e.Runs, g.newRun())
	}
	if g.oneIn(20) {
		e.Runs = append(e.Runs, e.Runs[0]) // an ID twice
	}
	// Mix in stale reads and caller-chosen IDs.
	e.AsOf, e.Named = g.index, g.oneIn(3)
	if g.oneIn(3) {
		e.AsOf -= min(e.AsOf, uint64(g.rng.IntN(20)))
	}
	return store.Command{Kind: store.KindEnqueue, Enqueue: e}
}

func (g *Generator) newRun() store.NewRun {
	at := g.wall
	if g.oneIn(6) {
		at -= g.rng.Int64N(int64(30 * time.Hour)) // an old ID
	}
	n := store.NewRun{ID: g.newID(at), Input: fmt.Appendf(nil, `{"n":%d}`, g.rng.IntN(1000))}
	n.ChosenAttempts = g.Level >= format.LiftedAttempts.Level() && g.index%5 == 0
	if g.oneIn(8) {
		n.Input = []byte{}
	}
	switch g.rng.IntN(60) {
	case 0:
		n.ID = g.pickRun() // an existing ID
	case 1:
		n.ID = store.RunID{} // no ID
	}

	if g.oneIn(2) {
		n.Spec = 1
	}
	if g.oneIn(80) {
		n.Spec = 7
	}
	if g.oneIn(4) {
		n.Due = g.rng.Int64N(int64(time.Minute)) - int64(time.Second)
	}
	if g.oneIn(6) {
		n.Clock, n.Due = store.Wall, g.wall+g.rng.Int64N(int64(time.Minute))
	}
	if g.oneIn(3) {
		n.Key = pickOf(g.rng, "a", "b")
	}
	if g.oneIn(5) {
		n.Unique = fmt.Sprintf("key-%d", g.rng.IntN(12))
	}
	if g.oneIn(6) {
		n.Meta = []store.Pair{{Key: "order", Value: fmt.Sprint(g.rng.IntN(100))}}
	}
	if g.oneIn(10) {
		n.Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	}
	return n
}

func (g *Generator) debounceOrReschedule(s *store.State) store.Command {
	if g.oneIn(3) {
		id, _ := g.pickRunInState(s, store.Scheduled)
		c := &store.Reschedule{ID: id, SetDue: g.oneIn(2), Due: g.rng.Int64N(int64(time.Second)), SetPriority: g.oneIn(2), Priority: store.High}
		if g.oneIn(2) {
			c.Queue, _ = pick(g, queues)
		}
		return store.Command{Kind: store.KindReschedule, Reschedule: c}
	}

	c := g.enqueue()
	if format.InputSchedule.Open(s) && s.Meta().Index%4 == 0 {
		c.Enqueue.Runs[0].InputSchedule = "copied"
	}
	if format.InheritedTicks.Open(s) && s.Meta().Index%3 == 0 {
		c.Enqueue.Runs[0].Tick = &store.RunTick{At: 1, Zone: "Asia/Tokyo"}
		if format.InheritedPeriods.Open(s) {
			c.Enqueue.Runs[0].Tick.Since = -1
		}
	}
	spec := g.spec()
	spec.Task, spec.Queue, spec.AtMostOnce = tasks[0], queues[0], g.oneIn(4) // few scopes, so that keys repeat
	c.Enqueue.Specs[0], c.Enqueue.SkipDuplicates = spec.Encode(), g.oneIn(2)
	for i := range c.Enqueue.Runs {
		if n := &c.Enqueue.Runs[i]; n.Unique == "" {
			n.Debounce = &store.Debounce{
				Key: fmt.Sprint(g.rng.IntN(3)), Delay: g.rng.Int64N(2) * int64(time.Second), MaxDelay: g.rng.Int64N(2) * int64(2*time.Second),
				Relayed: g.oneIn(3), Redelivered: g.oneIn(2), Written: g.rng.Int64N(5), Committed: g.rng.Int64N(5),
			}
		}
	}
	return c
}

func (g *Generator) pickSession() uint64 {
	if c, ok := pick(g, g.sessions); ok && !g.oneIn(30) {
		return c.id
	}
	return 1 << 40
}

func (g *Generator) lease(s *store.State) store.Command {
	l := &store.Lease{Session: g.pickSession()}
	for range 1 + g.rng.IntN(3) {
		id, _ := g.pickRunInState(s, store.Scheduled)
		l.Runs = append(l.Runs, id)
	}
	return store.Command{Kind: store.KindLease, Lease: l}
}

func (g *Generator) complete(s *store.State) store.Command {
	c := &store.Complete{Session: g.pickSession()}
	for range 1 + g.rng.IntN(3) {
		id, r := g.pickRunInState(s, store.Running)
		rep := store.Report{
			Run: id, Outcome: store.Outcome(1 + g.rng.IntN(8)), Started: g.wall - 1000, Finished: g.wall,
			Delay: g.rng.Int64N(int64(time.Minute)) - int64(time.Second), Backoff: g.rng.Int64N(int64(time.Minute)),
		}

		if format.InheritedServerWait.Open(s) && rep.Outcome == store.OutcomeRetryAfter {
			rep.ServerDelay = min(rep.Delay, rep.Backoff)
		}

		if r != nil {
			rep.Fence = r.Fence
			if len(c.Reports) == 0 && !g.oneIn(20) {
				c.Session = r.Session
			}
		}

		if g.oneIn(20) {
			rep.Fence--
		}
		if g.oneIn(2) {
			rep.Outcome = store.OutcomeSucceeded
		}
		switch {
		case rep.Outcome == store.OutcomeSucceeded && g.oneIn(2):
			rep.Result = []byte(`"done"`)[:6*g.rng.IntN(2)]
		case rep.Outcome == store.OutcomeFailed:
			rep.Error, rep.Panicked = "it broke", g.oneIn(3)
			if g.Level >= store.Level4 && rep.Fence%4 > 0 { // long enough to be evicted
				rep.Error = fmt.Sprintf("it broke under lease %d, with an error that goes on\nfor a second line", rep.Fence)
			}
			if format.TypedErrors.Open(s) && rep.Fence%2 == 0 {
				rep.Typed = &store.TypedErrors{Names: []string{"declined"}, Payloads: []byte(`{"declined":1}`)}
			}
		}
		if format.LateReportKeepsTime.Open(s) && rep.Fence%3 == 0 { // delivered late
			rep.Started, rep.Finished = rep.Started-int64(2*time.Second), rep.Finished-int64(2*time.Second)
		}
		if g.Steps && r != nil {
			g.deferToSteps(s, r, &rep)
		}

		c.Reports = append(c.Reports, rep)
	}
	return store.Command{Kind: store.KindComplete, Complete: c}
}

// reportExit generates a session whose predecessor died with r, or with a run that has
// already lost its lease.
func (g *Generator) reportExit(s *store.State, r *store.Run) store.Command {
	if _, pending := g.pickRunInState(s, store.Scheduled); pending != nil && pending.Fence != 0 {
		r = pending
	}
	c := g.openSession()
	c.Open.Exit = &store.ProcessExit{Session: r.Session, Cause: store.ExitCause(g.rng.IntN(4))}
	if !g.oneIn(3) {
		c.Open.Exit = &store.ProcessExit{
			Session: r.Session, Cause: store.ExitCrash, Summary: "panic", Report: "panic and stack",
			Task: r.Spec.Task, Queue: r.Spec.Queue, Run: r.ID, Fence: r.Fence,
		}
	}
	return c
}

func (g *Generator) endLease(s *store.State) store.Command {
	id, r := g.pickRunInState(s, store.Running)
	e := &store.EndLease{Run: id, Reason: "worker lost", Backoff: g.rng.Int64N(1e9)}
	if r != nil {
		e.Fence = r.Fence
	}
	if format.CrashIsolation.Open(s) && e.Backoff%2 == 0 {
		e.Blame = store.Blame(e.Backoff / 2 % 4)
		e.Suspicion = &store.Suspicion{Shared: uint32(e.Backoff / 8 % 3), Suspect: e.Backoff%5 > 0, Group: e.Fence}
	}
	if format.Quarantine.Open(s) && r != nil {
		q := store.Quarantine{Losses: uint32(e.Backoff / 7 % 4), Suspect: e.Backoff%5 > 0, Pause: e.Backoff}
		if format.Acquittal.Open(s) {
			q.Process = 1 + uint64(e.Backoff/11%2)
			if e.Backoff%7 == 5 {
				return acquit(s, q.Process)
			}
		}
		switch e.Backoff % 7 {
		case 0:
			q.Task = r.Spec.Task
			lose := &store.LoseSession{ID: r.Session, At: s.Meta().Elapsed, Explained: q.Suspect, Tasks: []store.Quarantine{q}}
			return store.Command{Kind: store.KindLoseSession, Lose: lose}
		case 1, 2:
			e.Quarantine = &q
		case 3, 4:
			return g.reportExit(s, r)
		}
	}
	return store.Command{Kind: store.KindEndLease, EndLease: e}
}

// acquit generates the return of a process, for every run that has lost one.
func acquit(s *store.State, process uint64) store.Command {
	c := &store.Acquit{Process: process}
	for r := range s.ScanRuns() {
		if r.Quarantine().Process != 0 {
			c.Runs = append(c.Runs, r.ID)
		}
	}
	slices.SortFunc(c.Runs, store.RunID.Compare)
	return store.Command{Kind: store.KindAcquit, Acquit: c}
}

// lateResult generates the outcome of the oldest lost attempt, whose run may have moved on.
func (g *Generator) lateResult(s *store.State) store.Command {
	r, asOf := g.lost[0].run, g.lost[0].asOf
	g.lost = g.lost[1:]
	outcome := pickOf(g.rng, store.OutcomeSucceeded, store.OutcomeSucceeded, store.OutcomeFailed, store.OutcomePermanent, store.OutcomeSnoozed)
	segment := store.SegmentKey{Time: uint32(r.ID.Time().UnixMilli() / 3_600_000)}
	late := &store.LateResult{
		Run:    store.RunCommand{ID: r.ID, Row: cloneRun(r), Segment: segment, AsOf: asOf},
		Report: store.Report{Run: r.ID, Fence: r.Fence, Outcome: outcome, Started: g.wall - 1000, Finished: g.wall},
	}
	if format.KeptResults.Open(s) && r.Fence%3 == 0 {
		late.Keep = &store.KeptResult{Attempt: store.Attempt{Number: r.Attempt, Fence: r.Fence, Outcome: outcome}, Result: []byte("1")}
	}
	return store.Command{Kind: store.KindLateResult, LateResult: late}
}

func (g *Generator) checkpoint(s *store.State) store.Command {
	id, r := g.pickRunInState(s, store.Running)
	c := &store.Checkpoint{Run: id, Data: fmt.Append(nil, g.rng.IntN(1000))}
	if r != nil && !g.oneIn(10) {
		c.Fence = r.Fence
	}
	if g.oneIn(4) {
		c.Data = []byte{}
	}
	if format.Moves.Open(s) && c.Fence%5 == 1 {
		return store.Command{Kind: store.KindMove, Move: &store.MoveRun{Run: id, Move: store.Move{Fence: c.Fence, From: "busy", Cause: "cpu"}}}
	}
	return store.Command{Kind: store.KindCheckpoint, Checkpoint: c}
}

// yield generates a command that releases or reclaims a run's concurrency permit.
func (g *Generator) yield(s *store.State) store.Command {
	y := &store.Yield{Back: g.oneIn(2)}
	id, r := g.pickRunInState(s, store.Running)
	for i := 0; y.Back && i < 30 && r != nil && r.Place != store.PlaceYielded; i++ {
		id, r = g.pickRunInState(s, store.Running)
	}
	y.Run = id
	if r != nil && !g.oneIn(20) {
		y.Fence = r.Fence
	}
	return store.Command{Kind: store.KindYield, Yield: y}
}

// resolve generates a [store.Resolve] command, usually for a run that did not succeed.
func (g *Generator) resolve() store.Command {
	c := g.runCommand(store.KindResolve).Run
	for tries := 20; tries > 0 && (c.Row == nil || !c.Row.Resolvable()); tries-- {
		c = g.runCommand(store.KindResolve).Run
	}
	return store.Command{Kind: store.KindResolve, Resolve: &store.Resolve{Run: *c, Result: []byte("1")}}
}

// changeRun generates a [store.ChangeRun] command for a pending or finished run.
func (g *Generator) changeRun(s *store.State) store.Command {
	c := &store.ChangeRun{Run: *g.runCommand(store.KindChangeRun).Run, From: new(store.Spec)}
	r := c.Run.Row
	if r == nil || g.oneIn(2) {
		c.Run = store.RunCommand{}
		c.Run.ID, r = g.pickRunInState(s, store.Scheduled)
	}
	if r != nil {
		c.From = r.Spec.Copy()
	}

	c.To = c.From.Copy()
	limit := g.rng.Int64N(3) * int64(time.Minute)
	switch g.rng.IntN(4) {
	case 0:
		c.To.Queue, _ = pick(g, queues)
	case 1:
		c.To.EndAfter = limit
	case 2:
		c.To.ExpireAfter = limit
	default:
		c.To.Timeout, c.To.Priority, c.To.Retry.Attempts = limit, store.High, 4
	}
	return store.Command{Kind: store.KindChangeRun, ChangeRun: c}
}

// runCommand generates a command of the given kind for a random run. A command for
// a finished run normally carries the run's stored record, but the generator
// sometimes omits it.
func (g *Generator) runCommand(kind store.Kind) store.Command {
	c := &store.RunCommand{ID: g.pickRun()}
	if row, ok := g.rows[c.ID]; ok && !g.oneIn(8) {
		// A reader decodes its own copy, and may have read it a while ago.
		c.Row, c.AsOf = cloneRun(row.run), row.asOf
		c.Segment = store.SegmentKey{Time: uint32(c.ID.Time().UnixMilli() / 3_600_000)}
		if g.oneIn(2) {
			c.AsOf = g.index
		}
	}
	return store.Command{Kind: kind, Run: c}
}

// retryPaused returns a retry of a workflow that is paused on failure, if there is one.
func (g *Generator) retryPaused(s *store.State) (c store.Command, ok bool) {
	var oldest *store.Run
	for r := range s.PausedOnFailure() {
		if oldest == nil || r.ID.Compare(oldest.ID) < 0 {
			oldest = r
		}
	}
	if oldest == nil {
		return c, false
	}
	row := &store.Run{ID: oldest.ID, Spec: oldest.Spec, Fence: oldest.Fence, More: &store.RunMore{Steps: oldest.Steps()}}
	return store.Command{Kind: store.KindRetryNow, Run: &store.RunCommand{ID: row.ID, Row: cloneRun(row)}}, true
}

func (g *Generator) expire(s *store.State) store.Command {
	e := &store.Expire{}
	for range 8 {
		e.Runs = append(e.Runs, g.pickRun())
	}
	if format.CanaryAttempts.Open(s) {
		e.Overdue = append(e.Overdue, g.pickRun()) // most likely not a canary's
		if sc := s.Schedule(g.scheduleID()); sc != nil {
			e.Overdue = append(e.Overdue, sc.Live...)
		}
	}
	return store.Command{Kind: store.KindExpire, Expire: e}
}

// appendItems generates items that are sometimes stale, repeated or large enough for a page.
func (g *Generator) appendItems(s *store.State) store.Command {
	id, r := g.pickRunInState(s, store.Running)
	a := store.Append{Run: id, Seq: s.Meta().Index - g.rng.Uint64N(2), Position: g.rng.Uint64N(3)}
	for range g.rng.IntN(3) {
		value := fmt.Appendf(nil, "%*d", pickOf(g.rng, 1, 1, 1, 16<<10), g.rng.IntN(1000))
		a.Items = append(a.Items, store.StreamItem{Stream: pickOf(g.rng, "a", "b"), Step: pickOf(g.rng, "", "inline"), Value: value})
	}
	if format.StreamDigests.Open(s) && format.StreamCheckpoints.Open(s) && g.oneIn(2) {
		a.Digests, a.StartsOver = &store.AppendDigests{Sums: []uint64{g.rng.Uint64()}}, g.oneIn(4)
	}
	c := new(store.AppendItems)
	if r != nil && !g.oneIn(10) {
		a.Fence, c.Session = r.Fence, r.Session
	}
	c.Appends = []store.Append{a}
	return store.Command{Kind: store.KindAppendItems, Append: c}
}
