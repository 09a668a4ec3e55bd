package dispatch

import (
	"cmp"
	"maps"
	"slices"

	"github.com/escapement-go/scheduler/internal/format"
	"github.com/escapement-go/scheduler/store"
)

// A crashJudge gathers the facts of each [processLoss], and keeps its verdicts while the
// leases end, which may take several entries. Unlike the rest of the dispatcher it is not
// derived from the state: a new leader judges the remaining leases in isolation.
type crashJudge struct {
	detachedAt map[uint64]int64                   // elapsed ns, by session
	verdicts   map[uint64]map[uint64]crashVerdict // by session and fencing token
	nodeLosses map[string]nodeLoss                // the latest, by task
}

// A nodeLoss is the loss of a cluster member's process with runs of some task.
type nodeLoss struct {
	node string
	at   int64 // elapsed ns
}

func newCrashJudge() crashJudge {
	return crashJudge{make(map[uint64]int64), make(map[uint64]map[uint64]crashVerdict), make(map[string]nodeLoss)}
}

// forget deletes the record of a session that was deleted or has reconnected.
func (j *crashJudge) forget(session uint64) {
	delete(j.detachedAt, session)
	delete(j.verdicts, session)
}

// verdictFor returns the verdict for run, whose lease is to be revoked.
func (r *leaseTracker) verdictFor(e *logEntryBuilder, run *store.Run) crashVerdict {
	ses, _ := e.st.Session(run.Session)
	if !format.CrashIsolation.Open(e.st) || ses.Stops {
		return crashVerdict{}
	}
	j := &r.judge
	if j.verdicts[run.Session] == nil {
		j.verdicts[run.Session] = r.describeLoss(e, run.Session).judge(e.elapsed)
	}
	return j.verdicts[run.Session][run.Fence]
}

func (r *leaseTracker) describeLoss(e *logEntryBuilder, session uint64) *processLoss {
	j, node := &r.judge, r.nodeOf(session)
	loss := &processLoss{
		at:     cmp.Or(j.detachedAt[session], e.elapsed),
		blamed: func(task string) bool { return r.ready.index.crashing.blames(task) },
	}
	elsewhere := make(map[string]bool) // tasks with runs on other lost nodes
	for id, l := range r.leases {
		if l.fence == 0 || l.place != store.PlaceHeld || l.spec.Task == store.Locks || r.workers[l.session] != nil {
			continue
		}
		if l.session != session {
			other := r.nodeOf(l.session)
			elsewhere[l.spec.Task] = elsewhere[l.spec.Task] || other != "" && other != node
		} else if run := e.st.LiveRun(id); run != nil && run.Fence == l.fence {
			loss.runs = append(loss.runs, run)
		}
	}
	slices.SortFunc(loss.runs, func(a, b *store.Run) int { return a.ID.Compare(b.ID) })

	maps.DeleteFunc(j.nodeLosses, func(_ string, l nodeLoss) bool { return e.elapsed-l.at > int64(r.cfg.LostAfter) })
	for _, run := range loss.runs {
		if task := run.Spec.Task; node != "" {
			last, ok := j.nodeLosses[task]
			elsewhere[task] = elsewhere[task] || ok && last.node != node
			j.nodeLosses[task] = nodeLoss{node, e.elapsed}
		}
	}
	loss.widespread = func(task string) bool { return node != "" && elsewhere[task] }
	return loss
}

// nodeOf returns the cluster member that opened a session, or "" for a remote worker.
func (r *leaseTracker) nodeOf(session uint64) string {
	if ses := r.sessions[session]; ses != nil && !ses.Worker {
		return ses.Node
	}
	return ""
}
