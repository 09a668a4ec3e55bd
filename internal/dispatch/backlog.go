package dispatch

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A BacklogQuery selects due runs. An empty list selects all tenants or queues.
type BacklogQuery struct {
	Tenants []string `json:"tenants,omitempty"`
	Queues  []string `json:"queues,omitempty"`
	Limit   int      `json:"limit,omitempty"` // describe only the queues with the longest waits; 0 for all
}

// A Backlog describes why the runs that a [BacklogQuery] selects are waiting.
type Backlog struct {
	Queues map[string]QueueBacklog `json:"queues"`

	Omitted     int           `json:"omitted,omitempty"`      // queues over the limit
	OmittedWait time.Duration `json:"omitted_wait,omitempty"` // the longest in those

	// Unschedulable has the oldest run of each task that lacks an eligible worker, even if
	// its queue is omitted. The limit applies to these tasks too.
	Unschedulable []UnschedulableRun `json:"unschedulable,omitempty"`
}

// An UnschedulableRun is a due run without an eligible worker.
type UnschedulableRun struct {
	BlockedRun
	Queue string `json:"queue"`
}

// A QueueBacklog describes one queue's due runs.
type QueueBacklog struct {
	First BlockedRun    `json:"first,omitzero"` // the oldest; zero if all wait for their key's order
	Gates []GateBacklog `json:"gates"`

	// Held is set if a hold explains the wait of some runs; see [Dispatcher.HoldExplainsWait].
	// OtherWait is then the longest wait of the rest.
	Held      bool          `json:"held,omitempty"`
	OtherWait time.Duration `json:"other_wait,omitempty"`
}

// A GateBacklog describes the runs of a queue that one gate blocks.
type GateBacklog struct {
	Gate  string     `json:"gate"`           // "worker" if they only need a slot
	Runs  int        `json:"runs"`           // includes canceled runs not yet popped
	First BlockedRun `json:"first,omitzero"` // zero for the gate "order"

	// Holder names the work that occupies what First waits for, and the remedy. It may
	// concern any tenant. Only the first maxExplainedQueues of a query with a limit have it.
	Holder string `json:"holder,omitempty"`
}

// maxExplainedQueues is small because each explanation scans every lease.
const maxExplainedQueues = 20

// A BlockedRun is a due run that cannot start.
type BlockedRun struct {
	ID   store.RunID   `json:"id"`
	Wait time.Duration `json:"wait"`
}

// compare sorts the longest wait first, and the zero value last.
func (r BlockedRun) compare(other BlockedRun) int {
	switch {
	case r.ID.IsZero() || other.ID.IsZero():
		return other.ID.Compare(r.ID)
	case r.Wait != other.Wait:
		return cmp.Compare(other.Wait, r.Wait)
	}
	return r.ID.Compare(other.ID)
}

func older(a, b BlockedRun) BlockedRun {
	if b.compare(a) < 0 {
		return b
	}
	return a
}

// A QueueWait counts a queue's due runs.
type QueueWait struct {
	Runs  int
	First BlockedRun // as in [QueueBacklog]
}

// Waits counts the selected runs by queue, ignoring q.Limit. It returns nil on a follower.
// It scans the selected partitions, but evaluates no gate.
func (d *Dispatcher) Waits(q BacklogQuery) map[string]QueueWait {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}

	size := len(q.Queues)
	if size+len(q.Tenants) == 0 {
		size = d.ready.maxWaitingQueues()
	}
	waits := make(map[string]QueueWait, size)
	for p := range d.ready.selected(q) {
		n, first := p.waiting(now)
		w := waits[p.at.queue]
		waits[p.at.queue] = QueueWait{w.Runs + n, older(w.First, first)}
	}
	if len(q.Tenants) > 0 { // the runs behind an ordered key are not counted by tenant
		return waits
	}
	wanted := taskSet(q.Queues)
	for name, queue := range d.limits.queues {
		if queue.behind > 0 && (len(wanted) == 0 || wanted[name]) {
			waits[name] = QueueWait{waits[name].Runs + queue.behind, waits[name].First}
		}
	}
	return waits
}

// Backlog describes the selected runs, or returns nil on a follower. It scans the selected
// partitions twice, and dispatch continues in between.
func (d *Dispatcher) Backlog(q BacklogQuery) *Backlog {
	b, longest := newBacklog(d.Waits(q), q.Limit)

	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}

	explained := taskSet(longest[:min(len(longest), q.Limit, maxExplainedQueues)])
	heads := make(map[[2]string]*runHeap) // by explained queue and gate
	free := make(freeSlotCache)
	unschedulable := make(map[string]UnschedulableRun)
	for p := range d.ready.selected(q) {
		name := p.at.queue
		if len(p.group.workers) == 0 {
			if _, first := p.waiting(now); first.compare(unschedulable[p.at.task].BlockedRun) < 0 {
				unschedulable[p.at.task] = UnschedulableRun{first, name}
			}
		}
		queue, listed := b.Queues[name]
		if !listed {
			continue
		}
		for h := range p.heaps() {
			first := h.first(now)
			gate := d.ready.heldBy(h, now)
			if gate == "worker" && p.queue.Rate.N > 0 && free.hasSlotFor(p) {
				gate = "queue_rate" // its next token is about to be used
			}
			queue.addWait(&d.ready, h, first.Wait, now.elapsed)
			g := queue.add(gate, len(h.entries), first)
			if g.First == first && explained[name] {
				heads[[2]string{name, g.Gate}] = h
			}
		}
		b.Queues[name] = queue
	}

	for name, queue := range b.Queues {
		for i, g := range queue.Gates {
			if h := heads[[2]string{name, g.Gate}]; h != nil {
				l := d.ready.headInput(h, now)
				l.tracker = &d.tracker
				queue.Gates[i].Holder = l.describeHolder(g.Gate)
			}
		}
		if state := d.limits.queues[name]; state != nil && state.behind > 0 && len(q.Tenants) == 0 {
			queue.add("order", state.behind, BlockedRun{})
			b.Queues[name] = queue
		}
	}
	for _, r := range unschedulable {
		b.Unschedulable = append(b.Unschedulable, r)
	}
	b.limitUnschedulable(q.Limit)
	return b
}

// A freeSlotCache records during one scan which groups have a worker with a free slot.
type freeSlotCache map[*workerGroup]bool

// hasSlotFor is false if the runs of p need resources too.
func (c freeSlotCache) hasSlotFor(p *pendingRunPartition) bool {
	free, known := c[p.group]
	if !known {
		free = slices.ContainsFunc(p.group.workers, func(w *workerState) bool { return w.held < min(w.effectiveSlots, w.capacity) })
		c[p.group] = free
	}
	return free && len(p.at.uses()) == 0
}

// newBacklog returns a backlog with an empty entry for each queue within limit, and the
// names of those queues, longest wait first.
func newBacklog(waits map[string]QueueWait, limit int) (b *Backlog, longest []string) {
	type queue struct {
		name  string
		first BlockedRun
	}
	compare := func(a, b queue) int { return a.first.compare(b.first) }

	// Keep one more than limit, and discard the others in batches.
	ranked := make([]queue, 0, min(len(waits), 2*max(limit, 0)+1))
	var cutoff BlockedRun
	for name, w := range waits {
		if w.First.compare(cutoff) > 0 {
			continue
		}
		ranked = append(ranked, queue{name, w.First})
		if limit > 0 && len(ranked) > 2*limit {
			slices.SortFunc(ranked, compare)
			ranked, cutoff = ranked[:limit+1], ranked[limit].first
		}
	}
	slices.SortFunc(ranked, compare)

	b = new(Backlog)
	if limit > 0 && len(ranked) > limit {
		b.Omitted, b.OmittedWait = len(waits)-limit, ranked[limit].first.Wait
		ranked = ranked[:limit]
	}
	b.Queues, longest = make(map[string]QueueBacklog, len(ranked)), make([]string, 0, len(ranked))
	for _, q := range ranked {
		b.Queues[q.name] = QueueBacklog{}
		longest = append(longest, q.name)
	}
	return b, longest
}

func (b *Backlog) limitUnschedulable(limit int) {
	slices.SortFunc(b.Unschedulable, func(x, y UnschedulableRun) int { return x.compare(y.BlockedRun) })
	if limit > 0 && len(b.Unschedulable) > limit {
		b.Unschedulable = slices.Clone(b.Unschedulable[:limit])
	}
}

// add counts n runs that a gate blocks, of which first is the oldest.
func (q *QueueBacklog) add(gate string, n int, first BlockedRun) *GateBacklog {
	i := slices.IndexFunc(q.Gates, func(g GateBacklog) bool { return g.Gate == gate })
	if i < 0 {
		i = len(q.Gates)
		q.Gates = append(q.Gates, GateBacklog{Gate: gate})
	}
	g := &q.Gates[i]
	g.Runs += n
	g.First, q.First = older(g.First, first), older(q.First, first)
	return g
}

func (b *readyQueue) maxWaitingQueues() int { return min(b.partitions.len(), len(b.limits.queues)) }

// selected yields the partitions that q selects. If q names tenants, it visits only theirs.
func (b *readyQueue) selected(q BacklogQuery) iter.Seq[*pendingRunPartition] {
	queues := taskSet(q.Queues)
	return func(yield func(*pendingRunPartition) bool) {
		visit := func(p *pendingRunPartition) bool { return len(queues) > 0 && !queues[p.at.queue] || yield(p) }
		if len(q.Tenants) == 0 {
			for _, p := range b.partitions.all() {
				if !visit(p) {
					return
				}
			}
		}
		for name := range taskSet(q.Tenants) {
			t := b.fair.tenants[name]
			if t == nil {
				continue
			}
			for p := range t.allPartitions() {
				if !visit(p) {
					return
				}
			}
		}
	}
}

// waiting returns the number of the partition's runs, and the oldest.
func (l *pendingRunPartition) waiting(now clockReading) (n int, first BlockedRun) {
	for h := range l.heaps() {
		n += len(h.entries)
		first = older(first, h.first(now))
	}
	return n, first
}

func (w *runHeap) first(now clockReading) BlockedRun {
	e := w.head()
	return BlockedRun{e.id, time.Duration(now.on(e.clock) - e.due)}
}
