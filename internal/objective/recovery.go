package objective

import (
	"math"
	"slices"
	"time"
)

const (
	// Successes end an incident no sooner than minQuiet after its last miss. This leaves time to
	// send its alert even if the very next run succeeds.
	minQuiet = int64(5 * time.Minute)

	// recovered is the threshold of [logRatio] for the end of an incident with one miss.
	recovered = 5

	// With a tolerance of zero, misses within intermittentSpan of each other are one intermittent
	// fault. It ends after gapsToRecover times the average number of successes between two misses.
	intermittentSpan = int64(6 * time.Hour)
	gapsToRecover    = 7

	// lateEndInterval limits how often late successes end an incident. A task that is always late
	// would otherwise open a new incident for each run.
	lateEndInterval = int64(24 * time.Hour)
)

// close reports whether there is evidence that an incident is over, and if so records its end.
func (j *judge) close(in *Incident) bool {
	line, cleared := j.extent(in)
	over := false
	total := line.sum()
	switch {
	case in.Tenant != 0 && j.Summary.tenant(in.Tenant) == nil && total.overdue == 0: // it was erased, or its runs were canceled
		over = j.Summary.lastMet > in.Opened
	case total.failed+total.overdue+total.late == 0: // repaired, canceled, or reported late
		over = total.repaired > 0 || j.succeededSince(in, line)
	case j.Target.Tolerate == 0:
		over = total.overdue == 0 && j.isQuiet(in) && j.hasStreak()
	default:
		if from, ok := j.healthySince(in, line); ok {
			cleared, over = from, true
		}
	}
	if !over && j.hasCaughtUp(in, line) {
		j.EndedLate, over = j.Now, true
	}

	if over {
		j.recordEnd(cleared)
	}
	return over
}

// Dismiss ends the incidents of v without evidence of recovery. Their misses cannot open another.
func Dismiss(v Verdict, f Facts) Verdict {
	j := newJudge(v, f)
	for _, in := range j.Incidents {
		_, cleared := j.extent(&in)
		j.recordEnd(cleared)
	}
	j.Incidents = nil
	return j.Verdict
}

// extent returns the timeline of an incident, and the first due time after its misses.
func (j *judge) extent(in *Incident) (line timeline, cleared int64) {
	line = j.all
	if in.Tenant != 0 {
		line = j.timeline(in.Tenant)
	}
	line = line.since(in.From)
	if last := line.lastMiss(); last >= 0 {
		return line, line[last].to + 1
	}
	return line, in.From
}

func (j *judge) recordEnd(cleared int64) {
	j.Cleared, j.Closed = max(j.Cleared, cleared), j.Now
	j.Failures, j.Lates = j.Summary.failures, j.Summary.lates
}

// succeededSince reports whether a run of the incident has succeeded since it was opened.
func (j *judge) succeededSince(in *Incident, line timeline) bool {
	if in.Tenant == 0 {
		return j.Summary.LastSuccess > in.Opened
	}
	return line.since(in.Opened).sum().met > 0
}

func (j *judge) isQuiet(in *Incident) bool {
	return j.Now-max(in.Opened, j.Summary.lastMissAt) >= minQuiet
}

// hasCaughtUp reports whether all runs that missed have since succeeded, some of them late. A task
// that runs rarely has no other evidence of recovery until its next run. With a nonzero tolerance,
// a later run must also have succeeded in time.
func (j *judge) hasCaughtUp(in *Incident, line timeline) bool {
	total := line.sum()
	repeated := j.EndedLate != 0 && j.EndedLate < j.Now && in.Opened > j.EndedLate && in.Opened-j.EndedLate < lateEndInterval
	if total.late == 0 || total.failed+total.overdue > 0 || repeated || !j.isQuiet(in) {
		return false
	}
	return j.Target.Tolerate == 0 || line[line.lastMiss()+1:].sum().met > 0
}

// hasStreak reports whether enough runs that were due after the last miss have succeeded in time.
// One is enough, unless successes and misses have alternated.
func (j *judge) hasStreak() bool {
	l, last := j.Summary, j.all.lastMiss()
	if l.lastMet <= l.lastMissAt {
		return false
	}
	if l.lastMet-l.lastMissAt >= intermittentSpan {
		return true
	}

	before := j.all[:last+1].since(j.all[last].to - intermittentSpan)
	mixed := before[slices.IndexFunc(before, func(p period) bool { return p.missed() > 0 }):].sum()
	streak := max(j.all[last+1:].sum().met, 1)
	return mixed.missed() < 2 || streak*(mixed.missed()-1) >= gapsToRecover*mixed.met
}

// healthySince looks for a time since which the runs of an incident's timeline have been within
// the tolerance, and clearly better than before. Undecided runs count as misses.
//
// The worse the incident, the fewer successes are needed: a few end a total outage, but they
// would be no surprise while a third of the runs fail.
func (j *judge) healthySince(in *Incident, line timeline) (from int64, ok bool) {
	tolerate := j.Target.Tolerate
	for _, end := range line.ends(j.Target, j.Now) {
		var missed, runs int64
		for _, p := range line[end+1:] { // newer runs only count against it
			if p.missed() > 0 {
				missed, runs = missed+p.missed(), runs+p.runs()
			}
		}

		before := line[:end+1].sum()
		missedBefore, runsBefore := before.missed(), before.runs()
		missed, runs = missed+before.waiting, runs+before.waiting // also the earlier ones, which could reopen it
		for i := end; i > 0; i-- {
			p := &line[i]
			missed, runs = missed+p.missed(), runs+p.runs()-p.waiting
			missedBefore, runsBefore = missedBefore-p.missed(), runsBefore-p.runs()
			if float64(missed) > tolerate*float64(runs) || j.Now-max(line[i-1].to, in.Opened) < minQuiet {
				continue
			}

			// The threshold grows with the incident, which has had more chances for a lucky streak.
			share := max(float64(missedBefore)/float64(runsBefore+2), min(2*tolerate, (1+tolerate)/2))
			if logRatio(missed, runs, share) >= recovered+math.Log(float64(max(missedBefore, 1))) {
				return p.from, true
			}
		}
	}
	return 0, false
}
