package dag

import (
	"iter"
	"slices"
	"strings"
)

// A Graph is a directed acyclic graph of named nodes, in which an edge from a to b
// means that b depends on a. Create one with [New].
type Graph struct {
	ids   map[string]int32
	names []string
	out   [][]int32        // dependents
	in    [][]int32        // dependencies
	order []topoOrderEntry // topological order, as a circular list through root
	free  []int32          // indexes of removed nodes

	round   uint32 // current search number
	forward []int32
	back    []int32
}

// root is the index of a dummy node that marks both ends of the linked list holding the
// topological order.
const root = 0

// New returns an empty graph.
func New() *Graph {
	return &Graph{
		ids: make(map[string]int32), names: make([]string, 1), out: make([][]int32, 1), in: make([][]int32, 1),
		order: make([]topoOrderEntry, 1),
	}
}

// A CycleError reports the cycle that new edges would form.
type CycleError struct {
	Path []string // in edge order; the first node is repeated at the end
}

// Error lists the nodes of the cycle in edge order.
func (e *CycleError) Error() string { return "cycle: " + strings.Join(e.Path, " → ") }

// Len returns the number of nodes.
func (g *Graph) Len() int { return len(g.ids) }

// Has reports whether there is a node of this name.
func (g *Graph) Has(name string) bool { return g.ids[name] != root }

// Add creates a node unless it exists. [Graph.Connect] also creates missing nodes.
func (g *Graph) Add(name string) { g.add(name) }

func (g *Graph) add(name string) int32 {
	if n := g.ids[name]; n != root {
		return n
	}

	n := int32(len(g.names))
	if last := len(g.free) - 1; last >= 0 {
		n, g.free = g.free[last], g.free[:last]
		g.names[n] = name
	} else {
		g.names, g.out, g.in = append(g.names, name), append(g.out, nil), append(g.in, nil)
		g.order = append(g.order, topoOrderEntry{})
	}
	g.ids[name] = n

	g.insert(g.order[root].prev, []int32{n})
	return n
}

// Remove deletes the named node and its edges. It does nothing if there is no such
// node. The cost is linear in the number of edges that the node's neighbors have.
func (g *Graph) Remove(name string) {
	n := g.ids[name]
	if n == root {
		return
	}

	for _, to := range g.out[n] {
		g.in[to] = without(g.in[to], n)
	}
	for _, from := range g.in[n] {
		g.out[from] = without(g.out[from], n)
	}
	g.unlink(n)

	delete(g.ids, name)
	g.names[n], g.out[n], g.in[n] = "", nil, nil
	g.free = append(g.free, n)
}

// Connect adds an edge, creating missing nodes and ignoring duplicates. If the edge
// would form a cycle, it returns the shortest one as a [*CycleError] and leaves the
// graph unchanged.
func (g *Graph) Connect(from, to string) error {
	if from == to {
		return &CycleError{Path: []string{from, to}}
	}
	a, b := g.add(from), g.add(to) // only existing nodes can close a cycle
	if g.connected(a, b) {
		return nil
	}

	if g.order[a].label > g.order[b].label && !g.reorder(a, b) {
		last := g.order[a].label // every path to a has only lower labels
		back := g.shortestPath(b, a, func(n int32) bool { return g.order[n].label <= last })
		return &CycleError{Path: append([]string{from}, g.nodeNames(back)...)}
	}
	g.out[a], g.in[b] = append(g.out[a], b), append(g.in[b], a)
	return nil
}

// Disconnect removes an edge, if it exists, in time linear in the degrees of its two nodes.
func (g *Graph) Disconnect(from, to string) {
	a, b := g.ids[from], g.ids[to]
	if a != root && b != root && g.connected(a, b) {
		g.out[a], g.in[b] = without(g.out[a], b), without(g.in[b], a)
	}
}

// connected reports whether the edge from a to b exists. It scans the shorter
// adjacency list, so building a large fan-out takes linear time.
func (g *Graph) connected(a, b int32) bool {
	if len(g.in[b]) < len(g.out[a]) {
		return slices.Contains(g.in[b], a)
	}
	return slices.Contains(g.out[a], b)
}

func without(list []int32, n int32) []int32 {
	at := slices.Index(list, n)
	return slices.Delete(list, at, at+1)
}

// Edges yields all edges, in topological order of their From nodes.
func (g *Graph) Edges() iter.Seq[Edge] {
	return func(yield func(Edge) bool) {
		for n := g.order[root].next; n != root; n = g.order[n].next {
			for _, to := range g.out[n] {
				if !yield(Edge{g.names[n], g.names[to]}) {
					return
				}
			}
		}
	}
}

// Order yields the nodes in topological order.
func (g *Graph) Order() iter.Seq[string] {
	return func(yield func(string) bool) {
		for n := g.order[root].next; n != root; n = g.order[n].next {
			if !yield(g.names[n]) {
				return
			}
		}
	}
}

// Before reports in O(1) whether a precedes b in the topological order. It is false
// if either is missing.
func (g *Graph) Before(a, b string) bool {
	m, n := g.ids[a], g.ids[b]
	return m != root && n != root && g.order[m].label < g.order[n].label
}

// Needs yields a node's direct dependencies in insertion order.
func (g *Graph) Needs(name string) iter.Seq[string] { return g.neighbors(g.in[g.ids[name]]) }

// NeededBy yields a node's direct dependents in insertion order.
func (g *Graph) NeededBy(name string) iter.Seq[string] { return g.neighbors(g.out[g.ids[name]]) }

func (g *Graph) neighbors(list []int32) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, n := range list {
			if !yield(g.names[n]) {
				return
			}
		}
	}
}
