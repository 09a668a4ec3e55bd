package dispatch

import (
	"slices"
	"time"

	"github.com/escapement-go/scheduler/store"
)

const (
	// maxTrialWindow limits how long (ns) a trial keeps other runs from its worker.
	maxTrialWindow = int64(time.Hour)

	// maxClosed limits how long (ns) a run's last trial has its worker to itself.
	maxClosed = int64(10 * time.Minute)

	// confineFor is the duration (ns) of confinement after several nodes were lost with
	// runs of their task. The cause may be a power failure, so they are not yet suspects.
	confineFor = int64(time.Minute)

	// maxSharedCrashes ends the restarts of runs that are never separated. Halving a
	// worker's runs takes far fewer.
	maxSharedCrashes = 20
)

// A processLoss describes a worker process that was lost while it held leases.
type processLoss struct {
	runs []*store.Run // those that were not waiting, sorted by ID
	at   int64        // when the process was last in contact, elapsed ns

	blamed     func(task string) bool // the task has recently crashed a process
	widespread func(task string) bool // another node was just lost with runs of the task
}

// A crashVerdict is the effect of a [processLoss] on one of its runs; see [store.EndLease].
type crashVerdict struct {
	suspicion *store.Suspicion
	blame     store.Blame
}

// A cohortID identifies the suspects that are tried together.
type cohortID struct {
	task  string
	group uint64
}

func cohortOf(r *store.Run) cohortID { return cohortID{r.Spec.Task, r.Suspicion().Group} }

// fragile reports whether runs with these options fail when their process is lost.
func fragile(spec *store.Spec) bool { return spec.AtMostOnce || spec.CrashBudget() == 1 }

func onTrial(r *store.Run) bool { return r.Fence != 0 && r.Suspicion().Fence == r.Fence }

// onLastTrial reports whether a further crash of its own would fail a suspect.
func onLastTrial(r *store.Run) bool {
	return r.Crashes > 0 && r.Spec.LastChance(r.Crashes-r.Suspicion().Shared)
}

// judge returns the verdict for each run, by fencing token. now is in elapsed ns.
//
// A first loss is taken for a machine failure. A run that is lost again becomes a suspect,
// and is charged only if nothing else in the process could have been the cause. Suspects
// are separated by task, and then by halves.
func (p *processLoss) judge(now int64) map[uint64]crashVerdict {
	culprits := p.culprits()
	groups := p.halve()
	verdicts, blamed := make(map[uint64]crashVerdict, len(p.runs)), make(map[string]bool)
	for _, r := range p.runs {
		var v crashVerdict
		culprit := slices.Contains(culprits, r)
		// Another run on the worker may have been new and fatal. So a suspect fails, and a
		// task is first named, only if there was none or the worker could not stay closed.
		certain := culprit && (len(culprits) == len(p.runs) || p.at > r.Suspicion().Since+maxClosed)
		charged := culprit && len(culprits) == 1 && (certain || !onLastTrial(r))
		named := certain || culprit && p.blamed(r.Spec.Task)
		switch {
		case blamed[r.Spec.Task]:
		case named && charged:
			v.blame = store.BlameRun
		case named:
			v.blame = store.BlameTask
		case fragile(r.Spec):
			v.blame = store.BlamePossible
		}
		blamed[r.Spec.Task] = blamed[r.Spec.Task] || v.blame != 0

		switch {
		case fragile(r.Spec) && onTrial(r): // the run fails, and its task inherits the window
			v.suspicion = &store.Suspicion{Window: p.suspect(r, 0, true).Window}
		case fragile(r.Spec):
		case r.Crashes > 0 || onTrial(r):
			v.suspicion = p.suspect(r, groups[r.ID], charged)
		case p.widespread(r.Spec.Task):
			v.suspicion = &store.Suspicion{Confined: now + confineFor}
		}
		verdicts[r.Fence] = v
	}
	return verdicts
}

// culprits returns the runs of one cohort if only they can have caused the loss. Runs
// without a history are not considered: each crash would otherwise have new candidates.
func (p *processLoss) culprits() (tried []*store.Run) {
	if len(p.runs) == 1 && p.runs[0].Crashes > 0 {
		return p.runs
	}
	for _, r := range p.runs {
		switch {
		case onTrial(r) && (len(tried) == 0 || cohortOf(r) == cohortOf(tried[0])):
			tried = append(tried, r)
		case onTrial(r), r.Crashes > 0, fragile(r.Spec), p.blamed(r.Spec.Task):
			return nil
		}
	}
	return tried
}

// halve returns each repeatedly lost run's group for its next trial.
func (p *processLoss) halve() map[store.RunID]uint64 {
	cohorts := make(map[cohortID][]*store.Run)
	for _, r := range p.runs {
		if !fragile(r.Spec) && (r.Crashes > 0 || onTrial(r)) {
			cohorts[cohortOf(r)] = append(cohorts[cohortOf(r)], r)
		}
	}

	groups := make(map[store.RunID]uint64)
	for id, runs := range cohorts {
		split := len(runs) > 1 && (len(cohorts) == 1 || slices.ContainsFunc(runs, onTrial))
		for i, r := range runs {
			switch half := len(runs) / 2; {
			case !split:
				groups[r.ID] = id.group
			case i < half: // a fencing token is unique
				groups[r.ID] = runs[0].Fence
			default:
				groups[r.ID] = runs[half].Fence
			}
		}
	}
	return groups
}

// suspect returns the new record of r, which was lost before or was a probe.
func (p *processLoss) suspect(r *store.Run, group uint64, charged bool) *store.Suspicion {
	was := r.Suspicion()
	next := &store.Suspicion{Shared: was.Shared, Suspect: true, Group: group, Window: was.Window}
	if !charged && r.Crashes > 0 && was.Shared < maxSharedCrashes {
		next.Shared++
	}
	if onTrial(r) {
		if next.Struck = p.at <= was.TrialEnd(); !next.Struck { // the next window must cover the crash
			next.Window = min(2*(p.at-was.Since), maxTrialWindow)
		}
	}
	return next
}
