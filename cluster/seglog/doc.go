// Package seglog stores a Raft log in preallocated segment files, so that an append
// costs one write and one fdatasync.
//
// [Log] implements raft.LogStore, raft.StableStore and raft.MonotonicLogStore, with
// these guarantees:
//
//   - StoreLogs, Set and DeleteRange survive power loss once they return nil. If
//     they fail or are interrupted, they take effect completely or not at all.
//   - Reads return the stored data or a [CorruptError]. Open and GetLog both verify
//     checksums.
//   - After a failed write or sync, writes return [ErrPoisoned] until the log is reopened.
//
// It assumes that a successful sync is durable and that 512-byte sector writes are
// atomic. DESIGN.md describes the format and how torn writes are distinguished from
// corruption.
package seglog
