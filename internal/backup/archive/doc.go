// Package archive stores the Raft log between backups, for point-in-time recovery.
//
// Each cluster has a subdirectory, named by a prefix of its ID and shared by its
// nodes. File names hold the time, log index and node:
//
//	7f3a9c21/20261019T030000Z-1234567-a.backup   backup
//	7f3a9c21/a.parts/                            data of incremental backups; see package parts
//	7f3a9c21/20261019T020411Z-1230001-a.log      segment
//	7f3a9c21/a.heartbeat, a.writer, hold, ...    written by package backup
//	7f3a9c21.branch2/                            written by a data directory whose log differs
//
// A segment holds a state snapshot at its index and the entries that follow, so that
// rebuilding any time needs only a short replay. Only a node's newest segment
// grows; the rest are immutable. Entries are identical on all nodes, so readers
// fill one node's gaps from another's segments.
//
// A [Writer] writes one node's segments. [Open] reads an archive.
package archive
