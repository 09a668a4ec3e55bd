package dag

import "slices"

// An Edge is a dependency between two nodes: node To depends on node From.
type Edge struct{ From, To string }

// Build adds edges and reorders the graph in O(V + E), which is faster than many
// calls to [Graph.Connect]. Duplicate edges are ignored. If they would form a
// cycle, it returns a [*CycleError] and leaves the graph unchanged.
func (g *Graph) Build(edges []Edge) error {
	next := g.with(edges)
	order := next.kahn()
	if len(order) < next.Len() {
		return &CycleError{Path: next.cycle(order)}
	}

	next.order = slices.Repeat([]topoOrderEntry{{}}, len(next.names))
	next.insert(root, order)
	*g = *next
	return nil
}

// with returns a copy of the graph with the edges added. Its topological order is
// not valid yet.
func (g *Graph) with(edges []Edge) *Graph {
	n := New()
	grow := min(len(edges), 1<<20)
	n.names, n.out, n.in = slices.Grow(n.names, g.Len()+grow), slices.Grow(n.out, g.Len()+grow), slices.Grow(n.in, g.Len()+grow)

	// Add existing nodes first to preserve their order where possible.
	id := func(name string) int32 {
		if have := n.ids[name]; have != root {
			return have
		}
		at := int32(len(n.names))
		n.names, n.out, n.in = append(n.names, name), append(n.out, nil), append(n.in, nil)
		n.ids[name] = at
		return at
	}
	for name := range g.Order() {
		id(name)
	}
	for e := range g.Edges() {
		a, b := id(e.From), id(e.To)
		n.out[a], n.in[b] = append(n.out[a], b), append(n.in[b], a)
	}
	for _, e := range edges {
		if a, b := id(e.From), id(e.To); !n.connected(a, b) {
			n.out[a], n.in[b] = append(n.out[a], b), append(n.in[b], a)
		}
	}
	return n
}

// kahn returns the nodes in topological order, omitting cycles and their dependents.
func (g *Graph) kahn() []int32 {
	waits := make([]int32, len(g.names)) // remaining in-degree
	order := make([]int32, 0, len(g.names))
	for n := int32(1); n < int32(len(g.names)); n++ {
		if waits[n] = int32(len(g.in[n])); waits[n] == 0 {
			order = append(order, n)
		}
	}
	for i := 0; i < len(order); i++ {
		for _, to := range g.out[order[i]] {
			if waits[to]--; waits[to] == 0 {
				order = append(order, to)
			}
		}
	}
	return order
}

// cycle finds a cycle to report after a topological sort has failed. order holds
// the nodes that could be sorted. Among the rest, it picks a node that lies on a
// cycle and returns the shortest cycle through that node.
func (g *Graph) cycle(order []int32) []string {
	out := make([]bool, len(g.names))
	for _, n := range order {
		out[n] = true
	}
	left := int32(slices.Index(out[1:], false) + 1)

	// Every remaining node has a remaining predecessor, so walking backward reaches
	// a cycle.
	seen := make(map[int32]bool)
	for n := left; ; {
		if seen[n] {
			left = n
			break
		}
		seen[n] = true
		n = g.in[n][slices.IndexFunc(g.in[n], func(from int32) bool { return !out[from] })]
	}

	var best []int32
	for _, from := range g.in[left] {
		if path := g.search(left, from, func(n int32) bool { return !out[n] }); path != nil && (best == nil || len(path) < len(best)) {
			best = path
		}
	}
	return g.named(append(best, left))
}
