package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"time"

	"go.opentelemetry.io/otel/propagation"
	"google.golang.org/protobuf/proto"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// A Client asks for runs, and about them, from a process that is no node. It is a [scheduler.Client]: tasks, futures and signals take it
// as they take a [scheduler.Scheduler], and its methods have the same errors. It is safe for concurrent use.
//
// When the node that it talks to is gone, it asks another one. A call goes on until a node has answered or its context ends, so give it
// one that ends. A call of [Client.Enqueue] that is repeated makes no second run.
type Client struct {
	nodes *nodes
	ids   node.IDGenerator
	codec scheduler.Codec // nil: none
	seal  worker.Codec    // the same, by records
}

var _ scheduler.Client = (*Client)(nil)

// NewClient returns a client, and connects to nothing before it is asked. Errors: [scheduler.ErrInvalid].
func NewClient(cfg Config) (*Client, error) {
	nodes, err := newNodes(cfg)
	if err != nil {
		return nil, fmt.Errorf("remote: new client: %w", err)
	}
	return newClient(cfg, nodes), nil
}

func newClient(cfg Config, nodes *nodes) *Client {
	c := &Client{nodes: nodes, codec: cfg.Codec}
	if cfg.Codec != nil {
		c.seal = root.Codec(scheduler.WithCodec(cfg.Codec))
	}
	return c
}

// Codec returns that of its [Config].
func (c *Client) Codec() scheduler.Codec { return c.codec }

// Close ends the connection. Calls end with [scheduler.ErrClosed].
func (c *Client) Close() { c.nodes.close() }

// failed is the error of a call. One of the scheduler says itself what was asked for.
func failed(err error, asked string, args ...any) error {
	if f, ok := errors.AsType[*fault](err); ok && err == error(f) { //nolint:errorlint // one that is wrapped is a part of ours
		return err
	}
	return fmt.Errorf("remote: %s: %w", fmt.Sprintf(asked, args...), err)
}

// Enqueue asks for one run of a call, see [scheduler.Scheduler.Enqueue].
func (c *Client) Enqueue(ctx context.Context, call scheduler.Call) (scheduler.RunID, error) {
	ids, err := c.EnqueueMany(ctx, []scheduler.Call{call})
	if len(ids) == 0 {
		return scheduler.RunID{}, err
	}
	return ids[0], err
}

// maxPayload is more than a node takes, which says what is too much.
const maxPayload = 1 << 20

// EnqueueMany asks for a run of each call, all or none, see [scheduler.Scheduler.EnqueueMany].
func (c *Client) EnqueueMany(ctx context.Context, calls []scheduler.Call) ([]scheduler.RunID, error) {
	if len(calls) == 0 {
		return nil, nil
	}
	if err := workflow.Sync(ctx); err != nil {
		return nil, failed(err, "enqueue %q", calls[0].Task())
	}
	e, err := root.Calls(ctx, calls, maxPayload, c.serves(ctx))
	if err != nil {
		return nil, err
	}
	if err := node.EncodeInputs(ctx, c.seal, e, maxPayload); err != nil {
		return nil, fmt.Errorf("remote: enqueue %q: %w", calls[0].Task(), err)
	}

	// The IDs are made here. By them a call is known when it is repeated.
	ids, own := make([]scheduler.RunID, len(e.Runs)), true
	for i := range e.Runs {
		run := &e.Runs[i]
		if run.ID.IsZero() {
			run.ID = c.ids.Next(time.Now())
		} else {
			own = false
		}
		ids[i] = scheduler.RunID(run.ID)
	}
	data, err := store.EncodeCommand(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	if err != nil {
		return nil, fmt.Errorf("remote: enqueue %q: %w", calls[0].Task(), err)
	}

	span := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, span)
	req := &pb.EnqueueRequest{Calls: data, Traceparent: span[traceparent]}
	open, err := c.nodes.insist(ctx, patience, pb.Runs_Enqueue_FullMethodName, req, new(pb.EnqueueResponse))
	if _, known := errors.AsType[*fault](err); !known && tooLarge(err) {
		err = fmt.Errorf("%w for the node's gRPC server: split it, for example with slices.Chunk: %w", scheduler.ErrPayloadTooLarge, err)
	}
	if open && errors.Is(err, scheduler.ErrConflict) {
		// What is in the way may be what an earlier try has made.
		if _, err := c.Get(ctx, ids[0]); err == nil && own {
			return ids, nil
		} else if !errors.Is(err, scheduler.ErrNotFound) {
			return ids, fmt.Errorf("remote: enqueue %q: %w", calls[0].Task(), scheduler.ErrOutcomeUnknown)
		}
		open = false // it has made nothing
	}
	switch {
	case err == nil:
		return ids, nil
	case open && elsewhere(err):
		return ids, fmt.Errorf("remote: enqueue %q: %w: %w", calls[0].Task(), scheduler.ErrOutcomeUnknown, err)
	case open: // an earlier try may count all the same. So the refusal is not wrapped: whoever sees one asks for new runs
		return ids, fmt.Errorf("remote: enqueue %q: %w: %s", calls[0].Task(), scheduler.ErrOutcomeUnknown, err.Error())
	}
	return nil, fmt.Errorf("remote: enqueue %q: %w", calls[0].Task(), err)
}

// serves reports whether the handler that has ctx is one of the client's own worker.
func (c *Client) serves(ctx context.Context) bool {
	x := worker.Current(ctx)
	if x == nil {
		return false
	}
	its, remote := x.Host().(host)
	return remote && its.Client == c
}

// Get returns a run as it is now, see [scheduler.Scheduler.Get].
func (c *Client) Get(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	if err := workflow.SyncFor(ctx, store.RunID(id)); err != nil {
		return scheduler.Run{}, failed(err, "get run %v", id)
	}
	res := new(pb.RunResponse)
	_, err := c.nodes.insist(ctx, patience, pb.Runs_Get_FullMethodName, &pb.RunRequest{Run: id[:]}, res)
	if err != nil {
		return scheduler.Run{}, failed(err, "get run %v", id)
	}
	return runOf(res.Run)
}

// Await returns the run once it has ended, see [scheduler.Scheduler.Await].
func (c *Client) Await(ctx context.Context, id scheduler.RunID) (scheduler.Run, error) {
	if err := workflow.Sync(ctx); err != nil {
		return scheduler.Run{}, failed(err, "wait for run %v", id)
	}
	for {
		res := new(pb.RunResponse)
		_, err := c.nodes.insist(ctx, longer, pb.Runs_Await_FullMethodName, &pb.RunRequest{Run: id[:]}, res)
		if err != nil {
			return scheduler.Run{}, failed(err, "wait for run %v", id)
		}
		if len(res.Run) > 0 {
			return runOf(res.Run)
		}
	}
}

func runOf(data []byte) (run scheduler.Run, err error) {
	if err = json.Unmarshal(data, &run); err != nil {
		err = fmt.Errorf("remote: run that a node has sent: %w", err)
	}
	return run, err
}

// Runs yields the runs that match, the newest ID first, see [scheduler.Scheduler.Runs]. If a node looks for half a minute and finds none, or no
// further one, the error is [scheduler.ErrInvalid]: in a long history a Text needs a filter that says more, such as Tasks or From.
func (c *Client) Runs(ctx context.Context, f scheduler.RunFilter) iter.Seq2[scheduler.Run, error] {
	return func(yield func(scheduler.Run, error) bool) {
		if err := workflow.Sync(ctx); err != nil {
			yield(scheduler.Run{}, failed(err, "runs"))
			return
		}
		for more := true; more; {
			filter, err := json.Marshal(f)
			page := new(pb.ListResponse)
			if err == nil {
				_, err = c.nodes.insist(ctx, longer, pb.Runs_List_FullMethodName, &pb.ListRequest{Filter: filter}, page)
			}
			if err != nil {
				yield(scheduler.Run{}, failed(err, "runs"))
				return
			}

			for _, data := range page.Runs {
				run, err := runOf(data)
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

// Cancel ends a run for good, see [scheduler.Scheduler.Cancel].
func (c *Client) Cancel(ctx context.Context, id scheduler.RunID) error {
	return workflow.Cancel(ctx, store.RunID(id), c.cancel)
}

func (c *Client) cancel(ctx context.Context, id store.RunID) error {
	open, err := c.nodes.insist(ctx, patience, pb.Runs_Cancel_FullMethodName, &pb.RunRequest{Run: id[:]}, new(pb.CancelResponse))
	if open && errors.Is(err, scheduler.ErrConflict) { // perhaps it has ended by an earlier try
		if run, err := c.Get(ctx, scheduler.RunID(id)); err == nil && run.State == scheduler.Canceled {
			return nil
		}
	}
	return changed(open, err, "cancel run %v", id)
}

// Signal sends a message to a run, see [scheduler.Signal.Send]. A second message would not be the same as one, so a call whose outcome
// is unknown is not repeated: the error is [scheduler.ErrOutcomeUnknown].
func (c *Client) Signal(ctx context.Context, run scheduler.RunID, name string, value json.RawMessage) error {
	_, err := c.SendSignal(ctx, scheduler.SignalRequest{Run: run, Name: name, Value: value})
	return err
}

// once is insist for a call that must not be carried out twice.
func (c *Client) once(ctx context.Context, method string, req, res proto.Message) (open bool, err error) {
	for {
		open, err := c.nodes.ask(ctx, patience, method, req, res)
		if err == nil || open || !elsewhere(err) || !clock.Sleep(ctx, maxPause/10) {
			return open, err
		}
	}
}

// changed is the error of a call that changes something.
func changed(open bool, err error, asked string, args ...any) error {
	switch {
	case err == nil:
		return nil
	case open && elsewhere(err):
		err = fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, err)
	}
	return failed(err, asked, args...)
}
