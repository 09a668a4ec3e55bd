package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"

	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/payload"
	"github.com/escapement-go/scheduler/internal/usage"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A Client enqueues and queries runs from outside the cluster. It implements
// [scheduler.Client], so tasks, futures and signals accept it in place of a
// [scheduler.Scheduler], with the same errors. It is safe for concurrent use.
//
// Calls fail over between nodes until one responds or the context is done, so set a
// deadline. These retries never duplicate a run or overwrite newer debounced input.
// A debounced enqueue may be merged into an existing run. If its response is lost, the
// retry returns the newest unfinished run with that debounce key, or else the run that
// the enqueue was merged into.
//
// If the response to an enqueue with [scheduler.WithID] is lost, the client cannot tell
// whether that call or an earlier one used the ID. Enqueue and EnqueueMany may then
// return [scheduler.ErrOutcomeUnknown], except for a single debounced call. It is safe
// to repeat the call and treat [scheduler.ErrConflict] as success.
type Client struct {
	provider

	nodes       *failoverConn
	ids         *node.IDGenerator
	member      *worker.Execution // the run of a batch that calls are made for, or nil
	codec       scheduler.Codec   // nil: none
	recordCodec worker.Codec      // codec, adapted to stored records
	usage       *usage.Reporter   // of its worker, or nil
	edition     edition.Edition
}

var _ scheduler.Client = (*Client)(nil)

type provider = bridge.Provider

// NewClient returns a client that connects on first use. It returns
// [scheduler.ErrInvalid] for an invalid cfg.
func NewClient(cfg Config) (*Client, error) {
	nodes, err := newFailoverConn(cfg)
	if err != nil {
		return nil, fmt.Errorf("remote: new client: %w", err)
	}
	return newClient(cfg, nodes), nil
}

func newClient(cfg Config, nodes *failoverConn) *Client {
	c := &Client{nodes: nodes, ids: new(node.IDGenerator), codec: cfg.Codec}
	c.edition, _ = edition.ParseField(cfg.Edition) // newFailoverConn has checked it
	payload.Follow(c.edition)
	c.provider = bridge.Provide(bridge.Extensions[scheduler.SignalRequest, scheduler.RunID, scheduler.Run]{
		Lookup: lookupClient{nodes}, Schedules: schedulesClient{nodes}.open,
		ReadStream: c.readStream, SendRequest: c.sendUpdate, AwaitReply: c.awaitReply,
		Usage: func() *usage.Reporter { return c.usage }, Edition: func() edition.Edition { return c.edition },
	})
	if cfg.Codec != nil {
		c.recordCodec = root.Codec(scheduler.WithCodec(cfg.Codec))
	}
	return c
}

// Codec returns [Config].Codec.
func (c *Client) Codec() scheduler.Codec { return c.codec }

// Close closes the connection. Calls then fail with [scheduler.ErrClosed].
func (c *Client) Close() { c.nodes.close() }

// callError adds the operation to err. Errors from a node already include it.
func callError(err error, op string, args ...any) error {
	if f, ok := errors.AsType[*serverError](err); ok && err == error(f) { //nolint:errorlint // a wrapped one still needs the prefix
		return err
	}
	return fmt.Errorf("remote: %s: %w", fmt.Sprintf(op, args...), err)
}

// ownsHandler reports whether ctx belongs to a handler of this client's worker.
func (c *Client) ownsHandler(ctx context.Context) bool {
	x := worker.Current(ctx)
	if x == nil {
		return false
	}
	h, remote := x.Host().(handlerSchedulerClient)
	return remote && h.ids == c.ids // the copies for a batch share it
}

// Get returns a run's current state; see [scheduler.Scheduler.Get].
func (c *Client) Get(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	if err := workflow.SyncFor(ctx, store.RunID(id)); err != nil {
		return scheduler.Run{}, callError(err, "get run %v", id)
	}
	res := new(pb.RunResponse)
	_, err := c.nodes.invokeWithRetry(ctx, callTimeout, pb.Runs_Get_FullMethodName, &pb.RunRequest{Run: id[:]}, res)
	if err != nil {
		return scheduler.Run{}, callError(err, "get run %v", id)
	}
	return runOf(res.Run)
}

// Await waits for a run to finish; see [scheduler.Scheduler.Await].
func (c *Client) Await(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	ctx = c.member.BatchContext(ctx)
	if err := workflow.Sync(ctx); err != nil {
		return scheduler.Run{}, callError(err, "wait for run %v", id)
	}
	req := newAwaitRequest(ctx, id)
	for {
		res := new(pb.RunResponse)
		_, err := c.nodes.invokeWithRetry(ctx, longPollTimeout, pb.Runs_Await_FullMethodName, req, res)
		if err != nil {
			return scheduler.Run{}, callError(err, "wait for run %v", id)
		}
		if len(res.Run) > 0 {
			return runOf(res.Run)
		}
	}
}

func runOf(data []byte) (run scheduler.Run, err error) {
	if err = json.Unmarshal(data, &run); err != nil {
		err = fmt.Errorf("remote: decode run: %w", err)
	}
	return run, err
}

// Runs yields matching runs, newest ID first; see [scheduler.Scheduler.Runs]. It
// fails with [scheduler.ErrInvalid] if a node scans for 30 seconds without a match.
// To avoid that in a long history, narrow an f.Text search with f.Tasks or f.From.
func (c *Client) Runs(ctx context.Context, f scheduler.RunFilter) iter.Seq2[scheduler.Run, error] {
	return func(yield func(scheduler.Run, error) bool) {
		if err := workflow.Sync(ctx); err != nil {
			yield(scheduler.Run{}, callError(err, "runs"))
			return
		}
		for more := true; more; {
			filter, err := json.Marshal(f)
			page := new(pb.ListResponse)
			if err == nil {
				_, err = c.nodes.invokeWithRetry(ctx, longPollTimeout, pb.Runs_List_FullMethodName, &pb.ListRequest{Filter: filter}, page)
			}
			if err != nil {
				yield(scheduler.Run{}, callError(err, "runs"))
				return
			}

			for _, data := range page.Runs {
				run, err := runOf(data)
				if err == nil && (f.Key != "" && run.Key != f.Key || f.UniqueKey != "" && run.UniqueKey != f.UniqueKey) {
					// Earlier releases ignore these fields.
					run, err = scheduler.Run{}, fmt.Errorf("scheduler: runs: the node's release cannot filter by Key or UniqueKey: %w", scheduler.ErrInvalid)
				}
				if !yield(run, err) || err != nil {
					return
				}
				f.Before = run.ID
			}
			if f.Limit > 0 {
				f.Limit -= len(page.Runs)
			}
			more = page.More
		}
	}
}

// Cancel permanently cancels a run; see [scheduler.Scheduler.Cancel].
func (c *Client) Cancel(ctx context.Context, id scheduler.RunID) error {
	return workflow.Cancel(c.member.BatchContext(ctx), store.RunID(id), c.cancel)
}

func (c *Client) cancel(ctx context.Context, id store.RunID) error {
	uncertain, err := c.nodes.invokeWithRetry(ctx, callTimeout, pb.Runs_Cancel_FullMethodName, &pb.RunRequest{Run: id[:]}, new(pb.CancelResponse))
	if uncertain && errors.Is(err, scheduler.ErrConflict) { // an earlier try may have canceled it
		switch run, getErr := c.Get(ctx, scheduler.RunID(id)); {
		case getErr != nil:
			return callError(fmt.Errorf("%w: %v", scheduler.ErrOutcomeUnknown, getErr), "cancel run %v", id)
		case run.State == scheduler.Canceled || run.Canceled:
			return nil
		}
	}
	return mutationError(uncertain, err, "cancel run %v", id)
}

// Signal sends a signal to a run; see [scheduler.Signal.Send]. It is not
// idempotent, so it returns [scheduler.ErrOutcomeUnknown] rather than retry a call
// that may have succeeded.
func (c *Client) Signal(ctx context.Context, run scheduler.RunID, name string, value json.RawMessage) error {
	_, err := c.SendSignal(ctx, scheduler.SignalRequest{Run: run, Name: name, Value: value})
	return err
}

// invokeAtMostOnce retries a call only while it is certain to have had no effect.
func (c *Client) invokeAtMostOnce(ctx context.Context, method string, req, res proto.Message) (uncertain bool, err error) {
	ctx, cancel := c.nodes.limitRetries(ctx, pinnedTry, callTimeout)
	defer cancel()
	for {
		uncertain, err := c.nodes.invoke(ctx, uploadTimeout(req), method, req, res)
		if err == nil || uncertain || !shouldFailOver(err) {
			return uncertain, err
		}
		if !clock.Sleep(ctx, maxBackoff/10) {
			return false, c.nodes.gaveUp(ctx, false, err)
		}
	}
}

// mutationError adds the operation to a write's error, and wraps
// [scheduler.ErrOutcomeUnknown] if the write may have been applied.
func mutationError(uncertain bool, err error, op string, args ...any) error {
	switch {
	case err == nil:
		return nil
	case uncertain && inconclusive(err):
		err = fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, err)
	}
	return callError(err, op, args...)
}
