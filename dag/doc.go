// Package dag implements a directed acyclic graph that maintains a topological
// order as edges are added and removed.
//
//	g := dag.New()
//	err := g.Connect("export", "clean") // clean depends on export
//	err = g.Connect("clean", "export")  // *dag.CycleError
//
// It is deterministic. A Graph is not safe for concurrent modification.
//
// # Algorithm
//
// Node labels increase along every edge. An edge that violates the order starts a
// search from both ends, alternating and restricted to the labels in between. The
// side that is exhausted first moves past the other end; if the searches meet, the
// edge would form a cycle.
//
// Labels have gaps, and dense ranges are relabeled as in "Two Simplified Algorithms
// for Maintaining Order in a List" (Bender, Cole, Demaine, Farach-Colton, Zito, 2002).
package dag
