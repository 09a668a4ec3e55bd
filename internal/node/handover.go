package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/backup"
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

	raft, id := n.Replica.raft, n.Replica.id
	voters := slices.DeleteFunc(raft.Members(), func(m cluster.Member) bool { return !m.Voter })
	if len(voters) != 2 || voters[0].ID != id && voters[1].ID != id || raft.Status().Parked != nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), handoverTimeout)
	defer cancel()
	if err := raft.Remove(cluster.By(ctx, &store.Author{Name: n.Replica.app, Note: "handover"}), id); err != nil {
		return fmt.Errorf("could not confirm that the replacement node took over the cluster; keep this data directory; if the replacement is not ready, restart this node: %w", err)
	}
	n.backups.MarkHandedOver()
	n.log.Info("handover complete; this node has left the cluster")
	return nil
}

// DescribeHandover explains why a timeline that ends with a handover must not be used.
func DescribeHandover(source backup.RestoreSource, h *backup.RestoreTimeline) string {
	return fmt.Sprintf("backup history %s in %s ends with a handover to another node, and a second cluster would execute its runs again", h.ID, source)
}

// rejoinRemedy is the advice for a node that would duplicate the cluster that it left.
const rejoinRemedy = "set Join to a current member, or give this node another backup location to create a separate cluster"

// successorCheckTimeout allows for listing the backups and watching their heartbeats.
const successorCheckTimeout = 30 * time.Second

// mayHaveHandedOver reports whether the node is configured to run alone, with handover.
func (c *Config) mayHaveHandedOver() bool {
	return c.Cluster != nil && c.Cluster.Handover && len(c.Cluster.Peers) <= 1
}

// checkNoSuccessor keeps a node without data from creating a cluster if its backups show
// that the previous one continues on another node. Both would fire the same schedules.
// An unreadable location does not prevent the start. Errors: [store.ErrConflict].
func (n *Node) checkNoSuccessor(ctx context.Context, _ cluster.LogStore) error {
	ctx, cancel := context.WithTimeout(ctx, successorCheckTimeout)
	defer cancel()
	for _, source := range n.cfg.backupSources() {
		histories, _ := source.Histories(ctx) // backing up reports the error
		for _, h := range histories {
			if h.Current && slices.ContainsFunc(h.Heartbeats, func(b backup.Heartbeat) bool { return b.HandedOver }) {
				return fmt.Errorf("cluster %s, whose backups are in %s, was handed over to another node; %s: %w", h.Cluster, source, rejoinRemedy, store.ErrConflict)
			}
		}
		if len(histories) == 0 {
			continue
		}
		if h, _ := backup.ActiveTimeline(ctx, source, n.cfg.Clock, func(*backup.RestoreTimeline) bool { return true }); h != nil {
			return fmt.Errorf("cluster %s is running on another node, and writing backups to %s; %s: %w", h.Cluster, source, rejoinRemedy, store.ErrConflict)
		}
	}
	return nil
}
