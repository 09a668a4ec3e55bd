package node

import (
	"context"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workerbridge"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Pool returns the worker pool configuration shared by nodes and remote workers.
// The caller must add the callbacks that write to the Raft log. Each handler runs
// inside the middleware, which runs inside a tracing span.
func (c *Config) Pool(tel *telemetry.Telemetry) worker.Config {
	observer := worker.Observer{
		Started:  func(r *store.Run, late time.Duration) { tel.Started(r.Spec.Task, late) },
		Reported: tel.Reported,
	}
	tracer := &attemptTracer{tel: tel, enabled: c.Tracers != nil, spans: make(map[*worker.Execution]telemetry.Span)}
	if tracer.enabled {
		observer.Finished = tracer.finish
	}

	handlers := make(map[string]worker.Handler, len(c.Handlers))
	for task, f := range c.Handlers {
		if task != store.Locks { // internal handler
			f = withCrashLabel(tracer.wrap(withMiddleware(f, c.Middleware)), c.Recorder)
		}
		handlers[task] = f
	}

	return worker.Config{
		Host:          c.Host,
		Codec:         c.Codec,
		Slots:         c.Slots,
		Has:           c.Resources,
		Handlers:      handlers,
		Batched:       c.Batched,
		Logger:        tel.Logger(),
		HandlerLogger: c.HandlerLogger,
		Now:           c.Clock.Now,
		MaxResult:     c.MaxPayload,
		MaxCheckpoint: c.MaxPayload,
		Grace:         drainGrace,
		Observer:      observer,
	}
}

// NewPool returns a worker pool whose attempts follow c's edition. cfg is derived from [Config.Pool].
func (c *Config) NewPool(cfg worker.Config) (*worker.Pool, error) {
	pool, err := worker.New(cfg)
	if err != nil {
		return nil, err
	}
	workerbridge.SetEdition(pool, c.Edition)
	return pool, nil
}

// Follows reports whether rule applies in this process.
func (n *Node) Follows(rule edition.Rule) bool { return n.cfg.Edition.Has(rule) }

// Usage returns the reporter of the application's probable mistakes, or nil.
func (n *Node) Usage() *usage.Reporter { return n.cfg.Usage }

// Edition returns the edition of this node.
func (n *Node) Edition() edition.Edition { return n.cfg.Edition }

// Middleware wraps each attempt. next calls the handler.
type Middleware = func(ctx context.Context, next func(ctx context.Context) error) error

// withMiddleware wraps h, with the first middleware outermost.
func withMiddleware(h worker.Handler, all []Middleware) worker.Handler {
	for _, m := range slices.Backward(all) {
		inner := h
		h = func(ctx context.Context, x *worker.Execution) (result []byte, err error) {
			err = m(ctx, func(ctx context.Context) (err error) {
				result, err = inner(ctx, x)
				return err
			})
			if err != nil {
				return nil, err
			}
			return result, nil
		}
	}
	return h
}
