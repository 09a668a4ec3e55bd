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

	// Except lists tasks whose runs are omitted, other than from the count of the gate "order".
	Except []string `json:"except,omitempty"`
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
	return scanned(d, func(s *scan) map[string]QueueWait { return s.waits(q) })
}

func (s *scan) waits(q BacklogQuery) (waits map[string]QueueWait) {
	size := len(q.Queues)
	if size+len(q.Tenants) == 0 {
		size = s.d.ready.maxWaitingQueues()
	}
	s.unlocked(func() { waits = make(map[string]QueueWait, size) })
	for p := range s.selected(q) {
		n, first := p.waiting(s.start)
		w := waits[p.at.queue]
		waits[p.at.queue] = QueueWait{w.Runs + n, older(w.First, first)}
	}
	if len(q.Tenants) > 0 { // the runs behind an ordered key are not counted by tenant
		return waits
	}
	wanted := taskSet(q.Queues)
	for name, behind := range s.countsBehindKeys() {
		if len(wanted) == 0 || wanted[name] {
			waits[name] = QueueWait{waits[name].Runs + behind, waits[name].First}
		}
	}
	return waits
}

// Backlog describes the selected runs, or returns nil on a follower. It scans the selected
// partitions twice.
func (d *Dispatcher) Backlog(q BacklogQuery) *Backlog {
	return scanned(d, func(s *scan) *Backlog {
		b, waits := &backlogScan{scan: s, query: q}, s.waits(q)
		s.unlocked(func() { b.begin(waits) })
		for p := range s.selected(q) {
			b.add(p)
		}
		b.countBehindKeys()
		s.unlocked(b.listUnschedulable)
		b.describeHolders()
		b.updateOldest()
		return b.result
	})
}

// maxUpdatedQueues limits the queues whose oldest runs are read again at the end of a scan.
// It exceeds a page of the console.
const maxUpdatedQueues = 1024

// A backlogScan builds a [Backlog].
type backlogScan struct {
	*scan
	query  BacklogQuery
	result *Backlog

	longest       []string                           // the first maxUpdatedQueues, by wait
	oldest        map[string]map[string]*oldestHeaps // by those queues, and gate
	free          freeSlotCache
	unschedulable map[string]UnschedulableRun // by task
}

func (b *backlogScan) begin(waits map[string]QueueWait) {
	b.result, b.longest = newBacklog(waits, b.query.Limit)
	b.longest = b.longest[:min(len(b.longest), maxUpdatedQueues)]
	b.oldest = make(map[string]map[string]*oldestHeaps, len(b.longest))
	for _, name := range b.longest {
		b.oldest[name] = make(map[string]*oldestHeaps)
	}
	b.free, b.unschedulable = make(freeSlotCache), make(map[string]UnschedulableRun)
}

func (b *backlogScan) add(p *pendingRunPartition) {
	name := p.at.queue
	if len(p.group.workers) == 0 {
		if _, first := p.waiting(b.start); first.compare(b.unschedulable[p.at.task].BlockedRun) < 0 {
			b.unschedulable[p.at.task] = UnschedulableRun{first, name}
		}
	}
	queue, listed := b.result.Queues[name]
	if !listed {
		return
	}

	oldest := b.oldest[name]
	for h := range p.heaps() {
		first := h.first(b.start)
		gate := b.d.ready.heldBy(h, b.now)
		if gate == "worker" && p.queue.Rate.N > 0 && b.free.hasSlotFor(p) {
			gate = "queue_rate" // its next token is about to be used
		}
		queue.add(gate, len(h.entries), first)
		queue.addWait(&b.d.ready, h, first.Wait, b.now.elapsed)
		if oldest == nil {
			continue
		}
		if oldest[gate] == nil {
			oldest[gate] = new(oldestHeaps)
		}
		oldest[gate].add(b.scan, h, first)
	}
	b.result.Queues[name] = queue
}

func (b *backlogScan) countBehindKeys() {
	if len(b.query.Tenants) > 0 {
		return
	}
	for name, queue := range b.result.Queues {
		b.step()
		if state := b.d.limits.queues[name]; state != nil && state.behind > 0 {
			queue.add("order", state.behind, BlockedRun{})
			b.result.Queues[name] = queue
		}
	}
}

func (b *backlogScan) listUnschedulable() {
	for _, r := range b.unschedulable {
		b.result.Unschedulable = append(b.result.Unschedulable, r)
	}
	b.result.limitUnschedulable(b.query.Limit)
}

func (b *backlogScan) describeHolders() {
	for _, name := range b.longest[:min(len(b.longest), max(b.query.Limit, 0), maxExplainedQueues)] {
		gates := b.result.Queues[name].Gates
		for i, g := range gates {
			if h := b.oldest[name][g.Gate].current(b.scan); h != nil {
				l := b.d.ready.headInput(h, b.now)
				l.scan = b.scan
				gates[i].Holder = l.describeHolder(g.Gate)
			}
		}
	}
}

// updateOldest replaces the oldest runs that have started during the scan. The queue with
// the longest wait comes last, so that its result is the most recent.
func (b *backlogScan) updateOldest() {
	for _, name := range slices.Backward(b.longest) {
		queue := b.result.Queues[name]
		var first BlockedRun
		for i, g := range queue.Gates {
			if h := b.oldest[name][g.Gate].current(b.scan); h != nil {
				queue.Gates[i].First = h.first(b.start)
				first = older(first, queue.Gates[i].First)
			}
		}
		queue.First = cmp.Or(first, queue.First)
		b.result.Queues[name] = queue
	}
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
func (q *QueueBacklog) add(gate string, n int, first BlockedRun) {
	i := slices.IndexFunc(q.Gates, func(g GateBacklog) bool { return g.Gate == gate })
	if i < 0 {
		i = len(q.Gates)
		q.Gates = append(q.Gates, GateBacklog{Gate: gate})
	}
	g := &q.Gates[i]
	g.Runs += n
	g.First, q.First = older(g.First, first), older(q.First, first)
}

func (b *readyQueue) maxWaitingQueues() int { return min(b.partitions.len(), len(b.limits.queues)) }

// selected yields the partitions that q selects. If q names tenants, it visits only theirs.
// The loop's body must not use s.
func (s *scan) selected(q BacklogQuery) iter.Seq[*pendingRunPartition] {
	queues, except := taskSet(q.Queues), taskSet(q.Except)
	return func(yield func(*pendingRunPartition) bool) {
		visit := func(p *pendingRunPartition) bool {
			return len(queues) > 0 && !queues[p.at.queue] || except[p.at.task] || yield(p)
		}
		if len(q.Tenants) == 0 {
			for p := range s.partitions() {
				if !visit(p) {
					return
				}
			}
		}
		for name := range taskSet(q.Tenants) {
			s.step()
			t := s.d.fair.tenants[name]
			if t == nil {
				continue
			}
			for p := range s.partitionsOf(t) {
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
