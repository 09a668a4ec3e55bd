// Package cluster knows who agrees: it turns commands into entries of a Raft log and entries into the state, on one
// node or on several.
//
// A [Node] gathers commands into entries (group commit), applies what is committed to a [store.State], writes the state
// to a [Storage] a little later, and follows leadership. No package that uses it knows that there is Raft. It trusts
// Raft's library as little as the disk: see DESIGN.md beside this file.
//
// # Shutting down
//
// [Node.Shutdown] refuses new calls, ends leading, waits for the entries in flight, shuts raft down, closes the log,
// writes what Storage lacks, and closes Storage. It may be called again, and nil means that nothing was lost.
//
// # Compatibility
//
// Programs written against a release of this package keep working, and data
// stored by a release opens in every later one. See docs/compatibility.md.
package cluster
