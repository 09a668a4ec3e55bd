// Package objstore streams snapshots and the Raft log to an object store, and
// restores from it.
//
// Each leader term writes its own stream, a directory with a unique name. No two
// processes write to one stream, and only its heartbeat and the version in its manifest
// change. The store thus needs neither locks nor conditional writes, only consistent listings:
//
//	LINEAGE-STARTED-RANDOM/stream.json
//	LINEAGE-STARTED-RANDOM/heartbeat.json
//	LINEAGE-STARTED-RANDOM/snapshots/CREATED-INDEX-WALL.zst
//	LINEAGE-STARTED-RANDOM/snapshots/CREATED-INDEX-WALL-SIZE.index
//	LINEAGE-STARTED-RANDOM/log/ORDER-FIRST-LAST-WALL.s2
//	LINEAGE-STARTED-RANDOM.hold
//	LINEAGE.parts/NAME-LINEAGE-STARTED-RANDOM
//
// A snapshot is either self-contained or an index of parts, which outlive the stream that
// uploaded them; see parts.go. With a key, self-contained snapshots, parts and chunks are age
// files. Manifests, indexes and heartbeats never are.
//
// A lineage is a cluster and all clusters restored from it. Times are Unix ns, and
// WALL is the timestamp of the last entry included. ORDER is the complement of
// LAST, so that listings return the newest chunk of the log first.
//
// If the leader's log contains the end of an earlier stream, the new stream names
// it as its parent and continues without a snapshot. A restore follows the parents
// back to a snapshot. Copies of one data directory therefore fork into separate
// streams, and their entries are never mixed.
//
// Each stream is a [backup.Branch] with one [backup.Series]. Package backup decides which one a
// leader continues, which are current or held, and which objects to delete. A long term is split
// into several streams, to limit the versions of one heartbeat.
package objstore
