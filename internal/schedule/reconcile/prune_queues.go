package reconcile

import (
	"context"
	"slices"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node/replica"
	"github.com/escapement-go/scheduler/store"
)

const (
	keyKind = "kind" // "queue" or "tenant"
	keyName = "name"
)

// undeclaredQueue reports whether q holds settings that this application once declared
// and no longer does. That excludes settings made or changed at run time, and those of
// another application or a newer release. Settings from before the application was named
// count as its own, but are never pruned.
func (r *Reconciler) undeclaredQueue(c *Config, q *store.Queue) bool {
	_, declared := c.Queues[q.Name]
	if tenant, ok := q.OfTenant(); ok {
		_, declared = c.Tenants[tenant]
		declared = declared || c.ofWorker // only nodes declare tenants
	}
	if declared || !q.FromDeclaration() {
		return false
	}
	if q.App == c.App && q.Gen == c.Generation && q.Gen > 0 {
		return r.node.Replica.SingleNode() && !c.ofWorker // otherwise another process of this release declares it
	}
	return q.App == "" && c.App != "" && !c.ofWorker || q.App == c.App && q.Gen <= c.Generation
}

// prunableQueues returns the undeclared settings that pruning may remove.
func (r *Reconciler) prunableQueues(stored []store.Queue) []store.Queue {
	return replica.PrunableQueues(stored, func(q *store.Queue) bool {
		return r.cfg.Prune && q.App == r.cfg.App && r.undeclaredQueue(r.cfg, q)
	})
}

// pruneQueues removes or logs the queue and tenant settings that are no longer declared.
// While any node runs an older application version, removal waits in the background.
func (r *Reconciler) pruneQueues(ctx context.Context) error {
	if !r.reviewQueues() {
		return nil
	}

	done, err := r.pruneQueuesOnce(ctx)
	if err == nil && !done {
		r.node.Go(func(ctx context.Context) {
			for !done && clock.Sleep(ctx, pruneRetryInterval) {
				done, _ = r.pruneQueuesOnce(ctx) // Lint reports what remains
			}
		})
	}
	return err
}

// reviewQueues logs the undeclared settings that stay, and reports whether there are
// others to prune.
func (r *Reconciler) reviewQueues() bool {
	stored, warnings := r.node.Replica.StoredQueues(), 0
	prunable := r.prunableQueues(stored)
	for _, q := range stored {
		if r.undeclaredQueue(r.cfg, &q) && !slices.Contains(prunable, q) && warnings < maxUndeclaredWarnings {
			warnings++
			kind, name := replica.DescribeQueue(&q)
			r.log.Warn("settings are no longer declared but still apply; clear them, or enable pruning", keyKind, kind, keyName, name)
		}
	}
	return len(prunable) > 0
}

func (r *Reconciler) pruneQueuesOnce(ctx context.Context) (done bool, _ error) {
	if err := r.node.Replica.AwaitAllWrites(ctx); err != nil || r.olderNodeRunning() {
		return false, err
	}
	err := r.node.Replica.PruneQueues(ctx, r.prunableQueues(r.node.Replica.StoredQueues()), r.cfg.Generation, r.log)
	return err == nil, err
}
