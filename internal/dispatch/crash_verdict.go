package dispatch

import (
	"slices"

	"github.com/escapement-go/scheduler/store"
)

// The number of consecutive losses that makes a suspect.
const (
	suspectRunAfter         = 2 // one more while workers are being lost
	suspectFragileTaskAfter = 3
	suspectTaskAfter        = 5
	suspectReturningAfter   = 20 // a task of which some handlers return
)

const (
	// trialsToConvict is the least number of lost trials behind any blame.
	trialsToConvict = 2

	// These end a run that never finishes, although nothing is proven against it.
	maxTrials = 20
	maxLosses = 100
)

// A processLoss describes a worker process that was lost. Crash isolation finds a poison
// run or task by a controlled experiment:
//
//  1. If the process left evidence of the cause, that decides. Otherwise nobody is charged.
//  2. A run or task that is lost repeatedly is a suspect, and is quarantined for a pause.
//  3. The pause is the control: it shows whether processes survive without the suspect.
//  4. Its next attempt is a trial, beside ordinary runs but apart from other suspects.
//  5. A trial that is lost after a good control reproduces the crash, and clears the other
//     runs of the process. Suspects that shared the trial are bisected.
//  6. A suspect is guilty once [coincidence] is implausible at the background rate of losses.
//
// A process that attaches again was not lost after all; see [quarantineIndex.acquit].
//
// Rejected alternative: giving a suspect a worker of its own. That stops healthy work, and
// proves nothing, because a machine can fail under a single run too.
type processLoss struct {
	session uint64
	process uint64 // see [processOf]; 0 if the format level cannot store it
	at, now int64  // of the loss and of the verdict, elapsed ns

	runs  []*observation // sorted by ID
	tasks []*observation // sorted by name

	exit        store.ProcessExit
	unexplained uint64     // [store.LossHistory].Unexplained before this loss
	recent      int        // see [RecentLosses]
	frequent    bool       // workers were already being lost
	survivors   int        // attached workers
	probe       *store.Run // of a held task, if it was lost within its window
}

// A crashVerdict is the effect of a [processLoss] on one of its runs; see [store.EndLease].
// The zero value charges the run.
type crashVerdict struct {
	suspicion  *store.Suspicion
	quarantine *store.Quarantine
	blame      store.Blame
}

// fragile reports whether runs with these options fail when their process is lost.
func fragile(spec *store.Spec) bool { return spec.AtMostOnce || spec.CrashBudget() == 1 }

// judge updates the records of p's observations. It returns the verdict for each run, by
// fencing token, and the command that records the loss.
func (p *processLoss) judge() (map[uint64]crashVerdict, *store.LoseSession) {
	lose := &store.LoseSession{ID: p.session, At: p.at, Explained: p.hasKnownCause()}
	var culprit *store.Run
	var blame store.Blame
	if !p.hasKnownCause() {
		culprit, blame = p.evaluateTrial(lose)
	}

	verdicts := make(map[uint64]crashVerdict, len(p.runs))
	for _, o := range p.runs {
		v := crashVerdict{suspicion: &store.Suspicion{Shared: o.run.Suspicion().Shared + 1}}
		if o.run == culprit {
			v.blame = blame
			v.suspicion.Window = min(2*o.age, maxWindow)
		}
		if v.blame == store.BlameRun || p.exhausts(o) {
			v.suspicion.Shared = 0
		}
		if !fragile(o.run.Spec) && (o.record.Losses > 0 || o.record.Suspect) {
			v.quarantine = &o.record
		}
		verdicts[o.run.Fence] = v
	}
	return verdicts, lose
}

// hasKnownCause reports whether the process named the task that crashed it. A reboot explains
// nothing, since some platforms answer an out-of-memory kill with one.
func (p *processLoss) hasKnownCause() bool { return p.exit.Task != "" }

// exhausts reports whether a run fails with this loss although it is not blamed. Its limit of
// attempts applies if nothing else in the process can have been the cause.
func (p *processLoss) exhausts(o *observation) bool {
	r := o.run
	losses := r.Crashes + 1
	cleared := p.hasKnownCause() || p.exit.Cause == store.ExitCrash
	alone := len(p.runs) == 1 && !cleared
	hopeless := o.record.Trials >= maxTrials || losses >= maxLosses
	return fragile(r.Spec) || hopeless || alone && losses >= r.Spec.Retry.Attempts
}

// evaluateTrial records a loss of unknown cause, and returns the run to blame, if any.
func (p *processLoss) evaluateTrial(lose *store.LoseSession) (*store.Run, store.Blame) {
	all := slices.Concat(p.runs, p.tasks)
	tried := slices.DeleteFunc(slices.Clone(all), func(o *observation) bool { return !o.onTrial() })
	triedRuns := slices.DeleteFunc(slices.Clone(tried), (*observation).ofTask)
	reproduced := p.reproduces(tried)
	narrowing := slices.ContainsFunc(triedRuns, p.narrows)

	ambiguous := !reproduced
	for _, o := range all {
		switch {
		case !reproduced || o.onTrial():
			p.count(o, reproduced)
		case o.ofTask():
		case o.repeats() && !narrowing: // it may have crashed during another run's trial
			ambiguous = true
			p.count(o, false)
		default: // this loss may have preceded a crash of its own, so the longest age is kept
			o.record = store.Quarantine{Losses: 1, Shortest: o.age, Longest: max(o.age, o.record.Longest), Process: p.process}
		}
	}
	for _, o := range triedRuns {
		o.record.Alone++
		if ambiguous || len(triedRuns) > 1 {
			o.record.Alone = 0
		}
	}

	for _, o := range p.tasks {
		lose.Tasks = append(lose.Tasks, o.record)
	}
	lose.Explained = reproduced
	for _, o := range tried {
		if o.record.Pause > o.record.Longest {
			lose.Cooldown = max(lose.Cooldown, trialWindow(&o.record))
		}
	}
	if !reproduced {
		return nil, 0
	}
	bisect(triedRuns)
	if ambiguous { // among the many runs that the trial of a task lets in, some always repeat
		tried = tried[len(triedRuns):]
	}

	guilty := slices.IndexFunc(tried, p.isGuilty)
	switch {
	case guilty < 0:
		return p.probe, store.BlameTask
	case tried[guilty].record.Alone >= trialsToConvict:
		return tried[guilty].run, store.BlameRun
	}
	return tried[guilty].run, store.BlameTask
}

// reproduces reports whether the loss repeats the crash of exactly one task.
func (p *processLoss) reproduces(tried []*observation) bool {
	suspect := p.probe
	if i := slices.IndexFunc(tried, (*observation).controlled); suspect == nil && i >= 0 {
		suspect = tried[i].run
	}
	return suspect != nil && !slices.ContainsFunc(tried, func(o *observation) bool { return o.run.Spec.Task != suspect.Spec.Task })
}

// narrows reports whether o's trial is a step in the bisection of a proven crash. Such a
// trial cannot fail a run, and it accounts for neighbors that are lost at the same age again.
func (p *processLoss) narrows(o *observation) bool {
	return p.isGuilty(o) && o.repeats() && o.record.Alone+1 < trialsToConvict
}

func (p *processLoss) isGuilty(o *observation) bool {
	return o.record.Trials >= trialsToConvict && p.coincidence(&o.record) < guiltyBelow
}

// coincidence corrects [coincidence] for multiple comparisons: the more processes are lost,
// the more runs become suspects, and the more trials each of them gets.
func (p *processLoss) coincidence(q *store.Quarantine) float64 {
	others := p.lostWithout(q)
	comparisons := float64(1 + max(p.recent-int(q.Losses), int(others)))
	return coincidence(q, others) * comparisons * comparisons
}

// lostWithout returns how many other processes were lost since q's subject became a suspect.
func (p *processLoss) lostWithout(q *store.Quarantine) uint64 {
	return p.unexplained - min(q.Baseline, p.unexplained)
}

// pauseLimit limits a suspect's pause (ns). If a quarter of the other workers are lost during
// each of its trials, a long control would show only that they die without it too.
func (p *processLoss) pauseLimit(q *store.Quarantine) int64 {
	noisy := 4*int(p.lostWithout(q)) >= int(q.Trials)*max(p.survivors, 1)
	if noisy && p.coincidence(q) >= likelyBelow {
		return maxNoisyPause
	}
	return maxPause
}

// count adds the loss to o's record.
func (p *processLoss) count(o *observation, reproduced bool) {
	q := &o.record
	switch {
	case q.Pause == 0: // no test has begun
		q.Longest = o.age
		if q.Suspect || q.Losses+1 >= p.suspectAfter(o) {
			p.quarantine(o)
		}
	case q.Fence == 0: // the attempt predates the quarantine of its task
	case o.ofTask() && (o.localControl < q.Pause/2 || !o.onTrial()):
		// A process died without it or survived with it, and withholding a task is costly.
		*q = store.Quarantine{Task: q.Task}
		return
	default:
		q.Trials++
		q.Control += o.control
		q.Shortest, q.Longest = min(q.Shortest, o.age), max(q.Longest, o.age)
		q.Guard = reproduced || p.coincidence(q) < likelyBelow
		inconclusive := reproduced
		if p.isGuilty(o) { // bisection needs a control too, which a slow restart shortens
			inconclusive = !o.controlled()
		}
		q.Pause = nextPause(q, inconclusive, p.pauseLimit(q))
	}

	if q.Suspect && !reproduced { // its own loss is not part of the background
		q.Baseline++
	}
	q.Losses++
	q.At, q.Process = p.now, p.process
	q.Fence, q.Since = 0, 0
}

func (p *processLoss) suspectAfter(o *observation) uint32 {
	switch {
	case !o.ofTask() && p.frequent:
		return suspectRunAfter + 1
	case !o.ofTask():
		return suspectRunAfter
	case o.record.Returned:
		return suspectReturningAfter
	case fragile(o.run.Spec) && o.run.Place == store.PlaceHeld: // a waiting workflow survives a loss
		return suspectFragileTaskAfter
	}
	return suspectTaskAfter
}

// quarantine makes o a suspect. Earlier attempts are no guide to the time of a crash, since
// the first may have made progress for hours.
func (p *processLoss) quarantine(o *observation) {
	q := &o.record
	q.Suspect = true
	q.Group = p.runs[0].run.Fence // unique to this loss
	q.Guard = !p.frequent && o.age <= maxFirstWindow
	q.Pause = minPause
	q.Baseline = p.unexplained
	q.Shortest = o.age
}

// bisect assigns the halves of each group to separate trials. Groups whose trials overlapped
// stay apart, so that the culprit's group shrinks with every crash.
func bisect(runs []*observation) {
	groups := make(map[uint64][]*observation)
	for _, o := range runs {
		groups[o.record.Group] = append(groups[o.record.Group], o)
	}
	for _, group := range groups {
		middle := len(group) / 2
		for _, half := range [][]*observation{group[:middle], group[middle:]} {
			for _, o := range half {
				o.record.Group = half[0].run.Fence
			}
		}
	}
}
