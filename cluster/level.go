package cluster

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// AtLevel reports whether the given data format version is active on this node,
// which may lag behind the leader.
func (n *Node) AtLevel(level uint16) bool {
	return level <= store.Level1 || n.activeLevel() >= level
}

// RequireLevel returns a [store.LevelError] naming feature if the active data format
// version is below level. Before returning that error, a cluster member catches up
// with the leader. Catching up can fail with the errors of [Node.Confirmed].
func (n *Node) RequireLevel(ctx context.Context, level uint16, feature string) error {
	if n.AtLevel(level) {
		return nil
	}
	if n.conns != nil {
		if err := n.awaitBootstrap(ctx); err != nil {
			return err
		}
		if err := n.Confirmed(ctx); err != nil {
			return err
		}
	}
	if active := n.activeLevel(); active < level {
		return &store.LevelError{Feature: feature, Required: level, Active: active}
	}
	return nil
}

func (n *Node) requireCommandLevel(ctx context.Context, cmd store.Command) error {
	level, feature := cmd.RequiredLevel()
	if level < store.Level2 && restoresRecords(&cmd) {
		// An older leader would reject the command or close the connection.
		if size, err := estimateSize(&cmd); err == nil && size > MaxEntryBytes {
			level, feature = store.Level2, "retrying a run with more than 4 MiB of signals and other data"
		}
	}
	return n.RequireLevel(ctx, level, feature)
}

func (n *Node) activeLevel() uint16 { return uint16(n.replica.level.Load()) }

// awaitBootstrap waits until a new cluster's ID and format level have been applied.
func (n *Node) awaitBootstrap(ctx context.Context) error {
	for {
		changed := n.changes.Next()
		if err := n.stopErr(); err != nil || n.replica.meta().Cluster != "" {
			return err
		}
		if err := awaitChange(ctx, changed); err != nil {
			return err
		}
	}
}
