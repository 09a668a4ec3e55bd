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
	"github.com/escapement-go/scheduler/internal/chansync"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/disk"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/postmortem"
	"github.com/escapement-go/scheduler/internal/runlog"
	"github.com/escapement-go/scheduler/internal/runspec"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/site/forward"
	"github.com/escapement-go/scheduler/internal/stall"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A workerProcess implements a [Worker], and the worker of a site.
type workerProcess struct {
	name      string
	patience  time.Duration // 0 leaves the lease timeouts to the cluster
	pool      *worker.Pool  // set by Run
	spool     *runResultSpool
	logs      *runlog.Sender
	opts      node.Config
	client    *Client
	tel       *telemetry.Telemetry
	log       *slog.Logger
	process   uint64          // random ID that makes Open idempotent
	siteCalls *forward.Server // set with isSite
	isSite    bool            // see [hubTransport]

	declarations *pb.DeclareRequest // without a session; nil if there are none
	pending      string             // why some declarations must be repeated, if they must
	warnings     []string           // of the last response to the declarations
	cluster      string             // ID of the session's cluster; written only while no stream can attach

	streamLoop, reportLoop, logLoop *stall.RetryLoopMonitor
	chunksSent                      int // progress of sendLogs, whose calls never overlap

	started       atomic.Bool
	session       atomic.Uint64
	lacksDefaults atomic.Uint64                  // the session, if the cluster has not stored its task defaults
	upgradedIn    atomic.Uint64                  // session in which the cluster was at this build's format level
	clockOffset   atomic.Int64                   // leader's wall clock minus ours, in ns
	sessionClient atomic.Pointer[session.Client] // nil before the first session is open
	reopening     atomic.Bool                    // the session is lost, and its replacement is not ready
	expired       chan struct{}                  // capacity 1; signals that reopening was set
}

func newWorkerProcess(cfg Config, opts []scheduler.Option) (*workerProcess, error) {
	if e, _ := edition.ParseField(cfg.Edition); e != edition.None { // newFailoverConn reports an error
		opts = append([]scheduler.Option{scheduler.WithEdition(cfg.Edition)}, opts...)
	}
	set, declared, err := root.Worker(opts)
	var declarations *pb.DeclareRequest
	if err == nil {
		declarations, err = encodeDeclarations(declared)
	}
	if set.Codec != nil {
		err = errors.Join(err, fmt.Errorf("WithCodec does not apply to workers; set Config.Codec: %w", scheduler.ErrInvalid))
	}
	nodes, connErr := newFailoverConn(cfg)
	err = errors.Join(err, connErr, checkPatience(cfg.Patience))
	if err == nil || cfg.Name != "" { // do not persist a name for an invalid configuration
		var nameErr error
		cfg.Name, nameErr = nameOf(cfg)
		err = errors.Join(err, nameErr)
	}
	if err != nil {
		return nil, fmt.Errorf("remote: new worker: %w", err)
	}
	tel, err := telemetry.New(set.Meters, set.Tracers, set.LogHandler, set.ScrapedMeters)
	if err != nil {
		return nil, fmt.Errorf("remote: new worker: telemetry: %w", err)
	}

	client := newClient(cfg, nodes)
	set.Codec, client.usage, client.edition = client.recordCodec, set.Usage, set.Edition
	set.Usage.Start(tel.Logger())
	if set.CrashReports {
		set.Recorder = postmortem.New(cfg.Dir, tel.Logger())
	}
	w := &workerProcess{
		name: cfg.Name, patience: cfg.Patience, opts: set, declarations: declarations, client: client,
		spool: &runResultSpool{dir: cfg.Dir, log: tel.Logger()}, tel: tel, log: tel.Logger(),
		process: rand.Uint64() | 1, expired: make(chan struct{}, 1),
		streamLoop: nodes.stalls.Loop("receiving runs"), reportLoop: nodes.stalls.Loop("reporting results"), logLoop: nodes.stalls.Loop("uploading logs"),
	}
	w.logs = runlog.NewSender(w.sendLogs)
	return w, nil
}

// nameOf returns the configured name, the one stored in cfg.Dir, or a new one.
func nameOf(cfg Config) (string, error) {
	if cfg.Name != "" || cfg.Dir == "" {
		name := cmp.Or(cfg.Name, randomName())
		return name, runspec.CheckName("worker name", name)
	}
	if err := disk.MkdirAll(cfg.Dir); err != nil {
		return "", err
	}

	file := filepath.Join(cfg.Dir, "name")
	kept, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) || err == nil && len(kept) == 0 { // before 0.7.0, a power cut could empty it
		kept = []byte(randomName())
		err = disk.Replace(file, kept)
	}
	return string(kept), errors.Join(err, runspec.CheckName("name in "+file, string(kept)))
}

func randomName() string {
	end := make([]byte, 4)
	for i := range end {
		end[i] = byte(rand.Uint32())
	}
	host, err := os.Hostname()
	if err != nil || runspec.CheckName("host", host) != nil {
		host = "worker"
	}
	return host + "-" + hex.EncodeToString(end)
}

// Run implements [Worker.Run].
func (w *workerProcess) Run(ctx context.Context) (err error) {
	if w.started.Swap(true) {
		return fmt.Errorf("remote: worker %q has already run; create another with NewWorker: %w", w.name, scheduler.ErrClosed)
	}
	w.tel.Start()
	defer func() {
		if w.opts.AfterDrain != nil {
			w.opts.AfterDrain()
		}
		w.opts.Recorder.Stop()
		w.client.Close()
		if err = errors.Join(err, w.tel.Close()); err != nil {
			err = fmt.Errorf("remote: worker %q: %w", w.name, err)
		}
	}()

	pool, err := w.start(ctx)
	if err != nil {
		return err
	}
	client := w.sessionClient.Load()
	w.tel.ObserveWorker(func() telemetry.WorkerGauge {
		g := pool.Gauge()
		g.Remote = true
		if since := client.DisconnectedSince(); !since.IsZero() {
			g.Lost = time.Since(since)
		}
		return g
	})

	// The pool outlives ctx in order to drain, and must be open before draining.
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	_ = pool.Open(work) // cannot fail on a new pool
	var wg sync.WaitGroup
	wg.Go(func() { _ = pool.Run(work) }) // drain stops it and returns its error
	wg.Go(func() { client.Run(work) })
	wg.Go(func() { w.logs.Run(work) })
	wg.Go(func() { w.registerDefaults(work) })
	wg.Go(func() { w.followFeed(work) })
	lost := make(chan error, 1)
	wg.Go(func() { lost <- w.maintainSession(work) })

	var cause error
	select {
	case <-ctx.Done():
	case cause = <-lost:
	}
	err = w.drain(work, pool, cause == nil)
	stop()
	wg.Wait()
	return errors.Join(cause, err)
}

func (w *workerProcess) start(ctx context.Context) (*worker.Pool, error) {
	// Deliver spooled results first: opening a session ends the previous one's leases.
	if err := w.deliver(ctx); err != nil {
		return nil, err
	}
	limits, err := w.open(ctx, 0)
	if err != nil {
		return nil, err
	}
	if err := w.declare(ctx); err != nil { // before any run, which the queues may limit
		w.closeSession(context.WithoutCancel(ctx))
		return nil, err
	}
	pool, err := w.opts.NewPool(w.poolConfig(int(limits.MaxPayload)))
	if err != nil {
		return nil, err
	}
	w.pool = pool

	w.sessionClient.Store(session.NewClient(session.ClientConfig{
		Dial: w.dial, Session: w.attachableSession, Pool: pool, ReportProgress: true, DeferLateRuns: true, ReportFirst: true, Now: w.opts.Clock.Now, Logger: w.log,
		Slots: w.opts.Slots, DialTimeout: streamTimeout, TTL: cmp.Or(w.patience, minPatience) / 2, IdlePingInterval: idlePingInterval, Load: w.opts.Load,
		OnClockSample: func(offset, roundTrip time.Duration) {
			if roundTrip < streamTimeout { // a pong that queued behind inputs would skew the clock
				w.clockOffset.Store(int64(offset))
			}
		},
		OnSessionLost: func(uint64) {
			w.reopening.Store(true)
			chansync.Notify(w.expired)
		},
	}))
	return pool, nil
}

// open opens a worker session with the cluster. last is the previous session, or 0.
func (w *workerProcess) open(ctx context.Context, last uint64) (*pb.OpenResponse, error) {
	current := w.opts.WithInstalled()
	defaults, err := encodeDefaults(current)
	if err != nil {
		return nil, err
	}
	res := new(pb.OpenResponse)
	req := &pb.OpenRequest{
		Name: w.name, Process: w.process, Last: last, Tasks: slices.Sorted(maps.Keys(current.Handlers)), Slots: uint32(w.opts.Slots),
		Queues: current.HandlerQueues, App: w.opts.App, Generation: w.opts.Generation, Packs: len(w.opts.Batched) > 0,
		Patience: int64(w.patience), Level: store.FormatLevel,
		DefaultRecords: defaults, PreviousExit: encodeExit(w.opts.Recorder.Previous()),
	}
	setCapabilities(req, w.opts.WorkerLabels(), w.opts.Resources)

	// Warn after five seconds, so that a wrong address or certificate is noticed.
	first, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for openCtx, backoff := first, minBackoff; ; backoff = min(2*backoff, maxBackoff) {
		_, err := w.client.nodes.invokeWithRetry(openCtx, callTimeout, pb.Workers_Open_FullMethodName, req, res)
		if err == nil {
			w.session.Store(res.Session)
			w.cluster = res.Cluster
			w.opts.Recorder.Start(ctx, res.Cluster, res.Session)
			if res.DefaultsStored {
				w.lacksDefaults.Store(0)
			} else {
				w.lacksDefaults.Store(res.Session)
				w.warnOfMissingDefaults()
			}
			return res, nil
		}
		if openCtx == first && first.Err() != nil && ctx.Err() == nil {
			w.log.Warn("no node reachable yet; retrying", keyWorker, w.name, keyAddresses, w.client.nodes.addresses, keyError, err)
			openCtx = ctx
			continue
		}
		if !overloaded(err) || !clock.Sleep(ctx, backoff) {
			return nil, err
		}
	}
}

func setCapabilities(req *pb.OpenRequest, labels []store.Pair, resources []store.Use) {
	req.Labels = make(map[string]string)
	for _, l := range labels {
		req.Labels[l.Key] = l.Value
	}
	req.Resources = make(map[string]uint32)
	for _, r := range resources {
		req.Resources[r.Name] = r.N
	}
}

// attachableSession returns the session in which to connect to the leader, or 0 while
// it is being replaced.
func (w *workerProcess) attachableSession() uint64 {
	if w.reopening.Load() {
		return 0
	}
	return w.session.Load()
}

// maintainSession completes pending declarations, and opens a new worker session
// whenever the current one is lost, until ctx is done or the cluster rejects the worker.
func (w *workerProcess) maintainSession(ctx context.Context) error {
	for {
		current, end := context.WithCancel(ctx)
		var wg sync.WaitGroup
		wg.Go(func() { w.repeatDeclarations(current) })
		select {
		case <-w.expired:
		case <-ctx.Done():
		}
		end()
		wg.Wait()

		if ctx.Err() != nil {
			return nil //nolint:nilerr // shutdown is not a failure
		}
		if err := w.reopen(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// reopen replaces a lost session. If the cluster's data was wiped or restored, it also
// repeats the declarations.
func (w *workerProcess) reopen(ctx context.Context) error {
	previous := w.cluster
	if _, err := w.open(ctx, w.session.Load()); err != nil {
		return err
	}
	if w.cluster != previous {
		w.log.Warn("connected to a different cluster, as after a restore or a loss of data", keyWorker, w.name)
		w.upgradedIn.Store(0)
		if err := w.declare(ctx); err != nil {
			w.closeSession(context.WithoutCancel(ctx))
			return err
		}
	}

	client := w.sessionClient.Load()
	client.ForgetTerm()
	w.reopening.Store(false)
	client.Redial()
	return nil
}

// retireTimeout limits each exchange with the leader during shutdown.
const retireTimeout = 2 * time.Second

// drain stops the pool, then closes the session if it is open. Heartbeats continue
// until the last result is recorded, so that runs are not reassigned.
func (w *workerProcess) drain(ctx context.Context, pool *worker.Pool, open bool) error {
	w.log.Info("worker stopping", keyWorker, w.name, keyHandlers, pool.Running())
	retired := errClosed
	if open {
		retire, cancel := context.WithTimeout(ctx, retireTimeout)
		retired = w.sessionClient.Load().Retire(retire)
		cancel()
	}

	finish, cancel := context.WithTimeout(ctx, w.opts.DrainTimeout)
	defer cancel()
	err := pool.Drain(finish)
	if left, ok := errors.AsType[*worker.DrainError](err); ok && len(left.Unreported) > 0 {
		w.spool.save(w.session.Load(), left.Unreported)
	}
	if err != nil || retired != nil {
		return err // the leader expires the session
	}
	w.drainLogs(ctx)
	w.closeSession(ctx)
	return nil
}

// closeSession ends a session that holds no leases.
func (w *workerProcess) closeSession(ctx context.Context) {
	last, cancel := context.WithTimeout(ctx, retireTimeout)
	defer cancel()
	req := &pb.CloseRequest{Session: w.session.Load()}
	_, _ = w.client.nodes.invokeWithRetry(last, callTimeout, pb.Workers_Close_FullMethodName, req, new(pb.CloseResponse)) // best effort
}

// Health implements [Worker.Health].
func (w *workerProcess) Health() error {
	client := w.sessionClient.Load()
	if client == nil {
		return fmt.Errorf("remote: worker %q has not reached a node yet: %w", w.name, w.client.nodes.withFailures(scheduler.ErrNoLeader))
	}
	if since := client.DisconnectedSince(); !since.IsZero() && time.Since(since) > streamTimeout {
		return fmt.Errorf("remote: worker %q has been disconnected for %v: %w",
			w.name, time.Since(since).Round(time.Second), w.client.nodes.withFailures(scheduler.ErrNoLeader))
	}
	if err := w.client.nodes.stalls.Check(); err != nil {
		return fmt.Errorf("remote: worker %q: %w", w.name, err)
	}
	return nil
}
