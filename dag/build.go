package dag

import "slices"

// An Edge is a dependency between two nodes: node To depends on node From.
type Edge struct{ From, To string }

// Build adds edges and reorders the graph in O(V + E), which is faster than many
// calls to [Graph.Connect]. Duplicate edges are ignored. If the new edges would form
// a cycle, it returns a [*CycleError] and leaves the graph unchanged.
func (g *Graph) Build(edges []Edge) error {
	next := g.withEdges(edges)
	order := next.topoSort()
	if len(order) < next.Len() {
		return &CycleError{Path: next.findCycle(order)}
	}

	next.order = make([]topoOrderEntry, len(next.names))
	next.insert(root, order)
	*g = *next
	return nil
}

// withEdges returns a copy of the graph with the edges added. Its topological order is
// not valid yet.
func (g *Graph) withEdges(edges []Edge) *Graph {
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

// topoSort returns the nodes in topological order, omitting cycles and their dependents.
func (g *Graph) topoSort() []int32 {
	inDegree := make([]int32, len(g.names)) // remaining in-degree
	order := make([]int32, 0, len(g.names))
	for n := int32(1); n < int32(len(g.names)); n++ {
		if inDegree[n] = int32(len(g.in[n])); inDegree[n] == 0 {
			order = append(order, n)
		}
	}
	for i := 0; i < len(order); i++ {
		for _, to := range g.out[order[i]] {
			if inDegree[to]--; inDegree[to] == 0 {
				order = append(order, to)
			}
		}
	}
	return order
}

// findCycle finds a cycle to report after a topological sort has failed. order holds
// the nodes that could be sorted. Among the rest, it picks a node that lies on a
// cycle and returns the shortest cycle through that node.
func (g *Graph) findCycle(order []int32) []string {
	sorted := make([]bool, len(g.names))
	for _, n := range order {
		sorted[n] = true
	}
	start := int32(slices.Index(sorted[1:], false) + 1)

	// Every remaining node has a remaining predecessor, so walking backward reaches
	// a cycle.
	seen := make(map[int32]bool)
	for !seen[start] {
		seen[start] = true
		start = g.in[start][slices.IndexFunc(g.in[start], func(from int32) bool { return !sorted[from] })]
	}

	var best []int32
	for _, from := range g.in[start] {
		if path := g.shortestPath(start, from, func(n int32) bool { return !sorted[n] }); path != nil && (best == nil || len(path) < len(best)) {
			best = path
		}
	}
	return g.nodeNames(append(best, start))
}
