package combinations_test

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/worker"
)

// A watcher follows the published state of a workflow that the client enqueued.
type watcher struct {
	enqueue *enqueue
	stop    context.CancelFunc
	done    chan struct{}

	values []int // readable once done is closed, like err
	err    error
}

// publishes reports whether the call's handler publishes the call's number.
func (c *call) publishes() bool { return len(c.steps) > 0 && c.n%2 == 0 }

func (w *world) runPublishedSteps(ctx context.Context, x *execution) error {
	if x.call.publishes() {
		if err := scheduler.Publish(ctx, x.call.n); err != nil {
			return err
		}
	}
	return w.runSteps(ctx, x)
}

// lookUp checks that a run which was just enqueued is found by its key, and watches it.
func (w *world) lookUp(e *enqueue) {
	if e.call.task == flowTask.Name() && !e.call.opts.has("Debounce") {
		w.watch(e)
	}
	if !e.call.opts.has("Unique") {
		return
	}

	v := w.get(e.run)
	var opts []scheduler.RunOption
	if v.Tenant != "" {
		opts = append(opts, scheduler.ForTenant(v.Tenant))
	}
	f, err := e.call.taskOf().Find(scheduler.Linearizable(w.context()), w.client(), v.UniqueKey, opts...)
	w.must("Find", err)
	found, err := w.client().Get(scheduler.Linearizable(w.context()), f.ID())
	w.must("Get", err)

	sameScope := found.Options["unique_per_tenant"] == v.Options["unique_per_tenant"]
	if found.Task != v.Task || found.UniqueKey != v.UniqueKey || v.Tenant != "" && found.Tenant != v.Tenant ||
		found.ID != v.ID && sameScope && !w.get(e.run).State.Final() {
		w.violate("unique", "Find for the key of %v returned run %v of the tenant %q", e.run, found.ID, found.Tenant)
	}
}

func (w *world) watch(e *enqueue) *watcher {
	ctx, stop := context.WithCancel(w.t.Context())
	x, s := &watcher{enqueue: e, stop: stop, done: make(chan struct{})}, w.client()
	w.watchers = append(w.watchers, x)
	go func() {
		defer close(x.done)
		for n, err := range scheduler.Watch[int](scheduler.Linearizable(ctx), s, e.run.id) {
			if x.err = err; err == nil {
				x.values = append(x.values, n)
			}
		}
	}()
	return x
}

func (w *world) stopWatchers() {
	for _, x := range w.watchers {
		x.stop()
		<-x.done
	}
}

// checkLookups checks the watchers once every run has finished and is listed. Each saw
// some of its chain's values in order, and a new one sees only the last.
func (w *world) checkLookups() {
	for _, x := range slices.Clone(w.watchers) {
		if w.gone(x.enqueue.run) {
			continue
		}
		want := w.publishedBy(x.enqueue.run)
		late := w.watch(x.enqueue)
		if !w.ended(x) || !w.ended(late) {
			continue
		}
		if late.err != nil || !slices.Equal(late.values, want[max(len(want)-1, 0):]) {
			w.violate("found", "Watch of the finished %v yielded %v and error %v, want the last of %v", x.enqueue.run, late.values, late.err, want)
		}

		inOrder := slices.DeleteFunc(slices.Clone(want), func(n int) bool { return !slices.Contains(x.values, n) })
		if !slices.Equal(x.values, inOrder) || x.err != nil && !w.disturbed(span{x.enqueue.from, now()}) {
			w.violate("found", "Watch of %v yielded %v and error %v, want some of %v", x.enqueue.run, x.values, x.err, want)
		}
	}
}

func (w *world) ended(x *watcher) bool {
	select {
	case <-x.done:
		return true
	case <-time.After(time.Minute):
		w.violate("found", "Watch of %v did not end with the run", x.enqueue.run)
		return false
	}
}

// publishedBy returns the final values of r and its successors.
func (w *world) publishedBy(r *run) (values []int) {
	for v := w.get(r); ; v = w.get(r) {
		if v.Published != nil {
			var n int
			plain, err := worker.Open(w.context(), base64Codec{}, v, v.Published)
			w.must("decode the published state", err)
			w.must("decode the published state", json.Unmarshal(plain, &n))
			values = append(values, n)
		}
		if v.ContinuedAs.IsZero() {
			return values
		}
		w.locked(func() { r = w.runLocked(v.ContinuedAs) })
	}
}
