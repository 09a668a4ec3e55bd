package combinations_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/test/apitest"
)

// An instant is a virtual time, measured from the start of the seed.
type instant = time.Duration

const (
	never = instant(math.MaxInt64 / 2)

	// slack covers the simulated network and disks.
	slack = 100 * time.Millisecond
	// grace is how long runs that were leased before a change may take to start.
	grace = 2 * time.Second
)

func now() instant { return time.Since(apitest.Epoch) }

func instantOf(t time.Time) instant { return t.Sub(apitest.Epoch) }

type span struct{ from, to instant }

func (s span) contains(t instant) bool { return s.from <= t && t <= s.to }
func (s span) overlaps(o span) bool    { return s.from <= o.to && o.from <= s.to }

// A trace records what the client and the handlers observed.
type trace struct {
	mu         sync.Mutex
	runs       map[scheduler.RunID]*run
	order      []*run // by first mention
	executions []*execution
	enqueues   []*enqueue // of the client
	settings   []*settings
	pauses     []*pause
	faults     []*fault
	notes      []note
	logs       []string // warnings and errors, with -v
	violations []violation
	replies    []inquiryReply // that handlers have stored
	coverage   map[string]int // how often a checker had something to check; see [wantedCoverage]
	changes    int            // counts what handlers do, to detect progress
	uncertain  bool           // the outcome of a call by the client is unknown
}

// A run collects the observations about one run.
type run struct {
	id         scheduler.RunID
	name       string
	call       *call    // the latest, if known
	enqueue    *enqueue // the client's call that created it, if any
	parent     *run
	executions []*execution
	changes    []change
	last       scheduler.Run // as of the latest listing
	deleted    bool          // by the client; see [world.gone]
}

// An enqueue is an acknowledged call of the client.
type enqueue struct {
	span
	index int
	call  *call
	run   *run
}

// A change is an operator's retry or rescheduling of a run. It begins a new life,
// with its own attempts and position.
type change struct {
	span
	kind    string // retry, bulk retry or reschedule
	revived bool   // the run had certainly finished
	after   int    // the number of executions, of all runs, that had started
}

// An execution is one call of a handler for one run.
type execution struct {
	trace handlerTrace
	span
	index   int
	run     *run
	call    *call
	view    scheduler.Run
	input   input
	process *process
	batch   *execution // the first of its batch, if any
	units   []int
	resumed int // the checkpoint that it read
	saved   int // the checkpoint that it stored

	appended  bool // Append accepted all its chunks
	replay    replayTrace
	errand    scheduler.RunID // see [world.startErrand]
	sequences []replayedSequence

	busy    []span // the periods outside of waits
	acted   bool   // it has used up an act of the script
	outcome outcome
	stopAt  instant // when its context ended
	cause   error
}

func (x *execution) waiting() bool { return x.to == never && x.busy[len(x.busy)-1].to != never }

// killed reports whether its process died first.
func (x *execution) killed() bool { return x.process.killedAt <= x.to }

// settings holds the limits that applied during a period.
type settings struct {
	span
	queues  map[string]scheduler.Queue
	tenants map[string]scheduler.Tenant // with inherited values
}

// A pause lasts from its acknowledgment to the request that lifts it.
type pause struct {
	span
	queue, tenant string
	run           *run
}

// A fault is a period in which processes or connections fail or recover.
type fault struct {
	span
	graceful bool
}

type note struct {
	at   instant
	run  *run // nil if it concerns all
	text string
}

type violation struct {
	checker string
	text    string
	runs    []*run
}

// runLocked returns the record of a run, and creates it if necessary.
func (t *trace) runLocked(id scheduler.RunID) *run {
	if t.runs[id] == nil {
		t.runs[id] = &run{id: id, name: fmt.Sprint("r", len(t.order))}
		t.order = append(t.order, t.runs[id])
	}
	return t.runs[id]
}

func (t *trace) locked(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
}

func (t *trace) note(r *run, format string, args ...any) {
	t.locked(func() { t.notes = append(t.notes, note{now(), r, fmt.Sprintf(format, args...)}) })
}

func (t *trace) violate(checker, format string, args ...any) {
	t.locked(func() { t.violateLocked(checker, format, args...) })
}

// violateLocked records a violation. The report includes the timeline of each run
// and execution among the arguments.
func (t *trace) violateLocked(checker, format string, args ...any) {
	v := violation{checker: checker, text: fmt.Sprintf(format, args...)}
	for _, arg := range args {
		switch arg := arg.(type) {
		case *run:
			v.runs = append(v.runs, arg)
		case []*run:
			v.runs = append(v.runs, arg...)
		case *execution:
			v.runs = append(v.runs, arg.run)
		}
	}
	t.violations = append(t.violations, v)
}

// disturbed reports whether a fault overlaps the period.
func (t *trace) disturbed(s span) bool {
	return slices.ContainsFunc(t.faults, func(f *fault) bool { return f.overlaps(s) })
}

// crashed is like disturbed, but ignores graceful restarts.
func (t *trace) crashed(s span) bool {
	return slices.ContainsFunc(t.faults, func(f *fault) bool { return !f.graceful && f.overlaps(s) })
}

// reported reports whether the outcome of x certainly reached the scheduler.
func (t *trace) reported(x *execution) bool {
	return x.to < x.stopAt && !x.killed() && !t.disturbed(span{x.to, x.to + slack})
}

// ownedUntil returns until when x certainly held its lease.
func (t *trace) ownedUntil(x *execution) instant {
	end := min(x.to, x.stopAt, x.process.killedAt)
	if r := x.run; x.batch != nil && (r.last.Canceled || r.last.TimedOut || r.parent != nil || len(r.changes) > 0) {
		return x.from // a batch continues when one of its runs is stopped
	}
	for _, f := range slices.Backward(t.faults) {
		if f.contains(end) && (!f.graceful || x.process.remote) { // it may have missed the loss of its lease
			end = max(f.from, x.from)
		}
	}
	return end
}

// steady returns the value that get yields throughout a period, if there is one.
func steady[T comparable](t *trace, period span, get func(*settings) T) (value T) {
	var zero T
	covered := period.from
	for i, s := range t.settings {
		if i == 0 {
			covered = max(covered, s.from)
		}
		if s.to < covered {
			continue
		}
		if s.from > covered && (i == 0 || get(t.settings[i-1]) != get(s)) || value != zero && get(s) != value || get(s) == zero {
			return zero
		}
		if value, covered = get(s), s.to; covered > period.to {
			return value
		}
	}
	return zero
}

// addChangeLocked records a change that has just been acknowledged.
func (t *trace) addChangeLocked(r *run, c change) {
	c.to = now()
	r.changes = append(r.changes, c)
	if !c.revived { // executions that started during the call may belong to either life
		for c.after < len(t.executions) {
			if c.after++; t.executions[c.after-1].run == r || c.after == len(t.executions) {
				r.changes = append(r.changes, c)
			}
		}
	}
}

// changesOf returns the changes of the run and of its workflows, in order.
func (r *run) changesOf() (all []change) {
	for ; r != nil; r = r.parent {
		all = append(all, r.changes...)
	}
	slices.SortStableFunc(all, func(a, b change) int { return cmp.Compare(a.after, b.after) })
	return all
}

// predecessor returns the run that continued as r, or nil.
func (t *trace) predecessor(r *run) *run {
	if at := slices.IndexFunc(t.order, func(o *run) bool { return o.last.ContinuedAs == r.id }); at >= 0 {
		return t.order[at]
	}
	return nil
}

// A life is the part of a run between two changes.
type life struct {
	run        *run
	began      *change // nil for the first
	final      bool    // no change follows
	executions []*execution
}

// lives returns the lives of all runs that executed.
func (t *trace) lives() (all []*life) {
	for _, r := range t.order {
		changes, rest := r.changesOf(), r.executions
		for i := 0; len(rest) > 0; i++ {
			l := &life{run: r, final: i == len(changes)}
			if i > 0 {
				l.began = &changes[i-1]
			}
			for len(rest) > 0 && (l.final || rest[0].index < changes[i].after) {
				l.executions, rest = append(l.executions, rest[0]), rest[1:]
			}
			if len(l.executions) > 0 {
				all = append(all, l)
			}
		}
	}
	return all
}

func (l *life) first() *execution { return l.executions[0] }
func (l *life) last() *execution  { return l.executions[len(l.executions)-1] }

func (r *run) String() string { return r.name }

func (x *execution) String() string { return fmt.Sprintf("%v (started at %v)", x.run, x.from) }

// timeline describes what happened to the runs and to the system as a whole.
func (t *trace) timeline(runs []*run) string {
	involved := make(map[*run]bool)
	for _, r := range runs {
		for ; r != nil; r = r.parent {
			for link := r; link != nil; link = t.predecessor(link) {
				involved[link] = true
			}
		}
	}

	var b strings.Builder
	lines := slices.DeleteFunc(slices.Clone(t.notes), func(n note) bool { return n.run != nil && !involved[n.run] })
	for _, r := range t.order {
		if !involved[r] {
			continue
		}
		v := r.last
		fmt.Fprintf(&b, "%v = %v: %v\n\t%v in %s/%s/%s, parent %v, attempt %d, created %v", r, r.id, r.call, v.State, v.Queue, v.Tenant, v.Key, r.parent, v.Attempt, instantOf(v.Created))
		if v.State.Final() {
			fmt.Fprintf(&b, ", finished %v", instantOf(v.Finished))
		}
		fmt.Fprintf(&b, ", error %.100q\n", v.Error)
		for _, x := range r.executions {
			lines = append(lines, note{x.from, r, fmt.Sprintf("starts #%d on %s, attempt %d", x.call.n, x.process.name, x.view.Attempt)})
			for i, s := range x.busy {
				if i > 0 {
					lines = append(lines, note{s.from, r, "resumes"})
				}
				if s.to < x.to {
					lines = append(lines, note{s.to, r, "waits"})
				}
			}
			lines = append(lines, note{x.stopAt, r, fmt.Sprint("context ends: ", x.cause)}, note{x.to, r, "returns: " + string(x.outcome)})
		}
	}

	slices.SortStableFunc(lines, func(a, b note) int { return cmp.Compare(a.at, b.at) })
	for _, n := range lines {
		if n.at == never {
			break
		}
		if fmt.Fprintf(&b, "%12v ", n.at.Round(time.Microsecond)); n.run != nil {
			fmt.Fprintf(&b, "%v ", n.run)
		}
		b.WriteString(n.text + "\n")
	}
	return b.String()
}
