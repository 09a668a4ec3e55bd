package dag

import "slices"

// Levels groups the nodes by the length of their longest dependency chain. Nodes
// within a level are independent and in topological order.
func (g *Graph) Levels() [][]string {
	var levels [][]string
	depth := make([]int, len(g.names))
	for n := g.order[root].next; n != root; n = g.order[n].next {
		for _, from := range g.in[n] {
			depth[n] = max(depth[n], depth[from]+1)
		}
		if depth[n] == len(levels) {
			levels = append(levels, nil)
		}
		levels[depth[n]] = append(levels[depth[n]], g.names[n])
	}
	return levels
}

// Critical returns the critical path, whose nodes have the greatest total weight, and
// that total. Weights must not be negative. Ties go to the path that ends first in
// topological order.
func (g *Graph) Critical(weight func(name string) int64) (path []string, total int64) {
	sum := make([]int64, len(g.names)) // of the heaviest path that ends at the node
	prev := make([]int32, len(g.names))
	end := int32(root)
	for n := g.order[root].next; n != root; n = g.order[n].next {
		for _, from := range g.in[n] {
			if prev[n] == root || sum[from] > sum[prev[n]] {
				prev[n] = from
			}
		}
		sum[n] = sum[prev[n]] + weight(g.names[n])
		if end == root || sum[n] > sum[end] {
			end = n
		}
	}

	total = sum[end]
	for n := end; n != root; n = prev[n] {
		path = append(path, g.names[n])
	}
	slices.Reverse(path)
	return path, total
}

// Downstream returns a node's transitive dependents in topological order.
func (g *Graph) Downstream(name string) []string {
	start := g.ids[name]
	if start == root {
		return nil
	}

	reached := make([]bool, len(g.names))
	reached[start] = true
	var list []string
	for n := g.order[start].next; n != root; n = g.order[n].next {
		if slices.ContainsFunc(g.in[n], func(from int32) bool { return reached[from] }) {
			reached[n] = true
			list = append(list, g.names[n])
		}
	}
	return list
}
