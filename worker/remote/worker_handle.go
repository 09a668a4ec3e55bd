package remote

import (
	"context"

	"github.com/escapement-go/scheduler"
)

// A Worker executes runs outside the cluster. Handlers behave as they do on a node.
type Worker struct {
	// A typed field would make every package that names a Worker compile the generic code
	// of the internal types again. So would inlining the functions below.
	process any // *workerProcess
}

// NewWorker returns a worker that is idle until [Worker.Run]. It accepts the
// execution options of [scheduler.New]: handlers, [scheduler.WithConcurrency],
// [scheduler.WithMiddleware], [scheduler.WithDrainTimeout], [scheduler.WithApp],
// the logger and the OpenTelemetry providers. All invalid settings, including
// node-only options, are reported together.
//
// With WithApp, it also accepts [scheduler.WithSchedule], [scheduler.WithCron],
// [scheduler.WithScheduleFile], [scheduler.WithZone], [scheduler.WithQueue] and
// [scheduler.WithPrune]. [Worker.Run] declares them as a node does when it starts; see
// also [AuthorizeDeclarations]. Schedule files are read once, by NewWorker.
//
//go:noinline
func NewWorker(cfg Config, opts ...scheduler.Option) (*Worker, error) {
	p, err := newWorkerProcess(cfg, opts)
	if err != nil {
		return nil, err
	}
	return &Worker{p}, nil
}

// processOf must not be a method, whose signature would expose the internal types.
func processOf(w *Worker) *workerProcess { return w.process.(*workerProcess) }

// Name returns the worker's name.
//
//go:noinline
func (w *Worker) Name() string { return processOf(w).name }

// Client returns a client that shares the worker's connection, for handlers that
// enqueue runs. It is closed when Run returns.
//
//go:noinline
func (w *Worker) Client() *Client { return processOf(w).client }

// Run processes work until ctx is done. It then returns unstarted runs to the scheduler
// and waits up to [scheduler.WithDrainTimeout] for handlers. It can be called only once.
//
// Run waits for a reachable node and fails over as needed. Meanwhile, handlers continue
// and results are buffered. If the worker stays disconnected for the [Config].Patience
// timeout, its runs may be reassigned. When it reconnects, it cancels their handlers with
// [scheduler.ErrLeaseLost]. A buffered result still counts unless its run has moved on;
// see [scheduler.LateResult].
//
// Run returns nil if every result was recorded. An error either wraps [ErrReplaced],
// reports a node's rejection of the worker or its declarations, or lists stuck handlers
// and unreported results. If ctx is done before the worker has registered with a node, Run
// returns an error, like [scheduler.Scheduler.Run] during startup.
//
//go:noinline
func (w *Worker) Run(ctx context.Context) (err error) { return processOf(w).Run(ctx) }

// Health returns nil while the worker can receive runs and deliver their results. It
// returns [scheduler.ErrNoLeader] while disconnected. If an operation has kept failing
// for ten seconds, it returns that operation's latest error. Use it for readiness, not
// liveness: the worker reconnects and retries automatically.
//
//go:noinline
func (w *Worker) Health() error { return processOf(w).Health() }
