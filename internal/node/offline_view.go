package node

import (
	"context"
	"log/slog"
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/node/storageops"
	"github.com/escapement-go/scheduler/worker"
)

// NewOfflineView returns a read-only node that shows past, as of its last change, to the
// tasks and triggers of cfg. It dispatches nothing and needs no Shutdown.
func NewOfflineView(ctx context.Context, cfg Config, past *storageops.Past) (*Node, error) {
	cfg.Cluster, cfg.OpenLog, cfg.Offsite, cfg.CrashReports = nil, nil, nil, false
	cfg.HandlerLogger = slog.New(slog.DiscardHandler)
	return newOfflineNode(ctx, cfg, &offlineNodeConfig{
		id: "offline", past: past, clock: fixedClock(time.Unix(0, past.State.Meta().Wall)),
		dispatch: func(c *dispatch.Config) { c.Query = func(*dispatch.TriggerEvalRequest) {} },
	})
}

// PoolConfig returns [Config.Pool] for the node's handlers.
func (n *Node) PoolConfig() worker.Config { return n.cfg.Pool(n.tel) }

// NewPool returns a worker pool whose attempts follow the node's edition.
func (n *Node) NewPool(cfg worker.Config) (*worker.Pool, error) { return n.cfg.NewPool(cfg) }
