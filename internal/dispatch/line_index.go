package dispatch

import (
	"cmp"
	"math"
	"slices"
)

// A lineIndex orders one tenant's lines by their [standing], so that the [overtakingRule]
// finds the best in logarithmic time. From the outside in, the levels are:
//
//	lineTier ─▶ queueBranch ─▶ lineBranch ─▶ runHeap
//
// A branch is the part of a queue or line that is in one [priorityTier]. A branch that
// cannot overtake is taken out of its heap until that may have changed, so it is
// inspected once per change.
//
// The index is derived from the tenant's partitions and [heldSlot] list. Discarding it
// loses only the times of the lines' last starts, which break ties.
type lineIndex struct {
	occupancy // on all workers
	tenant    *tenantState

	lines     map[lineKey]*line
	queues    map[*queueState]*queueLines
	unlimited queueLines // shared by the queues without restrictions
	tiers     []*lineTier
	pools     []*slotPool
}

// A slotPool counts a tenant's slots on the workers of one group. Slots elsewhere must not
// count, or a line that is busy on one set of workers would never overtake on another.
type slotPool struct {
	occupancy
	group *workerGroup
	at    int // index in lineIndex.pools
}

type lineTier struct {
	tier   *priorityTier
	pool   *slotPool
	queues standingHeap // of *queueBranch; the keys are lower bounds
}

// queueLines holds a tenant's lines in one queue.
type queueLines struct {
	occupancy
	queue    *queueState // nil in lineIndex.unlimited, which does not count its occupancy
	lines    int
	branches []*queueBranch
}

type queueBranch struct {
	node      standingNode // in tier.queues or queueState.setAside
	of        *queueLines
	tier      *lineTier
	activates bool

	byStanding standingHeap // of *lineBranch; the keys are lower bounds
	byAge      standingHeap // of *lineBranch; empty if the queue has no restrictions
}

// A line exists while it has leases or unblocked runs; see [lineKey].
type line struct {
	lineKey
	of        *queueLines
	leases    occupancy // including the yielded ones
	yielded   int
	held      []int // slots, by [slotPool].at; trailing zeros may be missing
	lastStart int64 // elapsed ns
	branches  []*lineBranch
}

type lineBranch struct {
	node, ageNode standingNode // in parent's heaps
	line          *line
	parent        *queueBranch
	heaps         standingHeap // of *runHeap, by due time
}

// A lineMember is the place of a [runHeap] in a [lineIndex].
type lineMember struct {
	node   standingNode
	branch *lineBranch
}

func newLineIndex(t *tenantState) *lineIndex {
	x := &lineIndex{tenant: t, lines: make(map[lineKey]*line), queues: make(map[*queueState]*queueLines)}
	for _, s := range t.slotsByPosition() {
		x.addSlot(s)
	}
	for p := range t.allPartitions() {
		for w := range p.heaps() {
			x.update(w)
		}
	}
	return x
}

// discard removes the references to x.
func (x *lineIndex) discard() {
	for s := x.tenant.slots; s != nil; s = s.next {
		s.line = nil
	}
	for p := range x.tenant.allPartitions() {
		for w := range p.heaps() {
			w.member = nil
		}
	}
	for _, q := range x.queues {
		for _, b := range q.branches {
			b.node.remove()
		}
	}
}

// update follows a change of w's first run, or of whether w is blocked.
func (x *lineIndex) update(w *runHeap) {
	listed := w.competesForSlot()
	if m := w.member; m != nil && (!listed || m.branch.parent.tier.tier != w.share.group.tier) {
		w.member = nil
		m.node.remove()
		x.headChanged(m.branch)
	}
	if !listed {
		return
	}

	if w.member == nil {
		w.member = &lineMember{node: standingNode{owner: w}, branch: x.branchOf(w)}
	}
	b := w.member.branch
	w.member.node.put(&b.heaps, standing{queuePosition: w.head().position()})
	x.headChanged(b)
}

// competesForSlot reports whether w belongs in its tenant's index.
func (w *runHeap) competesForSlot() bool {
	group := w.partition.group
	return w.share != nil && w.blockedBy == nil && len(group.workers) > 0 && !group.locks
}

func (x *lineIndex) headChanged(b *lineBranch) {
	n := b.line
	switch {
	case len(b.heaps) == 0:
		b.node.remove()
		b.ageNode.remove()
		n.branches = slices.DeleteFunc(n.branches, func(other *lineBranch) bool { return other == b })
	case n.of.queue != nil:
		b.ageNode.put(&b.parent.byAge, b.heaps[0].key)
	}
	x.lineChanged(n)
}

// lineChanged reconsiders n and its queue, and deletes them if they are unused.
func (x *lineIndex) lineChanged(n *line) {
	for _, b := range n.branches {
		b.unblock()
	}
	if n.of.queue != nil {
		for _, b := range n.of.branches {
			b.reconsider()
		}
	}
	if n.leases.held > 0 || len(n.branches) > 0 {
		return
	}

	delete(x.lines, n.lineKey)
	n.of.lines--
	if n.of.lines == 0 {
		delete(x.queues, n.queue)
	}
}

func (x *lineIndex) addSlot(s *heldSlot) {
	s.line = x.line(s.key)
	x.countSlot(s, +1)
	x.lineChanged(s.line)
}

func (x *lineIndex) removeSlot(s *heldSlot) {
	x.countSlot(s, -1)
	x.lineChanged(s.line)
}

// countSlot adds n (+1 or -1) to every count that includes s.
func (x *lineIndex) countSlot(s *heldSlot, n int) {
	s.line.leases.count(s, n)
	if s.yielded {
		s.line.yielded += n
	} else {
		x.count(s, n)
		if q := s.line.of; q.queue != nil {
			q.count(s, n)
		}
	}
	for _, p := range x.pools {
		p.countSlot(s, n)
	}
}

func (p *slotPool) countSlot(s *heldSlot, n int) {
	if s.yielded || !p.group.includes(s.session) {
		return
	}
	p.count(s, n)
	for len(s.line.held) <= p.at {
		s.line.held = append(s.line.held, 0)
	}
	s.line.held[p.at] += n
}

func (x *lineIndex) line(key lineKey) *line {
	if n := x.lines[key]; n != nil {
		return n
	}
	of := &x.unlimited
	if q := key.queue; q.restricts() {
		if x.queues[q] == nil {
			x.queues[q] = &queueLines{queue: q}
		}
		of = x.queues[q]
	}
	of.lines++
	n := &line{lineKey: key, of: of, lastStart: math.MinInt64}
	x.lines[key] = n
	return n
}

func (x *lineIndex) branchOf(w *runHeap) *lineBranch {
	n, tier := x.line(w.lineKey()), x.tierOf(w)
	for _, b := range n.branches {
		if b.parent.tier == tier {
			return b
		}
	}
	b := &lineBranch{line: n, parent: n.of.branch(tier, n.activates)}
	b.node.owner, b.ageNode.owner = b, b
	n.branches = append(n.branches, b)
	return b
}

func (x *lineIndex) tierOf(w *runHeap) *lineTier {
	for _, t := range x.tiers {
		if t.tier == w.share.group.tier {
			return t
		}
	}
	t := &lineTier{tier: w.share.group.tier, pool: x.pool(w.partition.group)}
	x.tiers = append(x.tiers, t)
	return t
}

func (x *lineIndex) pool(group *workerGroup) *slotPool {
	for _, p := range x.pools {
		if p.group == group {
			return p
		}
	}
	p := &slotPool{group: group, at: len(x.pools)}
	x.pools = append(x.pools, p)
	for _, s := range x.tenant.slotsByPosition() {
		p.countSlot(s, +1)
	}
	return p
}

func (q *queueLines) branch(tier *lineTier, activates bool) *queueBranch {
	for _, b := range q.branches {
		if b.tier == tier && b.activates == activates {
			return b
		}
	}
	b := &queueBranch{of: q, tier: tier, activates: activates}
	b.node.owner = b
	q.branches = append(q.branches, b)
	return b
}

// first returns the branch with the queue's next run in the regular order, or nil. The
// queue must have restrictions.
func (q *queueLines) first(elapsed int64) (first *lineBranch) {
	best := leastUrgent
	for _, b := range q.branches {
		if len(b.byAge) == 0 || b.activates && q.queue.active.free(q.queue.MaxActive) == 0 {
			continue
		}
		oldest := b.byAge[0].owner.(*lineBranch)
		e := oldest.first().head()
		key := runSortKey{rank: e.rank(oldest.line.class, oldest.line.within, elapsed), since: e.since, id: e.id}
		if key.before(&best) {
			first, best = oldest, key
		}
	}
	return first
}

// best returns the line with the best standing, or nil.
func (b *queueBranch) best() *lineBranch {
	for len(b.byStanding) > 0 {
		top := b.byStanding[0].owner.(*lineBranch)
		key := top.standing()
		if key == top.node.key {
			return top
		}
		top.node.put(&b.byStanding, key)
	}
	return nil
}

// setAside takes b out of its tier until its queue is unblocked, or one of its lines changes.
func (b *queueBranch) setAside() {
	if q := b.of.queue; q != nil {
		b.node.put(&q.setAside, standing{})
	} else {
		b.node.remove()
	}
}

// reconsider returns b to its tier, if it has a line that may overtake.
func (b *queueBranch) reconsider() {
	if len(b.byStanding) > 0 {
		b.node.lower(&b.tier.queues, b.byStanding[0].key)
	} else {
		b.node.remove()
	}
}

func (b *lineBranch) first() *runHeap         { return b.heaps[0].owner.(*runHeap) }
func (b *lineBranch) position() queuePosition { return b.heaps[0].key.queuePosition }
func (b *lineBranch) pool() *slotPool         { return b.parent.tier.pool }

func (b *lineBranch) standing() standing {
	s := b.heaps[0].key
	s.turn = max(s.since, b.line.lastStart)
	s.held = b.line.heldIn(b.pool())
	return s
}

// heldIn returns how many slots n holds on the workers of p.
func (n *line) heldIn(p *slotPool) int {
	if p.at >= len(n.held) {
		return 0
	}
	return n.held[p.at]
}

// block implements [runStartBlocker]. It keeps b from overtaking until its line changes, and
// does not affect the regular order.
func (b *lineBranch) block(*runHeap) { b.node.remove() }

// unblock reads no run, because a timer may call it after the index was discarded.
func (b *lineBranch) unblock() {
	if len(b.heaps) > 0 && !b.line.excluded(b.pool().group) {
		b.node.lower(&b.parent.byStanding, b.standing())
		b.parent.reconsider()
	}
}

// slotsByPosition returns the tenant's slots in the order that is cheapest to add to an [occupancy].
func (t *tenantState) slotsByPosition() (all []*heldSlot) {
	for s := t.slots; s != nil; s = s.next {
		all = append(all, s)
	}
	slices.SortFunc(all, func(a, b *heldSlot) int { return a.position.compare(b.position) })
	return all
}

func (c *workerGroup) includes(session uint64) bool {
	_, found := slices.BinarySearchFunc(c.workers, session, func(w *workerState, id uint64) int { return cmp.Compare(w.session, id) })
	return found
}
