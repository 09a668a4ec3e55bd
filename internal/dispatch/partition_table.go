package dispatch

import (
	"iter"
	"math/rand/v2"
)

// A partitionTable holds the non-empty partitions. Those of a tenant form a list. Most tenants
// have only one, so the first of each list is left out of the map, whose entries are large.
type partitionTable struct {
	list   []*pendingRunPartition // in no order
	others map[runPartitionKey]*pendingRunPartition
}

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
