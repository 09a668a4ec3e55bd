package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/store"
)

// handoverTimeout limits how long shutdown waits for this node to leave the cluster.
const handoverTimeout = 5 * time.Second

// handOver removes this node from a two-voter cluster at shutdown, so that the
// other keeps a quorum; see [cluster.Config.Handover]. Call it after the worker has
// drained, because removing a node ends its leases.
func (n *Node) handOver(ctx context.Context) error {
	if n.cfg.Cluster == nil || !n.cfg.Cluster.Handover || !chansync.IsClosed(n.lifecycle.ready) {
		return nil // startup failed, so the membership may be stale
	}

	raft, id := n.Replica.Raft(), n.Replica.ID()
	voters := slices.DeleteFunc(raft.Members(), func(m cluster.Member) bool { return !m.Voter })
	if len(voters) != 2 || voters[0].ID != id && voters[1].ID != id || raft.Status().Parked != nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), handoverTimeout)
	defer cancel()
	if err := raft.Remove(cluster.By(ctx, &store.Author{Name: AppAuthor(n.cfg.App, n.cfg.Generation), Note: "handover"}), id); err != nil {
		return fmt.Errorf("could not confirm that the replacement node took over the cluster; keep this data directory; if the replacement is not ready, restart this node: %w", err)
	}
	n.Storage.Backups.MarkHandedOver()
	n.log.Info("handover complete; this node has left the cluster")
	return nil
}

// mayHaveHandedOver reports whether the node is configured to run alone, with handover.
func (c *Config) mayHaveHandedOver() bool {
	return c.Cluster != nil && c.Cluster.Handover && len(c.Cluster.Peers) <= 1
}
