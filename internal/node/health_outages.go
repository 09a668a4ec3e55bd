package node

import (
	"time"

	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/store"
)

// lossProblems returns the leader's [diagnosticsCollector.describeLosses], on any node.
func (n *Node) lossProblems() []health.Problem {
	if copied := n.trouble.losses.Load(); copied != nil && !n.Replica.Raft().Leading() {
		return *copied
	}
	return n.diagnostics.describeLosses()
}

// describeLosses reports the runs that wait because a worker was lost. It returns nil on a follower.
func (d *diagnosticsCollector) describeLosses() []health.Problem {
	return append(d.describeQuarantines(), d.describeSilentWorkers()...)
}

// describeSilentWorkers reports the workers for whose return runs are waiting.
func (d *diagnosticsCollector) describeSilentWorkers() (problems []health.Problem) {
	var silent map[uint64]dispatch.SilentWorker
	d.replica.View(func(st *store.State) { silent = d.dispatch.SilentWorkers(st) })
	for _, w := range silent {
		problems = append(problems, health.WorkerSilent.New(w.Name, w.Name, w.For.Round(time.Second), w.Left.Round(time.Second), w.Runs))
	}
	return health.Summarize(problems, health.MoreSilentWorkers)
}

// describeLateResults reports the runs whose late result needs an operator.
func (d *diagnosticsCollector) describeLateResults() (problems []health.Problem) {
	_, now := d.replica.Now()
	for _, n := range d.replica.Meta().Kept {
		var p health.Problem
		switch subject := n.Run.String(); {
		case n.Until <= now: // an idle cluster applies no entry that would remove it
			continue
		case !n.Workflow.IsZero():
			p = health.LateStep.New(subject, n.Run, n.Task, n.Workflow)
		case n.Outcome == store.OutcomeSucceeded:
			p = health.LateSuccess.New(subject, n.Run, n.Task)
		case n.Outcome == store.OutcomeCanceled:
			p = health.LateReturn.New(subject, n.Run, n.Task)
		default:
			p = health.LateFailure.New(subject, n.Run, n.Task)
		}
		problems = append(problems, p)
	}
	return health.Summarize(problems, health.MoreLateResults)
}
