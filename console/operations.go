package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/bridge"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/internal/message"
	"github.com/escapement-go/scheduler/records"
)

// An operation is an action on many runs that goes on after its call was answered. A run that it was done to does not match
// the filter any more, so one that was cut off with its process is simply begun again.
type operation struct {
	ctx    context.Context //nolint:containedctx // it belongs to the operation, which outlives the call
	cancel context.CancelCauseFunc
	asked  []string // the states that the filter names
	first  int      // so many are to succeed before the others follow; 0: none
	rate   int      // runs a second; 0: no bound

	mu    sync.Mutex // guards state
	state Operation

	// What other nodes know of it; the goroutine that works alone has these.
	version uint64
	told    time.Time
}

var errStopped = errors.New(message.BulkStopped)

func newOperation(q *request, id scheduler.RunID, action string, in *bulkInput) *operation {
	o := &operation{asked: in.State, first: in.Body.First, rate: in.Body.Rate, state: Operation{
		ID: id, Action: action, Filter: q.http.URL.RawQuery, State: "running", User: q.user, Note: in.Body.Note, Began: time.Now().UTC(),
	}}
	ctx := q.by(context.WithoutCancel(q.ctx()), in.Body.Note)
	o.ctx, o.cancel = context.WithCancelCause(ctx)
	if o.first > 0 {
		o.state.State = "first"
	}
	return o
}

// view returns how far the operation is.
func (o *operation) view() Operation {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.state
}

// work does the action to all runs, the newest first.
func (a *api) work(o *operation, f choice) {
	err := a.each(o, f)
	o.end(err)
	a.tell(context.WithoutCancel(o.ctx), o)
	o.cancel(nil)
}

// tell writes how far an operation is into a record, so that any node can answer. Whoever stops it at another node has changed
// the record meanwhile.
func (a *api) tell(ctx context.Context, o *operation) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	o.told = time.Now()
	for range 2 {
		version, err := a.operations.records.Put(ctx, o.state.ID.String(), o.view(), o.version)
		if err == nil {
			o.version = version
		}
		if !errors.Is(err, scheduler.ErrConflict) {
			return
		}

		// The record may also have what this node has said, if the answer to that was lost with a leader.
		r, err := a.operations.records.Get(ctx, o.state.ID.String())
		if err != nil || o.version == 0 || r.Value.State == "stopping" {
			o.cancel(errStopped)
		}
		if err == nil {
			o.version = r.Version
		}
		if o.ctx.Err() != nil && o.view().Ended.IsZero() {
			return // the last word is yet to come
		}
	}
}

// end notes how the operation has ended.
func (o *operation) end(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.state.Ended = time.Now().UTC()
	switch {
	case err == nil:
		o.state.State = "done"
	case errors.Is(err, errStopped) || errors.Is(err, errFirst):
		o.state.State, o.state.Reason = "stopped", err.Error()
	default:
		o.state.State, o.state.Reason = "failed", err.Error()
	}
}

func (a *api) each(o *operation, f choice) error {
	if began := o.state.Began.Add(time.Millisecond); f.To.IsZero() || f.To.After(began) {
		f.To = began // not what is asked for meanwhile
	}

	var next []scheduler.RunID
	for r, err := range a.s.Runs(o.ctx, f.RunFilter) {
		if err != nil {
			return causeOf(o.ctx, err)
		}
		if !f.keeps(&r) || a.left(o.state.Action, &r, &f, o.asked) != "" {
			continue
		}
		if next = append(next, r.ID); len(next) == o.together() {
			if err := a.changeRuns(o, next); err != nil {
				return err
			}
			next = next[:0]
		}
	}
	return a.changeRuns(o, next)
}

// together is how many runs are changed next: their changes share entries of the log.
func (o *operation) together() int {
	switch {
	case o.state.Done == 0 && o.first > 0:
		return o.first
	case o.rate > 0:
		return max(1, o.rate/10)
	default:
		return 256
	}
}

// changeRuns does the action to some runs, and waits until others may follow. A run that has gone on by itself meanwhile does not count.
func (a *api) changeRuns(o *operation, ids []scheduler.RunID) error {
	first := o.state.Done == 0 && len(ids) == o.first
	done, err := bridge.ChangeMany(o.ctx, func(yield func(scheduler.RunID, error) bool) {
		for _, id := range ids {
			if !yield(id, nil) {
				return
			}
		}
	}, func(ctx context.Context, id scheduler.RunID) error { return verbs[o.state.Action].do(a.s, ctx, id) })

	o.mu.Lock()
	o.state.Done += done
	o.mu.Unlock()
	if err != nil || o.ctx.Err() != nil {
		return causeOf(o.ctx, cmp.Or(err, o.ctx.Err()))
	}
	if time.Since(o.told) > time.Second {
		a.tell(o.ctx, o)
	}

	if first {
		return a.succeed(o, ids)
	}
	if o.rate > 0 && !clock.Sleep(o.ctx, time.Duration(len(ids))*time.Second/time.Duration(o.rate)) {
		return context.Cause(o.ctx)
	}
	return nil
}

// causeOf returns why a context has ended, if that is why a call has failed.
func causeOf(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

var errFirst = errors.New(message.BulkSampleFailed)

// succeed waits until the first runs have succeeded. One that fails again may have many attempts before it: the first one
// is enough to leave all others alone.
func (a *api) succeed(o *operation, ids []scheduler.RunID) error {
	for _, id := range ids {
		for {
			r, err := a.s.Get(o.ctx, id)
			if errors.Is(err, scheduler.ErrNotFound) || r.State == scheduler.Succeeded {
				break
			}
			if err != nil {
				return causeOf(o.ctx, err)
			}
			if r.State.Final() || retrying(&r) {
				return fmt.Errorf("%w: %v: %s", errFirst, id, maskText(r.Error))
			}
			if !clock.Sleep(o.ctx, 200*time.Millisecond) {
				return context.Cause(o.ctx)
			}
		}
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.state.State = "running"
	return nil
}

// operations run on this node. What other nodes have to know about them is in records.
type operations struct {
	records *records.Space[Operation]

	mu  sync.Mutex // guards all
	all map[scheduler.RunID]*operation
}

const (
	maxOperations  = 16        // at a time
	keepOperations = time.Hour // after they have ended
)

func (s *operations) find(id scheduler.RunID) *operation {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.all[id]
}

// begins keeps a new operation, unless there are too many. It reports false if the same call has begun it already, here or at
// another node: who makes the record first goes on.
func (a *api) begins(ctx context.Context, o *operation) (bool, error) {
	added, err := a.operations.add(o)
	if !added {
		return false, err
	}
	if a.tell(ctx, o); o.ctx.Err() == nil {
		return true, nil
	}
	a.operations.mu.Lock()
	defer a.operations.mu.Unlock()
	delete(a.operations.all, o.state.ID)
	return false, nil
}

// add keeps an operation, unless it is there or there are too many.
func (s *operations) add(o *operation) (added bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all == nil {
		s.all = make(map[scheduler.RunID]*operation)
	}

	if s.all[o.state.ID] != nil {
		return false, nil
	}

	running := 0
	for id, other := range s.all {
		switch ended := other.view().Ended; {
		case ended.IsZero():
			running++
		case time.Since(ended) > keepOperations:
			delete(s.all, id)
		}
	}

	if running >= maxOperations {
		return false, fmt.Errorf("%w: %d actions on many runs are under way", errBusy, running)
	}
	s.all[o.state.ID] = o
	return true, nil
}

// forget removes the records of operations that were over long ago.
func (a *api) forget(ctx context.Context) {
	for r, err := range a.operations.records.All(ctx) {
		if err == nil && time.Since(r.Changed) > 24*time.Hour {
			_ = a.operations.records.Delete(ctx, r.Key, r.Version) // else the next operation does it
		}
	}
}

// silent is for how long a node says nothing of an operation before it is taken for gone.
const silent = time.Minute

func (a *api) operation(q *request, in operationPath) (Operation, error) {
	_, r, err := a.findOperation(q, in.ID)
	if err == nil && r.Version != 0 && r.Value.Ended.IsZero() && time.Since(r.Changed) > silent {
		r.Value.State, r.Value.Reason, r.Value.Ended = "stopped", message.BulkNodeLost, r.Changed
	}
	return r.Value, err
}

// findOperation returns an operation if it exists for the one who asks: who sees a part of all runs has no business with what
// others do. It is nil if another node does it; the record is all there is then.
func (a *api) findOperation(q *request, id scheduler.RunID) (*operation, records.Record[Operation], error) {
	var r records.Record[Operation]
	var err error
	o := a.operations.find(id)
	if o != nil {
		r.Value = o.view()
	} else {
		r, err = a.operations.records.Get(q.ctx(), id.String())
	}
	if err == nil && !q.scope.all() && r.Value.User != q.user {
		return nil, records.Record[Operation]{}, scheduler.ErrNotFound
	}
	return o, r, err
}

func (a *api) stopOperation(q *request, in operationPath) (Operation, error) {
	o, r, err := a.findOperation(q, in.ID)
	if o != nil {
		o.cancel(errStopped)
		return o.view(), nil
	}
	if err != nil || !r.Value.Ended.IsZero() {
		return r.Value, err
	}
	r.Value.State = "stopping" // its node finds the record changed
	_, err = a.operations.records.Put(q.ctx(), r.Key, r.Value, r.Version)
	return r.Value, err
}
