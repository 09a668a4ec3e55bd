package cluster

import (
	"context"

	"github.com/escapement-go/scheduler/store"
)

// AtLevel reports whether the given format level is active in this node's
// replica, which may lag behind the leader. It takes the state's read lock, so
// hooks must use the AtLevel method of the state they are given instead.
func (n *Node) AtLevel(level uint16) bool {
	return level <= store.Level1 || n.activeLevel() >= level
}

// RequireLevel returns a [store.LevelError] naming the feature unless the given
// format level is active. Before rejecting, a cluster member catches up with the
// leader, so it can also return the errors of [Node.Confirmed].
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

func (n *Node) activeLevel() (level uint16) {
	n.View(func(st *store.State) { level = st.Meta().Level })
	return level
}

// awaitBootstrap waits for the entry that sets a new cluster's ID and level.
func (n *Node) awaitBootstrap(ctx context.Context) error {
	for {
		changed := n.changes.wait()
		if err := n.stopErr(); err != nil || n.replica.meta().Cluster != "" {
			return err
		}
		if err := awaitChange(ctx, changed); err != nil {
			return err
		}
	}
}
