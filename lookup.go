package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"iter"
	"time"

	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/edition"
	"github.com/escapement-go/scheduler/internal/node"
	"github.com/escapement-go/scheduler/internal/node/workflowops"
	"github.com/escapement-go/scheduler/internal/workflow"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// Find returns the task's run with the given [Unique] key: the unfinished one if there
// is one, and otherwise the one that finished last and has not been deleted. Of a
// [Task.ContinueAsNew] chain it returns the last run. If the last run is gone, Find returns
// [ErrNotFound] rather than an earlier one that did not succeed.
//
// The only valid option is [ForTenant], which defaults as in [Task.Enqueue]. With a
// tenant, Find returns only that tenant's runs. Without one, it returns a run of any
// tenant, unless the run has [UniquePerTenant].
//
// On a follower, Find returns an unfinished run from local state. Before it returns a
// finished run or [ErrNotFound], it catches up with the leader, unless ctx is [Relaxed].
// In a workflow, call Find inside a [Step], so that a replay gets the same run.
//
// Errors: ErrNotFound; [ErrNoLeader]; [ErrInvalid] for an invalid key or option, or if c
// neither is nor wraps a [Scheduler] or a client of package remote or schedulertest.
func (t Task[In, Out]) Find(ctx context.Context, c Client, key string, opts ...RunOption) (f Future[Out], err error) {
	f.futureRef, err = findFuture(ctx, c, t.name, t.base, key, opts)
	return f, err
}

func findFuture(ctx context.Context, c Client, name string, task *runSettings, key string, opts []RunOption) (futureRef, error) {
	id, err := findByKey(ctx, c, task, key, opts)
	if err != nil {
		return futureRef{}, opError(err, "find run of %q with key %.64q", name, key)
	}
	return futureRef{client: c, id: id}, nil
}

func findByKey(ctx context.Context, c Client, task *runSettings, key string, opts []RunOption) (RunID, error) {
	if c == nil {
		return RunID{}, errNoClient
	}
	if task == nil {
		return RunID{}, fmt.Errorf("uninitialized Task; use NewTask: %w", ErrInvalid)
	}
	for _, o := range opts {
		if _, ok := o.(tenantOption); !ok {
			return RunID{}, fmt.Errorf("the only option that applies is ForTenant: %w", ErrInvalid)
		}
	}
	lookup := extensionsOf(c).Lookup
	if lookup == nil {
		return RunID{}, unsupportedError(c, "Find")
	}

	ctx = callerContext(ctx, c)
	call := inheritTenant(ctx, []Call{Call{settings: task, err: task.err}.with(opts)})[0]
	if call.err != nil {
		return RunID{}, call.err
	}
	id, err := lookup.FindByKey(ctx, node.KeyQuery{Task: call.Task(), Key: key, Tenant: call.tenant()})
	return RunID(id), err
}

// Watch yields the state that a run passes to [Publish], decoded as T: the current
// value, if there is one, and then each new one. A consumer that falls behind skips to
// the latest value. Values never go back in time, and equal ones are not repeated.
//
// Watch follows [Task.ContinueAsNew]. Once the last run has finished, it yields the final
// value if it has not yet, and ends without an error. Use [Future.Wait] for the outcome.
// An error also ends the iteration.
//
// Watch is woken by changes and survives a change of leader. Only if c neither is nor
// wraps a [Scheduler] or a remote client does it poll c.Get, once a second. A handler
// that calls Watch gives up its concurrency slot while it waits, as in Future.Wait, but
// the values are not recorded for replay.
//
// Errors: [ErrNotFound] for an unknown or deleted run; [ErrClosed]; [ErrParked]; an error
// from the [Codec] or from decoding T; the context's cause.
func Watch[T any](ctx context.Context, c Client, id RunID) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for value, err := range watchPublished(ctx, c, id) {
			var state T
			if err == nil {
				err = decodeState(ctx, value, &state)
			}
			if err != nil {
				var zero T
				yield(zero, opError(err, "watch run %v", id))
				return
			}
			if !yield(state, nil) {
				return
			}
		}
	}
}

func decodeState(ctx context.Context, value []byte, state any) error {
	err := decodeResult(value, state)
	if err == nil {
		return nil
	}
	err = redactDecodeError(worker.Current(ctx), targetType(state), err)
	return fmt.Errorf("decode published state: %w", err)
}

// watchPublished implements [Watch] for JSON values.
func watchPublished(ctx context.Context, c Client, id RunID) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		if c == nil {
			yield(nil, errNoClient)
			return
		}
		ctx := callerContext(ctx, c)
		next := (&statePoller{client: c}).nextState
		if lookup := extensionsOf(c).Lookup; lookup != nil {
			next = lookup.NextState
		}

		// A replay publishes its last value again, and a codec may encode it differently,
		// so repeats are detected after decoding.
		var last []byte
		for change := (stateChange{Cursor: workflowops.WatchCursor{Run: store.RunID(id)}}); !change.Finished; {
			var err error
			change, err = nextStateYielding(ctx, next, change.Cursor)
			value := last
			if err == nil && change.Publisher != nil {
				value, err = worker.Open(ctx, c.Codec(), *change.Publisher, change.Publisher.Published)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if !bytes.Equal(value, last) && !yield(bytes.Clone(value), nil) {
				return
			}
			last = value
		}
	}
}

type stateChange = workflowops.StateChange[Run]

// nextStateYielding calls next, and releases a calling handler's worker slot meanwhile.
func nextStateYielding(ctx context.Context, next func(context.Context, workflowops.WatchCursor) (stateChange, error), after workflowops.WatchCursor) (stateChange, error) {
	x := worker.Current(ctx)
	if x == nil {
		return next(ctx, after)
	}
	if err := workflow.Sync(ctx); err != nil { // the run may be a step that is still buffered
		return stateChange{}, err
	}
	resume := x.Yield() //nolint:contextcheck // the pool cancels handlers with its own contexts
	change, err := next(ctx, after)
	return change, cmp.Or(err, resume(ctx))
}

// extensionsOf returns c's implementations of Find, Watch, Read and Call, where it or a
// client that it wraps has them.
func extensionsOf(c Client) (none bridge.Extensions[SignalRequest, RunID, Run]) {
	for layer := range bridge.Layers(c) {
		if e, ok := ownExtensions(layer); ok {
			return e
		}
	}
	return none
}

// ownExtensions is [extensionsOf] without unwrapping c.
func ownExtensions(c Client) (_ bridge.Extensions[SignalRequest, RunID, Run], ok bool) {
	local, ok := c.(interface{ embedded() *Scheduler })
	if !ok {
		return bridge.ExtensionsOf[SignalRequest, RunID, Run](c)
	}
	s := local.embedded()
	return bridge.Extensions[SignalRequest, RunID, Run]{
		Lookup: localLookup{s}, Schedules: s.scheduleService, ReadStream: s.readStream, SendRequest: s.sendRequest, AwaitReply: s.awaitReply,
		Usage: s.reporter, Edition: func() edition.Edition { return editionOf(s) },
	}, true
}

// unsupportedError reports that neither c nor a client that it wraps has a feature.
func unsupportedError(c Client, feature string) error {
	return fmt.Errorf("client %T does not support %s; a wrapper needs the method Unwrap() scheduler.Client: %w", c, feature, ErrInvalid)
}

// embedded returns s, also when it is called through a type that embeds s.
func (s *Scheduler) embedded() *Scheduler { return s }

// A localLookup serves Find and Watch from a scheduler's own node.
type localLookup struct{ s *Scheduler }

func (l localLookup) FindByKey(ctx context.Context, q node.KeyQuery) (store.RunID, error) {
	if owner := ownerOf(ctx, l.s); owner != nil {
		return extensionsOf(owner).Lookup.FindByKey(ctx, q)
	}
	if err := l.s.checkReadable(ctx); err != nil {
		return store.RunID{}, err
	}
	return componentsOf(l.s).node.Runs.FindByKey(ctx, q)
}

func (l localLookup) NextState(ctx context.Context, after workflowops.WatchCursor) (stateChange, error) {
	if owner := ownerOf(ctx, l.s); owner != nil {
		return extensionsOf(owner).Lookup.NextState(ctx, after)
	}
	if err := l.s.checkReadable(ctx); err != nil {
		return stateChange{}, err
	}
	stored, err := componentsOf(l.s).node.Workflows.NextState(ctx, after)
	change := stateChange{Cursor: stored.Cursor, Finished: stored.Finished}
	if r := stored.Publisher; r != nil {
		change.Publisher = new(codecView(r))
		change.Publisher.Published = r.Published().Value
	}
	return change, err
}

// statePollInterval is the time between the reads of a [statePoller].
const statePollInterval = time.Second

// A statePoller serves one call of Watch for a client that has only the methods of [Client].
type statePoller struct {
	client  Client
	started bool
}

func (p *statePoller) nextState(ctx context.Context, after workflowops.WatchCursor) (change stateChange, _ error) {
	if p.started && !clock.Sleep(ctx, statePollInterval) {
		return change, context.Cause(ctx)
	}
	p.started = true

	for id := RunID(after.Run); ; {
		run, err := p.client.Get(Linearizable(ctx), id)
		if err != nil {
			return change, err
		}
		if run.Published != nil {
			change.Publisher = &run
		}
		if id = run.ContinuedAs; id.IsZero() {
			change.Cursor.Run, change.Finished = store.RunID(run.ID), run.State.Final()
			return change, nil
		}
	}
}
