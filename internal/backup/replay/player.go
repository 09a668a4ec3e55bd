package replay

import (
	"cmp"
	"container/heap"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/storebridge/storeops"
	"github.com/escapement-go/scheduler/store"
)

// A SimulatedScheduler is an offline scheduler whose clocks advance only through Set.
type SimulatedScheduler struct {
	Dispatcher *dispatch.Dispatcher
	Set        func(wall int64)                                        // sets the wall clock in ns; the elapsed clock follows
	Enter      func(commands ...store.Command) ([]store.Result, error) // synchronously applies the commands and the dispatcher's decisions
	View       func(func(*store.State))
}

// A TracePlayer replays a [Trace] on a [SimulatedScheduler]. It is not safe for
// concurrent use.
type TracePlayer struct {
	trace           *Trace
	target          SimulatedScheduler
	tasks           []string // handled by the current program; added to every worker
	initialSessions []store.Session

	now        int64 // ns elapsed
	Outcomes   *RunOutcomeCollector
	overridden map[string]bool // schedules and queues whose recorded declarations are superseded

	sessions      map[uint64]uint64            // recorded ID to replayed ID
	workers       map[uint64]*simulatedWorker  // by replayed session ID
	attempts      map[uint64]*simulatedAttempt // by fencing token
	attemptCounts map[store.RunID]int
	actions       workerCommandQueue
	added         int                       // actions queued so far
	resized       map[*simulatedWorker]bool // slot changes not yet reported to the dispatcher
}

type simulatedAttempt struct {
	worker  *simulatedWorker
	started int64 // ns elapsed
	yielded bool  // the handler has released its slot
}

// NewTracePlayer creates a player for a trace that starts in the given state. Each
// simulated worker handles the given tasks in addition to its recorded ones.
func NewTracePlayer(s *Trace, initial *store.State, tasks []string) *TracePlayer {
	p := &TracePlayer{
		trace: s, tasks: tasks, now: s.start.elapsed, Outcomes: newOutcomeCollector(), overridden: make(map[string]bool),
		sessions: make(map[uint64]uint64), workers: make(map[uint64]*simulatedWorker), attempts: make(map[uint64]*simulatedAttempt), attemptCounts: make(map[store.RunID]int),
		resized: make(map[*simulatedWorker]bool),
	}
	for ses := range initial.Sessions() {
		if !ses.Ended && !ses.Stops {
			p.initialSessions = append(p.initialSessions, ses)
		}
	}
	return p
}

// Mint implements [dispatch.Config.Mint] by reusing the run ID recorded for a schedule's
// tick at time nominal. It returns zero if none was recorded or the ID is already taken.
func (p *TracePlayer) Mint(schedule string, nominal int64) store.RunID {
	id := p.trace.tickRuns[scheduleTickKey{schedule, nominal}]
	if p.Outcomes.runs[id] != nil { // already in use
		return store.RunID{}
	}
	return id
}

// Override marks the schedules and queues declared in b as overridden. The player
// then skips their recorded declarations, so that the new ones stay in effect.
func (p *TracePlayer) Override(b *store.Batch) {
	for i := range b.Commands {
		if name := declaredName(&b.Commands[i]); name != "" {
			p.overridden[name] = true
		}
	}
}

// declaredName identifies the schedule or queue that command c declares, for example
// "schedule nightly" or "queue mail". A declaration is a change that comes from an
// application's configuration. For any other command, the result is "".
func declaredName(c *store.Command) string {
	switch {
	case c.Schedule != nil && c.Schedule.Declared != 0:
		return "schedule " + c.Schedule.Schedule.ID
	case c.Delete != nil && c.Delete.App != "":
		return "schedule " + c.Delete.ID
	case c.Queue != nil && c.QueuePart == store.QueueDeclare:
		return "queue " + c.Queue.Name
	}
	return ""
}

// minEntryGap is the minimum simulated time between replayed log entries, in ns. It
// is shorter than any real disk write.
const minEntryGap = 20_000

// Play replays the whole recording. check is called after each log entry, and aborts
// the replay by returning an error.
func (p *TracePlayer) Play(target SimulatedScheduler, check func(*store.State) error) error {
	p.target = target
	for _, ses := range p.initialSessions {
		p.attach(ses.ID, ses.Tasks, ses.Slots)
	}
	target.View(func(st *store.State) { target.Dispatcher.Lead(st, true) })

	calls, gaps := p.trace.inputs, p.trace.gaps
	for idle := false; ; {
		next := p.trace.end
		if len(calls) > 0 {
			next = min(next, calls[0].at)
		}
		if len(p.actions) > 0 {
			next = min(next, p.actions[0].at)
		}
		wait := int64(target.Dispatcher.Next())
		if wait <= 0 && idle { // nothing was due; avoid spinning
			wait = int64(time.Second)
		}
		next = min(next, p.now+wait)
		p.setTime(max(next, p.now+minEntryGap))

		// Skip leaderless periods, then rebuild the dispatcher as a new leader would.
		for len(gaps) > 0 && p.now > gaps[0].From {
			p.setTime(max(p.now, gaps[0].To))
			gaps = gaps[1:]
			target.View(func(st *store.State) { target.Dispatcher.Lead(st, true) })
		}
		if p.now >= p.trace.end {
			return nil
		}

		due := 0
		for due < len(calls) && calls[due].at <= p.now {
			due++
		}
		applied, err := p.applyEntry(calls[:due])
		if err != nil {
			return err
		}
		calls, idle = calls[due:], !applied
		target.View(p.returnStopping)
		target.View(func(st *store.State) { err = check(st) })
		if err != nil {
			return err
		}
	}
}

func (p *TracePlayer) setTime(elapsed int64) {
	p.now = min(elapsed, p.trace.end)
	p.target.Set(p.trace.start.wallTime(p.now).UnixNano())
}

// applyEntry advances the replay by one log entry. The entry holds the given calls
// from the trace. It also holds the commands that simulated workers are due to send
// by now, such as attempt results. applied is false if no command was applied.
func (p *TracePlayer) applyEntry(calls []recordedInputEvent) (applied bool, err error) {
	var commands []store.Command
	opened := make(map[int]*recordedInputEvent)
	for i := range calls {
		if calls[i].command.Kind == 0 {
			p.setConnected(&calls[i])
			continue
		}
		c, ok := p.rewrite(calls[i].command)
		if !ok {
			continue
		}
		if c.Kind == store.KindOpenSession {
			opened[len(commands)] = &calls[i]
		}
		commands = append(commands, c)
	}
	for len(p.actions) > 0 && p.actions[0].at <= p.now {
		if c, ok := p.workerCommand(heap.Pop(&p.actions).(*scheduledWorkerCommand)); ok {
			commands = append(commands, c)
		}
	}

	p.reportSlots()
	results, err := p.target.Enter(commands...)
	if err != nil {
		return false, err
	}
	for i, c := range opened {
		if results[i].Code != store.OK { // a refused site
			continue
		}
		p.sessions[c.session] = results[i].N
		p.attach(results[i].N, c.command.Open.Tasks, c.command.Open.Slots)
	}
	return len(results) > 0, nil
}

// reportSlots passes the workers' changed slot counts to the dispatcher. This is a
// separate step because the counts can change inside dispatcher callbacks, which
// must not call the dispatcher.
func (p *TracePlayer) reportSlots() {
	for w := range p.resized {
		p.target.Dispatcher.SetSlots(w.session, w.slots)
		p.target.Dispatcher.SetCapacity(w.session, w.slots, 0)
	}
	clear(p.resized)
}

// rewrite adapts a recorded command to the session IDs and log indexes of the
// replay. It returns false if the command must be skipped because it declares a
// schedule or queue that was overridden with [TracePlayer.Override].
func (p *TracePlayer) rewrite(c store.Command) (_ store.Command, ok bool) {
	if p.overridden[declaredName(&c)] {
		return c, false
	}
	c.Session, c.Seq, c.Ack = 0, 0, 0
	index := uint64(0)
	p.target.View(func(st *store.State) { index = st.Meta().Index })
	switch {
	case c.Enqueue != nil && c.Enqueue.AsOf != 0:
		c.Enqueue = new(*c.Enqueue)
		c.Enqueue.AsOf = index
	case c.Run != nil && c.Run.AsOf != 0:
		c.Run = new(*c.Run)
		c.Run.AsOf = index
	case c.Accept != nil:
		c.Accept = &store.AcceptRuns{Runs: slices.Clone(c.Accept.Runs), AsOf: index, Reported: c.Accept.Reported}
		for i := range c.Accept.Runs {
			if a := &c.Accept.Runs[i]; a.Retry != nil {
				a.Retry = new(*a.Retry)
				a.Retry.AsOf = index
			}
		}
	case c.Open != nil:
		c.Open = new(*c.Open)
		c.Open.Below = 0
	case c.End != nil:
		if id, moved := p.sessions[c.End.ID]; moved {
			c.End = &store.EndSession{ID: id}
		}
	case c.Schedule != nil: // copied because the leader modifies it
		c.Schedule = new(*c.Schedule)
	}
	return c, true
}

func (p *TracePlayer) attach(session uint64, tasks []string, slots uint32) {
	if len(tasks) == 0 || slots == 0 {
		return
	}
	w := &simulatedWorker{player: p, session: session, tasks: slices.Concat(tasks, p.tasks), slots: int(slots)}
	p.workers[session] = w
	w.attach()
}

func (p *TracePlayer) setConnected(c *recordedInputEvent) {
	w := p.workers[cmp.Or(p.sessions[c.session], c.session)]
	switch {
	case w == nil: // the session has no worker
	case c.reconnected:
		w.attach()
	default:
		p.target.Dispatcher.Detach(w.session)
	}
}

// A simulatedWorker repeats the recorded actions of each attempt.
type simulatedWorker struct {
	player  *TracePlayer
	session uint64
	tasks   []string
	slots   int // plus one for each yielded handler
}

func (w *simulatedWorker) attach() {
	w.player.target.Dispatcher.Attach(w.session, w, w.tasks, w.slots)
	w.player.target.Dispatcher.SetCapacity(w.session, w.slots, 0)
}

// Assign implements [dispatch.Worker].
func (w *simulatedWorker) Assign(grants []dispatch.LeaseGrant) {
	p := w.player
	for _, g := range grants {
		if p.attempts[g.Run.Fence] != nil {
			continue
		}
		a := &simulatedAttempt{worker: w, started: p.now + max(int64(g.In), 0)}
		p.attempts[g.Run.Fence] = a
		for _, x := range p.nextAttemptActions(g.Run) {
			p.added++
			heap.Push(&p.actions, &scheduledWorkerCommand{a.started + x.after, p.added, g.Run.Fence, x.command})
		}
	}
}

// Cancel implements [dispatch.Worker]. It is called for every ended lease,
// including completed ones.
func (w *simulatedWorker) Cancel(r *store.Run, fence uint64) {
	p := w.player
	a := p.attempts[fence]
	if a == nil {
		return
	}
	a.setYielded(false)
	delete(p.attempts, fence)

	// A canceled run may be waiting for its handler to return.
	if !r.State.Final() && r.Becomes().Final() {
		p.reportStopped(store.RevokedLease{Run: r.ID, Fence: fence, Session: w.session})
	}
}

// returnStopping makes the canceled handlers that count toward limits return at once.
func (p *TracePlayer) returnStopping(st *store.State) {
	for _, h := range storeops.Table.Stopping(st).All() {
		p.reportStopped(store.RevokedLease{Run: h.ID, Fence: h.Fence, Session: h.Session})
	}
}

func (p *TracePlayer) reportStopped(l store.RevokedLease) {
	stopped := &store.Complete{Session: l.Session, Reports: []store.Report{{Run: l.Run, Fence: l.Fence, Outcome: store.OutcomeCanceled}}}
	p.added++
	heap.Push(&p.actions, &scheduledWorkerCommand{at: p.now, number: p.added, command: store.Command{Kind: store.KindComplete, Complete: stopped}})
}

// Preempt implements [dispatch.Worker]. The trace already determines when attempts end.
func (w *simulatedWorker) Preempt(*store.Run, uint64) {}

// nextAttemptActions returns the commands that a simulated worker sends during the
// next attempt of run r. They come from the same attempt in the trace. If the trace
// has no such attempt, the worker reports success after the task's median duration.
func (p *TracePlayer) nextAttemptActions(r *store.Run) []recordedCommandFromWorker {
	n := p.attemptCounts[r.ID]
	p.attemptCounts[r.ID]++
	if attempts := p.trace.attempts[r.ID]; n < len(attempts) {
		return attempts[n].actions
	}
	report := store.Report{Run: r.ID, Outcome: store.OutcomeSucceeded}
	return []recordedCommandFromWorker{{p.trace.medianDuration[r.Spec.Task], store.Command{Kind: store.KindComplete, Complete: &store.Complete{Reports: []store.Report{report}}}}}
}

// workerCommand returns a recorded worker command, updated to use the fencing token
// issued during the replay. ok is false if the attempt's lease has ended.
func (p *TracePlayer) workerCommand(action *scheduledWorkerCommand) (c store.Command, ok bool) {
	if action.fence == 0 {
		return action.command, true
	}
	a := p.attempts[action.fence]
	if a == nil {
		return c, false
	}
	c = action.command
	switch {
	case c.Complete != nil:
		rep := c.Complete.Reports[0]
		rep.Fence, rep.Started, rep.Finished = action.fence, p.trace.start.wallTime(a.started).UnixNano(), p.trace.start.wallTime(p.now).UnixNano()
		c.Complete = &store.Complete{Session: a.worker.session, Reports: []store.Report{rep}}
		a.setYielded(false)
	case c.EndLease != nil:
		c.EndLease = new(*c.EndLease)
		c.EndLease.Fence = action.fence
		a.setYielded(false)
	case c.Steps != nil:
		c.Steps = new(*c.Steps)
		c.Steps.Fence = action.fence
	case c.Yield != nil:
		c.Yield = new(*c.Yield)
		c.Yield.Fence = action.fence
		a.setYielded(!c.Yield.Back)
	}
	return c, true
}

// setYielded frees or retakes the worker slot that the attempt occupies.
func (a *simulatedAttempt) setYielded(yielded bool) {
	if a.yielded == yielded {
		return
	}
	w := a.worker
	a.yielded = yielded
	if yielded {
		w.slots++
	} else {
		w.slots--
	}
	w.player.resized[w] = true
}

// A scheduledWorkerCommand is a recorded worker command and the time to replay it.
type scheduledWorkerCommand struct {
	at      int64  // ns elapsed
	number  int    // breaks ties
	fence   uint64 // 0 if the command needs no lease
	command store.Command
}

// workerCommandQueue is a min-heap by time.
type workerCommandQueue []*scheduledWorkerCommand

func (a workerCommandQueue) Len() int { return len(a) }
func (a workerCommandQueue) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(a[i].at, a[j].at), a[i].number-a[j].number) < 0
}
func (a workerCommandQueue) Swap(i, j int) { a[i], a[j] = a[j], a[i] }

func (a *workerCommandQueue) Push(x any) { *a = append(*a, x.(*scheduledWorkerCommand)) }

func (a *workerCommandQueue) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}
