package node

import (
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/schedule/triggereval"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Registry is the part of a [Config] that can change until the node starts. No
// component may copy or read it earlier.
type Registry struct {
	Handlers      map[string]worker.Handler             // by task
	FeedTasks     map[string]bool                       // tasks whose handlers came from the feed
	Batched       map[string]bool                       // tasks whose handlers process runs in batches
	Defaults      map[string]*store.TaskDefaults        // of locally handled tasks
	HandlerQueues []string                              // queues of locally handled tasks
	Middleware    []Middleware                          // outermost first
	Tasks         []string                              // tasks enqueued here that have no local handler
	Queues        map[string]store.Queue                // by name
	Tenants       map[string]store.Queue                // by name
	Triggers      map[string]triggereval.TriggerFactory // custom triggers by name
}

// UpdateRegistry replaces the node's registry with the result of build, unless that
// fails. Start, Shutdown and other updates wait for build, which must not call the
// node. Once Start or Shutdown has been called, it returns cluster.ErrClosed instead.
func (n *Node) UpdateRegistry(build func() (Registry, error)) error {
	return n.lifecycle.whileIdle(func() error {
		r, err := build()
		if err == nil {
			n.setRegistry(r)
		}
		return err
	})
}

func (n *Node) setRegistry(r Registry) {
	n.cfg.Registry = r
	n.Triggers.custom.Store(&r.Triggers)
	if n.cfg.hasWorker() {
		n.cfg.Handlers = maps.Clone(r.Handlers)
		n.cfg.Handlers[store.Locks] = n.Locks.holdLock
	}
}

// SetDefaults returns the command that registers the defaults of c's handlers and its
// edition, or nil if it has neither.
func (c *Config) SetDefaults() *store.SetDefaults {
	if len(c.Defaults) == 0 && c.Edition == edition.None {
		return nil
	}
	set := &store.SetDefaults{Started: true, Edition: uint16(c.Edition), CountsCanceled: c.Edition.Has(edition.CanceledHandlersCount)}
	for _, task := range slices.Sorted(maps.Keys(c.Defaults)) {
		set.Tasks = append(set.Tasks, *c.Defaults[task])
	}
	return set
}
