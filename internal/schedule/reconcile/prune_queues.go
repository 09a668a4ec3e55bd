package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/store"
)

const (
	keyKind = "kind" // "queue" or "tenant"
	keyName = "name"
)

// storedQueues returns the stored settings of all queues and tenants, sorted by name.
func (r *Reconciler) storedQueues() (all []store.Queue) {
	for q := range node.Walk(r.node, (*store.State).AllQueues) {
		all = append(all, q.Queue)
	}
	for q := range node.Walk(r.node, (*store.State).AllTenants) {
		if q.Declared != 0 || q.Like != "" { // there may be very many others
			all = append(all, q.Queue)
		}
	}
	slices.SortFunc(all, func(a, b store.Queue) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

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

// prunableQueues returns the undeclared settings that pruning may remove. A tenant stays
// while a remaining tenant inherits from it.
func (r *Reconciler) prunableQueues(stored []store.Queue) (list []store.Queue) {
	inherited := make(map[string]bool)
	for _, q := range stored {
		if r.cfg.Prune && q.App == r.cfg.App && r.undeclaredQueue(r.cfg, &q) {
			list = append(list, q)
		} else if q.Like != "" {
			inherited[store.TenantQueue(q.Like)] = true
		}
	}
	return slices.DeleteFunc(list, func(q store.Queue) bool { return inherited[q.Name] })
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
	stored, warnings := r.storedQueues(), 0
	prunable := r.prunableQueues(stored)
	for _, q := range stored {
		if r.undeclaredQueue(r.cfg, &q) && !slices.Contains(prunable, q) && warnings < maxUndeclaredWarnings {
			warnings++
			kind, name := describeQueue(&q)
			r.log.Warn("settings are no longer declared but still apply; clear them, or enable pruning", keyKind, kind, keyName, name)
		}
	}
	return len(prunable) > 0
}

func (r *Reconciler) pruneQueuesOnce(ctx context.Context) (done bool, _ error) {
	if err := r.node.Replica.AwaitAllWrites(ctx); err != nil || r.olderNodeRunning() {
		return false, err
	}
	for _, q := range r.prunableQueues(r.storedQueues()) {
		// Declaring empty settings keeps an older release from restoring the old ones.
		empty := store.Queue{Name: q.Name, App: r.cfg.App, Gen: r.cfg.Generation, Declared: q.Declared}
		kind, name := describeQueue(&q)
		switch err := r.node.Replica.PutQueue(ctx, empty, store.QueueDeclare); {
		case err == nil:
			r.log.Info("settings removed because they are no longer declared", keyKind, kind, keyName, name)
		case !errors.Is(err, store.ErrConflict): // ignore concurrent changes
			return false, fmt.Errorf("remove the settings of %s %q: %w", kind, name, err)
		}
	}
	return true, nil
}

// describeQueue returns "queue" or "tenant", and the name.
func describeQueue(q *store.Queue) (kind, name string) {
	if tenant, ok := q.OfTenant(); ok {
		return "tenant", tenant
	}
	return "queue", q.Name
}
