package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc/peer"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/internal/stall"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// poolConfig returns the configuration of the pool that runs this worker's handlers.
// The pool sends its writes, such as results and checkpoints, to the cluster over RPC.
func (w *workerProcess) poolConfig(maxPayload int) worker.Config {
	set := w.opts
	set.Host, set.MaxPayload = handlerSchedulerClient{w.client, w, maxPayload}, maxPayload

	cfg := set.Pool(w.tel)
	cfg.Report, cfg.Checkpoint, cfg.Yield, cfg.Log = w.report, w.checkpoint, w.yield, w.logs
	cfg.Append = w.appendItems
	cfg.ReportLost = true
	cfg.OnCapacity = func(int) {
		if client := w.sessionClient.Load(); client != nil {
			client.NotifyCapacity()
		}
	}
	cfg.Now = func() time.Time { return w.opts.Clock.Now().Add(time.Duration(w.clockOffset.Load())) } // align with the leader's clock
	return cfg
}

// dial opens a stream to the leader through the current node.
func (w *workerProcess) dial(ctx context.Context) (session.Conn, error) {
	conn, err := w.client.nodes.currentWork()
	if err != nil {
		return nil, err
	}

	// ctx limits only the dial; the stream outlives it.
	streamCtx, end := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, end)
	stream, err := pb.NewWorkersClient(conn).Work(streamCtx)
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		end()
		w.client.nodes.failOver(conn, err)
		return nil, errorOf(err)
	}

	if from, ok := peer.FromContext(stream.Context()); ok { //nolint:contextcheck // only the stream's context has the peer
		w.client.nodes.confirm(conn, from.Addr)
	}

	decoder := &frameDecoder{siteCalls: w.siteCalls}
	return &leaderConn{
		grpcStreamConn: grpcStreamConn[pb.FromLeader, pb.FromWorker]{stream: stream, pack: w.pack, unpack: decoder.fromLeader, cancel: end},
		failOver:       func(cause error) { w.client.nodes.failOver(conn, cause) },
		loop:           w.streamLoop,
	}, nil
}

// pack converts a frame for the leader, and names the session's cluster in a handshake.
func (w *workerProcess) pack(f session.Frame) *pb.FromWorker {
	m := toLeader(f)
	if attach := m.GetAttach(); attach != nil {
		attach.Cluster = w.cluster
		attach.Site = w.isSite
		attach.SiteCalls = w.siteCalls != nil
	}
	return m
}

// A leaderConn is the worker's stream to the leader, through one node. It selects
// another node if the stream breaks or the node has no leader.
type leaderConn struct {
	grpcStreamConn[pb.FromLeader, pb.FromWorker]
	failOver func(cause error)
	loop     *stall.RetryLoopMonitor
}

func (c *leaderConn) Receive() (session.Frame, error) {
	f, err := c.grpcStreamConn.Receive()
	switch refused, _ := f.(*session.ConnectionRejectedFrame); {
	case err != nil && !errors.Is(err, io.EOF):
		c.failOver(err)
	case refused != nil && refused.Reason == session.RefusedNotLeading:
		c.failOver(scheduler.ErrNoLeader)
	}
	err = errorOf(err)
	if _, handshake := f.(*session.WorkerHandshakeResponse); !handshake { // reconnecting alone is not progress
		c.loop.Record(err)
	}
	return f, err
}

// report sends a batch of attempt results. The pool retries the same batch on error.
//
// Results are also saved to disk, so that they survive a worker crash. If any
// attempt ran for a second or more, they are saved before sending. Otherwise they
// are saved only if sending fails or takes a second.
func (w *workerProcess) report(ctx context.Context, reports []store.Report) error {
	session := w.session.Load()
	if slices.ContainsFunc(reports, func(r store.Report) bool { return r.Started != 0 && r.Finished-r.Started >= int64(time.Second) }) {
		w.spool.save(session, reports)
	}
	stop := w.spoolPeriodically(ctx)
	w.flushLogs(ctx)
	err := w.send(ctx, session, reports)
	stop()
	w.reportLoop.Record(err)
	if err != nil {
		w.spool.save(w.session.Load(), w.pool.Unreported())
		return err
	}
	w.spool.acknowledge(len(reports))
	return nil
}

// spoolPeriodically saves unreported results to disk every second until stop is called.
func (w *workerProcess) spoolPeriodically(ctx context.Context) (stop func()) {
	if w.spool.dir == "" {
		return func() {}
	}
	spoolCtx, end := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { // awaited by stop
		for clock.Sleep(spoolCtx, time.Second) {
			w.spool.save(w.session.Load(), w.pool.Unreported())
		}
	})
	return func() { end(); wg.Wait() }
}

// deliver sends the attempt results that earlier worker processes saved to disk.
func (w *workerProcess) deliver(ctx context.Context) error {
	for left := range w.spool.recovered() {
		for backoff := minBackoff; ; backoff = min(2*backoff, maxBackoff) {
			err := w.send(ctx, left.Session, left.Reports)
			if err == nil {
				break
			}
			if !shouldFailOver(err) && !overloaded(err) || !clock.Sleep(ctx, backoff) {
				return fmt.Errorf("deliver results saved on disk: %w", err)
			}
		}
		w.spool.acknowledge(len(left.Reports))
	}
	return nil
}

// send submits attempt results to a node without retrying.
func (w *workerProcess) send(ctx context.Context, session uint64, reports []store.Report) error {
	records, err := encodeReports(session, reports)
	if err != nil {
		return err
	}
	if len(records) > maxUpload && len(reports) > 1 {
		return w.sendSplit(ctx, session, reports, scheduler.ErrPayloadTooLarge)
	}

	res := new(pb.ReportResponse)
	req := &pb.ReportRequest{Session: session, Records: records}
	_, err = w.client.nodes.invoke(ctx, uploadTimeout(req), pb.Workers_Report_FullMethodName, req, res)
	if tooLarge(err) {
		return w.sendSplit(ctx, session, reports, err)
	}
	if err != nil {
		return err
	}
	for _, i := range res.Late {
		r := &reports[min(int(i), len(reports)-1)]
		stopped := r.Outcome == store.OutcomeReleased || r.Outcome == store.OutcomeCanceled
		if !stopped || returnedAfterLoss(r) {
			w.log.Warn("result discarded: its lease had ended",
				keyWorker, w.name, keyRun, r.Run, keyFence, r.Fence, keyOutcome, r.Outcome)
		}
	}
	return nil
}

// sendSplit sends an oversized batch of attempt results in halves. A single
// oversized result fails its run permanently, since a retry would produce the same.
func (w *workerProcess) sendSplit(ctx context.Context, session uint64, reports []store.Report, sizeErr error) error {
	if half := len(reports) / 2; half > 0 {
		if err := w.send(ctx, session, reports[:half]); err != nil {
			return err
		}
		return w.send(ctx, session, reports[half:])
	}
	failed := reports[0]
	if failed.Result == nil {
		return sizeErr
	}
	failed.Outcome, failed.Result = store.OutcomePermanent, nil
	failed.Error = fmt.Sprintf("node rejected the result: %v", sizeErr)
	return w.send(ctx, session, []store.Report{failed})
}

func (w *workerProcess) checkpoint(ctx context.Context, c store.Checkpoint) error {
	req := &pb.CheckpointRequest{Session: w.session.Load(), Run: c.Run[:], Fence: c.Fence, Data: c.Data}
	_, err := w.client.nodes.invokeWithRetry(ctx, callTimeout, pb.Workers_Checkpoint_FullMethodName, req, new(pb.CheckpointResponse))
	return err
}

// yield implements [worker.Config].Yield over RPC. It stops counting r against its
// concurrency limits while r's handler waits. Closing the channel "back" ends that wait;
// yield then blocks until the limits allow r to continue.
func (w *workerProcess) yield(ctx context.Context, r *store.Run, back <-chan struct{}) error {
	yieldCtx, end := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	waiting.Go(func() { _ = w.wait(yieldCtx, r, false) }) // awaited below
	select {
	case <-back:
	case <-ctx.Done():
	}
	end()
	waiting.Wait()
	return w.wait(ctx, r, true)
}

func (w *workerProcess) wait(ctx context.Context, r *store.Run, back bool) error {
	for {
		req := &pb.WaitRequest{Session: w.session.Load(), Run: r.ID[:], Fence: r.Fence, Queue: r.Spec.Queue, Back: back}
		res := new(pb.WaitResponse)
		_, err := w.client.nodes.invokeWithRetry(ctx, longPollTimeout, pb.Workers_Wait_FullMethodName, req, res)
		if errors.Is(err, scheduler.ErrLeaseLost) {
			return worker.ErrLeaseLost
		}
		if err != nil || !res.Again {
			return err
		}
	}
}

const (
	keyWorker   = "worker"
	keyRun      = "run_id"
	keyFence    = "fence"
	keyOutcome  = "outcome"
	keyHandlers = "handlers"
	keyFile     = "file"
	keyError    = "error"
	keyReason   = "reason"
	keyTasks    = "tasks"

	keyAddresses = "addresses"
)
