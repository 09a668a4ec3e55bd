package cron

import (
	"fmt"
	"time"

	"github.com/escapement-go/scheduler/internal/message"
)

// checkTransitions reports how UTC offset changes in the checked period affect firings.
func (l *linter) checkTransitions() {
	if isWildcard(l.ast.Hour) {
		return // the elapsed time between firings is unchanged
	}

	z, tm := l.e.zone, &l.e.matcher
	var gaps, overlaps []zoneTransition
	for _, s := range z.periods[1:] {
		at := time.Unix(s.start, 0)
		if at.Before(l.from) || !at.Before(l.to) {
			continue
		}

		// The transition skips or repeats the local times in [lo, hi).
		lo, hi := min(s.prevEnd, s.startLocal()), max(s.prevEnd, s.startLocal())
		r, ok := tm.next(lo)
		if !ok || r >= hi {
			continue
		}

		if s.prevEnd < s.startLocal() {
			gaps = append(gaps, zoneTransition{at.In(z.loc), r})
		} else {
			overlaps = append(overlaps, zoneTransition{at.In(z.loc), r})
		}
	}

	l.reportSkippedTimes(gaps)
	l.reportRepeatedTimes(overlaps)
}

// A zoneTransition is a UTC offset change and the first firing that it skips or repeats.
type zoneTransition struct {
	at    time.Time
	local int64
}

func (l *linter) reportSkippedTimes(gaps []zoneTransition) {
	if len(gaps) == 0 {
		return
	}

	severity, outcome := Warning, ""
	switch {
	case l.e.ignoresDSTPolicy:
		outcome = message.CronGapElapsed
	case l.e.opts.DST == Skip:
		outcome = message.CronGapSkipped
	case l.e.opts.DST == Shift:
		_, offset := gaps[0].at.Add(-time.Second).Zone() // before the transition
		outcome = fmt.Sprintf(message.CronGapMoved, time.Unix(gaps[0].local-int64(offset), 0).In(l.e.zone.loc).Format("15:04"))
	default:
		severity = Note
		outcome = fmt.Sprintf(message.CronGapMoved, gaps[0].at.Format("15:04"))
	}

	l.addTransitions(severity, RuleGap, gaps, message.CronDSTGap, outcome)
}

func (l *linter) reportRepeatedTimes(overlaps []zoneTransition) {
	if len(overlaps) == 0 {
		return
	}

	severity, outcome := Warning, ""
	switch {
	case l.e.ignoresDSTPolicy:
		outcome = message.CronOverlapElapsed
	case l.e.opts.DST == Both:
		outcome = message.CronOverlapBoth
	default:
		severity = Note
		outcome = message.CronOverlapFirst
	}

	l.addTransitions(severity, RuleOverlap, overlaps, message.CronDSTOverlap, outcome)
}

func (l *linter) addTransitions(severity Severity, r Rule, transitions []zoneTransition, format, outcome string) {
	var times []time.Time
	for _, s := range transitions {
		times = append(times, s.at)
	}
	first := time.Unix(transitions[0].local, 0).UTC() // has the local date and clock
	dates := formatDate(first)
	if n := len(transitions) - 1; n > 0 {
		dates = fmt.Sprintf(message.CronDSTMoreDates, dates, pluralize(n, "more time"))
	}
	l.add(severity, r, FieldHour, times, format, first.Format("15:04"), l.e.zone.loc, dates, outcome)
}
