package worker

import (
	"runtime/pprof"
	"time"

	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/stackdump"
	"github.com/escapement-go/scheduler/store"
)

type handlerGoroutinePool struct {
	idle       []*executor // LIFO
	goroutines int         // total
	waking     bool        // an executor is waking up, and will wake the next
}

// An executor is a reusable goroutine that runs handlers.
type executor struct {
	id       int64         // runtime goroutine ID, or 0
	wake     chan struct{} // capacity 1; signaled once per removal from the idle list
	cur      *Execution    // accessed only by the executor
	reported bool          // wake the reporter after unlocking
}

// wakeReporter wakes the goroutine that delivers results, if this executor has
// queued one. Call it after unlocking pool.mu.
func (g *executor) wakeReporter(p *Pool) {
	if g.reported {
		g.reported = false
		chansync.Notify(p.reporter.wake)
	}
}

// startableLocked reports whether an attempt is ready and has a free worker slot.
func (p *Pool) startableLocked(now int64) bool {
	if p.state != open {
		return false
	}
	if p.joining.first != nil {
		return true
	}
	if !p.slots.admits(store.Critical) {
		return false
	}

	if due, ok := p.delayed.next(); ok && due <= now {
		return true // its priority is checked when it is taken
	}
	return p.ready.n > 0 && p.slots.admits(store.Low) || p.ready.queues[store.Critical].n > 0
}

// wakeGoroutineLocked wakes or starts one executor goroutine if an attempt can
// start. Each executor wakes the next in turn, so no more are woken than needed.
func (p *Pool) wakeGoroutineLocked(now int64) {
	if !p.startableLocked(now) {
		if p.ready.n > 0 {
			p.watchOverdueLocked(now)
		}
		return
	}
	if p.executors.waking {
		return
	}

	p.executors.waking = true
	if n := len(p.executors.idle); n > 0 {
		g := p.executors.idle[n-1]
		p.executors.idle[n-1] = nil
		p.executors.idle = p.executors.idle[:n-1]
		g.wake <- struct{}{} // never blocks: an idle executor has consumed its signal
		return
	}

	p.executors.goroutines++
	go p.work(&executor{wake: make(chan struct{}, 1)}) // exits when surplus or closed; Run waits for it
}

func (p *Pool) work(g *executor) {
	defer p.exitExecutor(g)
	g.id = stackdump.CurrentID()
	pprof.SetGoroutineLabels(p.base) // a handler that yields may have started this goroutine, but does not own it

	p.mu.Lock()
	p.executors.waking = false
	x := p.nextLocked(g, p.now())
	p.mu.Unlock()

	for x != nil {
		g.cur = x
		result, err := p.execute(x)
		g.cur = nil
		x = p.finish(g, x, result, err)
		g.wakeReporter(p)
	}
}

// exitExecutor removes the exiting goroutine g from the pool's count. If a handler
// caused the exit with runtime.Goexit, its attempt finishes with [ErrGoexit].
func (p *Pool) exitExecutor(g *executor) {
	if x := g.cur; x != nil {
		g.cur = nil
		p.finish(nil, x, nil, ErrGoexit)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.executors.goroutines--
	p.notifyLocked()
}

// nextLocked waits for an attempt for executor g to run. It returns nil if g should exit.
func (p *Pool) nextLocked(g *executor, now clockReading) *Execution {
	for {
		if x := p.takeLocked(g, now); x != nil {
			p.wakeGoroutineLocked(now.at)
			return x
		}
		p.wakeGoroutineLocked(now.at)
		if p.state == closed || len(p.executors.idle) >= p.cfg.Slots+p.slots.reserved {
			return nil
		}

		p.executors.idle = append(p.executors.idle, g)
		p.mu.Unlock()
		g.wakeReporter(p)
		<-g.wake
		p.mu.Lock()
		p.executors.waking = false
		now = p.now()
	}
}

// takeLocked starts and returns the next attempt, or nil if none can start.
func (p *Pool) takeLocked(g *executor, now clockReading) *Execution {
	p.promoteDueLocked(now.at)
	if p.state != open || p.ready.n == 0 && p.joining.first == nil {
		return nil
	}

	if p.deadline.passed(now) {
		p.dropAllLocked(now)
		return nil
	}

	for p.joining.first != nil {
		if x := p.joining.pop(); x.state == stateWaiting {
			if !p.resources.take(x) {
				p.postponeLocked(x, now)
				continue
			}
			p.slots.yielded++
			x.yieldedAt = now.at
			if x.Task() == store.Locks {
				p.offerLocked() // it counts against the capacity but uses no slot
			}
			p.startLocked(x, g, now)
			return x
		}
	}

	for p.slots.admits(store.Critical) {
		x := p.ready.pop(now.at, !p.slots.admits(store.Low))
		if x == nil {
			return nil
		}

		if x.state != stateWaiting {
			continue // canceled meanwhile
		}
		if p.slots.atStuckLimit(x) || !p.resources.take(x) {
			p.postponeLocked(x, now)
			continue
		}

		p.slots.occupy(x)
		p.startLocked(x, g, now)
		return x
	}
	return nil
}

func (p *Pool) startLocked(x *Execution, g *executor, now clockReading) {
	x.begin(g, now)
	p.running.push(x)
	p.slots.started++
	if x.deadline != 0 {
		p.watchdog.checkBy(x.stuckAt)
	}
}

func (p *Pool) readyLocked(x *Execution) {
	if x.Task() == store.Locks { // locks need no slot
		p.joining.push(x)
		return
	}
	if len(p.slots.batchVacancies) > 0 && p.slots.batchVacancies[x.Task()] > 0 {
		p.slots.batchVacancies[x.Task()]--
		p.joining.push(x)
		return
	}
	p.ready.push(x)
}

// crowdedPause is how long to postpone a run when canceled handlers that have not
// returned still hold the slots or resources it needs.
const crowdedPause = time.Second

// postponeLocked returns an unstarted run to the scheduler, to be retried after
// crowdedPause without consuming an attempt.
func (p *Pool) postponeLocked(x *Execution, now clockReading) {
	x.state = stateDone
	p.reporter.sendLocked(store.Report{
		Run: x.run.ID, Fence: x.fence, Outcome: store.OutcomeReleased, Finished: now.wall, Delay: int64(crowdedPause),
	})
	p.notifyLocked()
}

// promoteDueLocked moves up to lockChunk due attempts to the ready queue, highest
// priority first. Later calls move the rest.
func (p *Pool) promoteDueLocked(now int64) {
	left := lockChunk

	for c := len(p.delayed) - 1; c >= 0; c-- {
		for line := &p.delayed[c]; left > 0; left-- {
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
	if x.batch.Load() == nil {
		x.observeStart(x.started)
	}
	if p.testClock != nil && x.deadline != 0 { // time may be skipped while the handler waits
		stop := p.testClock.AfterFunc(time.Duration(x.timeout()), x.timeOut)
		defer stop()
	}
	return x.call()
}

// finish releases the worker slot of attempt x, whose handler has ended, and queues its
// result. It returns the next attempt for g, the goroutine that ran x. If that goroutine
// is exiting, the caller passes a nil g and finish returns nil.
func (p *Pool) finish(g *executor, x *Execution, result []byte, err error) *Execution {
	abandoned := x.heartbeat != nil && p.stopHeartbeat(x)
	x.closeLog()
	hasResult := err == nil
	err = x.closeStreams(err)
	now := p.now()
	if abandoned { // it has been reported
		_ = x.close(now.at)
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.continueLocked(g, now)
	}
	rep := x.conclude(result, err, now)
	if f := p.cfg.Observer.Finished; f != nil {
		f(x, rep, err)
	}
	started, _ := x.startTime()
	p.logFinished(x, &rep, time.Duration(now.at-started.at))
	if hasResult && rep.Outcome != store.OutcomeSucceeded && p.cfg.ReportLost {
		rep = x.withLostResult(rep, result)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	x.state = stateDone
	p.running.remove(x)
	p.resources.drop(x)

	p.slots.release(x, now.at)

	if x.lost && p.counted[x] {
		delete(p.counted, x)
		if rep.Outcome == 0 {
			rep = stoppedReport(x.run.ID, x.fence, now)
		}
	}
	switch {
	case rep.Outcome == 0:
		p.forgetLocked(Lease{Run: x.run.ID, Fence: x.fence})
	case g == nil:
		p.reporter.sendLocked(rep)
	default:
		g.reported = p.reporter.gatherLocked(rep)
	}

	switch m := x.batch.Load(); {
	case x.Task() == store.Locks:
		p.offerLocked()
	case m == nil:
		p.measureLocked(now.at - x.started.at - x.yieldedFor)
	case m.share > 0:
		p.measureLocked(m.share)
	default: // it never reached the batch function
		p.offerLocked()
	}
	p.notifyLocked()
	p.resumeLocked(now.at)
	return p.continueLocked(g, now)
}

// continueLocked returns the next attempt for g, whose handler has ended. If g is nil, it
// leaves that to another goroutine.
func (p *Pool) continueLocked(g *executor, now clockReading) *Execution {
	if g == nil {
		p.wakeGoroutineLocked(now.at)
		return nil
	}
	return p.nextLocked(g, now)
}
