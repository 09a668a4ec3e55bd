package node

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

// A bulk operation changes its runs in batches. The runs of a batch are independent and
// may be changed in any order, but a batch must be complete before the next begins.

// A BulkRun is a run that a bulk operation has selected.
type BulkRun struct {
	ID        store.RunID
	Keyed     bool // it has a concurrency or debounce key
	Uncounted bool // it does not count toward the operation's limit
}

// BulkSize limits a bulk operation. The zero value means no limits.
type BulkSize struct {
	Total int // runs, or 0 for all
	// Batch, if set, returns the most runs that the next batch may have. A consumer that
	// pauses must not split batches itself, because each is checked just before it is yielded.
	Batch func() int
}

// A BulkOrder is [RunService.RetryBatches], [RunService.CancelBatches] or [RunService.DeleteBatches].
type BulkOrder func(r *RunService, ctx context.Context, selected iter.Seq2[BulkRun, error], size BulkSize) iter.Seq2[[]store.RunID, error]

// batcher groups IDs into batches and yields them.
type batcher[ID any] struct {
	yield   func([]ID, error) bool
	size    BulkSize
	batch   []ID
	stopped bool
}

// add and flush report whether the consumer wants more batches.
func (b *batcher[ID]) add(ids ...ID) bool {
	for _, id := range ids {
		if b.batch = append(b.batch, id); len(b.batch) == bulkConcurrency || b.size.Batch != nil && len(b.batch) >= b.size.Batch() {
			b.flush()
		}
	}
	return !b.stopped
}

func (b *batcher[ID]) flush() bool {
	if len(b.batch) > 0 && !b.stopped {
		b.stopped = !b.yield(b.batch, nil)
	}
	b.batch = nil
	return !b.stopped
}

// Batches yields the selected IDs in batches, for changes that need no particular order.
func Batches[ID any](selected iter.Seq2[ID, error], size BulkSize) iter.Seq2[[]ID, error] {
	return func(yield func([]ID, error) bool) {
		out, count := batcher[ID]{yield: yield, size: size}, 0
		for id, err := range selected {
			if err != nil {
				yield(nil, err)
				return
			}
			count++
			if !out.add(id) || count == size.Total {
				break
			}
		}
		out.flush()
	}
}

// CancelBatches yields the selected runs in batches. Runs that hold a key or permit come
// last, so that canceling them starts no other selected run.
func (r *RunService) CancelBatches(_ context.Context, selected iter.Seq2[BulkRun, error], size BulkSize) iter.Seq2[[]store.RunID, error] {
	return func(yield func([]store.RunID, error) bool) {
		out, count := batcher[store.RunID]{yield: yield, size: size}, 0
		var followUps, holders []store.RunID
		for c, err := range selected {
			if err != nil {
				yield(nil, err)
				return
			}

			var followUp, holds bool
			r.replica.View(func(st *store.State) {
				if run := st.LiveRun(c.ID); run != nil && !st.AwaitsTurn(run) {
					followUp = !run.DebouncedBehind().IsZero() // it may be first of its ordered key
					holds = st.BlocksKey(run) || run.State == store.Running || run.Step == nil && !run.NeedsAdmission()
				}
			})
			switch {
			case followUp:
				followUps = append(followUps, c.ID)
			case holds:
				holders = append(holders, c.ID)
			case !out.add(c.ID):
				return
			}
			if count++; count == size.Total {
				break
			}
		}

		for _, ids := range [][]store.RunID{followUps, holders} {
			out.flush()
			out.add(ids...)
		}
		out.flush()
	}
}

// RetryBatches yields the selected runs in batches.
//
// A retried run goes to the back of its ordered key, so the finished runs of such a key
// come in separate batches, oldest first, and a limit leaves out the newest. They are
// held in memory until the selection ends. Superseded debounced runs are skipped.
func (r *RunService) RetryBatches(ctx context.Context, selected iter.Seq2[BulkRun, error], size BulkSize) iter.Seq2[[]store.RunID, error] {
	return func(yield func([]store.RunID, error) bool) {
		p := retryPlanner{runs: r, history: r.DebounceHistory(), byKey: make(map[store.KeyID]*retryLine), limit: size.Total}
		out := batcher[store.RunID]{size: size, yield: func(batch []store.RunID, _ error) bool {
			batch, err := p.history.dropSuperseded(ctx, batch)
			return yield(batch, err) && err == nil
		}}

		for c, err := range selected {
			independent := false
			if err == nil {
				independent, err = p.add(ctx, c)
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if independent && !out.add(c.ID) {
				return
			}
			if p.full() && len(p.lines) == 0 {
				break
			}
		}

		for round := range p.rounds {
			if out.add(round...); !out.flush() {
				return
			}
		}
		out.flush()
	}
}

// A retryPlanner sorts the runs of a bulk retry by ordered key.
type retryPlanner struct {
	runs         *RunService
	history      *DebounceHistory
	byKey        map[store.KeyID]*retryLine
	lines        []*retryLine // in the order of the selection
	count, limit int
}

// A retryLine holds the finished runs of one ordered key.
type retryLine struct {
	runs  []enqueueOrder
	quota int // how many of them fit in the limit
}

func (p *retryPlanner) full() bool { return p.limit > 0 && p.count == p.limit }

// add reports whether c is to be retried in no particular order. Otherwise c has either
// joined its key's line or been skipped.
func (p *retryPlanner) add(ctx context.Context, c BulkRun) (independent bool, _ error) {
	key, order, err := p.inspect(ctx, c)
	if errors.Is(err, errSuperseded) || errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	line, fits := p.byKey[key], !p.full()
	if fits && !c.Uncounted {
		p.count++
	}
	if key.Key == "" || line == nil && !fits {
		return fits, nil
	}
	if line == nil {
		line = new(retryLine)
		p.byKey[key], p.lines = line, append(p.lines, line)
	}
	if line.runs = append(line.runs, order); fits {
		line.quota++
	}
	return false, nil
}

var errSuperseded = errors.New("a newer run has the same debounce key")

// inspect returns the ordered key that c joins when retried, if any, and its rank there.
func (p *retryPlanner) inspect(ctx context.Context, c BulkRun) (key store.KeyID, order enqueueOrder, _ error) {
	if !c.Keyed || c.Uncounted {
		return key, order, nil
	}
	run, err := p.runs.Find(c.ID)
	if err != nil || !run.State.Final() { // a pending run keeps its position
		return key, order, err
	}
	if err := p.history.check(ctx, run); err != nil {
		return key, order, err
	}
	p.runs.replica.View(func(st *store.State) {
		if run.Key != "" && st.Queue(run.Spec.Queue).Ordered {
			key = run.KeyID()
		}
	})
	return key, enqueueOrderOf(run), nil
}

// rounds yields the first run of every line, then the second, and so on.
func (p *retryPlanner) rounds(yield func([]store.RunID) bool) {
	for _, line := range p.lines {
		slices.SortFunc(line.runs, enqueueOrder.compare)
	}
	for i, lines := 0, p.lines; len(lines) > 0; i++ {
		round := make([]store.RunID, len(lines))
		for j, line := range lines {
			round[j] = line.runs[i].id
		}
		if !yield(round) {
			return
		}
		lines = slices.DeleteFunc(lines, func(line *retryLine) bool { return line.quota == i+1 })
	}
}

// An enqueueOrder ranks runs by the commit of their input. IDs alone do not, because
// clients choose them.
type enqueueOrder struct {
	committed int64 // ns wall
	position  int64 // orders the runs of one log entry
	id        store.RunID
}

func enqueueOrderOf(run *store.Run) enqueueOrder {
	o := enqueueOrder{run.Created, run.Created, run.ID}
	if run.More != nil {
		o.position += run.More.OrderOffset
	}
	if d := run.DebounceState(); d != nil && d.Calls > 1 {
		o.committed = max(o.committed, run.More.Rescheduled)
	}
	return o
}

func (a enqueueOrder) compare(b enqueueOrder) int {
	return cmp.Or(cmp.Compare(a.committed, b.committed), cmp.Compare(a.position, b.position), a.id.Compare(b.id))
}

// A DebounceHistory finds the newest run of each debounce key, for the runs that
// [store.State.Superseded] does not rule out. Finished runs are not
// indexed by that key, so it reads all runs of a task, queue and tenant at the first
// lookup of one of them. It is not safe for concurrent use.
type DebounceHistory struct {
	runs    *RunService
	scopes  map[debounceScope]*newestDebounced
	checked map[store.RunID]checkedRun // found to be the newest, and not yet retried
}

type debounceScope struct{ task, queue, tenant string }

type newestDebounced struct {
	scope debounceScope
	byKey map[string]enqueueOrder
	asOf  int64 // ns wall
}

type checkedRun struct {
	newest *newestDebounced
	run    *store.Run // without payloads
}

// DebounceHistory returns an empty history, for use by one bulk operation.
func (r *RunService) DebounceHistory() *DebounceHistory {
	return &DebounceHistory{r, make(map[debounceScope]*newestDebounced), make(map[store.RunID]checkedRun)}
}

// Superseded reports whether a run has finished and a newer run has its debounce key.
func (h *DebounceHistory) Superseded(ctx context.Context, id store.RunID) (bool, error) {
	run, err := h.runs.Find(id)
	if err == nil && run.State.Final() {
		err = h.check(ctx, run)
	}
	if errors.Is(err, errSuperseded) || errors.Is(err, store.ErrNotFound) {
		return errors.Is(err, errSuperseded), nil
	}
	return false, err
}

// check returns errSuperseded if a newer run has the debounce key of a finished run.
func (h *DebounceHistory) check(ctx context.Context, run *store.Run) error {
	d := run.DebounceState()
	if d == nil {
		return nil
	}
	if h.runs.superseded(run) {
		return errSuperseded
	}
	scope := debounceScope{run.Spec.Task, run.Spec.Queue, run.Spec.Tenant}
	newest := h.scopes[scope]
	if newest == nil {
		newest = &newestDebounced{scope: scope, byKey: make(map[string]enqueueOrder)}
		if err := h.read(ctx, newest); err != nil {
			return err
		}
		h.scopes[scope] = newest
	}
	if newest.byKey[d.Key].id != run.ID {
		return errSuperseded
	}
	h.checked[run.ID] = checkedRun{newest, &store.Run{ID: run.ID, Spec: run.Spec, State: run.State, Index: run.Index, More: &store.RunMore{Debounce: d}}}
	return nil
}

// maxIDAge is the assumed maximum age of a run's ID when the run is enqueued.
const maxIDAge = time.Minute

// read adds the runs enqueued since the last call.
func (h *DebounceHistory) read(ctx context.Context, n *newestDebounced) error {
	q := &store.Query{Tasks: []string{n.scope.task}, Queues: []string{n.scope.queue}, Tenants: []string{n.scope.tenant}}
	q.Wall, q.Elapsed = h.runs.replica.Now()
	if n.asOf != 0 {
		q.From = time.Unix(0, n.asOf).Add(-maxIDAge).UnixMilli()
	}
	for run, err := range h.runs.List(ctx, q) {
		if err != nil {
			return err
		}
		if d := run.DebounceState(); d != nil {
			// A key's runs are created in the order of their inputs.
			if order := (enqueueOrder{committed: run.Created, id: run.ID}); order.compare(n.byKey[d.Key]) > 0 {
				n.byKey[d.Key] = order
			}
		}
	}
	n.asOf = q.Wall
	return nil
}

// dropSuperseded removes from batch the runs that were superseded after their check,
// which may have been long ago if the operation is paced.
func (h *DebounceHistory) dropSuperseded(ctx context.Context, batch []store.RunID) ([]store.RunID, error) {
	current := make(map[*newestDebounced]bool)
	kept := batch[:0]
	for _, id := range batch {
		c, debounced := h.checked[id]
		delete(h.checked, id)
		if debounced && len(current) == 0 {
			if err := h.runs.replica.AwaitAllWrites(ctx); err != nil {
				return nil, err
			}
		}
		if debounced && !current[c.newest] {
			if err := h.read(ctx, c.newest); err != nil {
				return nil, err
			}
			current[c.newest] = true
		}
		if !debounced || c.newest.byKey[c.run.DebounceState().Key].id == id && !h.runs.superseded(c.run) {
			kept = append(kept, id)
		}
	}
	return kept, nil
}
