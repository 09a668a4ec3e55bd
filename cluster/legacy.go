package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// trimLegacyLog removes the first entry from a log in the legacy format; see
// [store.Legacy].
//
// Legacy entries carry no format marker, so a new member that replayed the log from
// the start would apply them by the wrong rules. Without the first entry it has to
// install a snapshot, which does record the format.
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

// storeBootstrapEntry copies the initial members from the first log entry into
// Storage, so that the migration from the legacy format can delete that entry. It
// is for a Storage that was never flushed. If the log is empty, it resets Storage.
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
