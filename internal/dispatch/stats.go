package dispatch

import (
	"time"

	"github.com/escapement-go/scheduler/store"
)

// Unschedulable identifies runs that no live worker can execute.
type Unmanned struct {
	Task string
	Why  string // the unmet requirement; "" if the handler is missing
}

// Unschedulable counts the due runs that no live worker can execute. It scans every
// lane, and is empty on a follower.
func (d *Dispatcher) Unmanned() map[Unmanned]int {
	d.mu.Lock()
	defer d.mu.Unlock()
	runs := make(map[Unmanned]int)
	for key, l := range d.backlog.lanes {
		if len(l.crew.workers) > 0 {
			continue
		}
		gate, why := (&look{at: key, crew: l.crew}).lacking()
		if gate == "handler" {
			why = ""
		}
		for c := range l.lines {
			runs[Unmanned{key.task, why}] += len(l.lines[c].heap)
		}
	}
	return runs
}

// ReadyRuns summarizes a queue's due runs.
type ReadyRuns struct {
	Runs   int           `json:"runs"`           // includes canceled runs not yet popped
	Held   int           `json:"held,omitempty"` // blocked by a limit or pause, so more workers would not help
	Work   time.Duration `json:"work,omitempty"` // estimated total run time, excluding runs blocked by a rate or key
	Oldest time.Duration `json:"oldest"`         // wait of the oldest run
	First  store.RunID   `json:"first"`          // the oldest run

	// Gates counts the runs by blocking gate; "worker" means they only need a slot.
	Gates map[string]int `json:"gates,omitempty"`

	// Unschedulable lists the first run of each lane without an eligible worker.
	Unmanned []store.RunID `json:"unmanned,omitempty"`
}

// Ready summarizes the due runs by queue, or returns nil on a follower. It scans
// every lane.
func (d *Dispatcher) Ready() map[string]ReadyRuns {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.leading {
		return nil
	}

	ready := make(map[string]ReadyRuns)
	open := make(map[*queue]*openings)
	for _, l := range d.backlog.lanes {
		l.ask(now.elapsed, d.backlog.slots, open)
	}
	for key, l := range d.backlog.lanes {
		r := ready[key.queue]
		if r.Gates == nil {
			r.Gates = make(map[string]int)
		}
		var first *entry
		n := 0
		for c := range l.lines {
			h := l.lines[c].heap
			if len(h) == 0 {
				continue
			}
			n += len(h)
			r.Gates[d.backlog.heldBy(&l.lines[c], now)] += len(h)
			if first == nil || h[0].before(first) {
				first = &h[0]
			}
		}

		could, follow := l.could(now.elapsed, open)
		r.Runs += n
		r.Held += n - could
		r.Work += time.Duration(follow * float64(d.roster.took[key.task]))

		if waits := time.Duration(now.on(first.clock) - first.due); r.First.IsZero() || waits > r.Oldest {
			r.First, r.Oldest = first.id, waits
		}
		if len(l.crew.workers) == 0 {
			r.Unmanned = append(r.Unmanned, first.id)
		}
		ready[key.queue] = r
	}
	return ready
}

// heldBy returns the name of the gate that blocks w, or "worker".
func (b *backlog) heldBy(w *line, now moment) string {
	l := b.lookAt(w, now)
	for i := range gates {
		if gates[i].name == "due" { // the remaining gates concern workers
			break
		}
		if gates[i].holds(&l) {
			return gates[i].name
		}
	}
	return "worker"
}

// demandAhead is the window (ns) over which rate-limited starts count as demand. An
// instantaneous count would make an autoscaler flap.
const demandAhead = int64(time.Minute)

// headroom is the unused capacity of a queue or tenant.
type openings struct {
	places int            // free permits, capped at starts
	most   int            // starts within demandAhead
	asked  int            // runs competing for them
	taken  map[*queue]int // permits assigned, by queue; see startable
}

func (q *queue) openings(elapsed int64, slots uint64) *openings {
	end := elapsed + demandAhead
	most := q.Rate.RoomUntil(q.next, elapsed, end)
	switch {
	case q.Paused, q.Shut.Until > end:
		most = 0
	case q.Shut.Pause > 0: // only a probe may start
		most = min(most, 1)
	}
	places := room(q.Limit, q.atWork(slots)+int(q.places[store.PlaceResuming]))
	return &openings{places: min(places, most), most: most, taken: make(map[*queue]int)}
}

// fraction returns the fraction of the demand that may start.
func (o *openings) part() float64 { return min(float64(o.most)/float64(max(o.asked, 1)), 1) }

// queues returns the lane's queue and its tenant's queue.
func (l *lane) in() [2]*queue { return [2]*queue{l.queue, &l.tenant.queue} }

// demand returns how many of the lane's runs its key allows within demandAhead.
func (l *lane) wants(elapsed int64) (n int) {
	for c := range l.lines {
		n += len(l.lines[c].heap)
	}
	if k := l.at.key; k != nil {
		n = min(n, room(l.queue.KeyLimit, k.busy()), l.queue.KeyRate.RoomUntil(k.next, elapsed, elapsed+demandAhead))
	}
	return n
}

// addDemand adds the lane's demand to the headroom of its queue and tenant.
func (l *lane) ask(elapsed int64, slots uint64, open map[*queue]*openings) {
	none := false
	for _, q := range l.in() {
		if open[q] == nil {
			open[q] = q.openings(elapsed, slots)
		}
		none = none || open[q].places == 0
	}
	if none {
		return
	}
	for _, q := range l.in() {
		open[q].asked += l.wants(elapsed)
	}
}

// startable returns how many of the lane's runs could start immediately given
// enough workers, and how many within demandAhead. Rate budget is split
// proportionally, and a tenant's permits count in each of its queues, so the totals
// do not depend on lane order.
func (l *lane) could(elapsed int64, open map[*queue]*openings) (at int, follow float64) {
	own, tenant := open[l.queue], open[&l.tenant.queue]
	if own.places == 0 || tenant.places == 0 {
		return 0, 0
	}
	n := l.wants(elapsed)
	at = min(n, own.places-own.taken[l.queue], tenant.places-tenant.taken[l.queue])
	own.taken[l.queue] += at
	tenant.taken[l.queue] += at
	return at, float64(n) * min(own.part(), tenant.part())
}
