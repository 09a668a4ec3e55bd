package remote

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/schedule/reconcile"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A Worker executes runs in a process that is no node. Its handlers are those of a node, and see the same of their runs.
type Worker struct {
	name     string
	patience time.Duration
	pool     *worker.Pool // made by Run
	spool    *spool
	said     *runlog.Sender // takes what handlers say
	opts     node.Config
	client   *Client
	tel      *telemetry.Telemetry
	log      *slog.Logger
	process  uint64 // a random number, by which nodes know a repeated call

	run        atomic.Bool
	session    atomic.Uint64
	upgradedIn atomic.Uint64                  // session in which the cluster was at this build's format level
	ahead      atomic.Int64                   // ns by which the leader's time of day is ahead of this machine's
	contact    atomic.Pointer[session.Client] // nil before the first session is open
	gone       chan uint64                    // 1: a session that the leader does not know any more
}

// NewWorker returns a worker that does nothing before [Worker.Run]. The options are those of [scheduler.New] that say what is executed
// and how: handlers, [scheduler.WithConcurrency], [scheduler.WithMiddleware], [scheduler.WithDrainTimeout], [scheduler.WithApp], the
// logger and the providers of OpenTelemetry. Its error lists all faults at once, among them each option that is for nodes.
func NewWorker(cfg Config, opts ...scheduler.Option) (*Worker, error) {
	set, err := root.Worker(opts)
	if set.Codec != nil {
		err = errors.Join(err, fmt.Errorf("WithCodec: a worker has its codec in Config.Codec: %w", scheduler.ErrInvalid))
	}
	nodes, wrong := newNodes(cfg)
	err = errors.Join(err, wrong, checkPatience(cfg.Patience))
	if err == nil || cfg.Name != "" { // else it may have to be written
		var wrong error
		cfg.Name, wrong = nameOf(cfg)
		err = errors.Join(err, wrong)
	}
	if err != nil {
		return nil, fmt.Errorf("remote: new worker: %w", err)
	}
	tel, err := telemetry.New(set.Meters, set.Tracers, set.LogHandler)
	if err != nil {
		return nil, fmt.Errorf("remote: new worker: telemetry: %w", err)
	}

	client := newClient(cfg, nodes)
	set.Codec = client.seal
	w := &Worker{
		name: cfg.Name, patience: cmp.Or(cfg.Patience, minPatience), opts: set, client: client,
		spool: &spool{dir: cfg.Dir, log: tel.Logger()}, tel: tel, log: tel.Logger(),
		process: rand.Uint64() | 1, gone: make(chan uint64, 1),
	}
	w.said = runlog.NewSender(w.say)
	return w, nil
}

// nameOf returns the name of a worker: the given one, that of an earlier process with the same folder, or a new one.
func nameOf(cfg Config) (string, error) {
	if cfg.Name != "" || cfg.Dir == "" {
		name := cmp.Or(cfg.Name, someName())
		return name, reconcile.Name("name of the worker", name)
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return "", err
	}

	file := filepath.Join(cfg.Dir, "name")
	kept, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(kept) == 0 { // or the machine went down before it was written
		kept = []byte(someName())
		err = os.WriteFile(file, kept, 0o600)
	}
	return string(kept), errors.Join(err, reconcile.Name("name in "+file, string(kept)))
}

// someName returns a name that no other process has.
func someName() string {
	end := make([]byte, 4)
	for i := range end {
		end[i] = byte(rand.Uint32())
	}
	host, err := os.Hostname()
	if err != nil || reconcile.Name("host", host) != nil {
		host = "worker"
	}
	return host + "-" + hex.EncodeToString(end)
}

// Name returns the worker's name.
func (w *Worker) Name() string { return w.name }

// Client returns a client over the worker's own connection, for handlers that ask for runs. It works while the worker runs.
func (w *Worker) Client() *Client { return w.client }

// Run executes runs until ctx ends. Then nothing more is started, handlers may finish within [scheduler.WithDrainTimeout], and what has
// not begun goes to other workers. Run returns nil if every result was written. A worker runs once.
//
// Run waits for a node as long as there is none, and looks for another one whenever the one that it has does not answer. Handlers go on
// meanwhile, and their results are kept until a node takes them. After [Config].Patience without contact other workers get the runs: a
// handler that still executes one then has its context ended with [scheduler.ErrLeaseLost] as soon as there is contact again.
//
// Errors: [ErrReplaced]; those of a node that does not let the worker in; one that says which handlers have not returned, or which results
// nobody has taken.
func (w *Worker) Run(ctx context.Context) (err error) {
	if w.run.Swap(true) {
		return fmt.Errorf("remote: worker %q was run before, NewWorker makes another one: %w", w.name, scheduler.ErrClosed)
	}
	w.tel.Start()
	defer func() {
		w.client.Close()
		if err = errors.Join(err, w.tel.Close()); err != nil {
			err = fmt.Errorf("remote: worker %q: %w", w.name, err)
		}
	}()

	pool, err := w.begin(ctx)
	if err != nil {
		return err
	}
	contact := w.contact.Load()
	w.tel.ObserveWorker(func() telemetry.WorkerGauge {
		g := pool.Gauge()
		g.Remote = true
		if since := contact.Lost(); !since.IsZero() {
			g.Lost = time.Since(since)
		}
		return g
	})

	// The work outlives ctx by the drain. It is open before that can begin.
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	_ = pool.Open(work) // it is new
	var own sync.WaitGroup
	own.Go(func() { _ = pool.Run(work) }) // ended by the drain, which returns its error too
	own.Go(func() { contact.Keep(work) })
	own.Go(func() { w.said.Run(work) })
	lost := make(chan error, 1)
	own.Go(func() { lost <- w.keepSession(work) })

	var why error
	select {
	case <-ctx.Done():
	case why = <-lost:
	}
	err = w.drain(work, pool, why == nil)
	stop()
	own.Wait()
	return errors.Join(why, err)
}

// begin opens the first session, and makes the pool that works under it.
func (w *Worker) begin(ctx context.Context) (*worker.Pool, error) {
	// What an earlier process has left goes first: a new session of the same name ends that of before, and its runs with it.
	if err := w.deliver(ctx); err != nil {
		return nil, err
	}
	limits, err := w.open(ctx, 0)
	if err != nil {
		return nil, err
	}
	pool, err := worker.New(w.poolConfig(int(limits.MaxPayload)))
	if err != nil {
		return nil, err
	}
	w.pool = pool

	w.contact.Store(session.NewClient(session.ClientConfig{
		Dial: w.dial, Session: w.session.Load, Pool: pool, Tell: true, Now: w.opts.Clock.Now, Logger: w.log,
		Slots: w.opts.Slots, Silence: silence, TTL: w.patience / 2, Idle: idle,
		Sample: func(offset, _ time.Duration) { w.ahead.Store(int64(offset)) },
		Gone: func(id uint64) {
			select {
			case w.gone <- id:
			default: // it is being seen to
			}
		},
	}))
	return pool, nil
}

// open opens a session. last is the one before, 0 if there was none.
func (w *Worker) open(ctx context.Context, last uint64) (*pb.OpenResponse, error) {
	res := new(pb.OpenResponse)
	req := &pb.OpenRequest{
		Name: w.name, Process: w.process, Last: last, Tasks: slices.Sorted(maps.Keys(w.opts.Handlers)), Slots: uint32(w.opts.Slots),
		Queues: w.opts.HandlerQueues, App: w.opts.App, Generation: w.opts.Generation, Packs: w.opts.Batches,
		Patience: int64(w.patience), Level: store.FormatLevel, Labels: make(map[string]string), Resources: make(map[string]uint32),
	}
	for _, l := range w.opts.Labels {
		req.Labels[l.Key] = l.Value
	}
	for _, r := range w.opts.Resources {
		req.Resources[r.Name] = r.N
	}

	// Nobody should have to guess why a worker does nothing: the address may be wrong, or the certificate of the node a new one.
	first, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for looking, pause := first, firstPause; ; pause = min(2*pause, maxPause) {
		_, err := w.client.nodes.insist(looking, patience, pb.Workers_Open_FullMethodName, req, res)
		if err == nil {
			w.session.Store(res.Session)
			return res, nil
		}
		if looking == first && first.Err() != nil && ctx.Err() == nil {
			w.log.Warn("worker looks for a node: none has answered yet", keyWorker, w.name, keyAddresses, w.client.nodes.addresses, keyError, err)
			looking = ctx
			continue
		}
		if !busy(err) || !clock.Sleep(ctx, pause) {
			return nil, err
		}
	}
}

// keepSession opens another session whenever the one there is has gone, until ctx ends or the worker is not wanted any more.
func (w *Worker) keepSession(ctx context.Context) error {
	for {
		select {
		case id := <-w.gone:
			if id != w.session.Load() {
				continue
			}
			if _, err := w.open(ctx, id); err != nil && ctx.Err() == nil {
				return err
			}
			w.contact.Load().Redial()
		case <-ctx.Done():
			return nil
		}
	}
}

// retireTime is how long a worker that stops waits until it is assigned nothing more.
const retireTime = 2 * time.Second

// drain brings the pool to its end, and then the session, unless that has ended already. Contact is kept until the last result is
// written: else the runs would be given to others meanwhile.
func (w *Worker) drain(ctx context.Context, pool *worker.Pool, open bool) error {
	w.log.Info("worker stopping", keyWorker, w.name, keyHandlers, pool.Running())
	retired := errClosed
	if open {
		retire, cancel := context.WithTimeout(ctx, retireTime)
		retired = w.contact.Load().Retire(retire)
		cancel()
	}

	finish, cancel := context.WithTimeout(ctx, w.opts.DrainTimeout)
	defer cancel()
	err := pool.Drain(finish)
	if left, ok := errors.AsType[*worker.DrainError](err); ok && len(left.Unreported) > 0 {
		w.spool.keep(w.session.Load(), left.Unreported)
	}
	if err != nil || retired != nil {
		return err // the leader finds out itself that nobody is there
	}
	w.sayLast(ctx)
	last, cancel := context.WithTimeout(ctx, retireTime)
	defer cancel()
	req := &pb.CloseRequest{Session: w.session.Load()}
	_, _ = w.client.nodes.insist(last, patience, pb.Workers_Close_FullMethodName, req, new(pb.CloseResponse)) // likewise
	return nil
}

// Health returns nil while the worker gets runs, else why it does not. It is for a probe that asks whether the process is ready: one
// that has lost contact goes on by itself, so there is no reason to end it.
func (w *Worker) Health() error {
	contact := w.contact.Load()
	if contact == nil {
		return fmt.Errorf("remote: worker %q has not reached a node yet: %w", w.name, scheduler.ErrNoLeader)
	}
	if since := contact.Lost(); !since.IsZero() && time.Since(since) > silence {
		return fmt.Errorf("remote: worker %q has no contact with a node for %v: %w",
			w.name, time.Since(since).Round(time.Second), scheduler.ErrNoLeader)
	}
	return nil
}
