package triggereval

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/engine/cron"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/schedule/trigger"
)

// Config holds an [Evaluator]'s dependencies.
type Config struct {
	Trigger   func(name string) TriggerFactory // returns nil if not registered locally
	Calendars *trigger.CalendarCache
	Peers     func() []string // the other nodes
	// CallPeer sends a request to another node's [Evaluator.Handle].
	CallPeer func(ctx context.Context, node string, req *Request) (*Response, error)
	OnResult func(*dispatch.TriggerEvalRequest, dispatch.TriggerEvalResult, error)
}

// A TriggerFactory builds a custom trigger from its parameters.
type TriggerFactory = func(params json.RawMessage) (cron.Schedule, error)

var (
	// ErrUnavailable is a transient failure: the custom trigger timed out or
	// panicked, or a node that may have it is unreachable.
	ErrUnavailable = errors.New("custom trigger unavailable")
	// ErrMissing means that no reachable node has registered the custom trigger.
	ErrMissing = errors.New("unknown custom trigger: register it with WithTrigger")

	errUnreachable = errors.New("cannot reach node")
)

// peerTimeout limits an evaluation done for another node. It is shorter than [Timeout]
// to leave time for the round trip.
const peerTimeout = 4 * time.Second

// An Evaluator calls local and remote custom triggers. It is safe for concurrent use.
type Evaluator struct {
	cfg   Config
	calls inFlightEvaluations
	ctx   context.Context //nolint:containedctx // parent of all evaluations; set by Start
	stop  context.CancelFunc
	work  sync.WaitGroup // excludes the trigger calls, which may never return

	mu     sync.Mutex // guards the fields below
	local  evaluationQueue
	remote evaluationQueue   // separate, so that an unreachable node cannot block local triggers
	hosts  map[string]string // node that last evaluated each trigger
}

// New returns an Evaluator. Until it is started, only [Evaluator.Preview] may be used.
func New(cfg Config) *Evaluator {
	return &Evaluator{cfg: cfg, calls: inFlightEvaluations{running: make(map[triggerCallKey]*triggerEvaluation)}, hosts: make(map[string]string)}
}

// Start lets e call custom triggers until [Evaluator.Close], even if ctx is canceled.
func (e *Evaluator) Start(ctx context.Context) {
	e.ctx, e.stop = context.WithCancel(context.WithoutCancel(ctx))
}

// Close cancels pending trigger evaluations and waits for their goroutines.
func (e *Evaluator) Close() {
	e.mu.Lock()
	if e.stop != nil {
		e.stop()
	}
	e.mu.Unlock()
	e.work.Wait()
}

type evaluationQueue struct {
	queries []*dispatch.TriggerEvalRequest
	workers int // goroutines serving the queue
}

// maxWorkers limits the goroutines that serve one [evaluationQueue]. It stays well
// below the 1024 concurrent requests that a node accepts from a peer.
const maxWorkers = 128

// Begin evaluates a custom trigger asynchronously; OnResult receives the result.
func (e *Evaluator) Begin(q *dispatch.TriggerEvalRequest) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return
	}
	queue := &e.remote
	if e.cfg.Trigger(q.Schedule.Trigger.Name) != nil {
		queue = &e.local
	}
	queue.queries = append(queue.queries, q)
	if queue.workers < maxWorkers {
		queue.workers++
		e.work.Go(func() { e.serve(queue) })
	}
}

func (e *Evaluator) serve(queue *evaluationQueue) {
	for q := e.dequeue(queue); q != nil; q = e.dequeue(queue) {
		ctx, cancel := context.WithTimeout(e.ctx, Timeout)
		result, err := e.evaluate(ctx, q)
		cancel()
		e.cfg.OnResult(q, result, err)
	}
}

// dequeue pops a trigger query, or returns nil if the calling goroutine should exit.
func (e *Evaluator) dequeue(queue *evaluationQueue) *dispatch.TriggerEvalRequest {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(queue.queries) == 0 || e.ctx.Err() != nil {
		queue.queries = nil
		queue.workers--
		return nil
	}
	q := queue.queries[0]
	queue.queries = queue.queries[1:]
	return q
}

// First returns the first tick of a new schedule. It fails with [ErrUnavailable],
// [ErrMissing], the context's error or the trigger's own error.
func (e *Evaluator) First(ctx context.Context, q *dispatch.TriggerEvalRequest, timeout time.Duration) (int64, error) {
	timeoutCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		result, err := e.evaluate(timeoutCtx, q)
		switch {
		case err != nil && ctx.Err() != nil:
			return 0, ctx.Err()
		case err != nil:
			return 0, wrapError(q.Schedule.Trigger.Name, err)
		case result.Next == 0 || result.Next > q.Now: // otherwise the result is stale
			return result.Next, nil
		}
	}
}

// evaluate calls a custom trigger to answer q. It uses this node if the trigger is
// registered here, and otherwise a peer. If this node is still busy with an earlier
// query for the schedule, it tries the peers too and takes the first success.
func (e *Evaluator) evaluate(ctx context.Context, q *dispatch.TriggerEvalRequest) (dispatch.TriggerEvalResult, error) {
	name := q.Schedule.Trigger.Name
	local := func(ctx context.Context) (dispatch.TriggerEvalResult, error) { return e.evalLocal(ctx, q) }

	if e.cfg.Trigger(name) != nil {
		if !e.calls.busy(triggerCallKey{schedule: q.Schedule.ID}, q) {
			return local(ctx)
		}
		return firstSuccess(ctx, append(e.peerCalls(q, name), local))
	}

	e.mu.Lock()
	host := e.hosts[name]
	e.mu.Unlock()
	if host != "" {
		result, err := e.evalRemote(ctx, q, host)
		if priorityOf(err) >= prioritySlow {
			return result, err
		}
		e.setHost(name, "") // no longer available there
	}

	result, err := firstSuccess(ctx, e.peerCalls(q, name))
	if priorityOf(err) <= priorityUnreachable {
		err = fmt.Errorf("not found on any reachable node: %w", err)
	}
	return result, err
}

// setHost caches which node implements a custom trigger. "" clears the entry.
func (e *Evaluator) setHost(name, node string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.hosts[name] = node; node == "" {
		delete(e.hosts, name)
	}
}

func (e *Evaluator) peerCalls(q *dispatch.TriggerEvalRequest, name string) (list []evalFunc) {
	for _, id := range e.cfg.Peers() {
		list = append(list, func(ctx context.Context) (dispatch.TriggerEvalResult, error) {
			result, err := e.evalRemote(ctx, q, id)
			if err == nil {
				e.setHost(name, id)
			}
			return result, err
		})
	}
	return list
}

func (e *Evaluator) evalRemote(ctx context.Context, q *dispatch.TriggerEvalRequest, node string) (dispatch.TriggerEvalResult, error) {
	var zero dispatch.TriggerEvalResult
	req, err := encodeRequest(q)
	if err != nil {
		return zero, err
	}
	resp, err := e.cfg.CallPeer(ctx, node, req)
	switch {
	case err != nil && ctx.Err() != nil:
		return zero, fmt.Errorf("node %q: %w", node, dispatch.ErrSlow)
	case err != nil:
		return zero, fmt.Errorf("%w %q: %w", errUnreachable, node, err)
	}
	return decodeResponse(resp, node)
}

func (e *Evaluator) evalLocal(ctx context.Context, q *dispatch.TriggerEvalRequest) (dispatch.TriggerEvalResult, error) {
	return e.calls.do(ctx.Done(), Timeout, triggerCallKey{schedule: q.Schedule.ID}, q, func() (result dispatch.TriggerEvalResult, err error) {
		rule, err := trigger.Compile(&q.Schedule.Trigger, trigger.CompileDependencies{ID: q.Schedule.ID, Cache: e.cfg.Calendars, Custom: e.build})
		if err != nil {
			return result, err
		}
		return q.Evaluate(rule), nil
	})
}

type evalFunc func(ctx context.Context) (dispatch.TriggerEvalResult, error)

// firstSuccess runs funcs concurrently and returns the first successful result. If
// all fail, it returns the most informative error. From most to least informative:
// the trigger itself failed, it timed out, its node was unreachable, it was not found.
func firstSuccess(ctx context.Context, funcs []evalFunc) (dispatch.TriggerEvalResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	type evalResult struct {
		result dispatch.TriggerEvalResult
		err    error
	}
	results := make(chan evalResult, len(funcs)) // senders never block
	var inFlight sync.WaitGroup
	defer inFlight.Wait()
	defer cancel()

	for _, eval := range funcs {
		inFlight.Go(func() {
			result, err := eval(ctx)
			results <- evalResult{result, err}
		})
	}

	bestErr := ErrMissing
	for range funcs {
		r := <-results
		if r.err == nil {
			return r.result, nil
		}
		if priorityOf(r.err) > priorityOf(bestErr) {
			bestErr = r.err
		}
	}
	return dispatch.TriggerEvalResult{}, bestErr
}

// An errorPrecedence selects the most informative error when several nodes fail.
type errorPrecedence int

const (
	priorityMissing     errorPrecedence = iota // not registered on the node
	priorityUnreachable                        // the node did not respond
	prioritySlow                               // registered, but timed out
	priorityEvaluated                          // the trigger ran, successfully or not
)

func priorityOf(err error) errorPrecedence {
	switch {
	case errors.Is(err, errUnreachable):
		return priorityUnreachable
	case errors.Is(err, ErrMissing):
		return priorityMissing
	case errors.Is(err, dispatch.ErrSlow):
		return prioritySlow
	}
	return priorityEvaluated
}
