package node

import (
	"cmp"
	"slices"
	"time"

	"github.com/escapement-go/scheduler/cluster"
	"github.com/escapement-go/scheduler/internal/dispatch"
	"github.com/escapement-go/scheduler/internal/health"
	"github.com/escapement-go/scheduler/internal/schedule/forecast"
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
	return slices.Concat(d.describeQuarantines(), d.describeSilentWorkers(), d.describeSilentSkips())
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

// describeSilentSkips reports the schedules that skip ticks because a disconnected worker
// holds their run. Only that worker could enforce the run's timeout.
func (d *diagnosticsCollector) describeSilentSkips() (problems []health.Problem) {
	seen := 0
	for sc := range cluster.Walk(d.replica.Raft(), (*store.State).Silenced) {
		var run *store.Run
		d.replica.View(func(st *store.State) { run = cmp.Or(st.BlockingStep(sc.Live[0]), st.LiveRun(sc.Live[0])) })
		leased := run != nil && run.State == store.Running && !run.AtSite()
		if leased && d.dispatch.Silence(run.Session) > 0 {
			problems = append(problems, health.SkippedForWorker.New(sc.ID, sc.ID, sc.Skips, run.Worker, run.ID))
		}
		seen++
		if seen == health.MaxListed { // as in describeSkips
			break
		}
	}
	return d.objectives.newGuessFilter().apply(problems)
}

// DescribeSkips explains why sc keeps skipping ticks, as Health does.
func (n *Node) DescribeSkips(sc *store.Schedule) health.Problem {
	skips := forecast.DescribeSkips(sc, n.Runs.BlockingStep(sc))
	return withLosses([]health.Problem{skips}, n.lossProblems())[0]
}

// withLosses appends the result of [Node.lossProblems] to problems. A loss replaces a
// problem of the same kind and subject, because it names the cause.
func withLosses(problems, losses []health.Problem) []health.Problem {
	for _, loss := range losses {
		same := func(p health.Problem) bool { return p.Kind == loss.Kind && p.Subject == loss.Subject }
		if i := slices.IndexFunc(problems, same); i >= 0 {
			problems[i] = loss
		} else {
			problems = append(problems, loss)
		}
	}
	return problems
}

// describeLateResults reports the runs whose late result needs an operator.
func (d *diagnosticsCollector) describeLateResults() (problems []health.Problem) {
	_, now := d.replica.Now()
	for _, n := range d.replica.Meta().Kept {
		if n.Until <= now { // an idle cluster applies no entry that would remove it
			continue
		}
		if !n.Workflow.IsZero() {
			problems = append(problems, health.LateStep.New(n.Run.String(), n.Run, n.Task, n.Workflow))
			continue
		}

		run, err := d.runs.Find(n.Run)
		if err != nil { // its late result must still be reported
			run = &store.Run{State: store.Failed}
		}
		if advice := lateResultAdvice(run, n.Outcome); advice != nil {
			problems = append(problems, advice.New(n.Run.String(), n.Run, n.Task))
		}
	}
	return health.Summarize(problems, health.MoreLateResults)
}

// lateResultAdvice selects the advice that the current state of run allows. It returns nil
// if what an operator did with the run agrees with the late outcome.
func lateResultAdvice(run *store.Run, late store.Outcome) *health.Definition {
	failure := late != store.OutcomeSucceeded && late != store.OutcomeCanceled
	resolved := run.State == store.Succeeded && run.Resolution() != nil
	retried := !resolved && (run.State == store.Succeeded || !run.State.Final())

	switch {
	case resolved && late == store.OutcomeSucceeded, retried && failure:
		return nil
	case resolved:
		return health.LateAfterResolve
	case retried && run.State.Final():
		return health.LateAfterRetry
	case retried:
		return health.LateDuringRetry
	case failure:
		return health.LateFailure
	case late == store.OutcomeCanceled:
		return health.LateReturn
	default:
		return health.LateSuccess
	}
}
