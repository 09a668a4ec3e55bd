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
	OnResult func(*dispatch.TriggerQuery, dispatch.TriggerQueryResult, error)
}

// A TriggerFactory builds a custom trigger from its parameters.
type TriggerFactory = func(params json.RawMessage) (cron.Schedule, error)

var (
	// ErrUnavailable is a transient failure: the custom trigger timed out or
	// panicked, or a node that may have it is unreachable.
	ErrUnavailable = errors.New("custom trigger unavailable")
	// ErrMissing means that no reachable node has registered the custom trigger.
	ErrMissing = errors.New("unknown custom trigger: see WithTrigger")

	errUnreachable = errors.New("cannot reach node")
)

// peerTimeout limits a peer's request, leaving part of [Timeout] for the round trip.
const peerTimeout = 4 * time.Second

// An Evaluator calls local and remote custom triggers. It is safe for concurrent use.
type Evaluator struct {
	cfg   Config
	calls inFlightCalls
	ctx   context.Context //nolint:containedctx // parent of all evaluations; set by Start
	stop  context.CancelFunc
	work  sync.WaitGroup // excludes the trigger calls, which may never return

	mu     sync.Mutex // guards the fields below
	local  evaluationQueue
	remote evaluationQueue   // separate, so that an unreachable node cannot block local triggers
	hosts  map[string]string // node that last evaluated each trigger
}

// New returns an Evaluator. Only previews work before [Evaluator.Start].
func New(cfg Config) *Evaluator {
	return &Evaluator{cfg: cfg, calls: inFlightCalls{running: make(map[triggerCallKey]*triggerCall)}, hosts: make(map[string]string)}
}

// Start enables evaluation until [Evaluator.Close]. It ignores ctx's cancellation.
func (a *Evaluator) Start(ctx context.Context) {
	a.ctx, a.stop = context.WithCancel(context.WithoutCancel(ctx))
}

// Close cancels pending trigger evaluations and waits for their goroutines.
func (a *Evaluator) Close() {
	a.mu.Lock()
	if a.stop != nil {
		a.stop()
	}
	a.mu.Unlock()
	a.work.Wait()
}

// An evaluationQueue is a FIFO of pending custom trigger evaluations.
type evaluationQueue struct {
	queries []*dispatch.TriggerQuery
	workers int // goroutines serving the queue
}

// maxWorkers limits each queue's concurrency. A node serves at most 1024 concurrent
// requests per peer.
const maxWorkers = 128

// Begin evaluates a custom trigger asynchronously; OnResult receives the result.
func (a *Evaluator) Begin(q *dispatch.TriggerQuery) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.ctx.Err() != nil {
		return
	}
	w := &a.remote
	if a.cfg.Trigger(q.Schedule.Trigger.Name) != nil {
		w = &a.local
	}
	w.queries = append(w.queries, q)
	if w.workers < maxWorkers {
		w.workers++
		a.work.Go(func() { a.serve(w) })
	}
}

func (a *Evaluator) serve(w *evaluationQueue) {
	for q := a.next(w); q != nil; q = a.next(w) {
		ctx, cancel := context.WithTimeout(a.ctx, Timeout)
		result, err := a.evaluate(ctx, q)
		cancel()
		a.cfg.OnResult(q, result, err)
	}
}

// next pops a trigger query, or returns nil if the calling goroutine should exit.
func (a *Evaluator) next(w *evaluationQueue) *dispatch.TriggerQuery {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(w.queries) == 0 || a.ctx.Err() != nil {
		w.queries = nil
		w.workers--
		return nil
	}
	q := w.queries[0]
	w.queries = w.queries[1:]
	return q
}

// First returns the first tick of a new schedule. It fails with [ErrUnavailable],
// [ErrMissing], the context's error or the trigger's own error.
func (a *Evaluator) First(ctx context.Context, q *dispatch.TriggerQuery, timeout time.Duration) (int64, error) {
	bounded, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for {
		result, err := a.evaluate(bounded, q)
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
func (a *Evaluator) evaluate(ctx context.Context, q *dispatch.TriggerQuery) (dispatch.TriggerQueryResult, error) {
	name := q.Schedule.Trigger.Name
	local := func(ctx context.Context) (dispatch.TriggerQueryResult, error) { return a.evalLocal(ctx, q) }

	if a.cfg.Trigger(name) != nil {
		if !a.calls.busy(triggerCallKey{schedule: q.Schedule.ID}, q) {
			return local(ctx)
		}
		return firstSuccess(ctx, append(a.peerCalls(q, name), local))
	}

	a.mu.Lock()
	host := a.hosts[name]
	a.mu.Unlock()
	if host != "" {
		result, err := a.evalRemote(ctx, q, host)
		if rankOf(err) >= rankSlow {
			return result, err
		}
		a.setHost(name, "") // no longer available there
	}

	result, err := firstSuccess(ctx, a.peerCalls(q, name))
	if rankOf(err) <= rankUnreachable {
		err = fmt.Errorf("not found on any reachable node: %w", err)
	}
	return result, err
}

// setHost caches which node implements a custom trigger. "" clears the entry.
func (a *Evaluator) setHost(name, node string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.hosts[name] = node; node == "" {
		delete(a.hosts, name)
	}
}

func (a *Evaluator) peerCalls(q *dispatch.TriggerQuery, name string) (list []evalFunc) {
	for _, id := range a.cfg.Peers() {
		list = append(list, func(ctx context.Context) (dispatch.TriggerQueryResult, error) {
			result, err := a.evalRemote(ctx, q, id)
			if err == nil {
				a.setHost(name, id)
			}
			return result, err
		})
	}
	return list
}

func (a *Evaluator) evalRemote(ctx context.Context, q *dispatch.TriggerQuery, node string) (dispatch.TriggerQueryResult, error) {
	var none dispatch.TriggerQueryResult
	req, err := encodeRequest(q)
	if err != nil {
		return none, err
	}
	resp, err := a.cfg.CallPeer(ctx, node, req)
	switch {
	case err != nil && ctx.Err() != nil:
		return none, fmt.Errorf("node %q: %w", node, dispatch.ErrSlow)
	case err != nil:
		return none, fmt.Errorf("%w %q: %w", errUnreachable, node, err)
	}
	return decodeResponse(resp, node)
}

func (a *Evaluator) evalLocal(ctx context.Context, q *dispatch.TriggerQuery) (dispatch.TriggerQueryResult, error) {
	return a.calls.do(ctx.Done(), Timeout, triggerCallKey{schedule: q.Schedule.ID}, q, func() (result dispatch.TriggerQueryResult, err error) {
		rule, err := trigger.Compile(&q.Schedule.Trigger, trigger.CompileEnv{ID: q.Schedule.ID, Cache: a.cfg.Calendars, Custom: a.custom})
		if err != nil {
			return result, err
		}
		return q.Evaluate(rule), nil
	})
}

func (a *Evaluator) custom(name string, params []byte) (cron.Schedule, error) {
	return a.build(name, params)
}

// An evalFunc evaluates a custom trigger on one node.
type evalFunc func(ctx context.Context) (dispatch.TriggerQueryResult, error)

// firstSuccess runs funcs concurrently and returns the first successful result, or
// else the highest-ranked error.
func firstSuccess(ctx context.Context, funcs []evalFunc) (dispatch.TriggerQueryResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	type evalResult struct {
		result dispatch.TriggerQueryResult
		err    error
	}
	all := make(chan evalResult, len(funcs)) // senders never block
	var inFlight sync.WaitGroup
	defer inFlight.Wait()
	defer cancel()

	for _, eval := range funcs {
		inFlight.Go(func() {
			result, err := eval(ctx)
			all <- evalResult{result, err}
		})
	}

	failed := ErrMissing
	for range funcs {
		r := <-all
		if r.err == nil {
			return r.result, nil
		}
		if rankOf(r.err) > rankOf(failed) {
			failed = r.err
		}
	}
	return dispatch.TriggerQueryResult{}, failed
}

// An errorPriority selects the most informative error when several nodes fail.
type errorPriority int

const (
	rankMissing     errorPriority = iota // not registered on the node
	rankUnreachable                      // the node did not respond
	rankSlow                             // registered, but timed out
	rankEvaluated                        // the trigger ran, successfully or not
)

func rankOf(err error) errorPriority {
	switch {
	case errors.Is(err, errUnreachable):
		return rankUnreachable
	case errors.Is(err, ErrMissing):
		return rankMissing
	case errors.Is(err, dispatch.ErrSlow):
		return rankSlow
	}
	return rankEvaluated
}
