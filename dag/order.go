package dag

import (
	"cmp"
	"slices"
)

// A topoOrderEntry is a node's element in the topologically ordered linked list.
type topoOrderEntry struct {
	label      uint64 // increases in topological order
	next, prev int32
	seen       uint32 // last search to visit the node: 2 × round forward, 2 × round + 1 backward
}

const (
	labelBits = 62
	// labelGap separates the labels of appended nodes.
	labelGap = 1 << 32
)

// reorder updates the topological order so that a precedes b. It returns false if a
// is reachable from b, which makes that impossible.
func (g *Graph) reorder(a, b int32) bool {
	// Clear the marks before the counter wraps.
	if g.round++; g.round == 1<<31 {
		for i := range g.order {
			g.order[i].seen = 0
		}
		g.round = 1
	}
	forward, back := 2*g.round, 2*g.round+1
	first, last := g.order[b].label, g.order[a].label

	fs, bs := append(g.forward[:0], b), append(g.back[:0], a)
	g.order[b].seen, g.order[a].seen = forward, back
	defer func() { g.forward, g.back = fs, bs }() // reuse the buffers

	// Current node and edge index of the forward and backward searches.
	var f, fe, k, ke int
	for {
		for fe == len(g.out[fs[f]]) {
			if f, fe = f+1, 0; f == len(fs) {
				g.move(fs, a)
				return true
			}
		}
		n := g.out[fs[f]][fe]
		fe++
		switch p := &g.order[n]; {
		case p.seen == back:
			return false
		case p.seen != forward && p.label < last:
			p.seen = forward
			fs = append(fs, n)
		}

		for ke == len(g.in[bs[k]]) {
			if k, ke = k+1, 0; k == len(bs) {
				g.move(bs, g.order[b].prev)
				return true
			}
		}
		n = g.in[bs[k]][ke]
		ke++
		switch p := &g.order[n]; {
		case p.seen == forward:
			return false
		case p.seen != back && p.label > first:
			p.seen = back
			bs = append(bs, n)
		}
	}
}

// shortestPath returns the shortest path between two nodes, including both ends, or nil
// if there is none. It visits only nodes for which wanted returns true.
func (g *Graph) shortestPath(from, to int32, wanted func(int32) bool) []int32 {
	prev := map[int32]int32{from: root}
	for queue := []int32{from}; len(queue) > 0; queue = queue[1:] {
		n := queue[0]
		if n == to {
			var path []int32
			for ; n != root; n = prev[n] {
				path = append(path, n)
			}
			slices.Reverse(path)
			return path
		}
		for _, next := range g.out[n] {
			if _, seen := prev[next]; !seen && wanted(next) {
				prev[next] = n
				queue = append(queue, next)
			}
		}
	}
	return nil
}

func (g *Graph) nodeNames(nodes []int32) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = g.names[n]
	}
	return names
}

// move repositions nodes in the topological order so that they directly follow the
// given node. Their order relative to each other is unchanged.
func (g *Graph) move(nodes []int32, after int32) {
	slices.SortFunc(nodes, func(a, b int32) int { return cmp.Compare(g.order[a].label, g.order[b].label) })
	for _, n := range nodes {
		g.unlink(n)
	}
	g.insert(after, nodes)
}

func (g *Graph) unlink(n int32) {
	p := g.order[n]
	g.order[p.prev].next, g.order[p.next].prev = p.next, p.prev
}

// insert adds nodes to the topological order, directly after the given node. Each
// gets a label, an integer sort key that lets positions be compared in O(1).
func (g *Graph) insert(after int32, nodes []int32) {
	if len(nodes) == 0 {
		return
	}
	before := g.order[after].next
	at := after
	for _, n := range nodes {
		g.order[n].prev, g.order[at].next = at, n
		at = n
	}
	g.order[at].next, g.order[before].prev = before, at

	from, to := g.order[after].label, g.labelBefore(before)
	span := to - from
	if before == root { // leave space for later appends
		span = min(span, labelGap*uint64(len(nodes)+1))
	}
	if step := span / uint64(len(nodes)+1); step > 0 {
		g.spread(nodes[0], len(nodes), from+step, step)
		return
	}
	g.relabel(after, before, len(nodes))
}

// labelBefore returns the exclusive upper limit for the label (sort key) of a node
// inserted just before node n. Normally that is the label of node n. If n is root, the
// dummy node that ends the list, the limit is the end of the label range.
func (g *Graph) labelBefore(n int32) uint64 {
	if n == root {
		return 1 << labelBits
	}
	return g.order[n].label
}

// relabel assigns labels (integer sort keys) to n new nodes when too few are free
// between their neighbors. It widens the surrounding label range until that is sparse
// enough, then spaces the range's nodes evenly. Larger ranges must be sparser, which
// keeps the amortized cost logarithmic.
func (g *Graph) relabel(after, before int32, n int) {
	const sparsity = 1.3
	near := g.order[after].label
	limit := 1.0
	for bits := 1; ; bits++ {
		limit *= 2 / sparsity
		first := near &^ (1<<bits - 1)
		for after != root && g.order[after].label >= first {
			after = g.order[after].prev
			n++
		}
		for before != root && g.order[before].label < first+1<<bits {
			before = g.order[before].next
			n++
		}

		if step := (uint64(1)<<bits - 1) / uint64(n+1); bits == labelBits || float64(n) <= limit && step > 0 {
			g.spread(g.order[after].next, n, first+step, step)
			return
		}
	}
}

// spread assigns evenly spaced labels (sort keys) to n consecutive nodes in the
// topological order. The first node, from, gets the given label. Each following
// node's label is step higher than the one before.
func (g *Graph) spread(from int32, n int, label, step uint64) {
	for range n {
		g.order[from].label = label
		from, label = g.order[from].next, label+step
	}
}
