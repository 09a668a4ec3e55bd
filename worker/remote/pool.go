package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/session"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// poolConfig makes the pool that of a node, except for its ways to the log.
func (w *Worker) poolConfig(maxPayload int) worker.Config {
	set := w.opts
	set.Host, set.MaxPayload = host{w.client, w, maxPayload}, maxPayload

	cfg := set.Pool(w.tel)
	cfg.Report, cfg.Checkpoint, cfg.Yield, cfg.Log = w.report, w.checkpoint, w.yield, w.said
	cfg.OnCapacity = func(int) {
		if contact := w.contact.Load(); contact != nil {
			contact.Offer()
		}
	}
	cfg.Now = func() time.Time { return w.opts.Clock.Now().Add(time.Duration(w.ahead.Load())) } // so that times fit those of nodes
	return cfg
}

// dial begins a contact with the leader, through the present node.
func (w *Worker) dial(ctx context.Context) (session.Line, error) {
	conn, err := w.client.nodes.present()
	if err != nil {
		return nil, err
	}

	// The stream outlives ctx, which is for the dialing.
	lasting, end := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, end)
	stream, err := pb.NewWorkersClient(conn).Work(lasting)
	if !stop() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		end()
		w.client.nodes.leave(conn)
		return nil, errorOf(err)
	}

	return &contact{line: line[pb.FromLeader, pb.FromWorker]{stream: stream, pack: toLeader, unpack: new(reader).fromLeader, end: end}, leave: func() {
		w.client.nodes.leave(conn)
	}}, nil
}

// A contact is a line to a node. When it breaks, or the node knows no leader, the next one is to another node.
type contact struct {
	line[pb.FromLeader, pb.FromWorker]
	leave func()
}

func (c *contact) Receive() (session.Frame, error) {
	f, err := c.line.Receive()
	switch refused, _ := f.(*session.Refused); {
	case err != nil && !errors.Is(err, io.EOF), refused != nil && refused.Why == session.RefusedNotLeading:
		c.leave()
	}
	return f, errorOf(err)
}

// report brings reports to the log. The pool repeats it after an error, with the same reports.
//
// What has taken long is written to disk before the first try, and everything once that lasts for a second or has failed.
func (w *Worker) report(ctx context.Context, reports []store.Report) error {
	session := w.session.Load()
	if slices.ContainsFunc(reports, func(r store.Report) bool { return r.Started != 0 && r.Finished-r.Started >= int64(time.Second) }) {
		w.spool.keep(session, reports)
	}
	stop := w.keepOn(ctx)
	w.sayFirst(ctx)
	err := w.send(ctx, session, reports)
	stop()
	if err != nil {
		w.spool.keep(w.session.Load(), w.pool.Unreported())
		return err
	}
	w.spool.forget()
	return nil
}

// keepOn writes to disk what ends while a node is asked, until stop is called.
func (w *Worker) keepOn(ctx context.Context) (stop func()) {
	if w.spool.dir == "" {
		return func() {}
	}
	asking, end := context.WithCancel(ctx)
	var keeping sync.WaitGroup
	keeping.Go(func() { // ends with asking; awaited by stop
		for clock.Sleep(asking, time.Second) {
			w.spool.keep(w.session.Load(), w.pool.Unreported())
		}
	})
	return func() { end(); keeping.Wait() }
}

// deliver sends what earlier processes have left in the folder.
func (w *Worker) deliver(ctx context.Context) error {
	for left := range w.spool.left() {
		for pause := firstPause; ; pause = min(2*pause, maxPause) {
			err := w.send(ctx, left.Session, left.Reports)
			if err == nil {
				break
			}
			if !elsewhere(err) && !busy(err) || !clock.Sleep(ctx, pause) {
				return fmt.Errorf("results that an earlier process has left: %w", err)
			}
		}
		w.spool.forget()
	}
	return nil
}

// send makes one try to bring the reports of a session to the log.
func (w *Worker) send(ctx context.Context, session uint64, reports []store.Report) error {
	records, err := encode(session, reports)
	if err != nil {
		return err
	}
	res := new(pb.ReportResponse)
	req := &pb.ReportRequest{Session: session, Records: records}
	_, err = w.client.nodes.ask(ctx, patience, pb.Workers_Report_FullMethodName, req, res)
	if tooLarge(err) {
		return w.sendLess(ctx, session, reports, err)
	}
	if err != nil {
		return err
	}
	for _, i := range res.Late {
		r := &reports[min(int(i), len(reports)-1)]
		if r.Outcome != store.OutcomeReleased && r.Outcome != store.OutcomeCanceled { // else nothing is lost
			w.log.Warn("result does not count: another worker has got the run",
				keyWorker, w.name, keyRun, r.Run, keyFence, r.Fence, keyOutcome, r.Outcome)
		}
	}
	return nil
}

// sendLess is for reports that are more than a node or its gRPC server takes at once. What is too much alone fails its run for good: it
// would be so each time.
func (w *Worker) sendLess(ctx context.Context, session uint64, reports []store.Report, tooMuch error) error {
	if half := len(reports) / 2; half > 0 {
		if err := w.send(ctx, session, reports[:half]); err != nil {
			return err
		}
		return w.send(ctx, session, reports[half:])
	}
	failed := reports[0]
	if failed.Result == nil {
		return tooMuch
	}
	failed.Outcome, failed.Result = store.OutcomePermanent, nil
	failed.Error = fmt.Sprintf("no node takes the result: %v", tooMuch)
	return w.send(ctx, session, []store.Report{failed})
}

func (w *Worker) checkpoint(ctx context.Context, c store.Checkpoint) error {
	req := &pb.CheckpointRequest{Session: w.session.Load(), Run: c.Run[:], Fence: c.Fence, Data: c.Data}
	_, err := w.client.nodes.insist(ctx, patience, pb.Workers_Checkpoint_FullMethodName, req, new(pb.CheckpointResponse))
	return err
}

// yield lets other runs have the place of a run in its queue until back is closed, and returns once the run has it again.
func (w *Worker) yield(ctx context.Context, r *store.Run, back <-chan struct{}) error {
	away, end := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	waiting.Go(func() { _ = w.wait(away, r, false) }) // ends with away
	select {
	case <-back:
	case <-ctx.Done():
	}
	end()
	waiting.Wait()
	return w.wait(ctx, r, true)
}

func (w *Worker) wait(ctx context.Context, r *store.Run, back bool) error {
	for {
		req := &pb.WaitRequest{Session: w.session.Load(), Run: r.ID[:], Fence: r.Fence, Queue: r.Spec.Queue, Back: back}
		res := new(pb.WaitResponse)
		_, err := w.client.nodes.insist(ctx, longer, pb.Workers_Wait_FullMethodName, req, res)
		if errors.Is(err, scheduler.ErrLeaseLost) {
			return worker.ErrLeaseLost
		}
		if err != nil || !res.Again {
			return err
		}
	}
}

// Keys of log attributes.
const (
	keyWorker   = "worker"
	keyRun      = "run_id"
	keyFence    = "fence"
	keyOutcome  = "outcome"
	keyHandlers = "handlers"
	keyFile     = "file"
	keyError    = "error"

	keyAddresses = "addresses"
)
