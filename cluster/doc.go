// Package cluster replicates the scheduler's state with Raft, on one node or
// many.
//
// Applications need only [Config] and [Peer], which they pass to
// scheduler.WithCluster, and [Network] to replace TCP. The other names are
// exported for the scheduler's own packages.
//
// A [Node] batches commands into log entries (group commit), applies committed
// entries to a [store.State], flushes that state to [Storage] in the
// background, and tracks leadership. It shields its callers from disk faults
// and from known defects of the Raft library; see DESIGN.md.
//
// A follower never fills Raft's apply queue, so waiting for a flush cannot block
// heartbeats.
//
// # Shutdown
//
// [Node.Shutdown] rejects new calls, gives up leadership, waits for in-flight
// entries, stops Raft, closes the log, and flushes and closes Storage. It is
// idempotent and returns nil if nothing was lost.
//
// # Compatibility
//
// Programs written against a release of this package keep working, and data
// stored by a release opens in every later one. See [docs/compatibility.md].
//
// [docs/compatibility.md]: https://github.com/escapement-go/scheduler/blob/main/docs/compatibility.md
package cluster
