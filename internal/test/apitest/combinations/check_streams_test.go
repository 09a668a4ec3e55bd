package combinations_test

import (
	"context"
	"errors"
	"strings"

	"github.com/escapement-go/scheduler"
)

// A chunk is one of the items that an execution of the work task appends.
type chunk struct {
	Execution, Number int
	Padding           string // some calls fill pages
}

const chunksPerExecution = 3

var chunks = scheduler.NewStream[chunk]("chunks")

func (w *world) appendChunks(ctx context.Context, x *execution) {
	if !w.recorded(x) || x.delegated() { // streams do not cross the link
		return
	}
	for n := range chunksPerExecution {
		c := chunk{Execution: x.index, Number: n}
		if x.call.n%8 == 0 {
			c.Padding = strings.Repeat("x", 6<<10)
		}
		if chunks.Append(ctx, c) != nil {
			return
		}
	}
	w.locked(func() { x.appended = true })
}

// recorded reports whether x is in the trace, which is not so in a dead process.
func (w *world) recorded(x *execution) (ok bool) {
	w.locked(func() { ok = x.index < len(w.executions) && w.executions[x.index] == x })
	return ok
}

// checkStreams checks that each execution's items are in order in the stream of its
// outermost workflow, and that none is missing if its outcome was accepted.
func (w *world) checkStreams() {
	stored := make(map[*execution]int)
	for _, r := range w.order {
		if r.deleted || r.parent != nil || !r.last.State.Final() || !r.last.Parent.IsZero() {
			continue
		}
		items, err := w.readStreamLocked(r.id)
		if w.siteHost != nil && errors.Is(err, scheduler.ErrInvalid) {
			continue // it requires the site
		}
		if err != nil && !errors.Is(err, scheduler.ErrNotFound) { // deleted
			w.violateLocked("streams", "read the stream of %v: %v", r, err)
		}
		for _, item := range items {
			x := w.executions[item.Value.Execution]
			if item.Value.Number != stored[x] || item.Run != x.run.id || item.Attempt != x.view.Attempt || item.Step != x.view.Step || x.run.root() != r {
				w.violateLocked("streams", "item %d of %v is chunk %d of %v, after %d others", item.Offset, r, item.Value.Number, x, stored[x])
			}
			stored[x]++
		}
	}

	for _, r := range w.order {
		if r.outermost().deleted || r.last.State != scheduler.Succeeded || len(r.executions) == 0 {
			continue
		}
		x, root := r.executions[len(r.executions)-1], r.root()
		open := root == r || len(root.changes) == 0 && root.last.Finished.After(r.last.Finished) // a cleanup step may outlive it
		if x.appended && x.view.Attempt == r.last.Attempt && open && stored[x] != chunksPerExecution {
			w.violateLocked("streams", "%v succeeded with %d of its %d items", x, stored[x], chunksPerExecution)
		}
	}
}

// readStreamLocked releases mu while it reads. A follower's read takes virtual time, which
// stands still if a node waits for mu.
func (w *world) readStreamLocked(id scheduler.RunID) (items []scheduler.StreamItem[chunk], _ error) {
	w.mu.Unlock()
	defer w.mu.Lock()
	for item, err := range chunks.Read(scheduler.Linearizable(w.context()), w.client(), id, 0) {
		if err != nil {
			return items, err
		}
		items = append(items, item)
	}
	return items, nil
}

func (r *run) root() *run {
	for r.parent != nil {
		r = r.parent
	}
	return r
}
