// Package site connects a cluster, the site, to another, its hub, as one remote worker.
//
// The hub decides where a run goes, and the site then owns it until it reports. No timeout
// ends a site's lease, so a run is never held by two sites.
//
//	Link (the site's leader)                        Hub (any node)
//	commit the next epoch
//	│── open: name, cluster ID, epoch, tasks ──────▶│ bind the name, or refuse
//	│── attach: stored leases ─────────────────────▶│
//	│◀─ assign: missing, canceled and new runs ─────│
//	commit each lease with its copy
//	│── outcome and log tail ──────────────────────▶│ finish the run
//	delete the lease
//
// # Invariants
//
//   - A lease and its copy are committed together, and the lease is deleted only after the
//     hub has acknowledged its report and log. Everything else is rebuilt on each connection.
//   - An at-most-once run gets its copy only after the site has reserved the lease and the
//     hub has recorded that claim, so a site that was restored since cannot start it again.
//   - Any message may be repeated or delayed. An assignment that finds its copy gets that
//     copy's outcome, unless the hub has retried the run since.
//   - A request to cancel is the same assignment with a reason. At the hub the run stays
//     leased, so its keys, limits and workflow cleanup wait without further machinery.
//   - A lease that the hub does not list is not canceled, since the hub may have been
//     restored. Only the record of a removal stops a site's work.
//   - The hub stores a deletion with the removal of its own run, and repeats it in each status
//     exchange until the site confirms it. It reaches only copies of the hub's runs.
//   - Clocks affect only the times in reports.
//
// The link uses the frames of package session, but not its client, whose purpose is to
// stop work when the connection is lost.
package site
