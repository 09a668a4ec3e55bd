package dispatch

import (
	"cmp"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// A quarantineIndex lists the unfinished runs that have a [store.Quarantine], and
// some that have just been cleared.
type quarantineIndex struct {
	runs  map[store.RunID]bool
	stale bool // records or workers have changed since acquit
}

func (x *quarantineIndex) reset() {
	x.runs = make(map[store.RunID]bool)
	x.stale = true
}

// track updates the index with the latest record of a run.
func (x *quarantineIndex) track(r *store.Run) {
	switch {
	case r.More != nil && r.More.Quarantine != nil && !r.State.Final():
		x.runs[r.ID] = true
	case len(x.runs) > 0:
		delete(x.runs, r.ID)
	}
}

// processOf identifies the process of a session. A node has one session for life, while a
// remote worker opens another after a long absence.
func processOf(ses *store.Session) uint64 { return cmp.Or(ses.Process, ses.ID) }

// acquit clears the runs and tasks whose latest loss was that of a process that is attached
// again. The verdict cannot wait for that, because a process that crashed never returns.
func (x *quarantineIndex) acquit(e *logEntryBuilder, workers []*workerState) {
	if !x.stale {
		return
	}
	x.stale = false

	lostWith := make(map[uint64][]store.RunID) // by process
	if h := e.st.Meta().Losses; h != nil {
		for _, q := range h.Tasks {
			lostWith[q.Process] = nil
		}
	}
	for id := range x.runs {
		if r := e.st.LiveRun(id); r != nil {
			process := r.Quarantine().Process
			lostWith[process] = append(lostWith[process], id)
		}
	}
	delete(lostWith, 0)

	for _, w := range workers {
		process := processOf(w.capabilities)
		if runs, found := lostWith[process]; found {
			slices.SortFunc(runs, store.RunID.Compare)
			runs = runs[:min(len(runs), maxOrphans.Get())] // the next entry continues
			e.add(store.Command{Kind: store.KindAcquit, Acquit: &store.Acquit{Process: process, Runs: runs}})
		}
	}
}

// A QuarantinedTask is a task with runs that crash isolation withholds without proof.
type QuarantinedTask struct {
	Task string
	Run  store.RunID // the oldest suspect; zero if only the task is one
}

// QuarantinedTasks returns the tasks, sorted by name, that are paused as suspects, or have a
// suspect that is paused or waits for its trial. It returns nil on a follower. The caller
// holds the state's read lock.
func (d *Dispatcher) QuarantinedTasks(st *store.State) (tasks []QuarantinedTask) {
	now := d.cfg.now()
	d.mu.Lock()
	defer d.unlockQuery()
	if !d.leading {
		return nil
	}

	oldest := make(map[string]store.RunID)
	for task, r := range d.index.crashing.byTask {
		if r.until > now.elapsed {
			oldest[task] = store.RunID{}
		}
	}
	for id := range d.quarantines.runs {
		r := st.LiveRun(id)
		if r == nil || !d.ready.withholdsSuspect(r, now) {
			continue
		}
		if known := oldest[r.Spec.Task]; known.IsZero() || id.Compare(known) < 0 {
			oldest[r.Spec.Task] = id
		}
	}

	for _, task := range slices.Sorted(maps.Keys(oldest)) {
		if !d.index.crashing.byTask[task].guilty {
			tasks = append(tasks, QuarantinedTask{task, oldest[task]})
		}
	}
	return tasks
}

func (b *readyQueue) withholdsSuspect(r *store.Run, now clockReading) bool {
	q := r.Quarantine()
	if !q.Suspect || r.State != store.Scheduled || r.Due == store.Never {
		return false
	}
	if now.until(r) > 0 {
		return now.elapsed < q.At+q.Pause
	}
	l := b.inputOf(r, now)
	return l.awaitsIsolation()
}
