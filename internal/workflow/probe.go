package workflow

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/spawn"
	"github.com/escapement-go/scheduler/internal/workflow/retryplan"
	"github.com/escapement-go/scheduler/store"
	"github.com/escapement-go/scheduler/worker"
)

// A Probe replays a workflow's handler against its recorded steps as a dry run, to compare
// them with changed code. It ends the attempt where the handler would wait or execute an
// inline step, and once the handler has read every recorded step. Steps that the handler
// adds exist only in the Probe, which is the attempt's [StepLog].
//
// A Probe serves one attempt, and is safe for concurrent use.
type Probe struct {
	StepLog // for reads

	run     *store.Run
	records []*store.Run // by step number
	done    chan struct{}
	end     func()
	tracker atomic.Pointer[StepTracker]

	mu        sync.Mutex
	unreached map[store.RunID]*store.Run // the records that a replay should declare
	unread    map[string]*store.Run      // by name: the records with a result that it may read
	overlay   map[store.RunID]*store.Run
	added     []addedStep
	reached   []string
	read      ReadTypes
	stalled   bool        // at the end, a goroutine was blocked other than in a wait
	idle      *time.Timer // ends the replay of a handler with several goroutines
}

// An addedStep is one that the handler declared although the run has no record of it.
type addedStep struct {
	store.Step
	task  string
	after uint32 // the records up to this number precede it in the code
}

// goroutineGrace is the time that a Probe waits for the other goroutines of a handler to reach
// a recorded step once one of them is blocked.
const goroutineGrace = 2 * time.Second

var errProbeEnded = errors.New("the dry run of the workflow has ended")

// NewProbe returns a probe of run, whose steps are records, and can be read from log.
func NewProbe(run *store.Run, records []*store.Run, log StepLog) *Probe {
	p := &Probe{
		StepLog: log, run: run, records: records, done: make(chan struct{}),
		unreached: make(map[store.RunID]*store.Run), unread: make(map[string]*store.Run), overlay: make(map[store.RunID]*store.Run),
		read: ReadTypes{Results: make(map[uint32]reflect.Type), Errors: make(map[string]reflect.Type)},
	}
	p.end = sync.OnceFunc(func() { close(p.done) })
	for _, r := range records {
		p.overlay[r.ID] = r
		if !isDeclared(r) {
			continue
		}
		if p.unreached[r.ID] = r; r.State == store.Succeeded {
			p.unread[r.Step.Name] = r
		}
	}
	return p
}

type probeContextKey struct{}

// Attach returns the context for the pool that executes the probed attempt.
func (p *Probe) Attach(ctx context.Context) context.Context {
	return context.WithValue(ctx, probeContextKey{}, p)
}

// ProbeOf returns the probe of an attempt, or nil.
func ProbeOf(x *worker.Execution) *Probe {
	p, _ := x.Context().Value(probeContextKey{}).(*Probe)
	return p
}

// Done is closed once the replay can yield no further finding.
func (p *Probe) Done() <-chan struct{} { return p.done }

// End ends the replay. Later calls by the handler do not change the probe's results.
func (p *Probe) End() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.end(); p.idle != nil {
		p.idle.Stop()
	}
}

func (p *Probe) ended() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Complete reports whether the handler has reached the last recorded step.
func (p *Probe) Complete() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range slices.Backward(p.records) {
		if isDeclared(r) {
			return p.unreached[r.ID] == nil
		}
	}
	return true
}

// Reached returns the names of the recorded steps that the handler has declared, in that order.
func (p *Probe) Reached() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.reached)
}

// A Divergence is a new step that would run before, or in place of, a recorded one.
type Divergence struct {
	Added, Recorded string // step names
	Doubt           string // how unchanged code could cause it, if it could
}

// Divergences returns one for each such step that the replay has shown. Call it after End.
func (p *Probe) Divergences() (all []Divergence) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.added {
		if d := p.divergenceLocked(&p.added[i]); d.Added != "" {
			all = append(all, d)
		}
	}
	return all
}

func (p *Probe) divergenceLocked(a *addedStep) (doubtful Divergence) {
	generation := retryplan.Generation(p.run)
	for _, r := range p.records {
		switch {
		case !p.displacesLocked(a, r):
		case p.stalled:
			return Divergence{a.Name, r.Step.Name, "a goroutine that waits for a lock or a channel declares that"}
		case r.ID == retryplan.StepID(p.run.ID, r.Step.Name, generation):
			return Divergence{a.Name, r.Step.Name, ""}
		case doubtful.Added == "": // it predates a retry
			doubtful = Divergence{a.Name, r.Step.Name, "that was on an error path"}
		}
	}
	return doubtful
}

// displacesLocked reports whether the new step a runs before the record r, or repeats it.
func (p *Probe) displacesLocked(a *addedStep, r *store.Run) bool {
	unreached := p.unreached[r.ID] != nil
	switch {
	case unreached && a.Kind == store.StepTask && r.Step.Kind == store.StepTask && a.When == r.Step.When && a.task == r.Spec.Task:
		return true // renamed, wherever it is
	case a.When != store.StepNow: // cleanup runs at the end in any case
		return false
	case p.run.Waits().Concurrent: // the numbers interleave its goroutines
		return unreached && (r.Step.Kind == a.Kind || r.Step.Number > a.after)
	}

	// If the handler goes on to an unfinished step without waiting, the new one merely widens
	// the current fan-out.
	return isDeclared(r) && r.Step.Number > a.after && (unreached || r.State.Final())
}

// isDeclared reports whether a replay of unchanged code declares the recorded step r.
func isDeclared(r *store.Run) bool {
	return !r.Step.Marker && !r.Step.Nested && !strings.HasPrefix(r.Step.Name, "$")
}

func (p *Probe) noteReached(r *store.Run) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended() {
		return
	}
	p.reached = append(p.reached, r.Step.Name)
	if delete(p.unreached, r.ID); p.idle != nil {
		p.idle.Reset(goroutineGrace)
	}
}

// noteBlocked ends the replay, unless other goroutines may yet reach recorded steps.
func (p *Probe) noteBlocked() {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !p.run.Waits().Concurrent || len(p.unreached) == 0:
		p.end()
	case p.idle == nil && !p.ended():
		p.idle = time.AfterFunc(goroutineGrace, p.endIdle)
	}
}

// endIdle ends a replay whose goroutines have stopped short of some recorded steps. One that
// has lost a race for a lock might have reached them.
func (p *Probe) endIdle() {
	t := p.tracker.Load()
	group := t.goroutines.group()
	group.Hide()
	count, _ := group.Count(spawn.Query{After: spawn.Now(), Urgent: true})
	blocked := count.Live - count.Joining
	if !t.goroutines.handlerWaits.Load() && count.Joining == 0 { // the handler joins the others in another way
		blocked--
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended() {
		p.stalled = blocked > 0
	}
	p.end()
}

// UseProbe makes the attempt a dry run, unless p is nil. p must be the tracker's log.
func (t *StepTracker) UseProbe(p *Probe) {
	t.probe, t.history.probe = p, p
	if p != nil {
		p.tracker.Store(t)
	}
}

// Probed reports whether the attempt is a dry run.
func (t *StepTracker) Probed() bool { return t.probe != nil }

// probeStepLocked notes a step that the handler declares, if it is new.
func (t *StepTracker) probeStepLocked(found stepLookupResult, step *store.Step, task string, order stepNumberingMode) {
	p := t.probe
	if p == nil || found.record != nil || found.previous != nil || order == inserted {
		return
	}
	after := t.history.position
	if ahead := t.history.ahead; len(ahead) > 0 { // the last step was itself inserted
		after = min(after, ahead[len(ahead)-1]-1)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended() {
		p.added = append(p.added, addedStep{*step, task, after})
	}
}

// endProbe blocks a goroutine of the handler until the replay ends, and then aborts the attempt.
func (t *StepTracker) endProbe(ctx context.Context) error {
	t.goroutines.group().Hide()
	if t.attempt.OnOwnGoroutine() {
		t.goroutines.handlerWaits.Store(true)
	}
	t.order.leave()
	t.probe.noteBlocked()
	<-t.probe.done
	t.order.rejoin()
	return t.abort(ctx, errProbeEnded)
}
