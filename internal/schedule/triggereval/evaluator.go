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
	Trigger   func(name string) Func // returns nil if not registered locally
	Calendars *trigger.Cache
	Peers     func() []string // the other nodes
	// CallPeer sends a request to another node's [Evaluator.Handle].
	Ask  func(ctx context.Context, node string, asked *Question) (*Reply, error)
	Told func(*dispatch.Query, dispatch.QueryResult, error)
}

// A Func builds a custom trigger from its parameters.
type Func = func(params json.RawMessage) (cron.Schedule, error)

var (
	// ErrUnavailable is a transient failure: the custom trigger timed out or
	// panicked, or a node that may have it is unreachable.
	ErrUnavailable = errors.New("no answer of the Go trigger")
	// ErrMissing means that no reachable node has registered the custom trigger.
	ErrMissing = errors.New("unknown Go trigger: see WithTrigger")

	errUnreachable = errors.New("node cannot be asked")
)

// peerTimeout limits a peer's request, leaving part of [Timeout] for the round trip.
const replyTime = 4 * time.Second

// An Evaluator calls local and remote custom triggers. It is safe for concurrent use.
type Asker struct {
	cfg   Config
	calls calls
	ctx   context.Context //nolint:containedctx // parent of all evaluations; set by Start
	stop  context.CancelFunc
	work  sync.WaitGroup // excludes the trigger calls, which may never return

	mu    sync.Mutex // guards the fields below
	near  queue
	far   queue             // separate, so that an unreachable node cannot block local triggers
	homes map[string]string // node that last evaluated each trigger
}

// New returns an Evaluator. Only previews work before [Evaluator.Start].
func New(cfg Config) *Asker {
	return &Asker{cfg: cfg, calls: calls{running: make(map[callKey]*call)}, homes: make(map[string]string)}
}

// Start enables evaluation until [Evaluator.Close]. It ignores ctx's cancellation.
func (a *Asker) Start(ctx context.Context) {
	a.ctx, a.stop = context.WithCancel(context.WithoutCancel(ctx))
}

// Close cancels pending queries and waits for the workers to exit.
func (a *Asker) Close() {
	a.mu.Lock()
	if a.stop != nil {
		a.stop()
	}
	a.mu.Unlock()
	a.work.Wait()
}

// A queryQueue is a FIFO of pending queries.
type queue struct {
	questions []*dispatch.Query
	askers    int // goroutines serving the queue
}

// maxWorkers limits each queue's concurrency. A node serves at most 1024 concurrent
// requests per peer.
const maxAskers = 128

// Begin evaluates q asynchronously and passes the result to OnResult.
func (a *Asker) Begin(q *dispatch.Query) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.ctx.Err() != nil {
		return
	}
	w := &a.far
	if a.cfg.Trigger(q.Schedule.Trigger.Name) != nil {
		w = &a.near
	}
	w.questions = append(w.questions, q)
	if w.askers < maxAskers {
		w.askers++
		a.work.Go(func() { a.serve(w) })
	}
}

// serve evaluates queries until the queue is empty.
func (a *Asker) serve(w *queue) {
	for q := a.next(w); q != nil; q = a.next(w) {
		ctx, cancel := context.WithTimeout(a.ctx, Patience)
		answer, err := a.ask(ctx, q)
		cancel()
		a.cfg.Told(q, answer, err)
	}
}

// next pops a query, or returns nil if the worker should exit.
func (a *Asker) next(w *queue) *dispatch.Query {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(w.questions) == 0 || a.ctx.Err() != nil {
		w.questions = nil
		w.askers--
		return nil
	}
	q := w.questions[0]
	w.questions = w.questions[1:]
	return q
}

// First returns the first tick of a new schedule. It fails with [ErrUnavailable],
// [ErrMissing], the context's error or the trigger's own error.
func (a *Asker) First(ctx context.Context, q *dispatch.Query, patience time.Duration) (int64, error) {
	bounded, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		answer, err := a.ask(bounded, q)
		switch {
		case err != nil && ctx.Err() != nil:
			return 0, ctx.Err()
		case err != nil:
			return 0, unavailable(q.Schedule.Trigger.Name, err)
		case answer.Next == 0 || answer.Next > q.Now: // otherwise the result is stale
			return answer.Next, nil
		}
	}
}

// evaluate runs q locally if the trigger is registered here, and otherwise on a
// peer. If an earlier local call for the schedule is stuck, it tries both.
func (a *Asker) ask(ctx context.Context, q *dispatch.Query) (dispatch.QueryResult, error) {
	name := q.Schedule.Trigger.Name
	here := func(ctx context.Context) (dispatch.QueryResult, error) { return a.here(ctx, q) }

	if a.cfg.Trigger(name) != nil {
		if !a.calls.hangs(callKey{schedule: q.Schedule.ID}, q) {
			return here(ctx)
		}
		return anyOf(ctx, append(a.others(q, name), here))
	}

	a.mu.Lock()
	home := a.homes[name]
	a.mu.Unlock()
	if home != "" {
		answer, err := a.there(ctx, q, home)
		if ranked(err) >= slow {
			return answer, err
		}
		a.settle(name, "") // no longer available there
	}

	answer, err := anyOf(ctx, a.others(q, name))
	if ranked(err) <= unreachable {
		err = fmt.Errorf("no node that can be asked has it: %w", err)
	}
	return answer, err
}

// setHost caches the node that has a trigger. "" clears the entry.
func (a *Asker) settle(name, node string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.homes[name] = node; node == "" {
		delete(a.homes, name)
	}
}

// peerCalls returns one evalFunc per peer.
func (a *Asker) others(q *dispatch.Query, name string) (list []asker) {
	for _, id := range a.cfg.Peers() {
		list = append(list, func(ctx context.Context) (dispatch.QueryResult, error) {
			answer, err := a.there(ctx, q, id)
			if err == nil {
				a.settle(name, id)
			}
			return answer, err
		})
	}
	return list
}

func (a *Asker) there(ctx context.Context, q *dispatch.Query, node string) (dispatch.QueryResult, error) {
	var none dispatch.QueryResult
	asked, err := encodeQuestion(q)
	if err != nil {
		return none, err
	}
	told, err := a.cfg.Ask(ctx, node, asked)
	switch {
	case err != nil && ctx.Err() != nil:
		return none, fmt.Errorf("node %q: %w", node, dispatch.ErrSlow)
	case err != nil:
		return none, fmt.Errorf("%w %q: %w", errUnreachable, node, err)
	}
	return decodeAnswer(told, node)
}

func (a *Asker) here(ctx context.Context, q *dispatch.Query) (dispatch.QueryResult, error) {
	return a.calls.do(ctx.Done(), Patience, callKey{schedule: q.Schedule.ID}, q, func() (answer dispatch.QueryResult, err error) {
		rule, err := trigger.Compile(&q.Schedule.Trigger, trigger.Env{ID: q.Schedule.ID, Cache: a.cfg.Calendars, Custom: a.custom})
		if err != nil {
			return answer, err
		}
		return q.Evaluate(rule), nil
	})
}

func (a *Asker) custom(name string, params []byte) (cron.Schedule, error) {
	return a.make(name, params)
}

// An evalFunc evaluates a query on one node.
type asker func(ctx context.Context) (dispatch.QueryResult, error)

// firstSuccess runs funcs concurrently and returns the first successful result, or
// else the highest-ranked error.
func anyOf(ctx context.Context, askers []asker) (dispatch.QueryResult, error) {
	ctx, cancel := context.WithCancel(ctx)
	type outcome struct {
		result dispatch.QueryResult
		err    error
	}
	all := make(chan outcome, len(askers)) // senders never block
	var asking sync.WaitGroup
	defer asking.Wait()
	defer cancel()

	for _, ask := range askers {
		asking.Go(func() {
			answer, err := ask(ctx)
			all <- outcome{answer, err}
		})
	}

	failed := ErrMissing
	for range askers {
		r := <-all
		if r.err == nil {
			return r.result, nil
		}
		if ranked(r.err) > ranked(failed) {
			failed = r.err
		}
	}
	return dispatch.QueryResult{}, failed
}

// An errorRank orders errors by how much they reveal about the trigger.
type rank int

const (
	lacks       rank = iota // not registered on the node
	unreachable             // the node did not respond
	slow                    // registered, but timed out
	says                    // the trigger ran, successfully or not
)

func ranked(err error) rank {
	switch {
	case errors.Is(err, errUnreachable):
		return unreachable
	case errors.Is(err, ErrMissing):
		return lacks
	case errors.Is(err, dispatch.ErrSlow):
		return slow
	}
	return says
}
