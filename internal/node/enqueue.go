package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// IDs makes the IDs of the runs that a process asks for. It is the newest of them: its milliseconds, and a count within them.
type IDs struct{ last atomic.Uint64 }

// Next makes an ID at the client, so that a call of unknown outcome can be asked about.
//
// The IDs of one process ascend, within a millisecond too: the newest run has the highest ID, and the rows of a bulk call are in
// order. Only a clock that is set back by more than a second makes lower ones.
func (m *IDs) Next(at time.Time) store.RunID {
	const perMilli = 1 << 12
	now := uint64(max(at.UnixMilli(), 0)) * perMilli
	for {
		last := m.last.Load()
		next := now
		if last >= now && last-now < 1000*perMilli {
			next = last + 1
		}
		if m.last.CompareAndSwap(last, next) {
			return store.NewRunID(time.UnixMilli(int64(next/perMilli)), store.Entropy(uint16(next%perMilli), rand.Uint64()))
		}
	}
}

// NewRunID makes an ID for a run that is about to be asked for.
func (r *Runs) NewRunID() store.RunID { return r.minted.Next(r.replica.clock.Now()) }

// Enqueue asks for runs, all or none. Those without an ID get one, which counts also if the outcome of the call is unknown. task is
// the task of the first run. A call that was on its way for a while may say in AsOf since which log index.
func (r *Runs) Enqueue(ctx context.Context, task string, e *store.Enqueue) error {
	ctx, span := r.tel.StartEnqueue(ctx, task, len(e.Runs))
	trace := r.tel.Traceparent(ctx)
	if e.AsOf == 0 {
		e.AsOf = r.replica.raft.Applied()
	}
	for i := range e.Runs {
		run := &e.Runs[i]
		run.Trace = trace
		if run.ID.IsZero() {
			run.ID = r.NewRunID() // after AsOf was taken: there can be no run of it yet
		} else {
			e.Named = true
		}
	}
	err := r.enqueueOnce(ctx, e)
	span.End(err)
	return err
}

// enqueueOnce commits an Enqueue unless there is a run of one of the IDs already.
//
// The state knows the live runs, and those that have become live lately; the others are in the history, which applying does not
// read. So we look there first, and the command says as of which log index there was none. If that is too long ago when it
// comes to be applied, nothing has happened and we look again.
func (r *Runs) enqueueOnce(ctx context.Context, e *store.Enqueue) error {
	for look := e.Named; ; look = true {
		if look {
			asOf, err := r.unused(e.Runs)
			if err != nil {
				return err
			}
			again := *e // the log may still have the command of before
			e, again.AsOf = &again, asOf
		}

		var res store.Result
		_, now := r.replica.Now()
		r.replica.View(func(st *store.State) {
			if res = st.Admits(e, now); res.Code != store.CodeQuota {
				return
			}
			q, most := st.Queue(res.Of), int(st.Bounds(res.Of).MaxWaiting)
			if missing := q.Waiting + len(e.Runs) - most; most > 0 && missing > 0 { // else its calls come too fast, and it is known when the next one may
				res.N = uint64(r.room.in(&q, missing, now))
			}
		})
		if res.Code != store.OK {
			return ResultError(res)
		}

		err := r.replica.Call(ctx, store.Command{Kind: store.KindEnqueue, Enqueue: e})
		if !errors.Is(err, errOutdated) {
			return err
		}
		if err := r.replica.Promised(ctx); err != nil {
			return err
		}
	}
}

// unused returns a log index as of which there is no run with the ID of any of these. Errors: [store.ErrConflict] if there is
// one; [store.ErrNotFound] if there may have been one that the history has dropped.
func (r *Runs) unused(news []store.NewRun) (asOf uint64, err error) {
	asOf = r.replica.raft.Applied()
	for i := range news {
		if _, err := r.Find(news[i].ID); err == nil {
			return 0, fmt.Errorf("run %v exists: %w", news[i].ID, store.ErrConflict)
		} else if !errors.Is(err, store.ErrNotFound) {
			return 0, err
		}
		if tried := news[i].Tried; tried != 0 && !r.remembers(tried) {
			return 0, fmt.Errorf("nobody knows whether the call had its run: the history does not reach back to %s: %w",
				time.Unix(0, tried).UTC().Format(time.DateTime+" MST"), store.ErrNotFound)
		}
	}
	return asOf, nil
}

// remembers reports whether the history has all runs that were asked for at a time of day, ns, or later.
func (r *Runs) remembers(wall int64) (all bool) {
	r.replica.View(func(st *store.State) { all = st.Remembers(wall) })
	return all
}

// RunNow enqueues a run of a schedule. Reusing id returns [store.ErrConflict].
func (r *Runs) RunNow(ctx context.Context, schedule string, id store.RunID) error {
	if err := r.replica.life.Check(); err != nil {
		return err
	}
	return r.replica.Call(ctx, store.Command{Kind: store.KindRunNow, RunNow: &store.RunNow{Schedule: schedule, Run: id}})
}
