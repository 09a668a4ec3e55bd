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

// RequireLevel returns a [store.LevelError] naming the feature unless the given
// data format version is active. Before rejecting, a cluster member catches up with
// the leader, so it can also return the errors of [Node.Confirmed].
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

// requireCommandLevel is like RequireLevel, for the features that cmd uses.
func (n *Node) requireCommandLevel(ctx context.Context, cmd store.Command) error {
	level, feature := cmd.RequiredLevel()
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
