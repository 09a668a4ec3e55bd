package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// trimLegacyLog deletes entry 1 from a Raft log written by the first release; see
// [store.Legacy]. This forces new members to start from a snapshot instead of
// replaying the log.
//
// Replay would be unsafe. The old entries do not state their format, so a new member
// would apply them by the wrong rules. A snapshot does state its format.
func (n *Node) trimLegacyLog() (err error) {
	if n.replica.meta().Legacy == nil {
		return nil
	}
	log, err := n.supervisor.log.open()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()

	first, err := log.FirstIndex()
	if err != nil || first > 1 {
		return err
	}
	last, err := log.LastIndex()
	if err != nil {
		return err
	}
	if n.Applied() == 0 {
		if err := n.storeBootstrapEntry(log, last == 0); err != nil {
			return err
		}
	}

	switch last {
	case 0:
		return nil
	case 1: // Storage will be ahead of an empty log
		if err := log.SetUint64(installedKey, 1); err != nil {
			return err
		}
	}
	return log.DeleteRange(1, 1)
}

// storeBootstrapEntry preserves the cluster's initial member list before
// [Node.trimLegacyLog] deletes the first Raft log entry, which holds that list. It copies
// the list to [Storage], the database of applied state. Call it only if no entry has been
// applied yet. If the log is empty, it resets the stored [store.Meta] to its zero value.
func (n *Node) storeBootstrapEntry(log LogStore, empty bool) error {
	var flush store.Flush
	var members []byte
	if !empty {
		var entry raft.Log
		if err := log.GetLog(1, &entry); err != nil {
			return err
		}
		if entry.Type != raft.LogConfiguration {
			return fmt.Errorf("%w: the first log entry is not a configuration", ErrDamaged)
		}
		flush.Meta = *n.replica.meta()
		flush.Meta.Index, flush.Meta.Term = entry.Index, entry.Term
		members = encodeConfiguration(entry.Index, raft.DecodeConfiguration(entry.Data))
	}

	if err := n.cfg.Storage.Commit(&flush, members); err != nil {
		return err
	}
	return n.flusher.load()
}

// finishMigration commits the entry that ends the migration from the legacy format.
// A new leader calls it after applying all earlier entries and before proposing anything.
func (n *Node) finishMigration(inst *raftInstance) error {
	meta := n.replica.meta()
	if meta.Legacy == nil {
		return nil
	}
	data, err := store.EncodeBatch(nil, meta.Legacy.FinalEntry(*meta))
	if err != nil {
		return err
	}

	entry := raft.Log{Data: data, Extensions: checksum(data)}
	if err := inst.await(n.ctx, func() raft.Future { return inst.raft.ApplyLog(entry, 0) }); err != nil {
		return err
	}
	n.log.Info("migrated data from an earlier release", keyIndex, n.Applied())
	return nil
}
