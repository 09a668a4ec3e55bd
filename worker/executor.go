package worker

import (
	"cmp"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A slotManager accounts for a pool's slots. The pool's mu guards it.
type slots struct {
	used     int            // slots in use
	ordinary int            // slots used by non-critical runs
	away     int            // running handlers without a slot
	lost     int            // running handlers without a lease
	lostBy   map[string]int // lost, by schedule
	resuming []*resumer     // FIFO; served before new attempts
	started  uint64         // attempts ever started

	places map[string]int // open batch seats, by task
	sated  int64          // see batchFillPause

	idle       []*goroutine // LIFO
	goroutines int          // total
	waking     bool         // one is waking up, and will wake the next
}

// An executor is a reusable goroutine that runs handlers.
type goroutine struct {
	id   int64         // runtime goroutine ID, or 0
	wake chan struct{} // capacity 1; signaled once per removal from the idle list
	cur  *Execution    // accessed only by the executor
	news bool          // wake the reporter after unlocking
}

// wakeReporter is called after unlocking, so that the reporter does not wake only to block.
func (g *goroutine) tell(p *Pool) {
	if g.news {
		g.news = false
		wake(p.reported)
	}
}

// reservedOf returns the number of critical slots added to n ordinary ones.
func reservedOf(n int) int {
	if n < 4 {
		return 0
	}
	return max(1, n/8)
}

// admits reports whether a slot is free for the given priority.
func (p *Pool) admitsLocked(class store.Priority) bool {
	if p.slots.used >= p.cfg.Slots+p.reserved {
		return false
	}
	return class == store.Critical || p.slots.ordinary < p.cfg.Slots
}

func (p *Pool) occupyLocked(x *Execution) {
	x.hasSlot = true
	p.slots.used++
	if x.class != store.Critical {
		p.slots.ordinary++
	}
}

func (p *Pool) vacateLocked(x *Execution) {
	x.hasSlot = false
	p.slots.used--
	if x.class != store.Critical {
		p.slots.ordinary--
	}
}

// startableLocked reports whether there is something to start and a slot for it.
func (p *Pool) startableLocked(now int64) bool {
	if p.state != open {
		return false
	}
	if p.joining.first != nil {
		return true
	}
	if !p.admitsLocked(store.Critical) {
		return false
	}

	if due, ok := p.waiting.next(); ok && due <= now {
		return true // its priority is checked when it is taken
	}
	return p.ready.n > 0 && p.admitsLocked(store.Low) || p.ready.lines[store.Critical].n > 0
}

// wakeGoroutineLocked wakes or starts one executor if work can start. That executor
// wakes the next, so short handlers wake only as many as they need.
func (p *Pool) wakeGoroutineLocked(now int64) {
	if !p.startableLocked(now) {
		if p.ready.n > 0 {
			p.watchLineLocked(now)
		}
		return
	}
	if p.slots.waking {
		return
	}

	p.slots.waking = true
	if n := len(p.slots.idle); n > 0 {
		g := p.slots.idle[n-1]
		p.slots.idle[n-1] = nil
		p.slots.idle = p.slots.idle[:n-1]
		g.wake <- struct{}{} // never blocks: an idle executor has consumed its signal
		return
	}

	p.slots.goroutines++
	go p.work(&goroutine{wake: make(chan struct{}, 1)}) // exits when surplus or closed; Run waits for it
}

// work is an executor's main loop.
func (p *Pool) work(g *goroutine) {
	defer p.leave(g)
	g.id = goroutineID()

	p.mu.Lock()
	p.slots.waking = false
	x := p.nextLocked(g, p.now())
	p.mu.Unlock()

	for x != nil {
		g.cur = x
		result, err := p.execute(x)
		g.cur = nil
		x = p.finish(g, x, result, err)
		g.tell(p)
	}
}

// exitExecutor accounts for an exiting executor, and finishes its attempt if the
// handler called runtime.Goexit.
func (p *Pool) leave(g *goroutine) {
	if x := g.cur; x != nil {
		g.cur = nil
		p.finish(nil, x, nil, ErrGoexit)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.slots.goroutines--
	p.notifyLocked()
}

// nextLocked waits for g's next attempt. It returns nil if g should exit.
func (p *Pool) nextLocked(g *goroutine, now moment) *Execution {
	for {
		if x := p.takeLocked(g, now); x != nil {
			p.wakeGoroutineLocked(now.at)
			return x
		}
		p.wakeGoroutineLocked(now.at)
		if p.state == closed || len(p.slots.idle) >= p.cfg.Slots+p.reserved {
			return nil
		}

		p.slots.idle = append(p.slots.idle, g)
		p.mu.Unlock()
		g.tell(p)
		<-g.wake
		p.mu.Lock()
		p.slots.waking = false
		now = p.now()
	}
}

// takeLocked starts and returns the next attempt, or nil if none can start.
func (p *Pool) takeLocked(g *goroutine, now moment) *Execution {
	p.rouseLocked(now.at)
	if p.state != open || p.ready.n == 0 && p.joining.first == nil {
		return nil
	}

	if p.tooLateLocked(now) {
		p.dropAllLocked(now)
		return nil
	}

	for p.joining.first != nil {
		if x := p.joining.pop(); x.state == stateWaiting {
			if p.lacksUnitsLocked(x) {
				p.postponeLocked(x, now)
				continue
			}
			p.slots.away++
			x.awayAt = now.at
			if x.Task() == store.Locks {
				p.offerLocked() // it counts against the capacity but uses no slot
			}
			p.startLocked(x, g, now)
			return x
		}
	}

	for p.admitsLocked(store.Critical) {
		x := p.ready.pop(now.at, !p.admitsLocked(store.Low))
		if x == nil {
			return nil
		}

		if x.state != stateWaiting {
			continue // canceled meanwhile
		}
		if p.crowdedLocked(x) || p.lacksUnitsLocked(x) {
			p.postponeLocked(x, now)
			continue
		}

		p.occupyLocked(x)
		p.startLocked(x, g, now)
		return x
	}
	return nil
}

func (p *Pool) startLocked(x *Execution, g *goroutine, now moment) {
	x.begin(g, now)
	p.running.push(x)
	p.slots.started++
	if x.deadline != 0 {
		p.lookForStuckLocked(x.stuckAt)
	}
}

// readyLocked queues an attempt that is due.
func (p *Pool) readyLocked(x *Execution) {
	if x.Task() == store.Locks { // locks need no slot
		p.joining.push(x)
		return
	}
	if len(p.slots.places) > 0 && p.slots.places[x.Task()] > 0 {
		p.slots.places[x.Task()]--
		p.joining.push(x)
		return
	}
	p.ready.push(x)
}

// crowdedPause delays a run that is blocked by canceled handlers that are still running.
const crowdedPause = time.Second

// crowded reports whether canceled handlers of x's schedule occupy an eighth of the
// slots (at least two). Otherwise a schedule that replaces stuck runs would fill the pool.
func (p *Pool) crowdedLocked(x *Execution) bool {
	schedule := x.Schedule()
	return schedule != "" && p.slots.lostBy[schedule] >= max(1, min(2, p.cfg.Slots-1), p.cfg.Slots/8)
}

// postponeLocked releases an attempt with a delay, without consuming it.
func (p *Pool) postponeLocked(x *Execution, now moment) {
	x.state = stateDone
	p.sendLocked(store.Report{
		Run: x.run.ID, Fence: x.fence, Outcome: store.OutcomeReleased, Finished: now.wall, Delay: int64(crowdedPause),
	})
	p.notifyLocked()
}

// promoteDueLocked moves up to lockChunk due attempts to the ready queue, highest
// priority first. Each start and each timer loop iteration moves more.
func (p *Pool) rouseLocked(now int64) {
	left := atOnce

	for c := len(p.waiting) - 1; c >= 0; c-- {
		for line := &p.waiting[c]; left > 0; left-- {
			due, ok := line.next()
			if !ok || due > now {
				break
			}
			if x := line.pop(); x.state == stateWaiting {
				p.readyLocked(x)
			}
		}
	}
}

func (p *Pool) execute(x *Execution) (result []byte, err error) {
	if f := p.cfg.Observer.Started; f != nil {
		f(x.run, time.Duration(x.started.at-x.due))
	}
	return x.call()
}

// finish reports an attempt whose handler returned, and returns g's next attempt,
// or nil if g is nil.
func (p *Pool) finish(g *goroutine, x *Execution, result []byte, err error) *Execution {
	x.hush()
	now := p.now()
	rep := x.conclude(result, err, now)
	p.logFinished(x, &rep, time.Duration(now.at-x.started.at))

	p.mu.Lock()
	defer p.mu.Unlock()
	x.state = stateDone
	p.running.remove(x)
	p.units.drop(x)

	if x.lost {
		p.slots.lost--
		if p.slots.lostBy[x.Schedule()]--; p.slots.lostBy[x.Schedule()] == 0 {
			delete(p.slots.lostBy, x.Schedule())
		}
	}

	if x.hasSlot {
		p.vacateLocked(x)
	} else {
		p.slots.away--
		x.awayFor += now.at - x.awayAt
		p.leaveLineLocked(x) // a leaked goroutine of the handler must not get a slot
	}

	switch {
	case rep.Outcome == 0:
		p.forgetLocked(x.fence)
	case g == nil:
		p.sendLocked(rep)
	default:
		g.news = p.gatherLocked(rep)
	}

	if x.Task() == store.Locks {
		p.offerLocked()
	} else {
		p.measureLocked(cmp.Or(x.share, now.at-x.started.at-x.awayFor))
	}
	p.notifyLocked()
	p.resumeLocked(now.at)

	if g == nil {
		p.wakeGoroutineLocked(now.at)
		return nil
	}
	return p.nextLocked(g, now)
}
