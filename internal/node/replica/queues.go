package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
)

// QueueExists reports whether a queue is configured, paused, or used by a handler, a
// schedule or a recent run. The state also keeps rows for others, such as deleted ones.
func QueueExists(q *store.QueueStats) bool {
	return q.Queue != store.NewQueue(q.Name) || q.Waiting+q.Leased > 0 || q.Left > 0 || q.Name == store.Locks
}

// TenantExists reports whether a tenant is configured or has unfinished runs. The default
// tenant must be configured.
func TenantExists(t *store.QueueStats) bool {
	return t.Known || t.Waiting+t.Leased > 0 && t.Name != store.TenantQueue("")
}

// DescribeQueue returns "queue" or "tenant", and the name.
func DescribeQueue(q *store.Queue) (kind, name string) {
	if tenant, ok := q.OfTenant(); ok {
		return "tenant", tenant
	}
	return "queue", q.Name
}

// Queue returns the own settings and the run counts of a queue or a [store.TenantQueue].
func (r *Replica) Queue(name string) *store.QueueStats {
	var q store.QueueStats
	r.View(func(st *store.State) { q = st.Queue(name) })
	return &q
}

// HasQueue reports whether the named queue exists; see [QueueExists].
func (r *Replica) HasQueue(name string) bool { return QueueExists(r.Queue(name)) }

// QueueNames yields the queues that exist, in no order.
func (r *Replica) QueueNames() iter.Seq[string] {
	return func(yield func(string) bool) {
		for q := range cluster.Walk(r.raft, (*store.State).AllQueues) {
			if QueueExists(&q) && !yield(q.Name) {
				return
			}
		}
	}
}

// DeclareQueues stores the queues and tenants that a release of an application declares.
// It sorts them so that tenants that inherit another's settings (the Like field) are last.
// It logs those whose edits it replaces.
func (r *Replica) DeclareQueues(ctx context.Context, all []store.Queue, app string, generation uint64, log *slog.Logger) error {
	slices.SortFunc(all, func(a, b store.Queue) int {
		return cmp.Or(cmp.Compare(min(len(a.Like), 1), min(len(b.Like), 1)), cmp.Compare(a.Name, b.Name))
	})
	for _, q := range all {
		q.App, q.Gen = app, generation
		kind, name := DescribeQueue(&q)
		replaces := replacesEdit(&r.Queue(q.Name).Queue, &q)
		if err := r.PutQueue(ctx, q, store.QueueDeclare); err != nil {
			return fmt.Errorf("%s %q: %w", kind, name, err)
		}
		if replaces {
			log.Warn("changed declaration replaced settings that were edited at run time; to keep an edit, copy it from the audit log into the declaration", keyKind, kind, keyName, name)
		}
	}
	return nil
}

// replacesEdit reports whether a declaration overwrites stored settings that no declaration made.
func replacesEdit(stored, declared *store.Queue) bool {
	current, next := stored.SettingsHash(), declared.SettingsHash()
	unset := store.NewQueue(stored.Name)
	edited := current != cmp.Or(stored.Declared, unset.SettingsHash())
	return edited && DeclarationApplies(stored, declared) && next != current
}

// DeclarationApplies reports whether a declaration replaces the stored settings, as it does if it
// has changed and is not of an older generation.
func DeclarationApplies(stored, declared *store.Queue) bool {
	older := stored.App == declared.App && declared.Gen < stored.Gen
	return declared.SettingsHash() != stored.Declared && !older
}

// UpdateQueue replaces the settings of a queue or tenant with the result of change by
// compare-and-swap, so it may call change repeatedly.
func (r *Replica) UpdateQueue(ctx context.Context, name string, change func(old *store.Queue) (store.Queue, error)) error {
	for {
		if err := r.AwaitAllWrites(ctx); err != nil {
			return err
		}
		old := &r.Queue(name).Queue
		next, err := change(old)
		if err != nil {
			return err
		}

		next.Declared = old.SettingsHash()
		if err := r.PutQueue(ctx, next, store.QueueConfig); !errors.Is(err, store.ErrConflict) {
			return err
		}
	}
}

// StoredQueues returns the settings of the queues that have any, and of the tenants that were
// declared or inherit from another, sorted by name.
func (r *Replica) StoredQueues() (all []store.Queue) {
	for q := range cluster.Walk(r.raft, (*store.State).AllQueues) {
		if q.Queue != (store.Queue{Name: q.Name, Known: q.Known}) { // there may be very many others
			all = append(all, q.Queue)
		}
	}
	for q := range cluster.Walk(r.raft, (*store.State).AllTenants) {
		if q.Declared != 0 || q.Like != "" { // likewise
			all = append(all, q.Queue)
		}
	}
	slices.SortFunc(all, func(a, b store.Queue) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// PrunableQueues returns those of [Replica.StoredQueues] that are unwanted and may be
// removed. A tenant stays while a remaining tenant inherits from it.
func PrunableQueues(stored []store.Queue, unwanted func(*store.Queue) bool) (list []store.Queue) {
	inherited := make(map[string]bool)
	for i, q := range stored {
		if unwanted(&stored[i]) {
			list = append(list, q)
		} else if q.Like != "" {
			inherited[store.TenantQueue(q.Like)] = true
		}
	}
	return slices.DeleteFunc(list, func(q store.Queue) bool { return inherited[q.Name] })
}

const (
	keyKind = "kind" // "queue" or "tenant"
	keyName = "name"
)

// PruneQueues removes declared settings for a release of their application, unless they
// have changed since they were read.
func (r *Replica) PruneQueues(ctx context.Context, list []store.Queue, generation uint64, log *slog.Logger) error {
	for _, q := range list {
		// Declaring empty settings keeps an older release from restoring the old ones.
		empty := store.Queue{Name: q.Name, App: q.App, Gen: generation, Declared: q.Declared}
		kind, name := DescribeQueue(&q)
		switch err := r.PutQueue(ctx, empty, store.QueueDeclare); {
		case err == nil:
			log.Info("settings removed because they are no longer declared", keyKind, kind, keyName, name)
		case !errors.Is(err, store.ErrConflict):
			return fmt.Errorf("remove the settings of %s %q: %w", kind, name, err)
		}
	}
	return nil
}
