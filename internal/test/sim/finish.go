package sim

import (
	"bytes"
	"context"
	"errors"
	"math"
	"time"

	"github.com/hashicorp/raft"

	"github.com/escapement-go/scheduler"
	"github.com/escapement-go/scheduler/internal/clock"
	"github.com/escapement-go/scheduler/store"
)

// Timeouts for finishing the remaining runs and for shutting down an idle node.
const (
	drainTimeout    = 10 * time.Minute // a queue may serialize 30-second runs
	shutdownTimeout = 5 * time.Second
)

// finish drains and stops the cluster and collects its history.
func (w *simulation) finish(ctx context.Context, stable, end time.Time) {
	for _, n := range w.nodes {
		l := n.current()
		if l == nil {
			w.rec.failf(n.id, "node is not running after fault injection ended")
			continue
		}
		w.stopClients(l)
	}

	if leader := w.leader(); leader == nil {
		w.rec.failf("", "no leader after fault injection ended")
	} else {
		w.drain(ctx, leader.current())
	}

	for _, n := range w.nodes {
		if w.impaired(n) || len(w.nodes) > 1 && !w.votes(n) {
			w.rec.failf(n.id, "node is not a voter after fault injection ended")
		}
	}

	index := w.awaitConvergence(ctx)
	w.sample()
	w.openHistoricalViews(ctx)
	for _, n := range w.nodes {
		took, err := w.shutdown(n, time.Minute) //nolint:contextcheck // a process has its own context
		if took > shutdownTimeout {
			w.rec.failf(n.id, "node took %v to shut down", took)
		}
		if err != nil {
			w.rec.failf(n.id, "shutdown while idle: %v", err)
		}
	}

	w.history = w.collect(index, stable, end) //nolint:contextcheck // the owning processes have exited
}

// drain pauses all schedules and waits for every run to finish.
func (w *simulation) drain(ctx context.Context, l *nodeProcess) {
	within, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	w.pauseAll(within, l)
	if err := l.s.ResumeQueue(within, narrow); err != nil && !w.o.Overload { // that workload has no such queue
		w.rec.failf(l.node.id, "resume queue: %v", err)
	}
	for _, name := range []string{breakerQueue, weightedQueue} {
		if err := l.s.SetQueue(within, name, scheduler.Queue{}); err != nil { // resets the circuit breakers
			w.rec.failf(l.node.id, "set queue: %v", err)
		}
	}
	if err := l.s.ResumeTenant(within, bronze); err != nil && !errors.Is(err, scheduler.ErrNotFound) {
		w.rec.failf(l.node.id, "resume tenant: %v", err)
	}
	w.cancelFarFuture(within, l)
	w.resumeAll(within, l)
	for {
		stats, err := l.s.Stats(within)
		if err != nil {
			w.rec.failf(l.node.id, "stats: %v", err)
			return
		}
		if stats.Live == 0 {
			return
		}
		if !clock.Sleep(within, 100*time.Millisecond) {
			break
		}
		w.pauseAll(within, l) // a delayed call may have resumed one
		w.resumeAll(within, l)
	}

	for r, err := range l.s.Runs(ctx, scheduler.RunFilter{States: liveStates}) {
		if err != nil {
			break
		}
		e, err := l.s.Explain(ctx, r.ID)
		w.rec.failf(l.node.id, "run %v is unfinished: %s (%v)", r.ID, e.Reason, err)
	}
}

func (w *simulation) pauseAll(ctx context.Context, l *nodeProcess) {
	for sc, err := range l.s.Schedules(ctx) {
		if err == nil && !sc.Paused {
			err = l.s.PauseSchedule(ctx, sc.ID)
		}
		if err != nil && ctx.Err() == nil && !errors.Is(err, scheduler.ErrNotFound) { // a delayed call may have deleted it
			w.rec.failf(l.node.id, "pause schedule: %v", err)
		}
	}
}

func (w *simulation) resumeAll(ctx context.Context, l *nodeProcess) {
	c := &workloadClient{proc: l}
	for r, err := range l.s.Runs(ctx, scheduler.RunFilter{States: liveStates}) {
		if err == nil && r.Paused {
			c.do(ClientCall{Op: OpResumeRun, Runs: stored(r.ID)}, func() error { return l.s.ResumeRun(ctx, r.ID) })
		}
	}
}

var liveStates = []scheduler.RunState{scheduler.Scheduled, scheduler.Ready, scheduler.Assigned, scheduler.Running, scheduler.Blocked}

// cancelFarFuture cancels runs that are due too late for the simulation to wait for
// them. They were enqueued while a node's clock was far ahead.
func (w *simulation) cancelFarFuture(ctx context.Context, l *nodeProcess) {
	c := &workloadClient{proc: l}
	for r, err := range l.s.Runs(ctx, scheduler.RunFilter{States: []scheduler.RunState{scheduler.Scheduled, scheduler.Assigned}}) {
		if err == nil && time.Until(r.Due) > drainTimeout/2 {
			c.do(ClientCall{Op: OpCancel, Runs: stored(r.ID)}, func() error { return l.s.Cancel(ctx, r.ID) })
		}
	}
}

// awaitConvergence waits until all nodes have applied the same index and returns it.
func (w *simulation) awaitConvergence(ctx context.Context) (index uint64) {
	for range 100 {
		low, high := uint64(math.MaxUint64), uint64(0)
		for _, n := range w.nodes {
			if l := n.current(); l != nil {
				at := w.o.ClusterNode(l.s).Status().Applied
				low, high = min(low, at), max(high, at)
			}
		}
		if index = high; low == high {
			return index
		}
		clock.Sleep(ctx, 100*time.Millisecond)
	}
	w.rec.failf("", "nodes did not converge; highest index is %d", index)
	return index
}

func (w *simulation) collect(index uint64, stable, end time.Time) *History {
	h := &History{
		Calls: w.rec.calls, HandlerEvents: w.rec.handlerEvents, Samples: w.rec.samples, Health: w.rec.health, GateReports: w.rec.gateReports, Plans: plans(), Stable: stable, End: end,
		Clocks: make(map[string][]ClockOffsetAndDrift), Stores: make(map[string]FinalDiskContents), Keep: w.o.Keep,
	}

	archives := make(map[string]map[uint64]raft.Log)
	for _, n := range w.nodes {
		h.Nodes = append(h.Nodes, n.id)
		h.Clocks[n.id] = n.clock.Settings()
		archives[n.id] = n.disk.Archive()
		st, err := n.disk.stores()
		if err != nil {
			w.rec.failf(n.id, "%v", err)
		}
		h.Stores[n.id] = st
		index = max(index, st.Index) // a shutdown adds entries too
	}

	for i := uint64(1); i <= index; i++ {
		e, ok := w.entry(i, archives)
		if !ok {
			w.rec.failf("", "entry %d is missing on all nodes", i)
			return nil
		}
		h.Log = append(h.Log, e)
	}
	return h
}

// entry returns a Raft log entry after checking that all nodes' copies match.
func (w *simulation) entry(index uint64, archives map[string]map[uint64]raft.Log) (e CommittedEntry, found bool) {
	var first raft.Log
	for _, n := range w.nodes {
		s, ok := archives[n.id][index]
		if !ok {
			continue
		}
		if found && (s.Term != first.Term || s.Type != first.Type || !bytes.Equal(s.Data, first.Data)) {
			w.rec.failf(n.id, "entry %d differs between nodes: terms %d and %d", index, s.Term, first.Term)
		}
		first, found = s, true
	}

	e.Index, e.Term = index, first.Term
	for _, n := range w.nodes { // including wiped nodes
		if at, ok := n.disk.written(raftEntryID{index, e.Term}); ok && (e.At.IsZero() || at.Before(e.At)) {
			e.At, e.Leader = at, n.id
		}
	}

	switch first.Type {
	case raft.LogCommand:
		e.Data = first.Data
	case raft.LogConfiguration:
		e.Config = true
	default:
	}
	return e, found
}

// stores reads the finished runs and the schedule ticks stored on the disk.
func (d *Disk) stores() (FinalDiskContents, error) {
	st := FinalDiskContents{Runs: make(map[store.RunID]*store.Run)}
	img, err := d.state.Image()
	if err != nil {
		return st, err
	}
	st.Index, st.Dropped = img.Meta.Index, img.Meta.Dropped > 0
	for r, err := range d.state.Runs(context.Background(), &store.Query{States: store.Final}) {
		if err != nil {
			return st, err
		}
		st.Runs[r.ID] = r
	}
	for number := uint64(1); number <= img.Meta.Schedule; number++ {
		for t, err := range d.state.Ticks(number, 0, math.MaxInt64, false) {
			if err != nil {
				return st, err
			}
			st.Ticks = append(st.Ticks, *t)
		}
	}
	return st, nil
}
