package dispatch

import (
	"fmt"
	"runtime/debug"
	"time"

	"github.com/escapement-go/scheduler/internal/invariant"
	"github.com/escapement-go/scheduler/store"
)

// Everything in a dispatcher is derived from the replicated state, so a bug here need
// not stop the leader. After a panic or a failed audit, the dispatcher is rebuilt:
//
//   - A method that has the state rebuilds at once; see tryLocked.
//   - Any other method records the fault, and the loop requests a Prepare, which
//     rebuilds; see unlock.
//
// Rebuilding is futile if the fault recurs at once. The panic then reaches the caller,
// which halts the node so that another can lead.

// recurrenceWindow is the time (ns) after a rebuild in which a fault is a recurrence,
// unless an entry was applied in between.
const recurrenceWindow = int64(time.Second)

// A fault is a panic or an inconsistency in the dispatcher.
type fault struct {
	cause error
	stack []byte // nil for an inconsistency
	query bool   // it occurred in a query, so dispatching may be unaffected
}

func panicFault(p any) *fault {
	if f, ok := p.(*fault); ok { // from [invariant.Broken]
		return f
	}
	return &fault{cause: fmt.Errorf("panic: %v", p), stack: debug.Stack()}
}

func (f *fault) Error() string { return fmt.Sprintf("dispatcher: %v\n%s", f.cause, f.stack) }

// RepairStatus describes the rebuilds that faults have caused in this process.
type RepairStatus struct {
	Count int
	Ago   time.Duration // time since the last one
	Cause error         // of the last one
}

// A repairTracker records faults and the rebuilds that they cause.
type repairTracker struct {
	pending *fault // awaits a rebuild

	count    int
	cause    error
	at       int64 // time of the last rebuild, elapsed ns
	unproven bool  // no entry has been applied since
}

// record requests a rebuild. A later fault is a consequence of the first and is dropped.
func (r *repairTracker) record(f *fault) {
	invariant.Broken(f)
	if r.pending == nil {
		r.pending = f
	}
}

// Repairs returns the rebuilds that faults have caused.
func (d *Dispatcher) Repairs() RepairStatus {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.mu.Unlock()
	return RepairStatus{d.repairs.count, time.Duration(now.elapsed - d.repairs.at), d.repairs.cause}
}

// unlock releases d.mu, and turns a panic into a request for a rebuild. The method
// that defers it then returns zero values. It must be deferred directly.
func (d *Dispatcher) unlock() {
	defer d.mu.Unlock()
	if p := recover(); p != nil {
		d.repairs.record(panicFault(p))
		d.wakeUp()
	}
}

// unlockQuery is like unlock for a method that dispatching does not depend on. Its
// faults never halt the node, however often a caller repeats the query.
func (d *Dispatcher) unlockQuery() {
	defer d.mu.Unlock()
	if p := recover(); p != nil {
		f := panicFault(p)
		f.query = true
		d.repairs.record(f)
		d.wakeUp()
	}
}

// tryLocked calls update unless a fault is pending, and reports whether it finished
// without one. Otherwise the caller must call repairLocked.
func (d *Dispatcher) tryLocked(update func()) (ok bool) {
	defer func() {
		if p := recover(); p != nil {
			d.repairs.record(panicFault(p))
		}
	}()
	if d.repairs.pending == nil {
		update()
	}
	return d.repairs.pending == nil
}

// repairLocked rebuilds the dispatcher after the pending fault. It panics if the
// previous rebuild did not help, or if this one fails. began is when the failed
// operation began, in elapsed ns.
func (d *Dispatcher) repairLocked(st *store.State, leading bool, began int64) {
	r := &d.repairs
	f := r.pending
	r.pending = nil
	if r.unproven && !f.query && began-r.at < recurrenceWindow {
		panic(fmt.Errorf("fault recurred after a rebuild: %w", f))
	}

	r.count++
	r.cause, r.unproven = f.cause, r.unproven || !f.query
	d.cfg.Logger.Error("rebuilding the dispatcher after an internal error; please report this bug", keyError, f.cause, keyStack, string(f.stack))
	if d.cfg.Repaired != nil {
		d.cfg.Repaired()
	}
	d.lead(st, leading)
	r.at = d.cfg.now().elapsed
}

// rebuildLocked is like lead, but repairs a pending fault and tolerates one panic.
func (d *Dispatcher) rebuildLocked(st *store.State, leading bool) {
	if !d.tryLocked(func() { d.lead(st, leading) }) {
		d.repairLocked(st, leading, d.cfg.now().elapsed)
	}
}

// repeatRevocations tells workers about the leases that an applied entry revoked. A
// rebuild recovers every other effect of the entry from the state.
func (d *Dispatcher) repeatRevocations(st *store.State, b *store.Batch, events []store.Event) {
	for i := range events {
		if e := &events[i]; e.Fence != 0 && (e.Kind == store.EventFinished || e.Kind == store.EventRescheduled) {
			d.tracker.cancelHandler(e)
		}
	}
	for i := range b.Commands {
		if c := &b.Commands[i]; c.Kind == store.KindCancel && c.Run != nil {
			d.tracker.recallLock(st.LiveRun(c.Run.ID))
		}
	}
}
