package dispatch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// Workers are being lost if there were frequentLosses within RecentLossPeriod.
const (
	RecentLossPeriod = 15 * time.Minute
	frequentLosses   = 3
)

// RecentLosses returns the number of processes lost, with no run as the cause, in the
// [RecentLossPeriod] before now (elapsed ns), and whether that is frequent. Simultaneous
// losses, as in a power failure, are one event. h may be nil.
func RecentLosses(h *store.LossHistory, now int64) (lost int, frequent bool) {
	if h == nil {
		return 0, false
	}
	recent := slices.DeleteFunc(slices.Clone(h.Recent), func(at int64) bool { return now-at > int64(RecentLossPeriod) })
	slices.Sort(recent)
	events := 0
	var last int64
	for _, at := range recent {
		if events == 0 || at-last >= lossPrecision {
			events++
			last = at
		}
	}
	return len(recent), events >= frequentLosses
}

// A lossTracker gathers the facts of each [processLoss], and keeps its verdicts while the
// leases end, which may take several entries. It is not derived from the state, so a new
// leader judges the remaining leases separately.
type lossTracker struct {
	tracker *leaseTracker
	absent  map[uint64]*absentWorker // by session
}

// An absentWorker is a session whose worker is not attached.
type absentWorker struct {
	since    int64                   // elapsed ns
	due      int64                   // when it counts as lost, elapsed ns
	verdicts map[uint64]crashVerdict // by fencing token; nil until it is judged
}

// lead starts a term, in which the workers that have not attached yet are absent.
func (t *lossTracker) lead(st *store.State, elapsed int64) {
	clear(t.absent)
	for ses := range st.Sessions() {
		if t.tracker.workers[ses.ID] == nil && ses.Site == nil {
			t.leave(&ses, elapsed)
		}
	}
}

// leave records that a session was closed or lost its connection.
func (t *lossTracker) leave(ses *store.Session, elapsed int64) *absentWorker {
	a := t.absent[ses.ID]
	if a == nil {
		a = &absentWorker{since: elapsed, due: elapsed + t.tracker.lostAfter(ses)}
		t.absent[ses.ID] = a
	}
	if ses.Ended {
		a.due = elapsed
	}
	return a
}

// judgeDue judges the workers that did not return in time. Those without leases count too,
// because they show that workers are lost whatever they execute.
func (t *lossTracker) judgeDue(e *logEntryBuilder) {
	var due []uint64
	for session, a := range t.absent {
		if a.verdicts == nil && a.due <= e.elapsed {
			due = append(due, session)
		}
	}
	slices.Sort(due)
	for _, session := range due {
		t.verdicts(e, session)
	}
}

// sleep returns the time until a worker counts as lost, capped at limit. Both are in ns.
func (t *lossTracker) sleep(elapsed, limit int64) int64 {
	for _, a := range t.absent {
		if a.verdicts == nil {
			limit = min(limit, a.due-elapsed)
		}
	}
	return limit
}

// verdicts returns the verdicts for a lost session's leases. The first call adds the loss to e.
func (t *lossTracker) verdicts(e *logEntryBuilder, session uint64) map[uint64]crashVerdict {
	ses, found := e.st.Session(session)
	if !found {
		delete(t.absent, session)
		return nil
	}
	a := t.leave(&ses, e.elapsed)
	if a.verdicts != nil {
		return a.verdicts
	}
	a.verdicts = make(map[uint64]crashVerdict)
	if ses.Stops || t.tracker.cfg.NoIsolation || !format.CrashIsolation.Open(e.st) {
		return a.verdicts
	}

	verdicts, lose := t.describe(e, &ses, a.since).judge()
	a.verdicts = verdicts
	switch {
	case !format.Quarantine.Open(e.st): // no test can be stored, so charge only a run that was alone
		for fence, v := range verdicts {
			v.quarantine = nil
			if len(verdicts) == 1 || v.suspicion.Shared > maxTrials {
				v.suspicion.Shared = max(v.suspicion.Shared, 1) - 1
			}
			verdicts[fence] = v
		}
	case !ses.Lost && len(ses.Tasks) > 0:
		e.add(store.Command{Kind: store.KindLoseSession, Lose: lose})
	}
	return verdicts
}

// describe gathers the facts about a process that was last in contact at the given time.
func (t *lossTracker) describe(e *logEntryBuilder, ses *store.Session, at int64) *processLoss {
	history := e.st.Meta().Losses
	p := &processLoss{session: ses.ID, at: at, now: e.elapsed, survivors: len(t.tracker.workers)}
	if history != nil {
		p.unexplained = history.Unexplained
		p.recent, p.frequent = RecentLosses(history, e.elapsed)
	}
	if format.Acquittal.Open(e.st) {
		p.process = processOf(ses)
	}
	if ses.Exit != nil {
		p.exit = *ses.Exit
	}
	if p.exit.Lived > 0 {
		p.at = min(at, ses.Opened+p.exit.Lived)
	}

	runs, survived := t.leasesOf(e, ses.ID)
	byTask := make(map[string]*observation)
	for _, r := range runs {
		task := r.Spec.Task
		p.runs = append(p.runs, t.observe(p, ses, r, r.Quarantine()))
		if trial := r.Suspicion(); t.tracker.ready.index.crashing.isHeld(task) {
			if trial.Fence == r.Fence && p.at <= trial.TrialEnd() {
				p.probe = r
			}
			continue
		}

		record := history.Task(task)
		record.Task = task
		if byTask[task] == nil && (record.Suspect || countsAgainstTask(r)) {
			byTask[task] = t.observe(p, ses, r, record)
		}
	}

	for _, task := range slices.Sorted(maps.Keys(byTask)) {
		o := byTask[task]
		if survived[task] > max(o.age, minPause) { // another process outlived it with the task
			o.record = store.Quarantine{Task: task}
		}
		p.tasks = append(p.tasks, o)
	}
	return p
}

// leasesOf returns a session's runs in order of ID, and by task the age (ns) of the oldest
// attempt on the attached workers.
func (t *lossTracker) leasesOf(e *logEntryBuilder, session uint64) (runs []*store.Run, survived map[string]int64) {
	survived = make(map[string]int64)
	for id, l := range t.tracker.leases {
		switch {
		case l.fence == 0 || l.spec.Task == store.Locks:
		case l.session == session:
			if r := e.st.LiveRun(id); r != nil && r.Fence == l.fence {
				runs = append(runs, r)
			}
		case t.tracker.workers[l.session] != nil && t.tracker.workers[l.session].capabilities.Site == nil:
			survived[l.spec.Task] = max(survived[l.spec.Task], e.elapsed-l.since)
		}
	}
	slices.SortFunc(runs, func(a, b *store.Run) int { return a.ID.Compare(b.ID) })
	return runs, survived
}

// countsAgainstTask reports whether the loss of r suggests that any run of its task is fatal.
// A handler that waits for a step counts too, since its other goroutines keep running.
func countsAgainstTask(r *store.Run) bool {
	if r.More != nil && r.More.Progress != nil {
		if p := r.More.Progress; p.Fence == r.Fence && p.Sum != p.StartSum {
			return false
		}
	}
	return !r.Quarantine().Suspect
}

// observe measures the attempt and the control of the run or task with the given record.
func (t *lossTracker) observe(p *processLoss, ses *store.Session, r *store.Run, record store.Quarantine) *observation {
	started := max(cmp.Or(record.Since, t.tracker.leases[r.ID].since), ses.Opened)
	o := &observation{run: r, record: record, age: max(p.at-started, 0)}
	if !record.Suspect {
		return o
	}

	survived := func(s *store.Session) int64 { return max(started-max(s.Opened, record.At), 0) }
	o.localControl = survived(ses)
	o.control = o.localControl
	needs := &workerRequirements{labels: r.Spec.Labels, uses: r.Spec.Uses}
	for _, w := range t.tracker.ready.index.eligible(r.Spec.Task, needs, false) {
		o.control += survived(w.capabilities)
	}
	return o
}
