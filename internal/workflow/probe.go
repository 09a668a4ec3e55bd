package workflow

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/escapement-go/scheduler/internal/inputfields"
	"github.com/escapement-go/scheduler/internal/jsonerr"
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

	mu        sync.Mutex
	unreached map[store.RunID]*store.Run // the records that a replay should declare
	unread    map[string]*store.Run      // by name: the records with a result that it may read
	overlay   map[store.RunID]*store.Run
	added     []addedStep
	ignored   []IgnoredResult
	idle      *time.Timer // ends the replay of a handler with several goroutines
}

// An addedStep is one that the handler declared although the run has no record of it.
type addedStep struct {
	store.Step
	task  string
	after uint32 // the records up to this number precede it in the code
}

// An IgnoredResult is a recorded result with fields that the handler's type lacks.
type IgnoredResult struct {
	Step   *store.Run
	Fields []string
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

// IgnoredResults returns the results that the handler has read only in part.
func (p *Probe) IgnoredResults() []IgnoredResult {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.ignored)
}

// A Divergence is a new step that would run before, or in place of, a recorded one.
type Divergence struct {
	Added, Recorded string // step names

	// Doubtful means that Recorded predates a retry of the run, so it may be on an error path
	// that unchanged code no longer takes.
	Doubtful bool
}

// Divergence returns the first one that the replay has shown. Call it after End.
func (p *Probe) Divergence() (first Divergence, found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	generation := retryplan.Generation(p.run)
	for i := range p.added {
		for _, r := range p.records {
			if !p.displacesLocked(&p.added[i], r) {
				continue
			}
			d := Divergence{p.added[i].Name, r.Step.Name, r.ID != retryplan.StepID(p.run.ID, r.Step.Name, generation)}
			if !d.Doubtful {
				return d, true
			}
			if !found {
				first, found = d, true
			}
		}
	}
	return first, found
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
		p.idle = time.AfterFunc(goroutineGrace, p.End)
	}
}

// UseProbe makes the attempt a dry run, unless p is nil. p must be the tracker's log.
func (t *StepTracker) UseProbe(p *Probe) { t.probe, t.history.probe = p, p }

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
	t.order.leave()
	t.probe.noteBlocked()
	<-t.probe.done
	t.order.rejoin()
	return t.abort(ctx, errProbeEnded)
}

// ProbeResult notes that the handler of a dry run has decoded the result of the named step
// into a target. If that was the last one, it aborts the attempt, since the code that follows
// has never been executed.
func (t *StepTracker) ProbeResult(ctx context.Context, name string, target reflect.Type, value []byte) error {
	p := t.probe
	ignored := slices.DeleteFunc(inputfields.For(target).Ignored(value), func(f inputfields.Field) bool { return f.Null })

	p.mu.Lock()
	if r := p.unread[name]; r != nil && len(ignored) > 0 && !p.ended() {
		p.ignored = append(p.ignored, IgnoredResult{r, inputfields.Names(ignored)})
	}
	delete(p.unread, name)
	last := len(p.unreached) == 0 && len(p.unread) == 0
	p.mu.Unlock()
	if last {
		return t.endProbe(ctx)
	}
	return nil
}

// AbortUndecodable is [StepTracker.AbortMismatch] for a result that a dry run cannot decode
// into a target. The error has no values.
func (t *StepTracker) AbortUndecodable(step string, target reflect.Type, err error) error {
	return t.AbortMismatch(fmt.Errorf("step %q has a result that the current code cannot read: %s", step, jsonerr.Describe(err, target)))
}
