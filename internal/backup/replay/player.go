package replay

import (
	"cmp"
	"container/heap"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/store"
)

// A Stage is a scheduler without a log. Its clocks stand still between two calls of Set.
type Stage struct {
	Dispatcher *dispatch.Dispatcher
	Set        func(wall int64)                                        // sets the time of day, ns; the elapsed clock goes on by as much
	Enter      func(commands ...store.Command) ([]store.Result, error) // applies an entry at once, with what the dispatcher adds
	View       func(func(*store.State))
}

// A Player plays a [Story] on a [Stage]. Its methods are for one goroutine.
type Player struct {
	story *Story
	stage Stage
	tasks []string        // that can be done now, whoever could then
	there []store.Session // at the beginning

	now   int64 // ns elapsed
	Fates *Fates
	fixed map[string]bool // schedules and queues that the program of today declares: what was declared then does not count

	sessions map[uint64]uint64   // of now, by what they were then
	workers  map[uint64]*standIn // by their sessions of now
	attempts map[uint64]*attempt
	granted  map[store.RunID]int
	agenda   agenda
	added    int               // to the agenda
	resized  map[*standIn]bool // stand-ins whose slots are not what the dispatcher knows
}

// An attempt is what a stand-in has.
type attempt struct {
	worker *standIn
	began  int64 // ns elapsed
	away   bool  // its handler waits, and has given its slot back
}

// NewPlayer makes a player, which begins with a state. tasks are those that the program of today can do.
func NewPlayer(s *Story, begins *store.State, tasks []string) *Player {
	p := &Player{
		story: s, tasks: tasks, now: s.begun.elapsed, Fates: newFates(), fixed: make(map[string]bool),
		sessions: make(map[uint64]uint64), workers: make(map[uint64]*standIn), attempts: make(map[uint64]*attempt), granted: make(map[store.RunID]int),
		resized: make(map[*standIn]bool),
	}
	for ses := range begins.Sessions() {
		if !ses.Ended && !ses.Stops {
			p.there = append(p.there, ses)
		}
	}
	return p
}

// Mint is [dispatch.Config.Mint]: the run of a tick has the ID that it had then.
func (p *Player) Mint(schedule string, nominal int64) store.RunID {
	id := p.story.named[tick{schedule, nominal}]
	if p.Fates.runs[id] != nil { // something else has made it already
		return store.RunID{}
	}
	return id
}

// Fix notes what the program of today declares.
func (p *Player) Fix(b *store.Batch) {
	for i := range b.Commands {
		if name := declared(&b.Commands[i]); name != "" {
			p.fixed[name] = true
		}
	}
}

// declared names what a command declares, "" if it declares nothing.
func declared(c *store.Command) string {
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

// least is how far apart two entries are, ns: less than on any disk.
const least = 20_000

// Play plays the story to its end. check is called after each entry; its error ends all.
func (p *Player) Play(stage Stage, check func(*store.State) error) error {
	p.stage = stage
	for _, ses := range p.there {
		p.attach(ses.ID, ses.Tasks, ses.Slots)
	}
	stage.View(func(st *store.State) { stage.Dispatcher.Lead(st, true) })

	calls, gaps := p.story.calls, p.story.gaps
	for idle := false; ; {
		next := p.story.end
		if len(calls) > 0 {
			next = min(next, calls[0].at)
		}
		if len(p.agenda) > 0 {
			next = min(next, p.agenda[0].at)
		}
		wait := int64(stage.Dispatcher.Next())
		if wait <= 0 && idle { // it had nothing to decide after all
			wait = int64(time.Second)
		}
		next = min(next, p.now+wait)
		p.set(max(next, p.now+least))

		// Where nobody led, nothing was decided. Who led next began with the state.
		for len(gaps) > 0 && p.now > gaps[0].From {
			p.set(max(p.now, gaps[0].To))
			gaps = gaps[1:]
			stage.View(func(st *store.State) { stage.Dispatcher.Lead(st, true) })
		}
		if p.now >= p.story.end {
			return nil
		}

		due := 0
		for due < len(calls) && calls[due].at <= p.now {
			due++
		}
		entered, err := p.enter(calls[:due])
		if err != nil {
			return err
		}
		calls, idle = calls[due:], !entered
		stage.View(func(st *store.State) { err = check(st) })
		if err != nil {
			return err
		}
	}
}

func (p *Player) set(elapsed int64) {
	p.now = min(elapsed, p.story.end)
	p.stage.Set(p.story.begun.of(p.now).UnixNano())
}

// enter makes an entry of the calls and of what stand-ins have done by now. It reports whether there was anything to decide.
func (p *Player) enter(calls []call) (something bool, err error) {
	var commands []store.Command
	opened := make(map[int]*call)
	for i := range calls {
		if calls[i].command.Kind == 0 {
			p.move(&calls[i])
			continue
		}
		c, counts := p.again(calls[i].command)
		if !counts {
			continue
		}
		if c.Kind == store.KindOpenSession {
			opened[len(commands)] = &calls[i]
		}
		commands = append(commands, c)
	}
	for len(p.agenda) > 0 && p.agenda[0].at <= p.now {
		if c, counts := p.act(heap.Pop(&p.agenda).(*due)); counts {
			commands = append(commands, c)
		}
	}

	p.resize()
	results, err := p.stage.Enter(commands...)
	if err != nil {
		return false, err
	}
	for i, c := range opened {
		p.sessions[c.session] = results[i].N
		p.attach(results[i].N, c.command.Open.Tasks, c.command.Open.Slots)
	}
	return len(results) > 0, nil
}

// resize tells the dispatcher how many slots there are, which stand-ins cannot while it calls them.
func (p *Player) resize() {
	for w := range p.resized {
		p.stage.Dispatcher.SetSlots(w.session, w.slots)
		p.stage.Dispatcher.SetCapacity(w.session, w.slots, 0)
	}
	clear(p.resized)
}

// again returns a call as it is made once more. It reports false for one that the program of today makes in its own way.
func (p *Player) again(c store.Command) (_ store.Command, counts bool) {
	if p.fixed[declared(&c)] {
		return c, false
	}
	c.Session, c.Seq, c.Ack = 0, 0, 0
	index := uint64(0)
	p.stage.View(func(st *store.State) { index = st.Meta().Index })
	switch {
	case c.Enqueue != nil && c.Enqueue.AsOf != 0:
		e := *c.Enqueue
		e.AsOf = index
		c.Enqueue = &e
	case c.Run != nil && c.Run.AsOf != 0:
		r := *c.Run
		r.AsOf = index
		c.Run = &r
	case c.Open != nil:
		o := *c.Open
		o.Below = 0
		c.Open = &o
	case c.End != nil:
		if now, moved := p.sessions[c.End.ID]; moved {
			c.End = &store.EndSession{ID: now}
		}
	case c.Schedule != nil: // the leader stamps it
		s := *c.Schedule
		c.Schedule = &s
	}
	return c, true
}

// attach gives a session its stand-in, unless it executes nothing.
func (p *Player) attach(session uint64, tasks []string, slots uint32) {
	if len(tasks) == 0 || slots == 0 {
		return
	}
	w := &standIn{player: p, session: session, tasks: slices.Concat(tasks, p.tasks), slots: int(slots)}
	p.workers[session] = w
	w.attach()
}

// move has a worker come back, or loses it.
func (p *Player) move(c *call) {
	w := p.workers[cmp.Or(p.sessions[c.session], c.session)]
	switch {
	case w == nil: // it executes nothing
	case c.back:
		w.attach()
	default:
		p.stage.Dispatcher.Detach(w.session)
	}
}

// A standIn takes the place of a worker. What its attempts do is what they did then.
type standIn struct {
	player  *Player
	session uint64
	tasks   []string
	slots   int // with those of handlers that wait
}

func (w *standIn) attach() {
	w.player.stage.Dispatcher.Attach(w.session, w, w.tasks, w.slots)
	w.player.stage.Dispatcher.SetCapacity(w.session, w.slots, 0)
}

// Assign implements [dispatch.Worker].
func (w *standIn) Assign(grants []dispatch.Grant) {
	p := w.player
	for _, g := range grants {
		if p.attempts[g.Run.Fence] != nil {
			continue
		}
		a := &attempt{worker: w, began: p.now + max(int64(g.In), 0)}
		p.attempts[g.Run.Fence] = a
		for _, x := range p.script(g.Run) {
			p.added++
			heap.Push(&p.agenda, &due{a.began + x.after, p.added, g.Run.Fence, x.command})
		}
	}
}

// Cancel implements [dispatch.Worker]. It is called for all leases that have ended, those that were reported too.
func (w *standIn) Cancel(_ *store.Run, fence uint64) {
	if a := w.player.attempts[fence]; a != nil {
		a.leaves(false)
		delete(w.player.attempts, fence)
	}
}

// Preempt implements [dispatch.Worker]. When an attempt ended is in the story already.
func (w *standIn) Preempt(*store.Run, uint64) {}

// script returns what the next attempt of a run does. One that there was not takes as long as is usual, and succeeds.
func (p *Player) script(r *store.Run) []act {
	n := p.granted[r.ID]
	p.granted[r.ID]++
	if tries := p.story.tries[r.ID]; n < len(tries) {
		return tries[n].acts
	}
	report := store.Report{Run: r.ID, Outcome: store.OutcomeSucceeded}
	return []act{{p.story.usual[r.Spec.Task], store.Command{Kind: store.KindComplete, Complete: &store.Complete{Reports: []store.Report{report}}}}}
}

// act returns what a stand-in does now, under the lease that its run has. It reports false if that lease has ended.
func (p *Player) act(d *due) (c store.Command, counts bool) {
	a := p.attempts[d.fence]
	if a == nil {
		return c, false
	}
	c = d.command
	switch {
	case c.Complete != nil:
		rep := c.Complete.Reports[0]
		rep.Fence, rep.Started, rep.Finished = d.fence, p.story.begun.of(a.began).UnixNano(), p.story.begun.of(p.now).UnixNano()
		c.Complete = &store.Complete{Session: a.worker.session, Reports: []store.Report{rep}}
		a.leaves(false)
	case c.EndLease != nil:
		e := *c.EndLease
		e.Fence = d.fence
		c.EndLease = &e
		a.leaves(false)
	case c.Steps != nil:
		s := *c.Steps
		s.Fence = d.fence
		c.Steps = &s
	case c.Yield != nil:
		y := *c.Yield
		y.Fence = d.fence
		c.Yield = &y
		a.leaves(!y.Back)
	}
	return c, true
}

// leaves notes whether a handler waits for other runs: then its slot is free.
func (a *attempt) leaves(away bool) {
	if a.away == away {
		return
	}
	w := a.worker
	a.away = away
	if away {
		w.slots++
	} else {
		w.slots--
	}
	w.player.resized[w] = true
}

// due is something that a stand-in does at a time.
type due struct {
	at      int64 // ns elapsed
	number  int   // of two at the same time the lower one is first
	fence   uint64
	command store.Command
}

// agenda is a heap, the earliest first.
type agenda []*due

func (a agenda) Len() int { return len(a) }
func (a agenda) Less(i, j int) bool {
	return cmp.Or(cmp.Compare(a[i].at, a[j].at), a[i].number-a[j].number) < 0
}
func (a agenda) Swap(i, j int) { a[i], a[j] = a[j], a[i] }

// Push implements [heap.Interface].
func (a *agenda) Push(x any) { *a = append(*a, x.(*due)) }

// Pop implements [heap.Interface].
func (a *agenda) Pop() any {
	last := (*a)[len(*a)-1]
	*a = (*a)[:len(*a)-1]
	return last
}
