package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/telemetry"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	pb "github.com/escapement-go/scheduler/worker/remote/remotepb"
)

// maxPayload is the client's limit on a payload, in bytes. Nodes enforce their own.
const maxPayload = 1 << 20

// Enqueue enqueues one run; see [scheduler.Scheduler.Enqueue].
func (c *Client) Enqueue(ctx context.Context, call scheduler.Call) (scheduler.RunID, error) {
	ids, err := c.EnqueueMany(ctx, []scheduler.Call{call})
	if len(ids) == 0 {
		return scheduler.RunID{}, err
	}
	return ids[0], err
}

// EnqueueMany atomically enqueues one run per call; see [scheduler.Scheduler.EnqueueMany].
func (c *Client) EnqueueMany(ctx context.Context, calls []scheduler.Call) (ids []scheduler.RunID, err error) {
	if id, ok, err := root.DeliverStart(ctx, calls); ok {
		return []scheduler.RunID{scheduler.RunID(id)}, err
	}
	if ids, ok, err := root.DeliverEach(ctx, c, calls); ok {
		return ids.([]scheduler.RunID), err
	}
	results, err := c.enqueue(ctx, calls, false)
	ids = slices.Grow(ids, len(results))
	for _, r := range results {
		ids = append(ids, r.ID)
	}
	return ids, err
}

// EnqueueEach enqueues the calls that are not duplicates; see
// [scheduler.Scheduler.EnqueueEach]. After a lost response, a call with
// [scheduler.WithID] may be reported as a duplicate of its own run.
func (c *Client) EnqueueEach(ctx context.Context, calls []scheduler.Call) ([]scheduler.EnqueueResult, error) {
	results, err := c.enqueue(ctx, calls, true)
	if err != nil {
		return nil, err
	}
	return results, nil
}

// enqueue submits calls. It returns the run IDs even with [scheduler.ErrOutcomeUnknown].
func (c *Client) enqueue(ctx context.Context, calls []scheduler.Call, skipDuplicates bool) ([]scheduler.EnqueueResult, error) {
	if len(calls) == 0 {
		return nil, nil
	}
	ctx = c.member.BatchContext(ctx)
	if err := workflow.Sync(ctx); err != nil {
		return nil, callError(err, "enqueue %q", calls[0].Task())
	}
	e, err := root.Calls(ctx, c, c.edition, calls, maxPayload, c.ownsHandler(ctx))
	if err != nil {
		return nil, err
	}
	if err := node.EncodeInputs(ctx, c.recordCodec, e, maxPayload); err != nil {
		return nil, fmt.Errorf("remote: enqueue %q: %w", calls[0].Task(), err)
	}
	e.SkipDuplicates = skipDuplicates

	results, err := c.submit(ctx, e)
	if err != nil {
		err = fmt.Errorf("remote: enqueue %q: %w", calls[0].Task(), err)
	}
	return results, err
}

// submit is [Client.enqueue] for an encoded command.
func (c *Client) submit(ctx context.Context, e *store.Enqueue) ([]scheduler.EnqueueResult, error) {
	// Client-generated IDs make retries idempotent.
	generated := make([]bool, len(e.Runs))
	for i := range e.Runs {
		if generated[i] = e.Runs[i].ID.IsZero(); generated[i] {
			e.Runs[i].ID = c.ids.Next(time.Now())
		}
		if d := e.Runs[i].Debounce; d != nil && generated[i] { // a retry must not overwrite newer input
			e.Runs[i].Debounce = new(*d)
			e.Runs[i].Debounce.Redelivered = true
		}
	}
	existing, err := c.commit(ctx, e, !slices.Contains(generated, false))
	node.WarnOfOwnKey(ctx, holdersOf(existing, err)...)
	if err != nil && !errors.Is(err, scheduler.ErrOutcomeUnknown) {
		return nil, err
	}

	results := make([]scheduler.EnqueueResult, len(e.Runs))
	for i := range results {
		results[i] = scheduler.EnqueueResult{ID: scheduler.RunID(e.Runs[i].ID), Outcome: scheduler.EnqueueCreated}
	}
	for _, x := range existing {
		switch i, id := x.Call, scheduler.RunID(runID(x.Run)); {
		case uint64(i) >= uint64(len(results)):
			return results, fmt.Errorf("malformed response: %w", scheduler.ErrOutcomeUnknown)
		case x.Merged, generated[i] && e.Runs[i].Debounce != nil && id != results[i].ID: // merged by this try or an earlier one
			results[i] = scheduler.EnqueueResult{ID: id, Outcome: scheduler.EnqueueMerged}
		case id != results[i].ID || !generated[i]: // otherwise an earlier try created it
			results[i] = scheduler.EnqueueResult{ID: id, Outcome: scheduler.EnqueueDuplicate}
		}
	}
	return results, err
}

// holdersOf returns the runs that an enqueue duplicated, given the results of [Client.commit].
func holdersOf(existing []*pb.ExistingRun, err error) (ids []store.RunID) {
	if duplicate, ok := errors.AsType[*scheduler.UniqueError](err); ok {
		ids = append(ids, store.RunID(duplicate.Holder))
	}
	for _, x := range existing {
		ids = append(ids, runID(x.Run))
	}
	return ids
}

// commit sends an enqueue command with retries. If a retry finds that a run ID already
// exists, commit checks whether an earlier try succeeded. That is certain only if the
// client chose all of e's run IDs, which the generated argument reports. A single
// debounced call succeeds either way, because a call with its ID has been applied.
func (c *Client) commit(ctx context.Context, e *store.Enqueue, generated bool) ([]*pb.ExistingRun, error) {
	existing, uncertain, err := c.send(ctx, e)
	switch {
	case !uncertain || !errors.Is(err, scheduler.ErrConflict):
	case !e.MayReuseRuns():
		if _, err := c.Get(ctx, scheduler.RunID(e.Runs[0].ID)); err == nil && generated {
			return nil, nil
		} else if !errors.Is(err, scheduler.ErrNotFound) {
			return nil, scheduler.ErrOutcomeUnknown
		}
		uncertain = false // no earlier try took effect
	case (generated || len(e.Runs) == 1) && !errors.As(err, new(*scheduler.UniqueError)):
		// An earlier try took effect, or an earlier call with the same ID did. Repeat
		// the calls to learn their runs. A batch with a caller's ID must not be repeated
		// this way: if it was rejected as a whole, its other calls would now be enqueued.
		e.SkipDuplicates = true
		existing, _, err = c.send(ctx, e)
	}

	switch {
	case err == nil || !uncertain:
		return existing, err
	case inconclusive(err):
		return nil, fmt.Errorf("%w: %w", scheduler.ErrOutcomeUnknown, err)
	}
	// An earlier try may still commit; wrapping the rejection would invite a duplicate enqueue.
	return nil, fmt.Errorf("%w: %v", scheduler.ErrOutcomeUnknown, err)
}

// send sends an enqueue command until a node responds. uncertain reports whether an
// unanswered try may have taken effect.
func (c *Client) send(ctx context.Context, e *store.Enqueue) (existing []*pb.ExistingRun, uncertain bool, err error) {
	data, err := store.EncodeCommand(store.Command{Kind: store.KindEnqueue, Enqueue: e})
	if err != nil {
		return nil, false, err
	}

	span := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, span)
	req, res := &pb.EnqueueRequest{Calls: data, Traceparent: span[traceparent], TraceContext: callerTrace(ctx, e)}, new(pb.EnqueueResponse)
	uncertain, err = c.nodes.invokeWithRetry(ctx, callTimeout, pb.Runs_Enqueue_FullMethodName, req, res)
	if tooLarge(err) && !errors.Is(err, scheduler.ErrPayloadTooLarge) {
		err = fmt.Errorf("%w for the node's gRPC server: enqueue fewer runs per call, for example with slices.Chunk: %w", scheduler.ErrPayloadTooLarge, err)
	}
	return res.Existing, uncertain, err
}

// callerTrace returns the trace context of ctx if a run of e may need it. Only the node
// can tell whether a run gets [scheduler.SharedTrace] from its task's defaults.
func callerTrace(ctx context.Context, e *store.Enqueue) string {
	for i := range e.Runs {
		if e.Runs[i].ByName != 0 || e.SharesTrace(i) {
			return telemetry.CaptureTrace(ctx)
		}
	}
	if trace.SpanContextFromContext(ctx).TraceState().Len() > 0 {
		return telemetry.CaptureSpan(ctx)
	}
	return ""
}
