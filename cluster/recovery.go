package cluster

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"path/filepath"
	"strings"

	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/store"
)

// ReadLog yields the entries after at.Index in a stopped node's Raft log, committed or
// not. It fails with [ErrDamaged] if the log does not continue from that position.
//
// ReadLog can modify the log. A crash while installing a snapshot can leave an obsolete
// log behind. Like [Open], ReadLog first deletes all entries of such a log.
func ReadLog(log LogStore, at store.Meta) iter.Seq2[store.Entry, error] {
	return func(yield func(store.Entry, error) bool) {
		g, err := newFaultHandlingLogStore(log, DefaultTrailingBytes)
		if err == nil {
			err = g.checkConsistency(flushedLogPosition{index: at.Index, term: at.Term}, at.Index)
		}
		var last uint64
		if err == nil {
			last, err = log.LastIndex()
		}
		if err != nil {
			yield(store.Entry{}, err)
			return
		}

		for index := at.Index + 1; index <= last; index++ {
			e, err := readEntry(log, index)
			if !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// LogContains takes a state's metadata and reports whether log holds the last batch of
// commands applied to that state. It compares timestamps, because an unrelated
// cluster's log can have the same index and term.
func LogContains(log LogStore, at store.Meta) bool {
	wall, ok := timestampAt(log, at.Index)
	return ok && wall == at.Wall
}

// LogContradicts reports whether log holds a different batch of commands than the last
// one applied to a state. It returns false if that part of the log is missing or unreadable.
func LogContradicts(log LogStore, at store.Meta) bool {
	wall, ok := timestampAt(log, at.Index)
	return ok && wall != at.Wall
}

// timestampAt returns the timestamp of the last batch of commands up to an index.
func timestampAt(log LogStore, index uint64) (wall int64, ok bool) {
	for ; index > 0; index-- {
		if e, err := readEntry(log, index); err != nil || len(e.Data) > 0 {
			return e.Wall(), err == nil
		}
	}
	return 0, false
}

// A recovered cluster has a new ID, so the old members cannot join it. They
// could still form a quorum among themselves and execute every run a second
// time. To prevent that, the recovered node tells each old member that dials it
// to halt, and that member records the fact so that a restart does not undo it.
const (
	recoveredFile = "recovered-from" // lists the IDs of the replaced clusters
	fencedFile    = "fenced"         // holds the reason
)

// FenceCluster records that the restored data directory dir replaces the given
// cluster. Any member of that cluster that later connects to the restored node
// halts permanently. Clusters recorded by earlier calls stay recorded.
func FenceCluster(dir, clusterID string) error {
	ids, err := readReplacedClusters(dir)
	if err != nil {
		return err
	}
	return disk.WriteFile(filepath.Join(dir, recoveredFile), strings.NewReader(strings.Join(append(ids, clusterID), "\n")+"\n"))
}

func readReplacedClusters(dir string) ([]string, error) {
	ids, err := os.ReadFile(filepath.Join(dir, recoveredFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return strings.Fields(string(ids)), err
}

// loadFences returns [ErrNotMember] if disaster recovery replaced this node's
// cluster with a new one. Otherwise it loads the IDs of the clusters that this
// node's cluster replaced, so that their connections can be rejected.
func (n *Node) loadFences() (err error) {
	if n.cfg.Dir == "" {
		return nil
	}
	if reason, err := os.ReadFile(filepath.Join(n.cfg.Dir, fencedFile)); err == nil {
		return fencedError(string(reason))
	}

	n.replacedClusters, err = readReplacedClusters(n.cfg.Dir)
	return err
}

// fence permanently halts this node after disaster recovery has replaced its cluster.
func (n *Node) fence(reason string) {
	n.fenceOnce.Do(func() {
		err := fencedError(reason)
		if n.cfg.Dir != "" {
			err = errors.Join(err, disk.WriteFile(filepath.Join(n.cfg.Dir, fencedFile), strings.NewReader(reason)))
		}
		_ = n.haltState.halt(err) // the supervisor steps down
	})
}

func fencedError(reason string) error {
	return fmt.Errorf("%w: %s; %s", ErrNotMember, reason, rejoinHint)
}

// rejoinHint tells a former member how to return to its cluster.
const rejoinHint = "to rejoin, start it with an empty data directory and with --cluster-join or --cluster-peers (in Go, Join or Peers) naming a current member, because without them it creates a second cluster"

// beforeBootstrap calls Setup.BeforeBootstrap if the node has no data, and loads
// any state that the hook restored.
func (n *Node) beforeBootstrap(ctx context.Context) (restored bool, err error) {
	if n.cfg.BeforeBootstrap == nil || n.Applied() > 0 {
		return false, nil
	}
	log, err := n.supervisor.log.open()
	if err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	if empty, err := isEmpty(log); !empty {
		return false, err
	}

	n.availability.clear()
	n.flusher.lock()
	defer n.flusher.unlock()
	if err := n.cfg.BeforeBootstrap(ctx, log); err != nil {
		return false, err
	}
	err = n.flusher.load()
	return n.Applied() > 0, err
}
