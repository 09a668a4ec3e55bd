package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler/store"
)

// Alone returns the ID of the only node in a backup's configuration, or "" if there
// is more than one. It returns [ErrDamaged] if the configuration is corrupt.
func Alone(configuration []byte) (nodeID string, err error) {
	_, members, err := decodeConfiguration(configuration)
	if err != nil || len(members.Servers) != 1 {
		return "", err
	}
	return string(members.Servers[0].ID), nil
}

// Restored creates an empty Raft log in dir for a Storage that was restored from a
// backup with the given metadata. It returns the Raft configuration to store, with
// nodeID as the only member.
//
// It fails with [ErrConflict] if dir already has a log, or with [ErrDamaged].
func Restored(dir string, meta store.Meta, nodeID string) (configuration []byte, err error) {
	log, err := openLog(dir, nil)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	return RestoredLog(log, meta, nodeID)
}

// RestoredLog lets a node start from a restored backup. It writes the backup's term and
// index to the given Raft log, which must be open and empty. It returns the Raft
// configuration to store, with nodeID as the only member; see [Restored].
func RestoredLog(log LogStore, meta store.Meta, nodeID string) (configuration []byte, err error) {
	last, err := log.LastIndex()
	if err != nil {
		return nil, corruptf("read last index of the log: %v", err)
	}
	if last != 0 {
		return nil, fmt.Errorf("%w: data directory already has a log", ErrConflict)
	}

	// Start in the backup's term, and mark the backup as an installed snapshot so
	// that the empty log is accepted.
	if err := log.SetUint64(termKey, meta.Term); err != nil {
		return nil, fmt.Errorf("write term: %w", err)
	}
	if err := log.SetUint64(installedKey, meta.Index); err != nil {
		return nil, fmt.Errorf("write snapshot index to the log: %w", err)
	}

	server := raft.Server{ID: raft.ServerID(nodeID), Address: raft.ServerAddress(nodeID), Suffrage: raft.Voter}
	return encodeConfiguration(meta.Index, raft.Configuration{Servers: []raft.Server{server}}), nil
}

// termKey is Raft's stable store key for the current term.
var termKey = []byte("CurrentTerm")
