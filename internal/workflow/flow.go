package workflow

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Flow is what an attempt knows of the steps of its run. What the handler asks for is gathered, and comes into the log in one
// entry when the handler waits or returns.
//
// A handler may be called again, after a crash or a long wait, and asks for the same steps under the same names. So the ID of a
// step follows from its name, and a step that is there already is found instead of made.
type Flow struct {
	log StepLog
	x   *worker.Execution
	run *store.Run // as it was leased

	mu      sync.Mutex             // guards all below
	caught  bool                   // the log that is asked has the lease, and so all steps of earlier attempts
	asked   map[store.RunID]string // steps that this attempt has asked for, by name
	again   map[store.RunID]bool   // steps of earlier tries that are done again, or were, see tidied
	signals map[string]int         // how often it has asked for each
	added   uint32                 // how many steps the run has had
	adding  []store.NewStep
	sent    int // the first so many of adding were in a call whose answer is not known
	size    int // of adding, see bytesOf
	specs   [][]byte
	index   map[*store.Spec]uint32 // of specs, by what the caller gave
	lately  encodedSpec            // the last of specs: what a handler does itself always has the same one
	misfit  error                  // see Misfit
}

// encodedSpec is a spec as the steps of a run have it.
type encodedSpec struct {
	of   *store.Spec // what the caller gave
	data []byte
}

// So much is gathered at most. The first steps run while a handler still asks for the others, and an entry has room for them.
const (
	manySteps = 1000
	manyBytes = 1 << 20
)

// manyLost is how often a call is repeated at once whose answer was lost. After that the attempt fails.
const manyLost = 3

// NewFlow begins the steps of an attempt, whose log is the given one.
func NewFlow(x *worker.Execution, log StepLog) *Flow {
	f := &Flow{
		log: log, x: x, run: x.Run(),
		asked: make(map[store.RunID]string), again: make(map[store.RunID]bool), signals: make(map[string]int),
		index: make(map[*store.Spec]uint32),
	}
	if had := f.run.Steps(); had != nil {
		f.added = had.Added
	}
	return f
}

// stepID returns the ID of a run's step. A run that was taken up again does what had not succeeded once more, under new IDs.
//
// It begins as the ID of the run does, up to what orders the runs of a millisecond. So all of a workflow lies together in the database,
// however many begin at once, and what ends together is written at the end of it: a flush need not touch what earlier ones have written.
func stepID(run store.RunID, name string, revived uint32) store.RunID {
	text := make([]byte, 0, 128)
	text = append(binary.BigEndian.AppendUint32(append(text, run[:]...), revived), name...)
	sum := sha256.Sum256(text)
	entropy := [10]byte(sum[:10])
	copy(entropy[:2], run[6:8])
	return store.NewRunID(run.Time(), entropy)
}

// Name notes that the handler asks for a step, and returns its ID and what is known of it already, nil if it is new. Errors:
// [store.ErrDuplicate].
func (f *Flow) Name(ctx context.Context, name string) (store.RunID, *store.Run, error) {
	id, _, r, err := f.name(ctx, name)
	return id, r, err
}

// name is Name that also returns [store.Step].First of a new step.
func (f *Flow) name(ctx context.Context, name string) (id, first store.RunID, known *store.Run, err error) {
	revived := uint32(0)
	if f.run.More != nil {
		revived = f.run.More.Revived
	}
	id = stepID(f.run.ID, name, revived)

	f.mu.Lock()
	defer f.mu.Unlock()
	if _, twice := f.asked[id]; twice {
		return id, first, nil, fmt.Errorf("asked for twice: %w", store.ErrDuplicate)
	}
	if len(f.asked) >= store.MaxSteps {
		return id, first, nil, fmt.Errorf("a run has at most %d steps: let some of them have steps themselves: %w", store.MaxSteps, store.ErrInvalid)
	}
	f.asked[id] = name
	if f.run.Steps() == nil {
		return id, first, nil, nil // the first attempt that asks for any
	}
	if err := f.catchUp(ctx); err != nil {
		return id, first, nil, err
	}

	// What has succeeded counts, however often the run was taken up again since.
	for try := int64(revived); try >= 0; try-- {
		r, err := f.log.Step(ctx, stepID(f.run.ID, name, uint32(try)))
		if err == nil {
			f.replaced(name, uint32(try))
		}
		switch {
		case errors.Is(err, store.ErrNotFound):
			continue
		case err != nil:
			return id, first, nil, err
		case try < int64(revived) && (r.State != store.Succeeded || f.tidied(r)):
			return id, f.firstOf(r), nil, nil
		}
		f.asked[r.ID] = name
		return r.ID, first, r, nil
	}
	return id, first, nil, nil
}

// firstOf returns by which run others know what a step did that is to be done once more. It is zero if that was undone, or tidied away.
func (f *Flow) firstOf(r *store.Run) store.RunID {
	if st := r.Steps(); f.tidied(r) || st != nil && st.Undone {
		return store.RunID{}
	}
	return cmp.Or(r.Step.First, r.ID)
}

// tidied reports whether a step that has succeeded before its run was retried has to be done again: it came last, or one that came last
// has tidied away what it did, or something that it needed.
func (f *Flow) tidied(r *store.Run) bool {
	again := r.Step.When == store.StepFinally || slices.Contains(f.run.Steps().Tidied, r.ID) ||
		slices.ContainsFunc(r.Step.Needs, func(need store.RunID) bool { return f.again[need] })
	if again {
		f.again[r.ID] = true // handlers ask for a step after those that it needs
	}
	return again
}

// replaced notes that a step was done again in a try: what it had done in earlier ones is gone. An attempt that goes on with a retry learns that
// here, since it finds the new step and does not look at the old one.
func (f *Flow) replaced(name string, try uint32) {
	for earlier := range try {
		f.again[stepID(f.run.ID, name, earlier)] = true
	}
}

// catchUp returns once the log that is asked has the attempt's own lease: all that earlier attempts did is before it.
func (f *Flow) catchUp(ctx context.Context) error {
	if f.caught {
		return nil
	}
	if err := f.log.CatchUp(ctx); err != nil {
		return err
	}
	f.caught = true
	return nil
}

// Ask asks for a step unless the run has it already, and returns its ID. The spec is shared by the steps that have the same one.
// Errors: [store.ErrDuplicate]; that of [Flow.Misfit] if the step was another task's before.
func (f *Flow) Ask(ctx context.Context, n store.NewStep, spec *store.Spec) (store.RunID, error) {
	id, first, r, err := f.name(ctx, n.Step.Name)
	if err != nil {
		return id, err
	}
	if r != nil {
		if r.Spec.Task != spec.Task {
			return id, f.Misfit(fmt.Errorf("step %q was a run of task %q, and this release asks for task %q", n.Step.Name, r.Spec.Task, spec.Task))
		}
		return id, nil
	}

	if needs := len(n.Step.Needs); needs > store.MaxNeeds {
		return id, fmt.Errorf("it needs %d others, and %d are the most: ask for it after WaitAll: %w", needs, store.MaxNeeds, store.ErrInvalid)
	}

	n.Run.ID, n.Step.First = id, first
	if f.Add(n, spec) {
		return id, f.Flush(ctx)
	}
	return id, nil
}

// Misfit hands the attempt back, because the code of this release does not fit the steps that the run has. On the goroutine of the
// handler it does not return: the handler would take it for the failure of a step. Elsewhere it returns the error, and whatever
// the handler returns does not count.
func (f *Flow) Misfit(err error) error {
	err = worker.Misfit(err)
	if f.x.OnOwnGoroutine() {
		f.x.Leave(err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.misfit = err
	return err
}

// Unfit returns the error of Misfit, nil if there was none.
func (f *Flow) Unfit() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.misfit
}

// Has reports whether this attempt has asked for the step.
func (f *Flow) Has(id store.RunID) bool {
	_, asked := f.NameOf(id)
	return asked
}

// NameOf returns the name of a step that this attempt has asked for.
func (f *Flow) NameOf(id store.RunID) (name string, asked bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	name, asked = f.asked[id]
	return name, asked
}

// Gathered reports whether a step has been asked for and was in no call yet, so that no log has it.
func (f *Flow) Gathered(id store.RunID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := len(f.adding) - 1; i >= f.sent; i-- { // the result of a run mostly comes from the last one
		if f.adding[i].Run.ID == id {
			return true
		}
	}
	return false
}

// Add gathers a step, and reports whether there is enough to write.
func (f *Flow) Add(n store.NewStep, spec *store.Spec) (enough bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	at, known := f.index[spec]
	if !known {
		at = uint32(len(f.specs))
		f.index[spec] = at
		if f.lately.of != spec {
			f.lately = encodedSpec{spec, f.inherit(*spec).Encode()}
		}
		f.specs = append(f.specs, f.lately.data)
	}
	n.Run.Spec = at
	f.adding = append(f.adding, n)
	f.size += bytesOf(&n)
	return len(f.adding) >= manySteps || f.size >= manyBytes
}

// bytesOf returns about how many bytes a step takes in an entry, without those that each one does.
func bytesOf(n *store.NewStep) int {
	size := len(n.Run.Input) + len(n.Result) + len(n.Error) + len(n.Step.Needs)*(len(store.RunID{})+2)
	for _, p := range n.Run.Meta {
		size += len(p.Key) + len(p.Value)
	}
	return size
}

// inherit returns the spec of a step, which has the tenant and the priority of its run unless it has its own. A key is the step's alone.
func (f *Flow) inherit(spec store.Spec) *store.Spec {
	spec.Key = ""
	if spec.Tenant == "" {
		spec.Tenant = f.run.Spec.Tenant
	}
	if spec.Priority == store.Normal {
		spec.Priority = f.run.Spec.Priority
	}
	return &spec
}

// NextSignal returns the name of the step that waits for the next message of a kind.
func (f *Flow) NextSignal(name string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.signals[name]++
	if n := f.signals[name]; n > 1 {
		return fmt.Sprintf("%s %d", name, n)
	}
	return name
}

// Flush brings into the log what the handler has asked for.
//
// If an answer is lost, as when ctx ends, nobody knows whether the steps were added. The log knows a call that comes a second time by how
// many steps the run had before, and adds nothing. So the call is repeated as it was, and what was asked for since has one of its own.
//
// What is handed over is the log's: it may read it for as long as the entry is on its way.
func (f *Flow) Flush(ctx context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for lost := 0; len(f.adding) > 0; {
		if err := ctx.Err(); err != nil {
			return err // before anything is sent: what never was can still be left out, see Fail
		}
		n := f.sent
		if n == 0 {
			n = len(f.adding)
		}
		steps := f.adding[:n:n]
		if f.sent > 0 {
			steps = slices.Clone(steps) // the entry of the first call may still be read
		}
		if err := f.meet(ctx, steps); err != nil {
			return err
		}

		add := &store.AddSteps{Run: f.run.ID, Fence: f.x.Fence(), Before: f.added, Specs: f.specs, Steps: steps}
		missed, err := f.log.Add(ctx, add)
		if err != nil {
			if !refusesSteps(err) {
				f.sent = n
			}
			if lost++; errors.Is(err, cluster.ErrOutcomeUnknown) && lost <= manyLost && ctx.Err() == nil {
				continue // the connection to the leader has died, which is no failure of the handler
			}
			return err
		}
		if missed {
			continue
		}

		f.added += uint32(n)
		f.adding, f.sent, f.size = f.adding[n:], 0, 0
		if len(f.adding) == 0 {
			f.adding, f.specs = nil, nil
			clear(f.index)
		}
	}
	return nil
}

// Foresee brings what the handler has asked for into the log if some of it is to tidy up. It is called before the handler does something
// itself: if the process dies in the middle, or the run is canceled, nobody could ask for that any more.
func (f *Flow) Foresee(ctx context.Context) error {
	f.mu.Lock()
	tidies := slices.ContainsFunc(f.adding, func(n store.NewStep) bool { return n.Step.When != store.StepNow })
	f.mu.Unlock()
	if !tidies {
		return nil
	}
	return f.Flush(ctx)
}

// refusesSteps reports whether the log has answered that it adds none of the steps: one of them is wrong, or there is no room.
func refusesSteps(err error) bool {
	return errors.Is(err, store.ErrInvalid) || errors.Is(err, store.ErrUnknownTask) || errors.Is(err, store.ErrConflict) ||
		errors.Is(err, store.ErrPayloadTooLarge)
}

// meet makes steps as they are to be added, with the needs that have been met first. One that needs what has not succeeded is skipped
// from the beginning.
func (f *Flow) meet(ctx context.Context, steps []store.NewStep) error {
	if !slices.ContainsFunc(steps, func(n store.NewStep) bool { return len(n.Step.Needs) > 0 }) {
		return nil
	}

	adding := make(map[store.RunID]*store.NewStep, len(steps))
	for i := range steps {
		n := &steps[i]
		adding[n.Run.ID] = n
		if len(n.Step.Needs) == 0 {
			continue
		}

		n.Skipped = ""
		met, open := make([]store.RunID, 0, len(n.Step.Needs)), []store.RunID(nil)
		for _, id := range n.Step.Needs {
			if other := adding[id]; other != nil {
				if other.Skipped != "" {
					n.Skipped = fmt.Sprintf("step %q skipped", other.Step.Name)
				}
				open = append(open, id)
				continue
			}

			r, err := f.log.Step(ctx, id)
			switch {
			case err != nil:
				return fmt.Errorf("step %q: what it needs: %w", n.Step.Name, err)
			case (r.Step == nil || r.Step.Parent != f.run.ID) && r.State != store.Succeeded:
				return fmt.Errorf("step %q needs run %v, which is no step of this run and has not succeeded: wait for it before: %w",
					n.Step.Name, id, store.ErrInvalid)
			case !r.State.Final():
				open = append(open, id)
				continue
			case r.State != store.Succeeded:
				n.Skipped = r.Fault()
			}
			met = append(met, id)
		}

		n.Met = uint32(len(met))
		if n.Step.Needs = append(met, open...); n.Skipped != "" {
			n.Met = uint32(len(n.Step.Needs))
		}
	}
	return nil
}

// patience is how long a handler waits for a step before its attempt ends. A short wait costs nothing but a goroutine; for a long
// one the handler is called again.
const patience = time.Minute

// takesLong reports whether it is no use to wait for a step: it needs a person, or a time that is long.
func takesLong(r *store.Run) bool {
	return r.Step.Kind == store.StepSignal || r.Step.Kind == store.StepSleep && r.Spec.ExpireAfter > int64(patience)
}

// Wait returns a step once it has ended. If that takes long, or the handler's context ends, the handler leaves, and is called again
// when the step has ended. If ctx has a deadline of its own, the handler stays until then.
func (f *Flow) Wait(ctx context.Context, id store.RunID) (*store.Run, error) {
	if err := f.Flush(ctx); err != nil {
		f.Stop(ctx, err)
		return nil, err
	}
	r, err := f.log.Step(ctx, id)
	switch {
	case err == nil && r.State.Final():
		return r, nil
	case err == nil && r.Step.When != store.StepNow:
		return nil, fmt.Errorf("step %q runs at the end of its run, which cannot wait for it: %w", r.Step.Name, store.ErrInvalid)
	}

	// Who has set a time for the wait wants to go on when it is over. So the handler stays, however long that is.
	own, bounded, most := f.x.OnOwnGoroutine(), f.x.Bounded(ctx), time.Duration(0)
	if own && !bounded && err == nil && takesLong(r) {
		f.x.Leave(nil, id)
	}
	resume := f.x.Yield() //nolint:contextcheck // the pool ends its handlers by contexts of its own
	if own && !bounded {  // no other goroutine can leave
		most = patience
	}
	r, err = f.log.Await(ctx, id, most)
	if err != nil && own && (ctx.Err() == nil || f.x.Ended()) {
		if bounded {
			f.x.Leave(err) // to be called again at once, and not only when the step has ended
		}
		f.x.Leave(nil, id)
	}
	if back := resume(ctx); err == nil {
		err = back
	}
	f.Stop(ctx, nil)
	return r, err
}

// Stop ends the handler if its context has ended or its lease is lost, as if it had returned err: a durable call returns an outcome, or it does
// not return. So no shutdown is taken for the failure of a step. Without err the reason is that for which the context has ended.
func (f *Flow) Stop(ctx context.Context, err error) {
	if !f.x.Ended() && !errors.Is(err, worker.ErrLeaseLost) || !f.x.OnOwnGoroutine() {
		return
	}
	_ = f.Fail(ctx) // it may be the last attempt, and what tidies up has to be known
	f.x.Leave(err)
}

// outlasting returns a context for what is left to write: a handler may have returned because its own has ended, and what it asked for
// counts all the same.
func outlasting(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
}

// Fail is called once the handler has returned an error. Of what the log does not have yet, two things come into it: what the handler has
// done itself, which must not be done twice, and steps that run at the end of the run, which tidy up. The others never begin, and so there
// is nothing to undo of them.
func (f *Flow) Fail(ctx context.Context) error {
	f.mu.Lock()
	never := make(map[store.RunID]bool)
	rest := slices.DeleteFunc(f.adding[f.sent:], func(n store.NewStep) bool {
		done := n.Step.Kind == store.StepValue && n.Error == ""
		never[n.Run.ID] = n.Step.When == store.StepNow && !done ||
			slices.ContainsFunc(n.Step.Needs, func(id store.RunID) bool { return never[id] })
		return never[n.Run.ID]
	})
	f.adding = f.adding[:f.sent+len(rest)]
	f.mu.Unlock()

	ctx, cancel := outlasting(ctx)
	defer cancel()
	return f.Flush(ctx)
}

// End is called once the handler has returned without an error. What it still has asked for comes into the log, and steps that it
// does not want any more are canceled.
func (f *Flow) End(ctx context.Context) error {
	ctx, cancel := outlasting(ctx)
	defer cancel()
	if err := f.Flush(ctx); err != nil {
		return err
	}

	if f.run.Steps() == nil {
		return nil // there are none but those that this attempt has asked for
	}
	f.mu.Lock() // the handler may have left goroutines behind
	err, added := f.catchUp(ctx), f.added
	f.mu.Unlock()
	if err != nil {
		return err
	}

	for after := uint32(0); ; {
		live, last, err := f.log.Live(ctx, after)
		if err != nil {
			return err
		}

		// Who still has the lease now had it at that look too, so there were no steps of the next attempt yet.
		if live = slices.DeleteFunc(live, f.Has); len(live) > 0 {
			if _, err := f.log.Add(ctx, &store.AddSteps{Run: f.run.ID, Fence: f.x.Fence(), Before: added}); err != nil {
				return err
			}
		}
		for _, id := range live {
			if err := f.log.Cancel(ctx, id); err != nil {
				return err
			}
		}
		if after = last; last == 0 {
			return nil
		}
	}
}
