package dispatch

import (
	"cmp"
	"iter"
	"math/rand/v2"
	"slices"
)

// A partitionTable holds the non-empty partitions. Those of a tenant form a list. Most tenants
// have only one, so the first of each list is left out of the map, whose entries are large.
type partitionTable struct {
	list   []*pendingRunPartition // in no order
	others map[runPartitionKey]*pendingRunPartition

	bounds []*int // of the open cursors
}

// A partitionCursor iterates over a [partitionTable] that changes meanwhile. It has yet
// to visit list[next:end], and a removal keeps the other partitions on their side of both bounds.
type partitionCursor struct{ next, end int }

func (m *partitionTable) len() int { return len(m.list) }

// get returns a partition of t, or nil. t may be nil.
func (m *partitionTable) get(t *tenantState, at runPartitionKey) *pendingRunPartition {
	switch {
	case t == nil || t.firstPartition == nil:
		return nil
	case t.firstPartition.at == at:
		return t.firstPartition
	}
	return m.others[at]
}

func (m *partitionTable) add(p *pendingRunPartition) {
	p.index = len(m.list)
	m.list = append(m.list, p)

	first := p.tenant.firstPartition
	if first == nil {
		p.tenant.firstPartition = p
		return
	}
	p.prev, p.next, first.next = first, first.next, p
	if p.next != nil {
		p.next.prev = p
	}
	if m.others == nil {
		m.others = make(map[runPartitionKey]*pendingRunPartition)
	}
	m.others[p.at] = p
}

func (m *partitionTable) remove(p *pendingRunPartition) {
	if len(m.bounds) > 0 {
		m.movePastCursors(p)
	}
	end := len(m.list) - 1
	last := m.list[end]
	m.list[p.index], last.index = last, p.index
	m.list[end] = nil
	m.list = m.list[:end]

	if p.next != nil {
		p.next.prev = p.prev
	}
	switch {
	case p.prev != nil:
		p.prev.next = p.next
		delete(m.others, p.at)
	case p.next != nil:
		p.tenant.firstPartition = p.next
		delete(m.others, p.next.at)
	default:
		p.tenant.firstPartition, p.tenant.severalLines = nil, false
	}
	p.prev, p.next = nil, nil
}

// movePastCursors moves p behind all bounds, where the last partition can take its place.
func (m *partitionTable) movePastCursors(p *pendingRunPartition) {
	slices.SortFunc(m.bounds, func(a, b *int) int { return cmp.Compare(*a, *b) })
	for _, bound := range m.bounds {
		if p.index < *bound {
			*bound--
			other := m.list[*bound]
			m.list[p.index], m.list[*bound] = other, p
			other.index, p.index = p.index, *bound
		}
	}
}

func (m *partitionTable) openCursor() *partitionCursor {
	c := &partitionCursor{end: len(m.list)}
	m.bounds = append(m.bounds, &c.next, &c.end)
	return c
}

// advance returns the next partition of c, or nil.
func (m *partitionTable) advance(c *partitionCursor) *pendingRunPartition {
	if c.next == c.end {
		return nil
	}
	c.next++
	return m.list[c.next-1]
}

func (m *partitionTable) closeCursor(c *partitionCursor) {
	m.bounds = slices.DeleteFunc(m.bounds, func(bound *int) bool { return bound == &c.next || bound == &c.end })
}

// all yields the partitions in no order. None may be added or removed meanwhile.
func (m *partitionTable) all() iter.Seq2[runPartitionKey, *pendingRunPartition] {
	return m.sample(len(m.list))
}

// sample is like all, but yields a random selection if there are more than n partitions.
func (m *partitionTable) sample(n int) iter.Seq2[runPartitionKey, *pendingRunPartition] {
	return func(yield func(runPartitionKey, *pendingRunPartition) bool) {
		for i := range min(n, len(m.list)) {
			p := m.list[i]
			if n < len(m.list) {
				p = m.list[rand.IntN(len(m.list))]
			}
			if !yield(p.at, p) {
				return
			}
		}
	}
}

// allPartitions yields the tenant's partitions in no order.
func (t *tenantState) allPartitions() iter.Seq[*pendingRunPartition] {
	return func(yield func(*pendingRunPartition) bool) {
		for p := t.firstPartition; p != nil; p = p.next {
			if !yield(p) {
				return
			}
		}
	}
}
