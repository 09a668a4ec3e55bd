package workflow

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/escapement-go/scheduler/internal/spawn"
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
	latest  *store.Run   // the last of them that a replay declares, other than cleanup; may be nil
	done    chan struct{}
	end     func()
	tracker atomic.Pointer[StepTracker]

	mu          sync.Mutex
	unreached   map[store.RunID]*store.Run // the records that a replay should declare
	unread      map[string]*store.Run      // by name: the records with a result that it may read
	overlay     map[store.RunID]*store.Run
	added       []addedStep
	inputs      map[store.RunID]workFingerprint // of unreached; nil until a task step is added
	reached     []string
	addedBefore map[store.RunID]int // by record: the length of added when the handler declared it
	read        ReadTypes
	stalled     bool        // at the end, a goroutine was blocked other than in a wait
	idle        *time.Timer // ends the replay of a handler with several goroutines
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
		addedBefore: make(map[store.RunID]int),
		read:        ReadTypes{Results: make(map[uint32]reflect.Type), Errors: make(map[string]reflect.Type)},
	}
	p.end = sync.OnceFunc(func() { close(p.done) })
	for _, r := range records {
		p.overlay[r.ID] = r
		if !isDeclared(r) {
			continue
		}
		if r.Step.When == store.StepNow {
			p.latest = r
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
	if p.unreached[r.ID] != nil {
		p.addedBefore[r.ID] = len(p.added)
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
		t.work.enabled = false
		p.tracker.Store(t)
	}
}

// Probed reports whether the attempt is a dry run.
func (t *StepTracker) Probed() bool { return t.probe != nil }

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
