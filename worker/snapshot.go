package worker

import (
	"time"

	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
)

// A Snapshot is the state of a pool at one point in time.
type Snapshot struct {
	Slots, Reserved, Capacity int // see [Config], [Pool.Reserved] and [Pool.Capacity]

	Running    []Running // oldest first
	Used       int       // slots in use; excludes yielded handlers
	Waiting    int       // attempts not yet due, including canceled ones
	Ready      int       // attempts that are due and wait for a slot
	Unreported int       // finished attempts not yet acknowledged
	Started    uint64    // total attempts started
}

// Running describes a running handler.
type Running struct {
	ID      store.RunID
	Task    string
	Attempt int
	Fence   uint64
	Since   time.Time // wall clock; zero while it waits for a [Batch] to begin
	Yielded bool      // it is waiting without a slot

	Progress float64 // see [Execution.Progress]
	Note     string
}

// Snapshot returns the pool's current state. It is O(running).
func (p *Pool) Snapshot() Snapshot {
	p.mu.Lock()
	defer p.mu.Unlock()

	s := Snapshot{
		Slots: p.cfg.Slots, Reserved: p.slots.reserved, Capacity: p.capacityLocked(),
		Used: p.slots.used, Waiting: p.delayed.size(), Ready: p.ready.n,
		Unreported: p.reporter.lenLocked(), Started: p.slots.started,
	}

	if p.running.n > 0 {
		s.Running = make([]Running, 0, p.running.n)
		p.running.all(func(x *Execution) { s.Running = append(s.Running, x.snapshotLocked()) })
	}
	return s
}

// Gauge returns the pool's gauge metrics.
func (p *Pool) Gauge() telemetry.WorkerGauge {
	p.mu.Lock()
	defer p.mu.Unlock()
	return telemetry.WorkerGauge{Slots: p.cfg.Slots + p.slots.reserved, Used: p.slots.used, Unreported: p.reporter.lenLocked()}
}

// Find returns a run's running attempt, if this pool has one. It is O(running).
func (p *Pool) Find(run store.RunID) (found Running, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running.all(func(x *Execution) {
		if x.run.ID == run {
			found, ok = x.snapshotLocked(), true
		}
	})
	return found, ok
}

// Stuck returns the handlers that have ignored cancellation for Config.StuckAfter,
// oldest first, after those abandoned for a heartbeat timeout. It is O(running).
func (p *Pool) Stuck() (all []Running) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.abandoned.all(func(x *Execution) { all = append(all, x.snapshotLocked()) })
	p.running.all(func(x *Execution) {
		if x.logged {
			all = append(all, x.snapshotLocked())
		}
	})
	return all
}

// A Lease is the right to execute one attempt.
type Lease struct {
	Run   store.RunID
	Fence uint64
}

// Held returns the leases of all queued, running and unacknowledged attempts, in no
// particular order.
func (p *Pool) Held() []Lease {
	p.mu.Lock()
	defer p.mu.Unlock()
	held := make([]Lease, 0, len(p.live))
	for fence, x := range p.live {
		held = append(held, Lease{x.run.ID, fence})
	}
	return held
}

func (x *Execution) snapshotLocked() Running {
	r := Running{
		ID: x.run.ID, Task: x.Task(), Attempt: x.Attempt(), Fence: x.fence,
		Yielded: !x.hasSlot,
	}
	if at, ok := x.startTime(); ok {
		r.Since = time.Unix(0, at.wall)
	}
	r.Progress, r.Note = x.Said()
	return r
}

// Unreported returns the uncommitted attempt results in delivery order.
func (p *Pool) Unreported() []store.Report {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reporter.pendingLocked()
}
